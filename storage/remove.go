package storage

import (
	"context"
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/record"
)

// RemoveReplica removes a replica by a decision that is in the metadata log. It
// waits for a flush or compaction of the tablet that is under way. When it returns
// nothing of it is left in memory or in Pebble, durably, and its files are in the
// trash, those that a snapshot holds as soon as it is closed; the tablet may come
// here again as another replica. A replica that is not here is not an error. A call
// that was cut off is completed by the next start.
//
// That the replica was here stays known while the partition is, so that no one
// takes the tablet for one that never had rows.
func (e *Engine) RemoveReplica(ctx context.Context, tabletID, replicaID int64) error {
	t := e.tablets.get(tabletID)
	if t == nil {
		e.tablets.forgetLost(func(id int64, l lostTablet) bool { return id == tabletID && l.replica == replicaID })
		return nil
	}
	removed, err := t.markRemoved(replicaID)
	if err != nil || !removed {
		return err
	}
	if err := e.dropPending(ctx); err != nil {
		return err
	}
	return t.finishRemove()
}

// markRemoved makes the decision durable; false if another replica is here, or
// the tablet was dropped as a whole.
func (t *tabletState) markRemoved(replicaID int64) (bool, error) {
	if t.e.roots.writesWait() {
		return false, t.root.ErrFull() // the wait for dropMu would stop the publishes of all roots
	}
	t.e.dropMu.Lock()
	defer t.e.dropMu.Unlock()
	if t.isDropped() {
		return t.beingRemoved(), nil
	}
	if !t.isReplica(replicaID) {
		return false, nil
	}
	t.mu.Lock()
	rec := t.Tablet
	t.mu.Unlock()
	rec.DroppedMs = t.e.opts.Now().UnixMilli()
	if rec.Replica == 0 {
		rec.Replica = replicaID
	}
	err := t.root.WriteSync(func(b *pebble.Batch) error {
		return errors.Join(
			b.Set(record.Key(record.KeyTablet, t.id), rec.Encode(), nil),
			b.Set(record.Key(record.KeyRemoved, t.id, rec.Replica), record.EncodeRemoved(t.PartitionID), nil))
	})
	if err != nil {
		return false, err
	}
	t.mu.Lock()
	t.DroppedMs, t.Replica, t.recorded = rec.DroppedMs, rec.Replica, true
	t.mu.Unlock()
	t.e.tablets.noteRemoved(t.id, rec.Replica, t.PartitionID)
	return true, nil
}

// beingRemoved reports whether a dropped tablet is a replica whose removal was
// cut off.
func (t *tabletState) beingRemoved() bool {
	t.mu.Lock()
	replica := t.Replica
	t.mu.Unlock()
	return t.e.tablets.hasRemoval(t.id, replica)
}

// Removed reports the tablets whose replicas were removed from here and that did not come
// again.
func (e *Engine) Removed() []ReplicaInfo { return e.tablets.removedReplicas() }

// finishRemove does the rest once the decision is durable and nothing pending
// is left.
func (t *tabletState) finishRemove() error {
	t.mu.Lock()
	for _, cancel := range t.merges {
		cancel()
	}
	t.mu.Unlock()
	t.flushMu.Lock()
	defer t.flushMu.Unlock()
	t.compactMu.Lock()
	defer t.compactMu.Unlock()
	if t.e.tablets.get(t.id) != t {
		return nil // another call was faster
	}
	// The files go before the tablet may come again: the directory is the same.
	if err := t.e.trash.addReplica(t); err != nil {
		return err
	}
	return t.erase()
}
