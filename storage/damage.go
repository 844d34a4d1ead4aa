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
	if _, noted := errors.AsType[*replica.BehindError](err); !ok || noted {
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
	return fmt.Errorf("%w: %w", &replica.BehindError{TabletID: t.TabletID, Version: d.Rowset.End, Hole: d.Rowset.Start}, err)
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
	return e.partition(partitionID).withReplica(r, func(t *replica.Replica) error {
		t.Root.Log.Error("tablet is out of service on this backend: its rows differ from the other replicas",
			"tablet_id", t.TabletID, "replica_id", r.ReplicaID, "root", t.Root.Path)
		return t.ChangeSync(func(rec *record.Tablet) { rec.Hole, rec.Added = 2, true })
	})
}

// withReplica calls f under the locks for a change of a replica's record. A replica that is not here
// is created first, and lacks everything.
func (p *partition) withReplica(r TabletReplica, f func(*replica.Replica) error) error {
	r.FromClone = true
	if err := p.findTablets([]TabletReplica{r}); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.e.dropMu.RLock()
	defer p.e.dropMu.RUnlock()
	t := p.e.tablets.get(r.TabletID)
	if t == nil || t.Dropped() {
		return replica.DroppedError("tablet", r.TabletID)
	}
	return f(t)
}
