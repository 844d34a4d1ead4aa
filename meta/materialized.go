package meta

import (
	"slices"
	"strconv"

	"dorisgo/doriserr"
	"dorisgo/value"
)

// A materialized view is a part of its table, so it is dropped, recovered, saved and sent to
// backends with it. Its name is in the database's namespace, like that of any view.

// MaxMaterialized bounds the Views of a table.
const MaxMaterialized = 16

// Materialized is what a materialized view has beyond an ordinary one. Its query reads the table
// that has the view, whichever name the text gives it.
type Materialized struct {
	// Zone is the time zone in which the query is computed.
	Zone string
	// Reads are the unique ids of the columns that the query names.
	Reads []int32
	// History is nil if the view loses the rows that its table's retention drops.
	History *History
}

// MaterializedViews returns the table's Views as relations, each with its Base.
func (t *Table) MaterializedViews() []*Table { return each(t.Views, t.withBase) }

func (t *Table) withBase(v *Table) *Table {
	v = new(*v)
	v.DBID, v.Base = t.DBID, t
	return v
}

// Mention is how a message about a table names one of its Views. Frontends look for this text, to
// take out the names that the user may not see.
func (t *Table) Mention() string { return "materialized view '" + t.Name + "'" }

// materializedView is nil if the database has none of that name.
func (s *State) materializedView(dbID int64, name string) *Table {
	for _, t := range s.tables {
		for _, v := range t.Views {
			if t.DBID == dbID && v.Name == name {
				return t.withBase(v)
			}
		}
	}
	return nil
}

// materialize is apply for a materialized view whose name is free.
func (c *PutView) materialize(s *State, dbID int64) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	if err := t.checkNoRewrite(); err != nil {
		return Result{}, err
	}
	switch {
	case t.DBID != dbID || t.SchemaVersion != c.SchemaVersion:
		return Result{}, doriserr.New(doriserr.Conflict, "Table '%s' has changed in the meantime, try again", t.Name)
	case len(t.Views) >= MaxMaterialized:
		return Result{}, doriserr.New(doriserr.ExceededLimit, "table '%s' has %d materialized views, which is the limit: drop one, or merge two with the same GROUP BY", t.Name, MaxMaterialized)
	}
	v, next := *c.View, *t
	v.ID, v.CreatedMs, v.ModIndex, v.Base = s.newID(), c.WallMs, s.index, nil
	next.Views = append(slices.Clip(t.Views), &v)
	s.putAs(&next, t.Name)
	return Result{ID: v.ID}, nil
}

func (s *State) dropMaterialized(v *Table) {
	next := *v.Base
	next.Views = where(next.Views, func(other *Table) bool { return other.ID != v.ID })
	if h := v.History(); h != nil {
		s.dropHistory(&next, h)
	}
	s.putAs(&next, next.Name)
}

// withFreeViewNames prepares a table that is recovered or restored. Its views get new ids, and a number
// after any name that is in use, or is that of one of the arriving relations.
func (s *State) withFreeViewNames(t *Table, arriving []*Table) *Table {
	next := *t
	next.Views = nil
	for _, old := range t.Views {
		v := *old
		v.ID = s.newID()
		sameName := func(other *Table) bool { return other.Name == v.Name }
		for n := 2; s.Relation(t.DBID, v.Name) != nil || slices.ContainsFunc(slices.Concat(arriving, next.Views), sameName); n++ {
			v.Name = old.Name + "_" + strconv.Itoa(n)
		}
		next.Views = append(next.Views, &v)
	}
	return &next
}

// checkViews refuses a new definition that changes a column in a way that a view of it cannot follow.
func (t *Table) checkViews(next *Table) error {
	for _, v := range t.Views {
		for _, was := range t.Columns {
			if !slices.Contains(v.View.Materialized.Reads, was.UniqueID) {
				continue
			}
			var change string
			switch i := next.ColumnByID(was.UniqueID); {
			case i < 0 || next.Columns[i].Name != was.Name:
				change = "dropped or renamed"
			case !allowsType(v.History(), was.Type, next.Columns[i].Type):
				change = "changed to " + next.Columns[i].Type.String()
			default:
				continue
			}
			return doriserr.New(doriserr.Analysis, "column %s cannot be %s while %s reads it: %s", was.Name, change, v.Mention(), dropAdvice(v))
		}
	}
	return nil
}

// allowsType reports whether a view, whose history may be nil, can go on reading a column with a new type.
// The types of a history are fixed. Only its texts have room to grow, unless they are in a nested value.
func allowsType(h *History, from, to value.Type) bool {
	nested := func(c Column) bool { return c.Type.Of != "" }
	return from == to || widens(from, to) && (h == nil || from.IsVar() && !slices.ContainsFunc(h.Columns, nested))
}

// dropAdvice ends the error of a statement that a materialized view prevents.
func dropAdvice(v *Table) string {
	if v.History() == nil {
		return "drop the view first"
	}
	return "save the view's rows with CREATE TABLE ... AS SELECT, then drop the view. Dropping it erases its history for good"
}
