package storage

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"dorisgo/storage/disk"
	"dorisgo/storage/record"
	"dorisgo/storage/rowset"
)

// rootFailed is told once of each root that goes out of service. The engine
// continues while it has another one; with the last root it is unfit.
func (e *Engine) rootFailed(path, msg string) {
	if e.healthy.Add(-1) == 0 || !e.open.Load() {
		e.opts.Fatal(path, msg)
		return
	}
	e.wakeRoots()
}

func (e *Engine) wakeRoots() {
	select {
	case e.rootWake <- struct{}{}:
	default:
	}
}

// runRoots abandons roots that go out of service; it ends with an error
// when none is left.
func (e *Engine) runRoots(ctx context.Context) error {
	for {
		for _, r := range e.roots {
			if r.Err() == nil || r.Abandoned.Load() || errors.Is(r.Err(), disk.ErrDamaged) {
				continue
			}
			if err := e.abandonRoot(ctx, r); err != nil && ctx.Err() == nil {
				e.opts.Logger.Error("cannot abandon a failed storage root yet", "root", r.Path, "err", err)
			}
		}
		if err := e.roots.Err(); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-e.rootWake:
		}
	}
}

// abandonRoot continues without a root that is out of service. Its tablets are lost
// here: they are reported with a hole at version 2 and are rebuilt, for a
// clone, on another root. The other roots note it first, with how far each
// partition was published on it, so that what it claims is judged when it comes
// back (rejoinRoots). What it had is not touched.
//
// A partition with a tablet that no other backend has waits for the root instead. No clone could rebuild
// that tablet, and the frontends must keep the publishes that the root may have lost.
func (e *Engine) abandonRoot(ctx context.Context, r *disk.Root) error {
	parts := e.partitionsSorted()
	note := record.Lost{AtMs: e.opts.Now().UnixMilli()}
	irreplaceable := e.onlyReplicasOn(r)
	for _, p := range parts {
		if version, ok := p.leave(r, irreplaceable[p.id]); ok {
			note.Partitions = append(note.Partitions, record.Published{PartitionID: p.id, Version: version})
		}
	}
	if err := e.roots.NoteLost(r.UUID, note); err != nil {
		return err
	}
	for _, p := range parts {
		if err := p.abandonHome(r); err != nil {
			return err
		}
	}
	for _, id := range e.PendingTxns() {
		tx := e.lockTxn(id)
		maps.DeleteFunc(tx.rowsets, func(_ rowset.ID, rs *pendingRowset) bool { return rs.tablet.Root == r })
		delete(tx.fenced, r)
		tx.unlock()
	}
	r.Abandoned.Store(true)
	e.opts.Logger.Error("storage root offline, continuing with the remaining roots; its tablets must be cloned from other backends",
		"root", r.Path, "tablets", r.Tablets.Load(), "err", r.Err())
	return ctx.Err()
}

// onlyReplicasOn has the partitions with a tablet on a root that no other backend has.
func (e *Engine) onlyReplicasOn(r *disk.Root) map[int64]bool {
	partitions, only := map[int64]bool{}, e.opts.OnlyReplicas()
	for _, t := range e.tablets.sorted() {
		if t.Root == r && only[t.TabletID] {
			partitions[t.PartitionID] = true
		}
	}
	return partitions
}

// leave returns the last version that may have brought rows to a failed root, or 0 if the partition
// is to wait for it. ok is false if the root has no part of the partition.
func (p *partition) leave(r *disk.Root, wait bool) (version int64, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.homes[r.Index] == nil {
		return 0, false
	}
	if wait || p.awaits != nil {
		p.awaits = fmt.Errorf("%w. Partition %d has a tablet only there, and takes no rows until that disk is back", r.Err(), p.id)
		p.awaitsAt = p.durableLocked()
		return 0, true
	}
	for _, h := range p.homes { // a publish may have reached only the others
		if h != nil {
			version = max(version, h.through)
		}
	}
	return version, true
}

// abandonHome takes a root's part of a partition and its tablets out of memory.
func (p *partition) abandonHome(r *disk.Root) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.homes[r.Index] == nil {
		return nil
	}
	alone := true
	for i, h := range p.homes {
		alone = alone && (h == nil || i == r.Index)
	}
	if alone && !p.dropped {
		// Somebody has to know how far the partition is published.
		o := p.e.roots.ByID(p.id)
		h := newHome(o, p.published.Load())
		if err := o.SetSync(record.Key(record.KeyPartition, p.id), h.Encode()); err != nil {
			return err
		}
		p.homes[o.Index] = h
	}
	p.homes[r.Index] = nil
	for _, t := range p.e.tablets.sorted() {
		if t.Root == r && t.PartitionID == p.id {
			p.e.tablets.lose(t)
		}
	}
	p.advance()
	return nil
}

// GiveUp notes that this BE continues without roots that it does not have, because
// the operator accepted their loss: if one of them comes back, nothing that it
// claims counts against what was rebuilt.
func (e *Engine) GiveUp(ctx context.Context, ids []disk.UUID) error {
	for _, id := range ids {
		if slices.ContainsFunc(e.roots, func(r *disk.Root) bool { return r.UUID == id }) {
			continue
		}
		if err := errors.Join(ctx.Err(), e.roots.NoteLost(id, record.Lost{AtMs: e.opts.Now().UnixMilli()})); err != nil {
			return err
		}
	}
	return nil
}
