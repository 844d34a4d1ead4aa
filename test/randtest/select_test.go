package randtest

import (
	"fmt"
	"slices"
	"strings"
)

// generator makes one statement, which has only one right answer.
type generator struct {
	dice
	world *world
	// room is how many more tables the statement should read.
	room  int
	names int
	ctes  []*relation
	// aligned keeps to the co-located tables and mostly joins them by their distribution columns.
	aligned bool
	// documents decide what is read from a VARIANT.
	documents dice
}

// relation is a query or a part of FROM.
type relation struct {
	*node
	columns []column
	// unique tells all rows apart, if it is not nil.
	unique []*node
	// rows is a generous estimate, which keeps joins from growing too large.
	rows int
	// order is a query's ORDER BY, which is total, with its LIMIT.
	order *node
}

// statement is what is checked.
type statement struct {
	*relation
	// split, if set, wraps a condition that decides about each row of the result alone.
	split *node
	// seed decides the sizes that the planner is told, and its choice of replicas.
	seed uint64
}

func (s *statement) ordered() bool { return s.order != nil && s.order.print(mySQL) != "" }

// request is what the place of a query asks of it.
type request struct {
	// kinds are those of its columns; nil leaves them open.
	kinds []kind
	// like is a column that the first one is compared with.
	like *column
	// outer are columns to correlate it with.
	outer []column
	// single asks for at most one row.
	single bool
	// limited asks for ORDER BY and LIMIT.
	limited bool
	// outermost allows inexact columns.
	outermost bool
}

func newStatement(w *world, d dice) *statement {
	g := &generator{dice: d, world: w, room: pick(d, 1, 2, 2, 2, 3, 3, 4, 5), aligned: d.chance(25)}
	if w.large {
		g.room = pick(d, 2, 2, 3, 4)
	}
	st := &statement{seed: d.Uint64()}
	g.documents = newDice(st.seed, 0)
	with := list("WITH RECURSIVE $* ", ", ")
	for g.room > 1 && g.chance(15) {
		q, name := g.part(), g.name("w")
		with.args = append(with.args, optional(form(clause, name+" AS ($1)", q.node)))
		g.ctes = append(g.ctes, &relation{node: form(clause, name), columns: q.columns, rows: q.rows})
		if g.chance(30) {
			with.args = append(with.args, optional(g.recursive(g.ctes[len(g.ctes)-1])))
		}
		g.room = max(g.room, 2)
	}
	switch n := g.IntN(100); {
	case n < 8:
		from, s, where := g.from(nil)
		st.split = form(clause, "$1", g.condition(s, 2))
		where.args = append(where.args, st.split)
		st.relation = &relation{node: form(clause, "SELECT $1, $2 FROM $3$4", g.anyOperand(s), g.anyOperand(s), from.node, where)}
	case n < 12:
		// Without an order, only the number of rows is certain.
		from, s, where := g.from(nil)
		st.relation = &relation{node: form(clause, "SELECT count(*) FROM (SELECT "+g.word("", "DISTINCT ")+"$1 FROM $2$3$4) x", g.anyOperand(s), from.node, where, g.limit())}
	case n < 16:
		with.args = append(with.args, g.twice(st))
	default:
		st.relation = g.query(request{outermost: true})
	}
	st.node = form(clause, "$1$2", with, st.node)
	return st
}

// twice makes st count the rows of a CTE under two conditions, which the engine joins by OR. It returns the CTE's definition.
func (g *generator) twice(st *statement) *node {
	q, name := g.part(), g.name("w")
	c := pick(g.dice, q.columns...)
	a := form(c.kind, c.name)
	first := g.test(a)
	second := pick(g.dice, g.test(a), form(boolean, "($1 IS NOT TRUE)", first))
	count := "(SELECT count(*) FROM " + name + " WHERE "
	st.relation = &relation{node: form(clause, "SELECT "+count+"$1), "+count+"$2)", first, second)}
	return form(clause, name+" AS ($1)", q.node)
}

// recursive adds a CTE that repeats some rows of another one, and counts the rounds. It returns its definition.
func (g *generator) recursive(first *relation) *node {
	name, round := g.name("w"), g.name("c")
	out := &relation{node: form(clause, name), rows: 3 * first.rows}
	var names []string
	for _, c := range first.columns {
		out.columns, names = append(out.columns, column{node: form(c.kind, c.name), name: c.name}), append(names, c.name)
	}
	out.columns = append(out.columns, column{node: form(integer, round), name: round})
	g.ctes = append(g.ctes, out)
	return form(clause, fmt.Sprintf("%s AS (SELECT %s, 1 AS %s FROM $1 %s SELECT %[2]s, %[3]s + 1 FROM %[1]s WHERE %[3]s < 3 AND $2)",
		name, strings.Join(names, ", "), round, g.word("UNION ALL", "UNION")), first.node, g.condition(&scope{columns: out.columns, flat: true}, 1))
}

func (g *generator) name(prefix string) string {
	g.names++
	return fmt.Sprint(prefix, g.names)
}

func (g *generator) nests(s *scope) bool { return g.room > 0 && !s.flat }

// part is a derived table or a CTE, which leaves some of the room to its readers.
func (g *generator) part() *relation {
	kept := g.room / 2
	g.room -= kept
	defer func() { g.room += kept }()
	if !g.chance(20) {
		return g.query(request{limited: g.chance(25)})
	}
	g.room--
	of := g.source()
	where := list(" WHERE $*", "", optional(pick(g.dice, nothing(), g.condition(&scope{columns: of.columns}, 1))))
	return &relation{node: form(clause, "SELECT * FROM $1$2", of.node, where), columns: of.columns, rows: of.rows}
}

func (g *generator) query(r request) *relation {
	if g.room < 2 || !g.chance(12) {
		return g.block(r)
	}
	r.outermost = false
	g.room--
	a := g.block(r)
	g.room++
	r.kinds = nil
	order := list(" ORDER BY $*", ", ")
	for i, c := range a.columns {
		r.kinds = append(r.kinds, c.kind)
		order.args = append(order.args, g.sortKey(form(clause, fmt.Sprint(i+1))))
	}
	b := g.query(r)
	out := &relation{columns: a.columns, rows: a.rows + b.rows, order: nothing()}
	for i, c := range b.columns {
		out.columns[i].selective = out.columns[i].selective && c.selective
	}
	out.node = form(clause, "($1) "+g.word("UNION ALL", "UNION ALL", "UNION", "INTERSECT", "EXCEPT")+" ($2)", a.node, b.node).or(a.node, b.node)
	if g.chance(30) {
		out.order = form(clause, "$1$2", order, g.limit()).or(nothing())
		out.node = form(clause, "$1$2", out.node, out.order)
	}
	return out
}

func (g *generator) limit() *node {
	n, skipped := pick(g.dice, 0, 1, 1, 2, 2, 3, 3, 5, 5, 8, 8, 100), 1+g.IntN(6)
	if g.chance(50) {
		return optional(form(clause, fmt.Sprint(" LIMIT ", n)))
	}
	standard := fmt.Sprint(" LIMIT ", n, " OFFSET ", skipped)
	return optional(forms(clause, g.word(standard, fmt.Sprint(" LIMIT ", skipped, ", ", n)), standard))
}

// block is one SELECT.
func (g *generator) block(r request) *relation {
	from, s, where := g.from(r.outer)
	merges := len(s.visible()) < len(s.columns)
	out := &relation{rows: from.rows, order: nothing()}
	group, having, grouping := nothing(), nothing(), (*node)(nil)
	if g.chance(40) || r.single && g.chance(70) {
		s = &scope{input: &scope{columns: s.columns, unique: s.unique}}
		if !r.single && g.chance(75) {
			group, grouping = g.groupBy(s)
		}
		if g.chance(25) {
			having = optional(form(clause, " HAVING $1", g.condition(s, 1)))
			having.doris = len(s.columns) == 0 && !r.outermost
		}
	}
	if !r.single && g.chance(3) {
		having = form(clause, "$1$2", having, optional(form(clause, " QUALIFY $1", g.test(g.window(s))).onlyDoris()))
	}
	distinct := !r.single && g.chance(12)
	items, order := list("$*", ", "), list(" ORDER BY $*", ", ")
	if !distinct && g.chance(30) {
		order.args = append(order.args, optional(g.sortKey(g.anyOperand(s))))
	}
	values := g.items(s, r)
	if s.input != nil && len(s.columns) == 0 && !values[0].contains(func(n *node) bool { return n.reads == s.input }) {
		// Nothing else makes one group of the rows.
		values[0] = column{node: g.aggregate(s.input, values[0].kind)}
	}
	if grouping != nil && r.kinds == nil {
		values = append(values, column{node: grouping})
	}
	byPosition, sortable := g.chance(20), true
	for i, c := range values {
		if c.name == "" || merges || g.chance(30) || slices.ContainsFunc(out.columns, func(o column) bool { return o.name == c.name }) {
			c.name = g.name("c")
		}
		item, key := optional(form(clause, "$1 AS "+c.name, c.node)), g.sortKey(form(clause, c.name))
		if key.follows = item; byPosition {
			key = g.sortKey(form(clause, fmt.Sprint(i+1)))
		}
		items.args, out.columns = append(items.args, item), append(out.columns, c)
		order.args = slices.Insert(order.args, g.IntN(len(order.args)+1), key)
	}
	if c := pick(g.dice, out.columns...); s.input != nil && having.print(mySQL) == "" && strings.HasPrefix(c.name, "c") && !strings.Contains(c.print(mySQL), " OVER ") && g.chance(15) {
		// An alias in HAVING. DuckDB gets what it stands for.
		having = optional(form(clause, " HAVING $1", g.test(forms(c.kind, c.name, "$1", c.node))))
		having.doris = len(s.columns) == 0 && !r.outermost
	}
	if r.outermost && s.input != nil && !distinct && g.chance(40) {
		items.args = append(items.args, optional(g.aggregate(s.input, inexact)))
		sortable = s.unique != nil && !byPosition
		for _, u := range s.unique {
			order.args = append(order.args, g.sortKey(u))
		}
	}
	switch {
	case r.single && s.input == nil:
		out.order = form(clause, "$1 LIMIT 1", order)
	case r.single || !sortable:
	case r.limited || g.chance(15) || r.outermost && g.chance(20):
		out.order = form(clause, "$1$2", order, g.limit()).or(nothing())
	case r.outermost && g.chance(15):
		out.order = optional(order)
	}
	word := nothing()
	if distinct {
		word = optional(form(clause, "DISTINCT "))
	}
	out.node = form(clause, "SELECT $1$2 FROM $3$4$5$6$7", word, items, from.node, where, group, having, out.order)
	return out
}

// items is a select list.
func (g *generator) items(s *scope, r request) (out []column) {
	for i, k := range r.kinds {
		if i == 0 && r.like != nil {
			if c, ok := g.partner(*r.like, s.columns); ok && g.chance(80) {
				out = append(out, c)
				continue
			}
		}
		out = append(out, column{node: g.expr(s, k, 1)})
	}
	if out != nil {
		return out
	}
	if s.input != nil && g.chance(75) {
		out = slices.Clone(s.columns)
	} else if h := hashed(s.columns); g.chance(50) {
		out = h[:min(len(h), 2)]
	}
	if keys := selective(s.columns); g.world.large && len(keys) > 0 {
		out = append(out, pick(g.dice, keys...))
	}
	for range 1 + g.IntN(3) {
		switch n := g.IntN(100); {
		case n < 8:
			out = append(out, column{node: g.window(s)})
		case n < 11:
			out = append(out, column{node: g.literal(g.kind())})
		case n < 20 && g.nests(s):
			out = append(out, column{node: g.scalar(s, g.kind())})
		case n < 26 && g.nests(s):
			out = append(out, column{node: g.subcondition(s)})
		case n < 60 && s.input == nil:
			out = append(out, g.column(s.columns))
		default:
			out = append(out, column{node: g.expr(s, g.anyOperand(s).kind, 2)})
		}
	}
	return out
}

// groupBy chooses the keys of a scope. With grouping sets it also returns a call of GROUPING.
func (g *generator) groupBy(s *scope) (group, grouping *node) {
	if g.chance(35) {
		s.columns = g.hashKey(s.input.columns)
	} else if keys := selective(s.input.columns); g.world.large && len(keys) > 0 && g.chance(60) {
		s.columns = []column{pick(g.dice, keys...)}
	}
	for len(s.columns) == 0 || len(s.columns) < 3 && g.chance(30) {
		c := g.column(s.input.columns)
		if c.path != nil { // it is an expression
			c.name = ""
		}
		if g.chance(20) {
			e := g.expr(&scope{columns: s.input.columns, flat: true}, c.kind, 1)
			c = column{node: call(c.kind, "coalesce($1, $2)", "coalesce($1, $2)", e, c.node)}
		}
		if !slices.ContainsFunc(s.columns, func(o column) bool { return o.print(duckDB) == c.print(duckDB) }) {
			s.columns = append(s.columns, c)
		}
	}
	keys := list("$*", ", ")
	for _, c := range s.columns {
		keys.args, s.unique = append(keys.args, optional(c.node)), append(s.unique, c.node)
	}
	plain := form(clause, " GROUP BY $1", keys)
	if !g.chance(18) {
		return plain, nil
	}
	s.unique = nil
	one := g.column(s.columns).node
	sets := g.word("ROLLUP ($1)", "CUBE ($1)", "GROUPING SETS (($1), ())", "GROUPING SETS (($1), ($2))")
	return form(clause, " GROUP BY "+sets, keys, one).onlyDoris().or(plain), call(integer, "grouping($1)", "grouping($1)", one)
}

// hashKey are the distribution columns of one of the tables, if there are any.
func (g *generator) hashKey(of []column) []column {
	if of = hashed(of); len(of) == 0 {
		return nil
	}
	source := pick(g.dice, of...).source
	return filter(of, func(c column) bool { return c.source == source })
}

// from is FROM, what it provides, and WHERE.
func (g *generator) from(outer []column) (*relation, *scope, *node) {
	where := list(" WHERE $*", " AND ")
	n := min(max(g.room, 1), pick(g.dice, 1, 1, 1, 2, 2, 2, 3, 4))
	if g.world.large && g.room > 1 && g.chance(60) {
		n = max(n, 2)
	}
	g.room -= n
	from := g.join(n, where)
	s := &scope{columns: from.columns, outer: outer, unique: from.unique}
	if len(outer) > 0 && (g.world.large || g.chance(10)) {
		conds, _ := g.narrowMatch(outer, s.columns)
		where.args, s.outer = append(where.args, conds...), nil
	} else if len(outer) > 0 {
		where.args = append(where.args, g.equalities(g.pairs(outer, s.columns))...)
		if l := pick(g.dice, outer...); g.chance(25) { // unlike = it lets NULLs meet
			if r, ok := g.partner(l, s.columns); ok {
				where.args = append(where.args, optional(form(boolean, "($1 <> $2)", r.node, l.node)))
			}
		}
		if g.chance(25) {
			where.args = append(where.args, optional(g.condition(&scope{columns: slices.Concat(outer, s.columns)}, 1)))
		}
	}
	if g.chance(15) {
		for _, c := range g.hashKey(s.columns) {
			where.args = append(where.args, optional(g.lookup(c.node)))
		}
	}
	for range pick(g.dice, 0, 0, 0, 1, 1, 1, 2) {
		where.args = append(where.args, optional(g.condition(s, 2)))
	}
	where.args = append(where.args, g.pathTest(s.columns))
	if g.nests(s) && g.chance(30) {
		where.args = append(where.args, optional(g.subcondition(s)))
	}
	return from, s, where
}

// source is a table, a CTE or a derived table.
func (g *generator) source() *relation {
	alias := g.name("r")
	var of *relation
	var t *table
	switch {
	case len(g.ctes) > 0 && g.chance(65):
		of = pick(g.dice, g.ctes...)
	case g.chance(20):
		g.room++
		of = g.part()
		of.node = form(clause, "($1)", of.node)
	default:
		t = pick(g.dice, g.world.tables[:pick(g.dice, 3, len(g.world.tables))]...)
		if g.aligned {
			t = g.world.tables[g.IntN(2)]
		}
		of = &relation{node: form(clause, t.name), rows: len(t.rows), unique: []*node{form(integer, alias+".id")}}
		for i, f := range fields {
			of.columns = append(of.columns, column{node: form(f.kind, f.name), name: f.name, hash: slices.Contains(t.hash, i), selective: i == 0})
		}
	}
	out := &relation{node: form(clause, "$1 "+alias, of.node), rows: of.rows, unique: of.unique}
	for _, c := range of.columns {
		out.columns = append(out.columns, column{node: form(c.kind, alias+"."+c.name), name: c.name, source: alias, hash: c.hash, selective: c.selective})
	}
	if t != nil {
		g.fromDocument(t, alias, out.columns)
	}
	return out
}

// partner is a column that another one can be compared with.
func (g *generator) partner(c column, of []column) (column, bool) {
	if of = ofKind(of, c.kind); len(of) == 0 {
		return column{}, false
	}
	if alike := filter(of, func(o column) bool { return o.name == c.name || o.hash && c.hash }); len(alike) > 0 && g.chance(85) {
		of = alike
	}
	return pick(g.dice, of...), true
}

// pairs are columns to join two sides by.
func (g *generator) pairs(left, right []column) (out [][2]column) {
	key := g.hashKey(left)
	for range 4 {
		if key == nil || g.chance(35) && (!g.aligned || g.chance(30)) {
			key = []column{g.column(left)}
		}
		for _, l := range key {
			if r, ok := g.partner(l, right); ok {
				out = append(out, [2]column{l, r})
			}
		}
		if key = nil; out != nil {
			break
		}
	}
	if l, r := ofKind(left, integer), ofKind(right, pick(g.dice, wide, decimal, double)); len(l) > 0 && len(r) > 0 && g.chance(5) {
		return [][2]column{{g.column(l), g.column(r)}}
	}
	return out
}

// equalities compare pairs, mostly with =.
func (g *generator) equalities(pairs [][2]column) (out []*node) {
	for _, p := range pairs {
		n := form(boolean, g.word("($1 = $2)", "($2 = $1)"), p[0].node, p[1].node)
		switch g.IntN(20) {
		case 0, 1:
			n = g.compare(p[0].node, p[1].node)
		case 2:
			n = form(boolean, "($1 OR $2)", n, g.test(p[g.IntN(2)].node))
		case 3, 4:
			// The constant may be carried over to the other side.
			out = append(out, optional(g.lookup(p[g.IntN(2)].node)))
		}
		out = append(out, optional(n))
	}
	return out
}

// maxRows bounds the estimated product of the two sides of a join.
const maxRows = 20_000

// join joins n sources. The outermost join gets the WHERE of its query.
func (g *generator) join(n int, where *node) *relation {
	if n == 1 {
		return g.source()
	}
	lefts := pick(g.dice, n-1, 1+g.IntN(n-1))
	l, r := g.join(lefts, nil), g.join(n-lefts, nil)
	var conds []*node
	var pairs [][2]column
	if g.world.large || g.chance(12) {
		conds, pairs = g.narrowMatch(l.columns, r.columns)
	}
	narrow := conds != nil
	if !narrow && l.rows*r.rows > maxRows {
		return l
	}
	if n-lefts > 1 {
		r.node = forms(clause, "($1)", "$1", r.node)
	}
	out := &relation{columns: slices.Concat(l.columns, r.columns), rows: max(l.rows*r.rows/3, l.rows+r.rows)}
	if l.unique != nil && r.unique != nil {
		out.unique = slices.Concat(l.unique, r.unique)
	}
	if narrow && g.world.large {
		out.rows = 2 * (l.rows + r.rows)
	} else if !narrow {
		pairs = g.pairs(l.columns, r.columns)
		conds = g.equalities(pairs)
		for i := range out.columns {
			out.columns[i].selective = out.columns[i].selective && !g.world.large
		}
	}
	on := list("ON $*", " AND ", conds...)
	how := g.word("INNER", "INNER", "INNER", "LEFT", "LEFT", "LEFT", "RIGHT", "FULL", g.word("LEFT SEMI", "LEFT ANTI", "RIGHT SEMI", "RIGHT ANTI"))
	if len(pairs) == 0 || g.chance(35) {
		on.args = append(on.args, optional(g.condition(&scope{columns: out.columns, flat: how != "INNER" || g.world.large}, 1)))
	}
	side, half, isHalf := strings.Cut(how, " ")
	my, duck := "$1 "+how+" JOIN $2 $3", "($1 "+how+" JOIN $2 $3)"
	switch {
	case isHalf && side == "LEFT":
		*out, duck = *l, "($1 "+half+" JOIN $2 $3)"
	case isHalf:
		*out, duck = *r, "($2 "+half+" JOIN $1 $3)"
	case how == "INNER" && where != nil && g.chance(30):
		where.args = append(where.args, on.args...)
		my, duck, on = g.word("$1, $2", "$1 CROSS JOIN $2"), "($1 CROSS JOIN $2)", nothing()
	case how != "INNER" && where != nil && pairs != nil && g.chance(30):
		padded := map[string]int{"RIGHT": 0, "LEFT": 1, "FULL": g.IntN(2)}[how]
		out.columns = g.keepUnmatched([2]*relation{l, r}, padded, pairs[0], on, where)
	case !narrow && g.chance(20) && usable(pairs, out.columns):
		var merged []column
		if on, merged = using(pairs, how); where != nil {
			out.columns = append(out.columns, merged...)
		}
	}
	out.node = forms(clause, my, duck, l.node, r.node, on).or(l.node, r.node)
	out.doris = isHalf || how == "FULL"
	return out
}

// usable reports whether USING can name the pairs among all columns of a join.
func usable(pairs [][2]column, all []column) bool {
	return pairs != nil && !slices.ContainsFunc(pairs, func(p [2]column) bool {
		return p[0].name != p[1].name || len(filter(all, func(c column) bool { return c.name == p[0].name })) != 2
	})
}

// using is USING and the columns that it merges. DuckDB's text spells both out.
func using(pairs [][2]column, how string) (on *node, merged []column) {
	on = list("ON $*", " AND ")
	var names []string
	for _, p := range pairs {
		names, on.args = append(names, p[0].name), append(on.args, form(clause, "$1 = $2", p[0].node, p[1].node))
		meaning := map[string]string{"INNER": "$1", "LEFT": "$1", "RIGHT": "$2", "FULL": "coalesce($1, $2)"}[how]
		merged = append(merged, column{node: forms(p[0].kind, p[0].name, meaning, p[0].node, p[1].node), hash: p[0].hash})
	}
	on.forms[mySQL] = "USING (" + strings.Join(names, ", ") + ")"
	return on, merged
}

// correlated are the columns that a subquery is tied to, in some of the cases.
func (g *generator) correlated(s *scope, percent int) []column {
	switch {
	case !g.chance(percent):
		return nil
	case g.chance(25):
		return slices.Concat(s.visible(), s.outer)
	}
	return s.visible()
}

func (g *generator) scalar(s *scope, k kind) *node {
	return form(k, "($1)", g.block(request{kinds: []kind{k}, outer: g.correlated(s, 60), single: true}).node)
}

// subcondition is a condition with a subquery.
func (g *generator) subcondition(s *scope) *node {
	not := g.word("", "NOT ")
	a := column{node: g.anyOperand(s)}
	if len(s.columns) > 0 && g.chance(70) {
		a = g.column(s.columns)
	}
	switch g.IntN(7) {
	case 5:
		return g.rowAndQuery(s)
	case 6:
		if len(s.visible()) > 0 && !g.world.large { // it may compare each row with each
			return g.rowInQuery(s, not)
		}
	case 0, 1:
		return form(boolean, "("+not+"EXISTS ($1))", g.query(request{kinds: []kind{integer}, outer: g.correlated(s, 90)}).node)
	case 2, 3:
		return form(boolean, "($1 "+not+"IN ($2))", a.node, g.query(request{kinds: []kind{a.kind}, like: &a, outer: g.correlated(s, 30)}).node)
	}
	return g.compare(a.node, g.scalar(s, a.kind))
}
