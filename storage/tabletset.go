package storage

import (
	"maps"
	"sync"

	"dorisgo/storage/disk"
	"dorisgo/storage/record"
	"dorisgo/storage/replica"
)

// tabletSet has the tablets of this BE, and remembers those that it had.
type tabletSet struct {
	env *replica.Env

	mu   sync.Mutex
	byID idMap[*replica.Replica]
	// removed has the partition of each replica that was removed from this BE, by tablet and
	// replica. Such a tablet had rows here, whatever is here now.
	removed map[int64]map[int64]int64
	lost    map[int64]lostTablet
}

// lostTablet is a tablet whose root went out of service in this incarnation, while it
// is on no other root.
type lostTablet struct {
	partitionID int64
	replica     int64
	gen         uint32
	root        string
}

// get finds a tablet, nil if this BE does not have it.
func (s *tabletSet) get(id int64) *replica.Replica {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byID.get(id)
}

// sorted are the tablets in order of their ids. The caller must not change the slice.
func (s *tabletSet) sorted() []*replica.Replica {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byID.sorted()
}

// add makes a replica on a root where its partition is published through a version, and notes what it lacks.
func (s *tabletSet) add(root *disk.Root, partitionID int64, r TabletReplica, published int64) *replica.Replica {
	s.mu.Lock()
	defer s.mu.Unlock()
	rec := record.Tablet{PartitionID: partitionID, Base: 1}
	lost, isLost := s.lost[r.TabletID]
	if isLost {
		// A higher generation wins over the lost one, should that come back.
		rec.Gen = lost.gen + 1
		if r.ReplicaID == 0 || r.ReplicaID == lost.replica {
			rec.Replica = lost.replica
		}
		delete(s.lost, r.TabletID)
	}
	if r.FromClone || isLost || len(s.removed[r.TabletID]) > 0 {
		// Orders through what is published here did not name it, whatever rows
		// those versions had.
		rec.Added, rec.Hole, rec.Base = true, 2, published
	}
	t := replica.New(s.env, root, r.TabletID, rec)
	s.byID.put(r.TabletID, t)
	return t
}

func (s *tabletSet) forget(t *replica.Replica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.Detached.Store(true)
	s.byID.remove(t.TabletID)
}

// holes are those that replicas have now.
func (s *tabletSet) holes(partitionID int64, replicas []TabletReplica) []Hole {
	var out []Hole
	for _, r := range replicas {
		h := Hole{PartitionID: partitionID, TabletID: r.TabletID, ReplicaID: r.ReplicaID, Version: 2, Sequence: s.env.Sequence.Add(1)}
		if t := s.get(r.TabletID); t != nil && t.Record().Is(r.ReplicaID) {
			rec, sequence := t.Report()
			h.ReplicaID, h.Version, h.Sequence = rec.Replica, rec.Hole, sequence
		}
		if h.Version != 0 {
			out = append(out, h)
		}
	}
	return out
}

// wasRemoved reports whether a replica was removed from this BE, any replica of
// the tablet if no id is given; one that was lost with its root may come again
// under its id.
func (s *tabletSet) wasRemoved(tabletID, replicaID int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	ids := s.removed[tabletID]
	_, ok := ids[replicaID]
	_, lost := s.lost[tabletID]
	return ok || replicaID == 0 && (lost || len(ids) > 0)
}

// beingRemoved reports whether a dropped tablet is a replica whose removal was cut off.
func (s *tabletSet) beingRemoved(t *replica.Replica) bool {
	id := t.Record().Replica
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok := s.removed[t.TabletID][id]
	return ok
}

func (s *tabletSet) noteRemoved(tabletID, replicaID, partitionID int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.addRemoved(tabletID, replicaID, partitionID)
}

func (s *tabletSet) addRemoved(tabletID, replicaID, partitionID int64) {
	if s.removed[tabletID] == nil {
		s.removed[tabletID] = map[int64]int64{}
	}
	s.removed[tabletID][replicaID] = partitionID
}

func (s *tabletSet) removedReplicas() []replica.Info {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []replica.Info
	for tablet, replicas := range s.removed {
		for id, partition := range replicas {
			if _, lost := s.lost[tablet]; s.byID.get(tablet) == nil && !lost {
				out = append(out, replica.Info{PartitionID: partition, TabletID: tablet, ReplicaID: id, Hole: 2, Through: 1})
			}
		}
	}
	return out
}

// deleteRemovals puts into a batch that no replica of a partition was ever here.
func (s *tabletSet) deleteRemovals(b *record.Batch, partitionID int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for tabletID, ids := range s.removed {
		for replicaID, of := range ids {
			if of == partitionID {
				b.Remove(record.Key(record.KeyRemoved, tabletID, replicaID))
			}
		}
	}
}

// forgetRemovals follows the batch of deleteRemovals.
func (s *tabletSet) forgetRemovals(partitionID int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, ids := range s.removed {
		maps.DeleteFunc(ids, func(_, of int64) bool { return of == partitionID })
	}
	maps.DeleteFunc(s.removed, func(_ int64, ids map[int64]int64) bool { return len(ids) == 0 })
}

// lose takes out a tablet whose root is out of service.
func (s *tabletSet) lose(t *replica.Replica) {
	rec := t.Record()
	s.mu.Lock()
	defer s.mu.Unlock()
	t.Detached.Store(true)
	s.byID.remove(t.TabletID)
	if !rec.Dropped() {
		s.lost[t.TabletID] = lostTablet{t.PartitionID, rec.Replica, rec.Gen, t.Root.Path}
	}
}

// lostOf reports whether a tablet is lost with its root.
func (s *tabletSet) lostOf(tabletID int64) (lostTablet, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l, ok := s.lost[tabletID]
	return l, ok
}

// lostReplicas reports the replicas that are lost with their roots.
func (s *tabletSet) lostReplicas() []replica.Info {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make([]replica.Info, 0, len(s.lost))
	for id, l := range s.lost {
		out = append(out, replica.Info{PartitionID: l.partitionID, TabletID: id, ReplicaID: l.replica, Hole: 2, Through: 1, Sequence: s.env.Sequence.Add(1)})
	}
	return out
}

// forgetLost forgets lost tablets whose end was decided; that they were here stays
// known in this incarnation.
func (s *tabletSet) forgetLost(gone func(id int64, l lostTablet) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, l := range s.lost {
		if !gone(id, l) {
			continue
		}
		delete(s.lost, id)
		s.addRemoved(id, l.replica, l.partitionID)
	}
}

// entriesNeeded has, by partition, the first version whose entry a tablet needs.
func (s *tabletSet) entriesNeeded() map[int64]int64 {
	first := map[int64]int64{}
	for _, t := range s.sorted() {
		if v, old := t.FirstNeededEntry(), first[t.PartitionID]; v != 0 && (old == 0 || v < old) {
			first[t.PartitionID] = v
		}
	}
	return first
}
