package translate

import (
	"cmp"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// from translates FROM and fills the scope; nil if there is no table.
func (b *binder) from(list []syntax.Table, sc *scope) *expr.Node {
	parts := make([]*expr.Node, len(list))
	for i, te := range list {
		parts[i] = b.tableExpr(te, sc)
	}
	return expr.Join(parts, ", ")
}

func (b *binder) tableExpr(te syntax.Table, sc *scope) (sql *expr.Node) {
	b.enter()
	defer b.leave()
	switch te := te.(type) {
	case *syntax.TableList:
		return b.parenthesis(te.Tables, sc)
	case *syntax.Join:
		return b.join(te, sc)
	case *syntax.LateralView:
		return b.lateralView(te, sc)
	case *syntax.TableName:
		sql = b.table(te, sc)
	case *syntax.TableFunc:
		sql = b.files(te, sc)
	case *syntax.Derived:
		sql = b.fromSubquery(te, sc)
	}
	return must(sql, b.budget.Take(columnBytes*len(sc.Joined[len(sc.Joined)-1].Columns), "a table"))
}

// parenthesis is (a), (a, b) or (a JOIN b ...): DuckDB takes the last alone.
func (b *binder) parenthesis(list []syntax.Table, sc *scope) *expr.Node {
	parts := make([]*expr.Node, len(list))
	for i, te := range list {
		parts[i] = b.tableExpr(te, sc)
		if bareJoin(te) {
			parts[i] = expr.SQL("($1)", parts[i])
		}
	}
	if len(parts) == 1 {
		return parts[0]
	}
	return expr.SQL("($1)", expr.Join(parts, " CROSS JOIN "))
}

// fromSubquery adds a subquery in FROM. It sees the queries around its SELECT, not its neighbours.
func (b *binder) fromSubquery(d *syntax.Derived, sc *scope) *expr.Node {
	q := b.query(d.Query, withCTEs(sc.parent, sc.ctes))
	cols := must(q.Derive(d.Columns))
	return b.derivedTable(q, &logical.Source{Alias: d.Alias, Columns: cols}, sc)
}

// derivedTable adds a subquery or a view's query as a source.
func (b *binder) derivedTable(q *logical.Query, src *logical.Source, sc *scope) *expr.Node {
	src.Ident = expr.Ident(b.tree.NewName("__d"))
	return must(expr.SQL("($1) AS $2", b.tree.Refer(q), src.Ident), sc.Add(src))
}

// table adds a table or view of the catalog or a subquery of WITH.
func (b *binder) table(n *syntax.TableName, sc *scope) *expr.Node {
	name, db, alias := n.Name, n.DB, cmp.Or(n.Alias, n.Name)
	if b.given != nil {
		return b.givenTable(alias, sc)
	}
	if c := sc.cte(name); c != nil && db == "" {
		if c.recursion != nil {
			return b.previous(c.recursion, alias, sc)
		}
		src := b.mention(c.cols, alias)
		c.Query.Readers++
		return must(expr.SQL("$1 AS $2", expr.Refer(c.Name, c.CTE), src.Ident), sc.Add(src))
	}
	db = cmp.Or(db, b.env.DB)
	if db == "" {
		panic(refusal(doriserr.NoDatabase, "No database selected"))
	}
	restricted := len(n.Partitions)+len(n.Tablets) > 0
	tbl, known := b.env.Catalog.Table(db, name)
	b.countHidden(db, name, tbl)
	switch {
	case !known:
		panic(refusal(doriserr.UnknownDatabase, "Unknown database '%s'", db))
	case tbl == nil:
		panic(refusal(doriserr.UnknownTable, "Table [%s] does not exist in database [%s].", name, db))
	case len(tbl.Columns) == 0:
		panic(refusal(doriserr.Internal, "table [%s] has no columns", name))
	case tbl.View != nil && restricted:
		panic(bailout{meta.NotTable(db, tbl)})
	case tbl.View != nil:
		q, cols := b.view(db, tbl)
		return b.derivedTable(q, &logical.Source{DB: db, Alias: alias, Columns: cols, Stored: n}, sc)
	case b.env.hasChanged(tbl):
		src := &logical.Source{DB: db, Alias: alias}
		sc.noteTable(src, tbl)
		return b.withUncommitted(tbl, restricted, src, sc)
	}
	if n.Temporary {
		tbl = tbl.Temporaries()
	}
	must(tbl.Named(n.Partitions))
	src, from := b.tree.Scan(&logical.TableRef{DB: db, Table: tbl, Partitions: n.Partitions, Tablets: n.Tablets})
	src.Alias, src.Stored, src.AnyCase = alias, n, strings.EqualFold(db, meta.InformationSchema)
	sc.noteTable(src, tbl)
	return must(from, sc.Add(src))
}

// mention is a new source with the columns of a subquery of WITH.
func (b *binder) mention(cols []*logical.Column, alias string) *logical.Source {
	src := &logical.Source{Alias: alias, Ident: expr.Ident(b.tree.NewName("__d"))}
	for _, col := range cols {
		src.Columns = append(src.Columns, new(*col))
	}
	return src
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
func (k joinKind) drops(lefts, rights []*logical.Source) (out []*logical.Source) {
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

// checkAsofAlias keeps another system's ASOF JOIN from silently becoming a plain join. A stored view keeps its meaning.
func (b *binder) checkAsofAlias(j *syntax.Join) {
	if j.AfterAsof && len(b.views.open) == 0 && b.pins == nil {
		panic(refusal(doriserr.Parse, "ASOF JOIN must specify MATCH_CONDITION: write %s. If asof is an alias, put AS before it", syntax.AsofForm))
	}
}

// join translates a join. USING and NATURAL become conditions, so that a column
// name never stands for two columns in the SQL.
func (b *binder) join(j *syntax.Join, sc *scope) *expr.Node {
	b.checkAsofAlias(j)
	kind := joinKinds[j.Kind]
	start := len(sc.Sources)
	left := b.tableExpr(j.Left, sc)
	mid := len(sc.Sources)
	outerUses := sc.parent.uses()
	right := b.tableExpr(j.Right, sc)
	if j.Match != nil && sc.parent.uses() != outerUses { // the engine would match against the rows for all outer rows at once
		panic(unsupported("a column of an outer query in the right table of an ASOF JOIN"))
	}
	if kind.only == bothSides && (kind.keepLeft || kind.keepRight) && j.Match == nil {
		left, right = sealJoin(j.Left, left, sc), sealJoin(j.Right, right, sc)
	}
	if bareJoin(j.Right) {
		right = expr.SQL("($1)", right)
	}
	var conds []*expr.Node
	lefts, rights := sc.Sources[start:mid:mid], sc.Sources[mid:]
	names := usingNames(j, lefts, rights)
	b.pins.noteUsing(j, names, lefts, rights)
	for _, name := range names {
		c := b.using(name, lefts, rights, kind, sc)
		conds = append(conds, c)
	}
	if j.On != nil {
		conds = append(conds, b.filter(j.On, sc))
	}
	on := expr.Join(conds, " AND ")
	if len(conds) > 1 {
		on = expr.Condition(expr.And, on, conds...)
	}
	if j.Match != nil {
		on = must(sc.JoinNearest(b.condition(j.Match, sc), on, lefts, rights, kind.drops(lefts, rights)))
		return expr.SQL("$1 ASOF $2 $3 ON $4", left, kind.word, right, b.tree.HoistIn(on, sc.Query))
	}
	sc.noteJoin(j, rights)
	filteredRange := logical.IsFilteredRange(on, lefts, rights)
	if filteredRange {
		on = logical.HideThirdInequality(on, lefts, rights)
	}
	on = sc.LimitEqualities(on)
	on = anchorDraws(on)
	sc.Require(on, kind.drops(lefts, rights))
	sc.subqueryInOn = sc.subqueryInOn || j.Kind != syntax.InnerJoin && on.Has(expr.References)
	if filteredRange && j.Kind != syntax.InnerJoin && kind.only == bothSides {
		on = logical.HideJoinKeys(on, lefts, rights)
	}
	on = b.tree.HoistIn(on, sc.Query)
	if kind.keepLeft {
		markPadded(rights)
	}
	if kind.keepRight {
		markPadded(lefts)
	}
	switch kind.only {
	case leftSide:
		sc.Sources = sc.Sources[:mid:mid]
	case rightSide:
		sc.Sources = append(sc.Sources[:start:start], rights...)
		if bareJoin(j.Left) {
			left = expr.SQL("($1)", left)
		}
		left, right = right, left
	}
	if filteredRange && kind.only != bothSides { // the engine computes EXISTS by an inner join
		test := "EXISTS"
		if kind.keepLeft || kind.keepRight {
			test = "NOT EXISTS"
		}
		return expr.SQL("$1 INNER JOIN (SELECT 1) ON $2 (SELECT 1 FROM $3 WHERE $4)", left, test, right, on)
	}
	if len(conds) == 0 {
		if kind.word == "INNER JOIN" {
			return expr.SQL("$1 CROSS JOIN $2", left, right)
		}
		on = expr.Raw("TRUE")
	}
	return expr.SQL("$1 $2 $3 ON $4", left, kind.word, right, on)
}

// sealJoin drops the hidden columns that the engine adds to an operand of an outer join for subqueries in ON.
// The engine's merge join would take them for other columns in its unmatched rows.
func sealJoin(operand syntax.Table, sql *expr.Node, sc *scope) *expr.Node {
	if !severalTables(operand) || !sc.subqueryInOn {
		return sql
	}
	sql = expr.SQL("$1 LEFT JOIN (SELECT 1) ON TRUE", sql)
	if bareJoin(operand) {
		return sql
	}
	return expr.SQL("($1)", sql) // the operand was in parentheses
}

// usingNames are the columns that a join merges.
func usingNames(j *syntax.Join, lefts, rights []*logical.Source) (names []string) {
	if !j.Natural {
		return j.Using
	}
	for _, src := range lefts {
		for _, c := range src.Columns {
			if !c.Hidden && !slices.Contains(names, c.Name) && len(columnsNamed(rights, c.Name)) > 0 {
				names = append(names, c.Name)
			}
		}
	}
	return names
}

func columnsNamed(srcs []*logical.Source, name string) []*logical.Column {
	var out []*logical.Column
	for _, s := range srcs {
		for _, c := range s.Columns {
			if strings.EqualFold(c.Name, name) {
				out = append(out, c)
			}
		}
	}
	return out
}

// using compares one merged column and makes its bare name mean the side that
// is never filled up with NULLs, or both if there is none.
func (b *binder) using(name string, lefts, rights []*logical.Source, kind joinKind, sc *scope) *expr.Node {
	check(b.budget.Err())
	key := strings.ToLower(name)
	ls, rs := columnsNamed(lefts, name), columnsNamed(rights, name)
	if m := sc.merged[key]; m != nil && len(ls) > 1 {
		ls = []*logical.Column{m}
	}
	switch {
	case len(ls) == 0 || len(rs) == 0:
		panic(refusal(doriserr.UnknownColumn, "Unknown column '%s' in 'from clause'", name))
	case len(ls) > 1 || len(rs) > 1:
		panic(refusal(doriserr.Analysis, "Column '%s' in from clause is ambiguous", name))
	}
	l, r := ls[0], rs[0]
	if sc.merged == nil {
		sc.merged = map[string]*logical.Column{}
	}
	sc.merged[key] = l
	switch {
	case kind.keepLeft && kind.keepRight:
		sc.merged[key] = &logical.Column{Source: l.Source, Name: l.Name, Sides: []*logical.Column{l, r}, Zone: b.env.Now.Location()}
	case kind.keepRight || kind.only == rightSide:
		sc.merged[key] = r
	}
	return must(b.rules.Equality(l.Value(), r.Value()))
}

// severalTables reports whether a part of FROM is translated to a join.
func severalTables(te syntax.Table) bool {
	switch te := te.(type) {
	case *syntax.TableList:
		return len(te.Tables) > 1 || severalTables(te.Tables[0])
	case *syntax.LateralView:
		return severalTables(te.Left)
	case *syntax.Join:
		return true
	}
	return false
}

// bareJoin is severalTables for what has no parentheses of its own.
func bareJoin(te syntax.Table) bool {
	_, list := te.(*syntax.TableList)
	return !list && severalTables(te)
}

// lateralView gives each row on the left one row for each member of a value.
func (b *binder) lateralView(v *syntax.LateralView, sc *scope) *expr.Node {
	first := len(sc.Joined)
	left := b.tableExpr(v.Left, sc)
	args := b.exprs(v.Call.Args, sc)
	inUTC := len(args) == 1 && args[0].Class() == function.NestedClass && args[0].Origin() != nil && !args[0].Origin().Partial
	if inUTC {
		args[0] = args[0].Origin().Instant()
	}
	cols := must(b.rules.Explode(v.Call.Name, args, len(v.Columns)))
	if len(cols) != len(v.Columns) {
		panic(refusal(doriserr.Analysis, "%s needs %d column names after AS", strings.TrimSuffix(v.Call.Name, "_outer"), len(cols)))
	}
	src, inherited := &logical.Source{Alias: v.Alias}, func() logical.Analysis { return logical.SharedAnalysis(args[0].Node) }
	for i, c := range cols {
		if inUTC && c.Type.Kind == value.DateTime {
			c.Type.Precision = value.WithLocalZone
		}
		src.Columns = append(src.Columns, &logical.Column{Name: v.Columns[i], Type: c.Type, Inherited: inherited})
	}
	return must(b.tree.AddLateral(sc.Query, left, first, severalTables(v.Left), src, function.NodesOf(cols)))
}

// markPadded notes that an outer join may pad these sources with NULLs.
func markPadded(sources []*logical.Source) {
	for _, s := range sources {
		s.Padded = true
	}
}
