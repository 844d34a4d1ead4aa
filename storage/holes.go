package storage

import (
	"errors"

	"dorisgo/storage/pk"
	"dorisgo/storage/record"
)

// fillWritten publishes what a write that came late brought to tablets that
// have a hole.
func (e *Engine) fillWritten(rowsets []PendingRowset) error {
	for i := range rowsets {
		t := e.tablets.get(rowsets[i].TabletID)
		if t == nil || t.holeNow() == 0 {
			continue
		}
		if err := t.fill(); err != nil {
			return err
		}
	}
	return nil
}

func (t *tabletState) fill() error {
	part := t.e.partition(t.PartitionID)
	part.mu.Lock()
	running := part.filling == t
	part.mu.Unlock()
	if running {
		return nil // it finds what was written until now
	}
	part.indexMu.Lock()
	defer part.indexMu.Unlock()
	part.mu.Lock()
	defer part.mu.Unlock()
	return part.fill(t)
}

// fill publishes into a tablet, in order, the versions from its hole up whose
// rowsets are here, as the partition's entries name them, and moves the hole to
// the first version that still lacks. Like a publish it is not durable on
// return; what a crash takes back is done again at the start. Versions whose
// entries are not kept can only be cloned. p.indexMu and p.mu are held;
// p.mu is released during lookups in a key index.
func (p *partition) fill(t *tabletState) error {
	version, h := fillFrom(p, t), p.homes[t.root.index]
	if version == 0 {
		return nil
	}
	p.filling = t
	defer func() { p.filling = nil }()
	for ; version <= h.through; version++ {
		entry, err := h.entry(p.id, version)
		if err != nil {
			return err
		}
		filled, err := p.fillVersion(t, version, &entry)
		if errors.Is(err, errHoleChanged) {
			return p.fill(t)
		}
		if err != nil || !filled {
			return errors.Join(err, t.moveHole(version))
		}
	}
	return t.moveHole(0)
}

// fillFrom is the tablet's hole if a fill can begin there, else 0. part.mu is held.
func fillFrom(part *partition, t *tabletState) int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	h := part.homes[t.root.index]
	// Rowsets at or above the hole are there if it is a damaged one's.
	stuck := t.Added || t.DroppedMs != 0 || t.graph.Last() >= t.Hole
	if stuck || h == nil || part.dropped || t.Hole <= max(h.Floor, t.Base) {
		return 0
	}
	return t.Hole
}

var errHoleChanged = errors.New("the hole has changed")

// decideLate is decideEarly for a fill: it releases p.mu during the lookups.
func (p *partition) decideLate(u upserts, t *tabletState, version int64, entry *record.Entry) error {
	tx := p.e.lockTxn(entry.TxnID)
	rowsets, ok := tx.named(t, entry.Rowsets)
	tx.unlock()
	if !ok || !pk.Unique(rowsets[0].Columns) {
		return nil
	}
	hole := t.holeNow()
	p.mu.Unlock()
	_, err := u.decide(rowsets, version, entry, nil)
	p.mu.Lock()
	if fillFrom(p, t) != hole {
		return errHoleChanged
	}
	return err
}

// fillVersion publishes one version into a tablet; false if the tablet lacks its rowsets.
func (p *partition) fillVersion(t *tabletState, version int64, entry *record.Entry) (bool, error) {
	if !entry.Names(t.id) {
		return true, nil
	}
	u := upserts{}
	defer u.close()
	if err := p.decideLate(u, t, version, entry); err != nil {
		return false, err
	}
	tx := p.e.lockTxn(entry.TxnID)
	defer tx.unlock()
	p.e.dropMu.RLock()
	defer p.e.dropMu.RUnlock()
	rowsets, ok := tx.named(t, entry.Rowsets)
	if !ok || t.isDropped() {
		return false, nil
	}
	if intact, err := u.decide(rowsets, version, entry, nil); !intact {
		return false, err
	}
	b := t.root.DB.NewBatch()
	defer b.Close()
	nodes, err := publishRowsets(b, rowsets, version, entry.CountsAs, u)
	err = errors.Join(err, t.record(b, func(r *record.Tablet) { r.Hole = version + 1 }))
	if err == nil {
		err = t.root.Apply(b)
	}
	if err != nil {
		return false, err
	}
	if err := tx.published(rowsets, nodes); err != nil {
		return false, err
	}
	t.setHole(version + 1) // after the rowsets: a read below it finds them
	return true, nil
}

// moveHole notes the first version that a tablet lacks, 0 for none.
func (t *tabletState) moveHole(version int64) error {
	t.e.dropMu.RLock()
	defer t.e.dropMu.RUnlock()
	if t.holeNow() == version || t.isDropped() {
		return nil
	}
	if err := t.storeHole(version, t.root.Write, nil); err != nil {
		return err
	}
	t.e.opts.Logger.Info("tablet received missing versions", "tablet_id", t.id, "hole", version)
	return nil
}
