package duck

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/internal/share"
	"dorisgo/value"
)

// newInner returns a DB for the queries that a feed starts. They run on the thread and in the turn of the
// feed's own query, and would deadlock if they needed a second slot of d.
func (d *DB) newInner() *DB {
	inner := d.sibling(Options{MemoryLimitBytes: smallMemory, Threads: smallThreads, small: true})
	inner.slots = share.NewQueue(d.opts.Threads + d.opts.MaxConcurrent)
	return inner
}

// Passing runs a SELECT of row numbers and returns them in ascending order.
// A UnitReader may call it. It reports false after an error or a warning, which the caller's own query must then meet.
func (d *DB) Passing(ctx context.Context, sql, relation string, cols []value.Column, rows []*block.Block) (passing []int32, ok bool) {
	in := TableInput{Name: relation, Columns: cols, Blocks: rows, Prefiltered: true}
	r, err := d.inner.complete(share.WithUser(ctx, ""), &Query{SQL: sql, Tables: []TableInput{in}})
	if err != nil {
		return nil, false
	}
	defer r.Close()
	for _, b := range r.computed {
		for i := range b.Rows() {
			passing = append(passing, int32(b.Col(0).Int64(i)))
		}
	}
	slices.Sort(passing)
	return passing, r.ShortYear() == ""
}
