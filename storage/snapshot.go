package storage

import (
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/doriserr"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// Snapshot is a tablet at one version. Until Close it pins a Pebble snapshot
// and its files: what it names stays readable whatever is flushed, replaced or
// dropped meanwhile. It may be read by several goroutines; Close is called once,
// when they are done.
type Snapshot struct {
	TabletID, PartitionID, Version int64

	e        *Engine
	state    *tabletState
	rowsets  []*tablet.Rowset
	db       pebble.Reader
	indexGen int64
	last     int64    // the tablet's last version with rows, which may be above Version
	dead     deadRows // nil unless the tablet is UNIQUE
	hidden   hidden
}

// InlineRowset is a rowset whose rows come out of Pebble.
type InlineRowset struct {
	*rowset.Record
	// Data are the rows in the block codec with the types of Record.Columns,
	// valid until the next step of the iterator.
	Data []byte
}

// Snapshot pins a tablet at a version. A *NotYetError says that the version is
// not published here yet, a *BehindError that this replica lacks it, and
// doriserr.VersionGone that it cannot be read any more, so that the query is
// planned again. A tablet that never had rows here is empty.
func (e *Engine) Snapshot(ctx context.Context, partitionID, tabletID, version int64) (*Snapshot, error) {
	s, err := e.pin(ctx, partitionID, tabletID, version)
	if err != nil || len(s.rowsets) == 0 || !pk.Unique(s.rowsets[0].Columns) {
		return s, err
	}
	if s.dead, err = readDead(s.db, s.state.index(s.indexGen), s.rowsets, version); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// lockForRead returns a tablet with its lock held if it has a version, or nil if it is empty.
func (e *Engine) lockForRead(ctx context.Context, partitionID, tabletID, version int64) (_ *tabletState, err error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if have := e.PublishedVersion(partitionID); version > have {
		return nil, &NotYetError{PartitionID: partitionID, Version: version, Have: have}
	}
	t := e.tablet(tabletID)
	if t == nil && e.wasRemoved(tabletID, 0) {
		l, _ := e.lostOf(tabletID)
		return nil, &BehindError{TabletID: tabletID, Version: version, Hole: 2, Root: l.root}
	}
	if t == nil {
		return nil, nil // no version brought it rows
	}
	if t.root.Err() != nil {
		return nil, &BehindError{TabletID: tabletID, Version: version, Hole: 2, Root: t.root.Path}
	}
	t.mu.Lock()
	defer func() {
		if err != nil {
			t.mu.Unlock()
		}
	}()
	switch {
	case t.DroppedMs != 0:
		return nil, errDropped("tablet", tabletID)
	case t.PartitionID != partitionID:
		return nil, conflict("tablet %d belongs to partition %d, not to partition %d", tabletID, t.PartitionID, partitionID)
	}
	if t.Hole != 0 && version >= t.Hole {
		return nil, &BehindError{TabletID: tabletID, Version: version, Hole: t.Hole}
	}
	return t, nil
}

func (e *Engine) pin(ctx context.Context, partitionID, tabletID, version int64) (*Snapshot, error) {
	t, err := e.lockForRead(ctx, partitionID, tabletID, version)
	if err != nil {
		return nil, err
	}
	s := &Snapshot{e: e, TabletID: tabletID, PartitionID: partitionID, Version: version}
	if t == nil {
		return s, nil
	}
	defer t.mu.Unlock()
	rowsets, ok := t.graph.Capture(version)
	if !ok {
		return nil, doriserr.New(doriserr.VersionGone, "version %d of tablet %d can no longer be read", version, tabletID)
	}
	s.hold(t, rowsets)
	return s, nil
}

// ref keeps rowsets and the tablet's directory for a reader, until unref. t.mu is held.
func (t *tabletState) ref(rowsets []*tablet.Rowset) {
	for _, rs := range rowsets {
		rs.Ref()
	}
	t.snapshots++
}

// unref undoes ref. It takes t.mu.
func (t *tabletState) unref(rowsets []*tablet.Rowset) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, rs := range rowsets {
		rs.Unref()
	}
	t.snapshots--
}

// hold pins rowsets; t.mu is held.
func (s *Snapshot) hold(t *tabletState, rowsets []*tablet.Rowset) {
	t.ref(rowsets)
	s.last = t.graph.Last()
	s.hidden = hiddenBy(tablet.DeletesIn(rowsets, s.Version), rowsets)
	s.state, s.rowsets, s.db, s.indexGen = t, rowsets, t.root.DB.NewSnapshot(), t.indexGen
}

// Files are the Parquet files, in version order.
func (s *Snapshot) Files() []File {
	var files []File
	for _, rs := range s.rowsets {
		if rs.Kind == rowset.File {
			f := s.hidden.file(s.state, rs)
			setDead(&f, rs, s.dead[rs])
			files = append(files, f)
		}
	}
	shareDead(files)
	return files
}

// Damage is nil unless a reader's error says that one of the snapshot's files is damaged. Then the
// replica goes out of service from that rowset's first version on, as in Scrub.
func (s *Snapshot) Damage(err error) error {
	if d, ok := errors.AsType[*damageError](err); ok && slices.Contains(s.rowsets, d.rs) {
		return s.e.noteDamage(s.state, err)
	}
	return nil
}

// Rows is the number of live rows, inline ones and files' together. Those that a
// DELETE's predicate hides count until a merge drops them.
func (s *Snapshot) Rows() int64 {
	var n int64
	for _, rs := range s.rowsets {
		n += rs.Rows - int64(len(s.dead[rs]))
	}
	return n
}

// Inline walks the inline rowsets in version order, without dead rows. It ends with the first
// error; a *BehindError says that data are damaged, so that another replica must
// be read.
func (s *Snapshot) Inline(ctx context.Context) iter.Seq2[InlineRowset, error] {
	return func(yield func(InlineRowset, error) bool) {
		if s.db == nil {
			return
		}
		stopped := false
		err := inlineData(ctx, s.db, s.rowsets, func(rs *tablet.Rowset, data []byte) bool {
			live, err := liveInline(rs, data, s.dead[rs])
			if len(s.hidden[rs]) > 0 {
				live, err = s.hidden.inline(rs, data)
			}
			stopped = !yield(live, s.e.noteDamage(s.state, err)) || err != nil
			return !stopped
		})
		if err != nil && !stopped {
			yield(InlineRowset{}, s.e.noteDamage(s.state, err))
		}
	}
}

// inlineData reads the data of those rowsets that are inline, in their order,
// until f returns false.
func inlineData(ctx context.Context, db pebble.Reader, rowsets []*tablet.Rowset, f func(*tablet.Rowset, []byte) bool) (err error) {
	if len(rowsets) == 0 {
		return nil
	}
	prefix := record.Key(record.KeyData, rowsets[0].TabletID)
	it, err := db.NewIterWithContext(ctx, &pebble.IterOptions{LowerBound: prefix, UpperBound: record.PrefixEnd(prefix)})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, it.Close()) }()
	for _, rs := range rowsets {
		if rs.Kind != rowset.Inline {
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		k := record.DataKey(rs.TabletID, rs.TxnID, rs.ID)
		// The second seek finds the block mended, if it can be: see disk.Root.checkTable.
		found := it.SeekGE(k) || pebble.IsCorruptionError(it.Error()) && it.SeekGE(k)
		if !found || string(it.Key()) != string(k) {
			if err := it.Error(); err != nil {
				return err
			}
			return damaged(rs, "missing")
		}
		data, err := it.ValueAndErr()
		if err != nil {
			return err
		}
		if int64(len(data)) != rs.Bytes || rowset.Checksum(data) != rs.Checksum {
			return damaged(rs, "damaged")
		}
		if !f(rs, data) {
			return nil
		}
	}
	return nil
}

// Close releases what the snapshot pins.
func (s *Snapshot) Close() error {
	if s.state == nil {
		return nil
	}
	s.state.unref(s.rowsets)
	s.state = nil
	return s.db.Close()
}
