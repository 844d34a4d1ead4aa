package translate

import (
	"cmp"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// The limits on the views of one statement, counted at each use: a chain of views that each
// read the one before twice doubles with every link.
const (
	maxViewDepth = 32
	maxViewUses  = 256
	maxViewBytes = 1 << 20
)

// expansion tracks the views of a statement.
type expansion struct {
	// open are the views being translated, outermost first.
	open        []string
	uses, bytes int
	// sound says that the statement is refused for what it does, and not for a fault of a view.
	sound bool
}

func (e *expansion) enter(name, query string) error {
	cycle := slices.Index(e.open, name)
	e.open, e.uses, e.bytes = append(e.open, name), e.uses+1, e.bytes+len(query)
	switch {
	case cycle >= 0:
		return doriserr.New(doriserr.InvalidView, "View '%s' reads itself: %s", name, strings.Join(e.open[cycle:], " -> "))
	case len(e.open) > maxViewDepth:
		return doriserr.New(doriserr.ExceededLimit, "View '%s' nests more than %d views: merge some of them", e.open[0], maxViewDepth)
	case e.uses > maxViewUses || e.bytes > maxViewBytes:
		return doriserr.New(doriserr.ExceededLimit, "View '%s' expands the statement to more than %d uses of views or %d KB of their text: store an intermediate result in a table",
			e.open[0], maxViewUses, maxViewBytes>>10)
	}
	return nil
}

func (e *expansion) leave() { e.open = e.open[:len(e.open)-1] }

// view translates a view as a derived table.
func (t *translator) view(db string, v *meta.Table) (*query, []*sourceColumn, error) {
	name := db + "." + v.Name
	defer t.views.leave()
	if err := t.views.enter(name, v.View.Query); err != nil {
		return nil, nil, err
	}
	q, err := t.viewQuery(db, v.View.Query)
	var cols []*sourceColumn
	if err == nil {
		cols, err = t.viewColumns(v, q)
	}
	if err != nil && !t.views.sound && !doriserr.Is(err, doriserr.InvalidView) && !doriserr.Is(err, doriserr.ExceededLimit) {
		err = doriserr.Wrap(doriserr.InvalidView, err, "View '%s' is invalid; restore what it reads or change it with ALTER VIEW", name)
	}
	return q, cols, err
}

// viewQuery translates a view's text in the view's database. Its scope has no parent, so
// that neither a WITH nor a column of the statement around it can capture a name.
func (t *translator) viewQuery(db, text string) (*query, error) {
	return t.queryIn(t.env.ofView(db), text)
}

// ofView is a copy of env for the text of a view in a database.
func (env *Env) ofView(db string) *Env {
	in := *env
	in.DB, in.AnyGrouped, in.ShowHidden, in.TopLevel, in.Files = db, false, false, false, nil
	if in.ViewCatalog != nil {
		in.Catalog = in.ViewCatalog
	}
	return &in
}

// queryIn translates a text that is not part of the statement's own.
func (t *translator) queryIn(env *Env, text string) (*query, error) {
	stmt, err := syntax.ParseQuery(text, false)
	if err == nil {
		err = env.checkTail(stmt.Common())
	}
	if err != nil {
		return nil, err
	}
	defer func(outer *Env, p *pins) { t.env, t.pins = outer, p }(t.env, t.pins)
	t.env, t.pins = env, nil
	return t.query(stmt, nil)
}

// viewColumns finds a view's columns in its query by name, as a * that an earlier release stored may stand for others by now.
// Expressions without an alias count in their order: releases may spell their texts differently.
func (t *translator) viewColumns(v *meta.Table, q *query) ([]*sourceColumn, error) {
	places := map[string][]int{}
	numbers := make([]string, len(q.items)) // the query's own names may repeat
	for i, name := range q.outputs() {
		key := strings.ToLower(name)
		if q.items[i].generated {
			key = ""
		}
		places[key], numbers[i] = append(places[key], i), itoa(i)
	}
	all, err := t.outputs(q, numbers)
	if err != nil {
		return nil, err
	}
	cols := make([]*sourceColumn, len(v.Columns))
	missing := ""
	for i, name := range v.View.Outputs {
		key := strings.ToLower(name)
		if len(places[key]) == 0 {
			key, missing = "", cmp.Or(missing, name)
		}
		if len(places[key]) == 0 {
			return nil, doriserr.New(doriserr.UnknownColumn, "Unknown column '%s'", missing)
		}
		cols[i], places[key] = all[places[key][0]], places[key][1:]
		cols[i].name = v.Columns[i].Name
	}
	return cols, nil
}

func (q *query) outputs() []string {
	names := make([]string, len(q.items))
	for i := range q.items {
		if q.items[i].named {
			names[i] = q.items[i].name
		}
	}
	return names
}

// Outputs is meta.View.Outputs for a view of this statement.
func (tr *Translated) Outputs() []string { return tr.query.outputs() }

// BindView checks a view, which need not be in the catalog yet, as a query of it would. It
// returns hints for the types of its columns (see Column.Type) and the ids of the tables behind it.
func BindView(db string, v *meta.Table, env *Env) (types []value.Type, tables []int64, err error) {
	t := newTranslator(env, nil)
	_, cols, err := t.view(db, v)
	if err != nil {
		return nil, nil, err
	}
	for _, c := range cols {
		types = append(types, shownType(c.typ))
	}
	for _, ref := range t.tables {
		tables = append(tables, ref.Table.ID)
	}
	return types, tables, nil
}
