package logical

import (
	"slices"

	"dorisgo/block"
	"dorisgo/sql/expr"
	"dorisgo/sql/ranges"
	"dorisgo/sql/syntax"
	"dorisgo/value"
	"dorisgo/value/domain"
)

// A runtime filter narrows a table's domain by the values that one of its columns is compared with, where these
// come from other rows: those of a joined table, or of a subquery. A query of its own fetches the values first.
// The statement keeps the comparison, and so computes the values again, from the same versions.

const (
	// MaxFilterValues bounds the distinct values of a runtime filter, and maxFilterText the bytes of each.
	MaxFilterValues = 2048
	maxFilterText   = 256
	// maxCandidates bounds the runtime filters that a statement has to choose from.
	maxCandidates = 256
)

// RuntimeFilter says that a row of Table has no effect unless its Column compares with one of some values.
// Tables are indexes in Tree.Tables.
type RuntimeFilter struct {
	Table, Column int
	// Reads are the tables that the values come from.
	Reads []int
	// Direct says that the values are those of the needed rows of one table. Otherwise they come from subqueries.
	Direct bool

	t     *Tree
	order domain.Order
	calls []ranges.Call
	// value is an expression of type typ, over the rows of the clauses in rows.
	value, rows *expr.Node
	typ         value.Type
}

// RuntimeFilters lists those that the analyzed statement allows.
func (t *Tree) RuntimeFilters() []*RuntimeFilter {
	if !t.Shortcuts || len(t.Tables) < 2 {
		return nil
	}
	f := filterFinder{t: t}
	for _, q := range t.root.within {
		for _, c := range q.conditions {
			f.visit(q, c.node, c.drops)
		}
	}
	return f.found
}

type filterFinder struct {
	t     *Tree
	found []*RuntimeFilter
}

// visit looks at a condition of q, without which the rows of some sources have no effect.
func (f *filterFinder) visit(q *Query, cond *expr.Node, drops []*Source) {
	if q.Exploded { // lateral views rewrite the conditions
		return
	}
	compare := func(l *expr.Node, o domain.Order, r *expr.Node) {
		f.add(l, o, drops, func(to *RuntimeFilter) bool { return to.fromOperand(q, r) })
		f.add(r, o.Swapped(), drops, func(to *RuntimeFilter) bool { return to.fromOperand(q, l) })
	}
	for _, c := range cond.Conjuncts() {
		in, _ := c.Ref.(*Query)
		switch op := syntax.Op(c.Name); {
		case c.Kind == expr.Compare && op != syntax.NullSafeEqual && op != syntax.NotEqual:
			compare(c.Args[0], orders[op], c.Args[1])
		case c.Kind == expr.Between:
			compare(c.Args[0], domain.Greater|domain.Equal, c.Args[1])
			compare(c.Args[0], domain.Less|domain.Equal, c.Args[2])
		case c.Kind == expr.InQuery:
			for i, x := range c.Args {
				f.add(x, domain.Equal, drops, func(to *RuntimeFilter) bool { return to.fromResult(in, i) })
			}
		case c.Kind == expr.Subquery && c.Name == "EXISTS" && !in.Grouped:
			for _, where := range in.Where {
				f.visit(in, where, drops)
			}
		}
	}
}

// add notes a filter for "x o value", if x is a column within monotonic functions and findValues succeeds.
func (f *filterFinder) add(x *expr.Node, o domain.Order, drops []*Source, findValues func(*RuntimeFilter) bool) {
	x, path := monotonicPath(x)
	to := origin(x)
	if to == nil || len(f.found) == maxCandidates || !slices.Contains(drops, ColumnOf(x).Source) || !ranges.Supports(to.Type) {
		return
	}
	calls, known := (&solver{t: f.t}).callsOf(path)
	filter := &RuntimeFilter{Table: to.Table.number, Column: to.Index, t: f.t, order: o, calls: calls}
	if known && findValues(filter) && ranges.Supports(filter.typ) && !slices.Contains(filter.Reads, filter.Table) {
		f.found = append(f.found, filter)
	}
}

// fromOperand takes the values of an expression in a condition of q.
func (f *RuntimeFilter) fromOperand(q *Query, x *expr.Node) bool {
	if c := origin(x); c != nil {
		return f.fromTable(c.Table, c.expr())
	}
	if x.IsConstant() || x.Has(expr.Volatile|expr.Aggregates|expr.Windows) || x.Uses(0) {
		return false
	}
	u := usesOf(x)
	if u.cols == nil {
		return f.fromQueries(x, nil, u.children...)
	}
	// For the NULLs that an outer join makes, x may have a value that no row of the source gives.
	src := onlySource(u.cols)
	if src == nil || src.In != q || src.Padded || !x.IsScalar() {
		return false
	}
	if ref := src.table(); ref != nil {
		return f.fromTable(ref, x)
	}
	in := src.query()
	return in != nil && f.fromQueries(x, expr.SQL(" FROM ($1) AS $2", f.t.Refer(in), src.Ident), in)
}

// fromResult takes the values in a column of the subquery after IN.
func (f *RuntimeFilter) fromResult(q *Query, column int) bool {
	if c := q.origin(column); c != nil && !q.repeatable() {
		return f.fromTable(c.Table, c.expr())
	}
	x := expr.New(expr.Node{Kind: expr.Part, Type: q.Items[column].Type}, expr.SQL("c$1", column))
	return f.fromQueries(x, expr.SQL(" FROM ($1)", f.t.Refer(q)), q)
}

func (f *RuntimeFilter) fromTable(ref *TableRef, x *expr.Node) bool {
	f.value, f.typ, f.Reads, f.Direct = x, x.Type, []int{ref.number}, true
	f.rows = expr.SQL(" FROM $1$2", expr.Refer(ref.Name, ref), whereClause(ref.Filters))
	return true
}

func (f *RuntimeFilter) fromQueries(x, rows *expr.Node, queries ...*Query) bool {
	f.value, f.typ, f.rows = x, x.Type, rows
	for _, q := range queries {
		if !q.repeatable() {
			return false
		}
		for _, in := range q.within {
			for _, ref := range in.tables {
				f.Reads = append(f.Reads, ref.number)
			}
		}
	}
	return true
}

// repeatable reports whether a query can run by itself, and gives the same values each time.
func (q *Query) repeatable() bool {
	return q.within != nil && !q.Volatile && !q.correlated() && !slices.ContainsFunc(q.within, func(in *Query) bool {
		unlimited := *in
		if in.sortsByAll() {
			unlimited.Limit = nil
		}
		return !unlimited.deterministic()
	})
}

// sortsByAll reports whether the rows of a SELECT that tie in its order are equal.
func (q *Query) sortsByAll() bool {
	return q.Arms == nil && !slices.ContainsFunc(q.values(), func(x *expr.Node) bool {
		return !slices.ContainsFunc(q.Order, func(o expr.Order) bool { return q.sortKey(o).Equal(x) })
	})
}

// Values is the query whose result Solve takes, nil if it is too large. As in fold, the values are texts.
func (f *RuntimeFilter) Values() *Fragment {
	w := (&cutter{t: f.t, budget: f.t.Budget.Bytes}).writer(inShared)
	sql := expr.SQL("SELECT DISTINCT left(CAST($1 AS VARCHAR), $2) AS c0$3 LIMIT $4", f.value, maxFilterText+1, f.rows, MaxFilterValues+1)
	out, err := w.fragment(w.resolve(sql))
	if err != nil {
		return nil
	}
	out.Unjoined = f.Direct
	return out
}

// Solve returns the values of the column that the statement needs. It reports false if the result of Values was cut short.
func (f *RuntimeFilter) Solve(values *block.Column) (domain.Set, bool) {
	if values.Len() > MaxFilterValues {
		return domain.Set{}, false
	}
	typ := f.t.Tables[f.Table].Table.Columns[f.Column].Type
	sets := []domain.Set{{Type: typ}}
	for i := range values.Len() {
		if len(values.Raw(i)) > maxFilterText {
			return domain.Set{}, false
		}
		sets = append(sets, ranges.Solve(typ, f.calls, f.order, ranges.Constant{Type: f.typ, Text: string(values.Raw(i)), Null: values.IsNull(i)}))
	}
	return domain.Union(sets...), true
}
