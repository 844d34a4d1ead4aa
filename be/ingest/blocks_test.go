package ingest

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"

	"dorisgo/be/write"
	"dorisgo/block"
	"dorisgo/load/loadtest"
)

// lateStore reads the blocks of a load only when it commits, and runs another load before that.
type lateStore struct {
	oneTable
	meanwhile func()
	// uses counts the loads that each block has carried.
	uses map[*block.Block]int
}

func (s *lateStore) Normal(ctx context.Context, l *write.NormalLoad) (write.NormalResult, error) {
	var blocks []*block.Block
	for {
		b, err := l.Blocks.Next(ctx)
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return write.NormalResult{}, err
		}
		blocks = append(blocks, b)
		s.uses[b]++
	}
	if run := s.meanwhile; run != nil {
		s.meanwhile = nil
		run()
	}
	s.rows = nil
	for _, b := range blocks {
		s.rows = append(s.rows, loadtest.Dump(s.t, b)...)
	}
	return write.NormalResult{TxnID: 1, Visible: true}, nil
}

// TestLoadsShareBlocksButNoRows: a block serves a later load, which finds none of its rows, NULLs
// or types, and only once the load before has committed.
func TestLoadsShareBlocksButNoRows(t *testing.T) {
	store := &lateStore{oneTable: oneTable{t: t}, uses: map[*block.Block]int{}}
	p := NewPipeline(Options{Tables: store, Store: store, Logger: slog.New(slog.DiscardHandler)})
	// All bodies have 8 to 15 bytes, so their blocks come from one pool.
	loads := []struct {
		columns, body, status string
		rows                  []string
	}{
		{loadtest.T3, "1\tab\t2\n3\tcd\t4\n", "Success", []string{"1 | ab | 2", "3 | cd | 4"}},
		{loadtest.T3, "5\t\\N\t\\N\n", "Success", []string{"5 | NULL | NULL"}},
		{"id INT NOT NULL, n BIGINT, s VARCHAR(64)", "6\t7\tefgh\n", "Success", []string{"6 | 7 | efgh"}},
		{loadtest.T3, "8\tgood\t9\nbad\n", "Fail", nil},
		{"id INT NOT NULL, s VARCHAR(64)", "10\tijklm\n", "Success", []string{"10 | ijklm"}},
	}
	send := func(i int) {
		l := loads[i]
		store.table, store.rows = loadtest.Table(t, l.columns), nil
		r := p.Run(t.Context(), Description{Length: int64(len(l.body))}, User{Name: "root"}, strings.NewReader(l.body))
		if r.Status != l.status || r.Status == "Success" && !slices.Equal(store.rows, l.rows) {
			t.Fatalf("%q: %s (%s) with the rows %q, want %s with %q", l.body, r.Status, r.Message, store.rows, l.status, l.rows)
		}
	}
	for first := range loads {
		for second := range loads {
			send(first)
			send(second)
			store.meanwhile = func() { send(second) }
			send(first)
			store.meanwhile = nil // a load that fails does not get there
		}
	}
	// A pool may drop any block, but not all of them.
	if slices.Max(slices.Collect(maps.Values(store.uses))) < 2 {
		t.Error("no block was used twice")
	}
}
