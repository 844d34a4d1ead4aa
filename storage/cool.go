package storage

import (
	"cmp"
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/storage/cold"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// coldEvery is the pause between two rounds of runCold.
const coldEvery = 10 * time.Second

// Objects is the engine's client of S3.
func (e *Engine) Objects() *cold.Client { return e.opts.Objects }

// HasCold reports whether a replica of a partition has had a cold rowset here since the start.
func (e *Engine) HasCold(partitionID int64) bool {
	_, ok := e.env.ColdPartitions.Load(partitionID)
	return ok
}

// coolable returns the replica that an order to cool names, or nil if no version brought it rows. Its errors are those of Snapshot.
func (e *Engine) coolable(ctx context.Context, partitionID int64, r TabletReplica, version int64) (*replica.Replica, error) {
	t, err := e.forRead(ctx, partitionID, r.TabletID, version)
	switch {
	case t == nil:
		return nil, err
	case !t.Record().Is(r.ReplicaID):
		return nil, errOtherReplica(r.TabletID, r.ReplicaID)
	case t.Hole() != 0:
		return nil, &replica.BehindError{TabletID: r.TabletID, Version: version, Hole: t.Hole()}
	}
	return t, nil
}

// Cool is replica.Replica.Cool. Without a location, it only returns how far the replica has cooled.
func (e *Engine) Cool(ctx context.Context, partitionID int64, r TabletReplica, version int64, location string) (tablet.ColdState, error) {
	t, err := e.coolable(ctx, partitionID, r, version)
	if t == nil {
		return tablet.ColdState{}, err
	}
	if location != "" {
		e.Visible(map[int64]int64{partitionID: version})
		err = t.Cool(ctx, location, version, func() error { return e.checkNoPartial(t) })
		e.noteCooling(ctx, t, err)
	}
	return t.ColdState(), err
}

// CompactCold is replica.Replica.CompactCold.
func (e *Engine) CompactCold(ctx context.Context, partitionID int64, r TabletReplica, version int64) error {
	t, err := e.coolable(ctx, partitionID, r, version)
	if t == nil {
		return err
	}
	e.Visible(map[int64]int64{partitionID: version})
	err = t.CompactCold(ctx, version)
	e.noteCooling(ctx, t, err)
	return err
}

func (e *Engine) noteCooling(ctx context.Context, t *replica.Replica, err error) {
	if !doriserr.Is(err, doriserr.Blocked) {
		e.failures.note(ctx, failureKey{Cooling, t.PartitionID, t.TabletID, 0}, err)
	}
}

// ObjectsOf is replica.Replica.Objects. It fails unless the replica is complete through a version.
func (e *Engine) ObjectsOf(ctx context.Context, partitionID int64, r TabletReplica, version int64) (live, held []string, _ error) {
	t, err := e.coolable(ctx, partitionID, r, version)
	if t == nil {
		return nil, nil, err
	}
	return t.Objects()
}

// BeginAdoption begins a clone that replaces all rowsets of a complete replica by those of one that has cooled more.
func (e *Engine) BeginAdoption(ctx context.Context, partitionID int64, r TabletReplica, version int64) (*Clone, error) {
	t, err := e.coolable(ctx, partitionID, r, version)
	if t == nil {
		return nil, cmp.Or(err, conflict("this backend has no rows of tablet %d", r.TabletID))
	}
	c, err := t.BeginClone()
	if err != nil {
		return nil, err
	}
	c.Adopts, c.Ends = true, []int64{1}
	return &Clone{c, e.opts.InlineBatchBytes, e.partition(partitionID), r.ReplicaID}, nil
}

// checkNoPartial keeps a replica from cooling under a partial update, whose publish reads the old rows and must not wait for S3.
func (e *Engine) checkNoPartial(t *replica.Replica) error {
	e.mu.Lock()
	txns := slices.Collect(maps.Values(e.txns))
	e.mu.Unlock()
	for _, tx := range txns {
		tx.mu.Lock()
		waits := slices.ContainsFunc(slices.Collect(maps.Values(tx.rowsets)), func(rs *pendingRowset) bool { return rs.tablet == t && rs.Partial() })
		tx.mu.Unlock()
		if waits {
			return doriserr.New(doriserr.Blocked, "transaction %d has a partial update for tablet %d", tx.id, t.TabletID)
		}
	}
	return nil
}

// checkColdWrite refuses a new rowset that a replica with cold rows cannot take.
func (e *Engine) checkColdWrite(t *replica.Replica, rs *rowset.Meta) error {
	if rs.Delete == nil && !rs.Partial() {
		return nil
	}
	rowsets, _ := t.Rowsets()
	switch state := t.ColdState(); {
	case state.Files > 0 && rs.Partial():
		return doriserr.New(doriserr.Unsupported, "a partial update cannot change tablet %d, whose rows are in S3: write whole rows, use UPDATE, or rewrite the partition with INSERT OVERWRITE", t.TabletID)
	case state.Debt == tablet.UrgentDebt && rowsets >= e.opts.MaxVersions*3/4: // the rest is for loads
		return doriserr.New(doriserr.TooManyVersions, "the DELETEs of tablet %d come faster than its cold files are compacted: try again later, and see dorisgo cluster status", t.TabletID)
	}
	return nil
}

// restoreStubs fetches those stubs of some rowsets again that are damaged.
func restoreStubs(ctx context.Context, t *replica.Replica, rowsets []*tablet.Rowset) error {
	for _, rs := range rowsets {
		if !rs.Cold() {
			continue
		}
		err := t.Store.RestoreStub(ctx, rs)
		if err != nil && !cold.IsLost(err) && !doriserr.Is(err, doriserr.Corrupt) {
			return err
		}
	}
	return nil
}

// runCold does all background work that may wait for S3, apart from the other loops. It restores damaged stubs for heal to find,
// and asks for each object's size about once in Options.ScrubInterval.
func (e *Engine) runCold(ctx context.Context) error {
	for retry.Sleep(ctx, coldEvery) {
		for _, t := range e.tablets.sorted() {
			if !e.HasCold(t.PartitionID) || t.Dropped() || t.Root.Err() != nil {
				continue
			}
			suspects, unpin := t.PinSuspects()
			err := restoreStubs(ctx, t, suspects)
			unpin()
			if err != nil && ctx.Err() == nil {
				e.opts.Logger.Warn("cannot fetch a damaged stub from S3 again", "tablet_id", t.TabletID, "err", err)
			}
			if e.opts.ScrubInterval > 0 && rand.N(e.opts.ScrubInterval) < coldEvery {
				_ = e.checkObjects(ctx, t.Live()) // the client keeps a loss for the heartbeat
			}
		}
		e.opts.Objects.Review(ctx, func(tabletID int64, object rowset.ID) bool {
			t := e.tablets.get(tabletID)
			return t != nil && !t.Dropped() && slices.ContainsFunc(t.Live(), func(rs *tablet.Rowset) bool { return rs.Cold() && rs.Object.ID == object })
		})
	}
	return nil
}

// checkObjects makes sure that the objects of some rowsets exist. It reads no rows.
func (e *Engine) checkObjects(ctx context.Context, rowsets []*tablet.Rowset) (err error) {
	for i := 0; i < len(rowsets) && err == nil; i++ {
		if rowsets[i].Cold() {
			err = e.opts.Objects.Check(ctx, &rowsets[i].Record)
		}
	}
	return err
}
