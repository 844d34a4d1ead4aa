package standalone

import (
	"slices"
	"testing"
	"time"
)

// BenchmarkFlood reports the latency of one user's INSERTs and short queries on an idle server, and while another
// user floods it. Give it a fixed count, such as -benchtime 300x.
func BenchmarkFlood(b *testing.B) {
	s := startShared(b, "metadata_memory_limit=256M")
	c, err := logIn(b, s, "other")
	must(b, err)
	kinds := map[string]func(){
		"insert": func() { c.query("INSERT INTO other.events VALUES ('2030-01-02', 1)") },
		"query": func() {
			c.rowsWith("SELECT n % 10, count(*) FROM other.events WHERE day = '2030-01-01' GROUP BY 1", "")
		},
	}
	// measure returns the median and the 95th percentile, in milliseconds.
	measure := func(run func()) (median, p95 float64) {
		const warmUp = 50
		var times []float64
		for range warmUp + b.N {
			time.Sleep(2 * time.Millisecond) // a client that never pauses is a flood itself
			start := time.Now()
			run()
			times = append(times, time.Since(start).Seconds()*1000)
		}
		times = slices.Sorted(slices.Values(times[warmUp:]))
		return times[b.N/2], times[b.N*95/100]
	}
	idle := map[string]float64{}
	for kind, run := range kinds {
		median, p95 := measure(run)
		idle[kind] = median
		b.ReportMetric(median, kind+"-idle-ms")
		b.ReportMetric(p95, kind+"-idle-p95-ms")
	}
	flood(b, s, 32)
	time.Sleep(2 * time.Second) // for the snapshot of the new tables
	for _, kind := range []string{"insert", "query"} {
		median, p95 := measure(kinds[kind])
		b.ReportMetric(median, kind+"-flood-ms")
		b.ReportMetric(p95, kind+"-flood-p95-ms")
		b.ReportMetric(median/idle[kind], kind+"-flood/idle")
	}
	b.ReportMetric(0, "ns/op")
}
