package storage

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/internal/retry"
	"dorisgo/storage/compaction"
	"dorisgo/storage/keyrun"
	"dorisgo/storage/replica"
)

// keyWork is the background work for the runs of key indexes.
type keyWork struct {
	allowed atomic.Bool
	merge   [keyrun.Lanes]*compaction.Queue
	damaged *compaction.Queue
}

func (w *keyWork) init(opts *Options, cache *pebble.Cache) replica.Keys {
	w.damaged = compaction.NewQueue()
	for lane := range w.merge {
		w.merge[lane] = compaction.NewQueue()
	}
	// Entries leave Pebble at about the size at which rows do.
	const entryBytes = 32
	limit := min(opts.InlineLimitBytes, 1<<20)
	return replica.Keys{
		Cache: keyrun.NewCache(cache), MayUseRuns: w.allowed.Load, RunRows: limit / entryBytes, InlineBytes: int(limit / 2),
		WantMerge: func(lane keyrun.Lane, id int64) { w.merge[lane].Want(id) }, WantRepair: w.damaged.Want,
	}
}

// AllowKeyRuns lets busy key indexes change to runs. The first one raises the format of its root, so a backend
// calls this only once its cluster is at the floor, and it cannot go back to an earlier release anyway.
func (e *Engine) AllowKeyRuns() { e.keys.allowed.Store(true) }

// runKeyMerges does the merges of a lane. Each asks for the next, and a sweep asks again for one that has failed.
func (e *Engine) runKeyMerges(ctx context.Context, lane keyrun.Lane) error {
	for e.keys.merge[lane].Await(ctx) {
		failed := false
		for _, id := range e.keys.merge[lane].Take() {
			if _, err := e.mergeKeys(ctx, id, lane); err != nil && ctx.Err() == nil && !errors.Is(err, keyrun.ErrDamaged) {
				e.opts.Logger.Warn("compaction failed, will retry later", "tablet_id", id, "err", err)
				failed = true
			}
		}
		if failed {
			retry.Sleep(ctx, flushRetry)
		}
	}
	return nil
}

func (e *Engine) mergeKeys(ctx context.Context, tabletID int64, lane keyrun.Lane) (bool, error) {
	t := e.tablets.get(tabletID)
	if t == nil || ctx.Err() != nil {
		return false, ctx.Err()
	}
	did, err := t.MergeKeys(ctx, lane)
	e.failures.note(ctx, failureKey{Compacting, t.PartitionID, tabletID, -1 - int64(lane)}, err)
	return did, err
}

// runKeyFiles removes the files of replaced runs, and acts on damaged ones.
func (e *Engine) runKeyFiles(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-e.env.Keys.Cache.HasGarbage():
			e.env.Keys.Cache.RemoveGarbage()
		case <-e.keys.damaged.Wanted():
			for _, id := range e.keys.damaged.Take() {
				if err := e.checkKeys(id); err != nil {
					e.opts.Logger.Warn("cannot record that a key index is damaged", "tablet_id", id, "err", err)
				}
			}
		}
	}
}

// checkKeys takes a tablet out of service if a run of its key index was found damaged. A clone or
// RebuildIndex brings it back.
func (e *Engine) checkKeys(tabletID int64) error {
	t := e.tablets.get(tabletID)
	if t == nil {
		return nil
	}
	part := e.partition(t.PartitionID)
	defer part.lockWithIndex()()
	damage := t.KeyDamage()
	if damage == nil || t.Hole() == 2 || t.Dropped() {
		return nil
	}
	e.opts.Logger.Error("tablet is out of service on this backend: its key index is damaged", "tablet_id", tabletID, "root", t.Root.Path, "err", damage)
	resume := t.Record().GapFree(part.throughOn(t.Root)) + 1
	return part.setHoleSync(t, 2, func(b *pebble.Batch) error { return t.Index().Lose(b, nil, resume) })
}
