package duck

import (
	"context"
	"iter"
	"slices"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/doriserr"
	"dorisgo/value"
)

// Fold yields one row of cols for each key in runs, in any order. cols include all keys.
func (d *DB) Fold(ctx context.Context, cols []value.Column, runs []Run) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		ranked := slices.Concat(cols, parquet.RankColumns(cols))
		for b, err := range d.foldRanked(ctx, cols, runs) {
			if err == nil {
				b, err = b.Project(ranked, cols)
			}
			if !yield(b, err) || err != nil {
				return
			}
		}
	}
}

// foldRanked is Fold with the columns of ranks. One SELECT does it if the memory allows.
func (d *DB) foldRanked(ctx context.Context, cols []value.Column, runs []Run) iter.Seq2[*block.Block, error] {
	in := TableInput{Name: "t", Columns: cols, Runs: runs, withRanks: true}
	for _, i := range keyColumns(cols) {
		in.Keys = append(in.Keys, cols[i])
	}
	return func(yield func(*block.Block, error) bool) {
		inPieces, begun := textsMayOverflow(&in, d.opts.MemoryLimitBytes), false
		if !inPieces {
			for b, err := range d.Blocks(ctx, &Query{SQL: "FROM t", Tables: []TableInput{in}, Types: value.Types(cols), Wide: true}) {
				if inPieces = !begun && doriserr.Is(err, doriserr.ExceededLimit); inPieces || !yield(b, err) {
					break
				}
				begun = true
			}
		}
		if !inPieces {
			return
		}
		if err := d.foldPieces(ctx, &in, func(b *block.Block) bool { return yield(b, nil) }); err != nil {
			yield(nil, err)
		}
	}
}

func keyColumns(cols []value.Column) (keys []int) {
	for i, c := range cols {
		if c.Key {
			keys = append(keys, i)
		}
	}
	return keys
}

// foldPieces sorts all rows by key and folds a few megabytes at a time. The last key of a piece
// may continue, so its row begins the next one.
func (d *DB) foldPieces(ctx context.Context, in *TableInput, yield func(*block.Block) bool) error {
	f := newFolding(in)
	cols := slices.Concat(f.cols, f.ranks)
	s, err := d.sort(ctx, cols, f.rows(ctx, d), keyColumns(f.cols))
	if err != nil {
		return err
	}
	defer s.close()
	next, err := s.sorted()
	if err != nil {
		return err
	}
	// The sort is stable, so a key's rows are in the order of their places.
	query := f.query(in, "SELECT *, rowid AS place FROM piece", false) + " ORDER BY max(runs.place)"
	piece := block.New(s.types)
	for more := true; more; {
		for enough := piece.Bytes() + s.pieceBytes; more && piece.Bytes() < enough; {
			b, err := next()
			if err != nil {
				return err
			}
			if more = b != nil; more {
				piece.AppendBlock(b)
			}
		}
		out := block.New(s.types)
		for b, err := range d.Blocks(ctx, &Query{SQL: query, Types: s.types, Tables: []TableInput{{Name: "piece", Columns: cols, Blocks: []*block.Block{piece}}}}) {
			if err != nil {
				return err
			}
			out.AppendBlock(b)
		}
		if piece.Reset(); more {
			piece.AppendRow(out, out.Rows()-1)
			out.Truncate(out.Rows() - 1)
		}
		if out.Rows() > 0 && !yield(out) {
			break
		}
	}
	return nil
}

// rows yields the runs one after the other, as cols and ranks.
func (f *folding) rows(ctx context.Context, d *DB) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		for i, r := range f.runs {
			if r.Rows != nil {
				if !yield(f.ranked(r)) {
					return
				}
				continue
			}
			query := "SELECT * EXCLUDE (place) FROM (" + f.scan([]int{i}) + " WHERE " + r.filter() + ")"
			for b, err := range d.Blocks(ctx, &Query{SQL: query, Types: value.Types(f.cols), Wide: true, named: []File{r.File}}) {
				if !yield(b, err) {
					return
				}
			}
		}
	}
}

// ranked is a run that is in memory, as cols and ranks.
func (f *folding) ranked(r Run) (*block.Block, error) {
	b, err := r.Rows.Project(r.Columns, f.cols)
	if err != nil {
		return nil, err
	}
	out := block.New(value.Types(slices.Concat(f.cols, f.ranks)))
	for i := range f.cols {
		out.Col(i).AppendColumn(b.Col(i))
	}
	for i := range f.ranks {
		for range b.Rows() {
			out.Col(len(f.cols) + i).AppendInt64(r.Rank)
		}
	}
	out.EndRows(b.Rows())
	return out, nil
}
