package translate

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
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
func (b *binder) view(db string, v *meta.Table) (*logical.Query, []*logical.Column, error) {
	name := db + "." + v.Name
	defer b.views.leave()
	if err := b.views.enter(name, v.View.Query); err != nil {
		return nil, nil, err
	}
	q, err := b.viewQuery(db, v.View.Query)
	var cols []*logical.Column
	if err == nil {
		cols, err = b.viewColumns(v, q)
	}
	if err != nil && !b.views.intact && !doriserr.Is(err, doriserr.InvalidView) && !doriserr.Is(err, doriserr.ExceededLimit) {
		err = doriserr.Wrap(doriserr.InvalidView, err, "View '%s' is invalid; restore what it reads or change it with ALTER VIEW", name)
	}
	return q, cols, err
}

// viewQuery translates a view's text in the view's database. Its scope has no parent, so
// that neither a WITH nor a column of the statement around it can capture a name.
func (b *binder) viewQuery(db, text string) (*logical.Query, error) {
	return b.queryIn(b.env.ofView(db), text)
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
func (b *binder) queryIn(env *Env, text string) (*logical.Query, error) {
	stmt, err := syntax.ParseQuery(text, false)
	if err == nil {
		err = env.checkTail(stmt.Common())
	}
	if err != nil {
		return nil, err
	}
	defer func(p *pins) { b.pins = p }(b.pins)
	defer b.setEnv(b.env)
	b.pins = nil
	b.setEnv(env)
	return b.query(stmt, nil)
}

// viewColumns finds a view's columns in its query by name, as a * that an earlier release stored may stand for others by now.
// Expressions without an alias count in their order: releases may spell their texts differently.
func (b *binder) viewColumns(v *meta.Table, q *logical.Query) ([]*logical.Column, error) {
	places := map[string][]int{}
	numbers := make([]string, len(q.Items)) // the query's own names may repeat
	for i, name := range outputNames(q) {
		key := strings.ToLower(name)
		if q.Items[i].Generated {
			key = ""
		}
		places[key], numbers[i] = append(places[key], i), strconv.Itoa(i)
	}
	all, err := q.Derive(numbers)
	if err != nil {
		return nil, err
	}
	cols := make([]*logical.Column, len(v.Columns))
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
		cols[i].Name = v.Columns[i].Name
	}
	return cols, nil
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
	b := newBinder(env, nil)
	_, cols, err := b.view(db, v)
	if err != nil {
		return nil, nil, err
	}
	for _, c := range cols {
		types = append(types, function.ShownType(c.Type))
	}
	for _, ref := range b.tree.Tables {
		tables = append(tables, ref.Table.ID)
	}
	return types, tables, nil
}

// Tables is a Catalog that has the same tables in every database.
type Tables map[string]*meta.Table

// Table implements Catalog.
func (c Tables) Table(_, name string) (*meta.Table, bool) { return c[name], true }

// withUncommitted adds a table as the session's transaction has left it.
func (b *binder) withUncommitted(tbl *meta.Table, restricted bool, src *logical.Source, sc *scope) (*expr.Node, error) {
	if restricted {
		return nil, function.Unsupported("PARTITION or TABLET on a table that the open transaction has changed")
	}
	if tbl.Keys == meta.AggregateKeys {
		return nil, doriserr.New(doriserr.Unsupported, "AGGREGATE KEY table %s cannot be read by the transaction that has inserted into it: COMMIT first", tbl.Name)
	}
	text := "SELECT * FROM a UNION ALL SELECT * FROM b"
	if tbl.Keys == meta.UniqueKeys {
		var same []string
		for _, c := range tbl.Columns {
			if c.Key {
				same = append(same, fmt.Sprintf("a.%s <=> b.%[1]s", token.AppendName(nil, c.Name)))
			}
		}
		text = "SELECT * FROM a LEFT ANTI JOIN b ON " + strings.Join(same, " AND ") + " UNION ALL SELECT * FROM b WHERE " + meta.DeleteSignColumn + " = 0"
	}
	first := len(b.tree.Tables)
	q, err := b.queryIn(&Env{Catalog: Tables{"a": tbl, "b": tbl}, DB: src.DB, ShowHidden: true}, text)
	if err != nil {
		return nil, err
	}
	for _, ref := range b.tree.Tables[first+1:] {
		ref.Uncommitted = true
	}
	if src.Columns, err = q.Derive(nil); err != nil {
		return nil, err
	}
	for _, c := range src.Columns[len(tbl.Visible()):] {
		c.Hidden = true
	}
	return b.derivedTable(q, src, sc)
}
