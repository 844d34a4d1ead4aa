package logical

import (
	"slices"

	"dorisgo/meta"
	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/value"
)

// skipFolding marks the AGGREGATE KEY tables of a SELECT whose groups are the same if a key has several rows. Each of those
// meets the same conditions, partners and groups as the folded row would, as long as all that depends on keys alone.
func (t *Tree) skipFolding(q *Query) {
	groups := q.Grouped || q.Distinct && q.Windows == nil
	if !groups || q.Exploded || slices.ContainsFunc(q.children, (*Query).correlated) {
		return
	}
	for _, src := range q.Joined {
		ref := src.table()
		if ref == nil || !ref.stored() || ref.Table.Keys != meta.AggregateKeys || src.competes {
			continue
		}
		isValue := func(c *Column) bool { return c.Table == ref && !ref.Table.Columns[c.Index].Key }
		namesValue := func(x *expr.Node) bool {
			return slices.ContainsFunc(x.Columns(), func(c *expr.Node) bool { return isValue(ColumnOf(c)) })
		}
		needsFold := func(a *expr.Node) bool {
			if slices.ContainsFunc(usesOf(a).cols, isValue) {
				return !foldsAlike(a)
			}
			return !aggregate.IgnoresRepeats(a)
		}
		ref.Unfolded = !slices.ContainsFunc(q.nodes(), namesValue) && !slices.ContainsFunc(q.calls, needsFold)
	}
}

// folds are the engine's aggregate functions that do what a column's aggregation does.
var folds = map[string]value.Aggregation{
	"sum": value.Sum, "min": value.Min, "max": value.Max, "bitmap_union": value.BitmapUnion, "hll_union": value.HLLUnion,
}

// foldsAlike reports whether a call of an aggregate function gives what it would if its column was folded first.
// The sum of a FLOAT does not, since a fold rounds it.
func foldsAlike(a *expr.Node) bool {
	how, ok := folds[a.Name]
	if !ok || ColumnOf(a.Args[0]) == nil {
		return false
	}
	c := ColumnOf(a.Args[0])
	return c.Table.Table.Columns[c.Index].Aggregation == how && (how != value.Sum || !a.Distinct && c.Type.Kind != value.Float)
}
