package main

import (
	"fmt"

	"github.com/dustin/go-humanize/english"

	"dorisgo/bench"
)

// The published figures in this file are rows per second, from the page "Group Commit" of
// Apache Doris' manual, for the versions 2.1.5 and 3.0.1.

// In such short runs, async groups need a short interval, or they would be committed only at the end.
const (
	short = " --warmup 300ms --duration 2s"
	async = " --mode async --interval-ms 250"
)

// perCore divides a rate by the range of busy cores that the manual gives for a whole table.
func perCore(rate, least, most float64) string {
	if rate == 0 {
		return "-"
	}
	return bench.Figure(rate/most) + " to " + bench.Figure(rate/least)
}

func insert(rows, connections int) string {
	return english.Plural(rows, "row", "") + ", " + english.Plural(connections, "connection", "")
}

func streamLoad(p *page) {
	all := p.bench(
		alone+"stream-load"+async+short,
		alone+"stream-load --mode off --size 10KB,1MB,10MB"+short,
		alone+"stream-load --mode sync --size 10KB,1MB --connections 10"+short)
	load := func(mode, size string, connections int) *bench.Result {
		interval := map[string]string{"async": " 250 ms", "sync": " 10 ms"}[mode]
		return all.of(ours, mode+interval+", json", fmt.Sprintf("%s, %d connections", size, connections))
	}
	head("mode", "size", "connections", "Doris 2.1.5", "Doris 3.0.1", "per busy core", ours, "until visible", "per busy core", "MB/s", "p50 ms", coresHead)
	for _, d := range []struct {
		mode, size  string
		connections int
		v2, v3      float64
	}{
		{"async", "10 kB", 10, 74787, 112181}, {"async", "10 kB", 30, 75750, 113625},
		{"async", "100 kB", 10, 582447, 873671}, {"async", "100 kB", 30, 675543, 1013315},
		{"async", "500 kB", 10, 1318661, 1977992}, {"async", "500 kB", 30, 1351087, 2026631},
		{"async", "1 MB", 10, 1385148, 2077723}, {"async", "1 MB", 30, 1385148, 2077723},
		{"async", "10 MB", 10, 1396887, 2095331}, {"async", "10 MB", 30, 0, 0},
		{"sync", "10 kB", 10, 0, 0}, {"sync", "1 MB", 10, 0, 0},
		{"off", "10 kB", 10, 0, 0}, {"off", "10 kB", 30, 0, 0},
		{"off", "1 MB", 10, 87536, 131305}, {"off", "1 MB", 30, 0, 0},
		{"off", "10 MB", 10, 549442, 840983}, {"off", "10 MB", 30, 1396887, 2095331},
	} {
		theirs := "-"
		if d.mode == "async" {
			theirs = perCore(d.v3, 0.1*48, 0.4*48)
		}
		r := load(d.mode, d.size, d.connections)
		row(d.mode, d.size, d.connections, d.v2, d.v3, theirs, r.Rate, r.VisibleRate, r.PerCore, r.MBPerSecond, r.P50, cores(r))
	}
	head("10 connections", "async / off", "until visible")
	for _, size := range []string{"10 kB", "1 MB", "10 MB"} {
		grouped, off := load("async", size, 10), load("off", size, 10)
		row(size, ratio(grouped.Rate, off.Rate), ratio(grouped.VisibleRate, off.Rate))
	}
	for _, n := range []int{10, 30} {
		p.atLeast(fmt.Sprintf("loads of 10 kB / of 1 MB, %d connections", n), 0.5, load("async", "10 kB", n).Rate, load("async", "1 MB", n).Rate)
	}
}

func jdbc(p *page) {
	all := p.bench(alone + "insert --rows 100 --connections 10,20,30" + async + short)
	v2, v3 := []float64{107172, 140317, 142882}, []float64{160758, 210476, 214323}
	head("connections", "Doris 2.1.5", "Doris 3.0.1", "per busy core", ours, "per busy core", coresHead)
	for i, n := range []int{10, 20, 30} {
		r := all.of(ours, "async 250 ms, prepared", insert(100, n))
		row(n, v2[i], v3[i], perCore(v3[i], 0.6*8+0.1*16, 0.7*8+0.2*16), r.Rate, r.PerCore, cores(r))
	}
}

func syncInserts(p *page) {
	const grid = alone + "insert --mode sync --interval-ms 10,20,50,100 --warmup 100ms --duration 1s"
	all := p.bench(grid+" --rows 1 --connections 1,30,100,500", grid+" --rows 1000 --connections 30,100,500")
	type byInterval = [4]float64
	for _, d := range []struct {
		rows, connections   int
		v2, nereids, legacy byInterval
	}{
		{1, 30, byInterval{321.5, 307.3, 285.8, 224.3}, byInterval{891.8, 701.1, 400.0, 237.5}, byInterval{885.8, 688.1, 398.7, 232.9}},
		{1, 100, byInterval{1175.2, 1108.7, 1016.3, 704.5}, byInterval{2427.8, 2068.9, 1259.4, 764.9}, byInterval{2320.4, 1899.3, 1206.2, 749.7}},
		{1, 500, byInterval{3289.8, 3686.7, 3280.7, 2609.2}, byInterval{5567.5, 5713.2, 4681.0, 3131.2}, byInterval{4471.6, 5042.5, 4932.2, 3641.1}},
		{1000, 30, byInterval{92200, 85900, 84000, 83200}, byInterval{9100, 11100, 11400, 11100}, byInterval{157800, 159900, 154100, 120400}},
		{1000, 100, byInterval{70400, 70500, 73200, 69400}, byInterval{10000, 9200, 8900, 8900}, byInterval{130400, 131000, 130400, 124100}},
		{1000, 500, byInterval{46300, 47700, 47400, 46500}, byInterval{2500, 2500, 2300, 2100}, byInterval{94200, 95100, 94400, 94800}},
	} {
		if d.connections == 30 {
			head("INSERTs", "interval ms", "Doris 2.1.5", "3.0.1, Nereids on", "3.0.1, off", ours, "per busy core", "p50 ms", coresHead)
		}
		for i, ms := range []int{10, 20, 50, 100} {
			variant := insert(d.rows, d.connections)
			r := all.of(ours, fmt.Sprintf("sync %d ms, prepared", ms), variant)
			row(variant, ms, d.v2[i], d.nereids[i], d.legacy[i], r.Rate, r.PerCore, r.P50, cores(r))
		}
	}
	note("Doris had five backends, three replicas and 32 buckets; dorisgo has one of each.")
	// A connection by itself waits for just the interval and one commit.
	one, many := all.of(ours, "sync 10 ms, prepared", insert(1, 1)), all.of(ours, "sync 10 ms, prepared", insert(1, 100))
	p.atLeast("sync one-row INSERTs at 10 ms / (100 connections / (interval + one commit))", 0.8, many.Rate, ratio(100, one.P50/1000))
}
