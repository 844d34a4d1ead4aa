package translate

import (
	"slices"
	"strconv"
	"strings"

	"dorisgo/value"
)

// leaf is a SELECT while it becomes a leaf fragment and a rest, which reads the leaf's rows.
type leaf struct {
	c *cutter
	q *query
	// dealt is Fragment.Dealt, spread those of its tables that are in Block.Spread.
	dealt  []int
	spread []*tableRef
	bulky  bool
	// list is the leaf's select list; names has what the rest calls its expressions.
	list  []string
	names map[string]string
}

// leafAlias qualifies a leaf's columns in the rest, where a client's alias may be c0 too.
const leafAlias = "l"

// put appends an expression to the list, and returns what the rest calls it.
func (l *leaf) put(sql string) string {
	column := "c" + itoa(len(l.list))
	l.list = append(l.list, sql+" AS "+column)
	return leafAlias + "." + column
}

// add is put for an expression that may be there already.
func (l *leaf) add(sql string) string {
	if l.names == nil {
		l.names = map[string]string{}
	}
	if l.names[sql] == "" {
		l.names[sql] = l.put(sql)
	}
	return l.names[sql]
}

// send adds expressions to the list, and returns what puts their names in their place. It
// returns nil if the type of one is unknown: blocks may not be able to carry it.
func (l *leaf) send(exprs []string) *strings.Replacer {
	var pairs []string
	for _, e := range exprs {
		if !l.typed(e) {
			return nil
		}
		pairs = append(pairs, e, l.add(e))
	}
	return strings.NewReplacer(pairs...)
}

func (l *leaf) typed(sql string) bool {
	if c := l.c.t.columns[sql]; c != nil {
		return c.typ.Kind != value.Invalid
	}
	return l.c.t.types[sql].Kind != value.Invalid
}

// write makes the fragment of the list and the clauses behind it, and returns the rest's FROM.
func (l *leaf) write(clauses string) string {
	text := l.c.writer(inLeaf).fill("SELECT " + strings.Join(l.list, ", ") + clauses)
	f := l.c.fragment(text)
	f.Dealt, f.Bulky = l.dealt, l.bulky
	return " FROM " + l.c.add(f) + " AS " + leafAlias
}

// whole leaves everything to the leaf. The rest repeats DISTINCT, ORDER BY and LIMIT.
func (l *leaf) whole() string {
	q, items := l.q, make([]string, len(l.q.items))
	for i := range q.items {
		items[i] = l.put(q.items[i].value())
		if q.items[i].null {
			items[i] = q.items[i].value() // on the way a bare NULL would get a type
		}
		items[i] += " AS " + quoteName(q.columnName(i))
	}
	rest, first := *q, *q
	rest.order = slices.Clone(q.order)
	for i, o := range q.order {
		if _, err := strconv.Atoi(o.key); err != nil {
			rest.order[i].key = l.add(o.key)
		}
	}
	l.list[0] = q.distinctWord() + l.list[0]
	if first.limit, first.offset = firstRows(q), ""; first.limit == "" {
		first.order, l.bulky = nil, !q.grouped && !q.distinct
	}
	return "SELECT " + q.distinctWord() + strings.Join(items, ", ") + l.write(q.clauses()+first.tail()) + rest.tail()
}

// firstRows is how many rows LIMIT and OFFSET look at, "" for all.
func firstRows(q *query) string {
	n, err := strconv.ParseUint(q.limit, 10, 64)
	skipped, _ := strconv.ParseUint(q.offset, 10, 64)
	if err != nil || n+skipped >= maxLimit {
		return ""
	}
	return strconv.FormatUint(n+skipped, 10)
}

// aggregate is a call of one of the engine's aggregate functions.
type aggregate struct {
	call string
	// distinct says that equal rows count once.
	distinct bool
	// name, arg and further are the call's parts if combined may know the function.
	name, arg, further string
}

// squares is the sum of squared deviations, from each part's count ($1), mean ($2) and
// variance ($3): Chan's formula. The covariances give the sum of count × (mean − total
// mean)² in one pass, where a sum of squares would cancel its digits away.
const squares = "(sum($1 * $3) + CASE WHEN count($2) < 2 THEN 0 ELSE " +
	"greatest(0, count($2) * (covar_pop($1 * $2, $2) - sum($1 * $2) / sum($1) * covar_pop($1, $2))) END)"

var moments = []string{"count", "avg", "var_pop"}

// combined are the functions that can be computed from parts of the rows: the leaves call
// parts, whose results are $1, $2 and so on in whole.
var combined = map[string]struct {
	parts []string
	whole string
}{
	"count":       {[]string{"count"}, "CAST(COALESCE(sum($1), 0) AS BIGINT)"},
	"sum":         {[]string{"sum"}, "sum($1)"},
	"avg":         {[]string{"sum", "count"}, "(sum($1) / sum($2))"},
	"min":         {[]string{"min"}, "min($1)"},
	"max":         {[]string{"max"}, "max($1)"},
	"any_value":   {[]string{"any_value"}, "any_value($1)"},
	"bit_and":     {[]string{"bit_and"}, "bit_and($1)"},
	"bit_or":      {[]string{"bit_or"}, "bit_or($1)"},
	"bit_xor":     {[]string{"bit_xor"}, "bit_xor($1)"},
	"string_agg":  {[]string{"string_agg"}, "string_agg($1)"},
	"var_pop":     {moments, "(" + squares + " / sum($1))"},
	"var_samp":    {moments, "(" + squares + " / nullif(sum($1) - 1, 0))"},
	"stddev_pop":  {moments, "sqrt(" + squares + " / sum($1))"},
	"stddev_samp": {moments, "sqrt(" + squares + " / nullif(sum($1) - 1, 0))"},
}

// partial makes groups in the leaf, which the rest puts together. It reports false if a
// function cannot be computed that way.
func (l *leaf) partial() (string, bool) {
	q, keys := l.q, make([]string, len(l.q.keys))
	for i, k := range q.keys {
		keys[i] = k.sql
	}
	keyed := l.send(keys)
	if !q.grouped || keyed == nil {
		return "", false
	}
	finals, ok := l.distincts()
	if !ok {
		return "", false
	}
	groups := make([]string, len(l.list))
	for i := range groups {
		groups[i] = itoa(i + 1)
	}
	grouping := clause(" GROUP BY ", strings.Join(groups, ", "))
	if grouping == "" && (q.group != "" || len(finals) > 0) {
		// Literals are not among the keys, and a leaf without rows must not make a group.
		grouping = " HAVING count(*) > 0"
	}
	for _, a := range q.calls {
		if finals[a] == "" {
			if finals[a] = l.combine(a); finals[a] == "" {
				return "", false
			}
		}
	}
	return l.rest(q.rows()+grouping, keyed, finals)
}

// distincts makes what functions with DISTINCT read one more key of the leaf, and returns
// their calls in the rest. It returns none if no value can be in two leaves: they then
// combine like the others.
func (l *leaf) distincts() (finals map[*aggregate]string, ok bool) {
	finals = map[*aggregate]string{}
	scattered := func(a *aggregate) bool {
		// A grouping set merges groups of one leaf, which may have values in common.
		keys := append(l.q.commonKeys(), a.arg)
		return a.distinct && (l.q.sets || !slices.ContainsFunc(l.spread, func(ref *tableRef) bool { return l.c.t.covers(keys, ref) }))
	}
	if !slices.ContainsFunc(l.q.calls, scattered) {
		return finals, true
	}
	var args []string
	for _, a := range l.q.calls {
		if !a.distinct {
			continue
		}
		if args != nil && !slices.Equal(args, outermost(a.call)) {
			return nil, false // with two such keys there may be as many groups as rows
		}
		args = outermost(a.call)
		sent := l.send(args)
		if sent == nil {
			return nil, false
		}
		finals[a] = sent.Replace(a.call)
	}
	return finals, true
}

// combine has the leaf compute the parts of a function, and returns the rest's call; "" if
// there is no way.
func (l *leaf) combine(a *aggregate) string {
	if a.arg == nullExpr.sql || slices.ContainsFunc(outermost(a.arg), func(e string) bool { return !l.typed(e) }) {
		return ""
	}
	arg := a.arg
	if a.distinct {
		arg = "DISTINCT " + arg
	}
	var pairs []string
	for i, name := range combined[a.name].parts {
		pairs = append(pairs, "$"+itoa(i+1), l.add(name+"("+arg+a.further+")")+a.further)
	}
	return strings.NewReplacer(pairs...).Replace(combined[a.name].whole)
}

// columns has the leaf join and filter, and send the columns that the rest needs.
func (l *leaf) columns() (string, bool) {
	l.list, l.names, l.bulky = nil, nil, true
	var cols []string
	for _, c := range l.c.t.usesOf(l.q.columns() + l.q.after() + l.q.tail()).cols {
		cols = append(cols, c.text())
	}
	sent := l.send(cols)
	if sent == nil {
		return "", false
	}
	finals := map[*aggregate]string{}
	for _, a := range l.q.calls {
		finals[a] = sent.Replace(a.call)
	}
	return l.rest(l.q.rows(), sent, finals)
}

// rest writes the leaf, and returns what comes after FROM and WHERE in terms of its rows.
// It reports false if a subquery there needs columns that the leaf does not send.
func (l *leaf) rest(clauses string, sent *strings.Replacer, finals map[*aggregate]string) (string, bool) {
	restate := func(text string) string {
		return fill(sent.Replace(text), func(kind byte, n int) string {
			if kind == aggregateKind {
				return finals[&l.c.t.aggregates[n]]
			}
			return numbered(kind, n)
		})
	}
	list, after := restate(l.q.columns()), restate(l.q.after()+l.q.tail())
	if u := l.c.t.usesOf(list + after); u.cols != nil || slices.ContainsFunc(u.children, (*query).correlated) {
		return "", false
	}
	if l.list == nil {
		l.put("TRUE")
	}
	return "SELECT " + l.q.distinctWord() + list + l.write(clauses) + after, true
}
