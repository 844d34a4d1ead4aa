package meta

import (
	"cmp"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// CreateTable makes a table in a database. The ids in Table are ignored: Apply
// gives them. Placement is in Table.Partitions: each tablet's replicas name
// their backends. Result.ID is the table's id.
type CreateTable struct {
	RequestID   [16]byte
	DB          string
	Table       *Table
	IfNotExists bool
	WallMs      int64
}

func (c *CreateTable) apply(s *State) (Result, error) {
	d, err := s.database(c.DB)
	if err != nil {
		return Result{}, err
	}
	if c.Table == nil {
		return Result{}, doriserr.New(doriserr.Internal, "create_table without a table")
	}
	if t := s.Relation(d.ID, c.Table.Name); t != nil {
		if c.IfNotExists {
			return Result{ID: t.ID, Existed: true}, nil
		}
		return Result{ID: t.ID}, doriserr.New(doriserr.TableExists, "Table '%s' already exists", t.Name)
	}
	if err := s.checkTable(c.Table); err != nil {
		return Result{}, err
	}
	t := *c.Table
	t.ID, t.DBID, t.RejectedID, t.Emptied, t.Temporary, t.Overwrites = 0, d.ID, 0, 0, nil, nil
	if err := cmp.Or(s.checkColocation(&t), s.checkReplicaQuota(d.ID, s.replicasOf(&t))); err != nil {
		return Result{}, err
	}
	t.ID, t.Epoch, t.ModIndex, t.CreatedMs = s.newID(), 1, s.index, c.WallMs
	t.Columns, t.Rewrite, t.Rewritten, t.Views = slices.Clone(t.Columns), nil, 0, nil
	if t.NextColumnID == 0 {
		for i := range t.Columns {
			t.Columns[i].UniqueID = int32(i) + 1
		}
		t.NextColumnID = int32(len(t.Columns)) + 1
	}
	t.Partitions = s.newPartitions(c.Table.Partitions, t.Epoch)
	s.tendRejected(&t)
	s.putTable(&t)
	s.names[tableName{d.ID, t.Name}] = t.ID
	return Result{ID: t.ID, Epoch: t.Epoch}, nil
}

// checkTable refuses a table whose placement does not fit the present backends.
func (s *State) checkTable(t *Table) error {
	if len(t.Columns) == 0 {
		return doriserr.New(doriserr.Analysis, "table should contain at least one column")
	}
	if t.Name == "" || len(t.Partitions) == 0 && !t.Partitioned() {
		return doriserr.New(doriserr.Internal, "a table needs a name and a partition")
	}
	for _, i := range slices.Concat(t.DistCols, t.Partitioning.Columns) {
		if i < 0 || i >= len(t.Columns) {
			return doriserr.New(doriserr.Internal, "partition or distribution column %d is outside the table's %d columns", i, len(t.Columns))
		}
	}
	return cmp.Or(s.checkPolicy("", t.Props.StoragePolicy), s.checkPlaced(t, t.Partitions))
}

// checkPlaced is checkTable for some new partitions.
func (s *State) checkPlaced(t *Table, parts []*Partition) error {
	for _, p := range parts {
		if err := s.checkPolicy("", p.StoragePolicy); err != nil {
			return err
		}
		if len(p.Tablets) != t.Buckets && !t.Partitioned() || len(p.Tablets) == 0 {
			return doriserr.New(doriserr.Internal, "partition %s has %d tablets for %d buckets", p.Name, len(p.Tablets), t.Buckets)
		}
		for _, tablet := range p.Tablets {
			if len(tablet.Replicas) == 0 || len(tablet.Replicas) != int(t.Props.ReplicationNum) {
				return doriserr.New(doriserr.Internal, "a tablet has %d replicas for replication_num %d", len(tablet.Replicas), t.Props.ReplicationNum)
			}
			for i, r := range tablet.Replicas {
				if s.backends[r.BackendID] == nil {
					return doriserr.New(doriserr.NoBackend, "Backend [%d] does not exist", r.BackendID)
				}
				if slices.ContainsFunc(tablet.Replicas[:i], func(o Replica) bool { return o.BackendID == r.BackendID }) {
					return doriserr.New(doriserr.Internal, "a tablet has two replicas on backend %d", r.BackendID)
				}
			}
		}
	}
	return nil
}

// newPartitions are empty partitions like old, with new ids at every level.
func (s *State) newPartitions(old []*Partition, epoch uint64) []*Partition {
	out := make([]*Partition, len(old))
	for i, o := range old {
		p := &Partition{ID: s.newID(), Name: o.Name, Bounds: o.Bounds, StoragePolicy: o.StoragePolicy, Epoch: epoch, Tablets: make([]*Tablet, len(o.Tablets))}
		for j, ot := range o.Tablets {
			t := &Tablet{ID: s.newID(), Bucket: j, Replicas: make([]Replica, len(ot.Replicas))}
			for k, r := range ot.Replicas {
				t.Replicas[k] = Replica{ID: s.newID(), BackendID: r.BackendID}
			}
			p.Tablets[j] = t
		}
		out[i] = p
		s.book.AddPartition(p.ID, holdersOf(p))
	}
	return out
}

// putTable puts a table object into the State.
func (s *State) putTable(t *Table) {
	s.noteLostPartitions(t)
	s.tables[t.ID] = t
	s.place(t)
}

// putKept is putTable for a table that may be in the recycle bin.
func (s *State) putKept(t *Table) {
	if s.recycled[t.ID] == nil {
		s.putTable(t)
		return
	}
	s.noteLostPartitions(t)
	edit(s.recycled, t.ID).Table = t
	s.place(t)
}

// DropTable moves a table to the recycle bin, or erases it if Force is set.
type DropTable struct {
	RequestID [16]byte
	DB        string
	Name      string
	IfExists  bool
	Force     bool
	WallMs    int64
	// TableID, unless 0, spares another table that has taken the name.
	TableID int64
}

func (c *DropTable) apply(s *State) (Result, error) {
	d, err := s.database(c.DB)
	if err != nil {
		return Result{}, err
	}
	t := s.Relation(d.ID, c.Name)
	if t != nil && c.TableID != 0 && t.ID != c.TableID {
		t = nil
	}
	// MySQL's dumps clear a view's name with DROP TABLE IF EXISTS, then DROP VIEW IF EXISTS.
	if c.IfExists && (t == nil || t.View != nil) {
		return Result{}, nil
	}
	if t == nil {
		return Result{}, doriserr.New(doriserr.UnknownTable, "Unknown table '%s'", c.Name)
	}
	if t.IsHistory {
		return Result{}, t.CheckNotHistory()
	}
	if t.View != nil {
		return Result{}, doriserr.New(doriserr.WrongObject, "'%s.%s' is not TABLE: use DROP VIEW", d.Name, t.Name)
	}
	s.recycleWithHidden(t, d.Name, c.Force, c.WallMs)
	return Result{ID: t.ID}, nil
}

func (s *State) recycleWithHidden(t *Table, dbName string, force bool, wallMs int64) {
	s.recycle(t, dbName, force, wallMs)
	for _, id := range t.hiddenIDs() {
		if r := s.tables[id]; r != nil {
			s.recycle(r, dbName, force, wallMs)
		}
	}
}

// recycle takes a table out of its database. Its partitions live on until it
// is erased, so that committed versions are still published and RECOVER finds
// them.
func (s *State) recycle(t *Table, dbName string, force bool, wallMs int64) {
	if t.Rewrite != nil {
		t = new(*t)
		s.endRewrite(t, "the table was dropped", wallMs)
	}
	s.cancelRoutineLoads(t.ID, wallMs)
	delete(s.tables, t.ID)
	delete(s.names, tableName{t.DBID, t.Name})
	r := &RecycledTable{Table: t, DatabaseName: dbName, DroppedMs: wallMs, DroppedFSM: s.Clock()}
	s.recycled[t.ID] = r
	if force {
		s.erase(r, wallMs)
	}
}

// erase gives up a dropped table's rows for good and leaves its tombstone.
func (s *State) erase(r *RecycledTable, wallMs int64) {
	if s.has(ruleLosesDroppedGroups) { // what was lost with a dropped BE would be gone now anyway
		s.book.ReleaseDropped(r.Table.ID, wallMs, func(id int64) bool { return s.backends[id] == nil })
	}
	for _, p := range r.Table.AllPartitions() {
		s.erasePartition(p.ID, wallMs)
	}
	delete(s.overwritten, r.Table.ID)
	delete(s.chunks, r.Table.ID)
	edit(s.recycled, r.Table.ID).Erased = true
}

// sweepRecycled erases dropped tables whose time is over and removes the
// tombstones that no group record names. It reports whether anything changed.
func (s *State) sweepRecycled(wallMs int64) bool {
	keep := s.trashMs()
	s.recycledDBs = slices.DeleteFunc(s.recycledDBs, func(d *RecycledDatabase) bool { return s.Clock()-d.DroppedFSM >= keep })
	changed := false
	for _, r := range s.RecycledTables() {
		switch {
		case !r.Erased && s.Clock()-r.DroppedFSM >= keep:
			s.erase(r, wallMs)
			changed = true
		case r.Erased && len(s.TableGroups(r.Table.ID)) == 0:
			delete(s.recycled, r.Table.ID)
			changed = true
		}
	}
	return changed
}

// RecoverTable brings the most recently dropped table of a name back.
type RecoverTable struct {
	RequestID [16]byte
	DB        string
	Name      string
	// ID, unless 0, chooses among those of the name. As, unless empty, renames it.
	ID int64
	As string
}

func (c *RecoverTable) apply(s *State) (Result, error) {
	d, err := s.database(c.DB)
	if err != nil {
		return Result{}, err
	}
	name := cmp.Or(c.As, c.Name)
	if s.Relation(d.ID, name) != nil {
		return Result{}, doriserr.New(doriserr.TableExists, "Table '%s' already exists: recover it AS another name", name)
	}
	var found *RecycledTable
	for _, r := range s.RecycledTables() {
		if !r.Erased && !r.Table.IsHistory && r.Table.DBID == d.ID && r.Table.Name == c.Name && (c.ID == 0 || r.Table.ID == c.ID) && (found == nil || r.DroppedFSM >= found.DroppedFSM) {
			found = r
		}
	}
	if found == nil {
		return Result{}, doriserr.New(doriserr.UnknownTable, "Unknown table '%s': see SHOW CATALOG RECYCLE BIN", c.Name)
	}
	if err := cmp.Or(s.checkColocation(found.Table), s.checkReplicaQuota(d.ID, s.replicasWithHidden(found.Table))); err != nil {
		return Result{}, err
	}
	delete(s.recycled, found.Table.ID)
	s.putAs(s.withFreeViewNames(found.Table, []*Table{{Name: name}}), name)
	return Result{ID: found.Table.ID}, nil
}

// liveTable is a table by id, or the error that it does not exist.
func (s *State) liveTable(id int64) (*Table, error) {
	if t := s.tables[id]; t != nil {
		return t, nil
	}
	return nil, doriserr.New(doriserr.UnknownTable, "table %d does not exist", id)
}

// AlterTableProps replaces a table's properties. ExpectModIndex is the
// Table.ModIndex that the change was decided on, 0 for any.
type AlterTableProps struct {
	RequestID      [16]byte
	TableID        int64
	Props          Properties
	ExpectModIndex uint64
}

// apply changes a table's properties. Its tablets keep the replicas
// that they have: a new replication_num is what they are brought to.
func (c *AlterTableProps) apply(s *State) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	if c.ExpectModIndex != 0 && c.ExpectModIndex != t.ModIndex {
		return Result{}, doriserr.New(doriserr.Conflict, "Table '%s' has changed in the meantime, try again", t.Name)
	}
	if err := cmp.Or(t.checkNoRewrite(), s.checkPolicy(t.Props.StoragePolicy, c.Props.StoragePolicy)); err != nil {
		return Result{}, err
	}
	next := *t
	next.Props, next.ModIndex = c.Props, s.index
	if c.Props.StoragePolicy != t.Props.StoragePolicy {
		if err := s.givePolicy(t, &next, nil, c.Props.StoragePolicy); err != nil {
			return Result{}, err
		}
	}
	if next.Props.Dynamic != t.Props.Dynamic {
		next.Partitions = each(next.Partitions, released)
	}
	// Who lowers the bound asks for an erasure. Raising it must not cause one.
	if c.Props.Dynamic.RetentionBytes < t.Props.Dynamic.RetentionBytes {
		next.Partitions = each(next.Partitions, unexempt)
	}
	if next.Props.ReplicationNum < 1 {
		next.Props.ReplicationNum = t.Props.ReplicationNum
	}
	if err := cmp.Or(s.checkColocation(&next), s.checkAlterQuota(t, &next)); err != nil {
		return Result{}, err
	}
	s.tendRejected(&next)
	s.tendHistories(&next)
	s.putTable(&next)
	return Result{ID: t.ID}, nil
}

// RaiseTableEpoch makes new groups of a table use a new epoch, the first step
// of TRUNCATE (docs/internals/protocol/tables.md#table-epochs). Result.Epoch is the new epoch.
type RaiseTableEpoch struct {
	RequestID [16]byte
	TableID   int64
}

func (c *RaiseTableEpoch) apply(s *State) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	next := *t
	next.Epoch++
	next.ModIndex = s.index
	s.putTable(&next)
	return Result{ID: t.ID, Epoch: next.Epoch}, nil
}

// TruncateTable replaces every partition of a table by an empty one. It is
// refused (Blocked) while a group of an older epoch may still take loads: the
// caller asks again. Epoch is RaiseTableEpoch's; 0 raises it here.
type TruncateTable struct {
	RequestID [16]byte
	TableID   int64
	Epoch     uint64
	WallMs    int64
	// Partitions, unless empty, names the only ones to be replaced, and spares the temporary ones.
	Partitions []string
}

func (c *TruncateTable) apply(s *State) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	next := *t
	if c.Epoch == 0 {
		next.Epoch++
	} else if err := t.checkEpoch(c.Epoch); err != nil {
		return Result{}, err
	}
	old, err := t.Named(c.Partitions)
	if err != nil {
		return Result{}, err
	}
	if err := s.CheckOpenGroups(t, next.Epoch); err != nil {
		return Result{}, err
	}
	next.ModIndex, next.Props.BadRows.Full = s.index, false
	if len(old) == len(t.Partitions) {
		next.Emptied = next.Epoch
	}
	next.Partitions = slices.Clone(t.Partitions)
	for i, p := range s.newPartitions(old, next.Epoch) {
		next.Partitions[slices.Index(t.Partitions, old[i])] = p
		s.erasePartition(old[i].ID, c.WallMs)
	}
	if len(c.Partitions) == 0 {
		next.Temporary = nil
		s.erasePartitions(t.Temporary, c.WallMs)
	}
	s.putTable(&next)
	s.reopenPeriods(&next)
	return Result{ID: t.ID, Epoch: next.Epoch}, nil
}

func (t *Table) checkEpoch(epoch uint64) error {
	if epoch != t.Epoch {
		return doriserr.New(doriserr.Conflict, "Table '%s' is in epoch %d, not %d, try again", t.Name, t.Epoch, epoch)
	}
	return nil
}

// CheckOpenGroups refuses while a group of t from before an epoch may still take
// loads: it is undecided, and its lifetime is not over. One that its origin took over
// for its replay takes none. An origin that was dropped may still run, and its witness commits
// what it acknowledges.
func (s *State) CheckOpenGroups(t *Table, epoch uint64) error {
	for _, g := range s.OpenGroups(t.ID) {
		if left := s.lifeLeft(g); g.TableEpoch < epoch && left > 0 {
			return doriserr.New(doriserr.Blocked, "Table '%s' is waiting for group %d on backend %d, which may accept loads for another %d s, try again",
				t.Name, g.ID, g.Origin(), (left+999)/1000)
		}
	}
	return nil
}

// lifeLeft is for how many milliseconds an undecided group may still take loads.
func (s *State) lifeLeft(g *txn.Txn) int64 {
	b := s.backends[g.Origin()]
	if b == nil && !g.Witnessed() || g.Sealed() {
		return 0
	}
	left := g.Closes() - s.Clock()
	if g.Group.LifeMs == 0 && b != nil { // as the build decided that began it
		if left = b.DownSinceFSM + g.Group.IntervalMs - s.Clock(); b.Alive {
			left = max(left, 1)
		}
	}
	return left
}

// ReserveIDs lets the leader give out a table's automatic ids through a value. Later
// leaders start above it.
type ReserveIDs struct {
	TableID, Through int64
	// Fence raises Table.AutoFence.
	Fence int64
}

// FenceLevel is the feature level from which a table has an AutoFence.
const FenceLevel = 8

// apply leaves ModIndex alone, so that loads never make an ALTER fail.
func (c *ReserveIDs) apply(s *State) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	next := edit(s.tables, t.ID)
	next.AutoReserved = max(t.AutoReserved, c.Through)
	next.AutoFence = max(t.AutoFence, c.Fence)
	return Result{ID: t.ID}, nil
}
