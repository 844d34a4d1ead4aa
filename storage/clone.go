package storage

import (
	"cmp"
	"context"
	"errors"

	"dorisgo/storage/replica"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// ViewForClone is replica.Replica.ViewForClone. doriserr.VersionGone also says that the tablet cannot be
// told apart from one whose rows are lost, so that another source is needed.
func (e *Engine) ViewForClone(ctx context.Context, partitionID, tabletID int64, ends []int64, least int64) (_ *replica.View, keep int64, _ error) {
	part := e.partition(partitionID)
	part.indexMu.Lock()
	defer part.indexMu.Unlock()
	published, t := part.published.Load(), e.tablets.get(tabletID)
	switch {
	case ctx.Err() != nil:
		return nil, 0, ctx.Err()
	case t == nil && (published < least || e.tablets.wasRemoved(tabletID, 0)):
		return nil, 0, replica.NoSourceError(tabletID, published, least)
	case t == nil:
		return replica.EmptyView(published), 1, nil // no version brought it rows
	case t.Root.Err() != nil:
		return nil, 0, t.Root.Err()
	case t.PartitionID != partitionID && !t.Dropped():
		return nil, 0, errOtherPartition(t, partitionID)
	}
	return t.ViewForClone(published, ends, least)
}

// Clone is a clone into a replica of this BE. A clone.Target fills it.
type Clone struct {
	*replica.Clone
	// InlineBytes bounds the rows that wait in memory for Finish.
	InlineBytes int64

	part      *partition
	replicaID int64
}

// BeginClone calls Jump for a replica, and begins a clone into it. At most one clone of a tablet runs at
// a time: another is doriserr.Blocked. doriserr.Conflict says that this BE has another replica of the tablet.
func (e *Engine) BeginClone(ctx context.Context, partitionID, base int64, r TabletReplica) (*Clone, error) {
	if _, err := e.Jump(ctx, partitionID, base, []TabletReplica{r}); err != nil {
		return nil, err
	}
	// A replica that never had rows may be behind anyway.
	part := e.partition(partitionID)
	if err := part.findTablets([]TabletReplica{r}); err != nil {
		return nil, err
	}
	t := e.tablets.get(r.TabletID)
	if t == nil {
		return nil, replica.DroppedError("tablet", r.TabletID)
	}
	c, err := t.BeginClone()
	if err != nil {
		return nil, err
	}
	return &Clone{c, e.opts.InlineBatchBytes, part, r.ReplicaID}, nil
}

// Add takes a rowset whose data have arrived, and passes it through Options.Convert. data is as in replica.Clone.Data.
func (c *Clone) Add(ctx context.Context, rs *tablet.Rowset, data []byte) error {
	c.Rowsets = append(c.Rowsets, rs)
	c.Data[rs.ID] = data
	return c.part.e.opts.Convert(ctx, c.Replica.Store, rs, func(rec *rowset.Record, sums []byte) error {
		rs.Record = *rec
		c.Data[rs.ID] = sums
		return nil
	})
}

// Finish switches what has arrived into the replica, durably and in one batch. The rowsets after the
// version keep, one of Ends, go; the new ones take their place and reach the version through. What
// came meanwhile and was not cloned is then published. It returns the version through which the replica
// is gap-free now. That may be above what is published: publishes through it have nothing to add.
//
// It changes nothing and fails with doriserr.VersionGone, so that the clone is tried again, if keep no
// longer ends a rowset or through is of no use here. A tablet that was dropped, or is another replica
// now, is doriserr.StaleEpoch.
func (c *Clone) Finish(ctx context.Context, keep, through int64) (int64, error) {
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	p := c.part
	if c.Adopts {
		// The replica's own files may be the last copy of objects that were lost since they were uploaded.
		err := p.e.checkObjects(ctx, c.Rowsets)
		p.e.failures.note(ctx, failureKey{Cooling, p.id, c.Replica.TabletID, 0}, err)
		if err := cmp.Or(err, p.e.checkNoPartial(c.Replica)); err != nil {
			return 0, err
		}
	}
	p.indexMu.Lock()
	defer p.indexMu.Unlock()
	for round := 0; c.Adopts && c.HasIndex && round <= unlockedReplays; round++ {
		if err := c.replay(ctx, through, round < unlockedReplays); err != nil {
			return 0, err
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dropped {
		return 0, replica.DroppedError("partition", p.id)
	}
	switched, err := c.switchIn(keep, through)
	if switched {
		p.e.failures.note(ctx, failureKey{Cooling, p.id, c.Replica.TabletID, 0}, nil)
		err = p.fill(c.Replica)
	}
	if err != nil {
		return 0, err
	}
	return c.Replica.Record().GapFree(p.published.Load()), nil
}

// unlockedReplays is how often an adoption catches up beside the publishes, before it holds them up for the rest.
const unlockedReplays = 2

// replay calls Replay. The partition's indexMu is held, so the view has whole versions. With unlock, publishes continue meanwhile.
func (c *Clone) replay(ctx context.Context, through int64, unlock bool) error {
	v := c.Replica.ViewLive()
	if unlock {
		c.part.indexMu.Unlock()
		defer c.part.indexMu.Lock()
	}
	entries, err := keptEntries(c.part, c.Replica.Root)
	if err == nil {
		err = c.Replay(ctx, v, through, entries)
	}
	return errors.Join(err, v.Close())
}

func (c *Clone) switchIn(keep, through int64) (bool, error) {
	c.part.e.dropMu.RLock()
	defer c.part.e.dropMu.RUnlock()
	t, h := c.Replica, c.part.homes[c.Replica.Root.Index]
	if h == nil || t.Detached.Load() || !t.Record().Is(c.replicaID) {
		return false, replica.DroppedError("replica of tablet", t.TabletID)
	}
	return c.Switch(keep, through, replica.Entries{Floor: h.Floor, Through: h.through})
}

// RepairAlone is for a replica that no other one can fill. It rebuilds a lost key index, and returns the replica
// if that is gap-free through a version. Unlike a clone it creates no replica, so one on a failed disk can still come back.
func (e *Engine) RepairAlone(ctx context.Context, partitionID int64, r TabletReplica, version int64) (info replica.Info, _ error) {
	info.Through, info.Sequence = e.PublishedVersion(partitionID), e.env.Sequence.Add(1)
	t := e.tablets.get(r.TabletID)
	switch {
	case t == nil && (r.FromClone || e.tablets.wasRemoved(r.TabletID, 0)):
		return info, corrupt("this backend has nothing of the tablet")
	case t == nil: // no version brought it rows
	case t.PartitionID != partitionID || !t.Record().Is(r.ReplicaID):
		return info, errOtherReplica(r.TabletID, r.ReplicaID)
	default:
		if indexLost(t) {
			if err := e.RebuildIndex(ctx, r.TabletID); err != nil {
				return info, err
			}
		}
		if err := t.Root.Err(); err != nil {
			return info, err
		}
		info, _ = t.Info()
	}
	if info.Through < version {
		return info, corrupt("it has versions up to %d, not %d", info.Through, version)
	}
	return info, nil
}
