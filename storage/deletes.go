package storage

import (
	"cmp"
	"context"
	"errors"

	"dorisgo/block"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// A DELETE in a DUPLICATE or AGGREGATE tablet is an inline rowset with a predicate and no rows.
// Readers and merges apply it to older rowsets. Compaction visits each older file for it,
// and then a flush drops it (docs/protocol.md, H82).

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

// rowsLeft counts the rows of a file that no DELETE hides.
func (e *Engine) rowsLeft(ctx context.Context, f File) (n int64, _ error) {
	if len(f.Without) == 0 {
		return f.Rows, nil
	}
	tested := f.Without[0][0].Column // it is read anyway
	tested.Name = "tested"
	for b, err := range e.opts.Codec.ReadParquet(ctx, f, []value.Column{tested}) {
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

// applyDeletes takes the rows that visible DELETEs hide out of the spec of a merge.
func (e *Engine) applyDeletes(ctx context.Context, t *tabletState, inputs []*tablet.Rowset, out *tablet.Rowset, spec *FileSpec) error {
	h := e.purge(t, inputs, out)
	if h == nil {
		return nil
	}
	spec.Rows = 0
	if inputs[0].Kind == rowset.Inline {
		return h.flushSpec(ctx, t, inputs, spec)
	}
	for i, in := range inputs {
		spec.Files[i] = h.file(t, in)
		n, err := e.rowsLeft(ctx, spec.Files[i])
		if err != nil {
			return err
		}
		spec.Rows += n
	}
	return nil
}

// flushSpec gives spec what is left of inline rowsets: at most about FlushMaxBytes.
func (h hidden) flushSpec(ctx context.Context, t *tabletState, inputs []*tablet.Rowset, spec *FileSpec) (err error) {
	var chunks [][]byte
	spec.Chunks = func(yield func([]byte, error) bool) {
		for _, chunk := range chunks {
			if !yield(chunk, nil) {
				return
			}
		}
	}
	readErr := inlineData(ctx, t.root.db, inputs, func(rs *tablet.Rowset, data []byte) bool {
		var left InlineRowset
		if left, err = h.inline(rs, data); err == nil {
			chunks = append(chunks, left.Data)
			spec.Rows += left.Rows
		}
		return err == nil
	})
	return errors.Join(readErr, err)
}

// clean rewrites a file without the rows that DELETEs hide, or notes that it has none.
func (e *Engine) clean(ctx context.Context, t *tabletState, file []*tablet.Rowset) error {
	rs := file[0]
	t.mu.Lock()
	d := t.graph.Deletes(e.mergeLimit(t))
	f := hiddenBy(d, file).file(t, rs)
	t.mu.Unlock()
	left, err := e.rowsLeft(ctx, f)
	if err != nil {
		return cmp.Or(e.noteDamage(t, e.checkData(ctx, t.root.db, t, rs)), err)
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
			e.compact.want(t.id)
		}
	}
}
