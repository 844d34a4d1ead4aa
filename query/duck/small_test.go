package duck

import (
	"testing"

	"dorisgo/block"
	"dorisgo/test/effort"
)

func TestSmallQueries(t *testing.T) {
	d, _ := open(t)
	d.smallQueries.Store(smallAfter)
	for name, tc := range map[string]struct {
		rows    int
		order   string
		threads int64
	}{
		"few rows":    {10, "n", smallThreads},
		"many rows":   {smallRows + 1, "n", 2},
		"much memory": {10, "length(list(repeat(n::VARCHAR || repeat('x', 999), 7000)))", 2},
	} {
		q := &Query{SQL: "SELECT current_setting('threads') FROM t GROUP BY n ORDER BY " + tc.order + " LIMIT 1", Unjoined: true}
		q.Tables = []TableInput{{Name: "t", Columns: numberCols, Blocks: []*block.Block{numbers(0, tc.rows)}}}
		if got := single(t, d, q); got != tc.threads {
			t.Errorf("%s: it ran with %d threads, want %d", name, got, tc.threads)
		}
	}
}

// The second instance runs out of memory only while this result is fetched.
func TestSmallQueryWithALargeResult(t *testing.T) {
	effort.Needs(t, effort.Broad)
	d, _ := open(t)
	d.smallQueries.Store(smallAfter)
	const rows = 20_000
	q := &Query{SQL: "SELECT repeat('x', 1000 + n)[:1000] FROM t", Unjoined: true}
	q.Tables = []TableInput{{Name: "t", Columns: numberCols, Blocks: []*block.Block{numbers(0, rows)}, Prefiltered: true}}
	got, _, err := all(t, d, q)
	if err != nil {
		t.Fatal(err)
	}
	if got.Rows() != rows {
		t.Errorf("%d rows, want %d", got.Rows(), rows)
	}
}
