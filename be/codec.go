package be

import (
	"context"
	"errors"
	"io"
	"iter"
	"os"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/internal/fulltext"
	"dorisgo/query/duck"
	"dorisgo/query/exec"
	"dorisgo/storage"
	"dorisgo/value"
)

// fileCodec makes and reads the storage's files with package parquet. DuckDB folds the rows of
// AGGREGATE tables, and reads the files that older releases wrote with it.
type fileCodec struct {
	db *duck.DB
	// reserve does the work that is owed (storage.Owed); nil leaves it to db.
	reserve *reserve
	// fieldsOf names the word filters of a partition's files; nil for none.
	fieldsOf func(partitionID int64) []fulltext.Field
}

func (c fileCodec) engine(ctx context.Context) (*duck.DB, error) {
	if c.reserve != nil && storage.Owed(ctx) {
		return c.reserve.open()
	}
	return c.db, nil
}

// WriteParquet implements storage.Codec.
func (c fileCodec) WriteParquet(ctx context.Context, path string, spec *storage.FileSpec) (storage.FileInfo, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return storage.FileInfo{}, err
	}
	info, err := c.write(ctx, f, path, spec)
	return storage.FileInfo(info), errors.Join(err, f.Close())
}

func (c fileCodec) write(ctx context.Context, out io.Writer, path string, spec *storage.FileSpec) (parquet.Info, error) {
	var fields []fulltext.Field
	if c.fieldsOf != nil {
		fields = c.fieldsOf(spec.PartitionID)
	}
	switch {
	case spec.Runs != nil:
		return c.db.FoldParquet(ctx, out, spec.Columns, exec.Runs(spec.Runs))
	case spec.Files != nil:
		m := &fileMerge{fileCodec: c, spec: spec, path: path, fields: fields}
		defer m.close()
		return m.write(ctx, out)
	default:
		return c.db.WriteParquet(ctx, out, spec.Columns, spec.Blocks, spec.SortKey, fields...)
	}
}

// Fold implements storage.Codec.
func (c fileCodec) Fold(ctx context.Context, runs []storage.Run, cols []value.Column) iter.Seq2[*block.Block, error] {
	return c.db.Fold(ctx, cols, exec.Runs(runs))
}

// openParquet returns parquet.ErrForeign for a file of an older release. The caller closes the
// file unless there is an error.
func openParquet(ctx context.Context, f storage.File) (filesum.File, *parquet.Reader, error) {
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
