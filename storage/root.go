package storage

import (
	"context"
	"fmt"

	"dorisgo/storage/disk"
	"dorisgo/storage/repair"
)

// openRoot opens a root, and makes its records agree if some were lost.
func (e *Engine) openRoot(ctx context.Context, path string) (*disk.Root, error) {
	o := &e.opts
	return disk.Open(ctx, path, disk.Options{
		FS: o.FS, Logger: o.Logger, Rand: o.Rand, Now: o.Now, Cache: e.cache, MemTableBytes: o.MemTableBytes, SyncAtOnce: o.SyncAtOnce,
		MinFreeBytes: o.MinFreeBytes, BallastBytes: o.BallastBytes, FullPercent: o.FullPercent, AcceptLoss: o.AcceptLoss,
		Failed:  func(msg string) { e.rootFailed(path, msg) },
		Damaged: e.wakeRoots, Trashed: func() { e.trash.due.Store(true) },
		Started: e.open.Load, Stopping: e.ending.Load,
		Repair: repair.CloseGaps,
	})
}

// Roots are the storage roots, in the order of Options.
func (e *Engine) Roots() disk.Set { return e.roots }

// SetBootEpoch records, durably in every root that was not abandoned, the boot epoch that
// this BE registered with, or to which it has counted on since. It refuses to go back.
func (e *Engine) SetBootEpoch(_ context.Context, epoch uint64) error {
	for _, r := range e.roots {
		if r.Abandoned.Load() {
			continue
		}
		if err := r.SetBootEpoch(epoch); err != nil {
			return err
		}
	}
	return nil
}

// Loss describes the repairs since LossReported.
func (e *Engine) Loss() *repair.Loss {
	loss := &repair.Loss{}
	for _, r := range e.roots {
		loss.Add(r.Damage())
	}
	return loss
}

// LossReported says that the frontends know what the roots have now (disk.Root.Repaired).
func (e *Engine) LossReported() error {
	for _, r := range e.roots {
		if err := r.LossReported(); err != nil {
			return fmt.Errorf("cannot end the repair of storage root %s: %w", r.Path, err)
		}
	}
	return nil
}
