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
// The engine can reduce an OR to one of its alternatives, but never joins by two of them.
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
		list = append(list, [2]*expr.Node{args[0], args[1]})
		if !negated {
			list = append(list, [2]*expr.Node{args[0], args[2]})
		}
	case expr.Compare:
		switch syntax.Op(cond.Name) {
		case syntax.Less, syntax.LessEqual, syntax.Greater, syntax.GreaterEqual:
			list = append(list, [2]*expr.Node{args[0], args[1]})
		}
	}
	return list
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
