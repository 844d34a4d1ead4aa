package storage

import (
	"bytes"
	"context"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/internal/filesum"
	"dorisgo/storage/disk"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// Tablet is a tablet on this BE, for as long as it stays the same replica. It can be a map's key.
type Tablet struct {
	e *Engine
	t *tabletState
}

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

// File is that of a rowset, with all of its rows. The errors of its readers go to NoteDamage.
func (t Tablet) File(rs *tablet.Rowset) File { return fileOf(t.t, rs) }

// NoteDamage takes the replica out of service if err says that one of its rowsets is damaged.
// It returns err, which is then a *BehindError too.
func (t Tablet) NoteDamage(err error) error { return t.e.noteDamage(t.t, err) }

// Verify reads a rowset's file through, and keeps its sums for VerifiedSums.
func (t Tablet) Verify(ctx context.Context, rs *tablet.Rowset) error {
	sums, err := t.t.checkFile(ctx, rs)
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
	TabletID, Version int64
	// Rowsets are in version order, and must not be changed.
	Rowsets []*tablet.Rowset

	s *Snapshot
}

// View reads no rows or marks, so it is quick. Its errors are those of Snapshot.
func (e *Engine) View(ctx context.Context, partitionID, tabletID, version int64) (*View, error) {
	s, err := e.pin(ctx, partitionID, tabletID, version)
	if err != nil {
		return nil, err
	}
	return s.view(), nil
}

func (s *Snapshot) view() *View {
	return &View{Tablet: Tablet{s.e, s.state}, TabletID: s.TabletID, Version: s.Version, Rowsets: s.rowsets, s: s}
}

// Close releases what the view pins. It may be called again.
func (v *View) Close() error { return v.s.Close() }

// Codec reads the tablet's files, and writes more like them.
func (v *View) Codec() Codec { return v.e.codec }

// Unique reports whether the tablet has a key index.
func (v *View) Unique() bool { return len(v.Rowsets) > 0 && pk.Unique(v.Rowsets[0].Columns) }

// NeedsFolding reports whether an AGGREGATE tablet may have several rows of a key.
func (v *View) NeedsFolding() bool { return v.s.needsFolding() }

// Deletes are the predicates of later DELETEs that hide rows, by rowset. It is nil if there are none.
func (v *View) Deletes() map[*tablet.Rowset][]block.Predicate { return v.s.hidden }

// Read yields some columns of all rows of a rowset, in order.
func (v *View) Read(ctx context.Context, rs *tablet.Rowset, cols []value.Column) rowfile.Blocks {
	return v.e.blocks(ctx, v.s.db, v.t, rs, cols)
}

// ReadInline is Read for many inline rowsets. A block is valid only until the next.
func (v *View) ReadInline(ctx context.Context, rowsets []*tablet.Rowset, cols []value.Column) rowfile.Blocks {
	return keptInline(ctx, v.s.db, rowsets, value.Types(cols), true, func(rs *tablet.Rowset) rowfile.Filter {
		if value.SameColumns(rs.Columns, cols) {
			return nil
		}
		return func(b *block.Block, _ int) (*block.Block, error) { return b.Project(rs.Columns, cols) }
	})
}

// InlineData are the stored bytes of an inline rowset.
func (v *View) InlineData(ctx context.Context, rs *tablet.Rowset) (out []byte, err error) {
	err = inlineData(ctx, v.s.db, []*tablet.Rowset{rs}, func(_ *tablet.Rowset, data []byte) bool {
		out = bytes.Clone(data)
		return true
	})
	return out, err
}

// Runs prepares rowsets for a fold.
func (v *View) Runs(ctx context.Context, rowsets []*tablet.Rowset) ([]Run, error) {
	return runsOf(ctx, v.s.db, v.t, rowsets, v.s.hidden)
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

// Index is the key index of a UNIQUE tablet, to be read through db. Versions after last have not changed it.
func (v *View) Index() (x pk.Index, db pebble.Reader, last int64) {
	return v.t.index(v.s.indexGen), v.s.db, v.s.last
}
