package storage

import (
	"cmp"
	"context"
	"errors"

	"dorisgo/block"
	"dorisgo/storage/record"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowset"
	"dorisgo/storage/salvage"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// Salvage is salvage.Run for a replica, which must be published through a version.
// doriserr.Conflict says that this BE has another one.
func (e *Engine) Salvage(ctx context.Context, partitionID int64, r TabletReplica, version int64, o salvage.Options) (none salvage.Result, _ error) {
	if have := e.PublishedVersion(partitionID); have < version {
		return none, &NotYetError{PartitionID: partitionID, Version: version, Have: have}
	}
	if r.FromClone {
		if err := e.partition(partitionID).findTablets([]TabletReplica{r}); err != nil {
			return none, err
		}
	}
	t := e.tablets.get(r.TabletID)
	switch {
	case t == nil && e.tablets.wasRemoved(r.TabletID, 0):
		return none, salvage.LacksMoreError(r.TabletID, "all of its rows")
	case t == nil:
		return none, nil
	case t.PartitionID != partitionID || !t.Record().Is(r.ReplicaID):
		return none, errOtherReplica(r.TabletID, r.ReplicaID)
	case t.Root.Err() != nil:
		return none, t.Root.Err()
	}
	// Rows that are safe in S3 must not be given up for their stub.
	view := t.ViewLive()
	if err := errors.Join(restoreStubs(ctx, t, view.Rowsets), view.Close()); err != nil {
		return none, err
	}
	return salvage.Run(ctx, salvageEngine{e, e.partition(partitionID), t}, t, o)
}

// Supersede durably marks a replica of a tablet that is about to be salvaged. It keeps its files, but stays out
// of service until a full clone replaces them or the salvage reinstates it. It must have a hole at or
// below the version, so that it cannot be the source of such a clone itself, and no mark of a later version.
func (e *Engine) Supersede(partitionID int64, r TabletReplica, version, salvageID int64) error {
	return e.partition(partitionID).withReplica(r, func(t *replica.Replica) error {
		if rec := t.Record(); rec.Hole == 0 || rec.Hole > version || rec.SupersededAt > version {
			return replica.ChangedError(t.TabletID)
		}
		t.Root.Log.Warn("a salvage has begun: this replica stays out of service until it is salvaged or cloned in full", "tablet_id", t.TabletID)
		return t.ChangeSync(func(rec *record.Tablet) { rec.SupersededBy, rec.SupersededAt = salvageID, version })
	})
}

// salvageEngine is the engine as package salvage sees it.
type salvageEngine struct {
	e    *Engine
	part *partition
	t    *replica.Replica
}

// Waiting implements salvage.Engine.
func (s salvageEngine) Waiting() (list []*tablet.Rowset, gaps []salvage.Gap, _ error) {
	s.part.mu.Lock()
	defer s.part.mu.Unlock()
	loss, err := s.t.IndexLoss()
	h, first := s.part.homes[s.t.Root.Index], cmp.Or(s.t.ResumeAt(), s.t.Hole())
	if first == 0 || err != nil {
		return nil, nil, err
	}
	if h == nil {
		return nil, nil, replica.ChangedError(s.t.TabletID)
	}
	if loss != nil {
		first = max(first, loss.Resume)
	}
	unknown := h.Floor
	if s.t.Record().Added { // the entries need not name it
		unknown = max(h.through, first)
	}
	if first <= unknown {
		gaps = []salvage.Gap{{Start: first, End: unknown}}
	}
	for v := max(first, unknown+1); v <= h.through; v++ {
		entry, err := h.entry(s.part.id, v)
		if err != nil {
			return nil, nil, err
		}
		rowsets, complete := s.copyVersion(v, &entry)
		switch last := len(gaps) - 1; {
		case complete:
			list = append(list, rowsets...)
		case last >= 0 && gaps[last].End == v-1:
			gaps[last].End = v
		default:
			gaps = append(gaps, salvage.Gap{Start: v, End: v})
		}
	}
	return list, gaps, nil
}

// copyVersion copies the tablet's pending rowsets of a version, unless one of them is not here.
func (s salvageEngine) copyVersion(version int64, entry *record.Entry) (list []*tablet.Rowset, complete bool) {
	tx := s.e.lockTxn(entry.TxnID)
	defer tx.unlock()
	for _, named := range entry.Rowsets {
		if named.TabletID != s.t.TabletID {
			continue
		}
		pending := tx.rowsets[named.RowsetID]
		if pending == nil {
			return nil, false
		}
		rs := &tablet.Rowset{Record: pending.Record}
		rs.Start, rs.End, list = version, version, append(list, rs)
	}
	return list, true
}

// EmptyWaiting implements salvage.Engine. The rowset keeps the id that its version names.
func (s salvageEngine) EmptyWaiting(was *tablet.Rowset, setAside func() error) error {
	s.part.indexMu.Lock()
	defer s.part.indexMu.Unlock()
	tx := s.e.lockTxn(was.TxnID)
	defer tx.unlock()
	s.e.dropMu.RLock()
	defer s.e.dropMu.RUnlock()
	rs := tx.rowsets[was.ID]
	if rs == nil || s.t.Dropped() || s.t.Record().Superseded() {
		return replica.ChangedError(s.t.TabletID)
	}
	if err := setAside(); err != nil {
		return err
	}
	rec, data := rs.Record, block.AppendEncoded(nil, block.New(value.Types(rs.Columns)))
	rec.Kind, rec.FileBytes, rec.FileChecksum, rec.Grown = rowset.Inline, 0, 0, 0
	rec.Rows, rec.Bytes, rec.Checksum = 0, int64(len(data)), rowset.Checksum(data)
	return s.t.Root.WriteSync(func(b *record.Batch) {
		b.PutPending(&rec, data)
		b.Then(func() { rs.Record, rs.damaged = rec, false })
	})
}

// Lock implements salvage.Engine.
func (s salvageEngine) Lock() (unlock func()) {
	unlockPartition := s.part.lockWithIndex()
	s.e.dropMu.RLock()
	return func() {
		s.e.dropMu.RUnlock()
		unlockPartition()
	}
}

// Resume implements salvage.Engine.
func (s salvageEngine) Resume(ctx context.Context, gaps []salvage.Gap) error {
	if err := s.e.RebuildIndex(ctx, s.t.TabletID); err != nil {
		return err
	}
	if err := s.e.heal(ctx, s.t); err != nil {
		return err
	}
	if err := s.part.lockAndFill(s.t); err != nil {
		return err
	}
	for _, g := range gaps {
		if err := s.skip(g); err != nil {
			return err
		}
	}
	if s.t.Hole() != 0 {
		return replica.ChangedError(s.t.TabletID)
	}
	return s.t.Root.Sync()
}

// skip moves the hole past a gap, as a clone without rowsets would, and publishes what follows.
func (s salvageEngine) skip(g salvage.Gap) error {
	defer s.part.lockWithIndex()()
	rec, h := s.t.Record(), s.part.homes[s.t.Root.Index]
	if rec.Hole == 0 || rec.Hole > g.End {
		return nil // a late write has filled it
	}
	if h == nil || rec.Hole < g.Start || rec.Superseded() || rec.Dropped() || s.t.ResumeAt() != 0 {
		return replica.ChangedError(s.t.TabletID)
	}
	through, hole := min(g.End, h.through), g.End+1
	if hole > h.through {
		hole = 0
	}
	s.e.dropMu.RLock()
	err := s.t.ChangeSync(func(rec *record.Tablet) { rec.Cloned, rec.Hole, rec.Added = through, hole, false })
	s.e.dropMu.RUnlock()
	if err != nil {
		return err
	}
	defer s.t.WantMerges()
	return s.part.fill(s.t)
}
