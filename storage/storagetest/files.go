// Package storagetest helps to test what uses the storage: a Codec that needs
// no DuckDB, so that files lie in any vfs.FS.
package storagetest

import (
	"context"
	"errors"
	"io"
	"iter"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/internal/filesum"
	"dorisgo/storage"
	"dorisgo/value"
)

// Codec writes a file that holds one block in the block codec, sorted as asked.
// Its files are not Parquet.
type Codec struct {
	FS vfs.FS
}

// WriteParquet implements storage.Codec.
func (c Codec) WriteParquet(ctx context.Context, path string, spec *storage.FileSpec) (info storage.FileInfo, err error) {
	b, err := Decode(spec.Columns, nil)
	if err != nil {
		return info, err
	}
	sources := []iter.Seq2[*block.Block, error]{spec.Blocks}
	if spec.Blocks == nil {
		sources = nil
	}
	for _, f := range spec.Files {
		sources = append(sources, f.Kept(ctx, c))
	}
	for _, blocks := range sources {
		for rows, err := range blocks {
			if err := errors.Join(err, ctx.Err()); err != nil {
				return info, err
			}
			b.AppendBlock(rows)
		}
	}
	if len(spec.SortKey) > 0 {
		b = b.Gather(b.SortPermutation(spec.SortKey))
	}
	data := block.AppendEncoded(nil, b)
	f, err := c.FS.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return info, err
	}
	_, err = f.Write(data)
	return storage.FileInfo{Rows: int64(b.Rows()), Bytes: int64(len(data))}, errors.Join(err, f.Close())
}

// Fold implements storage.Codec. AGGREGATE tablets are tested with DuckDB, in package be.
func (Codec) Fold(context.Context, []storage.Run, []value.Column) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) { yield(nil, errors.ErrUnsupported) }
}

// ReadParquet implements storage.Codec. Its blocks are small, so that files have several.
func (c Codec) ReadParquet(ctx context.Context, f storage.File, cols []value.Column) iter.Seq2[*block.Block, error] {
	const rows = 8
	return func(yield func(*block.Block, error) bool) {
		b, err := read(f, func(path string) (filesum.File, error) { return filesum.Open(ctx, path, f.Source) })
		if err != nil {
			yield(nil, err)
			return
		}
		if f.Keys != nil {
			b = listed(b, f)
		}
		for i := 0; i < b.Rows(); i += rows {
			if !yield(b.Slice(i, min(i+rows, b.Rows())).Project(f.Columns, cols)) {
				return
			}
		}
	}
}

// listed returns the rows that a file lists, last first: no order is promised.
func listed(b *block.Block, f storage.File) *block.Block {
	var rows []int32
	for i, n := b.Rows()-1, b.NumCols(); i >= 0; i-- {
		found := slices.Contains(f.Deleted, uint32(i))
		for j := 0; f.Dead != nil && j < f.Dead.Rows() && !found; j++ {
			found = f.Dead.Col(0).Int64(j) == b.Col(n-2).Int64(i) && f.Dead.Col(1).Int64(j) == b.Col(n-1).Int64(i)
		}
		if found {
			rows = append(rows, int32(i))
		}
	}
	return b.Gather(rows)
}

// Read reads a file that a Codec wrote, damaged or not.
func (c Codec) Read(f storage.File) (*block.Block, error) {
	return read(f, func(path string) (filesum.File, error) { return c.FS.Open(path) })
}

func read(f storage.File, open func(path string) (filesum.File, error)) (*block.Block, error) {
	in, err := open(f.Path)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	data, err := io.ReadAll(io.NewSectionReader(in, 0, f.Bytes))
	if err != nil {
		return nil, err
	}
	b, err := Decode(f.Columns, data)
	if err != nil || len(f.Without) == 0 {
		return b, err
	}
	return b.Without(f.Columns, f.Without)
}

// Decode makes a block of rows in the block codec; nil data are not rows.
func Decode(cols []value.Column, data []byte) (*block.Block, error) {
	b := block.New(value.Types(cols))
	if data == nil {
		return b, nil
	}
	_, err := block.DecodeAppend(b, data)
	return b, err
}
