package storage

import (
	"cmp"
	"context"
	"errors"

	"dorisgo/storage/record"
	"dorisgo/storage/replica"
)

// RemoveReplica removes a replica by a decision that is in the metadata log. It
// waits for a flush or compaction of the tablet that is under way. When it returns
// nothing of it is left in memory or in Pebble, durably, and its files are in the
// trash, those that a snapshot holds as soon as it is closed; the tablet may come
// here again as another replica. A replica that is not here is not an error. A call
// that was cut off is completed by the next start. A full disk gives up the replica's
// files, as in DropPartitions, and the call fails and must be repeated.
//
// That the replica was here stays known while the partition is, so that no one
// takes the tablet for one that never had rows.
func (e *Engine) RemoveReplica(ctx context.Context, tabletID, replicaID int64) error {
	t := e.tablets.get(tabletID)
	if t == nil {
		e.tablets.forgetLost(func(id int64, l lostTablet) bool { return id == tabletID && l.replica == replicaID })
		return nil
	}
	if t.Root.Exhausted() && t.Record().Is(replicaID) {
		return errors.Join(t.RemoveFiles(), t.Root.ErrFull())
	}
	removed, err := e.markRemoved(t, replicaID)
	if err != nil || !removed {
		return err
	}
	if err := e.dropPending(ctx); err != nil {
		return err
	}
	return t.Erase(ctx, e.trash.addReplica)
}

// markRemoved makes the decision durable; false if another replica is here, or
// the tablet was dropped as a whole.
func (e *Engine) markRemoved(t *replica.Replica, replicaID int64) (bool, error) {
	if e.roots.WritesWait() {
		return false, t.Root.ErrFull() // the wait for dropMu would stop the publishes of all roots
	}
	e.dropMu.Lock()
	defer e.dropMu.Unlock()
	if t.Dropped() {
		return e.tablets.beingRemoved(t), nil
	}
	rec, now := t.Record(), e.opts.Now().UnixMilli()
	if !rec.Is(replicaID) {
		return false, nil
	}
	replicaID = cmp.Or(rec.Replica, replicaID)
	err := t.Root.WriteSync(func(b *record.Batch) {
		t.Change(b, func(rec *record.Tablet) { rec.DroppedMs, rec.Replica = now, replicaID })
		b.Put(record.Key(record.KeyRemoved, t.TabletID, replicaID), record.EncodeNumber(t.PartitionID))
		b.Then(func() { e.tablets.noteRemoved(t.TabletID, replicaID, t.PartitionID) })
	})
	return err == nil, err
}

// Removed reports the tablets whose replicas were removed from here and that did not come
// again.
func (e *Engine) Removed() []replica.Info { return e.tablets.removedReplicas() }
