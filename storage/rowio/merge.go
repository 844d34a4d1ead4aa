package rowio

import (
	"context"
	"slices"
	"sync"

	"dorisgo/block"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// flushed are blocks for the rows of a flush. New memory for each would cost more than to decode them.
var flushed = sync.Pool{New: func() any { return new(block.Block) }}

// Merge writes the file of a flush or compaction, as Store.WriteFile does: the live rows of some of the
// rowsets, which are all inline or all files, but for DELETEs. out begins with the sum of their rows and bytes.
func (s *Live) Merge(ctx context.Context, inputs []*tablet.Rowset, out *tablet.Rowset) (sums []byte, err error) {
	spec := &rowfile.Spec{Columns: out.Columns}
	if s.aggregated() {
		spec.Limit = rowfile.ForMerge(&out.RepeatsKeys)
		// Only a purge merges such sets. A single load may have one too, whose parts release 0.8.0 would not unite.
		spec.SplitSets = len(inputs) > 1 || !inputs[0].Unfolded()
		spec.Runs, err = s.RunsOf(ctx, inputs)
	} else {
		rows := flushed.Get().(*block.Block)
		defer flushed.Put(rows)
		err = s.planMerge(ctx, spec, inputs, out, rows)
	}
	if err != nil {
		return nil, err
	}
	return s.Store.WriteFile(ctx, &out.Record, spec)
}

// planMerge completes the spec of a merge that folds nothing, and counts its rows in out. Inline rows are decoded into spare.
func (s *Live) planMerge(ctx context.Context, spec *rowfile.Spec, inputs []*tablet.Rowset, out *tablet.Rowset, spare *block.Block) error {
	spec.SortKey = rowset.KeyColumns(out.Columns)
	unique := s.Unique()
	if unique {
		spec.Columns = slices.Concat(out.Columns, rowfile.AddressColumns)
	}
	var rows int64
	filters := map[*tablet.Rowset]rowfile.Filter{}
	for _, in := range inputs {
		left, err := s.RowsLeft(ctx, in, s.Deletes[in])
		switch {
		case err != nil:
			return err
		case unique && in.Addressed() && s.dead[in] == nil && keepAll(in, out.Columns) == nil: // its row groups may be copied
		case unique:
			filters[in] = keepLive(in, asStored(in, in.Columns), out.Columns, s.dead[in])
		case left < in.Rows:
			filters[in] = keepUndeleted(in, out.Columns, s.Deletes[in])
		default:
			filters[in] = keepAll(in, out.Columns)
		}
		rows += left - s.DeadCount(in)
		if in.Kind == rowset.File {
			spec.Inputs = append(spec.Inputs, rowfile.Input{File: s.Store.File(in), Keep: filters[in]})
		}
	}
	if spec.Inputs == nil {
		spare.Reuse(value.Types(spec.Columns))
		spec.Blocks = s.sortRuns(ctx, inputs, filters, spare)
	}
	if rows < out.Rows {
		out.Rows, out.Bytes = rows, int64(float64(out.Bytes)*float64(rows)/float64(out.Rows))
	}
	return nil
}

// sortRuns yields the rows of inline rowsets in as few blocks as the memory of a sort allows, since it must otherwise
// copy them into one. The first block is rows.
func (s *Live) sortRuns(ctx context.Context, inputs []*tablet.Rowset, filters map[*tablet.Rowset]rowfile.Filter, rows *block.Block) rowfile.Blocks {
	return sequence(func(emit func(*block.Block) error) error {
		err := s.eachInline(ctx, inputs, func(rs *tablet.Rowset, data []byte) error {
			if s.Store.Codec.FillsSort(rows) {
				if err := emit(rows); err != nil {
					return err
				}
				rows = block.New(rows.Types())
			}
			return appendKept(rows, rs, data, filters[rs])
		})
		if err != nil {
			return err
		}
		return emit(rows)
	})
}

// keepAll gives a rowset's rows the columns cols. It is nil if they have them, so that they can be copied.
func keepAll(rs *tablet.Rowset, cols []value.Column) rowfile.Filter {
	if value.SameColumns(rs.Columns, cols) {
		return nil
	}
	return func(b *block.Block, _ int) (*block.Block, error) { return b.Project(rs.Columns, cols) }
}

func keepUndeleted(rs *tablet.Rowset, cols []value.Column, deletes []block.Predicate) rowfile.Filter {
	return func(b *block.Block, _ int) (*block.Block, error) {
		b, err := b.Without(rs.Columns, deletes)
		if err != nil {
			return nil, err
		}
		return b.Project(rs.Columns, cols)
	}
}

// RowsLeft counts the rows of a rowset that match none of the predicates.
func (r *Reader) RowsLeft(ctx context.Context, rs *tablet.Rowset, predicates []block.Predicate) (n int64, _ error) {
	if len(predicates) == 0 {
		return rs.Rows, nil
	}
	if rs.Cold() {
		return r.Store.coldRowsLeft(ctx, rs, predicates)
	}
	tested := block.Tested(predicates)
	err := each(r.Read(ctx, rs, tested), func(b *block.Block) error {
		b, err := b.Without(tested, predicates)
		if err == nil {
			n += int64(b.Rows())
		}
		return err
	})
	return n, err
}
