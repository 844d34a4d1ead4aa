package storage

import (
	"cmp"
	"slices"

	"dorisgo/storage/disk"
	"dorisgo/storage/record"
)

// rejoinRoots brings the partitions of roots that came back to where the
// others are, and forgets that they were away. A tablet that is still theirs was
// named by no version since, or else it would have been rebuilt: so only what
// its own root lost of the time before is a hole.
func (e *Engine) rejoinRoots() error {
	newest := slices.MaxFunc(e.roots, func(a, b *disk.Root) int { return cmp.Compare(a.BootEpoch(), b.BootEpoch()) }).BootEpoch()
	for _, r := range e.roots {
		note, ok := e.returned[r.UUID]
		if !ok {
			continue
		}
		for _, p := range e.partitions.sorted() {
			if err := p.catchUp(r, note); err != nil {
				return err
			}
		}
		// From now on it is no older than the others.
		if err := r.SetBootEpoch(newest); err != nil {
			return err
		}
		for _, o := range e.roots {
			if err := o.WriteSync(func(b *record.Batch) { b.Remove(record.LostKey(r.UUID)) }); err != nil {
				return err
			}
		}
		e.opts.Logger.Info("storage root is back in service", "root", r.Path)
	}
	return nil
}

// catchUp gives a returned root the entries that it missed of a partition, none
// of which brought it rows.
func (p *partition) catchUp(r *disk.Root, note record.Lost) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	h := p.homes[r.Index]
	var from *home
	for _, o := range p.homes {
		if o == nil || o == h {
			continue
		}
		if _, away := p.e.returned[o.root.UUID]; !away && (from == nil || o.through > from.through) {
			from = o
		}
	}
	if h == nil || from == nil || from.through <= h.through || p.dropped {
		return nil
	}
	left := from.through // not known: the loss was accepted
	for _, v := range note.Partitions {
		if v.PartitionID == p.id {
			left = min(left, v.Version)
		}
	}
	if left == 0 {
		return nil // the partition has waited, so the frontends publish again what the root lacks
	}
	if left > h.through {
		p.e.dropMu.RLock()
		err := p.jumpOn(h, left, nil)
		p.e.dropMu.RUnlock()
		if err != nil {
			return err
		}
	}
	return r.WriteSync(func(b *record.Batch) {
		floor := h.Floor
		if from.Floor > h.through {
			floor = from.Floor
		}
		for v := max(floor, h.through) + 1; v <= from.through; v++ {
			entry, err := from.entry(p.id, v)
			b.Check(err)
			b.PutEntry(p.id, v, record.Entry{TxnID: entry.TxnID})
		}
		h.raiseFloor(b, p.id, floor)
		h.skipTo(b, from.through)
	})
}
