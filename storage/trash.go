package storage

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/internal/retry"
	"dorisgo/storage/record"
)

// rememberDropped is the least time for which a dropped tablet is known as such. Once it is
// forgotten, it looks like an empty one to a query that was planned before the drop.
const rememberDropped = time.Hour

// SetTrashExpire changes Options.TrashExpire; 0 is at once.
func (e *Engine) SetTrashExpire(d time.Duration) {
	e.trashExpire.Store(int64(max(d, 0)))
	e.trashDue.Store(true)
}

// TrashExpire is how long files stay in the trash of a disk that has room.
func (e *Engine) TrashExpire() time.Duration { return time.Duration(e.trashExpire.Load()) }

// runTrash calls Trash soon after it has got work, and when a disk runs short.
func (e *Engine) runTrash(ctx context.Context) error {
	var last time.Time
	for wasShort := false; retry.Sleep(ctx, spaceEvery); {
		short := slices.ContainsFunc(e.roots, (*root).Short)
		if e.trashDue.Swap(false) || short && !wasShort || time.Since(last) >= sweepInterval {
			last = time.Now()
			if err := e.Trash(ctx); err != nil && ctx.Err() == nil {
				e.opts.Logger.Warn("cannot remove dropped or expired files", "err", err)
			}
		}
		wasShort = short
	}
	return nil
}

// Trash takes away the files of dropped tablets once no snapshot holds them, and removes for good
// what has been in the trash for TrashExpire. A disk that is short of space gives up more.
func (e *Engine) Trash(ctx context.Context) error { return e.trashOlder(ctx, e.TrashExpire()) }

// EmptyTrash is Trash as if everything had expired.
func (e *Engine) EmptyTrash(ctx context.Context) error { return e.trashOlder(ctx, 0) }

func (e *Engine) trashOlder(ctx context.Context, age time.Duration) error {
	now := e.opts.Now()
	cutoff, forget := now.Add(-age).UnixMilli(), now.Add(-max(e.TrashExpire(), rememberDropped)).UnixMilli()
	errs := []error{ctx.Err(), e.trashHeldFiles()}
	for _, r := range e.roots {
		if r.Err() != nil {
			continue
		}
		if !r.Exhausted() {
			errs = append(errs, e.trashTablets(r, cutoff, forget))
		}
		errs = append(errs, r.ExpireTrash(cutoff))
	}
	if slices.ContainsFunc(e.roots, (*root).Exhausted) {
		e.trashDue.Store(true)
		return errors.Join(errs...)
	}
	return errors.Join(append(errs, e.expirePartitions(forget))...)
}

// trashTablets looks after the dropped tablets of a root. Their rows in Pebble count as trash too.
func (e *Engine) trashTablets(r *root, cutoffMs, forgetMs int64) error {
	if r.Short() {
		cutoffMs = math.MaxInt64
	}
	var errs []error
	var freed bool
	for _, t := range e.tabletsSorted() {
		if t.root == r && t.isDropped() {
			did, err := e.trashTablet(t, cutoffMs, forgetMs)
			freed, errs = freed || did, append(errs, err)
		}
	}
	if freed && !r.Full() {
		// Pebble frees nothing for a deletion that is still in its memtable.
		_, err := r.DB.AsyncFlush()
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// trashTablet reports whether it has deleted the tablet's rows in Pebble.
func (e *Engine) trashTablet(t *tabletState, cutoffMs, forgetMs int64) (bool, error) {
	if !t.flushMu.TryLock() {
		e.trashDue.Store(true)
		return false, nil // a flush is about to notice
	}
	defer t.flushMu.Unlock()
	if e.tablet(t.id) != t {
		return false, nil // it was removed, and may be here again in the same directory
	}
	t.mu.Lock()
	held, droppedMs := t.snapshots > 0, t.DroppedMs
	t.mu.Unlock()
	if held {
		e.trashDue.Store(true)
		return false, nil
	}
	if t.emptied && droppedMs > forgetMs {
		return false, nil
	}
	erased := t.erased.Load()
	var err error
	if erased {
		err = t.store.RemoveDir()
	} else {
		err = t.store.TrashDir("tablet")
	}
	switch {
	case err != nil || !erased && droppedMs > cutoffMs:
		return false, err
	case droppedMs <= forgetMs:
		return !t.emptied, e.erase(t)
	}
	err = t.root.Write(func(b *pebble.Batch) error { return record.DeleteRows(b, t.id) })
	t.emptied = err == nil
	return t.emptied, err
}

// expirePartitions forgets dropped partitions.
func (e *Engine) expirePartitions(cutoffMs int64) error {
	for _, p := range e.partitionsSorted() {
		if err := e.expirePartition(p, cutoffMs); err != nil {
			return err
		}
	}
	return nil
}

func (e *Engine) expirePartition(p *partition, cutoffMs int64) error {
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
		err := h.root.WriteSync(func(b *pebble.Batch) error {
			return errors.Join(b.Delete(record.Key(record.KeyPartition, p.id), nil), record.DeleteRange(b, record.Key(record.KeyEntry, p.id)), e.forgetRemoved(b, p.id))
		})
		if err != nil {
			return err
		}
	}
	e.mu.Lock()
	delete(e.partitions, p.id)
	for _, ids := range e.removed {
		maps.DeleteFunc(ids, func(_, partitionID int64) bool { return partitionID == p.id })
	}
	maps.DeleteFunc(e.removed, func(_ int64, ids map[int64]int64) bool { return len(ids) == 0 })
	e.mu.Unlock()
	return nil
}

// forgetRemoved puts into a batch that no replica of a partition was ever here.
func (e *Engine) forgetRemoved(b *pebble.Batch, partitionID int64) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	var errs []error
	for tabletID, ids := range e.removed {
		for replicaID, of := range ids {
			if of == partitionID {
				errs = append(errs, b.Delete(record.Key(record.KeyRemoved, tabletID, replicaID), nil))
			}
		}
	}
	return errors.Join(errs...)
}
