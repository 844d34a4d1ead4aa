package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"dorisgo/storage/disk"
	"dorisgo/storage/record"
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
		Damaged: e.wakeRoots, Trashed: func() { e.trash.due.Store(true) },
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

// rootSet has the roots in the order of Options.
type rootSet []*root

// forTablet picks the root of a new tablet: of those that have room the one
// with the fewest tablets, and if none has room the one with most free space.
func (roots rootSet) forTablet() (*root, error) {
	var best *root
	var bestFree uint64
	bestRoomy := false
	for _, r := range roots {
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
		return nil, roots.err()
	}
	return best, nil
}

// byID picks a root for the records of a partition or transaction that has no rows here.
func (roots rootSet) byID(id int64) *root {
	first := int(uint64(id) % uint64(len(roots)))
	for i := range roots {
		if r := roots[(first+i)%len(roots)]; r.Err() == nil {
			return r
		}
	}
	return roots[first]
}

// err is why the engine cannot continue: no root is in service, or one waits for its repair.
func (roots rootSet) err() error {
	if err := roots.damageErr(); err != nil {
		return err
	}
	for _, r := range roots {
		if r.Err() == nil {
			return nil
		}
	}
	return roots[0].Err()
}

// damageErr is ErrDamaged if a root waits for its repair.
func (roots rootSet) damageErr() error {
	for _, r := range roots {
		if err := r.Err(); errors.Is(err, disk.ErrDamaged) {
			return err
		}
	}
	return nil
}

// writesWait reports whether a write waits for room, and so may hold any lock of writers for long.
func (roots rootSet) writesWait() bool {
	return slices.ContainsFunc(roots, (*root).WritesWait)
}

// noteLost notes, durably on every root that is in service, that they continue
// without the root.
func (roots rootSet) noteLost(id disk.UUID, note record.Lost) error {
	noted := false
	var errs []error
	for _, o := range roots {
		if o.Err() != nil || o.UUID == id {
			continue
		}
		err := o.SetSync(record.LostKey(id), note.Encode())
		noted = noted || err == nil
		errs = append(errs, err)
	}
	if noted {
		return nil // a root that could not note it is out of service as well
	}
	return errors.Join(append(errs, roots.err())...)
}
