package meta

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
	"dorisgo/value"
)

// RestoreTarget is the existing table that is to get the partitions of a saved one, or nil
// (docs/internals/protocol/tables.md#restore-into-a-table).
func (s *State) RestoreTarget(db string, saved *Table) *Table {
	t := s.Relation(s.dbNames[db], saved.Name)
	if !s.has(ruleRestoresInto) || t == nil || t.Hidden() || !t.Partitioned() || !saved.Partitioned() || len(saved.Partitions) == 0 {
		return nil
	}
	return t
}

// hasPlannedTarget reports whether one of CommitRestore.Tables still has the RestoreTarget of its attempt, or still has none.
func (s *State) hasPlannedTarget(db string, saved *Table) bool {
	if t := s.RestoreTarget(db, saved); t != nil {
		return t.ID == saved.ID
	}
	return s.staged(saved.ID)
}

// checkRestoreInto refuses saved partitions that their RestoreTarget cannot take.
func (s *State) checkRestoreInto(t, saved *Table) error {
	refuse := func(format string, args ...any) error {
		return doriserr.New(doriserr.TableExists, "Table '%s' already exists, and %s", t.Name, fmt.Sprintf(format, args...))
	}
	if what := cmp.Or(columnMismatch(t, saved), layoutMismatch(t, saved, s.featureLevel)); what != "" {
		return refuse("differs from the saved table in %s: restore it AS another name, and copy the rows with INSERT ... SELECT", what)
	}
	for _, p := range saved.Partitions {
		if t.PartitionByName(p.Name) != nil || t.Covers(&p.Bounds) {
			return refuse("has a partition with the name or values of %s: drop that partition first, name only others in ON (... PARTITION (...)), or restore the table AS another name", p.Name)
		}
	}
	for _, h := range t.Histories {
		held := covered(s.HeldByHistory(t, h))
		for _, p := range saved.Partitions {
			if slices.ContainsFunc(held, p.Meets) {
				return refuse("the history of a materialized view has the period of partition %s, whose rows would count twice: "+
					"first TRUNCATE the period's partitions of the history, or restore the table AS another name", p.Name)
			}
		}
	}
	next, err := t.WithPartitions(saved.Partitions...)
	if err != nil {
		return err
	}
	return cmp.Or(t.checkNoRewrite(), t.checkNamesFree(saved.Partitions), s.checkPlaced(t, saved.Partitions), s.checkColocation(next), s.checkOlderLoads(t, saved))
}

// columnMismatch names a column of t that light schema changes cannot have made of the saved columns, or is empty.
// Stored rows know a column by its id, and users by its name, so both must agree.
func columnMismatch(t, saved *Table) string {
	now, then := t.Stored(), saved.Stored()
	for i, c := range t.Columns {
		at := slices.IndexFunc(saved.Columns, func(o Column) bool { return strings.EqualFold(o.Name, c.Name) })
		var fits bool
		if at < 0 {
			fits = c.UniqueID >= saved.NextColumnID && !c.AutoIncrement && (c.Nullable || c.Initial != nil)
		} else {
			fits = canReadAs(then[at], now[i]) && (saved.Columns[at].AutoIncrement || !c.AutoIncrement)
		}
		if !fits {
			return "the definition or the past changes of column " + c.Name
		}
	}
	for _, c := range saved.Columns {
		if c.UniqueID >= t.NextColumnID {
			return "column " + c.Name
		}
	}
	// A merge keeps the columns of the highest schema version.
	if t.SchemaVersion <= saved.SchemaVersion && !reflect.DeepEqual(now, then) {
		return "its columns"
	}
	return ""
}

// canReadAs reports whether two columns are the same, except that the second may allow more values.
func canReadAs(was, now value.Column) bool {
	if was.Type != now.Type && widens(was.Type, now.Type) {
		was.Type = now.Type
		if was.Default != nil && now.Default != nil { // its spelling follows the type
			was.Default = now.Default
		}
	}
	was.Name, was.Nullable = now.Name, was.Nullable || now.Nullable
	return reflect.DeepEqual(was, now)
}

// layoutMismatch names what places, orders or replaces the rows of t differently from the saved rows, or is empty.
func layoutMismatch(t, saved *Table, level uint32) string {
	sameColumns := func(now, then []int) bool {
		return slices.EqualFunc(now, then, func(a, b int) bool { return t.Columns[a].UniqueID == saved.Columns[b].UniqueID })
	}
	by, savedBy := t.Partitioning, saved.Partitioning
	_, errBounds := saved.partitioningOf(t)
	otherPeriods := by.Unit != savedBy.Unit || !t.ByLocalTimes() && t.Props.Dynamic.PeriodZone != saved.Props.Dynamic.PeriodZone
	light := *saved
	light.Props.LightSchemaChange = true
	switch {
	case t.Keys != saved.Keys || !sameColumns(t.KeyColumns(), saved.KeyColumns()) || t.Sequence() != saved.Sequence():
		return "its key"
	case by.Kind != savedBy.Kind || !sameColumns(by.Columns, savedBy.Columns) || errBounds != nil || by.Auto && otherPeriods:
		return "PARTITION BY"
	case t.HashVersion != saved.HashVersion || !sameColumns(t.DistCols, saved.DistCols):
		return "DISTRIBUTED BY"
	case light.NeedsRewrite(t, level):
		return "the types of its columns"
	}
	return ""
}

// checkOlderLoads waits for the loads that still use an earlier schema of t, unless the snapshot is of t itself.
// Their columns are unknown, and might displace the saved ones in a merge.
func (s *State) checkOlderLoads(t, saved *Table) error {
	for _, x := range s.book.Undecided() {
		mayWrite := x.TableID == t.ID && x.State == txn.Prepare && !x.IsLease() && !x.Unnamed()
		if mayWrite && t.CreatedMs != saved.CreatedMs && x.SchemaVersion < t.SchemaVersion {
			return doriserr.New(doriserr.Blocked, "transaction %d began before the last schema change of table %s: try again when it has ended", x.ID, t.Name)
		}
	}
	return nil
}

// restoreInto adds the partitions that checkRestoreInto has accepted.
func (s *State) restoreInto(t, saved *Table) {
	added := each(saved.Partitions, func(p *Partition) *Partition {
		p = new(*p)
		s.refill(t, p, 0)
		return p
	})
	next := *t
	next.Partitions, next.ModIndex = slices.Concat(t.Partitions, added), s.index
	slices.SortFunc(next.Partitions, ByBounds)
	// Later schemas must outrank those of the saved rows, and must not reuse the ids of their dropped columns.
	next.SchemaVersion = max(t.SchemaVersion, saved.SchemaVersion)
	next.NextColumnID = max(t.NextColumnID, saved.NextColumnID)
	s.putTable(&next)
}
