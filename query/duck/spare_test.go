package duck

import (
	"testing"

	"dorisgo/doriserr"
	"dorisgo/internal/share"
)

// The setting threads tells in which instance a query ran.
func TestSpareMemory(t *testing.T) {
	d, _ := open(t, func(o *Options) { o.MemoryLimitBytes, o.TempDir = 32<<20, "" })
	q := &Query{SQL: "SELECT current_setting('threads'), n FROM (SELECT unnest(list(i)) AS n FROM range(500000) AS t(i))"}
	greedy := share.WithUser(t.Context(), "greedy")
	var err error
	for open := 0; err == nil; open++ {
		if open == d.opts.MaxConcurrent {
			t.Fatal("the queries take too little memory")
		}
		var r *Rows
		if r, err = d.Query(greedy, q); err == nil {
			t.Cleanup(func() { r.Close() })
		}
	}
	if !doriserr.Is(err, doriserr.ExceededLimit) {
		t.Fatal(err)
	}
	r, err := d.Query(share.WithUser(t.Context(), "other"), q)
	if err != nil {
		t.Fatalf("another user's query: %v", err)
	}
	defer r.Close()
	if b, err := r.Next(t.Context()); err != nil || b.Col(0).Int64(0) != 1 {
		t.Errorf("another user's query did not run in the spare instance: %v", err)
	}
}
