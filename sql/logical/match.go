package logical

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// match says that a row of one table has no effect unless its column to equals column from
// in some row of another table. It has a direction: a LEFT JOIN needs only the right rows
// that match a left one, but all of the left ones.
//
// Three rules follow from it: literals carry over, equal buckets join where they lie, and
// the keys of a small table filter a large one.
type match struct {
	from, to *Column
	// The matches of one condition are about the same pair of rows.
	cond *condition
}

// Match says that a statement needs only the rows of a table whose Column equals
// FromColumn in a needed row of Translated.Tables[From].
type Match struct{ Column, From, FromColumn int }

// match notes what the equalities in a condition of q say.
func (q *Query) match(c *condition) {
	note := func(from, to *Column) {
		if from != nil && to != nil && from.Table != to.Table && comparedExactly(from.Type, to.Type) && len(q.matches) < maxMatches {
			q.matches = append(q.matches, match{from, to, c})
		}
	}
	dropped := func(sql *expr.Node) *Column {
		if col := ColumnOf(sql); col == nil || !slices.Contains(c.drops, col.Source) {
			return nil
		}
		return origin(sql)
	}
	for _, cond := range c.node.Conjuncts() {
		for i, side := range cond.Args {
			if isEquality(cond) {
				note(origin(cond.Args[1-i]), dropped(side))
			} else if cond.Kind == expr.InQuery {
				inner := cond.Ref.(*Query).origin(i)
				note(origin(side), inner)
				note(inner, dropped(side))
			}
		}
	}
}

// maxMatches bounds the work for one SELECT; it is enough for maxJoined tables.
const maxMatches = 256

func comparedExactly(a, b value.Type) bool {
	c := function.ClassOf(a)
	return c == function.ClassOf(b) && (c == function.IntegerClass || c == function.TextClass || c != function.FloatClass && a.Kind == b.Kind && a.Scale == b.Scale && a.Of == b.Of)
}

// origin is the column of a table that an expression shows unchanged, provided that rows
// with different values in it had no influence on each other on the way; or nil.
func origin(sql *expr.Node) *Column {
	c := ColumnOf(sql)
	if c == nil || c.Path != "" {
		return nil
	}
	if c.Table != nil {
		return c
	}
	return c.Query.origin(c.Index)
}

// origin is that of a query's column.
func (q *Query) origin(i int) *Column {
	if q == nil || !q.transparent() {
		return nil
	}
	it := &q.Items[i]
	if c := ColumnOf(it.Node); c == nil || c.Source.In != q || c.Source.competes || it.as.Kind != value.Invalid || !q.separates(it.Node) {
		return nil
	}
	return origin(it.Node)
}

// carry takes comparisons with literals along matches: a.k = 5 and a.k = b.k give b.k = 5.
func (t *Tree) carry(root *Query) {
	var all []match
	for _, q := range root.within {
		all = append(all, q.matches...)
	}
	for _, m := range all {
		m.to.Table.Matches = append(m.to.Table.Matches, Match{m.to.Index, m.from.Table.number, m.from.Index})
	}
	lookup := func(c *Column) int {
		t.spend(c.expr().Size() + len(c.Table.Filters))
		return slices.IndexFunc(c.Table.Filters, func(f *expr.Node) bool {
			x, _ := among(f)
			return t.spend(len(f.Args)) && x.Equal(c.expr())
		})
	}
	for more := true; more; {
		more = false
		for _, m := range all {
			if i := lookup(m.from); i >= 0 && lookup(m.to) < 0 && t.spend(m.from.Table.Filters[i].Size()) {
				carried := m.from.Table.Filters[i].Substitute(map[expr.ID]*expr.Node{m.from.expr().ID(): m.to.expr()})
				m.to.Table.Filters = append(m.to.Table.Filters, carried)
				more = true
			}
		}
	}
}

// sameBucket reports whether m, with the others of its condition, pairs rows only within
// buckets of the same number.
func (m match) sameBucket(others []match) bool {
	x, y := m.from.Table.Table, m.to.Table.Table
	if !bucketed(x) || !bucketed(y) || len(x.DistCols) != len(y.DistCols) || x.Buckets != y.Buckets || x.HashVersion != y.HashVersion {
		return false
	}
	for i := range x.DistCols {
		pairs := func(o match) bool {
			return o.cond == m.cond && o.from.Table == m.from.Table && o.to.Table == m.to.Table &&
				o.from.Index == x.DistCols[i] && o.to.Index == y.DistCols[i] &&
				o.from.Type.Width() == o.to.Type.Width() // INT 5 and BIGINT 5 hash differently
		}
		if !slices.ContainsFunc(others, pairs) {
			return false
		}
	}
	return true
}

func isEquality(cond *expr.Node) bool {
	return cond.Kind == expr.Compare && cond.Name == string(syntax.Equal)
}
