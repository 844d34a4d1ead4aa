package storage

import (
	"cmp"
	"context"
	"fmt"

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

func (s salvageEngine) lacks(version int64) error {
	return salvage.LacksMoreError(s.t.TabletID, fmt.Sprintf("version %d", version))
}

// Waiting implements salvage.Engine.
func (s salvageEngine) Waiting() (list []*tablet.Rowset, _ error) {
	s.part.mu.Lock()
	defer s.part.mu.Unlock()
	loss, err := s.t.IndexLoss()
	h, first := s.part.homes[s.t.Root.Index], cmp.Or(s.t.ResumeAt(), s.t.Hole())
	if first == 0 || err != nil {
		return nil, err
	}
	if loss != nil {
		first = max(first, loss.Resume)
	}
	if h == nil || first <= h.Floor {
		return nil, s.lacks(first)
	}
	for v := first; v <= h.through; v++ {
		entry, err := h.entry(s.part.id, v)
		if err != nil {
			return nil, err
		}
		for _, named := range entry.Rowsets {
			if named.TabletID != s.t.TabletID {
				continue
			}
			rs := s.copyPending(entry.TxnID, named.RowsetID)
			if rs == nil {
				return nil, s.lacks(v)
			}
			rs.Start, rs.End, list = v, v, append(list, rs)
		}
	}
	return list, nil
}

func (s salvageEngine) copyPending(txnID int64, id RowsetID) *tablet.Rowset {
	tx := s.e.lockTxn(txnID)
	defer tx.unlock()
	if rs := tx.rowsets[id]; rs != nil {
		return &tablet.Rowset{Record: rs.Record}
	}
	return nil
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
	rec.Kind, rec.FileBytes, rec.FileChecksum = rowset.Inline, 0, 0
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
func (s salvageEngine) Resume(ctx context.Context) error {
	if err := s.e.RebuildIndex(ctx, s.t.TabletID); err != nil {
		return err
	}
	if err := s.e.heal(ctx, s.t); err != nil {
		return err
	}
	if err := s.part.lockAndFill(s.t); err != nil {
		return err
	}
	switch rec := s.t.Record(); {
	case rec.Superseded():
		return replica.ChangedError(s.t.TabletID)
	case rec.Hole != 0:
		return s.lacks(rec.Hole)
	}
	return s.t.Root.Sync()
}
