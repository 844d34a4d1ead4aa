package storage

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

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
		waiting, err := e.stopAwaiting(ctx, awaitAtLeast)
		if err != nil && ctx.Err() == nil {
			e.opts.Logger.Error("cannot continue without a failed storage root yet", "err", err)
		}
		var again <-chan time.Time
		if waiting {
			again = time.After(awaitAtLeast)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-again:
		case <-e.rootWake:
		}
	}
}

// abandonRoot continues without a root that is out of service. Its tablets are lost
// here: they are reported with a hole at version 2 and are rebuilt, for a
// clone, on another root. The other roots note it first, with how far each
// partition was published on it, so that what it claims is judged when it comes
// back (rejoinRoots). What it had is not touched. Its partitions first wait for it: see awaitedRoot.
func (e *Engine) abandonRoot(ctx context.Context, r *disk.Root) error {
	parts := e.partitionsSorted()
	note := record.Lost{AtMs: e.opts.Now().UnixMilli()}
	tablets := map[int64][]int64{}
	for _, t := range e.tablets.sorted() {
		if t.Root == r && !t.Dropped() {
			tablets[t.PartitionID] = append(tablets[t.PartitionID], t.TabletID)
		}
	}
	for _, p := range parts {
		if waits := p.await(r, tablets[p.id]); waits {
			note.Partitions = append(note.Partitions, record.Published{PartitionID: p.id})
		}
	}
	e.lost[r] = note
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

// awaitedRoot is a failed root with a part of a partition.
//
// Going on without it means that its tablets are created again, and that the frontends forget the publishes which it may
// have lost. That is safe only if another backend has those tablets complete. If they have one replica, or the disks
// of all replicas have failed together, the root is all there is. So the partition waits until the leader has said that
// it need not, and if the root is back before that, it continues as after a crash.
type awaitedRoot struct {
	root    *disk.Root
	tablets []int64
	// durable is that of the partition when the root failed, and through the last version that may have brought it rows.
	durable, through int64
	since            time.Time
}

// awaitAtLeast lets the other backends report what they have lost in the same fault.
const awaitAtLeast = 5 * time.Second

// await makes a partition wait for a failed root, and reports whether that has a part of it.
func (p *partition) await(r *disk.Root, tablets []int64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if slices.ContainsFunc(p.awaits, func(a awaitedRoot) bool { return a.root == r }) {
		return true
	}
	if p.homes[r.Index] == nil {
		return false
	}
	a := awaitedRoot{root: r, tablets: tablets, durable: p.durableLocked(), since: time.Now()}
	for _, h := range p.homes { // a publish may have reached only the others
		if h != nil {
			a.through = max(a.through, h.through)
		}
	}
	p.awaits = append(p.awaits, a)
	for i := range p.awaits {
		p.awaits[i].durable = a.durable
	}
	return true
}

// stopAwaiting lets the partitions go on whose lost tablets can be cloned. It reports whether some still wait.
func (e *Engine) stopAwaiting(ctx context.Context, after time.Duration) (waiting bool, _ error) {
	replaceable := sync.OnceValues(func() ([]int64, error) { return e.opts.Replaceable(ctx) })
	free := func(a awaitedRoot) bool {
		ids, err := replaceable()
		return err == nil && !slices.ContainsFunc(a.tablets, func(id int64) bool {
			_, found := slices.BinarySearch(ids, id)
			return !found
		})
	}
	freed := map[*disk.Root]map[int64]int64{}
	for _, p := range e.partitionsSorted() {
		p.mu.Lock()
		awaits := slices.Clone(p.awaits)
		p.mu.Unlock()
		if slices.ContainsFunc(awaits, func(a awaitedRoot) bool { return time.Since(a.since) < after || !free(a) }) {
			waiting = true
			continue
		}
		for _, a := range awaits {
			if freed[a.root] == nil {
				freed[a.root] = map[int64]int64{}
			}
			freed[a.root][p.id] = a.through
		}
	}
	for r, through := range freed {
		note := e.lost[r]
		note.AtMs++ // it is newer than each copy of the earlier note
		for i, p := range note.Partitions {
			note.Partitions[i].Version = max(p.Version, through[p.PartitionID])
		}
		e.lost[r] = note
		if err := e.roots.NoteLost(r.UUID, note); err != nil {
			return true, err
		}
	}
	for _, through := range freed {
		for id := range through {
			p := e.partition(id)
			p.mu.Lock()
			p.awaits = nil
			p.advance()
			p.mu.Unlock()
		}
	}
	return waiting, nil
}

// abandonHome takes a root's part of a partition and its tablets out of memory.
func (p *partition) abandonHome(r *disk.Root) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.homes[r.Index] == nil {
		return nil
	}
	alone := !slices.ContainsFunc(p.homes, func(h *home) bool { return h != nil && h.root != r })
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
