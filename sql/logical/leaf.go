package logical

import (
	"slices"
	"strconv"

	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/value"
)

// leaf is a SELECT while it becomes a leaf fragment and a rest, which reads the leaf's rows.
type leaf struct {
	c *cutter
	q *Query
	// distributed is Fragment.Distributed, spread those of its tables that are in Block.Spread.
	distributed []int
	spread      []*TableRef
	bulky       bool
	// list is the leaf's select list; names has what the rest calls its expressions.
	list  []*expr.Node
	names map[expr.ID]*expr.Node
}

// leafAlias qualifies a leaf's columns in the rest, where a client's alias may be c0 too.
const leafAlias = "l"

// put appends an expression to the list, and returns what the rest calls it.
func (l *leaf) put(x *expr.Node) *expr.Node {
	i := len(l.list)
	l.list = append(l.list, expr.SQL("$1 AS c$2", x, i))
	return expr.SQL(leafAlias+".c$1", i)
}

// add is put for an expression that may be there already.
func (l *leaf) add(x *expr.Node) *expr.Node {
	if l.names == nil {
		l.names = map[expr.ID]*expr.Node{}
	}
	if l.names[x.ID()] == nil {
		l.names[x.ID()] = l.put(x)
	}
	return l.names[x.ID()]
}

// send adds expressions to the list, and returns their names. It returns nil if one is untyped.
func (l *leaf) send(exprs []*expr.Node) map[expr.ID]*expr.Node {
	names := map[expr.ID]*expr.Node{}
	for _, e := range exprs {
		if untyped(e) {
			return nil
		}
		names[e.ID()] = l.add(e)
	}
	return names
}

// write makes the fragment of the list and the clauses behind it, and returns the rest's FROM.
func (l *leaf) write(clauses *expr.Node) *expr.Node {
	w := l.c.writer(inLeaf)
	w.selects = []*Query{l.q}
	f, _ := w.fragment(w.resolve(expr.SQL("SELECT $1$2", l.list, clauses))) // Cut looks at the budget
	f.Distributed, f.Bulky = l.distributed, l.bulky
	return expr.SQL(" FROM $1 AS "+leafAlias, l.c.add(f))
}

// whole leaves everything to the leaf. The rest repeats DISTINCT, ORDER BY and LIMIT.
func (l *leaf) whole() *expr.Node {
	q, items := l.q, l.q.values()
	for i, x := range items {
		name := l.put(x)
		if !q.Items[i].Null { // on the way a bare NULL would get a type
			items[i] = name
		}
	}
	rest, first := *q, *q
	rest.Order, first.Limit = slices.Clone(q.Order), q.firstRows()
	for i, o := range q.Order {
		if o.Key != nil {
			rest.Order[i].Key = l.add(o.Key)
		}
	}
	l.list[0] = expr.Concat(aggregate.DistinctWord(q.Distinct), l.list[0])
	if first.Limit == nil {
		first.Order, l.bulky = nil, !q.Grouped && !q.Distinct
	}
	return q.selectOf(items, l.write(expr.Concat(q.clauses(), first.tail())), rest.tail())
}

// partial makes groups in the leaf, which the rest puts together. It reports false if a
// function cannot be computed that way.
func (l *leaf) partial() (*expr.Node, bool) {
	q, names := l.q, l.send(l.q.Keys)
	if !q.Grouped || names == nil {
		return nil, false
	}
	finals, ok := l.distincts()
	if !ok {
		return nil, false
	}
	groups := make([]*expr.Node, len(l.list))
	for i := range groups {
		groups[i] = expr.Raw(strconv.Itoa(i + 1))
	}
	grouping := expr.Optional(" GROUP BY $1", expr.Join(groups, ", "))
	if grouping == nil && (q.Group != nil || len(finals) > 0) {
		// Literals are not among the keys, and a leaf without rows must not make a group.
		grouping = expr.SQL(" HAVING count(*) > 0")
	}
	for _, a := range q.calls {
		final := finals[a.ID()]
		if final == nil && !slices.ContainsFunc(a.Body().Operands(), untyped) {
			final = q.view.inTwoPhases(a, func(first *expr.Node) *expr.Node { return l.add(q.view.mark(first)) })
		}
		if final == nil {
			return nil, false
		}
		names[a.ID()] = final
	}
	return l.rest(expr.Concat(q.rows(), grouping), names)
}

// distincts makes what functions with DISTINCT read one more key of the leaf, and returns
// their calls in the rest. It returns none if no value can be in two leaves: they then
// combine like the others.
func (l *leaf) distincts() (finals map[expr.ID]*expr.Node, ok bool) {
	finals = map[expr.ID]*expr.Node{}
	scattered := func(a *expr.Node) bool {
		// A grouping set merges groups of one leaf, which may have values in common.
		keys := append(l.q.commonKeys(), a.Args...)
		return a.Distinct && (l.q.Sets || !slices.ContainsFunc(l.spread, func(ref *TableRef) bool { return covers(keys, ref) }))
	}
	calls := slices.DeleteFunc(slices.Clone(l.q.calls), l.q.view.countsByBitmaps) // a summary lacks their values
	if !slices.ContainsFunc(calls, scattered) {
		return finals, true
	}
	var args []*expr.Node
	for _, a := range calls {
		if !a.Distinct {
			continue
		}
		if args != nil && !slices.EqualFunc(args, a.Body().Operands(), (*expr.Node).Equal) {
			return nil, false // with two such keys there may be as many groups as rows
		}
		args = a.Body().Operands()
		sent := l.send(args)
		if sent == nil {
			return nil, false
		}
		finals[a.ID()] = a.Body().Replace(sent)
	}
	return finals, true
}

// columns has the leaf join and filter, and send the columns that the rest needs.
func (l *leaf) columns() (*expr.Node, bool) {
	l.list, l.names, l.bulky = nil, nil, true
	var cols []*expr.Node
	for _, c := range usesOf(l.q.outputs()...).cols {
		cols = append(cols, c.expr())
	}
	names := l.send(cols)
	if names == nil {
		return nil, false
	}
	for _, a := range l.q.calls {
		names[a.ID()] = a.Body().Replace(names)
	}
	return l.rest(l.q.rows(), names)
}

// rest writes the leaf, and returns what comes after FROM and WHERE in terms of its rows.
// It reports false if a subquery there needs columns that the leaf does not send.
func (l *leaf) rest(clauses *expr.Node, names map[expr.ID]*expr.Node) (*expr.Node, bool) {
	list, after := l.q.values(), expr.Concat(l.q.after(), l.q.tail()).Replace(names)
	for i, x := range list {
		list[i] = x.Replace(names)
	}
	if u := usesOf(append(list, after)...); u.cols != nil || slices.ContainsFunc(u.children, (*Query).correlated) {
		return nil, false
	}
	if l.list == nil {
		l.put(expr.Raw("TRUE"))
	}
	return l.q.selectOf(list, l.write(clauses), after), true
}

// untyped reports whether the type of an expression is unknown, so that blocks may not be able to carry it.
func untyped(x *expr.Node) bool { return x.Type.Kind == value.Invalid }
