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

// RootInfo describes a storage root.
type RootInfo struct {
	UUID disk.UUID
	Path string
	// BootEpoch is the last one that was recorded, 0 if none was.
	BootEpoch uint64
	// Repaired says that the root lost a part of what it had, as an older copy of it would.
	// It holds until LossReported.
	Repaired bool
	// Err is why the root is out of service, nil if it is in service.
	Err error
}

// Roots describes the storage roots, in the order of Options.
func (e *Engine) Roots() []RootInfo {
	infos := make([]RootInfo, len(e.roots))
	for i, r := range e.roots {
		infos[i] = RootInfo{UUID: r.UUID, Path: r.Path, BootEpoch: r.BootEpoch(), Repaired: r.Repaired(), Err: r.Err()}
	}
	return infos
}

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

// LossReported says that the frontends know what the roots have now (RootInfo.Repaired).
func (e *Engine) LossReported() error {
	for _, r := range e.roots {
		if err := r.LossReported(); err != nil {
			return fmt.Errorf("cannot end the repair of storage root %s: %w", r.Path, err)
		}
	}
	return nil
}
