package storage

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/internal/pace"
	"dorisgo/storage/disk"
	"dorisgo/storage/replica"
)

// partition orders the publishes of one partition on this BE.
type partition struct {
	e  *Engine
	id int64
	// indexMu is held to change or copy the key index of one of its tablets.
	indexMu sync.Mutex
	mu      sync.Mutex // held during a publish
	// homes are the partition's parts, by root; nil where it has none.
	homes []*home
	// published is the version through which every home has its entries; 1,
	// the version of creation, while there is no home.
	published atomic.Int64
	// visible is the highest version that is known to have been visible; 1 before
	// any is known in this incarnation. Flushes and compactions end there at most: the
	// cluster reads at its visible version, which may stay behind what is published
	// here for as long as it takes.
	visible atomic.Int64
	// changed is made by a reader, and closed when published grows or the partition is dropped. dropped changes under mu and
	// waitMu. Readers take only waitMu, since a publish may hang on its disk.
	waitMu  sync.Mutex
	changed chan struct{}
	dropped bool
	// awaits are the failed roots without which nothing may change here; guarded by mu.
	awaits []awaitedRoot
	// filling are the tablet whose hole is being filled, if any, and those that come next; guarded by mu.
	filling []*replica.Replica
	// filledAt is when a fill last published a version; guarded by mu.
	filledAt time.Time
	// backpressure slows the writers while key indexes here are behind the visible version. A majority of other replicas would not.
	backpressure pace.CatchUp
}

// partition finds a partition or makes it, as one that has only the version of
// its creation.
func (e *Engine) partition(id int64) *partition {
	e.mu.Lock()
	defer e.mu.Unlock()
	p := e.partitions.get(id)
	if p == nil {
		p = &partition{e: e, id: id, homes: make([]*home, len(e.roots))}
		p.published.Store(1)
		p.visible.Store(1)
		e.partitions.put(id, p)
	}
	return p
}

// knownPartition finds a partition, nil if this BE knows nothing of it.
func (e *Engine) knownPartition(id int64) *partition {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.partitions.get(id)
}

// lockWithIndex takes p.indexMu and p.mu, until unlock is called.
func (p *partition) lockWithIndex() (unlock func()) {
	p.indexMu.Lock()
	p.mu.Lock()
	return func() {
		p.mu.Unlock()
		p.indexMu.Unlock()
	}
}

// needHome gives a partition without rows here a root for its records. p.mu is held.
func (p *partition) needHome() {
	if !slices.ContainsFunc(p.homes, func(h *home) bool { return h != nil }) {
		r := p.e.roots.ByID(p.id)
		p.homes[r.Index] = newHome(r, p.published.Load())
	}
}

// partitionsSorted are the partitions in order of their ids. The caller must not change the slice.
func (e *Engine) partitionsSorted() []*partition {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.partitions.sorted()
}

// Visible tells the visible versions of partitions. What is published above them
// is merged with nothing, so that each of them can be read for as long as the
// cluster reads it, after a restart too.
func (e *Engine) Visible(versions map[int64]int64) {
	grown := map[int64]bool{}
	for id, v := range versions {
		raised := raise(&e.partition(id).visible, v)
		if raised {
			grown[id] = true
		}
	}
	if len(grown) == 0 {
		return
	}
	for _, t := range e.tablets.sorted() {
		if grown[t.PartitionID] {
			t.WantMerges()
		}
	}
}

// raise sets a number that only grows, and reports whether it did.
func raise(n *atomic.Int64, to int64) bool {
	for {
		have := n.Load()
		if to <= have {
			return false
		}
		if n.CompareAndSwap(have, to) {
			return true
		}
	}
}

// throughOn is the version through which a root has the partition's entries,
// or will have none if it has no part of it yet; p.mu is held.
func (p *partition) throughOn(r *disk.Root) int64 {
	if h := p.homes[r.Index]; h != nil {
		return h.through
	}
	return p.published.Load()
}

// advance sets published to what all homes have and wakes who waits for it;
// part.mu is held.
func (p *partition) advance() {
	least := int64(0)
	for _, h := range p.homes {
		if h != nil && (least == 0 || h.through < least) {
			least = h.through
		}
	}
	if least > p.published.Load() && len(p.awaits) == 0 {
		p.published.Store(least)
		p.wake(p.dropped)
	}
}

// wake sets dropped, and has those who wait for a version look again; p.mu is held.
func (p *partition) wake(dropped bool) {
	p.waitMu.Lock()
	defer p.waitMu.Unlock()
	p.dropped = dropped
	if p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
}
