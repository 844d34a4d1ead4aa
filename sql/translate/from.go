package translate

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/syntax"
)

// from translates FROM and fills the scope; "" if there is no table.
func (t *translator) from(list []syntax.Table, sc *scope) (string, error) {
	parts := make([]string, len(list))
	for i, te := range list {
		var err error
		if parts[i], err = t.tableExpr(te, sc); err != nil {
			return "", err
		}
	}
	return strings.Join(parts, ", "), nil
}

func (t *translator) tableExpr(te syntax.Table, sc *scope) (sql string, err error) {
	if err := t.enter(); err != nil {
		return "", err
	}
	defer t.leave()
	switch te := te.(type) {
	case *syntax.TableList:
		return t.parenthesis(te.Tables, sc)
	case *syntax.Join:
		return t.join(te, sc)
	case *syntax.LateralView:
		return t.lateralView(te, sc)
	case *syntax.TableName:
		sql, err = t.table(te, sc)
	case *syntax.TableFunc:
		sql, err = t.files(te, sc)
	case *syntax.Derived:
		sql, err = t.fromSubquery(te, sc)
	}
	if err != nil {
		return "", err
	}
	return sql, t.take(columnRoom*len(sc.joined[len(sc.joined)-1].cols), "a table")
}

// parenthesis is (a), (a, b) or (a JOIN b ...): DuckDB takes the last alone.
func (t *translator) parenthesis(list []syntax.Table, sc *scope) (string, error) {
	parts := make([]string, len(list))
	for i, te := range list {
		var err error
		if parts[i], err = t.tableExpr(te, sc); err != nil {
			return "", err
		}
		if bareJoin(te) {
			parts[i] = "(" + parts[i] + ")"
		}
	}
	if len(parts) == 1 {
		return parts[0], nil
	}
	return "(" + strings.Join(parts, " CROSS JOIN ") + ")", nil
}

// fromSubquery adds a subquery in FROM. It sees the queries around its SELECT, not its neighbours.
func (t *translator) fromSubquery(d *syntax.Derived, sc *scope) (string, error) {
	q, err := t.query(d.Query, &scope{parent: sc.parent, ctes: sc.ctes})
	if err != nil {
		return "", err
	}
	cols, err := t.outputs(q, d.Columns)
	if err != nil {
		return "", err
	}
	return t.derivedTable(q, &source{alias: d.Alias, cols: cols}, sc)
}

// derivedTable adds a subquery or a view's query as a source.
func (t *translator) derivedTable(q *query, src *source, sc *scope) (string, error) {
	src.sql = quoteName("__d" + strconv.Itoa(t.derived))
	t.derived++
	return "(" + t.inside(q) + ") AS " + src.sql, sc.add(src)
}

// table adds a table or view of the catalog or a subquery of WITH.
func (t *translator) table(n *syntax.TableName, sc *scope) (string, error) {
	name, db, alias := n.Name, n.DB, cmp.Or(n.Alias, n.Name)
	if c := sc.cte(name); c != nil && db == "" {
		if c.recursion != nil {
			return t.previous(c.recursion, alias, sc)
		}
		src := t.mention(c.cols, alias)
		c.query.readers++
		return numbered(cteKind, slices.Index(t.ctes, c)) + " AS " + src.sql, sc.add(src)
	}
	if db == "" {
		if db = t.env.DB; db == "" {
			return "", doriserr.New(doriserr.NoDatabase, "No database selected")
		}
	}
	restricted := len(n.Partitions)+len(n.Tablets) > 0
	tbl, known := t.env.Catalog.Table(db, name)
	switch {
	case !known:
		return "", doriserr.New(doriserr.UnknownDatabase, "Unknown database '%s'", db)
	case tbl == nil:
		return "", doriserr.New(doriserr.UnknownTable, "Table [%s] does not exist in database [%s].", name, db)
	case len(tbl.Columns) == 0:
		return "", doriserr.New(doriserr.Internal, "table [%s] has no columns", name)
	case tbl.View != nil && restricted:
		return "", meta.NotTable(db, name)
	case tbl.View != nil:
		q, cols, err := t.view(db, tbl)
		if err != nil {
			return "", err
		}
		return t.derivedTable(q, &source{db: db, alias: alias, cols: cols, stored: n}, sc)
	case t.env.Changed != nil && t.env.Changed(tbl):
		return t.withUncommitted(tbl, restricted, &source{db: db, alias: alias}, sc)
	}
	if n.Temporary {
		tbl = tbl.Temporaries()
	}
	if _, err := tbl.Named(n.Partitions); err != nil {
		return "", err
	}
	ref := &tableRef{TableRef: TableRef{Name: "__t" + strconv.Itoa(len(t.tables)), DB: db, Table: tbl, Partitions: n.Partitions, Tablets: n.Tablets}, used: map[int]bool{}}
	t.tables = append(t.tables, ref)
	src := &source{db: db, alias: alias, sql: quoteName(ref.Name), stored: n, anyCase: strings.EqualFold(db, meta.InformationSchema)}
	for i, c := range tbl.Columns {
		src.cols = append(src.cols, &sourceColumn{name: c.Name, sql: quoteName(c.Name), typ: c.Type, ref: ref, index: i, hidden: i >= len(tbl.Visible())})
	}
	return src.sql, sc.add(src)
}

// mention is a new source with the columns of a subquery of WITH.
func (t *translator) mention(cols []*sourceColumn, alias string) *source {
	src := &source{alias: alias, sql: quoteName("__d" + strconv.Itoa(t.derived))}
	t.derived++
	for _, col := range cols {
		src.cols = append(src.cols, new(*col))
	}
	return src
}

// add puts a source into the scope; two must not answer to the same name.
func (s *scope) add(src *source) error {
	if len(s.joined) == maxJoined {
		return doriserr.New(doriserr.Analysis, "Too many tables; %d can be joined at most", maxJoined)
	}
	for _, other := range s.sources {
		if other.alias == src.alias && other.db == src.db {
			return doriserr.New(doriserr.Analysis, "Not unique table/alias: '%s'", src.alias)
		}
	}
	for _, c := range src.cols {
		c.src = src
	}
	s.sources = append(s.sources, src)
	s.joined = append(s.joined, src)
	return nil
}

// joinKind is what a join does with rows that have no partner, and with the columns.
type joinKind struct {
	word string
	// keepLeft and keepRight say that the side's rows without a partner stay.
	keepLeft, keepRight bool
	// only is the side whose columns stay, as in a semi join.
	only side
}

// drops are the sources whose rows the join leaves out unless they have a partner.
func (k joinKind) drops(lefts, rights []*source) (out []*source) {
	if !k.keepLeft {
		out = append(out, lefts...)
	}
	if !k.keepRight {
		out = append(out, rights...)
	}
	return out
}

type side uint8

const (
	bothSides side = iota
	leftSide
	rightSide
)

var joinKinds = map[syntax.JoinKind]joinKind{
	syntax.InnerJoin:     {word: "INNER JOIN"},
	syntax.LeftJoin:      {word: "LEFT JOIN", keepLeft: true},
	syntax.RightJoin:     {word: "RIGHT JOIN", keepRight: true},
	syntax.FullJoin:      {word: "FULL JOIN", keepLeft: true, keepRight: true},
	syntax.LeftSemiJoin:  {word: "SEMI JOIN", only: leftSide},
	syntax.RightSemiJoin: {word: "SEMI JOIN", only: rightSide},
	syntax.LeftAntiJoin:  {word: "ANTI JOIN", only: leftSide, keepLeft: true},
	syntax.RightAntiJoin: {word: "ANTI JOIN", only: rightSide, keepRight: true},
}

// join translates a join. USING and NATURAL become conditions, so that a column
// name never stands for two columns in the SQL.
func (t *translator) join(j *syntax.Join, sc *scope) (string, error) {
	kind := joinKinds[j.Kind]
	start := len(sc.sources)
	left, err := t.tableExpr(j.Left, sc)
	if err != nil {
		return "", err
	}
	mid := len(sc.sources)
	right, err := t.tableExpr(j.Right, sc)
	if err != nil {
		return "", err
	}
	if bareJoin(j.Right) {
		right = "(" + right + ")"
	}
	var conds []string
	lefts, rights := sc.sources[start:mid:mid], sc.sources[mid:]
	names := usingNames(j, lefts, rights)
	t.pins.noteUsing(j, names, lefts, rights)
	for _, name := range names {
		c, err := t.using(name, lefts, rights, kind, sc)
		if err != nil {
			return "", err
		}
		conds = append(conds, c)
	}
	if j.On != nil {
		c, err := t.condition(j.On, sc)
		if err != nil {
			return "", err
		}
		conds = append(conds, c)
	}
	on := strings.Join(conds, " AND ")
	if len(conds) > 1 {
		t.shapes[on] = shape{and: conds}
	}
	on = t.limitEqualities(on, sc)
	sc.require(on, kind.drops(lefts, rights))
	t.outerJoins = t.outerJoins || kind.only == bothSides && (kind.keepLeft || kind.keepRight)
	on = t.hoistIn(on, sc)
	if kind.keepLeft {
		markPadded(rights)
	}
	if kind.keepRight {
		markPadded(lefts)
	}
	switch kind.only {
	case leftSide:
		sc.sources = sc.sources[:mid:mid]
	case rightSide:
		sc.sources = append(sc.sources[:start:start], rights...)
		if bareJoin(j.Left) {
			left = "(" + left + ")"
		}
		left, right = right, left
	}
	if len(conds) == 0 {
		if kind.word == "INNER JOIN" {
			return left + " CROSS JOIN " + right, nil
		}
		on = "TRUE"
	}
	return left + " " + kind.word + " " + right + " ON " + on, nil
}

// usingNames are the columns that a join merges.
func usingNames(j *syntax.Join, lefts, rights []*source) (names []string) {
	if !j.Natural {
		return j.Using
	}
	for _, src := range lefts {
		for _, c := range src.cols {
			if !c.hidden && len(columnsNamed(rights, c.name)) > 0 {
				names = append(names, c.name)
			}
		}
	}
	return names
}

func columnsNamed(srcs []*source, name string) []*sourceColumn {
	var out []*sourceColumn
	for _, s := range srcs {
		for _, c := range s.cols {
			if strings.EqualFold(c.name, name) {
				out = append(out, c)
			}
		}
	}
	return out
}

// using compares one merged column and makes its bare name mean the side that
// is never filled up with NULLs, or both if there is none.
func (t *translator) using(name string, lefts, rights []*source, kind joinKind, sc *scope) (string, error) {
	if err := t.ended(); err != nil {
		return "", err
	}
	key := strings.ToLower(name)
	ls, rs := columnsNamed(lefts, name), columnsNamed(rights, name)
	if m := sc.merged[key]; m != nil && len(ls) > 1 {
		ls = []*sourceColumn{m}
	}
	switch {
	case len(ls) == 0 || len(rs) == 0:
		return "", doriserr.New(doriserr.UnknownColumn, "Unknown column '%s' in 'from clause'", name)
	case len(ls) > 1 || len(rs) > 1:
		return "", doriserr.New(doriserr.Analysis, "Column '%s' in from clause is ambiguous", name)
	}
	l, r := ls[0], rs[0]
	if sc.merged == nil {
		sc.merged = map[string]*sourceColumn{}
	}
	sc.merged[key] = l
	switch {
	case kind.keepLeft && kind.keepRight:
		sc.merged[key] = &sourceColumn{src: l.src, name: l.name, sides: []*sourceColumn{l, r}}
	case kind.keepRight || kind.only == rightSide:
		sc.merged[key] = r
	}
	le, re, err := t.coerce(l.expr(), r.expr())
	if err != nil {
		return "", err
	}
	return mark(t.shaped(le.sql+" = "+re.sql, shape{equal: []string{le.sql, re.sql}}).sql), nil
}
