package storage

import (
	"cmp"
	"errors"
	"slices"

	"dorisgo/storage/record"
	"dorisgo/value"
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

// ReplicaInfo is a replica as a BE reports it.
type ReplicaInfo struct {
	PartitionID, TabletID int64
	// ReplicaID is 0 while no call has named it.
	ReplicaID int64
	// Hole is the first version that it lacks, 0 if it lacks none that this BE
	// knows of.
	Hole int64
	// Through is the version through which it is gap-free, published or not.
	Through int64
	// Rows, Bytes (on disk; inline ones in the block codec) and Versions, which
	// counts rowsets, are those of what is not replaced. Bytes includes the key
	// index and the row store.
	Rows, Bytes, Versions int64
	// Sequence grows with each look at a replica, so that reports which overtake each other can be
	// put in order.
	Sequence uint64
}

// Replicas reports all tablets that are here and not dropped, and those that were
// lost with their roots, in order of ids.
func (e *Engine) Replicas() []ReplicaInfo {
	var out []ReplicaInfo
	for _, t := range e.tablets.sorted() {
		if info, ok := t.info(); ok {
			out = append(out, info)
		}
	}
	if lost := e.tablets.lostReplicas(); len(lost) > 0 {
		out = append(out, lost...)
		slices.SortFunc(out, func(a, b ReplicaInfo) int { return cmp.Compare(a.TabletID, b.TabletID) })
	}
	return out
}

// info is false for a tablet that is dropped.
func (t *tabletState) info() (ReplicaInfo, bool) {
	// Publish sets a hole before the version counts as published, so the
	// order of these two reads never makes up a Through.
	published := t.e.PublishedVersion(t.PartitionID)
	t.mu.Lock()
	defer t.mu.Unlock()
	info := ReplicaInfo{
		PartitionID: t.PartitionID, TabletID: t.id, ReplicaID: t.Replica, Hole: t.Hole, Through: t.gapFree(published),
		Bytes: t.indexBytes, Sequence: t.e.tablets.looks.Add(1),
	}
	for rs := range t.graph.Live() {
		info.Rows += rs.Rows - rs.Dead
		info.Bytes += rs.DiskBytes()
		info.Versions++
	}
	return info, t.DroppedMs == 0
}

// place makes the tablets of replicas that are not here, each with the part of
// its partition on its root, and notes the ids of those that had none. Replicas
// must belong to the partition and not be other ones than those that are here.
// p.mu is held: what a new tablet lacks is told from the versions that are
// published now. The records are durable on return if synced is set, else with
// what the roots sync next.
func (p *partition) place(replicas []TabletReplica, synced bool) error {
	fresh := make([][]*tabletState, len(p.e.roots))
	homes := make([]*home, len(p.e.roots))
	for _, r := range replicas {
		t, err := p.tabletFor(r)
		if err != nil {
			return err
		}
		i := t.root.index
		if p.homes[i] == nil && homes[i] == nil {
			homes[i] = newHome(t.root, p.published.Load())
		}
		t.mu.Lock()
		if t.Replica == 0 && r.ReplicaID != 0 {
			t.Replica, t.recorded = r.ReplicaID, false
		}
		if !t.recorded || synced && !t.durable.Load() {
			fresh[i] = append(fresh[i], t)
		}
		t.mu.Unlock()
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
func (p *partition) placeOn(r *root, h *home, fresh []*tabletState, synced bool) error {
	p.e.dropMu.RLock()
	defer p.e.dropMu.RUnlock()
	b := r.DB.NewBatch()
	defer b.Close()
	var errs []error
	if h != nil {
		errs = append(errs, b.Set(record.Key(record.KeyPartition, p.id), h.Encode(), nil))
	}
	for _, t := range fresh {
		errs = append(errs, t.record(b, func(*record.Tablet) {}))
	}
	err := errors.Join(errs...)
	if err == nil && synced {
		err = r.ApplySync(b)
	} else if err == nil {
		err = r.Apply(b)
	}
	if err != nil {
		return err
	}
	for _, t := range fresh {
		t.mu.Lock()
		t.recorded = true
		t.mu.Unlock()
		if synced {
			t.durable.Store(true)
		}
	}
	if h != nil {
		p.homes[r.index] = h
	}
	if len(fresh) > 0 && !synced {
		r.AfterDurable(func() {
			for _, t := range fresh {
				t.durable.Store(true)
			}
		})
	}
	return nil
}

// tabletFor finds the tablet of a replica, or makes it on the root that suits
// best; place records it. p.mu is held.
func (p *partition) tabletFor(r TabletReplica) (*tabletState, error) {
	if t := p.e.tablets.get(r.TabletID); t != nil {
		if t.PartitionID != p.id {
			return nil, conflict("tablet %d belongs to partition %d, not to partition %d", t.id, t.PartitionID, p.id)
		}
		return t, nil
	}
	if r.ReplicaID != 0 && p.e.tablets.wasRemoved(r.TabletID, r.ReplicaID) {
		return nil, conflict("replica %d of tablet %d was removed from this backend", r.ReplicaID, r.TabletID)
	}
	best, err := p.e.roots.forTablet()
	if err != nil {
		return nil, err
	}
	t := p.e.newTablet(r.TabletID, best, record.Tablet{PartitionID: p.id, Base: 1})
	p.e.tablets.add(t, r, p.throughOn(best))
	return t, nil
}

// NewestColumns are those of the live rowset with the highest schema version among some tablets,
// nil if they have none.
func (e *Engine) NewestColumns(tabletIDs []int64) (columns []value.Column, schemaVersion int32) {
	for _, id := range tabletIDs {
		t := e.tablets.get(id)
		if t == nil {
			continue
		}
		t.mu.Lock()
		for rs := range t.graph.Live() {
			if columns == nil || rs.SchemaVersion > schemaVersion {
				columns, schemaVersion = rs.Columns, rs.SchemaVersion
			}
		}
		t.mu.Unlock()
	}
	return columns, schemaVersion
}
