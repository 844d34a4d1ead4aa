package translate

import (
	"strconv"
	"sync"

	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// A function.Origin is about one row of FROM. Here it follows its value through groups, DISTINCT and subqueries.
// Rows are merged by what they show, so a group that has both of the repeated hours gets the earlier instant.

// noteOrigin remembers a key of GROUP BY if it has an origin that differs between rows.
func (s *scope) noteOrigin(key function.Value) {
	if key.Origin() != nil && !key.Node.IsConstant() {
		s.keysWithOrigins = append(s.keysWithOrigins, key)
	}
}

// groupOrigins makes the origins of a finished SELECT those of its result's rows.
func (b *binder) groupOrigins(sc *scope, q *logical.Query) {
	regroup := func(n *expr.Node) *expr.Node { return n }
	if len(sc.keysWithOrigins) > 0 {
		regroup = b.regrouper(sc, q)
	}
	q.Having, q.Qualify = regroup(q.Having), regroup(q.Qualify)
	for i := range q.Order {
		q.Order[i].Key = regroup(q.Order[i].Key)
	}
	shown := len(q.Items)
	for i := range q.Items {
		it := &q.Items[i]
		o := it.Origin()
		it.Node = regroup(it.Node)
		if o == nil || !q.Grouped && !q.Distinct {
			continue
		}
		if q.Distinct && it.Node.Has(expr.Windows|expr.Volatile) {
			it.Value = it.WithOrigin(nil) // no window can have such rows as its partitions
			continue
		}
		it.Value = it.WithOrigin(o.From(func() function.Value {
			x := o.Instant()
			x.Node = regroup(x.Node)
			if q.Distinct && !x.Node.IsConstant() {
				x.Node = b.earliest(x.Node, &aggregate.Window{Keys: q.AddWindow(varyingItems(q.Items[:shown]), nil)})
			}
			return x
		}))
	}
}

// varyingItems are those by which a window can tell rows apart.
func varyingItems(items []logical.Item) (nodes []*expr.Node) {
	for _, it := range items {
		if !it.Node.IsConstant() && !it.Node.Has(expr.Windows|expr.Volatile) {
			nodes = append(nodes, it.Node)
		}
	}
	return nodes
}

// regrouper returns a function that aggregates the origins of the keys of GROUP BY, wherever a node has them.
func (b *binder) regrouper(sc *scope, q *logical.Query) func(*expr.Node) *expr.Node {
	aggregated := sync.OnceValue(func() map[expr.ID]*expr.Node {
		out := map[expr.ID]*expr.Node{}
		for _, key := range sc.keysWithOrigins {
			instant := key.Origin().Instant().Node
			first := b.earliest(instant, nil)
			if q.Sets {
				first = expr.SQL("(CASE WHEN $1 IS NOT NULL THEN $2 END)", key.Node, first)
			}
			out[instant.ID()] = first
		}
		return out
	})
	return func(root *expr.Node) *expr.Node {
		return root.Rewrite(func(n *expr.Node) *expr.Node {
			if !n.Has(expr.Origins) || sc.groups[n.ID()] {
				return n
			}
			return aggregated()[n.ID()]
		})
	}
}

// earliest is the least of some origins: of a group, or of a window if there is one.
func (b *binder) earliest(instant *expr.Node, over *aggregate.Window) *expr.Node {
	x := function.Value{Node: instant, Type: value.Type{Kind: value.DateTime}}
	return must(aggregate.Call{Name: "min", Over: over}.Translate(b.rules, []function.Value{x})).Node
}

// scalarOrigin is that of a subquery with one value, which q is the translation of. A subquery has no room for
// another column, so it is translated again if its instant is needed.
func (b *binder) scalarOrigin(e *syntax.Subquery, q *logical.Query, sc *scope) *function.Origin {
	o := q.Items[0].Origin()
	if o == nil || q.Volatile || q.Items[0].Class() == function.NestedClass {
		return nil
	}
	then, rules := *sc, b.rules.Quiet()
	return function.Origin{Weak: o.Weak || o.Partial, Partial: o.Partial, Present: o.Present}.From(func() function.Value {
		defer func(args int, p *pins) { b.args, b.pins = b.args[:args], p }(len(b.args), b.pins)
		b.pins = nil
		again := b.finished(b.subquery(e, &then))
		again.Restate(0, function.Exactly)
		x := function.Value{Node: expr.SQL("($1)", b.tree.Refer(again)), Type: again.Items[0].Type}.Meaning(expr.Node{Kind: expr.Subquery, Ref: again})
		if x.Type.IsInstant() {
			return x
		}
		return must(rules.Cast(x, function.AnInstant))
	})
}

// finished is a query whose columns can be converted without an effect on its rows: q, or a SELECT around it.
func (b *binder) finished(q *logical.Query) *logical.Query {
	if q.Arms == nil && !q.Distinct {
		return q
	}
	sc, numbers := newScope(nil), make([]string, len(q.Items)) // the query's own names may repeat
	for i := range numbers {
		numbers[i] = strconv.Itoa(i)
	}
	cols, around := must(q.Derive(numbers)), sc.Query
	around.From, around.Volatile = b.derivedTable(q, &logical.Source{Columns: cols}, sc), q.Volatile
	for i, c := range cols {
		x := c.Value()
		x.Null, x.Zone = q.Items[i].Null, q.Items[i].Zone
		around.Items = append(around.Items, logical.Item{Value: x, Name: q.Items[i].Name, Named: q.Items[i].Named})
	}
	return around
}

// keepInstants applies Env.Instants to the statement. It also reports which columns have become instants.
func (b *binder) keepInstants(q *logical.Query) (_ *logical.Query, converted []bool) {
	converted = make([]bool, len(q.Items))
	for i, wanted := range b.env.Instants[:min(len(b.env.Instants), len(q.Items))] {
		if wanted && q.Items[i].Origin() != nil {
			q = b.finished(q)
			q.Restate(i, b.rules.Stored)
			converted[i] = q.Items[i].Type.IsInstant()
		}
	}
	return q, converted
}
