package meta

import (
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// replicaAt is where a replica is in the catalog.
type replicaAt struct {
	table     *Table
	recycled  bool
	partition *Partition
	tablet    *Tablet
	replica   Replica
}

// tabletAt finds a tablet of a table, live or recycled. In a copy of the State it walks all partitions.
func (s *State) tabletAt(tabletID int64) (at replicaAt, ok bool) {
	place := s.places[s.tablets[tabletID]]
	if s.tablets == nil {
		for _, p := range s.allPlaces() {
			if _, has := p.holders[tabletID]; has {
				place = p
			}
		}
	}
	if place == nil {
		return at, false
	}
	at.table, at.partition = s.PartitionTable(place.of.ID), place.of
	at.recycled = s.tables[place.tableID] == nil
	at.tablet = firstWhere(place.of.Tablets, func(t *Tablet) bool { return t.ID == tabletID })
	return at, true
}

// FindTablet looks among the partitions and temporary partitions of all tables; the tablet is nil if none has it.
func (s *State) FindTablet(id int64) (*Table, *Partition, *Tablet) {
	at, ok := s.tabletAt(id)
	if !ok || at.recycled || !slices.Contains(at.table.Partitions, at.partition) && !slices.Contains(at.table.Temporary, at.partition) {
		return nil, nil, nil
	}
	return at.table, at.partition, at.tablet
}

// replicaOf finds the replica of a tablet on a BE.
func (s *State) replicaOf(tabletID, backendID int64) (at replicaAt, ok bool) {
	if at, ok = s.tabletAt(tabletID); !ok {
		return at, false
	}
	i := at.tablet.On(backendID)
	if i < 0 {
		return at, false
	}
	at.replica = at.tablet.Replicas[i]
	return at, true
}

// setReplicas puts a tablet with other replicas in the place of the old one.
func (s *State) setReplicas(at replicaAt, replicas []Replica) {
	tablet := *at.tablet
	tablet.Replicas = replicas
	part := *at.partition
	part.Tablets = slices.Clone(part.Tablets)
	part.Tablets[slices.Index(part.Tablets, at.tablet)] = &tablet
	table := *at.table
	table.replacePartition(&part)
	table.ModIndex = s.index
	s.catalogIndex = s.index
	s.putKept(&table)
}

// AddReplica gives a tablet one more replica on a BE that has none of it.
// It is Cloning until ReplicaRepaired says that it has every committed version, and
// there is no AwaitedLoad.
// Result.ID is the replica's id.
type AddReplica struct {
	RequestID [16]byte
	TabletID  int64
	BackendID int64
}

func (c *AddReplica) apply(s *State) (Result, error) {
	at, ok := s.tabletAt(c.TabletID)
	if !ok || at.recycled && !s.has(ruleTendsRecycled) {
		return Result{}, doriserr.New(doriserr.Conflict, "tablet %d does not exist", c.TabletID)
	}
	if b, err := s.backend(c.BackendID); err != nil {
		return Result{}, err
	} else if b.Decommissioned {
		return Result{}, doriserr.New(doriserr.Conflict, "backend %d is being decommissioned", b.ID)
	}
	if at.tablet.On(c.BackendID) >= 0 {
		return Result{}, doriserr.New(doriserr.Conflict, "tablet %d has a replica on backend %d", c.TabletID, c.BackendID)
	}
	s.book.AddReplica(at.partition.ID, c.TabletID, c.BackendID)
	r := Replica{ID: s.newID(), BackendID: c.BackendID, Cloning: s.beginsCloning(at, c.BackendID)}
	if r.Cloning && s.has(ruleMovesAwaitLoads) {
		s.book.DiscardUnnamed(s.places[at.partition.ID].tableID)
		r.Since = s.NextTxnID()
	}
	s.setReplicas(at, append(slices.Clone(at.tablet.Replicas), r))
	return Result{ID: r.ID}, nil
}

// beginsCloning reports whether a tablet's new replica on a BE is Cloning. That of
// an empty tablet is as well, although it lacks nothing: the BE may have had an
// earlier replica, of which a write that is still under way makes it unsure what
// it has, and only a clone makes it sure. But the last replica of an empty tablet
// has no other to be cloned from.
func (s *State) beginsCloning(at replicaAt, backendID int64) bool {
	return !s.book.Empty(at.partition.ID) ||
		slices.ContainsFunc(at.tablet.Replicas, func(r Replica) bool { return r.BackendID != backendID && !r.Cloning })
}

// AwaitedLoad is an undecided transaction that keeps a replica Cloning, or nil: it does not write
// to the replica, and would lose its majority once that counts and another one is dropped.
//
// Groups with a WAL are written again if that happens. Nothing is awaited by the replacement of
// a dead backend's replica, which has no part in those majorities, or if no other replica can serve.
func (s *State) AwaitedLoad(partitionID, tabletID int64, r Replica) *txn.Txn {
	place := s.places[partitionID]
	if r.Since == 0 || place == nil {
		return nil
	}
	dead, leaving, serves := false, false, false
	for _, id := range place.holders[tabletID] {
		b := s.backends[id]
		alive := b != nil && b.Alive
		dead, leaving = dead || !alive, leaving || alive && b.Decommissioned
		serves = serves || alive && s.FirstMissing(partitionID, tabletID, id) == 0
	}
	if dead && !leaving || !serves {
		return nil
	}
	for _, t := range s.book.Undecided() {
		switch {
		case t.State == txn.Precommitted:
			if !t.Holds(partitionID, tabletID, r.BackendID) {
				return t
			}
		case t.ID < r.Since && !t.HasWAL():
			if slices.ContainsFunc(t.Tables(), func(u txn.Use) bool { return u.TableID == place.tableID }) {
				return t
			}
		}
	}
	return nil
}

// promote ends a replica's time as Cloning.
func (s *State) promote(at replicaAt, wallMs int64) {
	replicas := slices.Clone(at.tablet.Replicas)
	for i := range replicas {
		if replicas[i].ID == at.replica.ID {
			replicas[i].Cloning, replicas[i].Cloned, replicas[i].Since = false, s.has(ruleMarksCloned), 0
		}
	}
	s.setReplicas(at, replicas)
	s.book.Recheck(at.partition.ID, wallMs, placement{s})
}

// DropReplica takes a replica out of its tablet. It is refused (Blocked) unless
// a majority of those that stay holds every committed version, and what is
// PRECOMMITTED; one that is Cloning may go unless it is the last.
type DropReplica struct {
	TabletID  int64
	ReplicaID int64
	WallMs    int64
}

func (c *DropReplica) apply(s *State) (Result, error) {
	at, ok := s.tabletAt(c.TabletID)
	i := -1
	if ok {
		i = slices.IndexFunc(at.tablet.Replicas, func(r Replica) bool { return r.ID == c.ReplicaID })
	}
	if i < 0 {
		return Result{}, nil // a repeat
	}
	if len(at.tablet.Replicas) == 1 {
		return Result{}, doriserr.New(doriserr.Blocked, "replica %d is the last one of tablet %d", c.ReplicaID, c.TabletID)
	}
	backend := at.tablet.Replicas[i].BackendID
	if err := s.book.CheckDrop(at.partition.ID, c.TabletID, backend, placement{s}); err != nil {
		return Result{}, err
	}
	s.setReplicas(at, slices.Delete(slices.Clone(at.tablet.Replicas), i, i+1))
	last := len(s.tabletsOn(at.partition.ID, backend)) == 0
	s.book.DropReplica(at.partition.ID, c.TabletID, backend, last, c.WallMs, placement{s})
	return Result{ID: c.ReplicaID}, nil
}

// replaceReplicas puts new replicas, which lack everything, in the place of a
// BE's replicas that are not among those that it still has: it lost a storage
// root. Whether a version is VISIBLE now is looked at when all are replaced: until then those that
// are left count for what is lost.
func (s *State) replaceReplicas(backendID int64, left []int64, wallMs int64) {
	var changed []int64
	for _, id := range s.tabletsOf(backendID) { // ids are given in this order on every FE
		at, ok := s.replicaOf(id, backendID)
		if !ok || slices.Contains(left, at.replica.ID) {
			continue
		}
		replicas := slices.Clone(at.tablet.Replicas)
		i := slices.Index(replicas, at.replica)
		replicas[i].ID, replicas[i].Cloned = s.newID(), false
		if !s.keepsPart(at.partition, backendID, left) {
			s.book.ForgetDurable(at.partition.ID, backendID)
		}
		s.book.AddReplica(at.partition.ID, id, backendID)
		replicas[i].Cloning = s.beginsCloning(at, backendID)
		if !replicas[i].Cloning {
			replicas[i].Since = 0
		}
		s.setReplicas(at, replicas)
		changed = append(changed, at.partition.ID)
	}
	for _, id := range changed {
		s.book.Recheck(id, wallMs, placement{s})
	}
}

// takeBack notes that a BE came back with an older copy of its storage, in which
// partitions are published through the given versions.
func (s *State) takeBack(backendID int64, durable []DurableVersion) {
	through := map[int64]int64{}
	for _, v := range durable {
		through[v.PartitionID] = v.Version
	}
	for _, id := range s.tabletsOf(backendID) {
		if at, ok := s.replicaOf(id, backendID); ok {
			s.book.TakeBack(at.partition.ID, id, backendID, max(through[at.partition.ID], txn.FirstVersion))
		}
	}
}

// StoredOn returns what a BE is known to have made durable: the versions that it has reported, by partition,
// and the ids of its cloned replicas, by tablet. It leaves out the partitions that wait to be reconciled,
// about which the BE may know better.
func (s *State) StoredOn(backendID int64) (versions, cloned map[int64]int64) {
	versions, cloned = map[int64]int64{}, map[int64]int64{}
	for id, place := range s.allPlaces() {
		version, trusted := s.book.Reported(id, backendID)
		if !trusted {
			continue
		}
		if version > txn.FirstVersion {
			versions[id] = version
		}
		for t, r := range place.of.ReplicasOn(backendID) {
			if r.Cloned && s.FirstMissing(id, t.ID, backendID) == 0 {
				cloned[t.ID] = r.ID
			}
		}
	}
	return versions, cloned
}

// tabletsOf are all tablets that have a replica on a BE, by id.
func (s *State) tabletsOf(backendID int64) []int64 {
	var out []int64
	for id := range s.allPlaces() {
		out = append(out, s.tabletsOn(id, backendID)...)
	}
	slices.Sort(out)
	return out
}

// keepsPart reports whether a BE that lost a storage root still has another replica
// of a partition. Then what it reported durable holds: each of its roots has
// published that. To forget it would let go of the publish log, which the replica
// that it has may be the last one to need.
func (s *State) keepsPart(p *Partition, backendID int64, left []int64) bool {
	return slices.ContainsFunc(p.Tablets, func(t *Tablet) bool {
		return slices.ContainsFunc(t.Replicas, func(r Replica) bool { return r.BackendID == backendID && slices.Contains(left, r.ID) })
	})
}

// HasReplica reports whether a tablet of a partition has a replica on a BE.
func (s *State) HasReplica(partitionID, tabletID, backendID int64) bool {
	p := s.places[partitionID]
	return p != nil && p.ids[tabletBackend{tabletID, backendID}] != 0
}

// ReplicaOn returns the id of a tablet's replica on a BE, 0 if there is none, and whether the replica is Cloning.
func (s *State) ReplicaOn(partitionID, tabletID, backendID int64) (id int64, cloning bool) {
	p := s.places[partitionID]
	if p == nil {
		return 0, false
	}
	return p.ids[tabletBackend{tabletID, backendID}], slices.Contains(p.cloning[tabletID], backendID)
}

// TabletBackends are the BEs whose replicas count for a tablet's majority. The caller must not change the slice.
func (s *State) TabletBackends(partitionID, tabletID int64) []int64 {
	holders, _ := placement{s}.Holders(partitionID, tabletID)
	return holders
}

// tabletsOn are the tablets of a partition that have a replica on a BE.
func (s *State) tabletsOn(partitionID, backendID int64) []int64 {
	p := s.places[partitionID]
	if p == nil {
		return nil
	}
	var out []int64
	for _, of := range []map[int64][]int64{p.holders, p.cloning} {
		for tablet, backends := range of {
			if slices.Contains(backends, backendID) {
				out = append(out, tablet)
			}
		}
	}
	slices.Sort(out)
	return out
}

// Copiers are the live backends from which a tablet can be copied as of a version, in the
// order of its replicas.
func (s *State) Copiers(partitionID, tabletID, version int64) (backends []*Backend) {
	for _, id := range s.TabletBackends(partitionID, tabletID) {
		if be := s.backends[id]; be != nil && be.Alive && s.GapFree(partitionID, tabletID, id) >= version {
			backends = append(backends, be)
		}
	}
	return backends
}

// Replaceable are the tablets of a BE, also in the recycle bin, that are complete on another live BE. They are sorted.
func (s *State) Replaceable(backendID int64) (tabletIDs []int64) {
	for id, place := range s.allPlaces() {
		for tablet, holders := range place.holders {
			if _, here := place.ids[tabletBackend{tablet, backendID}]; here && slices.ContainsFunc(holders, func(h int64) bool {
				return h != backendID && s.IsAlive(h) && s.FirstMissing(id, tablet, h) == 0
			}) {
				tabletIDs = append(tabletIDs, tablet)
			}
		}
	}
	slices.Sort(tabletIDs)
	return tabletIDs
}

// ReportDurable takes a BE's word through which versions it holds partitions
// durably.
type ReportDurable struct {
	BackendID int64
	BootEpoch uint64
	Versions  []DurableVersion
	// Counted is the number to which the BE's directories have counted its boot epoch
	// on, 0 if they have not: older ones are an older copy.
	Counted uint64
}

// DurableVersion is a partition's durable version on a BE.
type DurableVersion struct {
	PartitionID int64
	Version     int64
}

func (c *ReportDurable) apply(s *State) (Result, error) {
	if err := s.checkBoot(c.BackendID, c.BootEpoch); err != nil {
		return Result{}, err
	}
	for _, v := range c.Versions {
		s.book.ReportDurable(c.BackendID, v.PartitionID, v.Version, placement{s})
	}
	s.used(c.BackendID, c.Counted)
	return Result{}, nil
}

// ReportReplica records a replica event.
type ReportReplica struct {
	Event     ReplicaEvent
	TabletID  int64
	BackendID int64
	BootEpoch uint64
	// TxnID and RowsetID belong to ReplicaWritten, Version to the others.
	TxnID    int64
	RowsetID [16]byte
	Version  int64
	// ReplicaID is the replica's, so that what is said of one that was replaced
	// counts for nothing; 0 means the present one.
	ReplicaID int64
	WallMs    int64
}

// ReplicaEvent is what became known of a replica.
type ReplicaEvent uint8

// The replica events.
const (
	// ReplicaWritten is a write that ended after its commit.
	ReplicaWritten ReplicaEvent = 1
	// ReplicaMissing is a version that the replica lacks.
	ReplicaMissing ReplicaEvent = 2
	// ReplicaRepaired is a clone through a version.
	ReplicaRepaired ReplicaEvent = 3
)

func (c *ReportReplica) apply(s *State) (Result, error) {
	if err := s.checkBoot(c.BackendID, c.BootEpoch); err != nil {
		return Result{}, err
	}
	at, ok := s.replicaOf(c.TabletID, c.BackendID)
	if !ok || c.ReplicaID != 0 && at.replica.ID != c.ReplicaID {
		return Result{}, doriserr.New(doriserr.Conflict, "backend %d has no such replica of tablet %d", c.BackendID, c.TabletID)
	}
	partition := at.partition.ID
	switch c.Event {
	case ReplicaWritten:
		if at.replica.Cloning {
			return Result{ID: at.replica.ID}, nil // a clone tells what it has
		}
		return Result{}, s.book.ReportWritten(c.TxnID, partition, c.TabletID, c.BackendID, c.RowsetID, c.WallMs, placement{s})
	case ReplicaMissing:
		s.book.ReportMissing(partition, c.TabletID, c.BackendID, c.Version)
	case ReplicaRepaired:
		s.book.ReportRepaired(partition, c.TabletID, c.BackendID, c.Version, c.WallMs, placement{s})
		if at.replica.Cloning && s.FirstMissing(partition, c.TabletID, c.BackendID) == 0 && s.AwaitedLoad(partition, c.TabletID, at.replica) == nil {
			s.promote(at, c.WallMs)
		}
	}
	return Result{ID: at.replica.ID}, nil
}

// ReconcilePartition says what replicas have of a partition whose metadata went back. The
// first one decides what counts of it: the versions through one, and the transactions that
// they published since. The second one has the replicas with all of that in Complete, so that
// the partition takes rows again (txn.Book.Reconcile).
type ReconcilePartition struct {
	PartitionID int64
	Through     int64
	Decided     []int64
	// Groups are the groups among them (State.FoundGroup); 0 says that there may be others.
	Groups []uint64
	// Forget is the highest PartitionCommit.Forget among them.
	Forget   int64
	Complete []CompleteTablet `wire:"Whole"`
	WallMs   int64
}

// CompleteTablet names the backends whose replicas of a tablet have all of it.
type CompleteTablet struct {
	TabletID int64
	Backends []int64
}

func (c *ReconcilePartition) apply(s *State) (Result, error) {
	if c.Through > 0 && s.book.DecideThrough(c.PartitionID, c.Through) {
		s.book.Decided(c.Decided, c.WallMs)
		s.book.ForgetDeletes(c.PartitionID, c.Forget)
		if p := s.places[c.PartitionID]; p != nil && len(c.Groups) > 0 {
			s.found[p.tableID] = append(s.found[p.tableID], c.Groups...)
		}
	}
	if len(c.Complete) == 0 {
		return Result{}, nil
	}
	p := s.places[c.PartitionID]
	if p == nil {
		return Result{}, nil // dropped meanwhile
	}
	complete := map[int64][]int64{}
	for _, w := range c.Complete {
		complete[w.TabletID] = w.Backends
	}
	for tablet := range p.holders {
		if len(complete[tablet]) == 0 {
			return Result{}, doriserr.New(doriserr.Conflict, "no replica of tablet %d has all of it", tablet)
		}
	}
	s.book.Reconcile(c.PartitionID, complete, placement{s})
	s.catalogIndex = s.index // backends have to hear of it
	return Result{}, nil
}
