package storage

import (
	"context"
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// A DELETE in a DUPLICATE or AGGREGATE tablet is an inline rowset with a predicate and no rows.
// Readers and merges apply it to older rowsets. Compaction visits each older file for it,
// and then a flush drops it.

// hidden are the predicates that hide rows of rowsets.
type hidden map[*tablet.Rowset][]block.Predicate

// hiddenBy is nil if there are no DELETEs. The tablet's lock is held.
func hiddenBy(d tablet.Deletes, rowsets []*tablet.Rowset) hidden {
	if d.Last() == 0 {
		return nil
	}
	h := hidden{}
	for _, rs := range rowsets {
		h[rs] = d.For(rs)
	}
	return h
}

// inline returns an inline rowset without its hidden rows.
func (h hidden) inline(rs *tablet.Rowset, data []byte) (InlineRowset, error) {
	b, err := decodeInline(rs, data)
	if err == nil {
		b, err = b.Without(rs.Columns, h[rs])
	}
	if err != nil {
		return InlineRowset{}, err
	}
	return inlineOf(rs, b), nil
}

func (h hidden) file(t *tabletState, rs *tablet.Rowset) File {
	f := fileOf(t, rs)
	f.Without = h[rs]
	return f
}

// rowsLeft counts the rows of a rowset that match none of the predicates.
func (e *Engine) rowsLeft(ctx context.Context, db pebble.Reader, t *tabletState, rs *tablet.Rowset, predicates []block.Predicate) (n int64, _ error) {
	if len(predicates) == 0 {
		return rs.Rows, nil
	}
	tested := block.Tested(predicates)
	for b, err := range e.blocks(ctx, db, t, rs, tested) {
		if err == nil {
			b, err = b.Without(tested, predicates)
		}
		if err != nil {
			return 0, err
		}
		n += int64(b.Rows())
	}
	return n, nil
}

// purge returns the visible DELETEs that a merge applies to its inputs, and notes them in out.
func (e *Engine) purge(t *tabletState, inputs []*tablet.Rowset, out *tablet.Rowset) hidden {
	for _, in := range inputs {
		out.Purged = max(out.Purged, in.Purged)
	}
	t.mu.Lock()
	purged := t.graph.Purged()
	d := t.graph.Deletes(max(e.mergeLimit(t), purged))
	h := hiddenBy(d, inputs)
	t.mu.Unlock()
	if h != nil {
		// A read that still gets the older form of any file must also get the DELETEs that
		// this merge drops.
		out.Purged = max(d.Last(), purged)
	}
	return h
}

// writeUndeleted is writeMerged for a DUPLICATE tablet.
func (e *Engine) writeUndeleted(ctx context.Context, t *tabletState, inputs []*tablet.Rowset, out *tablet.Rowset) (sums []byte, err error) {
	db := t.root.DB.NewSnapshot()
	defer func() { err = errors.Join(err, db.Close()) }()
	h := e.purge(t, inputs, out)
	var rows int64
	for _, in := range inputs {
		n, err := e.rowsLeft(ctx, db, t, in, h[in])
		if err != nil {
			return nil, err
		}
		rows += n
		if n == in.Rows {
			delete(h, in)
		}
	}
	return e.writeKept(ctx, db, t, inputs, out, out.Columns, rows, func(rs *tablet.Rowset) rowfile.Filter {
		if len(h[rs]) == 0 && value.SameColumns(rs.Columns, out.Columns) {
			return nil
		}
		return func(b *block.Block, _ int) (_ *block.Block, err error) {
			if len(h[rs]) > 0 {
				if b, err = b.Without(rs.Columns, h[rs]); err != nil {
					return nil, err
				}
			}
			return b.Project(rs.Columns, out.Columns)
		}
	})
}

// clean rewrites a file without the rows that DELETEs hide, or notes that it has none.
func (e *Engine) clean(ctx context.Context, t *tabletState, file []*tablet.Rowset) error {
	rs := file[0]
	t.mu.Lock()
	d := t.graph.Deletes(e.mergeLimit(t))
	predicates := d.For(rs)
	t.mu.Unlock()
	left, err := e.rowsLeft(ctx, t.root.DB, t, rs, predicates)
	if err != nil {
		return e.noteDamage(t, err)
	}
	if left < rs.Rows {
		return e.compactRun(ctx, t, file)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	rs.Clean = max(rs.Clean, d.Last())
	return nil
}

// wantCleaning asks for the compaction of tablets whose DELETEs have become visible.
func (e *Engine) wantCleaning() {
	for _, t := range e.tabletsSorted() {
		t.mu.Lock()
		due := t.graph.Deletes(e.mergeLimit(t)).Last() != 0
		t.mu.Unlock()
		if due {
			e.compact.Want(t.id)
		}
	}
}
