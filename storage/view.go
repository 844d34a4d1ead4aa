package storage

import (
	"context"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/internal/filesum"
	"dorisgo/storage/disk"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// Tablet is a tablet on this BE, for as long as it stays the same replica. It can be a map's key.
type Tablet struct{ t *tabletState }

// Root is where its files are.
func (t Tablet) Root() *disk.Root { return t.t.root.Root }

// Gone reports whether it was dropped or removed, or its root is out of service.
func (t Tablet) Gone() bool { return t.t.isDropped() || t.t.root.Err() != nil }

// Retired reports whether no new snapshot gets a rowset any more.
func (t Tablet) Retired(rs *tablet.Rowset) bool {
	t.t.mu.Lock()
	defer t.t.mu.Unlock()
	return !rs.Live() || rs.Damaged || t.t.DroppedMs != 0
}

// Record is a rowset's record as it is now.
func (t Tablet) Record(rs *tablet.Rowset) rowset.Record {
	t.t.mu.Lock()
	defer t.t.mu.Unlock()
	return rs.Record
}

// Hold keeps a rowset of an open View readable until release is called.
func (t Tablet) Hold(rs *tablet.Rowset) (release func()) {
	held := []*tablet.Rowset{rs}
	t.t.mu.Lock()
	defer t.t.mu.Unlock()
	t.t.ref(held)
	return func() { t.t.unref(held) }
}

// NoteDamage takes the replica out of service if err says that one of its rowsets is damaged.
// It returns err, which is then a *BehindError too.
func (t Tablet) NoteDamage(err error) error { return t.t.noteDamage(err) }

// Verify reads a rowset's file through, and keeps its sums for VerifiedSums.
func (t Tablet) Verify(ctx context.Context, rs *tablet.Rowset) error {
	sums, err := t.t.store.CheckFile(ctx, rs)
	if err != nil {
		return err
	}
	t.t.mu.Lock()
	defer t.t.mu.Unlock()
	rs.BlockSums = sums.Blocks
	return nil
}

// VerifiedSums have no blocks until Verify has read the file.
func (t Tablet) VerifiedSums(rs *tablet.Rowset) filesum.Sums {
	t.t.mu.Lock()
	defer t.t.mu.Unlock()
	return filesum.Sums{Size: rs.FileBytes, Blocks: rs.BlockSums}
}

// View is a tablet at one version, rowset by rowset and with its dead rows, for those who copy it.
// It pins what a Snapshot does. Without Rowsets there is only Close to call.
type View struct {
	Tablet
	rowio.Reader
	indexGen int64
	pinned   bool
}

// View reads no rows or marks, so it is quick. Its errors are those of Snapshot.
func (e *Engine) View(ctx context.Context, partitionID, tabletID, version int64) (*View, error) {
	t, err := e.lockForRead(ctx, partitionID, tabletID, version)
	if err != nil {
		return nil, err
	}
	if t == nil {
		return emptyView(version), nil
	}
	defer t.mu.Unlock()
	rowsets, ok := t.graph.Capture(version)
	if !ok {
		return nil, doriserr.New(doriserr.VersionGone, "version %d of tablet %d can no longer be read", version, tabletID)
	}
	return t.view(rowsets, version), nil
}

func emptyView(version int64) *View { return &View{Reader: rowio.Reader{Version: version}} }

// view pins rowsets; t.mu is held.
func (t *tabletState) view(rowsets []*tablet.Rowset, version int64) *View {
	t.ref(rowsets)
	return &View{Tablet: Tablet{t}, indexGen: t.indexGen, pinned: true, Reader: rowio.Reader{
		Store: t.store, DB: t.root.DB.NewSnapshot(), Rowsets: rowsets, Version: version,
		Deletes: tablet.DeletesIn(rowsets, version).ByRowset(rowsets), Index: t.index(t.indexGen), Last: t.graph.Last(),
	}}
}

// viewLive pins all live rowsets, also those above a hole.
func (t *tabletState) viewLive() *View {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.view(slices.Collect(t.graph.Live()), t.graph.Last())
}

// reader is for rowsets that the caller keeps from being removed.
func (t *tabletState) reader() *rowio.Reader { return &rowio.Reader{Store: t.store, DB: t.root.DB} }

// Close releases what the view pins. It may be called again.
func (v *View) Close() error {
	if !v.pinned {
		return nil
	}
	v.pinned = false
	v.t.unref(v.Rowsets)
	return v.DB.Close()
}

// Since holds the rowsets that came after an earlier version, until release is called. ok is
// false if merges have made that unknown.
func (v *View) Since(version int64) (gained []*tablet.Rowset, release func(), ok bool) {
	v.t.mu.Lock()
	defer v.t.mu.Unlock()
	gained, ok = tablet.Since(v.Rowsets, version)
	v.t.ref(gained)
	return gained, func() { v.t.unref(gained) }, ok
}

// CloneRowset is a rowset on its way to another BE. One without a Record is the key
// index of a UNIQUE tablet, with its delete marks; it comes last.
type CloneRowset struct {
	// Record is the source's record and Columns its column list, both as
	// docs/internals/format/rowset.md has them.
	Record, Columns []byte
	// Bytes is the length of the data: rows in the block codec, or the file.
	Bytes int64
}

// ViewForClone pins what a BE lacks of a tablet whose rowsets can be cut after any
// of the versions ends, which are ascending and begin with 1. It goes through
// the version through which the tablet is gap-free here, visible or not, and lets that BE
// keep as much as it can: through a version that ends a rowset here as well, since a replica
// that comes late after the metadata went back may have versions that no other one has.
// doriserr.VersionGone says that this is less than least, or that the tablet cannot be
// told apart from one whose rows are lost, so that another source is needed.
//
// A UNIQUE tablet is cloned whole: what the other BE has may hold dead rows whose
// marks were swept here.
func (e *Engine) ViewForClone(ctx context.Context, partitionID, tabletID int64, ends []int64, least int64) (_ *View, keep int64, _ error) {
	part := e.partition(partitionID)
	part.indexMu.Lock()
	defer part.indexMu.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, 0, err
	}
	published := e.PublishedVersion(partitionID)
	keep = 1
	t := e.tablets.get(tabletID)
	if t == nil && (published < least || e.tablets.wasRemoved(tabletID, 0)) {
		return nil, 0, errBehindClone(tabletID, published, least)
	}
	if t == nil {
		return emptyView(published), keep, nil // no version brought it rows
	}
	if err := t.root.Err(); err != nil {
		return nil, 0, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.DroppedMs != 0:
		return nil, 0, errDropped("tablet", tabletID)
	case t.PartitionID != partitionID:
		return nil, 0, conflict("tablet %d belongs to partition %d, not to partition %d", tabletID, t.PartitionID, partitionID)
	}
	through := t.gapFree(published)
	rowsets, ok := t.graph.Capture(through)
	if through < least || !ok {
		return nil, 0, errBehindClone(tabletID, through, least)
	}
	if t.graph.Unique() {
		if last := t.graph.Last(); last > through {
			return nil, 0, errBehindClone(tabletID, through, last) // the index cannot go back
		}
		ends = nil
	}
	for _, end := range ends {
		if tablet.Ended(rowsets, end) {
			keep = max(keep, end)
		}
	}
	rowsets = slices.DeleteFunc(slices.Clone(rowsets), func(rs *tablet.Rowset) bool { return rs.Start <= keep })
	return t.view(rowsets, through), keep, nil
}

func errBehindClone(tabletID, through, least int64) error {
	return doriserr.New(doriserr.VersionGone, "cannot clone tablet %d from this backend: it has versions up to %d, not %d",
		tabletID, through, least)
}
