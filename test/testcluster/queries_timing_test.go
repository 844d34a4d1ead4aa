//go:build linux

package testcluster

import (
	"flag"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"dorisgo/be"
	"dorisgo/query/duck/ducktest"
	"dorisgo/storage/storagetest"
)

// These benchmarks print tables. Run them with -benchtime 1x.

var dataScale = flag.Float64("scale", 1, "size of the benchmarks' data: 1 is TPC-H scale 1, or 10,000,000 events")

func BenchmarkTPCHBytes(b *testing.B) {
	w := startTwins(b, 3, fullSize)
	fmt.Printf("\nTPC-H, scale %g, 3 backends\n\n%s\n", *dataScale, w.compare(w.loadTPCH(*dataScale)))
}

func BenchmarkEventsBytes(b *testing.B) {
	w := startTwins(b, 5, fullSize)
	fmt.Printf("\nEvents, scale %g, 5 backends\n\n%s\n", *dataScale, w.compare(w.loadEvents(*dataScale)))
}

func BenchmarkTPCHCPU(b *testing.B) {
	w := startTwins(b, 1, fullSize)
	w.printCPU("TPC-H", w.loadTPCH(*dataScale), "lineitem", "orders")
}

func BenchmarkEventsCPU(b *testing.B) {
	w := startTwins(b, 1, fullSize)
	w.printCPU("Events", w.loadEvents(*dataScale), "events")
}

// fullSize replaces the small limits and quick heartbeats of a test's backend.
func fullSize(cfg *be.Config) {
	cfg.Heartbeat, cfg.Duck.Threads, cfg.Duck.MemoryLimitBytes = time.Second, runtime.NumCPU(), 4<<30
	cfg.ScanCache, cfg.Storage.DeadRowsMemory = 512<<20, 512<<20
}

// loadEvents generates and loads a shop's click stream, and returns the queries.
func (w *twins) loadEvents(scale float64) []namedQuery {
	rows := int(scale * 10_000_000)
	w.must(w.stock.Exec(fmt.Sprintf(`
		CREATE MACRO pick(id, salt, n) AS (hash(id * 8 + salt) %% n)::INT;
		CREATE TABLE products AS SELECT id, 'category ' || id %% 20 AS category FROM range(1000) t(id);
		CREATE TABLE events AS SELECT id, TIMESTAMP '2026-01-01' + to_seconds(3 * id) AS ts,
			pick(id, 0, 500000) AS user_id, pick(id, 1, 1000) AS product_id,
			['view', 'click', 'search', 'cart', 'buy'][1 + pick(id, 2, 5)] AS type,
			['US', 'DE', 'FR', 'JP', 'BR', 'IN', 'GB', 'CN'][1 + pick(id, 3, 8)] AS country,
			pick(id, 4, 50000) * 0.01 AS price,
			'https://shop.example/p/' || product_id || '?ref=' || pick(id, 5, 10000) AS url
		FROM range(%d) t(id)`, rows)))
	w.load("testdata/events.sql")
	return []namedQuery{
		{name: "one row by key", sql: fmt.Sprint("SELECT * FROM events WHERE id = ", rows/4*3)},
		{name: "LIMIT 10", sql: "SELECT * FROM events LIMIT 10", anyRows: true},
		{name: "COUNT(*)", sql: "SELECT count(*) FROM events"},
		{name: "count, sum, avg", sql: "SELECT count(*), sum(price), avg(price) FROM events"},
		{name: "GROUP BY type", sql: "SELECT type, count(*), sum(price) FROM events GROUP BY type ORDER BY type"},
		{name: "LIKE", sql: "SELECT count(*) FROM events WHERE url LIKE '%ref=77%'"},
		{name: "one hour", sql: "SELECT count(*) FROM events WHERE ts >= '2026-01-02 10:00:00' AND ts < '2026-01-02 11:00:00'"},
		{name: "top 10 by price", sql: "SELECT * FROM events ORDER BY price DESC, id LIMIT 10"},
		{name: "join with 1,000 products", sql: "SELECT category, sum(price) FROM events e JOIN products p ON e.product_id = p.id GROUP BY category ORDER BY category"},
	}
}

// printCPU compares the only backend with a stock engine on its files: first with all
// rows in files, then with recent rows in the row store of the growing tables.
func (w *twins) printCPU(title string, queries []namedQuery, growing ...string) {
	stock := openStock(w.t)
	files := 0
	for _, table := range w.tables() {
		paths := w.compactedFiles(table)
		files += len(paths)
		w.must(stock.Exec(fmt.Sprintf("CREATE VIEW %s AS FROM read_parquet(['%s'])", table, strings.Join(paths, "', '"))))
	}
	w.compare(queries)
	fmt.Printf("\n%s, scale %g, one backend, %d files\n\n%s\n", title, *dataScale, files, w.cpuTable(stock, queries))
	for _, table := range growing {
		w.streamLoad(table, "FROM "+table+" LIMIT 5000")
	}
	fmt.Printf("With 5,000 more rows of %s in the row store\n\n%s\n", strings.Join(growing, " and "), w.cpuTable(stock, queries))
}

// compactedFiles flushes a table, finishes the compactions that are due and lists its files.
func (w *twins) compactedFiles(table string) (paths []string) {
	ctx, engine := w.t.Context(), w.cluster.BEs[0].Node.Engine
	partition, version := w.cluster.table(w.t, "d", table).Partitions[0], w.cluster.version(w.t, "d", table)
	engine.Visible(map[int64]int64{partition.ID: version})
	for _, tablet := range partition.Tablets {
		err := engine.Flush(ctx, tablet.ID)
		for more := true; more && err == nil; {
			more, err = engine.Compact(ctx, tablet.ID)
		}
		w.must(err)
		snapshot, err := engine.Snapshot(ctx, partition.ID, tablet.ID, version)
		w.must(err)
		w.t.Cleanup(func() { snapshot.Close() })
		for _, f := range storagetest.Files(snapshot.Live) {
			paths = append(paths, f.Path)
		}
	}
	return paths
}

// cpuTable runs each query on both engines in alternation and lists the median CPU times.
func (w *twins) cpuTable(stock *ducktest.Stock, queries []namedQuery) string {
	const rounds = 5
	var table strings.Builder
	table.WriteString("| query | dorisgo, CPU s | DuckDB, CPU s | ratio |\n|---|--:|--:|--:|\n")
	row := func(name string, ours, theirs float64) {
		fmt.Fprintf(&table, "| %s | %.3f | %.3f | %.2f |\n", name, ours, theirs, ours/theirs)
	}
	var ourSum, theirSum float64
	for _, q := range queries {
		var ours, theirs []float64
		for range rounds {
			start := w.cpuSeconds()
			w.exec(q.sql)
			middle := w.cpuSeconds()
			w.must(stock.Exec(q.sql))
			ours, theirs = append(ours, middle-start), append(theirs, w.cpuSeconds()-middle)
		}
		slices.Sort(ours)
		slices.Sort(theirs)
		row(q.name, ours[rounds/2], theirs[rounds/2])
		ourSum += ours[rounds/2]
		theirSum += theirs[rounds/2]
	}
	row("all", ourSum, theirSum)
	return table.String()
}

// cpuSeconds is the CPU time of this process: client, frontend, backend and stock engine.
func (w *twins) cpuSeconds() float64 {
	var u syscall.Rusage
	w.must(syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano()).Seconds()
}
