package storage

import (
	"context"
	"errors"

	"dorisgo/block"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// ContentSum tells whether two replicas have the same rows, however they are
// laid out: it is Codec.SumRows of all of them.
type ContentSum struct {
	Sum  uint64
	Rows int64
}

// Checksum reads all rows that a replica has at a version, and its key index. Its errors are those
// of Snapshot; doriserr.Conflict says that this BE has another replica.
func (e *Engine) Checksum(ctx context.Context, partitionID, tabletID, replicaID, version int64) (out ContentSum, err error) {
	if t := e.tablet(tabletID); t != nil && !t.isReplica(replicaID) {
		return out, conflict("this backend's replica of tablet %d is not replica %d", tabletID, replicaID)
	}
	s, err := e.Snapshot(ctx, partitionID, tabletID, version)
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if len(s.rowsets) == 0 {
		return out, nil
	}
	cols := tablet.Newest(s.rowsets).Columns
	if s.aggregated() {
		return s.foldedSum(ctx, cols)
	}
	add := func(spec *FileSpec) error {
		sum, rows, err := e.opts.Codec.SumRows(ctx, spec)
		filtered := len(spec.Files) > 0 && len(spec.Files[0].Without) > 0
		if err == nil && rows != spec.Rows && !filtered {
			err = corrupt("tablet %d has %d rows, but %d were written", tabletID, rows, spec.Rows)
		}
		out.Sum += sum
		out.Rows += rows
		return err
	}
	if s.dead != nil {
		// Replicas have purged different rows, so only live ones count.
		for i := 0; i < len(s.rowsets) && err == nil; i++ {
			err = add(e.liveSpec(ctx, s.db, s.state, s.rowsets[i:i+1], cols, s.dead))
		}
		if err != nil {
			return out, e.noteDamage(s.state, err)
		}
		// The index is held against the rows and not summed up: replicas trim theirs at
		// different times, and the sum must stay what earlier releases compute.
		return out, s.auditIndex(ctx)
	}
	for in, err := range s.Inline(ctx) {
		if err == nil {
			one := func(yield func([]byte, error) bool) { yield(in.as(cols)) }
			err = add(&FileSpec{Columns: cols, Rows: in.Rows, Chunks: one})
		}
		if err != nil {
			return out, err
		}
	}
	for _, f := range s.Files() {
		if err := add(&FileSpec{Columns: cols, Rows: f.Rows, Files: []File{f}}); err != nil {
			return out, err
		}
	}
	return out, nil
}

// as is the rowset's data with other columns.
func (in InlineRowset) as(cols []value.Column) ([]byte, error) {
	b, err := decodeAs(in.Data, in.Columns, cols)
	if err != nil {
		return nil, err
	}
	return block.AppendEncoded(nil, b), nil
}

// Distrust takes a replica out of service as a whole, durably, because most
// others agree on other rows: it has a hole at version 2 that only a clone fills,
// which replaces all that is there. doriserr.Conflict says that this BE has
// another replica.
func (e *Engine) Distrust(_ context.Context, partitionID int64, r TabletReplica) error {
	part := e.partition(partitionID)
	r.FromClone = true // so that one of which nothing is here lacks everything
	if err := e.findIn(part, []TabletReplica{r}); err != nil {
		return err
	}
	part.mu.Lock()
	defer part.mu.Unlock()
	e.dropMu.RLock()
	defer e.dropMu.RUnlock()
	t := e.tablet(r.TabletID)
	if t == nil || t.isDropped() {
		return errDropped("tablet", r.TabletID)
	}
	b := t.root.db.NewBatch()
	defer b.Close()
	err := t.record(b, func(rec *tabletRecord) { rec.hole, rec.added = 2, true })
	if err == nil {
		err = t.root.applySync(b)
	}
	if err != nil {
		return err
	}
	t.setHole(2)
	t.mu.Lock()
	t.added = true
	t.mu.Unlock()
	e.opts.Logger.Error("tablet is out of service on this backend: its rows differ from the other replicas",
		"tablet_id", t.id, "replica_id", r.ReplicaID, "root", t.root.path)
	return nil
}
