package replica

import (
	"context"

	"dorisgo/internal/filesum"
	"dorisgo/storage/disk"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// Handle is a replica as its readers see it. It outlasts their View, and can be a map's key.
type Handle struct{ t *Replica }

// Root is where its files are.
func (h Handle) Root() *disk.Root { return h.t.Root }

// Gone reports whether it was dropped or removed, or its root is out of service.
func (h Handle) Gone() bool { return h.t.Dropped() || h.t.Root.Err() != nil }

// NoteDamage takes the replica out of service if err says that one of its rowsets is damaged.
// It returns err, which is then a *BehindError too.
func (h Handle) NoteDamage(err error) error { return h.t.NoteDamage(err) }

// Retired reports whether no new view gets a rowset any more.
func (h Handle) Retired(rs *tablet.Rowset) bool {
	if rs.Derived != nil {
		rs = rs.Derived.From
	}
	h.t.mu.Lock()
	defer h.t.mu.Unlock()
	return !rs.Live() || rs.Damaged || h.t.rec.Dropped()
}

// Record is a rowset's record as it is now.
func (h Handle) Record(rs *tablet.Rowset) rowset.Record {
	h.t.mu.Lock()
	defer h.t.mu.Unlock()
	return rs.Record
}

// Hold keeps a rowset of an open View readable until release is called.
func (h Handle) Hold(rs *tablet.Rowset) (release func()) {
	h.t.mu.Lock()
	defer h.t.mu.Unlock()
	return h.t.pin([]*tablet.Rowset{rs})
}

// Verify reads a rowset's file through, and keeps its sums for VerifiedSums.
func (h Handle) Verify(ctx context.Context, rs *tablet.Rowset) error {
	sums, err := h.t.Store.CheckFile(ctx, rs)
	if err != nil {
		return err
	}
	h.t.mu.Lock()
	defer h.t.mu.Unlock()
	rs.BlockSums = sums.Blocks
	return nil
}

// VerifiedSums have no blocks until Verify has read the file.
func (h Handle) VerifiedSums(rs *tablet.Rowset) filesum.Sums {
	h.t.mu.Lock()
	defer h.t.mu.Unlock()
	return filesum.Sums{Size: rs.FileBytes, Blocks: rs.BlockSums}
}
