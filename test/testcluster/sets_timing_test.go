//go:build linux

package testcluster

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

// BenchmarkSets loads a month's events into a plain table and into sets, and counts the distinct users.
// At -scale 2 there are 20 million events by a million users. Run it with -benchtime 1x.
func BenchmarkSets(b *testing.B) {
	const days, channels, queries = 30, 8, 5
	events := int(*dataScale * 10_000_000)
	w := startTwins(b, 1, fullSize)
	rng := rand.New(rand.NewPCG(1, 1))
	bodies := make([][]byte, days)
	for i := range events {
		day := i % days
		bodies[day] = fmt.Appendf(bodies[day], "2026-06-%02d\t%d\t%d\n", day+1, rng.IntN(channels), rng.IntN(events/20))
	}
	measure := func(rounds int, f func()) string {
		start, cpu := time.Now(), w.cpuSeconds()
		for range rounds {
			f()
		}
		return fmt.Sprintf("%.3f (%.3f)", time.Since(start).Seconds()/float64(rounds), (w.cpuSeconds()-cpu)/float64(rounds))
	}
	fmt.Printf("\n%d events; seconds (CPU seconds)\n\n| table | load | remaining merges | query | users |\n|---|--:|--:|--:|--:|\n", events)
	for _, t := range []struct{ name, columns, value string }{
		{"raw rows", "channel INT, u BIGINT) DUPLICATE KEY(day, channel", "x"},
		{"BITMAP by day", "u BITMAP BITMAP_UNION", "to_bitmap(x)"},
		{"BITMAP by day and channel", "channel INT, u BITMAP BITMAP_UNION", "to_bitmap(x)"},
		{"HLL by day and channel", "channel INT, u HLL HLL_UNION", "hll_hash(x)"},
	} {
		w.exec("CREATE TABLE t (day DATE, " + t.columns + `) DISTRIBUTED BY HASH(day) BUCKETS 2 PROPERTIES ("replication_num" = "1")`)
		loading := measure(1, func() {
			for _, body := range bodies {
				w.cluster.streamLoader(b, 0)(bytes.NewReader(body), "columns", "day, channel, x, u = "+t.value)
			}
		})
		merging := measure(1, func() { w.compactedFiles("t") })
		const query = "SELECT count(DISTINCT u) FROM t WHERE day >= '2026-06-01' AND day < '2026-07-01'"
		users := w.first(query)
		fmt.Printf("| %s | %s | %s | %s | %s |\n", t.name, loading, merging, measure(queries, func() { w.exec(query) }), users)
		w.exec("DROP TABLE t")
	}
}
