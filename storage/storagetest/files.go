// Package storagetest helps to test the storage, and what uses it.
package storagetest

import (
	"bytes"
	"cmp"
	"context"
	"fmt"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// Files returns the Parquet files of a snapshot, in version order.
func Files(s *rowio.Live) (files []rowfile.File) {
	for _, rs := range s.Rowsets {
		if rs.Kind == rowset.File {
			files = append(files, s.File(rs))
		}
	}
	return files
}

// ReadFile reads all of a file without its checksums, so that damage does not take its replica out of service.
func ReadFile(fs vfs.FS, f rowfile.File) (*block.Block, error) {
	expand := cmp.Or(f.Source, &filesum.Source{}).Expand
	f.Source = &filesum.Source{
		Expand: expand,
		Open:   func(path string) (filesum.File, error) { return fs.Open(path) },
		Sums: func(ctx context.Context) (filesum.Sums, error) {
			sums, _, err := rowfile.Sum(ctx, fs, f.Path)
			return sums, err
		},
		Damaged: func(how string) error { return fmt.Errorf("%s is %s", f.Path, how) },
	}
	return Collect(f.Columns, rowfile.Codec{}.Read(context.Background(), f, f.Columns))
}

// Collect makes one block of rows of cols.
func Collect(cols []value.Column, blocks rowfile.Blocks) (*block.Block, error) {
	all := block.New(value.Types(cols))
	for b, err := range blocks {
		if err != nil {
			return nil, err
		}
		all.AppendBlock(b)
	}
	return all, nil
}

// Parquet is a file of rows in their order.
func Parquet(cols []value.Column, b *block.Block) []byte {
	var file bytes.Buffer
	w := parquet.NewWriter(&file, cols, parquet.GroupBytes(0))
	_ = w.Write(b) // Close returns the first error
	if _, err := w.Close(); err != nil {
		panic(err)
	}
	return file.Bytes()
}
