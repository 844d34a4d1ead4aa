package translate

import (
	"slices"
	"strconv"
)

// pushLimit gives a table the ORDER BY and LIMIT of its SELECT, for the case that the SELECT
// cannot be a leaf. That takes a table whose filtered rows each give at least one row of the
// result, such as the left side of LEFT JOINs, and an order by its columns alone.
func (t *translator) pushLimit(q *query) {
	kept, first := unpadded(q.sources), query{limit: firstRows(q)}
	if first.limit == "" || len(kept) != 1 || kept[0].table() == nil || q.grouped || q.distinct || q.windows != nil || q.qualify != "" {
		return
	}
	src := kept[0]
	var dropping []string
	for _, c := range q.conditions {
		if slices.Contains(c.drops, src) {
			dropping = append(dropping, c.sql)
		}
		// An anti join drops rows too, and hides its other side.
		if slices.ContainsFunc(c.drops, func(s *source) bool { return !slices.Contains(q.sources, s) }) {
			return
		}
	}
	if !slices.Equal(dropping, q.where) || slices.ContainsFunc(q.children, func(c *query) bool { return c.volatile }) {
		return
	}
	for _, o := range q.order {
		if n, err := strconv.Atoi(o.key); err == nil {
			o.key = q.items[n-1].value()
		}
		first.order, dropping = append(first.order, o), append(dropping, o.key)
	}
	// owner also fails if push ran out of room before it had moved all of WHERE.
	if !slices.ContainsFunc(dropping, func(sql string) bool { return t.owner(sql) != src }) {
		src.table().First = unmark.Replace(first.tail())
	}
}
