package logical

import (
	"slices"

	"dorisgo/sql/expr"
)

// hasVolatileWindowKeys reports whether the engine may refuse a PARTITION BY or ORDER BY of a window. It refuses
// what it takes for volatile: rand(), a call that can fail the statement, and a subquery with either.
func (q *Query) hasVolatileWindowKeys() bool {
	return slices.ContainsFunc(q.orders, func(keys *expr.Node) bool { return keys.Has(expr.Volatile | expr.Failures | expr.References) })
}

// selectAboveOperands writes a SELECT with such keys as two. The inner one computes all that needs no window, so that the
// keys are plain columns. It returns nil if q has no such keys, or if a correlated subquery would remain in the outer SELECT.
func (q *Query) selectAboveOperands() *expr.Node {
	if !q.hasVolatileWindowKeys() {
		return nil
	}
	inner := &leaf{q: q}
	// Windows with equal keys share their draws, as does a window that QUALIFY repeats.
	inWindow := func(n *expr.Node) *expr.Node {
		if needsNoWindow(n) {
			return inner.add(n)
		}
		return nil
	}
	outside := func(n *expr.Node) *expr.Node {
		switch {
		case n.Kind == expr.Window:
			return n.Rewrite(inWindow)
		case needsNoWindow(n):
			return inner.put(n)
		}
		return nil
	}
	values := q.sortedValues()
	for i, x := range values {
		values[i] = x.Rewrite(outside)
	}
	qualify, tail := expr.Optional(" QUALIFY $1", q.Qualify.Rewrite(outside)), q.tail().Rewrite(outside)
	if slices.ContainsFunc(usesOf(append(values, qualify, tail)...).children, (*Query).correlated) {
		return nil
	}
	if inner.list == nil {
		inner.put(expr.Raw("TRUE"))
	}
	from := expr.SQL(" FROM (SELECT $1$2$3) AS "+leafAlias, inner.list, q.rows(), q.groups())
	return q.selectOf(values, expr.Concat(from, qualify), tail)
}

// needsNoWindow reports whether an expression varies by row, and can be computed before the windows.
func needsNoWindow(n *expr.Node) bool {
	return (n.IsOperand() || n.Kind == expr.Accumulator) && !n.Has(expr.Windows) && !n.Uses(0) && (!n.IsConstant() || n.Has(expr.Failures))
}
