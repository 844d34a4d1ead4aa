package be

import (
	"testing"

	"dorisgo/value"
)

// BenchmarkMerges reports the CPU time of eight flushes and their compaction, for 160,000 rows with random keys.
func BenchmarkMerges(b *testing.B) {
	for _, model := range []string{"duplicate", "unique", "aggregate"} {
		b.Run(model, func(b *testing.B) {
			var spent int64
			for b.Loop() {
				u := newUpsertTablet(b, 0)
				u.columns[3].DeleteSign = model == "unique"
				if model == "aggregate" {
					for i, how := range []value.Aggregation{value.Group, value.Sum, value.Replace, value.Max} {
						u.columns[i].Aggregation = how
					}
				}
				for range 8 {
					for range 20 {
						u.commit(1000, 200_000)
					}
					start := cpuTime(b)
					u.compact()
					spent += cpuTime(b) - start
				}
			}
			b.ReportMetric(float64(spent)/1e6/float64(b.N), "cpu-ms/op")
		})
	}
}
