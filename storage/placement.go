package storage

import (
	"fmt"
	"slices"

	"dorisgo/storage/disk"
	"dorisgo/storage/record"
	"dorisgo/storage/replica"
)

// TabletReplica says which replica of a tablet this BE has.
type TabletReplica struct {
	TabletID int64
	// ReplicaID is 0 if the caller does not know it.
	ReplicaID int64
	// FromClone says that the replica was added to a tablet that may have had
	// rows: before a clone it lacks everything.
	FromClone bool
	// Complete says that it has everything through the base of a Jump, since that is
	// where the metadata continue after they went back.
	Complete bool
}

// Hole says that a replica lacks a version of its tablet, and that nothing of
// the tablet is published here from there on. Versions below it can be read.
type Hole struct {
	PartitionID, TabletID, ReplicaID int64
	// Version is the first one that lacks: 2, the first that can have rows, if
	// this BE has nothing of the replica.
	Version int64
	// Sequence is as in ReplicaInfo.
	Sequence uint64
}

// findTablets makes the tablets of rowsets and the homes of their partitions. A
// home is there before the first rowset on its root, and durable with it: after
// a crash all roots that could have rows of a version are asked for it.
// doriserr.Conflict says that this BE has another replica of a tablet.
func (e *Engine) findTablets(rowsets []PendingRowset) error {
	byPart := map[int64][]TabletReplica{}
	for i := range rowsets {
		rs := &rowsets[i]
		byPart[rs.PartitionID] = append(byPart[rs.PartitionID], TabletReplica{TabletID: rs.TabletID, ReplicaID: rs.ReplicaID, FromClone: rs.FromClone})
	}
	for id, replicas := range byPart {
		if err := e.partition(id).findTablets(replicas); err != nil {
			return err
		}
	}
	return nil
}

func (p *partition) findTablets(replicas []TabletReplica) error {
	if err := p.checkWritable(); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dropped {
		return replica.DroppedError("partition", p.id)
	}
	for _, r := range replicas {
		switch t := p.e.tablets.get(r.TabletID); {
		case t == nil || t.Record().Is(r.ReplicaID):
		case t.Dropped():
			return replica.DroppedError("tablet", r.TabletID)
		default:
			return errOtherReplica(r.TabletID, r.ReplicaID)
		}
	}
	return p.place(replicas, false)
}

// placeable are those replicas of an order for a version that are here or may be made. One that is not here
// although the version is published was here once, unless it was added since. p.mu is held.
func (p *partition) placeable(replicas []TabletReplica, version int64) []TabletReplica {
	return slices.DeleteFunc(slices.Clone(replicas), func(r TabletReplica) bool {
		if t := p.e.tablets.get(r.TabletID); t != nil {
			return !t.Record().Is(r.ReplicaID)
		}
		return version <= p.published.Load() && !r.FromClone || r.ReplicaID != 0 && p.e.tablets.wasRemoved(r.TabletID, r.ReplicaID)
	})
}

// place makes the tablets of replicas that are not here, each with the part of
// its partition on its root, and notes the ids of those that had none. Replicas
// must belong to the partition and not be other ones than those that are here.
// p.mu is held: what a new tablet lacks is told from the versions that are
// published now. The records are durable on return if synced is set, else with
// what the roots sync next.
func (p *partition) place(replicas []TabletReplica, synced bool) error {
	if len(p.awaits) > 0 {
		return fmt.Errorf("%w. Partition %d takes no rows here until that disk is back, or its tablets are complete elsewhere", p.awaits[0].root.Err(), p.id)
	}
	fresh := make([][]*replica.Replica, len(p.e.roots))
	homes := make([]*home, len(p.e.roots))
	for _, r := range replicas {
		t, err := p.tabletFor(r)
		if err != nil {
			return err
		}
		i := t.Root.Index
		if p.homes[i] == nil && homes[i] == nil {
			homes[i] = newHome(t.Root, p.published.Load())
		}
		unsaved := t.AdoptID(r.ReplicaID, synced)
		if unsaved {
			fresh[i] = append(fresh[i], t)
		}
	}
	for i, r := range p.e.roots {
		if len(fresh[i]) == 0 && homes[i] == nil {
			continue
		}
		if err := p.placeOn(r, homes[i], fresh[i], synced); err != nil {
			return err
		}
	}
	return nil
}

// placeOn records a root's new tablets and, if h is not nil, its part of the
// partition.
func (p *partition) placeOn(r *disk.Root, h *home, fresh []*replica.Replica, synced bool) error {
	p.e.dropMu.RLock()
	defer p.e.dropMu.RUnlock()
	write := r.Write
	if synced {
		write = r.WriteSync
	}
	return write(func(b *record.Batch) {
		if h != nil {
			b.PutPartition(p.id, h.Partition)
			b.Then(func() { p.homes[r.Index] = h })
		}
		for _, t := range fresh {
			t.Save(b, synced)
		}
	})
}

// tabletFor finds the tablet of a replica, or makes it on the root that suits
// best; place records it. p.mu is held.
func (p *partition) tabletFor(r TabletReplica) (*replica.Replica, error) {
	if t := p.e.tablets.get(r.TabletID); t != nil {
		if t.PartitionID != p.id {
			return nil, errOtherPartition(t, p.id)
		}
		return t, nil
	}
	if r.ReplicaID != 0 && p.e.tablets.wasRemoved(r.TabletID, r.ReplicaID) {
		return nil, conflict("replica %d of tablet %d was removed from this backend", r.ReplicaID, r.TabletID)
	}
	best, err := p.e.roots.ForTablet()
	if err != nil {
		return nil, err
	}
	return p.e.tablets.add(best, p.id, r, p.throughOn(best)), nil
}
