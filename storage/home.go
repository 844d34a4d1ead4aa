package storage

import (
	"sync/atomic"

	"dorisgo/storage/disk"
	"dorisgo/storage/record"
)

// home is the part of a partition that lies on one root. It has an entry for each version above
// its floor, through the last one that was published there.
type home struct {
	root *disk.Root
	record.Partition
	through int64
	durable atomic.Int64
}

// newHome is a part of a partition on a root that had no rows of it through
// base, as the entries of the other parts say.
func newHome(r *disk.Root, base int64) *home {
	h := &home{root: r, Partition: record.Partition{Base: base, Floor: base}, through: base}
	h.durable.Store(base)
	return h
}

// has reports whether there is an entry of a version.
func (h *home) has(version int64) bool {
	return h != nil && h.Floor < version && version <= h.through
}

// entry reads what a version brought to the root.
func (h *home) entry(partitionID, version int64) (record.Entry, error) {
	v, err := h.root.Get(record.Key(record.KeyEntry, partitionID, version))
	if err != nil {
		return record.Entry{}, err
	}
	if v == nil {
		return record.Entry{}, corrupt("the entry of version %d of partition %d is missing in root %s", version, partitionID, h.root.Path)
	}
	return record.DecodeEntry(v)
}

// raiseFloor adds to a batch that the entries through a version go.
func (h *home) raiseFloor(b *record.Batch, partitionID, floor int64) {
	rec := h.Partition
	rec.Floor = max(floor, rec.Floor)
	b.PutPartition(partitionID, rec)
	if rec.Floor > h.Floor {
		b.RemoveEntries(partitionID, h.Floor+1, rec.Floor)
	}
	b.Then(func() { h.Partition = rec })
}

// skipTo notes that a synced batch brings the home to a version.
func (h *home) skipTo(b *record.Batch, version int64) {
	b.Then(func() {
		h.through = version
		raise(&h.durable, version)
	})
}
