package storage

import (
	"context"
	"errors"
	"slices"

	"dorisgo/storage/rowio"
)

// Snapshot is a tablet at one version. Until Close it pins a Pebble snapshot
// and its files: what it names stays readable whatever is flushed, replaced or
// dropped meanwhile. It may be read by several goroutines; Close is called once,
// when they are done. A *BehindError of a read says that data are damaged, so that another replica must be read.
type Snapshot struct {
	*rowio.Live
	TabletID, PartitionID int64
	view                  *View
}

// Snapshot pins a tablet at a version. A *NotYetError says that the version is
// not published here yet, a *BehindError that this replica lacks it, and
// doriserr.VersionGone that it cannot be read any more, so that the query is
// planned again. A tablet that never had rows here is empty.
func (e *Engine) Snapshot(ctx context.Context, partitionID, tabletID, version int64) (*Snapshot, error) {
	v, err := e.View(ctx, partitionID, tabletID, version)
	if err != nil {
		return nil, err
	}
	live, err := v.Live()
	if err != nil {
		return nil, errors.Join(err, v.Close())
	}
	return &Snapshot{live, tabletID, partitionID, v}, nil
}

// lockForRead returns a tablet with its lock held if it has a version, or nil if it is empty.
func (e *Engine) lockForRead(ctx context.Context, partitionID, tabletID, version int64) (_ *tabletState, err error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if have := e.PublishedVersion(partitionID); version > have {
		return nil, &NotYetError{PartitionID: partitionID, Version: version, Have: have}
	}
	t := e.tablets.get(tabletID)
	if t == nil && e.tablets.wasRemoved(tabletID, 0) {
		l, _ := e.tablets.lostOf(tabletID)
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

// Damage is nil unless a reader's error says that one of the snapshot's files is damaged. Then the
// replica goes out of service from that rowset's first version on, as in Scrub.
func (s *Snapshot) Damage(err error) error {
	if d, ok := errors.AsType[*rowio.DamageError](err); ok && slices.Contains(s.Rowsets, d.Rowset) {
		return s.view.NoteDamage(err)
	}
	return nil
}

// Close releases what the snapshot pins.
func (s *Snapshot) Close() error { return s.view.Close() }
