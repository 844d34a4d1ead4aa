package storage

import (
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/storage/record"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// ContentSum tells whether two replicas have the same rows, however they are
// laid out: it is block.SumRows of all of them.
type ContentSum struct {
	Sum  uint64
	Rows int64
}

// Checksum reads all rows that a replica has at a version, and its key index. Its errors are those
// of Snapshot and of Scrub; doriserr.Conflict says that this BE has another replica.
func (e *Engine) Checksum(ctx context.Context, partitionID, tabletID, replicaID, version int64) (out ContentSum, err error) {
	if t := e.tablet(tabletID); t != nil && !t.isReplica(replicaID) {
		return out, conflict("this backend's replica of tablet %d is not replica %d", tabletID, replicaID)
	}
	s, err := e.Snapshot(ctx, partitionID, tabletID, version)
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(e.noteDamage(s.state, err), s.Close()) }()
	if len(s.rowsets) == 0 {
		return out, nil
	}
	// Files also have bytes that no row needs, such as filters.
	if err := e.checkAll(ctx, s.db, s.state, s.rowsets); err != nil {
		return out, err
	}
	cols := tablet.Newest(s.rowsets).Columns
	if s.aggregated() {
		return s.foldedSum(ctx, cols)
	}
	if s.dead != nil {
		// Replicas have purged different rows, so only live ones count.
		for _, rs := range s.rowsets {
			err := out.addAll(s.liveBlocks(ctx, rs, cols), slices.Concat(cols, rowfile.AddressColumns), tabletID, rs.Rows-int64(len(s.dead[rs])))
			if err != nil {
				return out, err
			}
		}
		// The index is held against the rows and not summed up: replicas trim theirs at
		// different times, and the sum must stay what earlier releases compute.
		return out, s.auditIndex(ctx)
	}
	for in, err := range s.Inline(ctx) {
		if err == nil {
			err = out.addAll(func(yield func(*block.Block, error) bool) { yield(decodeAs(in.Data, in.Columns, cols)) }, cols, tabletID, in.Rows)
		}
		if err != nil {
			return out, err
		}
	}
	for _, f := range s.Files() {
		rows := f.Rows
		if len(f.Without) > 0 {
			rows = anyRows
		}
		if err := out.addAll(e.codec.Read(ctx, f, cols), cols, tabletID, rows); err != nil {
			return out, err
		}
	}
	return out, nil
}

// anyRows stands for a number of rows that is not known.
const anyRows = -1

// addAll adds blocks of cols, which must have so many rows.
func (c *ContentSum) addAll(blocks iter.Seq2[*block.Block, error], cols []value.Column, tabletID, rows int64) error {
	ids, before := make([]int32, len(cols)), c.Rows
	for i := range cols {
		ids[i] = cols[i].UniqueID
	}
	for b, err := range blocks {
		if err != nil {
			return err
		}
		c.Sum += b.SumRows(ids)
		c.Rows += int64(b.Rows())
	}
	if rows != anyRows && c.Rows-before != rows {
		return corrupt("tablet %d has %d rows, but %d were written", tabletID, c.Rows-before, rows)
	}
	return nil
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
	err := t.root.WriteSync(func(b *pebble.Batch) error {
		return t.record(b, func(rec *record.Tablet) { rec.Hole, rec.Added = 2, true })
	})
	if err != nil {
		return err
	}
	t.setHole(2)
	t.mu.Lock()
	t.Added = true
	t.mu.Unlock()
	e.opts.Logger.Error("tablet is out of service on this backend: its rows differ from the other replicas",
		"tablet_id", t.id, "replica_id", r.ReplicaID, "root", t.root.Path)
	return nil
}
