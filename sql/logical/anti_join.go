package logical

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/syntax"
)

// The engine makes an anti join of LEFT JOIN … WHERE key IS NULL, which is far faster if rows have many partners.
// This file prevents that in the two cases that DuckDB 2.0.1 gets wrong.

// IsFilteredRange reports whether the ON of a join has no equality between its sides, but two inequalities and more.
// As a semi or anti join with such an ON, the engine's inequality join loses matches and NULLs.
func IsFilteredRange(on *expr.Node, lefts, rights []*Source) bool {
	var inequalities [][2]*expr.Node
	hasOthers := false
	for _, cond := range on.Conjuncts() {
		if l, _ := opposed(cond, lefts, rights); l != nil && (isEquality(cond) || cond.Name == string(syntax.NullSafeEqual)) {
			return false
		}
		if readsOnly(cond, lefts) || readsOnly(cond, rights) {
			hasOthers = true
			continue
		}
		own := appendInequalities(nil, cond)
		inequalities = append(inequalities, own...)
		hasOthers = hasOthers || own == nil || cond.Kind != expr.Compare && cond.Kind != expr.Between
	}
	return len(inequalities) > 2 || len(inequalities) == 2 && hasOthers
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

// HideNullTests hides each IS NULL of a WHERE whose padded source a later join reads, other than in a plain comparison.
// The engine would overlook that reader, drop the source's columns in an anti join, and then fail.
func (q *Query) HideNullTests(where *expr.Node) *expr.Node {
	if !slices.ContainsFunc(q.Sources, func(s *Source) bool { return s.Padded }) {
		return where
	}
	needed := map[*Source]bool{}
	for _, c := range append([]condition{{node: where}}, q.conditions...) {
		for _, cond := range slices.DeleteFunc(c.node.Conjuncts(), isPlainCondition) {
			for _, col := range usesOf(cond).cols {
				if col.Source.Padded && !slices.Contains(c.filters, col.Source) {
					needed[col.Source] = true
				}
			}
		}
	}
	parts := where.Conjuncts()
	for i, cond := range parts {
		if cond.Kind == expr.Operator && cond.Name == string(syntax.IsNull) && needed[onlySource(usesOf(cond).cols)] {
			parts[i] = expr.Condition(expr.Part, expr.SQL(hiddenKey, cond))
		}
	}
	if slices.Equal(parts, where.Conjuncts()) {
		return where
	}
	return expr.AllOf(parts)
}

// isPlainCondition reports whether a condition reads one source, or compares one source with another.
func isPlainCondition(cond *expr.Node) bool {
	single := func(x *expr.Node) bool { return x.IsScalar() && onlySource(usesOf(x).cols) != nil }
	return single(cond) || cond.Kind == expr.Compare && single(cond.Args[0]) && single(cond.Args[1])
}
