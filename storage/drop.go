package storage

import (
	"context"
	"errors"
	"maps"
	"slices"

	"dorisgo/storage/record"
	"dorisgo/storage/replica"
)

// DropTablets drops tablets by a decision that is in the metadata log. They
// are unreadable when it returns, durably, and pending rowsets in them are
// removed; what they held stays in the trash for Options.TrashExpire. Tablets
// that are not here are not an error.
func (e *Engine) DropTablets(ctx context.Context, tabletIDs []int64) error {
	if err := e.markDropped(tabletIDs); err != nil {
		return err
	}
	e.tablets.forgetLost(func(id int64, _ lostTablet) bool { return slices.Contains(tabletIDs, id) })
	return e.dropPending(ctx)
}

// DropPartition drops a partition: its tablets and its publish entries.
func (e *Engine) DropPartition(ctx context.Context, partitionID int64) error {
	return e.DropPartitions(ctx, map[int64]Disposal{partitionID: ToTrash})
}

// Disposal says what becomes of the rows of a dropped partition.
type Disposal bool

// Erase frees their space as soon as no snapshot holds them. After a crash they go to the trash all the same.
const ToTrash, Erase Disposal = false, true

// DropPartitions is DropPartition for several. A full disk has no room to record that: it
// gives up their files, which may make some, and the call fails and must be repeated.
func (e *Engine) DropPartitions(ctx context.Context, partitions map[int64]Disposal) error {
	if err := e.dropUnrecorded(partitions); err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(partitions)) {
		if err := e.markPartition(id); err != nil {
			return err
		}
	}
	var ids []int64
	for _, t := range e.tablets.sorted() {
		if how, meant := partitions[t.PartitionID]; meant {
			t.SkipTrash.Store(how == Erase)
			ids = append(ids, t.TabletID)
		}
	}
	e.tablets.forgetLost(func(_ int64, l lostTablet) bool {
		_, meant := partitions[l.partitionID]
		return meant
	})
	return e.DropTablets(ctx, ids)
}

// dropUnrecorded removes the files of partitions from roots without room, and fails if there were any or writes wait.
func (e *Engine) dropUnrecorded(partitions map[int64]Disposal) error {
	var errs []error
	for _, r := range e.roots {
		if !r.Exhausted() {
			continue
		}
		refuse := r.WritesWait() // whoever waits may hold dropMu
		for _, t := range e.tablets.sorted() {
			if _, meant := partitions[t.PartitionID]; meant && t.Root == r {
				refuse, errs = true, append(errs, t.Store.RemoveDir())
			}
		}
		if refuse {
			errs = append(errs, r.ErrFull())
		}
	}
	return errors.Join(errs...)
}

// LivePartitions are those that have a published version here and were not dropped.
func (e *Engine) LivePartitions() (ids []int64) {
	for _, p := range e.partitionsSorted() {
		dropped := false
		if p.lockUnlessStuck() {
			dropped = p.dropped
			p.mu.Unlock()
		}
		if !dropped && p.published.Load() > 1 {
			ids = append(ids, p.id)
		}
	}
	return ids
}

// Dropped reports whether a partition was dropped here, as long as that is remembered.
func (e *Engine) Dropped(partitionID int64) bool {
	p := e.knownPartition(partitionID)
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.dropped
}

func (e *Engine) markPartition(partitionID int64) error {
	p := e.partition(partitionID)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dropped {
		return nil
	}
	p.needHome()
	now := e.opts.Now().UnixMilli()
	for _, h := range p.homes {
		if h == nil {
			continue
		}
		rec := h.Partition
		rec.DroppedMs = now
		if err := h.root.SetSync(record.Key(record.KeyPartition, partitionID), rec.Encode()); err != nil {
			return err
		}
		h.Partition = rec
	}
	p.wake(true)
	return nil
}

// markDropped makes the tablets' end durable.
func (e *Engine) markDropped(tabletIDs []int64) error {
	e.dropMu.Lock()
	defer e.dropMu.Unlock()
	byRoot := make([][]*replica.Replica, len(e.roots))
	for _, id := range tabletIDs {
		if t := e.tablets.get(id); t != nil && !t.Dropped() {
			byRoot[t.Root.Index] = append(byRoot[t.Root.Index], t)
		}
	}
	now := e.opts.Now().UnixMilli()
	for i, r := range e.roots {
		if len(byRoot[i]) == 0 || r.Abandoned.Load() {
			continue
		}
		err := r.WriteSync(func(b *record.Batch) {
			for _, t := range byRoot[i] {
				t.Change(b, func(rec *record.Tablet) { rec.DroppedMs = now })
			}
		})
		if err != nil {
			return err
		}
	}
	e.trash.due.Store(true)
	return nil
}

// dropPending removes the pending rowsets of dropped tablets. None is added
// after markDropped.
func (e *Engine) dropPending(ctx context.Context) error {
	for _, id := range e.PendingTxns() {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := e.dropPendingOf(id); err != nil {
			return err
		}
	}
	return nil
}

func (e *Engine) dropPendingOf(txnID int64) error {
	tx := e.lockTxn(txnID)
	defer tx.unlock()
	var gone []*pendingRowset
	for _, rs := range tx.rowsets {
		if rs.tablet.Dropped() {
			gone = append(gone, rs)
		}
	}
	return tx.remove(gone, len(gone) == len(tx.rowsets) && len(gone) > 0)
}

func (p *partition) expire(cutoffMs int64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.dropped {
		return nil
	}
	for _, h := range p.homes {
		if h != nil && h.DroppedMs > cutoffMs {
			return nil
		}
	}
	for _, h := range p.homes {
		if h == nil || h.root.Err() != nil {
			continue
		}
		err := h.root.WriteSync(func(b *record.Batch) {
			b.Remove(record.Key(record.KeyPartition, p.id))
			b.RemovePrefix(record.Key(record.KeyEntry, p.id))
			p.e.tablets.deleteRemovals(b, p.id)
		})
		if err != nil {
			return err
		}
	}
	p.e.mu.Lock()
	p.e.partitions.remove(p.id)
	p.e.mu.Unlock()
	p.e.tablets.forgetRemovals(p.id)
	return nil
}
