package logical

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/syntax"
)

// The engine makes an anti join of LEFT JOIN … WHERE key IS NULL, which is far faster if rows have many partners.
// This file prevents that in the two cases that DuckDB 2.0.1 gets wrong.

// IsFilteredRange reports whether the ON of a join has no equality between its sides, two inequalities, and a further condition.
// As a semi or anti join with such an ON, the engine's inequality join loses matches and NULLs.
func IsFilteredRange(on *expr.Node, lefts, rights []*Source) bool {
	bounds, hasOthers := 0, false
	for _, cond := range on.Conjuncts() {
		if l, _ := opposed(cond, lefts, rights); l != nil && (isEquality(cond) || cond.Name == string(syntax.NullSafeEqual)) {
			return false
		}
		if readsOnly(cond, lefts) || readsOnly(cond, rights) {
			hasOthers = true
			continue
		}
		own := len(boundsOf(cond, false))
		bounds += own
		hasOthers = hasOthers || own == 0 || cond.Kind != expr.Compare && cond.Kind != expr.Between
	}
	return bounds > 2 || bounds == 2 && hasOthers
}

// readsOnly reports whether an expression has no subquery, and no columns but those of some sources.
func readsOnly(x *expr.Node, sources []*Source) bool {
	return x.IsScalar() && !slices.ContainsFunc(usesOf(x).cols, func(c *Column) bool { return !slices.Contains(sources, c.Source) })
}

// HideJoinKeys rewrites the ON of an outer join so that the engine finds no key for an anti join in it.
func HideJoinKeys(on *expr.Node, lefts, rights []*Source) *expr.Node {
	parts := on.Conjuncts()
	for i, cond := range parts {
		if readsOnly(cond, lefts) || readsOnly(cond, rights) {
			continue
		}
		parts[i] = cond.Rewrite(func(n *expr.Node) *expr.Node {
			if n.Kind == expr.Column {
				return expr.SQL(hiddenKey, n)
			}
			return nil
		})
	}
	return expr.AllOf(parts)
}

// pinPadded returns a condition that always holds for each padded column that a later join reads, other than in a plain
// comparison. The engine would overlook that reader, drop the column in an anti join, and then fail.
func (q *Query) pinPadded() (pins []*expr.Node) {
	if !slices.ContainsFunc(q.Sources, func(s *Source) bool { return s.Padded || containsOuterJoin(s) }) {
		return nil
	}
	for _, c := range q.conditions {
		for _, col := range usesOf(slices.DeleteFunc(c.node.Conjuncts(), isPlainCondition)...).cols {
			if s := col.Source; slices.Contains(q.Sources, s) && (s.Padded && !slices.Contains(c.filters, s) || containsOuterJoin(s)) {
				pins = append(pins, expr.SQL("COALESCE($1 IS NULL, NULL) IS NOT NULL", col.expr()))
			}
		}
	}
	return expr.Unique(pins)
}

func containsOuterJoin(s *Source) bool {
	return s.query() != nil && slices.ContainsFunc(s.query().within, func(q *Query) bool { return len(Unpadded(q.Sources)) < len(q.Sources) })
}

// isPlainCondition reports whether a condition reads one source, or compares one source with another.
func isPlainCondition(cond *expr.Node) bool {
	mixed := func(x *expr.Node) bool { return !x.IsScalar() || onlySource(usesOf(x).cols) == nil }
	return !mixed(cond) || cond.Kind == expr.Compare && !slices.ContainsFunc(cond.Args, mixed)
}
