package meta

import (
	"cmp"
	"maps"
	"slices"

	"dorisgo/meta/txn"
)

// State is everything that the cluster agrees on. Build one with New or
// Restore; change it with Apply alone.
type State struct {
	// BookReader is that of book.
	*txn.BookReader

	index        uint64
	catalogIndex uint64
	clusterID    string
	metaEpoch    uint64
	featureLevel uint32
	// nextID is the next id of a database, table, partition, tablet, replica
	// or backend.
	nextID int64
	leaps  []leap
	// found are, by table, groups that the metadata had forgotten when they went back and
	// replicas had published; 0 says that there may be others.
	found map[int64][]uint64
	// recycledDBs are in the order of their drops.
	recycledDBs []*RecycledDatabase
	// overwritten are the tables, live or in the recycle bin, that have Overwrites.
	overwritten map[int64]bool

	dbs      map[int64]*Database
	dbNames  map[string]int64
	tables   map[int64]*Table
	names    map[tableName]int64
	views    map[tableName]*Table
	recycled map[int64]*RecycledTable
	places   map[int64]*partitionPlace
	// tablets has the partition of each tablet in places. It is nil in a copy.
	tablets   map[int64]int64
	backends  map[int64]*Backend
	frontends map[string]*Frontend
	users     map[string]*User
	roles     map[string]*Role
	vars      map[string]string
	config    map[string]string
	limits    txn.Limits
	answers   answers
	requests  map[string]*requests // by FE
	book      *txn.Book

	repositories map[string]*Repository
	backupJobs   map[int64]*BackupJob
	routineLoads map[int64]*RoutineLoad
	locks        NamedLocks
	resources    map[string]*Resource
	policies     map[string]*StoragePolicy
	// droppedResources are by location, and have no Properties.
	droppedResources map[string]*Resource
	// erasures has, by resource, the partitions that the running command has erased.
	erasures map[string][]int64
	// chunks are by table. They are nil in a copy.
	chunks map[int64]tableChunks
}

type tableName struct {
	dbID int64
	name string
}

// partitionPlace is where a partition's tablets are; it is derived from the
// tables, live and recycled.
type partitionPlace struct {
	tableID int64
	of      *Partition
	// holders are the backends of each tablet, cloning those of its replicas
	// that are Cloning.
	holders, cloning map[int64][]int64
	// ids are the replicas.
	ids map[tabletBackend]int64
}

type tabletBackend struct{ tablet, backend int64 }

// firstID is the first id that Apply gives; the ids below are Doris' own.
const firstID = 10001

// New is the State of a cluster in which nothing happened.
func New() *State {
	s := &State{
		overwritten: map[int64]bool{}, featureLevel: 1, nextID: firstID, repositories: map[string]*Repository{}, backupJobs: map[int64]*BackupJob{},
		dbs: map[int64]*Database{}, dbNames: map[string]int64{}, tables: map[int64]*Table{}, names: map[tableName]int64{},
		recycled: map[int64]*RecycledTable{}, places: map[int64]*partitionPlace{}, backends: map[int64]*Backend{},
		frontends: map[string]*Frontend{}, users: map[string]*User{}, roles: systemRoles(), vars: map[string]string{}, config: map[string]string{},
		views: map[tableName]*Table{}, found: map[int64][]uint64{}, answers: newAnswers(), requests: map[string]*requests{},
		routineLoads: map[int64]*RoutineLoad{}, resources: map[string]*Resource{}, policies: map[string]*StoragePolicy{},
		droppedResources: map[string]*Resource{}, erasures: map[string][]int64{}, tablets: map[int64]int64{}, chunks: map[int64]tableChunks{},
	}
	s.setBook(txn.NewBook())
	s.readLimits()
	return s
}

func (s *State) setBook(b *txn.Book) { s.book, s.BookReader = b, &b.BookReader }

// Index is the raft index of the last command applied.
func (s *State) Index() uint64 { return s.index }

// CatalogIndex is the index of the last command that changed something other
// than transactions and the clock: whoever keeps a copy of the catalog
// compares it.
func (s *State) CatalogIndex() uint64 { return s.catalogIndex }

// ClusterID is the cluster's identity, empty before InitCluster.
func (s *State) ClusterID() string { return s.clusterID }

// MetaEpoch is raised by restore and forced recovery of metadata.
func (s *State) MetaEpoch() uint64 { return s.metaEpoch }

// FeatureLevel is the newest level of commands that may be proposed.
func (s *State) FeatureLevel() uint32 { return s.featureLevel }

// Database is a database by id, nil if there is none.
func (s *State) Database(id int64) *Database { return s.dbs[id] }

// DatabaseByName is a database by name, nil if there is none.
func (s *State) DatabaseByName(name string) *Database { return s.dbs[s.dbNames[name]] }

// Databases are all databases, by name.
func (s *State) Databases() []*Database {
	return sortedBy(maps.Values(s.dbs), func(d *Database) string { return d.Name })
}

// Table is a table by id, nil if there is none or it was dropped.
func (s *State) Table(id int64) *Table { return s.tables[id] }

// TableByName is a table by name, nil if there is none.
func (s *State) TableByName(dbID int64, name string) *Table {
	return s.tables[s.names[tableName{dbID, name}]]
}

// Tables are the tables of a database (0: of all), by name then id.
func (s *State) Tables(dbID int64) []*Table {
	var out []*Table
	for _, t := range s.tables {
		if dbID == 0 || t.DBID == dbID {
			out = append(out, t)
		}
	}
	slices.SortFunc(out, byNameThenID)
	return out
}

func byNameThenID(a, b *Table) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
}

// Recycled is a dropped table by id, nil if there is none or nothing names it
// any more.
func (s *State) Recycled(id int64) *RecycledTable { return s.recycled[id] }

// RecycledTables are the dropped tables, by id.
func (s *State) RecycledTables() []*RecycledTable {
	return sortedBy(maps.Values(s.recycled), func(r *RecycledTable) int64 { return r.Table.ID })
}

// KeptTables are all that have tablets, also those in the recycle bin, in no order.
func (s *State) KeptTables() []*Table {
	all := slices.AppendSeq(make([]*Table, 0, len(s.tables)+len(s.recycled)), maps.Values(s.tables))
	for _, r := range s.recycled {
		if !r.Erased {
			all = append(all, r.Table)
		}
	}
	return all
}

// Partition is a partition, live or recycled; nil if it is gone for good.
func (s *State) Partition(id int64) *Partition {
	if p := s.places[id]; p != nil {
		return p.of
	}
	return nil
}

// PartitionTable is the table, live or recycled, of a partition; nil if the
// partition is gone for good.
func (s *State) PartitionTable(partitionID int64) *Table {
	p := s.places[partitionID]
	if p == nil {
		return nil
	}
	if t := s.tables[p.tableID]; t != nil {
		return t
	}
	return s.recycled[p.tableID].Table
}

// Erased reports whether a partition's id was given out and the partition is gone
// for good: ids are never used again. It does not know of ids that metadata may have
// forgotten which went back.
func (s *State) Erased(partitionID int64) bool {
	return s.givenOut(partitionID) && s.places[partitionID] == nil && !s.staged(partitionID)
}

// TableErased is Erased for a table.
func (s *State) TableErased(id int64) bool {
	return s.givenOut(id) && s.tables[id] == nil && s.recycled[id] == nil
}

func (s *State) givenOut(id int64) bool {
	return id >= firstID && id < s.nextID && !s.ForgottenID(id)
}

// ReplicaID is the replica of a tablet on a BE, 0 if there is none.
func (s *State) ReplicaID(tabletID, backendID int64) int64 {
	at, _ := s.replicaOf(tabletID, backendID)
	return at.replica.ID
}

// ReplicaGone reports whether a replica's id was given out and its tablet, which
// is there, has no such replica any more. Like Erased it does not know what metadata
// may have forgotten.
func (s *State) ReplicaGone(partitionID, tabletID, replicaID int64) bool {
	p := s.Partition(partitionID)
	if !s.givenOut(replicaID) || p == nil {
		return false
	}
	tablet := firstWhere(p.Tablets, func(t *Tablet) bool { return t.ID == tabletID })
	return tablet != nil && !slices.ContainsFunc(tablet.Replicas, func(r Replica) bool { return r.ID == replicaID })
}

// Backend is a BE by id, nil if there is none.
func (s *State) Backend(id int64) *Backend { return s.backends[id] }

// BackendByUUID is a BE by the identity on its disks, nil if there is none. It
// walks all BEs.
func (s *State) BackendByUUID(uuid string) *Backend {
	for _, b := range s.backends {
		if b.UUID == uuid {
			return b
		}
	}
	return nil
}

// Backends are all BEs, by id.
func (s *State) Backends() []*Backend {
	return sortedBy(maps.Values(s.backends), func(b *Backend) int64 { return b.ID })
}

// IsAlive reports whether a BE exists and does not count as dead. To choose one for some work, ask router.Health.
func (s *State) IsAlive(backendID int64) bool {
	b := s.backends[backendID]
	return b != nil && b.Alive
}

// LiveBackends are those that do not count as dead, by id.
func (s *State) LiveBackends() []*Backend {
	return slices.DeleteFunc(s.Backends(), func(b *Backend) bool { return !b.Alive })
}

// Frontend is an FE by raft server id, nil if there is none.
func (s *State) Frontend(id string) *Frontend {
	if f := s.frontends[id]; f != nil && !f.Dropped {
		return f
	}
	return nil
}

// FrontendDropped reports whether the FE with a raft server id was dropped.
func (s *State) FrontendDropped(id string) bool {
	return s.frontends[id] != nil && s.frontends[id].Dropped
}

// Frontends are all FEs, by id, also those that are only expected.
func (s *State) Frontends() []*Frontend {
	all := sortedBy(maps.Values(s.frontends), func(f *Frontend) string { return f.ID })
	return slices.DeleteFunc(all, func(f *Frontend) bool { return f.Dropped })
}

// User is an account, nil if there is none.
func (s *State) User(name string) *User { return s.users[name] }

// Users are all accounts, by name.
func (s *State) Users() []*User {
	return sortedBy(maps.Values(s.users), func(u *User) string { return u.Name })
}

// Role is a role, nil if there is none.
func (s *State) Role(name string) *Role { return s.roles[name] }

// Roles are all roles, by name.
func (s *State) Roles() []*Role {
	return sortedBy(maps.Values(s.roles), func(r *Role) string { return r.Name })
}

// GlobalVars are the variables that SET GLOBAL changed. The map is replaced by
// changes and must not be written to.
func (s *State) GlobalVars() map[string]string { return s.vars }

// Config are the cluster-wide configuration keys that were changed. The map is
// replaced by changes and must not be written to.
func (s *State) Config() map[string]string { return s.config }

// Limits are the limits that the transaction rules use now.
func (s *State) Limits() txn.Limits { return s.limits }

// PartitionVersion are a partition's versions; ok is false if it is unknown.
func (s *State) PartitionVersion(partitionID int64) (v PartitionVersion, ok bool) {
	v.Visible, v.Committed, v.VisibleTimeMs, ok = s.book.Versions(partitionID)
	return v, ok
}
