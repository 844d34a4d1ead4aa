package storage

import (
	"context"
	"errors"
	"fmt"

	"dorisgo/storage/record"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowio"
	"dorisgo/storage/tablet"
)

// noteDamage checks whether an error says that a rowset of a tablet is damaged.
// If so, and if the rowset is not replaced, the replica goes out of service from
// the rowset's first version on, durably: it has a hole there, is not read at or
// above it, and a clone replaces what is there, unless it heals. It returns the error, which is
// then a *BehindError too. No lock is held.
func (e *Engine) noteDamage(t *replica.Replica, err error) error {
	d, ok := errors.AsType[*rowio.DamageError](err)
	if _, noted := errors.AsType[*BehindError](err); !ok || noted {
		return err
	}
	part := e.partition(t.PartitionID)
	part.mu.Lock()
	defer part.mu.Unlock()
	e.dropMu.RLock()
	defer e.dropMu.RUnlock()
	live := t.MarkDamaged(d.Rowset)
	if !live || t.Detached.Load() {
		return err
	}
	stopped := t.StopAt(d.Rowset, part.throughOn(t.Root))
	if stopped {
		err = errors.Join(err, t.Root.WriteSync(func(b *record.Batch) { t.Save(b, true) }))
		logDamage(t, d.Rowset, "err", err)
	}
	return fmt.Errorf("%w: %w", &BehindError{TabletID: t.TabletID, Version: d.Rowset.End, Hole: d.Rowset.Start}, err)
}

func logDamage(t *replica.Replica, rs *tablet.Rowset, args ...any) {
	t.Root.Log.With("tablet_id", t.TabletID, "rowset", rs.ID.String(), "version", rs.Start, "root", t.Root.Path).
		Error("tablet is out of service on this backend: a rowset is damaged", args...)
}

// Distrust takes a replica out of service as a whole, durably, because most
// others agree on other rows: it has a hole at version 2 that only a clone fills,
// which replaces all that is there. doriserr.Conflict says that this BE has
// another replica.
func (e *Engine) Distrust(_ context.Context, partitionID int64, r TabletReplica) error {
	part := e.partition(partitionID)
	r.FromClone = true // so that one of which nothing is here lacks everything
	if err := part.findTablets([]TabletReplica{r}); err != nil {
		return err
	}
	part.mu.Lock()
	defer part.mu.Unlock()
	e.dropMu.RLock()
	defer e.dropMu.RUnlock()
	t := e.tablets.get(r.TabletID)
	if t == nil || t.Dropped() {
		return replica.DroppedError("tablet", r.TabletID)
	}
	err := t.Root.WriteSync(func(b *record.Batch) {
		t.Change(b, func(rec *record.Tablet) { rec.Hole, rec.Added = 2, true })
	})
	if err != nil {
		return err
	}
	e.opts.Logger.Error("tablet is out of service on this backend: its rows differ from the other replicas",
		"tablet_id", t.TabletID, "replica_id", r.ReplicaID, "root", t.Root.Path)
	return nil
}

// GiveUpDamaged is Distrust for a replica that is out of service, after another one was salvaged:
// it must not keep rows that the other has lost.
func (e *Engine) GiveUpDamaged(ctx context.Context, partitionID int64, r TabletReplica) error {
	if t := e.tablets.get(r.TabletID); t != nil && t.Hole() == 0 {
		return conflict("this backend's replica of tablet %d is in service", r.TabletID)
	}
	return e.Distrust(ctx, partitionID, r)
}
