package rowio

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
	"dorisgo/value/sets"
)

// Live reads what a query sees of a tablet: no rows that were replaced or deleted. It may be used by several goroutines.
type Live struct {
	*Reader
	dead deadSets
	// cache is nil unless dead came from there.
	cache *DeadCache
}

// Live reads the delete marks, if the tablet has a key index.
func (r *Reader) Live() (*Live, error) { return r.LiveIn(r.Rowsets) }

// LiveIn is Live for a merge, which reads only some neighbouring rowsets.
func (r *Reader) LiveIn(rowsets []*tablet.Rowset) (*Live, error) {
	if !r.Unique() {
		return &Live{Reader: r}, nil
	}
	dead, err := r.readDead(rowsets, deadVersion{})
	return &Live{Reader: r, dead: dead}, err
}

// Rows is the number of live rows, inline ones and files' together. Those that a
// DELETE's predicate hides count until a merge drops them.
func (s *Live) Rows() int64 {
	var n int64
	for _, rs := range s.Rowsets {
		n += rs.Rows - s.DeadCount(rs)
	}
	return n
}

// InlineRowset has the live rows of a rowset that is in Pebble, and the columns that they were written with.
type InlineRowset struct {
	ID      rowset.ID
	Columns []value.Column
	Rows    *block.Block
}

// noted passes an error through Store.NoteDamage.
func (s *Live) noted(err error) error {
	if err == nil {
		return nil
	}
	return s.Store.NoteDamage(err)
}

// Inline walks the inline rowsets in version order. It ends with the first error.
func (s *Live) Inline(ctx context.Context) iter.Seq2[InlineRowset, error] {
	return sequence(func(emit func(InlineRowset) error) error {
		return s.noted(s.eachInline(ctx, s.Rowsets, func(rs *tablet.Rowset, data []byte) error {
			b, err := s.decodeLive(rs, data)
			if err != nil {
				return err
			}
			return emit(InlineRowset{rs.ID, rs.Columns, b})
		}))
	})
}

// InlineColumns is block.DecodeColumns for an inline rowset. The dead rows are included.
func (s *Live) InlineColumns(ctx context.Context, rs *tablet.Rowset, wanted []int) (cols []*block.Block, err error) {
	err = s.eachInline(ctx, []*tablet.Rowset{rs}, func(_ *tablet.Rowset, data []byte) (err error) {
		cols, err = block.DecodeColumns(data, rs.Columns, wanted)
		if err != nil {
			return damaged(rs, "unreadable: "+err.Error())
		}
		return nil
	})
	return cols, s.noted(err)
}

func (s *Live) decodeLive(rs *tablet.Rowset, data []byte) (*block.Block, error) {
	b, err := s.decodeUndeleted(rs, data)
	if err != nil {
		return nil, err
	}
	return without(b, s.dead[rs].asLoaded(rs)), nil
}

// Contents yields, as rows of cols, what a new tablet must be given to behave like this one: the
// live rows and, with a sequence column, the deletes above the version forgotten. It ends with the first error.
func (s *Live) Contents(ctx context.Context, cols []value.Column, forgotten int64) rowfile.Blocks {
	return sequence(func(emit func(*block.Block) error) error {
		err := s.eachBlock(ctx, cols, rowfile.EmitLarge(sets.MaxBytes, emit), emit)
		if err == nil && s.Unique() && slices.ContainsFunc(cols, isSequence) {
			err = s.eachDelete(cols, forgotten, emit)
		}
		return s.noted(err)
	})
}

func isSequence(c value.Column) bool { return c.Sequence }

// eachBlock visits the live rows, folded. For that, cols must include all keys.
func (s *Live) eachBlock(ctx context.Context, cols []value.Column, limit rowfile.Limiter, visit func(*block.Block) error) error {
	if s.aggregated() {
		runs, err := s.RunsOf(ctx, s.Rowsets)
		if err != nil {
			return err
		}
		return each(s.Store.Codec.Fold(ctx, runs, cols, limit), visit)
	}
	err := s.eachInline(ctx, s.Rowsets, func(rs *tablet.Rowset, data []byte) error {
		return each(rowfile.One(s.decodeLive(rs, data)), projected(rs.Columns, cols, visit))
	})
	for _, rs := range s.Rowsets {
		switch {
		case err != nil || rs.Kind != rowset.File:
		case s.dead[rs] == nil:
			err = each(s.Store.Codec.Read(ctx, s.File(rs), cols), visit)
		default:
			err = each(s.liveBlocks(ctx, rs, cols), projected(slices.Concat(cols, rowfile.AddressColumns), cols, visit))
		}
	}
	return err
}

// projected adapts a visitor of the columns want to blocks of the columns have.
func projected(have, want []value.Column, visit func(*block.Block) error) func(*block.Block) error {
	return func(b *block.Block) error { return each(rowfile.One(b.Project(have, want)), visit) }
}

// eachDelete visits the deleted keys with their sequence values, as rows that have the delete sign.
func (s *Live) eachDelete(cols []value.Column, forgotten int64, visit func(*block.Block) error) error {
	const blockRows = 1024
	have, want := append(rowset.Keys(cols), cols[slices.IndexFunc(cols, isSequence)]), slices.Clone(cols)
	want[slices.IndexFunc(cols, func(c value.Column) bool { return c.DeleteSign })].Default = new("1")
	visit = projected(have, want, visit)
	v, err := s.IndexView()
	if err != nil {
		return err
	}
	rows := block.New(value.Types(have))
	err = v.Deletes(forgotten, func(key, sequence []byte) error {
		if rows.Rows() == blockRows {
			if err := visit(rows); err != nil {
				return err
			}
			rows.Reset()
		}
		return pk.DecodeKey(rows, slices.Concat(key, sequence))
	})
	if err := errors.Join(err, v.Close()); err != nil {
		return err
	}
	return visit(rows)
}
