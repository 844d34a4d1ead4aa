package storage

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// An AGGREGATE tablet stores the rows of loads as they came. Readers and merges fold them:
// they make one row of all that have the same key.

// runsOf reads the inline ones among rowsets, and leaves out hidden rows.
func runsOf(ctx context.Context, db pebble.Reader, t *tabletState, rowsets []*tablet.Rowset, h hidden) (runs []Run, err error) {
	inline := map[*tablet.Rowset]*block.Block{}
	readErr := inlineData(ctx, db, rowsets, func(rs *tablet.Rowset, data []byte) bool {
		if inline[rs], err = decodeInline(rs, data); err == nil && len(h[rs]) > 0 {
			inline[rs], err = inline[rs].Without(rs.Columns, h[rs])
		}
		return err == nil
	})
	if err := errors.Join(readErr, err); err != nil {
		return nil, err
	}
	for _, rs := range rowsets {
		r := Run{Rows: inline[rs], Columns: rs.Columns, Bytes: rs.Bytes, Rank: cmp.Or(rs.CountsAs, rs.End)}
		if rs.Kind == rowset.File {
			r.File = h.file(t, rs)
		}
		runs = append(runs, r)
	}
	return runs, nil
}

func (s *Snapshot) aggregated() bool {
	return len(s.rowsets) > 0 && value.Aggregated(s.rowsets[0].Columns)
}

// Runs are the rowsets of an AGGREGATE tablet in version order. They are nil if Inline and
// Files need no folding: in another kind of tablet, or if all rows are in one merged file.
// Errors are those of Inline.
func (s *Snapshot) Runs(ctx context.Context) ([]Run, error) {
	if !s.needsFolding() {
		return nil, nil
	}
	runs, err := runsOf(ctx, s.db, s.state, tablet.WithRows(s.rowsets), s.hidden)
	return runs, s.e.noteDamage(s.state, err)
}

func (s *Snapshot) needsFolding() bool {
	if !s.aggregated() {
		return false
	}
	filled := tablet.WithRows(s.rowsets)
	return len(filled) > 1 || len(filled) == 1 && filled[0].Unfolded()
}

// folded yields an AGGREGATE tablet as rows of cols, which include all keys.
func (s *Snapshot) folded(ctx context.Context, cols []value.Column) iter.Seq2[*block.Block, error] {
	runs, err := runsOf(ctx, s.db, s.state, s.rowsets, s.hidden)
	if err != nil {
		return func(yield func(*block.Block, error) bool) { yield(nil, err) }
	}
	return s.e.codec.Fold(ctx, runs, cols)
}

// foldedSum is the Checksum of an AGGREGATE tablet. It leaves out floating-point sums,
// whose rounding depends on what a replica has merged.
func (s *Snapshot) foldedSum(ctx context.Context, cols []value.Column) (out ContentSum, err error) {
	cols = slices.DeleteFunc(slices.Clone(cols), func(c value.Column) bool {
		return c.Aggregation == value.Sum && (c.Type.Kind == value.Float || c.Type.Kind == value.Double)
	})
	err = out.addAll(s.folded(ctx, cols), cols, s.TabletID, anyRows)
	return out, err
}

// writeFolded is writeMerged for an AGGREGATE tablet.
func (e *Engine) writeFolded(ctx context.Context, t *tabletState, inputs []*tablet.Rowset, out *tablet.Rowset) (sums []byte, err error) {
	runs, err := runsOf(ctx, t.root.DB, t, inputs, e.purge(t, inputs, out))
	if err != nil {
		return nil, err
	}
	return e.writeFile(ctx, t, &out.Record, &rowfile.Spec{Columns: out.Columns, Runs: runs})
}
