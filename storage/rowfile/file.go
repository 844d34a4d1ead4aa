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

// Codec writes rows into Parquet files, merges such files and reads them.
type Codec interface {
	// WriteParquet creates the file at path, which does not exist, and returns
	// when all of it is written and closed. The engine makes the file durable
	// and gives it its final name afterwards; it removes the file after an
	// error. Calls may run at the same time.
	WriteParquet(ctx context.Context, path string, spec *FileSpec) (FileInfo, error)
	// ReadParquet reads some columns of all rows of a file, dead or not, in the
	// file's order; with File.Keys, only the listed rows in any order. It leaves out
	// the rows that match File.Without. It may be called while WriteParquet walks Blocks.
	ReadParquet(ctx context.Context, f File, cols []value.Column) iter.Seq2[*block.Block, error]
	// Fold yields one row of cols for each key in runs, in any order. cols include all keys.
	Fold(ctx context.Context, runs []Run, cols []value.Column) iter.Seq2[*block.Block, error]
}

// FileSpec says what goes into a Parquet file.
type FileSpec struct {
	// PartitionID is that of the file's tablet.
	PartitionID int64
	// Columns are written with their names and with UniqueID as field_id.
	Columns []value.Column
	// SortKey are the columns to sort by, as indexes in Columns, NULLs first;
	// rows with equal keys stay in the order in which they come. Empty: the
	// rows are in order already.
	SortKey []int
	Rows    int64
	// Blocks are the rows, and are the Codec's once it has them. It can be walked once.
	Blocks iter.Seq2[*block.Block, error]
	// Files, if they are set instead, are merged. Each is sorted by its key columns.
	Files []MergedFile
	// Runs, if they are set instead of all but Columns, are folded and sorted by key.
	Runs []Run
}

// MergedFile is an input of a compaction.
type MergedFile struct {
	File
	// Keep makes rows of the output from rows with File.Columns, which begin at a position in
	// the file. It changes no value of a column that both have. It is nil if all rows stay as they are.
	Keep func(b *block.Block, position int) (*block.Block, error)
}

// Kept reads what a merge keeps of a file, in the file's order.
func (f MergedFile) Kept(ctx context.Context, c Codec) iter.Seq2[*block.Block, error] {
	return kept(c.ReadParquet(ctx, f.File, f.Columns), f.Keep)
}

// rowFilter is a MergedFile.Keep.
type rowFilter = func(b *block.Block, position int) (*block.Block, error)

func kept(blocks iter.Seq2[*block.Block, error], keep rowFilter) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		position := 0
		for b, err := range blocks {
			if err == nil && keep != nil {
				position += b.Rows()
				b, err = keep(b, position-b.Rows())
			}
			if !yield(b, err) || err != nil {
				return
			}
		}
	}
}

// encodedSpec describes the file of a rowset whose rows are data, in the block codec.
func encodedSpec(m *RowsetMeta, data []byte) *FileSpec {
	return &FileSpec{Columns: m.Columns, Rows: m.Rows, Blocks: func(yield func(*block.Block, error) bool) {
		yield(decodeAs(data, m.Columns, m.Columns))
	}}
}

// FileInfo describes a written file.
type FileInfo struct {
	Rows int64
	// Bytes is the size of the file, RowBytes about that of its rows in the block codec.
	Bytes, RowBytes int64
}

type owedKey struct{}

func owed(ctx context.Context) context.Context { return context.WithValue(ctx, owedKey{}, true) }

// Owed reports whether a call of the Codec is for rows that were committed or acknowledged: for a
// publish, or for the replay of a WAL. Nothing can refuse such rows any more, so the call should
// neither wait for other work nor fail for the memory that it takes.
func Owed(ctx context.Context) bool { return ctx.Value(owedKey{}) != nil }
