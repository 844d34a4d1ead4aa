package translate

import (
	"cmp"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// query is a translated SELECT, UNION or VALUES. Its texts have marks.
type query struct {
	with  []*cte
	items []item
	// A SELECT has these clauses, "" for none; a UNION has its arms.
	distinct        bool
	from, group     string
	where           []string
	having, qualify string
	arms            []*query
	op              string // between the arms
	order           []sortItem
	limit, offset   string
	// sortAll keeps DuckDB 1.5.6 from using its top-N operator. That drops rows in scans below outer
	// joins too, whose partners then get NULLs and come first. In the arms of a UNION, it cuts its bound
	// to the width of each scan's integers. Correlated queries never use it.
	sortAll bool
	// sortsOutside says that the ORDER BY of a UNION has expressions, which need a SELECT around it.
	sortsOutside bool
	// named says that the columns carry their names for clients, not c0, c1, ...
	named bool
	node
}

// sortItem is a key of ORDER BY, or the position of an output column, and its way.
type sortItem struct{ key, way string }

// item is one output column.
type item struct {
	expr
	name string
	// named says that name is an alias or a column and not the expression's text.
	named bool
	// generated says that it is a column of a subquery whose name is such a text.
	generated      bool
	db, table, org string
	from           *sourceColumn
	// star is the one that stands for it, or nil.
	star *syntax.Star
	// as is the type that a UNION wants; Invalid for the expression's own.
	as value.Type
	// inherited is sourceColumn.inherited, for the result of a recursion.
	inherited func() wording
}

// closed reports whether a query needs parentheses as an arm.
func (q *query) closed() bool { return len(q.order) > 0 || q.limit != "" || q.with != nil }

// inside is the mark of a query in the text around it.
func (t *translator) inside(q *query) string {
	t.queries = append(t.queries, q)
	return numbered(queryKind, len(t.queries)-1)
}

// columns is the select list.
func (q *query) columns() string {
	list := make([]string, len(q.items))
	for i, it := range q.items {
		list[i] = it.value() + " AS " + quoteName(q.columnName(i))
	}
	return strings.Join(list, ", ")
}

func (q *query) columnName(i int) string {
	if q.named {
		return q.items[i].name
	}
	return "c" + strconv.Itoa(i)
}

func (it *item) value() string {
	if it.as.Kind != value.Invalid && !it.null {
		return convert(it.expr, it.as)
	}
	if it.null && it.typ.Kind != value.Invalid {
		return "CAST(NULL AS " + it.typ.EngineName() + ")"
	}
	return it.sql
}

// tail is ORDER BY and LIMIT.
func (q *query) tail() string {
	var sb strings.Builder
	for i, o := range q.order {
		sb.WriteString([]string{" ORDER BY ", ", "}[min(i, 1)] + o.key + o.way)
	}
	if q.limit != "" && q.sortAll && !q.correlated() {
		// The operator needs a constant, and a UNION takes no subquery here.
		sb.WriteString(" LIMIT " + q.limit + " + CAST(floor(random()) AS BIGINT)")
	} else if q.limit != "" {
		sb.WriteString(" LIMIT " + q.limit)
	}
	if q.offset != "" {
		sb.WriteString(" OFFSET " + q.offset)
	}
	return sb.String()
}

// query translates a SELECT, UNION or parenthesized one.
func (t *translator) query(stmt syntax.Query, parent *scope) (q *query, err error) {
	if err := t.enter(); err != nil {
		return nil, err
	}
	defer t.leave()
	defer func(before int, outer syntax.Query) {
		t.present = outer
		if err == nil {
			q.volatile = t.volatile != before
		}
	}(t.volatile, t.present)
	t.present = stmt
	switch s := stmt.(type) {
	case *syntax.Select:
		return t.selectQuery(s, parent)
	case *syntax.SetOp:
		return t.union(s, parent)
	}
	return t.values(stmt.(*syntax.Values), parent)
}

// withs translates WITH; the scope knows its names afterwards.
func (t *translator) withs(w *syntax.With, s *scope) ([]*cte, error) {
	if w == nil {
		return nil, nil
	}
	s.ctes = map[string]*cte{}
	var out []*cte
	for _, c := range w.CTEs {
		var q *query
		var err error
		if w.Recursive && mentions(c.Query, c.Name) {
			q, err = t.recursive(c, s)
		} else {
			q, err = t.query(c.Query, s)
		}
		if err != nil {
			return nil, err
		}
		name := quoteName("__w" + strconv.Itoa(t.derived))
		t.derived++
		cols, err := t.outputs(q, c.Columns)
		if err != nil {
			return nil, err
		}
		e := &cte{sql: name, cols: cols, query: q}
		t.ctes = append(t.ctes, e)
		out = append(out, e)
		s.ctes[c.Name] = e
	}
	return out, nil
}

// outputs are a subquery's columns for the query around it.
func (t *translator) outputs(q *query, names []string) ([]*sourceColumn, error) {
	if names != nil && len(names) != len(q.items) {
		return nil, doriserr.New(doriserr.Analysis, "The column list of a derived table has %d names for %d columns", len(names), len(q.items))
	}
	cols := make([]*sourceColumn, len(q.items))
	seen := map[string]bool{}
	for i, it := range q.items {
		name := it.name
		if names != nil {
			name = names[i]
		}
		if seen[strings.ToLower(name)] {
			return nil, doriserr.New(doriserr.Analysis, "Duplicate column name '%s'", name)
		}
		seen[strings.ToLower(name)] = true
		cols[i] = &sourceColumn{name: name, sql: quoteName("c" + strconv.Itoa(i)), typ: it.typ, of: q, index: i, computed: !it.declared, generated: names == nil && (!it.named || it.generated)}
		cols[i].times = spellsTime(it.expr)
	}
	t.fence(q, cols)
	q.derived, q.wanted, q.early = true, map[int]bool{}, map[string]int{}
	return cols, nil
}

// maxJoined is MySQL's limit too. To order the joins of more takes DuckDB's planner
// minutes, in which it cannot be interrupted.
const maxJoined = 61

func (t *translator) selectQuery(s *syntax.Select, parent *scope) (*query, error) {
	sc := parent.inner()
	q := &query{distinct: s.Distinct}
	defer t.finish(q, sc)
	var err error
	if sc.named, err = namedWindows(s.Windows); err != nil {
		return nil, err
	}
	if q.with, err = t.withs(s.With, sc); err != nil {
		return nil, err
	}
	if q.from, err = t.from(s.From, sc); err != nil {
		return nil, err
	}
	if s.Where != nil {
		c, err := t.condition(s.Where, sc)
		if err != nil {
			return nil, err
		}
		c = t.limitEqualities(c, sc)
		q.where = append(q.where, c)
		sc.require(c, sc.sources)
	}
	q.grouped = s.GroupBy != nil || aggregates(s)
	sc.windowsHere = true
	if err := t.selectList(s, sc, q); err != nil {
		return nil, err
	}
	sc.windowsHere = false
	if q.group, err = t.groupBy(s, sc, q); err != nil {
		return nil, err
	}
	if s.Having != nil {
		groups := sc.groups
		if sc.mode = aliasLast; groups == nil {
			sc.groups = map[string]bool{} // no column is grouped, so each alias wins
		}
		c, err := t.condition(s.Having, sc)
		sc.groups = groups
		if err != nil {
			return nil, err
		}
		c = t.limitEqualities(c, sc)
		if q.grouped {
			q.having = c
		} else {
			q.where = append(q.where, c)
		}
	}
	sc.windowsHere = true
	if s.Qualify != nil {
		sc.mode = aliasLast
		if q.qualify, err = t.condition(s.Qualify, sc); err != nil {
			return nil, err
		}
	}
	if err = t.orderLimit(&s.Clauses, sc, q); err != nil {
		return nil, err
	}
	if q.grouped {
		if err := t.checkGrouped(s, sc, q); err != nil {
			return nil, err
		}
	}
	t.hoistClauses(q, sc)
	return q, nil
}

func (t *translator) item(se *syntax.Item, sc *scope) (item, error) {
	if se.Assigns != "" {
		t.assign(se.Expr, se.Assigns)
	}
	before := len(sc.windows)
	e, err := t.expr(se.Expr, sc)
	if err != nil {
		return item{}, err
	}
	e = t.groupedConstant(e, se, sc)
	e.window = len(sc.windows) != before
	it := item{expr: e, name: se.Alias, named: se.Alias != ""}
	if n, ok := se.Expr.(*syntax.Column); ok {
		it.name, it.named = cmp.Or(se.Alias, n.Name), true
		if c, _ := sc.find(n); c != nil && !t.anyValues[looseColumn{node: n}] {
			it.org, it.table, it.db, it.from = c.name, c.src.alias, c.src.db, c
		}
	}
	if !it.named {
		it.name = nodeName(se.Expr)
	}
	return it, nil
}

// quoteName makes a SQL identifier.
func quoteName(s string) string {
	// DuckDB has no empty names and its parser ends at NUL.
	if s = strings.ReplaceAll(s, "\x00", ""); s == "" {
		s = " "
	}
	return `"` + strings.ReplaceAll(s, `"`, `""`) + `"`
}

func itoa(n int) string { return strconv.Itoa(n) }
