package duck

import (
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/value"
)

// gathering returns a query that gathers 47 MB of rows, and its result.
func gathering() (_ *Query, count int64) {
	const blocks, rows = 3000, 2048
	b := block.New([]value.Type{{Kind: value.BigInt}})
	for i := range int64(rows) {
		b.Col(0).AppendInt64(i * i * 0x1e3779b97f4a7c15)
		b.EndRow()
	}
	return &Query{SQL: "SELECT count(c0) FROM t", Tables: []TableInput{{Name: "t", Rows: func(yield func(*block.Block, error) bool) {
		for i := 0; i < blocks && yield(b, nil); i++ {
		}
	}}}}, blocks * rows
}

// TestSpillLimit: gathered rows that exceed the memory go to disk, up to its limit.
func TestSpillLimit(t *testing.T) {
	q, rows := gathering()
	d, _ := open(t, func(o *Options) { o.MemoryLimitBytes = 24 << 20 })
	if got := single(t, d, q); got != rows {
		t.Errorf("count %d", got)
	}
	d, _ = open(t, func(o *Options) { o.MemoryLimitBytes, o.SpillLimitBytes = 24<<20, 1<<20 })
	if _, _, err := all(t, d, q); err == nil || !strings.Contains(err.Error(), "query_spill_limit") {
		t.Errorf("error %v, want one that names the limit", err)
	}
}
