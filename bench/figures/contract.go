package main

import "dorisgo/bench"

// contract measures what the promises of docs/contract.md cost.
func contract(p *page) {
	readsAfterWrites(p)
	intervals(p)
}

func readsAfterWrites(p *page) {
	const reads = alone + "read-own-writes"
	all := p.bench(reads+" --connections 1 --pause 20ms"+short, reads+" --connections 1,32"+short)
	const pausing = "1 connection, pauses of 20ms"
	head("a read after a write", "reads/s", "p50 ms", "p99 ms", coresHead)
	for _, test := range []string{"by key", "query"} {
		for _, variant := range []string{pausing, "1 connection", "32 connections"} {
			r := all.of(ours, test, variant)
			row(test+", "+variant, r.Rate, r.P50, r.P99, cores(r))
		}
		p.under("median ms of a read after a write: "+test+", "+pausing, 10, all.of(ours, test, pausing).P50)
	}
	note("A backend commits 100 groups a second for readers, so those who never pause wait for their turn.\n")
}

func intervals(p *page) {
	all := p.bench(alone + "visible" + short)
	paces := []string{bench.Idle, bench.Steady, bench.Bursts}
	names := []string{"interval"}
	for _, pace := range paces {
		names = append(names, pace+": p50 ms", "p99 ms", "versions/s")
	}
	head(append(names, "steady: server's busy cores")...)
	for _, interval := range []string{"auto", "10 ms", "100 ms", "1000 ms"} {
		cells := []any{interval}
		for _, pace := range paces {
			r := all.of(ours, pace, interval)
			cells = append(cells, r.P50, r.P99, r.Rate)
		}
		row(append(cells, all.of(ours, bench.Steady, interval).ServerCores)...)
	}
	note("The time is from sending a row until it is visible. Idle is 7 rows a second, steady 5,000, and bursts are 5,000 a second for 100 ms in every 500.")
	p.under("median ms until a row is visible with the automatic interval, steady", 50, all.of(ours, bench.Steady, "auto").P50)
}
