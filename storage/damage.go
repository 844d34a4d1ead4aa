package storage

import (
	"context"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/record"
	"dorisgo/storage/rowio"
)

// noteDamage checks whether an error says that a rowset of a tablet is damaged.
// If so, and if the rowset is not replaced, the replica goes out of service from
// the rowset's first version on, durably: it has a hole there, is not read at or
// above it, and a clone replaces what is there, unless it heals. It returns the error, which is
// then a *BehindError too. No lock is held.
func (t *tabletState) noteDamage(err error) error {
	d, ok := errors.AsType[*rowio.DamageError](err)
	if _, noted := errors.AsType[*BehindError](err); !ok || noted {
		return err
	}
	part := t.e.partition(t.PartitionID)
	part.mu.Lock()
	defer part.mu.Unlock()
	t.e.dropMu.RLock()
	defer t.e.dropMu.RUnlock()
	t.mu.Lock()
	live, hole, version := d.Rowset.Live() && t.DroppedMs == 0, t.Hole, d.Rowset.Start
	d.Rowset.Damaged = d.Rowset.Damaged || live
	t.mu.Unlock()
	if !live || t.e.tablets.get(t.id) != t {
		return err
	}
	if hole == 0 || version < hole {
		t.mu.Lock()
		t.damageFrom(version, part.throughOn(t.root))
		rec := t.Tablet
		t.mu.Unlock()
		err = errors.Join(err, t.root.WriteSync(func(b *pebble.Batch) error { return b.Set(record.Key(record.KeyTablet, t.id), rec.Encode(), nil) }))
		t.e.opts.Logger.Error("tablet is out of service on this backend: a rowset is damaged",
			"tablet_id", t.id, "rowset", d.Rowset.ID.String(), "version", version, "root", t.root.Path, "err", err)
	}
	return fmt.Errorf("%w: %w", &BehindError{TabletID: t.id, Version: d.Rowset.End, Hole: version}, err)
}

// damageFrom moves the hole down to a damaged rowset, in a partition that is published through a
// version. The base keeps how far the tablet had come, for resumeAt. t.mu is held.
func (t *tabletState) damageFrom(version, published int64) {
	t.Base, t.Hole = max(t.Base, t.gapFree(published)), version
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
