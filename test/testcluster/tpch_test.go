//go:build linux

package testcluster

import (
	"fmt"
	"strings"
	"testing"

	"dorisgo/be"
	"dorisgo/test/effort"
)

// TestTPCH: three backends with a third of the rows each answer as DuckDB does.
func TestTPCH(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	// The large tables become files, the small ones stay in the row store.
	w := startTwins(t, 3, func(cfg *be.Config) { cfg.Storage.InlineLimitBytes = 128 << 10 })
	t.Log("\n" + w.compare(w.loadTPCH(0.01)))
}

// loadTPCH generates and loads the tables, and returns the queries.
func (w *twins) loadTPCH(scale float64) (queries []namedQuery) {
	w.t.Helper()
	w.must(w.stock.Exec(fmt.Sprintf("CALL dbgen(sf = %g)", scale)))
	w.load("testdata/tpch.sql")
	for i, sql := range w.stockTexts("SELECT query FROM tpch_queries() ORDER BY query_nr") {
		queries = append(queries, namedQuery{name: fmt.Sprint("Q", i+1), sql: strings.TrimRight(sql, ";\n")})
	}
	if len(queries) != 22 {
		w.t.Fatalf("got %d queries, want 22", len(queries))
	}
	// Q11 leaves the order of equal values open.
	queries[10].sql += ", ps_partkey"
	return queries
}
