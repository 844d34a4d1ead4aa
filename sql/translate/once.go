package translate

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// The engine evaluates all of a lambda's body, and all that follows a LATERAL VIEW, for each element.
// With a text or an ARRAY of the row in it, that takes the square of the row's size. So such
// expressions are computed once, before the elements, and names take their place.

// derivedList marks a list that is made of one operand alone, so that it can be computed once too.
func (t *translator) derivedList(list, operand string) string {
	free, known := t.free[operand]
	if !known {
		return list
	}
	list = mark(list)
	t.free[list], t.volatiles[list] = free, t.volatiles[operand]
	return list
}

// costly reports whether an expression reads or makes a value of any length, and is the same
// wherever the lambda parameters from number first on are in use.
func (t *translator) costly(e string, first int) bool {
	free, known := t.free[e]
	inner := e[len(open) : len(e)-len(shut)]
	if !known || free>>first != 0 || t.volatiles[e] || !strings.Contains(inner, "(") || !fitsLambda(e) {
		return false
	}
	return t.types[e].IsNested() || slices.ContainsFunc(outermost(inner), func(arg string) bool {
		typ, scalar := t.types[arg]
		return !scalar || typ.IsVar()
	})
}

// brackets matches the parentheses of SQL, and the marks, literals and names within which none counts.
var brackets = regexp.MustCompile(`\x00.|'[^']*'|"[^"]*"|\berror\(|[()]`)

// catchable is SQL whose calls of error, which the engine does not allow within TRY, fail in a way that it does.
func catchable(sql string) string {
	var sb strings.Builder
	from, depth := 0, 0
	for _, at := range brackets.FindAllStringIndex(sql, -1) {
		switch token := sql[at[0]:at[1]]; {
		case token == "error(" && depth == 0:
			sb.WriteString(sql[from:at[0]] + "CASE WHEN CAST('failed' AS BOOLEAN) THEN NULL END")
			depth++
		case token == "error(", token == "(" && depth > 0:
			depth++
		case token == ")" && depth > 0:
			from, depth = at[1], depth-1
		}
	}
	return sb.String() + sql[from:]
}

// early is what stands for an expression that name computes before the elements, or "" if name
// cannot. A branch or a WHERE may spare the row later, so a failure has to wait: the expression
// is then computed again, where it was written.
func (t *translator) early(e string, name func(sql string, typ value.Type) string) string {
	tried := e
	if strings.Contains(e, "error(") {
		tried = catchable(e)
	}
	if tried == e {
		return name(e, t.types[e])
	}
	// Without the lambda, the optimizer would take what both have in common out of TRY.
	try := func(sql string) string { return mark(let("__t", "0", "TRY("+sql+")")) }
	result := name(try(tried), t.types[e])
	if result == "" {
		return ""
	}
	isNull := name(try(tried+" IS NULL"), boolType)
	return mark("(CASE WHEN " + isNull + " IS NULL THEN " + e + " ELSE " + result + " END)")
}

// rewrite replaces expressions from the outside in. Where with returns "", it goes on within.
func (t *translator) rewrite(sql string, with func(e string) string) string {
	var sb strings.Builder
	for {
		i := strings.Index(sql, open)
		if i < 0 {
			return sb.String() + sql
		}
		e := marked(sql[i:])
		now := with(e)
		if now == "" {
			now = open + t.rewrite(e[len(open):len(e)-len(shut)], with) + shut
		}
		if typ, known := t.types[e]; known {
			t.types[now], t.volatiles[now] = typ, t.volatiles[e]
		}
		sb.WriteString(sql[:i] + now)
		sql = sql[i+len(e):]
	}
}

// hoist takes what is costly out of a lambda's body, and notes it in o. It is computed only if there is an element.
func (t *translator) hoist(body string, l *syntax.Lambda, o *operands) string {
	name := func(e string, _ value.Type) string {
		e = "CASE WHEN len(" + o.columns[0].tokens + ") > 0 THEN " + e + " END"
		if !slices.Contains(o.hoisted, e) {
			o.hoisted = append(o.hoisted, e)
		}
		return o.name + "_once[" + itoa(slices.Index(o.hoisted, e)+1) + "]"
	}
	lazy := syntax.Contains(l, branches)
	return t.rewrite(body, func(e string) string {
		switch {
		case !t.costly(e, len(t.bindings)):
			return ""
		case lazy:
			return t.early(e, name)
		}
		return name(e, t.types[e])
	})
}

// lateral is a LATERAL VIEW of a SELECT.
type lateral struct {
	// src has its columns, and left are the sources that it extends. before has the columns that are
	// computed before it, which names finds by their expressions. defined is their part of a select list.
	src, before *source
	left        []*source
	names       map[string]string
	defined     string
	// list is the mark in FROM that becomes those columns. Unless the view is joined, they need a
	// SELECT of their own, which ends at the mark end.
	list, end string
	joined    bool
}

// beforeViews returns a rule for rewrite that has the views of a SELECT, or those of its derived tables,
// compute what is costly and does not depend on them. It is nil if there are none.
func (t *translator) beforeViews(sc *scope) func(e string) string {
	if !sc.exploded() {
		return nil
	}
	columns := columnsOf(sc.joined)
	return func(e string) string {
		if !t.costly(e, 0) {
			return ""
		}
		return t.early(e, func(e string, typ value.Type) string { return t.before(e, typ, sc.views, columns) })
	}
}

// exploded reports whether a SELECT or one of its derived tables has a view.
func (s *scope) exploded() bool {
	return s.views != nil || slices.ContainsFunc(s.joined, func(s *source) bool { return s.query() != nil && s.query().exploded })
}

// before is the text of a column that has an expression before the first view that it does not depend on, "" if there is none.
func (t *translator) before(e string, typ value.Type, views []*lateral, columns map[string]*sourceColumn) string {
	if name := t.beforeInnerView(e, typ, columns); name != "" {
		return name
	}
	return t.beforeView(viewAfter(e, views, columns), e, typ)
}

func columnsOf(sources []*source) map[string]*sourceColumn {
	columns := map[string]*sourceColumn{}
	for _, src := range sources {
		for _, c := range withMembers(src.cols) {
			columns[c.text()] = c
		}
	}
	return columns
}

// usedColumns are the columns in an expression, nil if one is not among those given.
func usedColumns(e string, columns map[string]*sourceColumn) (used []*sourceColumn) {
	for atom := range atoms(e) {
		if c := columns[atom]; c != nil {
			used = append(used, c)
		} else if strings.HasPrefix(atom, open+`"`) {
			return nil
		}
	}
	return unique(used)
}

// viewAfter is the first view that extends all sources of an expression, or nil.
func viewAfter(e string, views []*lateral, columns map[string]*sourceColumn) *lateral {
	used := usedColumns(e, columns)
	for _, v := range views {
		if used != nil && !v.src.padded && !slices.ContainsFunc(used, func(c *sourceColumn) bool { return !slices.Contains(v.left, c.src) }) {
			return v
		}
	}
	return nil
}

// beforeView is the text of a column that has an expression before a view, "" if v is nil.
func (t *translator) beforeView(v *lateral, e string, typ value.Type) string {
	if v == nil {
		return ""
	}
	if v.names[e] == "" {
		c := &sourceColumn{src: v.before, sql: quoteName("__DORIS_ONCE_" + itoa(t.derived)), typ: typ}
		t.derived++
		v.before.cols, v.names[e], t.columns[c.text()] = append(v.before.cols, c), c.text(), c
		v.defined += ", " + e + " AS " + c.sql
	}
	return v.names[e]
}

// beforeInnerView is beforeView for an expression of the columns that one derived table passes on.
func (t *translator) beforeInnerView(e string, typ value.Type, columns map[string]*sourceColumn) string {
	used := usedColumns(e, columns)
	if used == nil {
		return ""
	}
	src, q := used[0].src, used[0].of
	if q == nil || !q.exploded || src.padded || slices.ContainsFunc(used, func(c *sourceColumn) bool { return c.src != src }) {
		return ""
	}
	// All readers of a subquery of WITH share the column, or their number would multiply with each level.
	key := withColumns(e, used, func(c *sourceColumn) string { return "#" + itoa(c.index) })
	n, known := q.early[key]
	if !known {
		n = t.showEarly(q, e, typ, used)
		q.early[key] = n
	}
	if n < 0 {
		return ""
	}
	c := &sourceColumn{src: src, sql: quoteName("c" + itoa(n)), typ: typ, of: q, index: n}
	t.columns[c.text()] = c
	return c.text()
}

func withColumns(e string, used []*sourceColumn, with func(*sourceColumn) string) string {
	var pairs []string
	for _, c := range used {
		pairs = append(pairs, c.text(), with(c))
	}
	return strings.NewReplacer(pairs...).Replace(e)
}

// showEarly adds a column to a query, for an expression of those it has, and returns its index. It
// returns -1 unless a SELECT in it can compute that before a view.
func (t *translator) showEarly(q *query, e string, typ value.Type, used []*sourceColumn) int {
	selects := q.selects()
	inner := map[*query]string{}
	for _, s := range selects {
		inner[s] = withColumns(e, used, func(c *sourceColumn) string { return s.spelledOut(s.items[c.index].sql) })
		differs := func(c *sourceColumn) bool {
			it := &s.items[c.index]
			return it.null || it.typ != c.typ || it.as.Kind != value.Invalid || t.volatiles[it.sql]
		}
		if s.arms != nil || s.grouped || s.distinct || slices.ContainsFunc(used, differs) || !fitsLambda(inner[s]) || catchable(inner[s]) != inner[s] {
			return -1
		}
	}
	found := false
	for _, s := range selects {
		name := t.before(inner[s], typ, s.views, t.columns)
		inner[s], found = cmp.Or(name, inner[s]), found || name != ""
	}
	if !found {
		return -1
	}
	q.show(typ, func(s *query) string { return inner[s] })
	return len(q.items) - 1
}

// spelledOut is the expression that a column before one of the views has, or else sql itself.
func (q *query) spelledOut(sql string) string {
	for _, v := range q.views {
		for e, name := range v.names {
			if name == sql {
				return e
			}
		}
	}
	return sql
}

// hoistIn applies beforeViews to a part of FROM.
func (t *translator) hoistIn(sql string, sc *scope) string {
	if once := t.beforeViews(sc); once != nil {
		return t.rewrite(sql, once)
	}
	return sql
}

// hoistClauses applies beforeViews to the clauses of a finished SELECT.
func (t *translator) hoistClauses(q *query, sc *scope) {
	once := t.beforeViews(sc)
	if once == nil {
		return
	}
	columns := columnsOf(sc.joined)
	for i, cond := range q.where {
		conds := t.conjuncts(cond)
		q.where[i] = t.rewrite(cond, func(e string) string {
			if slices.Contains(conds, e) && viewAfter(e, sc.views, columns) != nil && !t.volatiles[e] {
				return e // the engine moves it before the view itself
			}
			return once(e)
		})
	}
	if q.grouped {
		t.rewriteGrouped(q, once)
	} else {
		t.rewriteOutput(q, once)
	}
}

// finishViews puts the columns that are computed before the views into FROM, once no query can add one.
func (q *query) finishViews() {
	for _, v := range q.views {
		list, end := v.defined, ""
		if list != "" && !v.joined {
			list, end = "(SELECT *"+list+" FROM ", ") AS "+v.before.sql
		}
		q.from, v.before.in = strings.NewReplacer(v.list, list, v.end, end).Replace(q.from), q
	}
}

// rewriteOutput rewrites the clauses that come after GROUP BY.
func (t *translator) rewriteOutput(q *query, with func(string) string) {
	for i := range q.items {
		q.items[i].sql = t.rewrite(q.items[i].sql, with)
	}
	for i := range q.order {
		q.order[i].key = t.rewrite(q.order[i].key, with)
	}
	q.having, q.qualify = t.rewrite(q.having, with), t.rewrite(q.qualify, with)
}

// rewriteGrouped rewrites the keys and the aggregate functions. The output must go on naming the keys as they are.
func (t *translator) rewriteGrouped(q *query, with func(string) string) {
	for _, a := range t.usesOf(q.columns() + q.after() + q.tail()).calls {
		a.call, a.arg = t.rewrite(a.call, with), t.rewrite(a.arg, with)
	}
	keys := map[string]string{}
	for i, k := range q.keys {
		keys[k.sql] = t.rewrite(k.sql, with)
		q.keys[i].sql = keys[k.sql]
	}
	key := func(e string) string { return keys[e] }
	q.group = t.rewrite(q.group, key)
	t.rewriteOutput(q, key)
}
