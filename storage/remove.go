package storage

import (
	"context"
	"errors"
	"slices"
	"strconv"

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
	t := e.tablet(tabletID)
	if t == nil {
		e.forgetLost(func(id int64, l lostTablet) bool { return id == tabletID && l.replica == replicaID })
		return nil
	}
	removed, err := e.markRemoved(t, replicaID)
	if err != nil || !removed {
		return err
	}
	if err := e.dropPending(ctx); err != nil {
		return err
	}
	return e.finishRemove(t)
}

// markRemoved makes the decision durable; false if another replica is here, or
// the tablet was dropped as a whole.
func (e *Engine) markRemoved(t *tabletState, replicaID int64) (bool, error) {
	if e.writesWait() {
		return false, t.root.ErrFull() // the wait for dropMu would stop the publishes of all roots
	}
	e.dropMu.Lock()
	defer e.dropMu.Unlock()
	if t.isDropped() {
		return e.beingRemoved(t), nil
	}
	if !t.isReplica(replicaID) {
		return false, nil
	}
	t.mu.Lock()
	rec := t.Tablet
	t.mu.Unlock()
	rec.DroppedMs = e.opts.Now().UnixMilli()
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
	e.noteRemoved(t.id, rec.Replica, t.PartitionID)
	return true, nil
}

// beingRemoved reports whether a dropped tablet is a replica whose removal was
// cut off.
func (e *Engine) beingRemoved(t *tabletState) bool {
	t.mu.Lock()
	replica := t.Replica
	t.mu.Unlock()
	e.mu.Lock()
	defer e.mu.Unlock()
	_, ok := e.removed[t.id][replica]
	return ok
}

func (e *Engine) noteRemoved(tabletID, replicaID, partitionID int64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.removed[tabletID] == nil {
		e.removed[tabletID] = map[int64]int64{}
	}
	e.removed[tabletID][replicaID] = partitionID
}

// Removed reports the tablets whose replicas were removed from here and that did not come
// again.
func (e *Engine) Removed() []ReplicaInfo {
	e.mu.Lock()
	defer e.mu.Unlock()
	var out []ReplicaInfo
	for tablet, replicas := range e.removed {
		for id, partition := range replicas {
			if _, lost := e.lost[tablet]; e.tablets[tablet] == nil && !lost {
				out = append(out, ReplicaInfo{PartitionID: partition, TabletID: tablet, ReplicaID: id, Hole: 2, Through: 1})
			}
		}
	}
	return out
}

// finishRemove does the rest once the decision is durable and nothing pending
// is left.
func (e *Engine) finishRemove(t *tabletState) error {
	t.mu.Lock()
	for _, cancel := range t.merges {
		cancel()
	}
	t.mu.Unlock()
	t.flushMu.Lock()
	defer t.flushMu.Unlock()
	t.compactMu.Lock()
	defer t.compactMu.Unlock()
	if e.tablet(t.id) != t {
		return nil // another call was faster
	}
	// The files go before the tablet may come again: the directory is the same.
	if err := e.trashFiles(t); err != nil {
		return err
	}
	return e.erase(t)
}

// heldFiles are files of a removed replica that readers held.
type heldFiles struct {
	state *tabletState
	files []string
}

// trashFiles moves the files of a removed replica to the trash, or notes them
// if a reader holds the tablet.
func (e *Engine) trashFiles(t *tabletState) error {
	files, err := t.root.FS.List(t.store.Dir())
	if isNotExist(err) || err == nil && len(files) == 0 {
		return nil
	}
	if err != nil {
		return err
	}
	t.mu.Lock()
	held := t.snapshots > 0
	t.mu.Unlock()
	e.mu.Lock()
	held = held || slices.ContainsFunc(e.heldFiles, func(l heldFiles) bool { return l.state.id == t.id })
	if held {
		e.heldFiles = append(e.heldFiles, heldFiles{t, files})
	}
	e.mu.Unlock()
	if held {
		return nil
	}
	return t.store.TrashDir("replica")
}

// trashHeldFiles moves the files of removed replicas that no one holds any more.
func (e *Engine) trashHeldFiles() error {
	e.mu.Lock()
	list := slices.Clone(e.heldFiles)
	e.mu.Unlock()
	var errs []error
	for _, l := range list {
		l.state.mu.Lock()
		held := l.state.snapshots > 0
		l.state.mu.Unlock()
		if held || l.state.root.Err() != nil {
			continue
		}
		for _, name := range l.files {
			err := l.state.root.ToTrash(l.state.store.Dir(), name, "replica-"+strconv.FormatInt(l.state.id, 10))
			if !isNotExist(err) {
				errs = append(errs, err)
			}
		}
		e.mu.Lock()
		e.heldFiles = slices.DeleteFunc(e.heldFiles, func(o heldFiles) bool { return o.state == l.state })
		e.mu.Unlock()
	}
	return errors.Join(errs...)
}
