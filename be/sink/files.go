package sink

import (
	"bytes"
	"fmt"

	"dorisgo/block"
	"dorisgo/block/parquet"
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

// encoder returns what makes the rowsets of rows with the columns cols.
func (s *Sink) encoder(cols []*bepb.ColumnDesc) encoder {
	f := s.Files
	if f.From == 0 {
		return encode
	}
	return func(r *bepb.Rowset, b *block.Block, idx []int32) error {
		size := int64(b.Bytes()) * int64(len(idx)) / int64(b.Rows())
		if size < f.From {
			return encode(r, b, idx)
		}
		file := bytes.NewBuffer(make([]byte, 0, size/5))
		w := parquet.NewWriter(file, schema.FromPB(cols), f.GroupBytes)
		if f.FieldsOf != nil {
			w.FilterWords(f.FieldsOf(r.PartitionId))
		}
		if f.Splits != nil && f.Splits(r.PartitionId) {
			w.SplitDocuments()
		}
		_ = w.WriteRows(b, idx) // Close returns the first error
		info, err := w.Close()
		if err != nil {
			return fmt.Errorf("cannot make the file of a rowset: %w", err)
		}
		r.Data, r.RowBytes, r.Checksum = file.Bytes(), info.RowBytes, rowset.Checksum(file.Bytes())
		return nil
	}
}
