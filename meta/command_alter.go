package meta

import (
	"reflect"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
	"dorisgo/value"
)

// SchemaChange is a finished change of a table's columns, for SHOW only.
type SchemaChange struct {
	ID, WallMs    int64
	SchemaVersion int32
	// StartMs and TimeoutMs are those of a Rewrite. Failure says why it was cancelled.
	StartMs, TimeoutMs int64
	Failure            string
}

// keptSchemaChanges is how many changes a table remembers.
const keptSchemaChanges = 32

// AlterTable changes a table's definition: at once if all stored rows stay valid, otherwise by
// a Rewrite. Then Result.Count is 1, and Result.ID the job's.
type AlterTable struct {
	// Table is the new definition, with the ID and ModIndex of the one it was made from.
	// Its placement, versions and counters are ignored.
	Table *Table
	// Distributed also takes DistCols and Buckets from it.
	Distributed bool
	// TimeoutMs bounds a job; 0 is the default.
	TimeoutMs int64
	// InitialsFit says that Column.Initial was converted with its column. Older builds did not.
	InitialsFit bool
	WallMs      int64
}

func (c *AlterTable) apply(s *State) (Result, error) {
	def := c.Table
	if def == nil {
		return Result{}, doriserr.New(doriserr.Internal, "alter_table without a table")
	}
	t, err := s.liveTable(def.ID)
	if err != nil {
		return Result{}, err
	}
	if err := t.checkNoRewrite(); err != nil {
		return Result{}, err
	}
	if def.ModIndex != t.ModIndex {
		return Result{}, doriserr.New(doriserr.Conflict, "Table '%s' has changed in the meantime, try again", t.Name)
	}
	if def.Name != t.Name && s.Relation(t.DBID, def.Name) != nil {
		return Result{}, errNameUsed(def.Name)
	}
	if err := s.checkPolicy(t.Props.StoragePolicy, def.Props.StoragePolicy); err != nil {
		return Result{}, err
	}
	next, err := t.Altered(def, s.featureLevel)
	if err != nil {
		return Result{}, err
	}
	if c.Distributed || t.NeedsRewrite(next, s.featureLevel) {
		return s.beginRewrite(t, next, c)
	}
	if err := s.checkColocation(next); err != nil {
		return Result{}, err
	}
	if next.SchemaVersion != t.SchemaVersion {
		next.record(SchemaChange{ID: int64(s.index), WallMs: c.WallMs, SchemaVersion: next.SchemaVersion})
	}
	s.putAs(next, def.Name)
	return Result{ID: t.ID}, nil
}

func (t *Table) record(c SchemaChange) {
	kept := t.SchemaChanges[max(0, len(t.SchemaChanges)+1-keptSchemaChanges):]
	t.SchemaChanges = append(slices.Clip(kept), c)
}

func (t *Table) define(def *Table) {
	t.Columns, t.NextColumnID, t.Indexes = slices.Clone(def.Columns), def.NextColumnID, def.Indexes
	t.Comment, t.Props, t.AutoStart = def.Comment, def.Props, def.AutoStart
}

// Altered is the table with the columns, indexes, comment and properties of def. It
// refuses what not even a Rewrite can do at a feature level.
func (t *Table) Altered(def *Table, level uint32) (*Table, error) {
	next := *t
	next.define(def)
	if reflect.DeepEqual(t.Columns, next.Columns) {
		return &next, nil
	}
	if err := t.checkViews(&next); err != nil {
		return nil, err
	}
	next.SchemaVersion++
	var err error
	if next.Partitioning, err = t.partitioningOf(&next); err != nil {
		return nil, err
	}
	next.DistCols = nil
	for _, i := range t.DistCols {
		at := next.ColumnByID(t.Columns[i].UniqueID)
		if at < 0 {
			return nil, doriserr.New(doriserr.Analysis, "Distribution column[%s] cannot be dropped", t.Columns[i].Name)
		}
		next.DistCols = append(next.DistCols, at)
	}
	for i := range next.Columns {
		if err := t.checkColumn(&next.Columns[i], level); err != nil {
			return nil, err
		}
	}
	// Keys that become one have no order.
	if next.Replaces() && slices.ContainsFunc(t.Columns, func(c Column) bool { return c.Key && next.ColumnByID(c.UniqueID) < 0 }) {
		return nil, doriserr.New(doriserr.Analysis, "Can not drop key column when table has value column with REPLACE aggregation method")
	}
	return &next, nil
}

// PlacedAs is a later state of the table with the columns of t, for rows that were decoded
// before a schema change. After a heavy one they must be converted for its Successor.
func (t *Table) PlacedAs(now *Table) *Table {
	if t.OfTemporary && !now.OfTemporary {
		now = now.Temporaries()
	}
	if now.SchemaVersion == t.SchemaVersion {
		return now
	}
	out := *t
	out.Partitions, out.Dropped, out.Epoch, out.Emptied, out.ModIndex = now.Partitions, now.Dropped, now.Epoch, now.Emptied, now.ModIndex
	out.Temporary, out.Overwrites = now.Temporary, now.Overwrites
	if out.Rewrite = now.Rewrite; t.SchemaVersion < now.Rewritten {
		out.Rewrite, out.Successor = nil, now
	}
	return &out
}

// CheckReadable refuses a read that was planned with a column which has been dropped or widened
// since. Rows at the present versions may lack it, or not fit it.
func (t *Table) CheckReadable(planned value.Column) error {
	if i := t.ColumnByID(planned.UniqueID); i < 0 || t.Columns[i].Type != planned.Type || t.Columns[i].Nullable != planned.Nullable {
		return doriserr.New(doriserr.SchemaChanged, "column %s of table %s changed while the statement was planned: run it again", planned.Name, t.Name)
	}
	return nil
}

// hasPredicate reports whether a commit is a DELETE by predicate, whose rowsets alone have no
// rows. It must not follow rows of a later schema, whose merge may drop a column that it tests.
func hasPredicate(parts []txn.PartitionCommit) bool {
	return slices.ContainsFunc(parts, func(p txn.PartitionCommit) bool {
		return slices.ContainsFunc(p.Tablets, func(t txn.TabletCommit) bool { return t.Rows == 0 })
	})
}

// ColumnByName is the index of the column with a name in any case, or -1.
func (t *Table) ColumnByName(name string) int {
	return slices.IndexFunc(t.Columns, func(c Column) bool { return strings.EqualFold(c.Name, name) })
}

// ColumnByID is the index of the column with a unique id, or -1.
func (t *Table) ColumnByID(id int32) int {
	return slices.IndexFunc(t.Columns, func(c Column) bool { return c.UniqueID == id })
}

func needsNewTable(format string, args ...any) error {
	return doriserr.New(doriserr.Unsupported, format+" is not supported: "+
		"fill a new table by INSERT ... SELECT, and swap the two by RENAME TABLE", args...)
}

// checkColumn refuses a column that the table's rows cannot be given, or under which other
// rows would win.
func (t *Table) checkColumn(c *Column, level uint32) error {
	i := t.ColumnByID(c.UniqueID)
	if c.AutoIncrement && (i < 0 || !t.Columns[i].AutoIncrement) {
		return needsNewTable("adding AUTO_INCREMENT to column %s", c.Name)
	}
	if i < 0 {
		return nil
	}
	switch was := &t.Columns[i]; {
	case was.Nullable && !c.Nullable && level < ruleNotNull:
		return errOldRule(doriserr.Analysis, "making a column NOT NULL")
	case was.Key != c.Key && t.Keys != DuplicateKeys:
		return needsNewTable("making column %s a part of the key", c.Name)
	case was.Type.IsInstant() != c.Type.IsInstant() && c.Type.Kind == value.DateTime:
		// It would need the zone that each row was written in.
		return needsNewTable("converting column %s to or from a type with a time zone", c.Name)
	case was.Type != c.Type && (was.Type.IsSet() || c.Type.IsSet()):
		return needsNewTable("changing column %s from %s to %s", c.Name, was.Type, c.Type)
	case was.Aggregation != c.Aggregation:
		return doriserr.New(doriserr.Analysis, "Can not change aggregation type: column %s", c.Name)
	case c.Aggregation == value.Sum && was.Type.Kind == value.Float && c.Type.Kind == value.Double && level >= exactSumLevel:
		return nil // the way out if a total is too large for a FLOAT
	case c.Aggregation != value.NoAggregation && !c.Aggregation.Replaces() && was.Type != c.Type && !widens(was.Type, c.Type):
		// To convert and then aggregate would not give what the table shows now.
		return needsNewTable("changing %s column %s from %s to %s", c.Aggregation, c.Name, was.Type, c.Type)
	case was.Name == t.Sequence() && was.Type != c.Type && !widens(was.Type, c.Type):
		return needsNewTable("changing sequence column %s from %s to %s", c.Name, was.Type, c.Type)
	}
	return nil
}

// exactSumLevel is the feature level from which no backend lets a sum wrap around.
const exactSumLevel = 8

// NeedsRewrite reports whether the stored rows cannot serve next, a result of Altered, at a feature level.
func (t *Table) NeedsRewrite(next *Table, level uint32) bool {
	if next.SchemaVersion == t.SchemaVersion {
		return false
	}
	sameKey := slices.EqualFunc(t.KeyColumns(), next.KeyColumns(), func(a, b int) bool { return t.Columns[a].UniqueID == next.Columns[b].UniqueID })
	return !t.Props.LightSchemaChange || !sameKey || t.AddsNotNull(next) || slices.ContainsFunc(next.Columns, func(c Column) bool {
		i := t.ColumnByID(c.UniqueID)
		if i < 0 || t.Columns[i].Type == c.Type {
			return false
		}
		was := &t.Columns[i]
		indexed := was.Key || was.Name == t.Sequence()
		hashed := slices.Contains(t.HashColumns(), i) && (t.Partitioned() || t.Buckets > 1)
		// Where a sum has wrapped around in the narrower type depends on what a replica has merged.
		wraps := c.Aggregation == value.Sum && level < exactSumLevel
		return !widens(was.Type, c.Type) || wraps || indexed && !sameKeyBytes(was.Type, c.Type) || hashed && !was.Type.IsVar()
	})
}

// AddsNotNull reports whether next forbids NULL in a column that allows it now. Only a Rewrite checks
// every row, including those of the loads that are under way.
func (t *Table) AddsNotNull(next *Table) bool {
	return slices.ContainsFunc(next.Columns, func(c Column) bool {
		i := t.ColumnByID(c.UniqueID)
		return i >= 0 && t.Columns[i].Nullable && !c.Nullable
	})
}

// widens reports whether every value of one type is exactly a value of the other.
func widens(from, to value.Type) bool {
	switch from.Kind {
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt:
		return from.Kind < to.Kind && to.Kind <= value.LargeInt
	case value.Decimal:
		return to.Kind == value.Decimal && to.Scale >= from.Scale && to.Precision-to.Scale >= from.Precision-from.Scale
	case value.Date, value.DateTime:
		return to.Kind == value.DateTime && to.Scale >= from.Scale
	case value.Time:
		return to.Kind == value.Time && to.Scale >= from.Scale
	case value.Char, value.VarChar:
		return to.Kind == value.String || (to.Kind == from.Kind || to.Kind == value.VarChar) && to.Length >= from.Length
	}
	return false
}

// sameKeyBytes reports whether a widened value keeps its encoding in the index of keys
// (docs/internals/format/storage.md).
func sameKeyBytes(from, to value.Type) bool {
	return from.Kind != value.Date && (from.Kind != value.Decimal || from.Scale == to.Scale)
}

func errNameUsed(name string) error {
	return doriserr.New(doriserr.TableExists, "Table name[%s] is already used", name)
}

// putAs puts a changed table into the State under a name that is its own or free.
func (s *State) putAs(t *Table, name string) {
	next := *t
	next.Name, next.ModIndex = name, s.index
	if !t.Partitioned() && len(t.Partitions) == 1 && t.Partitions[0].Name == t.Name {
		only := *t.Partitions[0]
		only.Name = name
		next.Partitions = []*Partition{&only}
	}
	if old := (tableName{t.DBID, t.Name}); s.names[old] == t.ID {
		delete(s.names, old)
	}
	s.names[tableName{t.DBID, name}] = t.ID
	s.tendRejected(&next)
	s.tendHistories(&next)
	s.putTable(&next)
}

// RenameTables renames tables and views one after the other, all or none.
type RenameTables struct{ Renames []Rename }

// Rename gives a table or view another name in its database.
type Rename struct{ DB, From, To string }

func (c *RenameTables) apply(s *State) (Result, error) {
	relations, err := c.check(s)
	if err != nil {
		return Result{}, err
	}
	for i, t := range relations {
		if r := c.Renames[i]; t.View != nil {
			s.renameView(s.Relation(t.DBID, r.From), r.To)
		} else {
			s.putAs(s.tables[t.ID], r.To)
		}
	}
	return Result{}, nil
}

// check returns the table or view that each Rename means.
func (c *RenameTables) check(s *State) (relations []*Table, _ error) {
	renamed, movesHistory := map[tableName]*Table{}, false
	find := func(n tableName) *Table {
		if t, ok := renamed[n]; ok {
			return t
		}
		return s.Relation(n.dbID, n.name)
	}
	for _, r := range c.Renames {
		d, err := s.database(r.DB)
		if err != nil {
			return nil, err
		}
		from, to := tableName{d.ID, r.From}, tableName{d.ID, r.To}
		t := find(from)
		switch {
		case t == nil:
			return nil, doriserr.New(doriserr.UnknownTable, "Unknown table '%s'", r.From)
		case t.View != nil && !s.has(ruleRenamesViews):
			return nil, errOldRule(doriserr.UnknownTable, "renaming a view")
		case find(to) != nil, movesHistory && strings.HasSuffix(r.To, HistorySuffix): // a history may have taken that name
			return nil, errNameUsed(r.To)
		}
		renamed[from], renamed[to], relations = nil, t, append(relations, t)
		movesHistory = movesHistory || t.History() != nil
	}
	return relations, nil
}
