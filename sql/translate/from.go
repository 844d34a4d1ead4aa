package translate

import (
	"slices"
	"strconv"
	"strings"

	"vitess.io/vitess/go/vt/sqlparser"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// from translates FROM and fills the scope; "" if there is no table.
func (t *translator) from(list []sqlparser.TableExpr, sc *scope) (string, error) {
	if fromNothing(list) {
		return "", nil
	}
	parts := make([]string, len(list))
	for i, te := range list {
		var err error
		if parts[i], err = t.tableExpr(te, sc); err != nil {
			return "", err
		}
	}
	return strings.Join(parts, ", "), nil
}

// fromNothing reports whether a FROM is DUAL, which the parser also puts where there is none.
func fromNothing(list []sqlparser.TableExpr) bool {
	if len(list) != 1 {
		return false
	}
	a, ok := list[0].(*sqlparser.AliasedTableExpr)
	if !ok {
		return false
	}
	n, ok := a.Expr.(sqlparser.TableName)
	return ok && n.Qualifier.IsEmpty() && strings.EqualFold(n.Name.String(), "dual")
}

func (t *translator) tableExpr(te sqlparser.TableExpr, sc *scope) (string, error) {
	if err := t.enter(); err != nil {
		return "", err
	}
	defer t.leave()
	switch te := te.(type) {
	case *sqlparser.AliasedTableExpr:
		sql, err := t.aliasedTable(te, sc)
		if err != nil {
			return "", err
		}
		return sql, t.take(columnRoom*len(sc.joined[len(sc.joined)-1].cols), "a table")
	case *sqlparser.ParenTableExpr:
		return t.parenthesis(te.Exprs, sc)
	case *sqlparser.JoinTableExpr:
		if view := lateralOf(te); view != nil {
			return t.lateralView(te.LeftExpr, view, sc)
		}
		return t.join(te, sc)
	}
	return "", unsupported("%s", nodeName(te))
}

// parenthesis is (a), (a, b) or (a JOIN b ...): DuckDB takes the last alone.
func (t *translator) parenthesis(list []sqlparser.TableExpr, sc *scope) (string, error) {
	parts := make([]string, len(list))
	for i, te := range list {
		var err error
		if parts[i], err = t.tableExpr(te, sc); err != nil {
			return "", err
		}
		if _, join := te.(*sqlparser.JoinTableExpr); join && severalTables(te) {
			parts[i] = "(" + parts[i] + ")"
		}
	}
	if len(parts) == 1 {
		return parts[0], nil
	}
	return "(" + strings.Join(parts, " CROSS JOIN ") + ")", nil
}

func (t *translator) aliasedTable(a *sqlparser.AliasedTableExpr, sc *scope) (string, error) {
	switch e := a.Expr.(type) {
	case sqlparser.TableName:
		if call := t.fileCall(e); call != nil {
			return t.files(call, a, sc)
		}
		return t.table(e, a, sc)
	case *sqlparser.DerivedTable:
		if e.Lateral {
			return "", unsupported("LATERAL")
		}
		// A subquery in FROM sees the queries round its SELECT, not its neighbours.
		q, err := t.query(e.Select, &scope{parent: sc.parent, ctes: sc.ctes})
		if err != nil {
			return "", err
		}
		cols, err := outputs(q, a.Columns)
		if err != nil {
			return "", err
		}
		return t.derivedTable(q, &source{alias: a.As.String(), cols: cols}, sc)
	}
	return "", unsupported("%s", nodeName(a.Expr))
}

// derivedTable adds a subquery or a view's query as a source.
func (t *translator) derivedTable(q *query, src *source, sc *scope) (string, error) {
	src.sql = quoteName("__d" + strconv.Itoa(t.derived))
	t.derived++
	return "(" + t.inside(q) + ") AS " + src.sql, sc.add(src)
}

// table adds a table or view of the catalog or a subquery of WITH.
func (t *translator) table(n sqlparser.TableName, a *sqlparser.AliasedTableExpr, sc *scope) (string, error) {
	name, db := n.Name.String(), n.Qualifier.String()
	alias := a.As.String()
	if alias == "" {
		alias = name
	}
	if c := sc.cte(name); c != nil && db == "" {
		src := &source{alias: alias, sql: quoteName("__d" + strconv.Itoa(t.derived))}
		c.query.readers++
		t.derived++
		for _, col := range c.cols {
			src.cols = append(src.cols, new(*col))
		}
		return numbered(cteKind, slices.Index(t.ctes, c)) + " AS " + src.sql, sc.add(src)
	}
	if db == "" {
		if db = t.env.DB; db == "" {
			return "", doriserr.New(doriserr.NoDatabase, "No database selected")
		}
	}
	tbl, known := t.env.Catalog.Table(db, name)
	switch {
	case !known:
		return "", doriserr.New(doriserr.UnknownDatabase, "Unknown database '%s'", db)
	case tbl == nil:
		return "", doriserr.New(doriserr.UnknownTable, "Table [%s] does not exist in database [%s].", name, db)
	case len(tbl.Columns) == 0:
		return "", doriserr.New(doriserr.Internal, "table [%s] has no columns", name)
	case tbl.View != nil && len(a.Partitions) > 0:
		return "", meta.NotTable(db, name)
	case tbl.View != nil:
		q, cols, err := t.view(db, tbl)
		if err != nil {
			return "", err
		}
		return t.derivedTable(q, &source{db: db, alias: alias, cols: cols}, sc)
	case t.env.Changed != nil && t.env.Changed(tbl):
		return t.withUncommitted(tbl, a.Partitions, &source{db: db, alias: alias}, sc)
	}
	ref := &tableRef{TableRef: TableRef{Name: "__t" + strconv.Itoa(len(t.tables)), DB: db, Table: tbl}, used: map[int]bool{}}
	if err := ref.restrict(a.Partitions); err != nil {
		return "", err
	}
	t.tables = append(t.tables, ref)
	src := &source{db: db, alias: alias, sql: quoteName(ref.Name), anyCase: strings.EqualFold(db, meta.InformationSchema)}
	for i, c := range tbl.Columns {
		src.cols = append(src.cols, &sourceColumn{name: c.Name, sql: quoteName(c.Name), typ: c.Type, ref: ref, index: i, hidden: i >= len(tbl.Visible())})
	}
	return src.sql, sc.add(src)
}

// restrict notes the names in PARTITION (...), where rewrite has put those of TABLET too.
func (r *tableRef) restrict(names sqlparser.Partitions) error {
	for _, n := range names {
		name, tablet := strings.CutPrefix(n.String(), tabletMark)
		if !tablet {
			if r.Table.PartitionByName(name) == nil {
				return doriserr.New(doriserr.Analysis, "partition %s does not exist in table %s", name, r.Table.Name)
			}
			r.Partitions = append(r.Partitions, name)
			continue
		}
		id, err := strconv.ParseInt(name, 10, 64)
		if err != nil {
			return doriserr.New(doriserr.Analysis, "%s is not the id of a tablet", name)
		}
		r.Tablets = append(r.Tablets, id)
	}
	return nil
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

// joinMarks are the tables that stand for joins which the grammar lacks.
var joinMarks = map[string]joinKind{
	"__full":       {word: "FULL JOIN", keepLeft: true, keepRight: true},
	"__left_semi":  {word: "SEMI JOIN", only: leftSide},
	"__right_semi": {word: "SEMI JOIN", only: rightSide},
	"__left_anti":  {word: "ANTI JOIN", only: leftSide, keepLeft: true},
	"__right_anti": {word: "ANTI JOIN", only: rightSide, keepRight: true},
}

// kindOf is a join's kind, and its left side without a mark.
func kindOf(j *sqlparser.JoinTableExpr) (kind joinKind, left sqlparser.TableExpr) {
	if in, ok := j.LeftExpr.(*sqlparser.JoinTableExpr); ok {
		if a, ok := in.RightExpr.(*sqlparser.AliasedTableExpr); ok {
			if kind, ok := joinMarks[sqlparser.String(a.Expr)]; ok {
				return kind, in.LeftExpr
			}
		}
	}
	switch j.Join {
	case sqlparser.LeftJoinType, sqlparser.NaturalLeftJoinType:
		return joinKind{word: "LEFT JOIN", keepLeft: true}, j.LeftExpr
	case sqlparser.RightJoinType, sqlparser.NaturalRightJoinType:
		return joinKind{word: "RIGHT JOIN", keepRight: true}, j.LeftExpr
	}
	return joinKind{word: "INNER JOIN"}, j.LeftExpr
}

// join translates a join. USING and NATURAL become conditions, so that a column
// name never stands for two columns in the SQL.
func (t *translator) join(j *sqlparser.JoinTableExpr, sc *scope) (string, error) {
	kind, leftExpr := kindOf(j)
	start := len(sc.sources)
	left, err := t.tableExpr(leftExpr, sc)
	if err != nil {
		return "", err
	}
	mid := len(sc.sources)
	right, err := t.tableExpr(j.RightExpr, sc)
	if err != nil {
		return "", err
	}
	if _, nested := j.RightExpr.(*sqlparser.JoinTableExpr); nested && severalTables(j.RightExpr) {
		right = "(" + right + ")"
	}
	natural := j.Join == sqlparser.NaturalJoinType || j.Join == sqlparser.NaturalLeftJoinType || j.Join == sqlparser.NaturalRightJoinType
	var conds []string
	lefts, rights := sc.sources[start:mid:mid], sc.sources[mid:]
	if natural || (j.Condition != nil && j.Condition.Using != nil) {
		names, err := usingNames(j, lefts, rights, natural)
		if err != nil {
			return "", err
		}
		for _, n := range names {
			c, err := t.using(n, lefts, rights, kind, sc)
			if err != nil {
				return "", err
			}
			conds = append(conds, c)
		}
	} else if j.Condition != nil && j.Condition.On != nil {
		c, err := t.condition(j.Condition.On, sc)
		if err != nil {
			return "", err
		}
		conds = append(conds, c)
	}
	on := strings.Join(conds, " AND ")
	if len(conds) > 1 {
		t.shapes[on] = shape{and: conds}
	}
	sc.require(on, kind.drops(lefts, rights))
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
		if _, nested := leftExpr.(*sqlparser.JoinTableExpr); nested && severalTables(leftExpr) {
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
func usingNames(j *sqlparser.JoinTableExpr, lefts, rights []*source, natural bool) ([]string, error) {
	var names []string
	if !natural {
		for _, c := range j.Condition.Using {
			names = append(names, c.String())
		}
		return names, nil
	}
	for _, src := range lefts {
		for _, c := range src.cols {
			if !c.hidden && len(columnsNamed(rights, c.name)) > 0 {
				names = append(names, c.name)
			}
		}
	}
	return names, nil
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
