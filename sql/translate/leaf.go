package translate

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"dorisgo/value"
)

// leaf is a SELECT while it becomes a Leaf. What the leaf computes is in list, as c0, c1
// and so on.
type leaf struct {
	w      *writer
	q      *query
	number int
	name   string
	list   []string
	found  []computed
}

// computed is an expression that a leaf computes, and what the rest calls it.
type computed struct{ sql, name string }

// add puts an expression into the list, once, and returns what the rest calls it.
func (l *leaf) add(sql string) string {
	if i := slices.IndexFunc(l.found, func(c computed) bool { return c.sql == sql }); i >= 0 {
		return l.found[i].name
	}
	column := quoteName("c" + itoa(len(l.list)))
	l.list = append(l.list, sql+" AS "+column)
	l.found = append(l.found, computed{sql, l.name + "." + column})
	return l.name + "." + column
}

// write is the leaf's text: its list, and the clauses behind it.
func (l *leaf) write(clauses string) {
	w := &writer{t: l.w.t, leaf: true, room: l.w.room}
	l.w.cut.Leaves[l.number].SQL = unmark.Replace(w.fill("SELECT " + strings.Join(l.list, ", ") + clauses))
	l.w.room = w.room
}

// whole leaves everything to the leaf but what is between its parts: DISTINCT, ORDER BY
// and LIMIT.
func (l *leaf) whole() string {
	q, items := l.q, make([]string, len(l.q.items))
	for i := range q.items {
		column := quoteName("c" + itoa(i))
		l.list = append(l.list, q.items[i].value()+" AS "+column)
		items[i] = column + " AS " + quoteName(q.columnName(i))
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
		first.order = nil
	}
	l.write(q.clauses() + first.tail())
	return "SELECT " + q.distinctWord() + strings.Join(items, ", ") + " FROM " + l.name + rest.tail()
}

// maxFirst is the longest LIMIT that is worth a sort on each backend.
const maxFirst = 1 << 20

// firstRows is how many rows LIMIT and OFFSET look at, "" for all.
func firstRows(q *query) string {
	n, err := strconv.ParseUint(q.limit, 10, 64)
	skipped, _ := strconv.ParseUint(q.offset, 10, 64)
	if err != nil || n+skipped > maxFirst { // each is at most 1<<62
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

// combined are the functions that can be computed from parts of the rows, and how: $1 and
// $2 are the parts.
var combined = map[string]struct {
	parts []string
	whole string
	// same says that the result has the argument's type.
	same bool
}{
	"count":      {[]string{"count"}, "CAST(COALESCE(sum($1), 0) AS BIGINT)", false},
	"sum":        {[]string{"sum"}, "sum($1)", false},
	"avg":        {[]string{"sum", "count"}, "(sum($1) / sum($2))", false},
	"min":        {[]string{"min"}, "min($1)", true},
	"max":        {[]string{"max"}, "max($1)", true},
	"any_value":  {[]string{"any_value"}, "any_value($1)", true},
	"bit_and":    {[]string{"bit_and"}, "bit_and($1)", false},
	"bit_or":     {[]string{"bit_or"}, "bit_or($1)", false},
	"bit_xor":    {[]string{"bit_xor"}, "bit_xor($1)", false},
	"string_agg": {[]string{"string_agg"}, "string_agg($1)", false},
}

// partial makes groups in the leaf, which the rest puts together. It is false if a
// function cannot be computed that way.
func (l *leaf) partial() (string, bool) {
	if !l.q.grouped {
		return "", false
	}
	var calls []*aggregate
	for i, a := range l.w.t.aggregates {
		if strings.Contains(l.q.columns()+l.q.after()+l.q.tail(), numbered(aggregateKind, i)) {
			calls = append(calls, &a)
		}
	}
	// A part must be of a type that can be sent.
	known := func(sql string) bool { return l.w.t.types[sql].Kind != value.Invalid }
	for _, k := range l.q.keys {
		if !known(k.sql) {
			return "", false
		}
		l.add(k.sql)
	}
	// What a function with DISTINCT reads is one more key. With those of two functions
	// there could be as many groups as rows.
	var distinct []string
	for _, a := range calls {
		if !a.distinct {
			continue
		}
		args := outermost(a.call)
		if distinct != nil && !slices.Equal(distinct, args) || !all(args, known) {
			return "", false
		}
		distinct = args
		for _, e := range args {
			l.add(e)
		}
	}
	groups := make([]string, len(l.list))
	for i := range groups {
		groups[i] = itoa(i + 1)
	}
	wholes := map[string]string{}
	for _, a := range calls {
		if a.distinct {
			continue
		}
		f, ok := combined[a.name]
		if !ok || f.same && !all(outermost(a.arg), known) {
			return "", false
		}
		s := f.whole
		for i, name := range f.parts {
			s = strings.ReplaceAll(s, "$"+itoa(i+1), l.add(name+"("+a.arg+a.further+")")+a.further)
		}
		wholes[a.call] = s
	}
	l.write(l.q.rows() + clause(" GROUP BY ", strings.Join(groups, ", ")))
	return l.rest(func(a *aggregate) string { return cmp.Or(wholes[a.call], a.call) }), true
}

func all(list []string, ok func(string) bool) bool {
	return !slices.ContainsFunc(list, func(s string) bool { return !ok(s) })
}

// columns sends the columns that the rest needs of the joined rows.
func (l *leaf) columns() (string, bool) {
	l.list, l.found = nil, nil
	text := l.rest(func(a *aggregate) string { return a.call })
	for _, s := range l.q.sources {
		for _, c := range s.cols {
			if !strings.Contains(text, c.text()) {
				continue
			}
			if c.typ.Kind == value.Invalid {
				return "", false
			}
			l.add(c.text())
		}
	}
	if l.list == nil {
		l.list = []string{`1 AS "c0"`}
	}
	l.write(l.q.rows())
	return l.replaced(text), true
}

// rest is what comes after FROM and WHERE, over the leaf's relation.
func (l *leaf) rest(aggregated func(*aggregate) string) string {
	q := l.q
	text := "SELECT " + q.distinctWord() + q.columns() + " FROM " + l.name + q.after() + q.tail()
	text = fill(text, func(kind byte, n int) string {
		if kind == aggregateKind {
			return aggregated(&l.w.t.aggregates[n])
		}
		return numbered(kind, n)
	})
	return l.replaced(l.w.fill(text))
}

// replaced is a text that uses what the leaf has computed.
func (l *leaf) replaced(s string) string {
	// Where several expressions begin at the same place the longest one counts.
	found := slices.Clone(l.found)
	slices.SortStableFunc(found, func(a, b computed) int { return len(b.sql) - len(a.sql) })
	var pairs []string
	for _, c := range found {
		if strings.HasPrefix(c.sql, open) { // and is no part of an aggregate function
			pairs = append(pairs, c.sql, c.name)
		}
	}
	return strings.NewReplacer(pairs...).Replace(s)
}
