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
		t := e.tablet(rowsets[i].TabletID)
		if t == nil || t.holeNow() == 0 {
			continue
		}
		if err := e.fillTablet(t); err != nil {
			return err
		}
	}
	return nil
}

func (e *Engine) fillTablet(t *tabletState) error {
	part := e.partition(t.PartitionID)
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
	return e.fill(part, t)
}

// fill publishes into a tablet, in order, the versions from its hole up whose
// rowsets are here, as the partition's entries name them, and moves the hole to
// the first version that still lacks. Like a publish it is not durable on
// return; what a crash takes back is done again at the start. Versions whose
// entries are not kept can only be cloned. part.indexMu and part.mu are held;
// part.mu is released during lookups in a key index.
func (e *Engine) fill(part *partition, t *tabletState) error {
	version, h := fillFrom(part, t), part.homes[t.root.index]
	if version == 0 {
		return nil
	}
	part.filling = t
	defer func() { part.filling = nil }()
	for ; version <= h.through; version++ {
		entry, err := h.entry(part.id, version)
		if err != nil {
			return err
		}
		filled, err := e.fillVersion(part, t, version, &entry)
		if errors.Is(err, errHoleChanged) {
			return e.fill(part, t)
		}
		if err != nil || !filled {
			return errors.Join(err, e.moveHole(t, version))
		}
	}
	return e.moveHole(t, 0)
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

// decideLate is decideEarly for a fill: it releases part.mu during the lookups.
func (e *Engine) decideLate(u upserts, part *partition, t *tabletState, version int64, entry *record.Entry) error {
	tx := e.lockTxn(entry.TxnID)
	rowsets, ok := tx.named(t, entry.Rowsets)
	e.unlockTxn(tx)
	if !ok || !pk.Unique(rowsets[0].Columns) {
		return nil
	}
	hole := t.holeNow()
	part.mu.Unlock()
	_, err := e.decide(u, rowsets, version, entry, nil)
	part.mu.Lock()
	if fillFrom(part, t) != hole {
		return errHoleChanged
	}
	return err
}

// fillVersion publishes one version into a tablet; false if the tablet lacks its rowsets.
func (e *Engine) fillVersion(part *partition, t *tabletState, version int64, entry *record.Entry) (bool, error) {
	if !entry.Names(t.id) {
		return true, nil
	}
	u := upserts{}
	defer u.close()
	if err := e.decideLate(u, part, t, version, entry); err != nil {
		return false, err
	}
	tx := e.lockTxn(entry.TxnID)
	defer e.unlockTxn(tx)
	e.dropMu.RLock()
	defer e.dropMu.RUnlock()
	rowsets, ok := tx.named(t, entry.Rowsets)
	if !ok || t.isDropped() {
		return false, nil
	}
	if intact, err := e.decide(u, rowsets, version, entry, nil); !intact {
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
	if err := e.publishedRowsets(tx, rowsets, nodes); err != nil {
		return false, err
	}
	t.setHole(version + 1) // after the rowsets: a read below it finds them
	return true, nil
}

// moveHole notes the first version that a tablet lacks, 0 for none.
func (e *Engine) moveHole(t *tabletState, version int64) error {
	e.dropMu.RLock()
	defer e.dropMu.RUnlock()
	if t.holeNow() == version || t.isDropped() {
		return nil
	}
	if err := t.storeHole(version, t.root.Write, nil); err != nil {
		return err
	}
	e.opts.Logger.Info("tablet received missing versions", "tablet_id", t.id, "hole", version)
	return nil
}
