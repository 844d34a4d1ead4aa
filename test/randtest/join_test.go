package randtest

import (
	"fmt"
	"slices"
)

// The engine chooses a join's operator by its conditions and by the rows on each side: a hash join for an equality,
// a nested loop below 5 rows, a merge join below 1,000, and else an inequality join. This file draws the conditions
// for which large tables give small results, and those that the optimizer turns into other joins.

func selective(all []column) []column { return filter(all, func(c column) bool { return c.selective }) }

// narrowMatch returns the conditions of a join in which each row has few partners, and the pair of columns
// that ensures this. Both results are nil if a side has no selective column.
func (g *generator) narrowMatch(left, right []column) (conds []*node, pairs [][2]column) {
	if len(selective(left)) == 0 || len(selective(right)) == 0 {
		return nil, nil
	}
	l, r := pick(g.dice, selective(left)...), pick(g.dice, selective(right)...)
	// The oracle can make no hash join of its form of the equality. As a clause, none of the three is shrunk away.
	conds = append(conds, pick(g.dice, forms(clause, "$1 = $2", "$1 - $2 = 0", l.node, r.node), g.band(l, r, right), g.band(r, l, left)))
	for range pick(g.dice, 0, 1, 1, 2) {
		a := pick(g.dice, left...)
		if b, ok := g.partner(a, right); ok {
			conds = append(conds, optional(g.compare(a.node, b.node)))
		}
	}
	if g.chance(50) {
		conds = append(conds, optional(form(boolean, "($1 OR $2)", g.test(g.column(left).node), g.test(g.column(right).node))))
	}
	return conds, [][2]column{{l, r}}
}

// band says that x lies in a short range near start. The range's length may come from one of the columns beside start.
func (g *generator) band(x, start column, beside []column) *node {
	low := form(clause, fmt.Sprint("$1 + ", pick(g.dice, 0, 0, -1, 3)), start.node)
	length := form(clause, g.word("1", "2", "1.5", "2e0"))
	if g.chance(30) {
		length = form(clause, "$1 % 3", g.column(ofKind(beside, integer)).node).or(length)
	}
	return form(clause, g.word("$1 BETWEEN $2 AND $3", "$1 >= $2 AND $1 < $3", "$3 >= $1 AND $2 < $1"), x.node, low, form(clause, "$1 + $2", low, length))
}

// keepUnmatched makes an anti join of an outer join: WHERE asks for NULL in a column of the padded side, mostly in
// its key. That side is 0 for the left one and 1 for the right one. It returns the columns that the query goes on to use.
func (g *generator) keepUnmatched(sides [2]*relation, padded int, key [2]column, on, where *node) []column {
	isNull := func(c column) *node { return form(boolean, "($1 IS NULL)", c.node) }
	other := pick(g.dice, sides[padded].columns...)
	where.args = append(where.args, optional(isNull(pick(g.dice, key[padded], key[padded], key[padded], other))))
	on.args = append(on.args, optional(pick(g.dice, nothing(), isNull(other), g.test(other.node))))
	if g.chance(25) {
		return slices.Concat(sides[0].columns, sides[1].columns)
	}
	return sides[1-padded].columns
}
