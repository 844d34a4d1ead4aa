package duck

import (
	"testing"

	"dorisgo/block"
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
