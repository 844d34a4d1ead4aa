package storage

import (
	"context"
	"errors"
	"slices"

	"dorisgo/storage/record"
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
		return nil, errDropped("partition", partitionID)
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
	jumps := base > p.published.Load()
	var here []TabletReplica
	for _, r := range replicas {
		t := p.e.tablets.get(r.TabletID)
		switch {
		case t == nil && r.ReplicaID != 0 && p.e.tablets.wasRemoved(r.TabletID, r.ReplicaID):
		case t == nil && !jumps && !r.FromClone:
		case t != nil && !t.isReplica(r.ReplicaID):
		default:
			here = append(here, r)
		}
	}
	if err := p.place(here, true); err != nil || !jumps {
		return err
	}
	if !slices.ContainsFunc(p.homes, func(h *home) bool { return h != nil }) {
		r := p.e.roots.byID(p.id)
		p.homes[r.index] = newHome(r, p.published.Load())
	}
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
	rec := h.Partition
	rec.Floor = base
	b := h.root.DB.NewBatch()
	defer b.Close()
	errs := []error{
		b.Set(record.Key(record.KeyPartition, p.id), rec.Encode(), nil),
		b.DeleteRange(record.Key(record.KeyEntry, p.id, h.Floor+1), record.Key(record.KeyEntry, p.id, h.through+1), nil),
	}
	holed := map[*tabletState]int64{}
	for _, t := range p.e.tablets.sorted() {
		t.mu.Lock()
		complete := slices.ContainsFunc(replicas, func(r TabletReplica) bool { return r.TabletID == t.id && r.Complete })
		lacks := !complete && t.PartitionID == p.id && t.root == h.root && t.DroppedMs == 0 && t.Hole == 0 && t.Cloned < base
		hole := max(h.through, t.Cloned) + 1
		t.mu.Unlock()
		if lacks {
			holed[t] = hole
			errs = append(errs, t.record(b, func(r *record.Tablet) { r.Hole = hole }))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	if err := h.root.ApplySync(b); err != nil {
		return err
	}
	for t, hole := range holed {
		t.setHole(hole)
	}
	h.Partition, h.through = rec, base
	h.reached(base)
	return nil
}
