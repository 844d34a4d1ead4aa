package logical

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
)

// Sibling is a further column of c's derived table, which gives x, an expression of that query. The query has no arms.
func (c *Column) Sibling(x function.Value) function.Value {
	q := c.Query
	i := slices.IndexFunc(q.Items, func(it Item) bool { return it.Node.Equal(x.Node) })
	if i < 0 {
		i = len(q.Items)
		q.show(x.Type, func(*Query) *expr.Node { return x.Node })
	}
	sibling := q.output(i)
	sibling.Source, sibling.mentions = c.Source, c.mentions
	return function.Value{Node: sibling.expr(), Type: x.Type}
}
