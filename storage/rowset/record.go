package rowset

import (
	"encoding/binary"
	"fmt"

	"dorisgo/block"
	"dorisgo/internal/bin"
)

// Kind says where a rowset's data are. The numbers are on disk: only append.
type Kind uint8

// The places of data.
const (
	// Inline data are a value in the root's Pebble, in the block codec.
	Inline Kind = 1
	// File data are a Parquet file named by the rowset's id.
	File Kind = 2
)

// Object is a rowset's Parquet file in S3. It never changes, and all replicas may share it.
type Object struct {
	// Location is that of its resource.
	Location string
	ID       ID
	Bytes    int64
	// Checksum is the CRC32C of all of it.
	Checksum uint32
}

// Record is a rowset as a replica keeps it. A decoded record has no Columns:
// the root finds them by ColumnsID.
type Record struct {
	Meta
	ColumnsID ColumnsID
	Kind      Kind
	// FileBytes is the size of the Parquet file, FileChecksum the CRC32C of all of
	// it, 0 if it is not known.
	FileBytes    int64
	FileChecksum uint32
	// Grown is the part of FileBytes that compactions have added, for example with a new index.
	// Only tables with partition.retention_bytes record it, and cold rowsets have none.
	Grown int64
	// Object is set for a cold rowset. Its local file, which FileBytes and FileChecksum then describe, is a stub.
	Object *Object
	// OwnerEpoch is the owner of the transaction that wrote it: a later owner
	// discards what earlier ones wrote.
	OwnerEpoch uint64
	// Merges is how often compactions rewrote the rows, at most; 0 for what a load
	// or a flush made.
	Merges uint32
	// Start and End are the versions that it covers, both inclusive; 0 while
	// it is pending. It serves reads at End or later only.
	Start, End int64
	// Seq orders the rowsets of one tablet that have the same End.
	Seq uint32
	// Purged is the version whose dead or deleted rows a flush or compaction left
	// out, 0 for any other rowset. It serves no read below that.
	Purged int64
	// CountsAs, in an AGGREGATE tablet, is the earlier version that a load's rows count as,
	// 0 if they count as End.
	CountsAs int64
	// RepeatsKeys says that a flush or compaction has left a key several rows, since its sum does not fit its column or its set is too large.
	RepeatsKeys bool
	// ReplacedBy is the rowset that holds its rows now, ReplacedAtMs when that
	// happened (wall clock, 0 = it is not replaced).
	ReplacedBy   ID
	ReplacedAtMs int64
}

// Merged reports whether a compaction made the rowset.
func (r *Record) Merged() bool { return r.Merges > 0 }

// Cold reports whether the rowset's rows are in S3.
func (r *Record) Cold() bool { return r.Object != nil }

// ParquetBytes is the size of the rowset's Parquet file, wherever that is.
func (r *Record) ParquetBytes() int64 {
	if r.Cold() {
		return r.Object.Bytes
	}
	return r.FileBytes
}

// DiskBytes is what the rowset's data take: the file, or the rows in the block
// codec.
func (r *Record) DiskBytes() int64 {
	if r.Kind == File {
		return r.FileBytes
	}
	return r.Bytes
}

// recordVersion starts a record. Version 1 had no FileChecksum. Version 2 has no
// Purged, and is still written where that is 0. Version 4 is written only with a Delete,
// version 5 only with CountsAs or RepeatsKeys, version 6 only with an Object, and version 7 only with Grown.
const recordVersion = 7

// AppendRecord appends the encoding of a record (docs/internals/format/rowset.md).
func AppendRecord(dst []byte, r *Record) []byte {
	version, countsAs := byte(2), r.CountsAs
	if r.RepeatsKeys {
		countsAs = 1 // a merged file has its own ranks, so older releases keep this without heeding it
	}
	switch {
	case r.Delete != nil:
		version = 4
	case r.Cold():
		version = 6
	case r.Grown != 0:
		version = 7
	case countsAs != 0:
		version = 5
	case r.Purged != 0:
		version = 3
	}
	dst = append(dst, version, byte(r.Kind))
	dst = append(dst, r.ID[:]...)
	dst = append(dst, r.ColumnsID[:]...)
	dst = binary.LittleEndian.AppendUint32(dst, r.Checksum)
	dst = binary.LittleEndian.AppendUint32(dst, r.FileChecksum)
	owner := r.OwnerEpoch
	if r.TxnID == 0 {
		owner = uint64(r.Merges) // what no transaction wrote has no owner
	}
	for _, v := range [...]int64{
		r.TabletID, r.PartitionID, r.TxnID, int64(r.SchemaVersion), r.Rows, r.Bytes, r.FileBytes,
		int64(owner), r.Start, r.End, int64(r.Seq), r.ReplacedAtMs,
	} {
		dst = binary.AppendUvarint(dst, uint64(v))
	}
	if r.ReplacedAtMs != 0 {
		dst = append(dst, r.ReplacedBy[:]...)
	}
	if version > 2 {
		dst = binary.AppendUvarint(dst, uint64(r.Purged))
	}
	if version >= 5 {
		dst = binary.AppendUvarint(dst, uint64(countsAs))
	}
	if o := r.Object; version == 6 {
		dst = append(binary.AppendUvarint(dst, uint64(len(o.Location))), o.Location...)
		dst = binary.AppendUvarint(append(dst, o.ID[:]...), uint64(o.Bytes))
		dst = binary.LittleEndian.AppendUint32(dst, o.Checksum)
	}
	if version == 7 {
		dst = binary.AppendUvarint(dst, uint64(r.Grown))
	}
	return block.AppendPredicate(dst, r.Delete)
}

// DecodeRecord is the inverse of AppendRecord, but for Columns.
func DecodeRecord(src []byte) (Record, error) {
	in := bin.NewReader(src)
	version := in.Byte()
	if in.Err() == nil && (version == 0 || version > recordVersion) {
		return Record{}, fmt.Errorf("cannot read rowset record: format version %d is not one of 1 to %d", version, recordVersion)
	}
	var r Record
	r.Kind = Kind(in.Byte())
	if in.Err() == nil && r.Kind != Inline && r.Kind != File {
		return Record{}, fmt.Errorf("cannot read rowset record: unknown kind %d", r.Kind)
	}
	copy(r.ID[:], in.Bytes(len(r.ID)))
	copy(r.ColumnsID[:], in.Bytes(len(r.ColumnsID)))
	r.Checksum = in.Uint32()
	if version > 1 {
		r.FileChecksum = in.Uint32()
	}
	r.TabletID, r.PartitionID, r.TxnID = in.Int64(), in.Int64(), in.Int64()
	r.SchemaVersion = int32(in.Int64())
	r.Rows, r.Bytes, r.FileBytes = in.Int64(), in.Int64(), in.Int64()
	if owner := in.Uvarint(); r.TxnID == 0 {
		r.Merges = uint32(owner)
	} else {
		r.OwnerEpoch = owner
	}
	r.Start, r.End = in.Int64(), in.Int64()
	r.Seq = uint32(in.Uvarint())
	if r.ReplacedAtMs = in.Int64(); r.ReplacedAtMs != 0 {
		copy(r.ReplacedBy[:], in.Bytes(len(r.ReplacedBy)))
	}
	if version > 2 {
		r.Purged = in.Int64()
	}
	if version >= 5 {
		r.CountsAs = in.Int64()
	}
	if r.TxnID == 0 && r.CountsAs == 1 {
		r.RepeatsKeys, r.CountsAs = true, 0
	}
	if version == 6 {
		r.Object = &Object{Location: in.Text()}
		copy(r.Object.ID[:], in.Bytes(len(r.Object.ID)))
		r.Object.Bytes, r.Object.Checksum = in.Int64(), in.Uint32()
	}
	if version == 7 {
		r.Grown = in.Int64()
	}
	if version == 4 {
		var err error
		if r.Delete, err = block.DecodePredicate(in.Bytes(max(in.Len(), 1))); err != nil {
			in.Fail(err)
		}
	}
	if err := in.Done(); err != nil {
		return Record{}, fmt.Errorf("cannot read rowset record: %w", err)
	}
	return r, nil
}
