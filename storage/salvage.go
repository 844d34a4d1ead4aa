package storage

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"dorisgo/storage/rowio"
	"dorisgo/storage/tablet"
)

// Salvage reads all data of a replica, which must be published through a version, and says which
// rows are lost with those that are damaged. With accept it gives them up: empty rowsets take their
// place, their files go to a directory of the trash that does not expire, and the replica is in
// service again. In a UNIQUE tablet their keys then count as deleted, so that no older row comes back.
//
// doriserr.Corrupt says that the replica lacks more than that, doriserr.Conflict that this BE has
// another one. A call that was cut off can be repeated.
func (e *Engine) Salvage(ctx context.Context, partitionID int64, r TabletReplica, version int64, accept bool) ([]LostRowset, error) {
	if have := e.PublishedVersion(partitionID); have < version {
		return nil, &NotYetError{PartitionID: partitionID, Version: version, Have: have}
	}
	t := e.tablets.get(r.TabletID)
	switch {
	case t == nil && e.tablets.wasRemoved(r.TabletID, 0):
		return nil, errLacksMore(r.TabletID, "all of its rows")
	case t == nil:
		return nil, nil
	case t.PartitionID != partitionID || !t.isReplica(r.ReplicaID):
		return nil, conflict("this backend's replica of tablet %d is not replica %d", r.TabletID, r.ReplicaID)
	case t.root.Err() != nil:
		return nil, t.root.Err()
	}
	s := &salvage{e: e, t: t, part: e.partition(partitionID), dir: t.root.TrashPath(t.root.KeptName())}
	defer s.close()
	if err := s.findLive(ctx); err != nil {
		return nil, err
	}
	if err := s.findPending(ctx); err != nil {
		return nil, err
	}
	lost, err := s.describe(ctx, accept)
	if err == nil && accept {
		err = s.giveUp(ctx)
	}
	if err == nil && (accept || len(lost) == 0) {
		err = s.resume(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot salvage tablet %d: %w", t.id, err)
	}
	return lost, nil
}

// GiveUpDamaged is Distrust for a replica that is out of service, after another one was salvaged:
// it must not keep rows that the other has lost.
func (e *Engine) GiveUpDamaged(ctx context.Context, partitionID int64, r TabletReplica) error {
	if t := e.tablets.get(r.TabletID); t != nil && t.holeNow() == 0 {
		return conflict("this backend's replica of tablet %d is in service", r.TabletID)
	}
	return e.Distrust(ctx, partitionID, r)
}

func errLacksMore(tabletID int64, what string) error {
	return corrupt("the replica of tablet %d has lost %s, which no salvage makes up for: restore the table from a backup, or give it up with TRUNCATE TABLE", tabletID, what)
}

// salvage is one call of Salvage.
type salvage struct {
	e    *Engine
	t    *tabletState
	part *partition
	// dir takes what is set aside.
	dir string
	// held are the live rowsets that were checked, and live the damaged ones among them.
	held, live []*tablet.Rowset
	// pending are copies of the damaged rowsets that wait for the hole, with their versions.
	pending []*tablet.Rowset
}

func (s *salvage) close() { s.t.unref(s.held) }

// isDamaged reads a rowset's data.
func (s *salvage) isDamaged(ctx context.Context, rs *tablet.Rowset) (bool, error) {
	err := s.t.reader().Check(ctx, rs)
	if !rowio.IsDamage(err) {
		return false, err
	}
	err = s.t.noteDamage(err)
	if s.t.root.Err() != nil {
		return true, err
	}
	return true, nil
}

func (s *salvage) findLive(ctx context.Context) error {
	t := s.t
	t.mu.Lock()
	s.held = slices.Collect(t.graph.Live())
	t.ref(s.held)
	added := t.Added
	t.mu.Unlock()
	if added {
		return errLacksMore(t.id, "its list of files")
	}
	if loss, _, err := t.indexLoss(); err != nil || loss != nil && loss.Marks {
		return cmp.Or(err, errLacksMore(t.id, "its list of replaced rows"))
	}
	for _, rs := range s.held {
		bad, err := s.isDamaged(ctx, rs)
		if err != nil {
			return err
		}
		if bad {
			s.live = append(s.live, rs)
		}
	}
	return nil
}

// findPending checks the rowsets of the versions that were not published into the tablet.
func (s *salvage) findPending(ctx context.Context) error {
	waiting, err := s.waiting()
	for i := 0; i < len(waiting) && err == nil; i++ {
		var bad bool
		if bad, err = s.isDamaged(ctx, waiting[i]); bad {
			s.pending = append(s.pending, waiting[i])
		}
	}
	return err
}

// waiting copies the rowsets that wait for the hole.
func (s *salvage) waiting() (list []*tablet.Rowset, _ error) {
	s.part.mu.Lock()
	defer s.part.mu.Unlock()
	t := s.t
	loss, _, err := t.indexLoss()
	t.mu.Lock()
	h, first := s.part.homes[t.root.index], cmp.Or(t.resumeAt(), t.Hole)
	t.mu.Unlock()
	if first == 0 || err != nil {
		return nil, err
	}
	if loss != nil {
		first = max(first, loss.Resume)
	}
	if h == nil || first <= h.Floor {
		return nil, errLacksMore(t.id, fmt.Sprintf("version %d", first))
	}
	for v := first; v <= h.through; v++ {
		entry, err := h.entry(s.part.id, v)
		if err != nil {
			return nil, err
		}
		for _, named := range entry.Rowsets {
			if named.TabletID != t.id {
				continue
			}
			rs := s.copyPending(entry.TxnID, named.RowsetID)
			if rs == nil {
				return nil, errLacksMore(t.id, fmt.Sprintf("version %d", v))
			}
			rs.Start, rs.End, list = v, v, append(list, rs)
		}
	}
	return list, nil
}

func (s *salvage) copyPending(txnID int64, id RowsetID) *tablet.Rowset {
	tx := s.e.lockTxn(txnID)
	defer tx.unlock()
	if rs := tx.rowsets[id]; rs != nil {
		return &tablet.Rowset{Record: rs.Record}
	}
	return nil
}

// resume puts a tablet without damaged rowsets back into service.
func (s *salvage) resume(ctx context.Context) error {
	t := s.t
	if err := s.e.RebuildIndex(ctx, t.id); err != nil {
		return err
	}
	if err := t.heal(ctx); err != nil {
		return err
	}
	if err := t.fill(); err != nil {
		return err
	}
	if hole := t.holeNow(); hole != 0 {
		return errLacksMore(t.id, fmt.Sprintf("version %d", hole))
	}
	return t.root.Sync()
}
