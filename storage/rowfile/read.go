package rowfile

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/value"
)

// Open reads the footer. The caller closes the file unless there is an error.
func Open(ctx context.Context, f File) (filesum.File, *parquet.Reader, error) {
	file, err := filesum.Open(ctx, f.Path, f.Source)
	if err != nil {
		return nil, nil, err
	}
	r, err := parquet.Open(file, f.Bytes, f.Columns)
	if err != nil {
		return nil, nil, errors.Join(err, file.Close())
	}
	return file, r, nil
}

// Read yields some columns of all rows of a file, dead or not, in the file's order. With File.Keys
// it yields only the listed rows, in any order. It leaves out the rows that match File.Without.
func (c Codec) Read(ctx context.Context, f File, cols []value.Column) Blocks {
	return func(yield func(*block.Block, error) bool) {
		if err := readBlocks(ctx, f, cols, func(b *block.Block) bool { return yield(b, nil) }); err != nil {
			yield(nil, fmt.Errorf("cannot read %s: %w", f.Path, err))
		}
	}
}

func readBlocks(ctx context.Context, f File, cols []value.Column, yield func(*block.Block) bool) error {
	file, r, err := Open(ctx, f)
	if err != nil {
		return err
	}
	defer file.Close()
	if value.Aggregated(cols) {
		if r, err = r.WithRanks(); err != nil {
			return err
		}
	}
	read := r.Stored(slices.Concat(cols, block.Tested(f.Without)))
	blocks := r.All(read)
	if f.Keys != nil {
		blocks = listedRows(r, f, read)
	}
	for b, err := range blocks {
		err = errors.Join(err, context.Cause(ctx))
		if err == nil && len(f.Without) > 0 {
			b, err = b.Without(read, f.Without)
		}
		if err == nil {
			b, err = b.Project(read, cols)
		}
		if err != nil || !yield(b) {
			return err
		}
	}
	return nil
}

// listedRows reads the rows that f.Positions or f.Addresses list, from the row groups that may have their keys.
func listedRows(r *parquet.Reader, f File, cols []value.Column) Blocks {
	return func(yield func(*block.Block, error) bool) {
		end := 0
		for i, g := range r.Groups() {
			end += g.Rows
			rows, err := f.listedIn(r, i, end-g.Rows)
			if err == nil && len(rows) == 0 {
				continue
			}
			b := block.New(value.Types(cols))
			if err == nil {
				err = r.ReadRows(b, i, cols, rows)
			}
			if !yield(b, err) || err != nil {
				return
			}
		}
	}
}

// listedIn returns the listed rows of a row group that begins at a position. It is called for each in turn, and uses up f.Positions.
func (f *File) listedIn(r *parquet.Reader, group, position int) (rows []int32, _ error) {
	g := r.Groups()[group]
	for ; len(f.Positions) > 0 && int(f.Positions[0]) < position+g.Rows; f.Positions = f.Positions[1:] {
		rows = append(rows, int32(int(f.Positions[0])-position))
	}
	if i, _ := slices.BinarySearch(f.Keys, g.Low); len(f.Addresses) == 0 || i == len(f.Keys) || f.Keys[i] > g.High {
		return rows, nil
	}
	b := block.New(value.Types(AddressColumns))
	if err := r.ReadGroup(b, group, AddressColumns); err != nil {
		return nil, err
	}
	for i := range g.Rows {
		if f.Addresses[[2]int64{b.Col(0).Int64(i), b.Col(1).Int64(i)}] {
			rows = append(rows, int32(i))
		}
	}
	return rows, nil
}
