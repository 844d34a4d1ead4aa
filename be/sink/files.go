package sink

import (
	"bytes"
	"fmt"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/doriserr"
	"dorisgo/internal/fulltext"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/storage/rowset"
)

// Files says how a large rowset becomes a Parquet file before it is sent: it is then encoded once
// and not by each replica, and has a fifth of the size. The zero value sends rows.
type Files struct {
	// From is the size of the smallest such rowset, in bytes of rows.
	From int64
	// GroupBytes is the size of a row group.
	GroupBytes int
	// FieldsOf names the word filters of a partition's files; nil for none.
	FieldsOf func(partitionID int64) []fulltext.Field
	// Splits reports whether a partition's files get split VARIANT columns; nil for never.
	Splits func(partitionID int64) bool
}

// SetFeatureLevel records the feature level of the cluster.
func (s *Sink) SetFeatureLevel(level uint32) { s.level.Store(level) }

// FeatureLevel is what SetFeatureLevel recorded.
func (s *Sink) FeatureLevel() uint32 { return s.level.Load() }

// encode gives a rowset its data: some rows of a block, as a file if they are large enough.
func (w *write) encode(r *bepb.Rowset, b *block.Block, idx []int32) (err error) {
	defer doriserr.Catch(w.s.log, &err)
	f, size := &w.s.Files, int64(b.Bytes())*int64(len(idx))/int64(b.Rows())
	if f.From == 0 || size < f.From {
		encodeRows(r, b, idx)
		return nil
	}
	file := bytes.NewBuffer(make([]byte, 0, size/5))
	out := parquet.NewWriter(file, schema.FromPB(w.columns), f.GroupBytes)
	if f.FieldsOf != nil {
		out.FilterWords(f.FieldsOf(r.PartitionId))
	}
	if f.Splits != nil && f.Splits(r.PartitionId) {
		out.SplitDocuments()
	}
	_ = out.WriteRows(b, idx) // Close returns the first error
	info, err := out.Close()
	if err != nil {
		return fmt.Errorf("cannot make the file of a rowset: %w", err)
	}
	r.Data, r.RowBytes, r.Checksum = file.Bytes(), info.RowBytes, rowset.Checksum(file.Bytes())
	return nil
}
