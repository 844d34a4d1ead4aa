// Package record has the keys and records of a storage root's Pebble, in the bytes of
// docs/internals/format/storage.md. The records of rowsets are package rowset's.
package record

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/google/uuid"

	"dorisgo/internal/bin"
	"dorisgo/storage/rowset"
)

// Version starts every record without a version of its own. A newer one is refused.
const Version = 1

// tabletVersion starts a tablet's record. Version 1 ended before the replica. Only the record of a
// superseded replica has supersededVersion.
const tabletVersion, supersededVersion = 2, 3

// Tablet is what a root keeps of a tablet.
type Tablet struct {
	PartitionID int64
	// Base is the version through which the partition's entries here say nothing
	// of the tablet: 1, or what was published when the replica was added.
	Base int64
	// Gen is the generation whose rowsets are the tablet.
	Gen uint32
	// DroppedMs is when the tablet was dropped (wall clock), 0 if it was not.
	DroppedMs int64
	// Replica is the replica's id, 0 while no call has named it.
	Replica int64
	// Hole is the first version that lacks here, 0 if none does: nothing is
	// published into the tablet from there on until it is filled.
	Hole int64
	// Cloned is the version through which the rows came by a clone or were given up by a salvage, 0 without
	// either: publishes through it have nothing to add.
	Cloned int64
	// Added says that the replica was added to a tablet that may have had rows
	// and waits for its first clone: nothing else fills its hole.
	Added bool
	// SupersededBy is the id of a salvage that has marked the replica, or 0. It may have rows that another
	// replica gives up, so only that salvage, or a full clone that reaches the version SupersededAt, fills its hole.
	SupersededBy, SupersededAt int64
}

// Superseded reports whether a salvage has marked the replica.
func (r Tablet) Superseded() bool { return r.SupersededBy != 0 }

// Dropped reports whether the tablet was dropped, or its replica removed.
func (r Tablet) Dropped() bool { return r.DroppedMs != 0 }

// Is reports whether the tablet may be the replica that a call names: an unknown id matches any.
// A dropped tablet is no longer a replica.
func (r Tablet) Is(replicaID int64) bool {
	return !r.Dropped() && (r.Replica == 0 || replicaID == 0 || r.Replica == replicaID)
}

// Takes reports whether its partition's next version is published into the tablet.
func (r Tablet) Takes(version int64) bool { return !r.Dropped() && r.Hole == 0 && version > r.Cloned }

// GapFree is the version through which the tablet lacks nothing. The partition's published version must
// be read before the record: a publish sets a hole first, so this order never misses one.
func (r Tablet) GapFree(published int64) int64 {
	if r.Hole != 0 {
		return r.Hole - 1
	}
	return max(published, r.Cloned)
}

// Encode returns the stored form.
func (r Tablet) Encode() []byte {
	version, numbers := byte(tabletVersion), []int64{r.PartitionID, r.Base, int64(r.Gen), r.DroppedMs, r.Replica, r.Hole, r.Cloned}
	if r.Superseded() {
		version, numbers = supersededVersion, append(numbers, r.SupersededBy, r.SupersededAt)
	}
	b := encodeNumbers(version, numbers...)
	if r.Added {
		return append(b, 1)
	}
	return append(b, 0)
}

// DecodeTablet reads the stored form.
func DecodeTablet(b []byte) (r Tablet, err error) {
	in, version := versioned(b, supersededVersion)
	r.PartitionID, r.Base, r.Gen, r.DroppedMs = in.Int64(), in.Int64(), uint32(in.Int64()), in.Int64()
	if version > 1 {
		r.Replica, r.Hole, r.Cloned = in.Int64(), in.Int64(), in.Int64()
		if version == supersededVersion {
			r.SupersededBy, r.SupersededAt = in.Int64(), in.Int64()
		}
		r.Added = in.Byte() != 0
	}
	return r, wrapRecord("tablet", in.Done())
}

// Partition is what a root keeps of a partition beside its entries.
type Partition struct {
	// Base is the version through which this root had nothing to publish.
	Base int64
	// Floor is the version through which entries were removed: at least base.
	Floor     int64
	DroppedMs int64
}

// Encode returns the stored form.
func (r Partition) Encode() []byte {
	return encodeNumbers(Version, r.Base, r.Floor, r.DroppedMs)
}

// DecodePartition reads the stored form.
func DecodePartition(b []byte) (r Partition, err error) {
	in := reader(b)
	r.Base, r.Floor, r.DroppedMs = in.Int64(), in.Int64(), in.Int64()
	return r, wrapRecord("partition", in.Done())
}

// Rowset names a rowset of a tablet.
type Rowset struct {
	TabletID int64
	RowsetID rowset.ID
	// ReplicaID and FromClone are those of storage.TabletReplica.
	ReplicaID int64
	FromClone bool
}

// Entry says what one version of a partition brought to one root. No
// rowsets is as definite an answer as some.
type Entry struct {
	TxnID   int64
	Rowsets []Rowset
	// CountsAs and Forget are those of Publish, for tablets that get the version late.
	CountsAs, Forget int64
}

// Names reports whether the version brought a tablet rows.
func (r Entry) Names(tabletID int64) bool {
	return slices.ContainsFunc(r.Rowsets, func(rs Rowset) bool { return rs.TabletID == tabletID })
}

// rankedEntryVersion starts an entry that has CountsAs and Forget.
const rankedEntryVersion = 2

// Encode returns the stored form.
func (r Entry) Encode() []byte {
	b := encodeNumbers(Version, r.TxnID, int64(len(r.Rowsets)))
	for _, t := range r.Rowsets {
		b = binary.AppendUvarint(b, uint64(t.TabletID))
		b = append(b, t.RowsetID[:]...)
	}
	if r.CountsAs != 0 || r.Forget != 0 {
		b[0] = rankedEntryVersion
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(r.CountsAs)), uint64(r.Forget))
	}
	return b
}

// DecodeEntry reads the stored form.
func DecodeEntry(b []byte) (r Entry, err error) {
	in, version := versioned(b, rankedEntryVersion)
	r.TxnID = in.Int64()
	for n := in.Uvarint(); n > 0 && in.Err() == nil; n-- {
		t := Rowset{TabletID: in.Int64()}
		copy(t.RowsetID[:], in.Bytes(len(rowset.ID{})))
		r.Rowsets = append(r.Rowsets, t)
	}
	if version == rankedEntryVersion {
		r.CountsAs, r.Forget = in.Int64(), in.Int64()
	}
	return r, wrapRecord("entry", in.Done())
}

// Published is the version through which a partition is published.
type Published struct{ PartitionID, Version int64 }

// Lost says that the others continued without a root.
type Lost struct {
	AtMs int64
	// Partitions are those that had a part there, with the last version that may have brought it rows,
	// or 0 for one that has waited for the root. None is named if that is not known.
	Partitions []Published
}

// Encode returns the stored form.
func (r Lost) Encode() []byte {
	b := encodeNumbers(Version, r.AtMs, int64(len(r.Partitions)))
	for _, p := range r.Partitions {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(p.PartitionID)), uint64(p.Version))
	}
	return b
}

// DecodeLost reads the stored form.
func DecodeLost(b []byte) (r Lost, err error) {
	in := reader(b)
	r.AtMs = in.Int64()
	for n := in.Uvarint(); n > 0 && in.Err() == nil; n-- {
		r.Partitions = append(r.Partitions, Published{PartitionID: in.Int64(), Version: in.Int64()})
	}
	return r, wrapRecord("lost root", in.Done())
}

// EncodeNumber is the record under KeyRemoved, KeyIndexGen or KeyOwner.
func EncodeNumber(n int64) []byte { return encodeNumbers(Version, n) }

// DecodeNumber reads the stored form. what names the record in an error.
func DecodeNumber(what string, b []byte) (n int64, err error) {
	in := reader(b)
	n = in.Int64()
	return n, wrapRecord(what, in.Done())
}

// Root is the identity inside Pebble, which must be the directory's.
type Root struct {
	Format uint32
	UUID   uuid.UUID
}

// Encode returns the stored form.
func (r Root) Encode() []byte {
	return append(encodeNumbers(Version, int64(r.Format)), r.UUID[:]...)
}

// DecodeRoot reads the stored form.
func DecodeRoot(b []byte) (r Root, err error) {
	in := reader(b)
	r.Format = uint32(in.Uvarint())
	copy(r.UUID[:], in.Bytes(len(r.UUID)))
	return r, wrapRecord("root", in.Done())
}

// encodeNumbers starts a record: its version, and some numbers as uvarints.
func encodeNumbers(version byte, numbers ...int64) []byte {
	b := []byte{version}
	for _, n := range numbers {
		b = binary.AppendUvarint(b, uint64(n))
	}
	return b
}

func reader(b []byte) *bin.Reader {
	in, _ := versioned(b, Version)
	return in
}

// versioned reads the version byte; one above newest fails the reader.
func versioned(b []byte, newest byte) (*bin.Reader, byte) {
	in := bin.NewReader(b)
	v := in.Byte()
	if in.Err() == nil && (v == 0 || v > newest) {
		in.Fail(fmt.Errorf("format version %d is not one of 1 to %d", v, newest))
	}
	return in, v
}

func wrapRecord(what string, err error) error {
	if err != nil {
		return fmt.Errorf("cannot read %s record: %w", what, err)
	}
	return nil
}
