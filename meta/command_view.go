package meta

import (
	"cmp"
	"slices"

	"dorisgo/doriserr"
)

// View is what a view has in place of rows. Views share the namespace of tables, but only
// Relation and Relations return them: code that loads, places or repairs never meets one.
type View struct {
	// Query is a SELECT. Tables that it names without a database are in the view's.
	Query string
	// Outputs has, for each column of the view, the name of the query's column behind it,
	// empty for an expression without an alias. It pins what * stood for.
	Outputs []string
	// Definer is the user who wrote the query, for SHOW only.
	Definer string
	// Materialized is nil for an ordinary view.
	Materialized *Materialized
}

// ViewMode says whether PutView expects the view to exist.
type ViewMode uint8

// The modes, named after their statements. The numbers are in the log.
const (
	CreateView ViewMode = iota
	CreateViewIfNotExists
	CreateOrReplaceView
	AlterView
)

// Relation is a table or view by name, nil if there is none.
func (s *State) Relation(dbID int64, name string) *Table {
	if t := cmp.Or(s.TableByName(dbID, name), s.views[tableName{dbID, name}]); t != nil {
		return t
	}
	return s.materializedView(dbID, name)
}

// Relations are the tables and views of a database (0: of all), by name then id.
func (s *State) Relations(dbID int64) []*Table {
	out := s.Tables(dbID)
	for _, t := range out {
		out = append(out, t.MaterializedViews()...)
	}
	for _, v := range s.views {
		if dbID == 0 || v.DBID == dbID {
			out = append(out, v)
		}
	}
	slices.SortFunc(out, byNameThenID)
	return out
}

// NotView is the error of a statement about a view that names a table.
func NotView(db, name string) error {
	return doriserr.New(doriserr.WrongObject, "'%s.%s' is not VIEW: it is a table", db, name)
}

// NotTable is the error of a statement or load that needs stored rows and names a view.
func NotTable(db string, v *Table) error {
	if v.History() != nil {
		return doriserr.New(doriserr.WrongObject, "'%s.%s' is not BASE TABLE: it is a materialized view, which can only be queried. "+
			"Change the rows of its table, or remove expired ones with DELETE or TRUNCATE on %[2]s%s", db, v.Name, HistorySuffix)
	}
	return doriserr.New(doriserr.WrongObject, "'%s.%s' is not BASE TABLE: it is a view, which stores no rows and can only be queried", db, v.Name)
}

// PutView creates or replaces a view. Apply gives the ids; Result.ID is the view's.
type PutView struct {
	DB string
	// View has a ModIndex if it was made from the stored view, and may replace no later one.
	View   *Table
	Mode   ViewMode
	WallMs int64
	// TableID and SchemaVersion are those of the table that a materialized view was made for.
	TableID       int64
	SchemaVersion int32
}

func (c *PutView) apply(s *State) (Result, error) {
	d, err := s.database(c.DB)
	if err != nil {
		return Result{}, err
	}
	if c.View == nil || c.View.View == nil || len(c.View.View.Outputs) != len(c.View.Columns) || c.Mode > AlterView {
		return Result{}, doriserr.New(doriserr.Internal, "put_view needs a known mode and a query with an output for each column")
	}
	v := *c.View
	switch old := s.Relation(d.ID, v.Name); {
	case old == nil && c.Mode == AlterView:
		return Result{}, doriserr.New(doriserr.UnknownTable, "Unknown table '%s'", v.Name)
	case old == nil && v.View.Materialized != nil:
		return c.materialize(s, d.ID)
	case old == nil:
		v.ID, v.CreatedMs = s.newID(), c.WallMs
	case c.Mode == CreateViewIfNotExists:
		return Result{ID: old.ID, Existed: true}, nil
	case c.Mode == CreateView:
		return Result{ID: old.ID}, doriserr.New(doriserr.TableExists, "Table '%s' already exists", v.Name)
	case old.View == nil:
		return Result{}, NotView(d.Name, v.Name)
	case old.Base != nil || v.View.Materialized != nil:
		return Result{}, doriserr.New(doriserr.WrongObject, "materialized view '%s' cannot be altered or replaced: drop it, and create it again", v.Name)
	case s.has(ruleComparesViews) && v.ModIndex != 0 && v.ModIndex != old.ModIndex:
		return Result{}, doriserr.New(doriserr.Conflict, "View '%s' has changed in the meantime, try again", v.Name)
	default:
		v.ID, v.CreatedMs = old.ID, old.CreatedMs
		if c.Mode == AlterView {
			v.Comment = cmp.Or(v.Comment, old.Comment)
		}
	}
	v.DBID, v.ModIndex = d.ID, s.index
	v.Columns, v.View = slices.Clone(v.Columns), &View{Query: v.View.Query, Outputs: slices.Clone(v.View.Outputs), Definer: v.View.Definer}
	s.views[tableName{d.ID, v.Name}] = &v
	return Result{ID: v.ID}, nil
}

// renameView gives a view a name that is free. A history table follows its view.
func (s *State) renameView(v *Table, name string) {
	next := *v
	next.Name, next.ModIndex, next.Base = name, s.index, nil
	if v.Base == nil {
		delete(s.views, tableName{v.DBID, v.Name})
		s.views[tableName{v.DBID, name}] = &next
		return
	}
	t := *v.Base
	t.Views = slices.Clone(t.Views)
	t.Views[slices.IndexFunc(t.Views, func(o *Table) bool { return o.ID == v.ID })] = &next
	s.putAs(&t, t.Name)
}

// DropView removes a view. Views that read it stay, and fail until it is back.
type DropView struct {
	DB       string
	Name     string
	IfExists bool
}

func (c *DropView) apply(s *State) (Result, error) {
	d, err := s.database(c.DB)
	if err != nil {
		return Result{}, err
	}
	v := s.Relation(d.ID, c.Name)
	switch {
	case v == nil && c.IfExists:
		return Result{}, nil
	case v == nil:
		return Result{}, doriserr.New(doriserr.UnknownTable, "Unknown table '%s'", c.Name)
	case v.View == nil:
		return Result{}, NotView(d.Name, c.Name)
	case v.Base != nil:
		s.dropMaterialized(v)
	}
	delete(s.views, tableName{d.ID, c.Name})
	return Result{ID: v.ID}, nil
}
