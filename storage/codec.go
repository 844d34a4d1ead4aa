package storage

import (
	"context"
	"iter"

	"dorisgo/block"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// The descriptions of rowsets are package rowset's; these names are for callers
// that need nothing else of it.
type (
	// RowsetID names a rowset.
	RowsetID = rowset.ID
	// RowsetMeta describes a rowset as its coordinator built it.
	RowsetMeta = rowset.Meta
)

// Codec writes rows into Parquet files, merges such files and reads them. It always
// leaves out the rows that match File.Without.
type Codec interface {
	// WriteParquet creates the file at path, which does not exist, and returns
	// when all of it is written and closed. The engine makes the file durable
	// and gives it its final name afterwards; it removes the file after an
	// error. Calls may run at the same time.
	WriteParquet(ctx context.Context, path string, spec *FileSpec) (FileInfo, error)
	// ReadParquet reads some columns of all rows of a file, dead or not, in the
	// file's order; with File.Keys, only the listed rows in any order.
	// It may be called while another call walks its Chunks.
	ReadParquet(ctx context.Context, f File, cols []value.Column) iter.Seq2[*block.Block, error]
	// SumRows adds up a hash of each of the rows (block.SumRows), which depends
	// neither on their order nor on where they are.
	SumRows(ctx context.Context, spec *FileSpec) (sum uint64, rows int64, err error)
	// Fold yields one row of cols for each key in runs, in any order. cols include all keys.
	Fold(ctx context.Context, runs []Run, cols []value.Column) iter.Seq2[*block.Block, error]
}

// FileSpec says what goes into a Parquet file.
type FileSpec struct {
	// Columns are written with their names and with UniqueID as field_id.
	Columns []value.Column
	// SortKey are the columns to sort by, as indexes in Columns, NULLs first;
	// rows with equal keys stay in the order in which they come. Empty: the
	// rows are in order already.
	SortKey []int
	Rows    int64
	// Chunks are the rows in the block codec, each chunk with Columns' types. A
	// chunk is valid until the next one is asked for. It can be walked once. It is
	// nil if the rows are those of Files.
	Chunks iter.Seq2[[]byte, error]
	// Files are files to be merged. They are read with Columns, as block.Project would.
	Files []File
	// Runs, if they are set instead of all but Columns, are folded and sorted by key.
	Runs []Run
}

// FileInfo describes a written file.
type FileInfo struct {
	Rows  int64
	Bytes int64
	// RowBytes, if Runs were folded, is about the size of the rows in the block codec.
	RowBytes int64
}
