package storage

import (
	"context"
	"errors"
	"io"
	"time"

	"dorisgo/block/parquet"
	"dorisgo/value"
)

// PlainRequest asks for a tablet at a version as plain files.
type PlainRequest struct {
	PartitionID, TabletID, Version int64
	// Columns are all of the table's, as meta.Table.Stored gives them. They are not changed afterwards.
	Columns []value.Column
	// URLPrefix and a data file's name make the URL by which position deletes refer to it.
	URLPrefix string
	// Wait bounds the wait for large work, such as the copy of a file.
	Wait time.Duration
}

// PlainFile is a Parquet file that is read by field id, with NULL for the columns that it lacks.
type PlainFile struct {
	Data *Handle
	// Deletes is its position delete file, nil if all of its rows are alive.
	Deletes *Handle
	// Columns has an entry for each column of the request. It and SplitOffsets must not be changed.
	Columns      []parquet.ColumnStats
	SplitOffsets []int64
}

// Release releases its handles.
func (f PlainFile) Release() {
	f.Data.Release()
	if f.Deletes != nil {
		f.Deletes.Release()
	}
}

// Handle keeps a file readable until Release.
type Handle struct {
	// Name stands for the same bytes forever. It has only letters, digits, "-" and ".".
	Name        string
	Rows, Bytes int64
}

// OpenFile is a file that Handle.Open opened. It stays readable after Release.
type OpenFile interface {
	io.ReaderAt
	io.Closer
}

// Open opens the file.
func (h *Handle) Open() (OpenFile, error) { return nil, errors.ErrUnsupported }

// Release gives the file up. Further calls do nothing.
func (h *Handle) Release() {}

// PlainFiles returns files whose rows, without those that are deleted, are the tablet's.
func (e *Engine) PlainFiles(ctx context.Context, req PlainRequest) ([]PlainFile, error) {
	return nil, errors.ErrUnsupported
}
