package main

import (
	"fmt"

	"dorisgo/bench"
)

func upserts(p *page) {
	all := p.bench(alone + "insert --model duplicate,unique --rows 1 --connections 32 --rounds 3" + async + short)
	plain, unique := all.of(ours, "async 250 ms, prepared", insert(1, 32)), all.of(ours, "async 250 ms, prepared, unique", insert(1, 32))
	head("table", "rows/s", "per busy core", "p50 ms", "p99 ms", coresHead)
	row("DUPLICATE KEY", plain.Rate, plain.PerCore, plain.P50, plain.P99, cores(plain))
	row("UNIQUE KEY", unique.Rate, unique.PerCore, unique.P50, unique.P99, cores(unique))
	p.atLeast("one-row upserts / one-row INSERTs into a DUPLICATE KEY table", 0.5, unique.Rate, plain.Rate)
}

// kv leaves out the layout "both", which is the same table as "row".
func kv(p *page) {
	const series = alone + "kv --key put.rowNumber=32000 --key get.testTime=1000"
	// Without a row store a read takes so long that more connections would only queue.
	all := p.bench(series+" --layout row --rounds 3 --key holoClient.readThreadSize=8", series+" --layout column --key holoClient.readThreadSize=2")
	const bulk, whole, part, one, many = "FIXED_COPY", "FIXED_COPY, whole update", "FIXED_COPY, partial update", "GET sync", "GET async"
	of := func(layout string, columns int, variant string) *bench.Result {
		return all.of(ours, fmt.Sprintf("%s, %d columns", layout, columns), variant)
	}
	head("rows/s (per busy core)", "INSERT", bulk, "whole update", "partial update", one, many, "sync: mean ms", "async: mean ms")
	for _, layout := range []string{"row", "column"} {
		for _, n := range []int{20, 50, 100} {
			cells := []any{fmt.Sprintf("%s, %d columns", layout, n)}
			for _, variant := range []string{"INSERT", bulk, whole, part, one, many} {
				cells = append(cells, withCore(of(layout, n, variant)))
			}
			row(append(cells, of(layout, n, one).Mean, of(layout, n, many).Mean)...)
		}
	}
	rate := func(columns int, variant string) float64 { return of("row", columns, variant).Rate }
	head("20 columns", "Hologres", ours)
	row("writes, row / column layout", "about 3", ratio(rate(20, bulk), of("column", 20, bulk).Rate))
	p.atLeast("kv: FIXED_COPY with 100 columns / with 20", 0.28, rate(100, bulk), rate(20, bulk))
	p.atLeast("kv: GET sync with 100 columns / with 20", 0.5, rate(100, one), rate(20, one))
	p.atLeast("kv: GET async with 100 columns / with 20", 0.5, rate(100, many), rate(20, many))
	p.atLeast("kv: partial / whole updates, 20 columns", 1, rate(20, part), rate(20, whole))
	p.atLeast("kv: GET async / sync, 20 columns", 1, rate(20, many), rate(20, one))
	p.under("kv: mean ms of GET sync, 20 columns", 10, of("row", 20, one).Mean)
	p.under("kv: mean ms of GET async, 20 columns", 10, of("row", 20, many).Mean)
}

// pointReads are on data that fits in memory.
func pointReads(p *page) {
	all := p.bench(alone + "oltp --shape read-point --tables 1 --table-size 100000 --connections 1,64 --rounds 3" + beside + short)
	of := func(server, variant string) *bench.Result { return all.of(server, "read-point", variant) }
	const one, many = "1 connection", "64 connections"
	head("reads/s (per busy core)", ours, mariadb, coresHead)
	for _, variant := range []string{one, many} {
		row(variant, withCore(of(ours, variant)), withCore(of(mariadb, variant)), cores(of(ours, variant)))
	}
	p.atLeast("point reads / MariaDB's, 64 connections", 1, of(ours, many).Rate, of(mariadb, many).Rate)
	p.under("ms per point read on one connection (median of runs of ten)", 0.3, of(ours, one).P50/10)
}

// oltp compares with TDSQL-C for MySQL's results for large data sets, on 2 cores and 4 GB.
// Data of twice that memory would take many minutes to load.
func oltp(p *page) {
	all := p.bench(alone + "oltp --memory 4GiB --tables 4 --table-size 722000 --set be:storage_page_cache_limit=256M --sysbench" +
		beside + " --set mariadb:innodb-buffer-pool-size=256M" + short)
	published := []float64{24318.73, 42429.03, 24053.5, 30303.09, 28911.06}
	head("queries/s (per busy core)", "connections", "TDSQL-C", ours, "with sysbench", mariadb, "with sysbench", coresHead)
	for i, s := range bench.Shapes {
		n := s.Connections()
		own, stock := fmt.Sprint(n, " connections"), fmt.Sprint(n, " connections, sysbench")
		cell := func(server, variant string) string { return withCore(all.of(server, s.Name, variant)) }
		row(s.Name, n, withCore(&bench.Result{Rate: published[i], PerCore: published[i] / 2}),
			cell(ours, own), cell(ours, stock), cell(mariadb, own), cell(mariadb, stock), cores(all.of(ours, s.Name, own)))
	}
	note("Here the data are twice each server's own cache but fit in the kernel's, and k has no index. TDSQL-C had 80 million rows and read from its disks.")
}
