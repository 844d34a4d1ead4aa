package storage

import (
	"errors"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/record"
	"dorisgo/storage/replica"
)

// IncompleteTablets returns those tablets of some rowsets that lack a published version.
func (e *Engine) IncompleteTablets(rowsets []PendingRowset) (tabletIDs []int64) {
	for i := range rowsets {
		if t := e.tablets.get(rowsets[i].TabletID); t != nil && t.Hole() != 0 {
			tabletIDs = append(tabletIDs, t.TabletID)
		}
	}
	return tabletIDs
}

// fillWritten publishes what a write that came late brought to tablets that
// have a hole.
func (e *Engine) fillWritten(rowsets []PendingRowset) error {
	for i := range rowsets {
		t := e.tablets.get(rowsets[i].TabletID)
		if t == nil || t.Hole() == 0 || e.partition(t.PartitionID).joinFill(t) {
			continue
		}
		if err := e.partition(t.PartitionID).lockAndFill(t); err != nil {
			return err
		}
	}
	return nil
}

// joinFill leaves a tablet to the fill that is running, if there is one. A fill may take minutes, and writes
// that waited for it would pile up at their senders, which would then leave the replica out.
func (p *partition) joinFill(t *replica.Replica) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.filling) > 0 && !slices.Contains(p.filling, t) {
		p.filling = append(p.filling, t)
	}
	return len(p.filling) > 0
}

func (p *partition) lockAndFill(t *replica.Replica) error {
	defer p.lockWithIndex()()
	return p.fill(t)
}

// fill publishes into a tablet, in order, the versions from its hole up whose
// rowsets are here, as the partition's entries name them, and moves the hole to
// the first version that still lacks. Like a publish it is not durable on
// return; what a crash takes back is done again at the start. Versions whose
// entries are not kept can only be cloned. p.indexMu and p.mu are held;
// p.mu is released during lookups in a key index.
func (p *partition) fill(t *replica.Replica) error {
	p.filling = []*replica.Replica{t}
	defer func() { p.filling = nil }()
	err := p.fillTablet(t)
	for p.filling = p.filling[1:]; len(p.filling) > 0; p.filling = p.filling[1:] { // see joinFill
		if err := p.fillTablet(p.filling[0]); err != nil {
			p.e.opts.Logger.Warn("cannot publish the late writes of a tablet", "tablet_id", p.filling[0].TabletID, "err", err)
		}
	}
	return err
}

func (p *partition) fillTablet(t *replica.Replica) error {
	version, h := fillFrom(p, t), p.homes[t.Root.Index]
	if version == 0 {
		return nil
	}
	for ; version <= h.through; version++ {
		entry, err := h.entry(p.id, version)
		if err != nil {
			return err
		}
		filled, err := p.fillVersion(t, version, &entry)
		if errors.Is(err, errHoleChanged) {
			return p.fillTablet(t)
		}
		if err != nil || !filled {
			return errors.Join(err, p.moveHole(t, version))
		}
	}
	return p.moveHole(t, 0)
}

// fillFrom is the tablet's hole if a fill can begin there, else 0. part.mu is held.
func fillFrom(part *partition, t *replica.Replica) int64 {
	h, hole := part.homes[t.Root.Index], t.FillableHole()
	if h == nil || part.dropped || hole <= h.Floor {
		return 0
	}
	return hole
}

var errHoleChanged = errors.New("the hole has changed")

// decideLate is decideEarly for a fill: it releases p.mu during the lookups.
func (p *partition) decideLate(u upserts, t *replica.Replica, version int64, entry *record.Entry) error {
	tx := p.e.lockTxn(entry.TxnID)
	rowsets, ok := tx.named(t, entry.Rowsets)
	tx.unlock()
	if !ok || !replacesRows(rowsets[0]) {
		return nil
	}
	hole := t.Hole()
	p.mu.Unlock()
	_, err := u.decide(p.e, rowsets, version, entry, nil)
	p.mu.Lock()
	if fillFrom(p, t) != hole {
		return errHoleChanged
	}
	return err
}

// fillVersion publishes one version into a tablet; false if the tablet lacks its rowsets.
func (p *partition) fillVersion(t *replica.Replica, version int64, entry *record.Entry) (bool, error) {
	if !entry.Names(t.TabletID) {
		return true, nil
	}
	u := upserts{}
	defer u.close()
	defer p.noteSpeed(version, u, time.Now())
	if err := p.decideLate(u, t, version, entry); err != nil {
		return false, err
	}
	tx := p.e.lockTxn(entry.TxnID)
	defer tx.unlock()
	p.e.dropMu.RLock()
	defer p.e.dropMu.RUnlock()
	rowsets, ok := tx.named(t, entry.Rowsets)
	if !ok || t.Dropped() {
		return false, nil
	}
	if intact, err := u.decide(p.e, rowsets, version, entry, nil); !intact {
		return false, err
	}
	err := t.Root.Write(func(b *record.Batch) {
		tx.publish(b, rowsets, version, entry.CountsAs, u)
		t.SetHole(b, version+1) // after the rowsets: a read below it finds them
	})
	p.filledAt = time.Now()
	return err == nil, err
}

// moveHole notes the first version that a tablet lacks, 0 for none. p.mu is held.
func (p *partition) moveHole(t *replica.Replica, version int64) error {
	p.e.dropMu.RLock()
	defer p.e.dropMu.RUnlock()
	if t.Hole() == version || t.Dropped() {
		return nil
	}
	if err := t.Root.Write(func(b *record.Batch) { t.SetHole(b, version) }); err != nil {
		return err
	}
	p.e.opts.Logger.Info("tablet received missing versions", "tablet_id", t.TabletID, "hole", version)
	return nil
}

// setHoleSync moves a hole durably, in one batch with another change unless that is nil. p.mu is held.
func (p *partition) setHoleSync(t *replica.Replica, hole int64, also func(*pebble.Batch) error) error {
	p.e.dropMu.RLock()
	defer p.e.dropMu.RUnlock()
	if t.Dropped() {
		return replica.DroppedError("tablet", t.TabletID)
	}
	return t.Root.WriteSync(func(b *record.Batch) {
		if also != nil {
			b.Check(also(b.Batch))
		}
		t.SetHole(b, hole)
	})
}
