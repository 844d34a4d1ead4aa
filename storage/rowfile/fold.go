package rowfile

import (
	"cmp"
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/block/extsort"
	"dorisgo/block/parquet"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// To fold the rows of an AGGREGATE tablet is to make one row of all that have the same key. The
// result does not depend on which neighbours were folded before, except for the rounding of
// floating-point sums. Queries fold with a SELECT (query/duck/fold.go), which must agree.

// Run is a rowset of an AGGREGATE tablet, to be folded with its neighbours.
type Run struct {
	// Rows have the columns Columns. They are nil if the run is File.
	Rows    *block.Block
	Columns []value.Column
	File    File
	// Bytes is the size of all its rows in the block codec, estimated for a merged file.
	Bytes int64
	// Rank is the version that a load's rows count as. Values replace those of lower ranks,
	// then those of earlier runs, then those of earlier rows. A folded file keeps the ranks
	// of its values instead.
	Rank int64
	// Keep, unless nil, leaves out keys that the reader does not need. It gets the Ranked columns of the fold.
	Keep Filter
}

// Ranked are the columns of a folded file: cols, and then their ranks.
func Ranked(cols []value.Column) []value.Column {
	return slices.Concat(cols, parquet.RankColumns(cols))
}

// Fold yields one row of cols for each key in runs, unless limit allows more, in the order of the keys. cols include all keys.
func (c Codec) Fold(ctx context.Context, runs []Run, cols []value.Column, limit Limiter) Blocks {
	ranked := Ranked(cols)
	return Filtered(c.foldRanked(ctx, nil, runs, cols, limit), func(b *block.Block, _ int) (*block.Block, error) {
		return b.Project(ranked, cols)
	})
}

// FoldBlock folds some rows of one load.
func FoldBlock(b *block.Block, cols []value.Column) (*block.Block, error) {
	return aggregate(b, b.SortPermutation(rowset.KeyColumns(cols)), cols, Limiter{})
}

// foldRanked is Fold for rows that have the Ranked columns. earlier rows, unless nil, come before runs.
func (c Codec) foldRanked(ctx context.Context, earlier Blocks, runs []Run, cols []value.Column, limit Limiter) Blocks {
	return func(yield func(*block.Block, error) bool) {
		// The sort is stable, so the rows of a key stay in the order in which they came.
		s, err := c.sort(ctx, Ranked(cols), c.rankedRows(ctx, earlier, runs, cols), rowset.KeyColumns(cols))
		if err != nil {
			yield(nil, err)
			return
		}
		defer s.Close()
		if rows, order := s.InMemory(); rows != nil {
			yield(aggregate(rows, order, cols, limit))
		} else if err := foldPieces(ctx, s, cols, limit, yield); err != nil {
			yield(nil, err)
		}
	}
}

// foldPieces folds a few sorted rows at a time. The last key of a piece may continue, so its
// row begins the next one.
func foldPieces(ctx context.Context, s *extsort.Sorter, cols []value.Column, limit Limiter, yield func(*block.Block, error) bool) error {
	next, err := s.Rows()
	if err != nil {
		return err
	}
	piece := block.New(value.Types(Ranked(cols)))
	for carried := 0; ; {
		b, err := next()
		if err := cmp.Or(err, context.Cause(ctx)); err != nil {
			return err
		}
		if b == nil {
			yield(aggregate(piece, piece.SortPermutation(nil), cols, limit))
			return nil
		}
		piece.AppendBlock(b)
		if piece.Bytes() < carried+carried/2 {
			continue // or a large set would be rebuilt for every few rows
		}
		out, err := aggregate(piece, piece.SortPermutation(nil), cols, limit)
		if err != nil {
			return err
		}
		piece.Reset()
		piece.AppendRow(out, out.Rows()-1)
		carried = piece.Bytes()
		out.Truncate(out.Rows() - 1)
		if !yield(out, nil) {
			return nil
		}
	}
}

// rankedRows yields all rows with the Ranked columns.
func (c Codec) rankedRows(ctx context.Context, earlier Blocks, runs []Run, cols []value.Column) Blocks {
	return func(yield func(*block.Block, error) bool) {
		if earlier != nil {
			for b, err := range earlier {
				if !yield(b, err) {
					return
				}
			}
		}
		ranked := Ranked(cols)
		for _, r := range runs {
			blocks := c.Read(ctx, r.File, ranked)
			if r.Rows != nil {
				blocks = One(r.Rows.Project(r.Columns, ranked)) // a copy, since the run has no ranks
			}
			for b, err := range Filtered(blocks, r.Keep) {
				if err == nil {
					fillRanks(b, len(cols), r.Rank)
				}
				if !yield(b, err) {
					return
				}
			}
		}
	}
}

// fillRanks replaces the NULLs in the columns of ranks, of which the first is the row's. The rows
// of a load have no ranks, and those that are older than a column have none for it.
func fillRanks(b *block.Block, first int, ofRun int64) {
	rows := b.Col(first)
	for i := first; i < b.NumCols(); i++ {
		ranks := b.Col(i)
		if ranks.NullCount() == 0 {
			continue
		}
		filled := block.NewColumn(ranks.Type())
		for row := range b.Rows() {
			switch {
			case !ranks.IsNull(row):
				filled.AppendFrom(ranks, row)
			case !rows.IsNull(row):
				filled.AppendFrom(rows, row)
			default:
				filled.AppendInt64(ofRun)
			}
		}
		*ranks = *filled
	}
}
