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
func (t Tablet) NoteDamage(err error) error { return t.t.e.noteDamage(t.t, err) }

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
