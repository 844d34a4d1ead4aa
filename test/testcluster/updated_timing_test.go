//go:build linux

package testcluster

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// BenchmarkUpdatedRows compares a UNIQUE KEY table with a DUPLICATE KEY table of as many rows. Just
// under a fifth of its keys were updated, which is the most that no compaction cleans up.
func BenchmarkUpdatedRows(b *testing.B) {
	const loads, rounds = 10, 15
	w, keys := startTwins(b, 1, fullSize), int(*dataScale*10_000_000)
	load := func(table string, first, step int, where string) {
		w.streamLoad(table, fmt.Sprintf("SELECT id, 'kind ' || hash(id) %% 50, hash(id + 1) %% 1000 FROM range(%d, %d, %d) t(id) WHERE %s", first, keys, step, where))
	}
	models := []string{"DUPLICATE", "UNIQUE"}
	for _, model := range models {
		w.exec(fmt.Sprintf(`CREATE TABLE t_%s (id BIGINT, kind VARCHAR(20), amount INT) %[1]s KEY(id)
			DISTRIBUTED BY HASH(id) BUCKETS 4 PROPERTIES ("replication_num" = "1")`, model))
		w.must(w.stock.Exec("CREATE TABLE t_" + model + " (id BIGINT, kind VARCHAR, amount INT)"))
		for first := range loads {
			load("t_"+model, first, loads, "true")
		}
		w.compactedFiles("t_" + model)
	}
	load("t_UNIQUE", 0, 1, "hash(id + 2) % 1000 < 195")
	w.compactedFiles("t_UNIQUE")
	fmt.Printf("\n| %d keys, median ms | DUPLICATE | UNIQUE | ratio | UNIQUE, slowest |\n|---|--:|--:|--:|--:|\n", keys)
	next := 0
	for _, when := range []string{"", ", after each write"} {
		for _, q := range []namedQuery{
			{name: "COUNT(*)", sql: "SELECT count(*) FROM t_%s"},
			{name: "LIMIT 10", sql: "SELECT * FROM t_%s LIMIT 10"},
			{name: "GROUP BY a text", sql: "SELECT kind, count(*), sum(amount) FROM t_%s GROUP BY kind"},
			{name: "GROUP BY a number", sql: "SELECT amount, sum(id) FROM t_%s GROUP BY amount"},
		} {
			var ms [2][]float64
			for round := range 2 * rounds {
				i := round % 2
				if when != "" {
					next++
					load("t_"+models[i], next, keys/200+1, "true")
				}
				start := time.Now()
				w.exec(fmt.Sprintf(q.sql, models[i]))
				ms[i] = append(ms[i], 1000*time.Since(start).Seconds())
			}
			slices.Sort(ms[0])
			slices.Sort(ms[1])
			plain, updated := ms[0][rounds/2], ms[1][rounds/2]
			fmt.Printf("| %s%s | %.1f | %.1f | %.2f | %.1f |\n", q.name, when, plain, updated, updated/plain, ms[1][rounds-1])
		}
	}
}
