package logical

import (
	"cmp"
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/syntax"
)

// A range join, such as ON ip BETWEEN lo AND hi, takes the engine quadratic time if its plan has a CTE. So a fragment
// with such a join begins with a hint and with all uncorrelated CTEs, which query/duck then runs as statements of their own.
// The text means the same to a backend that ignores the hint.

const rangeJoinHint = "/*+ RANGE_JOIN */ "

// hasRangeJoin reports whether a SELECT has at least two inequalities between sources that no equality joins.
// One of the sources may be that of an outer query.
func (q *Query) hasRangeJoin() bool {
	if len(q.Joined) < 2 && !q.correlated() {
		return false
	}
	equated := map[[2]*Source]bool{}
	var inequalities [][2]*expr.Node
	for _, c := range q.conditions {
		for _, cond := range c.node.Conjuncts() {
			inequalities = append(inequalities, boundsOf(cond, false)...)
			if isEquality(cond) {
				a, b := onlySource(usesOf(cond.Args[0]).cols), onlySource(usesOf(cond.Args[1]).cols)
				equated[[2]*Source{a, b}] = true
				equated[[2]*Source{b, a}] = true
			}
		}
	}
	bounds := 0
	for _, sides := range inequalities {
		rights := multiRowSources(sides[1])
		joins := func(a *Source) bool {
			return slices.ContainsFunc(rights, func(b *Source) bool { return a != b && !equated[[2]*Source{a, b}] })
		}
		if slices.ContainsFunc(multiRowSources(sides[0]), joins) {
			bounds++
		}
	}
	return bounds >= 2
}

// boundsOf returns the operands of each <, <=, > and >= that the engine may join by, for a condition or its negation.
// Unless negated, the lower operand comes first. The engine can reduce an OR to one of its alternatives, but never joins by two of them.
func boundsOf(cond *expr.Node, negated bool) (list [][2]*expr.Node) {
	switch args := cond.Args; cond.Kind {
	case expr.Not:
		return boundsOf(args[0], !negated)
	case expr.And, expr.Or:
		isOr := (cond.Kind == expr.Or) != negated
		for _, part := range args {
			if own := boundsOf(part, negated); !isOr {
				list = append(list, own...)
			} else if len(own) > len(list) {
				list = own
			}
		}
	case expr.Between:
		list = append(list, [2]*expr.Node{args[1], args[0]})
		if !negated {
			list = append(list, [2]*expr.Node{args[0], args[2]})
		}
	case expr.Compare:
		switch syntax.Op(cond.Name) {
		case syntax.Less, syntax.LessEqual:
			list = append(list, [2]*expr.Node{args[0], args[1]})
		case syntax.Greater, syntax.GreaterEqual:
			list = append(list, [2]*expr.Node{args[1], args[0]})
		}
	}
	return list
}

// HideThirdInequality rewrites an ON that has both ends of a range and one more inequality, so that the engine joins by the range.
// The engine would take the two with the narrowest types, which may hold for a large share of all pairs.
func HideThirdInequality(on *expr.Node, lefts, rights []*Source) *expr.Node {
	joins := func(l, r *expr.Node) bool {
		return l.Has(expr.Columns) && r.Has(expr.Columns) && readsOnly(l, lefts) && readsOnly(r, rights)
	}
	parts := on.Conjuncts()
	for i, third := range slices.Backward(parts) {
		if l, _ := opposed(third, lefts, rights); l == nil || boundsOf(third, false) == nil {
			continue
		}
		var ends [][2]*expr.Node
		for _, cond := range slices.Concat(parts[:i], parts[i+1:]) {
			if cond.Kind == expr.Compare || cond.Kind == expr.Between {
				ends = append(ends, boundsOf(cond, false)...)
			}
		}
		ends = slices.DeleteFunc(ends, func(e [2]*expr.Node) bool { return !joins(e[0], e[1]) && !joins(e[1], e[0]) })
		if len(ends) == 2 && (ends[0][1].Uncoerced().Equal(ends[1][0].Uncoerced()) || ends[1][1].Uncoerced().Equal(ends[0][0].Uncoerced())) {
			parts[i] = expr.Condition(expr.Part, expr.SQL(hiddenKey, third))
			return expr.AllOf(parts)
		}
	}
	return on
}

// multiRowSources are the sources of an expression, except subqueries of one row.
func multiRowSources(x *expr.Node) (sources []*Source) {
	for _, c := range usesOf(x).cols {
		in := c.Query
		single := in != nil && (in.hasOneRow() || in.Grouped && in.Group == nil)
		if !single {
			sources = append(sources, c.Source)
		}
	}
	return unique(sources)
}

// withPreamble puts the hint and the hoisted CTEs before a fragment's query.
func (w *writer) withPreamble(n *expr.Node) *expr.Node {
	if w.hoisted != nil {
		// Names end in a number, which is greater than those of the CTEs that a CTE reads.
		slices.SortFunc(w.hoisted, func(a, b *CTE) int { return cmp.Or(len(a.Name)-len(b.Name), cmp.Compare(a.Name, b.Name)) })
		var list []*expr.Node
		for _, c := range slices.Compact(w.hoisted) {
			how := "AS NOT MATERIALIZED"
			if c.Query.Readers > 1 || c.Volatile {
				how = "AS" // with MATERIALIZED, a reader's LIMIT would not end a recursion
			}
			list = append(list, expr.SQL("$1 $2 ($3)", expr.Ident(c.Name), how, expr.Refer(c.Name, c.Query)))
		}
		n = expr.SQL("WITH $1 $2", list, n)
	}
	if w.cut.t.hasRangeJoin && slices.ContainsFunc(w.selects, (*Query).hasRangeJoin) {
		return expr.Concat(expr.Raw(rangeJoinHint), n)
	}
	return n
}
