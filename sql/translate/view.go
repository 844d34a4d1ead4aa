package translate

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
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
	// intact says that the statement is refused for what it does, and not for a fault of a view.
	intact bool
	// hidden counts the tables that views have named and the user may not read.
	hidden int
	// queries are those of views, each after all within it, until they are concealed.
	queries []*logical.Query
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

// view translates a view as a derived table, in the view's database. Its scope has no parent, so
// that neither a WITH nor a column of the statement around it can capture a name.
func (b *binder) view(db string, v *meta.Table) (q *logical.Query, cols []*logical.Column) {
	before := b.views
	tables := len(b.tree.Tables)
	warnings := len(b.rules.Warnings)
	q, cols = b.expand(db, v)
	if b.views.hidden == before.hidden {
		return q, cols
	}
	if v.Base == nil { // they quote its text. That of a materialized view tells of missing rows
		b.rules.Warnings = b.rules.Warnings[:warnings]
	}
	barrier := b.tree.Conceal(b.views.queries[len(before.queries):], b.tree.Tables[tables:])
	b.views.queries = before.queries
	if !barrier || !b.env.Strict {
		return q, cols
	}
	// A write would make the view's own conversions fail, on hidden rows too. So it gets what a SELECT gets.
	lenient := *b.env
	lenient.Strict = false
	b.views = before
	b.tree.Tables = b.tree.Tables[:tables]
	defer b.setEnv(b.env)
	b.setEnv(&lenient)
	return b.view(db, v)
}

// countHidden looks at a name in FROM, and at what the catalog has for it, which may be nil.
func (b *binder) countHidden(db, name string, t *meta.Table) {
	if len(b.views.open) == 0 || b.env.Hides == nil || t != nil && t.View != nil {
		return
	}
	if t != nil { // the text of a materialized view may have another name for it
		name = t.Name
	}
	if b.env.Hides(db, name) {
		b.views.hidden++
	}
}

// expand is view without regard for what the rows may tell the user.
func (b *binder) expand(db string, v *meta.Table) (q *logical.Query, cols []*logical.Column) {
	name, hidden := db+"."+v.Name, b.views.hidden
	defer b.views.leave()
	check(b.views.enter(name, v.View.Query))
	cols, err := attempt(func() []*logical.Column {
		q = b.viewQuery(db, v)
		return b.viewColumns(v, q)
	})
	switch {
	case err == nil, doriserr.Is(err, doriserr.ExceededLimit):
	case b.views.hidden > hidden:
		err = doriserr.New(doriserr.InvalidView, "View '%s' is invalid; a user who may read its tables is told why", name)
	case !b.views.intact && !doriserr.Is(err, doriserr.InvalidView):
		err = doriserr.Wrap(doriserr.InvalidView, err, "View '%s' is invalid; restore what it reads or change it with ALTER VIEW", name)
	}
	return q, must(cols, err)
}

// ofView is a copy of env for the text of a view in a database.
func (env *Env) ofView(db string) *Env {
	in := *env
	in.DB, in.AnyGrouped, in.ShowHidden, in.TopLevel, in.Files = db, false, false, false, nil
	in.ofStoredView = true
	if in.ViewCatalog != nil {
		in.Catalog = in.ViewCatalog
	}
	return &in
}

// queryIn translates a text that is not part of the statement's own.
func (b *binder) queryIn(env *Env, text string) *logical.Query {
	stmt := must(syntax.ParseQuery(text, false))
	check(env.checkTail(stmt.Common()))
	defer func(p *pins) { b.pins = p }(b.pins)
	defer b.setEnv(b.env)
	b.pins = nil
	b.setEnv(env)
	return b.query(stmt, nil)
}

// viewColumns finds a view's columns in its query by name, as a * that an earlier release stored may stand for others by now.
// Expressions without an alias count in their order: releases may spell their texts differently.
func (b *binder) viewColumns(v *meta.Table, q *logical.Query) []*logical.Column {
	places := map[string][]int{}
	numbers := make([]string, len(q.Items)) // the query's own names may repeat
	for i, name := range outputNames(q) {
		key := strings.ToLower(name)
		if q.Items[i].Generated {
			key = ""
		}
		places[key], numbers[i] = append(places[key], i), strconv.Itoa(i)
	}
	if v.Base != nil { // the local times of a materialized view are those of its own zone
		for i := range q.Items {
			q.Items[i].Value = q.Items[i].WithOrigin(nil)
		}
	}
	all := must(q.Derive(numbers))
	cols := make([]*logical.Column, len(v.Columns))
	missing := ""
	for i, name := range v.View.Outputs {
		key := strings.ToLower(name)
		if len(places[key]) == 0 {
			key, missing = "", cmp.Or(missing, name)
		}
		if len(places[key]) == 0 {
			panic(refusal(doriserr.UnknownColumn, "Unknown column '%s'", missing))
		}
		cols[i], places[key] = all[places[key][0]], places[key][1:]
		cols[i].Name = v.Columns[i].Name
	}
	return cols
}

func outputNames(q *logical.Query) []string {
	names := make([]string, len(q.Items))
	for i := range q.Items {
		if q.Items[i].Named {
			names[i] = q.Items[i].Name
		}
	}
	return names
}

// Outputs is meta.View.Outputs for a view of this statement.
func (tr *Translated) Outputs() []string { return outputNames(tr.query) }

// BindView checks a view, which need not be in the catalog yet, as a query of it would. It
// returns hints for the types of its columns (see Column.Type) and the ids of the tables behind it.
func BindView(db string, v *meta.Table, env *Env) (types []value.Type, tables []int64, err error) {
	defer catch(&err)
	b := newBinder(env, nil)
	_, cols := b.view(db, v)
	for _, c := range cols {
		types = append(types, function.ShownType(c.Type))
	}
	for _, ref := range b.tree.Tables {
		tables = append(tables, ref.Table.ID)
	}
	return types, tables, nil
}
