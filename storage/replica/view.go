package replica

import (
	"fmt"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/storage/rowio"
	"dorisgo/storage/tablet"
)

// BehindError answers a read at a version that a replica lacks, though its partition is published
// through it: another replica may have it. Its kind is doriserr.VersionGone.
type BehindError struct {
	TabletID, Version int64
	// Hole is the first version that is missing.
	Hole int64
	// Root is the storage root that the tablet was lost with, empty if it was not.
	Root string
}

// Error says what is missing.
func (e *BehindError) Error() string {
	if e.Root != "" {
		return fmt.Sprintf("cannot read tablet %d on this backend: storage root %s is out of service; read another replica",
			e.TabletID, e.Root)
	}
	return fmt.Sprintf("cannot read tablet %d at version %d on this backend: version %d is missing; read another replica",
		e.TabletID, e.Version, e.Hole)
}

// Unwrap makes it doriserr.VersionGone.
func (e *BehindError) Unwrap() error { return doriserr.New(doriserr.VersionGone, "%s", e.Error()) }

// View is a replica at one version, rowset by rowset and with its dead rows. Until Close it pins a
// Pebble snapshot and its files, whatever is flushed, replaced or dropped meanwhile. Without Rowsets
// there is only Close to call.
type View struct {
	Handle
	rowio.Reader
	unpin func()
}

// EmptyView is that of a tablet that never had rows here.
func EmptyView(version int64) *View { return &View{Reader: rowio.Reader{Version: version}} }

// View pins a published version. It reads no rows or marks, so it is quick. A *BehindError says that the
// replica lacks the version, and doriserr.VersionGone that it cannot be read any more.
func (t *Replica) View(version int64) (*View, error) { return t.viewAt(version, true) }

// Peek is View for background work, which does not make compactions hurry as a reader does.
func (t *Replica) Peek(version int64) (*View, error) { return t.viewAt(version, false) }

func (t *Replica) viewAt(version int64, read bool) (*View, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := t.checkReadable(version); err != nil {
		return nil, err
	}
	rowsets, ok := t.graph.Capture(version)
	if !ok {
		return nil, doriserr.New(doriserr.VersionGone, "version %d of tablet %d can no longer be read", version, t.TabletID)
	}
	t.read = t.read || read
	return t.view(rowsets, version), nil
}

// ViewLive pins all live rowsets, also those above a hole.
func (t *Replica) ViewLive() *View {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.view(slices.Collect(t.graph.Live()), t.graph.Last())
}

// Reader is for rowsets that the caller keeps from being removed.
func (t *Replica) Reader() *rowio.Reader { return &rowio.Reader{Store: t.Store, DB: t.Root.DB} }

// checkReadable, view and pin are called with t.mu held.
func (t *Replica) checkReadable(version int64) error {
	if t.rec.Dropped() {
		return DroppedError("tablet", t.TabletID)
	}
	if t.belowHole(version) < version {
		return &BehindError{TabletID: t.TabletID, Version: version, Hole: t.rec.Hole}
	}
	return nil
}

func (t *Replica) view(rowsets []*tablet.Rowset, version int64) *View {
	return &View{Handle: Handle{t}, unpin: t.pin(rowsets), Reader: rowio.Reader{
		Store: t.Store, DB: t.Root.DB.NewSnapshot(), Rowsets: rowsets, Version: version,
		Deletes: tablet.DeletesIn(rowsets, version).ByRowset(rowsets), Index: t.index(t.indexGen).Pin(), Last: t.graph.Last(),
	}}
}

// pin keeps rowsets and the replica's directory until unpin, which takes t.mu.
func (t *Replica) pin(rowsets []*tablet.Rowset) (unpin func()) {
	for _, rs := range rowsets {
		rs.Ref()
	}
	t.readers++
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		for _, rs := range rowsets {
			rs.Unref()
		}
		t.readers--
	}
}

// Close releases what the view pins. It may be called again.
func (v *View) Close() error {
	if v.unpin == nil {
		return nil
	}
	v.Index.Unpin()
	v.unpin()
	v.unpin = nil
	return v.DB.Close()
}

// Since pins the rowsets that came after an earlier version, until release is called. ok is
// false if merges have made that unknown.
func (v *View) Since(version int64) (gained []*tablet.Rowset, release func(), ok bool) {
	v.t.mu.Lock()
	defer v.t.mu.Unlock()
	gained, ok = tablet.Since(v.Rowsets, version)
	return gained, v.t.pin(gained), ok
}
