package randtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// column is something that an expression can name.
type column struct {
	*node
	// name is empty for an expression of GROUP BY and for a column that USING merges.
	// Subqueries do not refer to those.
	name string
	// source is the alias of its table.
	source string
	// hash says that its values come from a distribution column.
	hash bool
	// selective says that few rows share a value other than NULL.
	selective bool
	// path is set if it is read from a VARIANT: it is the same without a cast.
	path *node
}

// scope is what an expression can use.
type scope struct {
	columns []column
	// outer are the columns of the queries around it.
	outer []column
	// input is what aggregate functions read, nil where there can be none.
	input *scope
	// unique tells all rows apart, if it is not nil.
	unique []*node
	// flat rules out subqueries.
	flat bool
}

func filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !keep(v) })
}

func ofKind(all []column, k kind) []column {
	return filter(all, func(c column) bool { return c.kind == k })
}

func hashed(all []column) []column { return filter(all, func(c column) bool { return c.hash }) }

// visible are the columns that a subquery can name.
func (s *scope) visible() []column {
	return filter(s.columns, func(c column) bool { return c.name != "" })
}

func (g *generator) kind() kind {
	return pick(g.dice, integer, integer, integer, wide, decimal, double, text, text, date, moment, boolean)
}

func (g *generator) word(of ...string) string { return pick(g.dice, of...) }

// column prefers distribution columns, which most rules are about.
func (g *generator) column(of []column) column {
	if h := hashed(of); len(h) > 0 && g.chance(40) {
		of = h
	}
	return pick(g.dice, of...)
}

func (g *generator) literal(k kind) *node {
	v := g.word(common[k]...)
	switch k {
	case double:
		return form(k, v+"e0")
	case text:
		return form(k, quoted(v))
	case date, moment:
		return form(k, "CAST("+quoted(v)+map[kind]string{date: " AS DATE)", moment: " AS DATETIME)"}[k])
	case boolean:
		return form(k, g.word("TRUE", "FALSE"))
	}
	return form(k, v)
}

// comparand is a literal that a value of a kind is compared with, often of another type.
// DuckDB's text says what it means.
func (g *generator) comparand(k kind) *node {
	v := g.word(common[k]...)
	switch {
	case g.chance(4):
		return form(clause, null)
	case k == date || k == moment:
		if g.chance(25) {
			v = g.word(slices.Concat(common[date], common[moment], []string{"2024-01-01 00:00:00.5", "9999-12-31"})...)
		}
		return forms(clause, quoted(v), "TIMESTAMP "+quoted(v))
	case g.chance(65):
		return g.literal(k)
	case k == text:
		return form(k, quoted(g.word(oddTexts...)))
	case k == boolean:
		return forms(clause, v, "("+v+" = 1)")
	}
	v = g.word("0", "1", "5", "05", "-1", "1.0", "1.5", "1.500", "2.249", "-0", "127", "128", "2147483647", "-2147483648", "4294967297")
	if g.chance(30) {
		return forms(clause, quoted(v), v)
	}
	return form(clause, v)
}

// operand is a column or an aggregate function if there is one of the kind.
func (g *generator) operand(s *scope, k kind) *node {
	own, outer := ofKind(s.columns, k), ofKind(s.outer, k)
	switch {
	case s.input != nil && (len(own) == 0 || g.chance(70)):
		return g.aggregate(s.input, k)
	case len(outer) > 0 && g.chance(5):
		return g.column(outer).node
	case len(own) > 0:
		return g.column(own).node
	}
	return g.literal(k)
}

// anyOperand is an operand of a kind that the scope has.
func (g *generator) anyOperand(s *scope) *node {
	if s.input != nil && (len(s.columns) == 0 || g.chance(60)) {
		return g.aggregate(s.input, pick(g.dice, integer, g.kind()))
	}
	return g.column(s.columns).node
}

// function is a scalar function or an operator; without a text for DuckDB it has the same.
type function struct {
	my, duck string
	args     []kind
}

var functions = map[kind][]function{
	integer: {
		{"($1 + $2)", "(CAST($1 AS BIGINT) + $2)", []kind{integer, integer}},
		{"($1 - $2)", "(CAST($1 AS BIGINT) - $2)", []kind{integer, integer}},
		{"($1 * 2)", "(CAST($1 AS BIGINT) * 2)", []kind{integer}},
		{"($1 % 3)", "", []kind{integer}},
		{"($1 DIV $2)", "(CAST($1 AS BIGINT) // nullif($2, 0))", []kind{integer, integer}},
		{"abs($1)", "abs(CAST($1 AS BIGINT))", []kind{integer}},
		{"length($1)", "strlen($1)", []kind{text}},
		{"year($1)", "", []kind{date}},
		{"month($1)", "", []kind{moment}},
		{"datediff($1, $2)", "($1 - $2)", []kind{date, date}},
		{"CAST(json_extract(json_object('a', json_array(coalesce($1, 7))), '$.a[0]') AS SIGNED)", "CAST(coalesce($1, 7) AS BIGINT)", []kind{integer}},
	},
	wide: {{"($1 % 4)", "", []kind{wide}}},
	decimal: {
		{"($1 + $2)", "(CAST($1 AS DECIMAL(30,3)) + $2)", []kind{decimal, decimal}},
		{"($1 - $2)", "(CAST($1 AS DECIMAL(30,3)) - $2)", []kind{decimal, integer}},
		{"($1 * 3)", "(CAST($1 AS DECIMAL(30,3)) * 3)", []kind{decimal}},
	},
	double: {
		{"($1 + $2)", "", []kind{double, double}},
		{"($1 * 2)", "", []kind{double}},
	},
	text: {
		{"concat($1, $2)", "($1 || $2)", []kind{text, text}},
		{"concat($1, $2)", "($1 || CAST($2 AS VARCHAR))", []kind{text, integer}},
		{"lower($1)", "", []kind{text}},
		{"left($1, 1)", "", []kind{text}},
		{"trim($1)", "", []kind{text}},
	},
	date:   {{"date($1)", "CAST($1 AS DATE)", []kind{moment}}},
	moment: {{"CAST($1 AS DATETIME)", "", []kind{date}}},
}

// throughMembers take values through arrays, lambdas and documents, which MariaDB lacks. DuckDB's text says
// what they come to.
var throughMembers = map[kind][]function{
	integer: {
		{"array_map(x -> x + 1, [$1, $2])[2]", "(CAST($2 AS BIGINT) + 1)", []kind{integer, integer}},
		{"array_count((x, y) -> x < y, [$1, $2], [$2, $1])", "CAST(coalesce($1 <> $2, FALSE) AS INTEGER)", []kind{integer, integer}},
		{"CAST(CAST(json_object('a', json_array($1, $2)) AS VARIANT)['a'][-1] AS BIGINT)", "CAST($2 AS BIGINT)", []kind{integer, integer}},
		{"CAST(array_max(CAST(json_array($1, $2) AS VARIANT)) AS BIGINT)", "greatest($1, $2)", []kind{integer, integer}},
	},
	text: {
		{"array_first(x -> x <> '', [$1, $2])", "coalesce(nullif($1, ''), nullif($2, ''))", []kind{text, text}},
		{"CAST(array_min([CAST(json_object('k', $1) AS VARIANT)['k'], $2]) AS STRING)", "least($1, $2)", []kind{text, text}},
	},
}

// apply calls a function with random arguments.
func (g *generator) apply(s *scope, k kind, f function, depth int) *node {
	n := forms(k, f.my, cmp.Or(f.duck, f.my))
	for _, a := range f.args {
		n.args = append(n.args, g.expr(s, a, depth-1))
	}
	return n
}

// withMembers is one of throughMembers, or a lambda that reads the row.
func (g *generator) withMembers(s *scope, k kind, depth int) *node {
	if texts := ofKind(s.columns, text); k == integer && s.input == nil && len(texts) > 0 && g.chance(30) {
		return forms(k, "array_map(x -> x + length($2), [$1])[1]", "(CAST($1 AS BIGINT) + strlen($2))", g.expr(s, k, depth-1), g.column(texts).node).onlyDoris()
	}
	n := g.apply(s, k, pick(g.dice, throughMembers[k]...), depth)
	// An argument that DuckDB's text leaves out may still be what makes a query aggregate.
	n.forms[duckDB] = "(CASE WHEN $1 IS NULL OR TRUE THEN " + n.forms[duckDB] + " END)"
	return n.onlyDoris()
}

func (g *generator) expr(s *scope, k kind, depth int) *node {
	if depth <= 0 || g.chance(50) {
		return g.operand(s, k)
	}
	if k == boolean {
		return g.condition(s, depth-1)
	}
	if g.chance(20) && g.nests(s) {
		return g.scalar(s, k)
	}
	if throughMembers[k] != nil && g.chance(15) {
		return g.withMembers(s, k, depth)
	}
	if g.chance(50) {
		return g.apply(s, k, pick(g.dice, functions[k]...), depth)
	}
	a, b := g.expr(s, k, depth-1), pick(g.dice, g.literal(k), g.operand(s, k))
	switch g.IntN(5) {
	case 0:
		n := form(k, "nullif($1, $2)", a, b)
		n.doris = k == date || k == moment // MySQL makes a text of it
		return n
	case 1:
		return form(k, "CASE WHEN $2 THEN $1 END", a, g.condition(s, depth-1))
	case 2:
		return forms(k, "if($3, $1, $2)", "CASE WHEN $3 THEN $1 ELSE $2 END", a, b, g.condition(s, depth-1))
	}
	return forms(k, g.word("coalesce", "ifnull")+"($1, $2)", "coalesce($1, $2)", a, b)
}

func (g *generator) compare(a, b *node) *node {
	if g.chance(8) {
		return forms(boolean, "($1 <=> $2)", "($1 IS NOT DISTINCT FROM $2)", a, b)
	}
	return form(boolean, "($1 "+g.word("=", "=", "<>", "<>", "<", "<=", ">", ">=")+" $2)", a, b)
}

func (g *generator) condition(s *scope, depth int) *node {
	if depth > 0 {
		switch n := g.IntN(100); {
		case n < 20:
			return form(boolean, g.word("($1 OR $2)", "($1 OR $2)", "($1 AND $2)"), g.condition(s, depth-1), g.condition(s, depth-1))
		case n < 27:
			// Filters for single tables follow from this, if each branch has one.
			a, b := g.anyOperand(s), g.anyOperand(s)
			return form(boolean, "($1 OR $2)", form(boolean, "($1 AND $2)", g.test(a), g.test(b)),
				form(boolean, "($1 AND $2)", g.test(a), g.test(pick(g.dice, b, g.anyOperand(s)))))
		case n < 33:
			return form(boolean, g.word("(NOT $1)", "(NOT $1)", "($1 IS NOT TRUE)", "($1 IS NULL)"), g.condition(s, depth-1))
		case n < 35:
			return form(boolean, g.word("(1 = 1)", "(1 = 0)", "(1 = NULL)"))
		case n < 38:
			a, b := g.anyOperand(s), g.anyOperand(s)
			not := g.word("", "NOT ")
			return forms(boolean, "(($1, $2) "+not+"IN (($3, $4), ($5, $6)))", "("+not+"($1 = $3 AND $2 = $4 OR $1 = $5 AND $2 = $6))",
				a, b, g.literal(a.kind), g.literal(b.kind), g.comparand(a.kind), g.comparand(b.kind))
		case n < 44:
			return g.compareRows(g.rowValue(s), func(k kind) *node { return pick(g.dice, g.comparand(k), g.comparand(k), g.operand(s, k)) })
		case n < 64 && g.nests(s):
			return g.subcondition(s)
		}
	}
	a := g.anyOperand(s)
	if g.chance(20) {
		a = g.expr(s, a.kind, depth)
	}
	if g.chance(20) {
		return g.compare(a, g.expr(s, a.kind, depth))
	}
	return g.test(a)
}

// test is a condition on one value.
func (g *generator) test(a *node) *node {
	not := g.word("", "NOT ")
	switch {
	case a.kind == text && g.chance(30):
		return g.pattern(a, not)
	case a.kind == boolean && g.chance(50):
		return form(boolean, "($1 IS "+not+g.word("TRUE", "FALSE")+")", a)
	}
	switch g.IntN(10) {
	case 0, 1:
		return form(boolean, "($1 IS "+not+"NULL)", a)
	case 2, 3:
		return g.lookup(a)
	case 4:
		return form(boolean, "($1 NOT IN $2)", a, g.comparands(a.kind))
	case 5:
		return form(boolean, "($1 "+not+"BETWEEN $2 AND $3)", a, g.comparand(a.kind), g.comparand(a.kind))
	case 6:
		return g.compare(g.comparand(a.kind), a)
	}
	return g.compare(a, g.comparand(a.kind))
}

// pattern is LIKE or REGEXP. The last byte of 线 and of п is the greatest that UTF-8 has there.
func (g *generator) pattern(a *node, not string) *node {
	if g.chance(70) {
		return form(boolean, "($1 "+not+"LIKE "+quoted(g.word("a%", "%5%", "_", "%", "a", "", "线%5", "线_5", "线%", "Поп%а", "Поп_", "%本_"))+")", a)
	}
	p := quoted(g.word("^a", "a$.*", ".*^5", "(?:)5.*", "^线.5", "п.", "^[а-яП]+$.*", "é|日"))
	return forms(boolean, "($1 "+not+"REGEXP "+p+")", "("+not+"regexp_matches($1, "+p+"))", a)
}

func (g *generator) comparands(k kind) *node {
	n := list("($*)", ", ")
	for range 1 + g.IntN(4) {
		n.args = append(n.args, optional(g.comparand(k)))
	}
	return n
}

// lookup is a condition that may prune buckets, or only look as if it could.
func (g *generator) lookup(a *node) *node {
	switch {
	case a.kind == text && g.chance(25):
		// A text that is not a number is NULL in Doris and 0 in MySQL.
		is := g.word("= 5", "= 5.0", "IN (5, 0)")
		return forms(boolean, "($1 "+is+")", "(TRY_CAST($1 AS DOUBLE) "+is+")", a).onlyDoris()
	case a.kind == wide && g.chance(25):
		return forms(boolean, "($1 = $2)", "(CAST($1 AS DOUBLE) = $2)", a, form(double, g.word("9007199254740992e0", "5e0"))).onlyDoris()
	case g.chance(60):
		return form(boolean, "($1 IN $2)", a, g.comparands(a.kind))
	}
	return form(boolean, g.word("($1 = $2)", "($2 = $1)"), a, g.comparand(a.kind))
}

// call is an aggregate or window function, which shrinking does not replace by an argument.
func call(k kind, my, duck string, args ...*node) *node {
	return form(k, "$1", forms(clause, my, duck, args...))
}

func (g *generator) aggregate(s *scope, k kind) *node {
	room := g.room
	n := g.aggregateCall(s, k)
	n.reads = s
	// MariaDB miscomputes aggregates of subqueries and of constants.
	n.doris = n.doris || g.room != room || k != inexact && len(ofKind(s.columns, k)) == 0
	return n
}

func (g *generator) aggregateCall(s *scope, k kind) *node {
	same := func(both string, args ...*node) *node { return call(k, both, both, args...) }
	distinct := g.word("", "", "", "DISTINCT ")
	switch n := g.IntN(100); {
	case k == inexact:
		return g.statistic(s)
	case k == integer && n < 25:
		return same("count(*)")
	case k == integer && n < 55:
		return same(g.word("count($1)", "count(DISTINCT $1)"), g.anyOperand(s))
	case k == integer && n < 60:
		return call(k, "count(DISTINCT $1, $2)", "count(DISTINCT ($1, $2)) FILTER ($1 IS NOT NULL AND $2 IS NOT NULL)", g.anyOperand(s), g.anyOperand(s))
	case k == integer && n < 65:
		// The length does not depend on the order.
		return call(k, "length(group_concat("+distinct+"$1 SEPARATOR '--'))", "strlen(string_agg("+distinct+"$1, '--'))", g.expr(s, text, 1))
	case k == integer && n < 72:
		f := g.word("bit_and", "bit_or", "bit_xor")
		return call(k, "group_"+f+"($1)", f+"(CAST($1 AS BIGINT))", g.expr(s, k, 1)).onlyDoris()
	case k == decimal && n < 15:
		// The floor does not depend on how many digits the quotient has.
		return call(k, "floor(avg("+distinct+"floor($1)))", "CAST(floor(avg("+distinct+"floor($1))) AS BIGINT)", g.operand(s, k))
	case k == integer && n < 90, k > integer && k <= double && n < 65:
		return same("sum("+distinct+"$1)", g.expr(s, k, 1))
	case k == text && n < 25 && len(ofKind(s.columns, k)) > 0:
		way := g.word("", " DESC")
		return call(k, "group_concat("+distinct+"$1 ORDER BY $1"+way+")", "string_agg("+distinct+"$1, ',' ORDER BY $1"+way+")", g.operand(s, k))
	case n >= 94 && len(s.unique) == 1:
		f := g.word("min", "max")
		return call(k, f+"_by($1, $2)", "arg_"+f+"($1, $2)", g.operand(s, k), s.unique[0]).onlyDoris()
	case n >= 97:
		return call(k, "any_value($1)", "min($1)", g.literal(k)).onlyDoris()
	}
	return same(g.word("min($1)", "max($1)"), g.expr(s, k, 1))
}

func (g *generator) statistic(s *scope) *node {
	// Differences of large numbers would lose more digits than the comparison allows.
	a := form(clause, "($1 % 1000)", g.expr(s, pick(g.dice, integer, double), 1))
	switch f := g.word("avg", "avg", "avg", "var_pop", "var_samp", "stddev_pop", "stddev_samp", "median", "percentile"); f {
	case "avg":
		return form(inexact, g.word("avg($1)", "avg($1)", "avg(DISTINCT $1)"), a)
	case "var_pop", "stddev_pop": // DuckDB gives 0 for a single NaN
		return forms(inexact, f+"($1)", "CASE WHEN isnan(CAST(sum($1) AS DOUBLE)) THEN CAST('NaN' AS DOUBLE) ELSE "+f+"($1) END", a)
	case "median":
		return forms(inexact, "median($1)", "quantile_cont(CAST($1 AS DOUBLE), 0.5)", a).onlyDoris()
	case "percentile":
		return forms(inexact, "percentile($1, 0.3)", "quantile_cont(CAST($1 AS DOUBLE), 0.3)", a).onlyDoris()
	default:
		return form(inexact, f+"($1)", a)
	}
}

func (g *generator) sortKey(n *node) *node {
	if g.chance(3) {
		return form(clause, g.word("$1 NULLS LAST", "$1 DESC NULLS FIRST"), n).onlyDoris()
	}
	return pick(g.dice, forms(clause, "$1", "$1 NULLS FIRST", n), forms(clause, "$1 DESC", "$1 DESC NULLS LAST", n))
}

// window is a window function whose result does not depend on the order of ties.
func (g *generator) window(s *scope) *node {
	partition, order := list("PARTITION BY $*", ", "), list(" ORDER BY $*", ", ", g.sortKey(g.anyOperand(s)))
	for range g.IntN(3) {
		partition.args = append(partition.args, optional(g.anyOperand(s)))
	}
	names, frame := []string{"rank()", "dense_rank()", "count($1)", "sum($1)", "min($1)", "max($1)"}, ""
	if s.unique != nil && g.chance(50) {
		for _, u := range s.unique {
			order.args = append(order.args, g.sortKey(u))
		}
		names = []string{"row_number()", "ntile(3)", "lag($1, 1)", "lead($1, 2)", "first_value($1)", "last_value($1)", "sum($1)"}
		frame = fmt.Sprintf(" ROWS BETWEEN %s PRECEDING AND %s", g.word("1", "UNBOUNDED"), g.word("CURRENT ROW", "2 FOLLOWING"))
	} else if g.chance(40) {
		order = nothing()
	}
	f, a := g.word(names...), g.anyOperand(s)
	k := a.kind
	if f == "sum($1)" || f == "count($1)" || !strings.Contains(f, "$") {
		a, k = g.operand(s, integer), integer
	}
	if !strings.Contains(f, "$") {
		a = nothing() // an aggregate that is never printed must not count as one
	}
	if !strings.HasSuffix(f, "($1)") {
		frame = ""
	}
	f += " OVER ($2$3" + frame + ")"
	duck := f
	if order.args == nil {
		// Both are 1 without an order, where the stock dense_rank can crash.
		duck = strings.TrimPrefix(f, "dense_")
	}
	n := call(k, f, duck, a, partition, order)
	n.doris = s.input != nil // MariaDB miscomputes windows over groups
	return n
}
