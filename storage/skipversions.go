package storage

import (
	"context"
	"slices"

	"dorisgo/storage/record"
	"dorisgo/storage/replica"
)

// Jump tells this BE where the list of a partition's versions begins that can
// still be published: above base. If it has not published base it has missed
// versions for good: every tablet of the partition that is here or in replicas,
// is not Complete and did not get them by a clone, has a hole after what it has, and the
// partition counts as published through base, durably, with the entries through
// it gone. Otherwise nothing changes, but replicas that are to be cloned and
// that it had not heard of are noted, durably.
//
// The answer has the holes that the replicas have now, as Publish's has. A
// repeated call is not an error; one that was cut off must be repeated. A dropped
// partition is doriserr.StaleEpoch.
func (e *Engine) Jump(ctx context.Context, partitionID, base int64, replicas []TabletReplica) ([]Hole, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	part := e.partition(partitionID)
	if err := part.checkWritable(); err != nil {
		return nil, err
	}
	part.mu.Lock()
	defer part.mu.Unlock()
	if part.dropped {
		return nil, replica.DroppedError("partition", partitionID)
	}
	if err := part.jump(base, replicas); err != nil {
		return nil, err
	}
	known := slices.DeleteFunc(slices.Clone(replicas), func(r TabletReplica) bool {
		// One that never had rows, and missed none, is not here and lacks nothing.
		return e.tablets.get(r.TabletID) == nil && !e.tablets.wasRemoved(r.TabletID, 0)
	})
	return e.tablets.holes(partitionID, known), nil
}

// jump is Jump; p.mu is held.
func (p *partition) jump(base int64, replicas []TabletReplica) error {
	here := p.placeable(replicas, base)
	if err := p.place(here, true); err != nil || base <= p.published.Load() {
		return err
	}
	p.needHome()
	p.e.dropMu.RLock()
	defer p.e.dropMu.RUnlock()
	for _, h := range p.homes {
		if h != nil && h.through < base {
			if err := p.jumpOn(h, base, here); err != nil {
				return err
			}
		}
	}
	p.advance()
	return nil
}

// jumpOn moves one root's part of a partition in one synced batch; dropMu is
// held.
func (p *partition) jumpOn(h *home, base int64, replicas []TabletReplica) error {
	return h.root.WriteSync(func(b *record.Batch) {
		for _, t := range p.e.tablets.sorted() {
			complete := slices.ContainsFunc(replicas, func(r TabletReplica) bool { return r.TabletID == t.TabletID && r.Complete })
			if rec := t.Record(); !complete && t.PartitionID == p.id && t.Root == h.root && rec.Takes(base) {
				t.SetHole(b, rec.GapFree(h.through)+1)
			}
		}
		h.raiseFloor(b, p.id, base)
		h.skipTo(b, base)
	})
}
