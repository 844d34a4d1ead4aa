package storage

import (
	"context"
	"errors"
	"iter"
	"slices"

	"dorisgo/block"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// Contents yields, as rows of cols, what a new tablet must be given to behave like this one: the
// live rows and, with a sequence column, the deletes above the version forgotten. It ends with
// the first error; a *BehindError says that data are damaged.
func (s *Snapshot) Contents(ctx context.Context, cols []value.Column, forgotten int64) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		s.contents(ctx, cols, forgotten)(func(b *block.Block, err error) bool { return yield(b, s.e.noteDamage(s.state, err)) })
	}
}

func (s *Snapshot) contents(ctx context.Context, cols []value.Column, forgotten int64) iter.Seq2[*block.Block, error] {
	if s.aggregated() {
		return s.folded(ctx, cols)
	}
	return func(yield func(*block.Block, error) bool) {
		pass := func(b *block.Block, err error) bool { return yield(b, err) && err == nil }
		for in, err := range s.Inline(ctx) {
			if err != nil {
				yield(nil, err)
				return
			}
			if !pass(decodeAs(in.Data, in.Columns, cols)) {
				return
			}
		}
		for _, rs := range s.rowsets {
			if rs.Kind != rowset.File {
				continue
			}
			for b, err := range s.liveRows(ctx, rs, cols) {
				if !pass(b, err) {
					return
				}
			}
		}
		if len(s.rowsets) > 0 && slices.ContainsFunc(cols, func(c value.Column) bool { return c.Sequence }) {
			if err := s.deletes(cols, forgotten, pass); err != nil && !errors.Is(err, errStopped) {
				yield(nil, err)
			}
		}
	}
}

// liveRows reads a file without its dead and hidden rows.
func (s *Snapshot) liveRows(ctx context.Context, rs *tablet.Rowset, cols []value.Column) iter.Seq2[*block.Block, error] {
	if len(s.dead[rs]) == 0 {
		return s.e.codec.Read(ctx, s.hidden.file(s.state, rs), cols)
	}
	return func(yield func(*block.Block, error) bool) {
		have := slices.Concat(cols, rowfile.AddressColumns)
		for b, err := range s.liveBlocks(ctx, rs, cols) {
			if err == nil {
				b, err = b.Project(have, cols)
			}
			if !yield(b, err) {
				return
			}
		}
	}
}

func decodeAs(data []byte, have, want []value.Column) (*block.Block, error) {
	b := block.New(value.Types(have))
	if _, err := block.DecodeAppend(b, data); err != nil {
		return nil, err
	}
	return b.Project(have, want)
}

var errStopped = errors.New("the reader has stopped")

func (s *Snapshot) deletes(cols []value.Column, forgotten int64, yield func(*block.Block, error) bool) error {
	const blockRows = 1024
	var have []value.Column
	for _, i := range rowset.KeyColumns(cols) {
		have = append(have, cols[i])
	}
	have = append(have, cols[slices.IndexFunc(cols, func(c value.Column) bool { return c.Sequence })])
	want := slices.Clone(cols)
	want[slices.IndexFunc(cols, func(c value.Column) bool { return c.DeleteSign })].Default = new("1")

	v, err := s.state.index(s.indexGen).View(s.db, min(s.Version, s.last))
	if err != nil {
		return err
	}
	rows := block.New(value.Types(have))
	err = v.Deletes(forgotten, func(key, sequence []byte) error {
		if rows.Rows() == blockRows {
			if !yield(rows.Project(have, want)) {
				return errStopped
			}
			rows.Reset()
		}
		return pk.DecodeKey(rows, slices.Concat(key, sequence))
	})
	if err = errors.Join(err, v.Close()); err == nil {
		yield(rows.Project(have, want))
	}
	return err
}
