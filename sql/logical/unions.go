package logical

import "slices"

// skipFolding marks the table of a query that only unites its union columns, in groups and under conditions
// that depend on keys alone. To merge the rows of each key first would do the same work twice.
func (t *Tree) skipFolding(q *Query) {
	if !q.Grouped || len(q.calls) == 0 || len(q.Sources) != 1 || q.children != nil {
		return
	}
	for _, a := range q.calls {
		if a.Name != "bitmap_union" && a.Name != "hll_union" {
			return
		}
		if c := ColumnOf(a.Args[0]); c == nil || c.Table == nil || !c.Table.Table.Columns[c.Index].Aggregation.Unites() {
			return
		}
	}
	t.follow(q, trail{exprs: q.Keys, arrive: func(ref *TableRef, tr trail) {
		isValue := func(c *Column) bool { return c.Path != "" || !ref.Table.Columns[c.Index].Key }
		ref.Unfolded = !slices.ContainsFunc(usesOf(slices.Concat(tr.exprs, tr.conds)...).cols, isValue)
	}})
}
