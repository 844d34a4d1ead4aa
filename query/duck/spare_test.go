package duck

import (
	"fmt"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/internal/share"
)

func TestSpareSpills(t *testing.T) {
	d, _ := open(t, func(o *Options) { o.MemoryLimitBytes, o.SpillLimitBytes = 24<<20, 800<<20 })
	q, rows := gathering()
	if got := single(t, d.spare, q); got != rows || d.spare.opts.SpillLimitBytes != 100<<20 {
		t.Errorf("count %d, with %d bytes to spill", got, d.spare.opts.SpillLimitBytes)
	}
}

func TestSpareMemory(t *testing.T) {
	d, _ := open(t, func(o *Options) { o.MemoryLimitBytes, o.TempDir, o.Threads, o.MaxConcurrent = 64<<20, "", 1, 64 })
	// The query holds a list until its rows are read.
	holding := func(numbers int) *Query {
		return &Query{SQL: fmt.Sprintf("SELECT unnest(list(i)) FROM range(%d) AS t(i)", numbers)}
	}
	greedy := share.WithUser(t.Context(), "greedy")
	var err error
	for open := 0; err == nil; open++ {
		if open == d.opts.MaxConcurrent {
			t.Fatal("the queries take too little memory")
		}
		var r *Rows
		if r, err = d.Query(greedy, holding(500_000)); err == nil {
			t.Cleanup(func() { r.Close() })
		}
	}
	if !doriserr.Is(err, doriserr.ExceededLimit) {
		t.Fatal(err)
	}
	r, err := d.Query(share.WithUser(t.Context(), "other"), holding(1_000_000))
	if err != nil {
		t.Fatalf("another user's query: %v", err)
	}
	defer r.Close()
	if _, err := r.Next(t.Context()); err != nil || r.db != d.spare {
		t.Errorf("another user's query did not run in the spare instance: %v", err)
	}
}
