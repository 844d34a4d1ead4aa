package replica

import (
	"context"
	"errors"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/record"
)

// ErrInUse says that a flush or a reader still uses a dropped replica.
var ErrInUse = errors.New("the replica is in use")

// InUse reports whether a view or a merge holds files of the replica.
func (t *Replica) InUse() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.readers > 0
}

// Discard moves the files of a dropped replica to the trash. If it was dropped by expiredMs, or skips
// the trash, its rows in Pebble are deleted too, which freed reports; by forgetMs, also its record.
func (t *Replica) Discard(expiredMs, forgetMs int64) (freed bool, err error) {
	locked := t.flushMu.TryLock()
	if !locked {
		return false, ErrInUse
	}
	defer t.flushMu.Unlock()
	droppedMs, skipTrash := t.Record().DroppedMs, t.SkipTrash.Load()
	switch {
	case t.Detached.Load(): // another replica may be in the same directory by now
		return false, nil
	case t.InUse():
		return false, ErrInUse
	case t.emptied.Load() && droppedMs > forgetMs:
		return false, nil
	case skipTrash:
		err = t.Store.RemoveDir()
	default:
		err = t.Store.TrashDir("tablet")
	}
	if t.Index().Runs != nil {
		t.env.Keys.Cache.CloseIdle() // an open file keeps its space
	}
	switch {
	case err != nil || !skipTrash && droppedMs > expiredMs:
		return false, err
	case droppedMs <= forgetMs:
		return !t.emptied.Load(), t.erase()
	}
	err = t.Root.Write(func(b *record.Batch) { b.RemoveRows(t.TabletID) })
	t.emptied.Store(err == nil)
	return err == nil, err
}

// RemoveFiles frees the space of a replica that is gone, on a disk that has no room to record that. One that is in use keeps its files.
func (t *Replica) RemoveFiles() error {
	locked := t.tryLockMerges()
	if !locked {
		return nil
	}
	defer t.flushMu.Unlock()
	defer t.compactMu.Unlock()
	if t.Detached.Load() || t.InUse() {
		return nil
	}
	defer t.env.Keys.Cache.CloseIdle() // an open file keeps its space
	return t.Store.RemoveDir()
}

// Erase waits for the merges of a dropped replica, calls moveFiles, and deletes all that Pebble has of it.
// The files go first, since the tablet's next replica gets the same directory. No lock of the engine is held.
func (t *Replica) Erase(ctx context.Context, moveFiles func(*Replica) error) error {
	// An upload to S3 counts as a merge and may take minutes, so the wait must end with ctx.
	for !t.tryLockMerges() {
		if !retry.Sleep(ctx, mergePoll) {
			return ctx.Err()
		}
	}
	defer t.flushMu.Unlock()
	defer t.compactMu.Unlock()
	if t.Detached.Load() {
		return nil // another call was faster
	}
	if err := moveFiles(t); err != nil {
		return err
	}
	return t.erase()
}

// mergePoll is how often Erase looks whether the merges have ended.
const mergePoll = 10 * time.Millisecond

// tryLockMerges takes both flushMu and compactMu, or neither.
func (t *Replica) tryLockMerges() (locked bool) {
	locked = t.flushMu.TryLock()
	if !locked {
		return false
	}
	locked = t.compactMu.TryLock()
	if !locked {
		t.flushMu.Unlock()
	}
	return locked
}

func (t *Replica) erase() error {
	if err := t.Root.WriteSync(func(b *record.Batch) { b.RemoveTablet(t.TabletID) }); err != nil {
		return err
	}
	t.env.Erased(t)
	t.Root.Tablets.Add(-1)
	return nil
}
