package storage

import (
	"context"
	"errors"
	"slices"

	"dorisgo/storage/replica"
	"dorisgo/storage/rowio"
)

// Snapshot is a tablet at one version. Until Close it pins a Pebble snapshot
// and its files: what it names stays readable whatever is flushed, replaced or
// dropped meanwhile. It may be read by several goroutines; Close is called once,
// when they are done. A *BehindError of a read says that data are damaged, so that another replica must be read.
type Snapshot struct {
	*rowio.Live
	TabletID, PartitionID int64
	// replica is nil for a tablet that never had rows here.
	replica *replica.Replica
	view    *replica.View
}

// Snapshot pins a tablet at a version. A *NotYetError says that the version is
// not published here yet, a *BehindError that this replica lacks it, and
// doriserr.VersionGone that it cannot be read any more, so that the query is
// planned again. A tablet that never had rows here is empty.
func (e *Engine) Snapshot(ctx context.Context, partitionID, tabletID, version int64) (*Snapshot, error) {
	return e.snapshot(ctx, partitionID, tabletID, version, (*replica.Replica).View, e.dead.Live)
}

// Peek is Snapshot of the published version, for background work.
func (e *Engine) Peek(ctx context.Context, partitionID, tabletID int64) (*Snapshot, error) {
	return e.snapshot(ctx, partitionID, tabletID, e.PublishedVersion(partitionID), (*replica.Replica).Peek, e.dead.Live)
}

// pinner is Replica.View or Replica.Peek.
type pinner func(*replica.Replica, int64) (*replica.View, error)

// uncachedSnapshot is Snapshot for checks, which have to read the stored delete marks.
func (e *Engine) uncachedSnapshot(ctx context.Context, partitionID, tabletID, version int64) (*Snapshot, error) {
	return e.snapshot(ctx, partitionID, tabletID, version, (*replica.Replica).View, (*rowio.Reader).Live)
}

func (e *Engine) snapshot(ctx context.Context, partitionID, tabletID, version int64, pin pinner, findDead func(*rowio.Reader) (*rowio.Live, error)) (*Snapshot, error) {
	t, v, err := e.view(ctx, partitionID, tabletID, version, pin)
	if err != nil {
		return nil, err
	}
	live, err := findDead(&v.Reader)
	if err != nil {
		return nil, errors.Join(err, v.Close())
	}
	return &Snapshot{live, tabletID, partitionID, t, v}, nil
}

// View is Snapshot for those who copy a tablet: it has the dead rows too, and reads no marks.
func (e *Engine) View(ctx context.Context, partitionID, tabletID, version int64) (*replica.View, error) {
	_, v, err := e.view(ctx, partitionID, tabletID, version, (*replica.Replica).View)
	return v, err
}

func (e *Engine) view(ctx context.Context, partitionID, tabletID, version int64, pin pinner) (*replica.Replica, *replica.View, error) {
	t, err := e.forRead(ctx, partitionID, tabletID, version)
	if err != nil {
		return nil, nil, err
	}
	if t == nil {
		return nil, replica.EmptyView(version), nil
	}
	t.ScreenDeletes(ctx, version)
	v, err := pin(t, version)
	return t, v, err
}

// forRead returns the replica to read a published version from, or nil if the tablet is empty.
func (e *Engine) forRead(ctx context.Context, partitionID, tabletID, version int64) (*replica.Replica, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if have := e.PublishedVersion(partitionID); version > have {
		return nil, &NotYetError{PartitionID: partitionID, Version: version, Have: have}
	}
	switch t := e.tablets.get(tabletID); {
	case t == nil && e.tablets.wasRemoved(tabletID, 0):
		l, _ := e.tablets.lostOf(tabletID)
		return nil, &replica.BehindError{TabletID: tabletID, Version: version, Hole: 2, Root: l.root}
	case t == nil:
		return nil, nil // no version brought it rows
	case t.Root.Err() != nil:
		return nil, &replica.BehindError{TabletID: tabletID, Version: version, Hole: 2, Root: t.Root.Path}
	case t.PartitionID != partitionID && !t.Dropped():
		return nil, errOtherPartition(t, partitionID)
	default:
		return t, nil
	}
}

// Damage is nil unless a reader's error says that one of the snapshot's files is damaged. Then the
// replica goes out of service from that rowset's first version on, as in Scrub.
func (s *Snapshot) Damage(err error) error {
	if d, ok := errors.AsType[*rowio.DamageError](err); ok && slices.Contains(s.Rowsets, d.Rowset) {
		return s.view.NoteDamage(err)
	}
	return nil
}

// Handle outlasts the snapshot, which must have rowsets.
func (s *Snapshot) Handle() replica.Handle { return s.view.Handle }

// Close releases what the snapshot pins.
func (s *Snapshot) Close() error { return s.view.Close() }
