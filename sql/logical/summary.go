package logical

import (
	"math"
	"slices"
	"strings"

	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/ranges"
	"dorisgo/value"
)

// summary is a bepb.Summary while it is made. Its columns are still indexes in exprs.
type summary struct {
	*bepb.Summary
	exprs []*expr.Node
	// counting is the query whose count() calls need weights, or nil.
	counting *Query
}

func (s *summary) add(x *expr.Node) int32 {
	s.exprs = append(s.exprs, x)
	return int32(len(s.exprs) - 1)
}

func (s *summary) addKeys(keys []*expr.Node) {
	for _, k := range keys {
		s.Keys = append(s.Keys, s.add(k))
	}
}

func (s *summary) addExtreme(result, by *expr.Node, greatest bool) {
	s.Extremes = append(s.Extremes, &bepb.Extreme{Result: s.add(result), By: s.add(by), Greatest: greatest})
}

// summarize is the shortcut of DISTINCT, and of groups whose aggregates need few of their rows.
func (t *Tree) summarize(q *Query) {
	s := &summary{Summary: &bepb.Summary{}}
	switch {
	case slices.ContainsFunc(q.children, (*Query).correlated), t.hasBitmapsFor(q):
		return
	case q.Grouped:
		s.addKeys(q.Keys)
	case q.Distinct && q.keepsAll() && !slices.ContainsFunc(q.Order, func(o expr.Order) bool { return o.Key != nil }):
		s.addKeys(q.values())
	default:
		return
	}
	for _, a := range q.calls {
		switch {
		case a.Name == "min", a.Name == "max", a.Name == "arg_min", a.Name == "arg_max":
			s.addExtreme(a.Args[0], a.Args[len(a.Args)-1], strings.HasSuffix(a.Name, "max"))
		case aggregate.CountsRows(a):
			s.counting = q
		case a.Name != "count":
			return
		case a.Distinct:
			s.addKeys(a.Args)
		default:
			s.counting = q
			if !a.Args[0].IsConstant() {
				s.Counted = append(s.Counted, s.add(a.Args[0]))
			}
		}
	}
	t.followSummary(q, s)
}

// firstOfEach is the shortcut of a query whose rows matter only where x, perhaps a row_number(), is 1.
func (t *Tree) firstOfEach(q *Query, x *expr.Node) {
	if x.Kind != expr.Window || x.Name != "row_number" || len(q.Windows) != 1 || len(q.windowOrder) == 0 || q.Grouped {
		return
	}
	s, o := &summary{Summary: &bepb.Summary{WholeRows: true, Ties: len(q.windowOrder) > 1}}, q.windowOrder[0]
	if c := origin(o.Key); o.NullsFirst && (c == nil || c.Table.Table.Columns[c.Index].Nullable) {
		return
	}
	s.addKeys(q.Windows[0])
	s.addExtreme(o.Key, o.Key, o.Desc)
	t.followSummary(q, s)
}

func (t *Tree) followSummary(q *Query, s *summary) {
	t.follow(q, trail{exprs: s.exprs, arrive: func(ref *TableRef, tr trail) {
		// The first groups in time are few. For those in the order of a text, dictionaries save more.
		if ref.Shortcut != nil && !ref.Stored()[ref.Shortcut.First.GetColumn()].Type.IsVar() {
			return
		}
		placed := t.placed(s, ref, tr.exprs)
		switch {
		case placed != nil && t.isExact(ref, tr, placed):
			t.takeSummary(ref, tr, placed, s.counting)
		case s.isOneExtreme(tr.exprs):
			tr.exprs, tr.ties = []*expr.Node{tr.exprs[s.Extremes[0].By]}, s.Ties
			t.takeFirst(ref, tr, []expr.Order{{Desc: s.Extremes[0].Greatest}}, 1)
		}
	}})
}

// isOneExtreme reports whether the summary only needs the first of all rows in some order.
func (s *summary) isOneExtreme(exprs []*expr.Node) bool {
	return !slices.ContainsFunc(s.Keys, func(i int32) bool { return varies(exprs[i]) }) && s.counting == nil &&
		len(s.Extremes) == 1 && exprs[s.Extremes[0].Result].Equal(exprs[s.Extremes[0].By])
}

// placed is the summary for a table, in whose terms its expressions are exprs. It is nil if they do not suit a scan.
func (t *Tree) placed(s *summary, ref *TableRef, exprs []*expr.Node) *bepb.Summary {
	out, ok := &bepb.Summary{WholeRows: s.WholeRows, Ties: s.Ties}, true
	place := func(x *expr.Node) int32 {
		if _, plain := ref.ColumnIndex(x); !plain || !ranges.Supports(x.Type) {
			ok = false
			return 0
		}
		return ref.place(ColumnOf(x))
	}
	for _, i := range s.Keys {
		for _, c := range usesOf(exprs[i]).cols {
			out.Keys, ok = append(out.Keys, ref.place(c)), ok && (mayHaveFewValues(c.Type) || s.counting != nil && c.Path != "")
		}
	}
	out.Keys = unique(out.Keys)
	for _, e := range s.Extremes {
		result, by := t.presentOperand(exprs[e.Result]), t.sortedOperand(exprs[e.By])
		ok = ok && (!s.Ties || by == exprs[e.By]) // a function may have more ties than its operand
		out.Extremes = append(out.Extremes, &bepb.Extreme{Result: place(result), By: place(by), Greatest: e.Greatest})
	}
	for _, i := range s.Counted {
		out.Counted = append(out.Counted, place(t.presentOperand(exprs[i])))
	}
	if !ok {
		return nil
	}
	return out
}

func mayHaveFewValues(t value.Type) bool {
	return ranges.Supports(t) && (t.IsVar() || t.Kind <= value.BigInt || t.Kind == value.Date)
}

// isExact reports whether the conditions on a trail allow a summary. A condition on keys alone drops whole groups.
func (t *Tree) isExact(ref *TableRef, tr trail, s *bepb.Summary) bool {
	other := func(place int32) bool { return !slices.Contains(s.Keys, place) }
	unproven := slices.DeleteFunc(slices.Clone(tr.conds), (&solver{t: t, ref: ref}).guarantees)
	return !slices.ContainsFunc(ref.places(unproven...), other)
}

// takeSummary gives a table a summary, unless that has counts which neither the statistics of files nor a tally can give.
func (t *Tree) takeSummary(ref *TableRef, tr trail, s *bepb.Summary, counting *Query) {
	byBounds := s.Keys == nil && !slices.ContainsFunc(s.Extremes, func(e *bepb.Extreme) bool { return e.Result != e.By })
	shortcut := &bepb.Shortcut{Summary: s}
	switch {
	case counting == nil && s.Extremes != nil:
		shortcut.PartitionedBy = ref.ifPartitionedBy(s.Extremes[0].By)
	case counting == nil:
	case !byBounds && !t.mayTally(ref, s), tr.nested, ref.Table.Keys == meta.AggregateKeys, slices.ContainsFunc(ref.Stored(), isNamedAsWeight):
		return
	default:
		s.Weight = new(int32(len(ref.Stored())))
		counting.countByWeight()
	}
	ref.Shortcut = shortcut
}

// mayTally reports whether a summary only counts the rows for each value of a text. The first groups, or a materialized view, would read less.
func (t *Tree) mayTally(ref *TableRef, s *bepb.Summary) bool {
	return len(s.Keys) == 1 && ref.Stored()[s.Keys[0]].Type.IsVar() && s.Extremes == nil && s.Counted == nil &&
		ref.Shortcut == nil && len(ref.Table.MaterializedViews()) == 0
}

// weightColumn is bepb.Summary.Weight. To a scan that takes no shortcut, it is a column that was added
// after all rows were written.
var weightColumn = value.Column{UniqueID: math.MaxInt32, Name: "__DORIS_ROWS__", Type: function.BigType, Default: new("1")}

func isNamedAsWeight(c value.Column) bool { return strings.EqualFold(c.Name, weightColumn.Name) }

// countByWeight makes a query add up the weights of its rows where it counts them.
func (q *Query) countByWeight() {
	weight := (&Column{Source: q.Joined[0], Ident: expr.Ident(weightColumn.Name), Type: weightColumn.Type}).expr()
	sums := map[expr.ID]*expr.Node{}
	for _, a := range q.calls {
		if a.Name == "count" && !a.Distinct || aggregate.CountsRows(a) {
			sums[a.ID()] = aggregate.WeightedCount(a, weight)
		}
	}
	q.replaceCalls(sums)
}

// replaceCalls puts other nodes in the place of the query's accumulators.
func (q *Query) replaceCalls(with map[expr.ID]*expr.Node) {
	replace := func(n *expr.Node) *expr.Node {
		if n.Kind != expr.Accumulator { // the operand around one has the same ID, and keeps its type and meaning
			return nil
		}
		return with[n.ID()]
	}
	for i := range q.Items {
		q.Items[i].Node = q.Items[i].Node.Rewrite(replace)
	}
	for i := range q.Order {
		q.Order[i].Key = q.Order[i].Key.Rewrite(replace)
	}
	q.Having, q.Qualify = q.Having.Rewrite(replace), q.Qualify.Rewrite(replace)
	q.calls = usesOf(q.outputs()...).calls
}
