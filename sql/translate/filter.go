package translate

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/syntax"
)

// filter translates a WHERE, ON, HAVING or QUALIFY.
func (b *binder) filter(e syntax.Expr, sc *scope) *expr.Node {
	sc.filter = e
	return b.condition(e, sc)
}

// isConjunct reports whether e is cond, or one of the conditions that AND joins in it.
func isConjunct(e, cond syntax.Expr) bool {
	all, ok := cond.(*syntax.Logic)
	return e == cond || ok && all.Op == syntax.And && slices.ContainsFunc(all.Args, func(c syntax.Expr) bool { return isConjunct(e, c) })
}

// anchorDraws keeps the conjuncts with rand() or uuid() in their clause. The engine would move them below
// joins, groups, windows and DISTINCT, and copy them into the arms of set operations. It computes an
// IN by a join above all of these, and a condition that needs the result stays above that join.
func anchorDraws(cond *expr.Node) *expr.Node {
	return cond.Rewrite(func(n *expr.Node) *expr.Node {
		switch {
		case !n.Has(expr.Draws):
			return n
		case n.IsOperand() && n.Kind != expr.And:
			return expr.New(*n, expr.SQL("(CASE WHEN TRUE IN (SELECT TRUE) THEN $1 END)", n.Body()))
		}
		return nil
	})
}
