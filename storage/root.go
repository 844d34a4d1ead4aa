package storage

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"dorisgo/storage/disk"
	"dorisgo/storage/repair"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// root is a storage root, with what the engine keeps in memory of it. A tablet lives in one root.
type root struct {
	*disk.Root
	index int
	// abandoned says that the engine continues without the root.
	abandoned atomic.Bool
	tablets   atomic.Int64

	colMu sync.RWMutex
	// cols are the column lists in Pebble, durably.
	cols map[rowset.ColumnsID][]value.Column
}

// openRoot opens a root, and makes its records agree if some were lost.
func (e *Engine) openRoot(ctx context.Context, index int, path string) (*root, error) {
	o := &e.opts
	opened, err := disk.Open(ctx, path, disk.Options{
		FS: o.FS, Logger: o.Logger, Rand: o.Rand, Now: o.Now, Cache: e.cache, MemTableBytes: o.MemTableBytes,
		MinFreeBytes: o.MinFreeBytes, BallastBytes: o.BallastBytes, FullPercent: o.FullPercent,
		Failed:  func(msg string) { e.rootFailed(path, msg) },
		Damaged: e.wakeRoots, Trashed: func() { e.trashDue.Store(true) },
		Started: e.open.Load, Stopping: e.ending.Load,
		Repair: repair.CloseGaps,
	})
	if err != nil {
		return nil, err
	}
	return &root{Root: opened, index: index, cols: map[rowset.ColumnsID][]value.Column{}}, nil
}

// columns is the list that a record names.
func (r *root) columns(id rowset.ColumnsID) ([]value.Column, bool) {
	r.colMu.RLock()
	defer r.colMu.RUnlock()
	cols, ok := r.cols[id]
	return cols, ok
}

// addColumns notes a list as durable.
func (r *root) addColumns(id rowset.ColumnsID, cols []value.Column) {
	r.colMu.Lock()
	r.cols[id] = cols
	r.colMu.Unlock()
}

// rootForTablet picks the root of a new tablet: of those that have room the one
// with the fewest tablets, and if none has room the one with most free space.
func (e *Engine) rootForTablet() (*root, error) {
	var best *root
	var bestFree uint64
	bestRoomy := false
	for _, r := range e.roots {
		if r.Err() != nil {
			continue
		}
		free, roomy := r.Room()
		better := best == nil || roomy && !bestRoomy
		if best != nil && roomy == bestRoomy {
			better = roomy && r.tablets.Load() < best.tablets.Load() || !roomy && free > bestFree
		}
		if better {
			best, bestFree, bestRoomy = r, free, roomy
		}
	}
	if best == nil {
		return nil, e.rootsErr()
	}
	return best, nil
}

// damageErr is ErrDamaged if a root waits for its repair.
func (e *Engine) damageErr() error {
	for _, r := range e.roots {
		if err := r.Err(); errors.Is(err, disk.ErrDamaged) {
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
