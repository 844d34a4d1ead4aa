// Package rowfile is the one way from rows to a tablet's Parquet file, and back: it sorts, folds,
// writes, merges and reads them, on any vfs.FS and in memory of a fixed size. Package block/parquet
// has the format. Making a file durable is left to the caller.
//
// Start at Codec.Write.
package rowfile

import (
	"context"
	"iter"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/block/extsort"
	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/value"
)

// Blocks yields rows, and ends with the first error.
type Blocks = iter.Seq2[*block.Block, error]

// One yields a block or an error.
func One(b *block.Block, err error) Blocks {
	return func(yield func(*block.Block, error) bool) { yield(b, err) }
}

// Codec writes and reads files. Its methods may be called at the same time.
type Codec struct {
	FS vfs.FS
	// GroupBytes is the size of a row group, and SortBytes how much is sorted in memory.
	GroupBytes, SortBytes int
	// TempDir takes larger sorts. If it is empty, they stay in memory.
	TempDir string
}

// Sized returns a Codec for a process that has so many bytes of memory to write and merge files with.
func Sized(memory int64) Codec {
	// A flush of the default tablet_flush_bytes should not have to sort on disk.
	return Codec{GroupBytes: parquet.GroupBytes(memory), SortBytes: int(min(max(memory/8, 1<<20), 64<<20))}
}

// FillsSort reports whether some rows take all the memory of a sort.
func (c Codec) FillsSort(rows *block.Block) bool { return rows.Bytes() >= c.SortBytes }

func (c Codec) sort(ctx context.Context, cols []value.Column, blocks Blocks, keys []int) (*extsort.Sorter, error) {
	o := extsort.Options{FS: c.FS, Dir: c.TempDir, RunBytes: c.SortBytes, PieceBytes: c.GroupBytes}
	return extsort.Sort(ctx, o, value.Types(cols), blocks, keys)
}

// File is a Parquet file of a tablet, and the rows of it that count.
type File struct {
	Path string
	// Source checks what is read of it: readers open it with filesum.Open, and give their errors to
	// the snapshot that it came from.
	Source *filesum.Source
	Rows   int64
	Bytes  int64
	// RowBytes is about the size of its rows in the block codec.
	RowBytes int64
	// Columns are those that the file was written with; UniqueID is the
	// field_id in it.
	Columns    []value.Column
	Start, End int64
	// Keys is set if only some rows are to be read. It has their encoded keys, by which a reader can skip most of the file.
	// Either Positions has their row numbers, or Addresses their values of AddressColumns. Keys and Positions ascend.
	Keys      []string
	Positions []uint32
	Addresses map[[2]int64]bool
	// Without, unless the tablet is UNIQUE, are the predicates of later DELETEs. Readers must
	// leave out the rows that match one; Rows includes them.
	Without []block.Predicate
}

// AddressColumns hold each row's address (pk.Row) in the files that flushes and
// compactions make of a UNIQUE tablet. In a load's rowset the position gives it.
var AddressColumns = []value.Column{
	{UniqueID: 1 << 30, Name: "__DORIS_ROW_VERSION__", Type: value.Type{Kind: value.BigInt}},
	{UniqueID: 1<<30 + 1, Name: "__DORIS_ROW_NUMBER__", Type: value.Type{Kind: value.BigInt}},
}
