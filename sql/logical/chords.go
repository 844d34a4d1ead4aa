package logical

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/syntax"
)

// A chord is an inequality between two sources that equalities join only through other sources. Files give the engine no counts of
// distinct values, so it may join by a chord in place of an equality, and then compares all pairs of rows. Hidden, a chord is only a filter.

// hideChords rewrites the FROM and WHERE of a SELECT.
func (q *Query) hideChords(clauses *expr.Node) *expr.Node {
	if len(q.Joined) < 3 {
		return clauses
	}
	chords := q.chords()
	if len(chords) == 0 {
		return clauses
	}
	return clauses.Rewrite(func(n *expr.Node) *expr.Node {
		if slices.ContainsFunc(chords, n.Equal) {
			return expr.SQL(hiddenKey, n)
		}
		return nil
	})
}

// chords are those of inner joins. They leave out the ends of a range, by which the engine joins quickly.
func (q *Query) chords() (chords []*expr.Node) {
	equated, unequal := map[*Source][]*Source{}, map[[2]*Source][]*expr.Node{}
	for _, c := range q.conditions {
		inner := func(s *Source) bool { return slices.Contains(c.drops, s) && !s.Padded && !containsOuterJoin(s) }
		for _, cond := range c.node.Conjuncts() {
			switch a, b, equal := comparedSources(cond); {
			case a == b, !inner(a), !inner(b):
			case equal:
				equated[a], equated[b] = append(equated[a], b), append(equated[b], a)
			default:
				for _, pair := range [][2]*Source{{a, b}, {b, a}} {
					unequal[pair] = append(unequal[pair], cond)
				}
			}
		}
	}
	for pair, conds := range unequal {
		isRange := len(boundsOf(expr.AllOf(conds), false)) >= 2
		if !isRange && !slices.Contains(equated[pair[0]], pair[1]) && connected(equated, pair[0], pair[1]) {
			chords = append(chords, conds...)
		}
	}
	return chords
}

// comparedSources returns the only source of each side of a comparison, or nil, and whether the sides must be equal.
func comparedSources(cond *expr.Node) (a, b *Source, equal bool) {
	negated := cond.Kind == expr.Not
	if negated {
		cond = cond.Args[0]
	}
	if cond.Kind != expr.Compare || !cond.IsScalar() {
		return nil, nil, false
	}
	order := orders[syntax.Op(cond.Name)]
	if negated {
		order = order.Negated()
	}
	return onlySource(usesOf(cond.Args[0]).cols), onlySource(usesOf(cond.Args[1]).cols), order == orders[syntax.Equal]
}

func connected(neighbours map[*Source][]*Source, from, to *Source) bool {
	reached := []*Source{from}
	for i := 0; i < len(reached); i++ {
		for _, s := range neighbours[reached[i]] {
			if !slices.Contains(reached, s) {
				reached = append(reached, s)
			}
		}
	}
	return slices.Contains(reached, to)
}
