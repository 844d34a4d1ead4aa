package logical

import (
	"slices"
	"strings"

	"dorisgo/sql/expr"
)

// A view is a barrier if it leaves out rows of tables that the user may not read. No expression from around it may
// run on those rows, since its failure would tell of them. Conditions still narrow its scans: see TableRef.hints.

// Conceal takes all queries of a view over tables that the user may not read, the outermost one last, and those
// tables. It reports whether it has made the view a barrier.
func (t *Tree) Conceal(queries []*Query, tables []*TableRef) bool {
	view := queries[len(queries)-1]
	for _, q := range queries {
		view.barrier = view.barrier || q.leavesOutRows()
		t.QuotesHidden = t.QuotesHidden || q.Exploded || slices.ContainsFunc(expr.Concat(q.nodes()...).Operands(), computes)
	}
	for _, ref := range tables {
		ref.behindBarrier = ref.behindBarrier || view.barrier
	}
	return view.barrier
}

func (q *Query) leavesOutRows() bool {
	return q.Where != nil || q.Having != nil || q.Qualify != nil || q.Limit != nil || len(q.Joined) > 1 ||
		q.Arms != nil && !strings.HasPrefix(q.Op, "UNION") || hasSubqueries(q.outputs()...)
}

// computes reports whether an expression does more with columns than to compare them.
func computes(x *expr.Node) bool {
	tests := []expr.Kind{expr.Column, expr.Compare, expr.Between, expr.In, expr.InQuery, expr.Subquery, expr.And, expr.Or, expr.Not}
	return x.Has(expr.Columns|expr.References) && (!slices.Contains(tests, x.Kind) && !isNullTest(x) || slices.ContainsFunc(x.Args, computes))
}

// sealed is the SQL of a subquery as its reader gets it. The engine moves nothing past an OFFSET. TRY keeps
// it from filtering other tables by the least and greatest values of all rows, hidden ones included.
func (q *Query) sealed(sql *expr.Node) *expr.Node {
	if !q.barrier {
		return sql
	}
	join := ""
	if q.within != nil && !slices.ContainsFunc(q.within, func(in *Query) bool { return in.Order != nil }) {
		join = " WHERE TRUE IN (SELECT TRUE)" // an OFFSET takes one thread, unless a join has given up the order of the rows
	}
	return expr.SQL("SELECT TRY(COLUMNS(*)) FROM (SELECT * FROM ($1)$2 OFFSET 0)", sql, join)
}
