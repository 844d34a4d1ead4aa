package logical

import (
	"slices"

	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/expr"
	"dorisgo/sql/printer"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// A shortcut tells a scan that a few of the rows in its domain give the same result as all of them. That
// holds for any share of the tablets, and for any more rows than those, so it does not depend on the plan.

// findShortcuts gives the tables below a query the shortcuts that it allows.
func (t *Tree) findShortcuts(q *Query) {
	if !t.Shortcuts || q.Volatile || q.correlated() {
		return
	}
	t.firstRows(q)
	t.summarize(q)
	t.skipFolding(q)
	for _, x := range equalToOne(q.Qualify) {
		t.firstOfEach(q, x)
	}
	for _, x := range equalToOne(q.Where...) {
		if c := ColumnOf(x); c != nil && c.Query != nil && c.Query.transparent() && c.Query.Qualify == nil && !c.Source.Padded {
			t.firstOfEach(c.Query, c.Query.Items[c.Index].Node)
		}
	}
}

// equalToOne finds x in the conditions x = 1 and x <= 1.
func equalToOne(conds ...*expr.Node) (found []*expr.Node) {
	for _, c := range conjunctsOf(conds) {
		if !isEquality(c) && (c.Kind != expr.Compare || c.Name != string(syntax.LessEqual)) {
			continue
		}
		if l := c.Args[1].Literal(); l != nil && l.Text == "1" && !l.String && !l.Hex {
			found = append(found, c.Args[0])
		}
	}
	return found
}

// trail is what a query needs of its rows, on the way down through UNION ALL and the other subqueries that flatten has left.
type trail struct {
	// exprs are what the shortcut is about, and conds all conditions so far.
	exprs, conds []*expr.Node
	// ofFirstRows lets it pass GROUP BY, DISTINCT and LEFT JOINs, and says that exprs are sort keys.
	ofFirstRows bool
	// grouped and nested say that it has passed groups, or into any subquery.
	grouped, nested bool
	// ties says that all rows which tie in exprs are needed.
	ties bool
	// arrive is called for each table, with exprs and conds in terms of its columns.
	arrive func(*TableRef, trail)
}

// follow takes a trail into the only source of a SELECT, or into its driver.
func (t *Tree) follow(q *Query, tr trail) {
	src, joins := q.driver(), len(q.Joined) > 1
	if src == nil || joins && !tr.ofFirstRows {
		return
	}
	tr.ties = tr.ties || joins // a second scan, for the keys of the join, must not choose other rows
	for _, cond := range q.Where {
		// A constant, such as 1 = 1, drops all rows or none.
		tr.conds = slices.DeleteFunc(slices.Concat(tr.conds, t.inlineConstants(cond).Conjuncts()), (*expr.Node).IsConstant)
	}
	foreign := func(x *expr.Node) bool { return !x.IsConstant() && t.owner(x) != src }
	if i := slices.IndexFunc(tr.exprs, foreign); i > 0 && tr.ofFirstRows {
		tr.exprs = tr.exprs[:i]
	}
	if slices.ContainsFunc(slices.Concat(tr.exprs, tr.conds), foreign) {
		return
	}
	if ref := src.table(); ref != nil && ref.stored() {
		tr.arrive(ref, tr)
	} else if in := src.query(); in != nil {
		t.followInto(in, tr)
	}
}

// followInto takes a trail from the result of a query to its sources.
func (t *Tree) followInto(q *Query, tr trail) {
	groups := q.Grouped || q.Distinct
	if !q.transparent() || q.Order != nil || !q.keepsAll() || groups && !tr.ofFirstRows {
		return
	}
	tr.grouped, tr.nested = tr.grouped || groups, true
	if q.Arms != nil {
		for _, arm := range q.Arms {
			t.followInto(arm, tr)
		}
		return
	}
	all := slices.Concat(tr.exprs, tr.conds)
	for i, x := range all {
		all[i] = t.restate(x, q)
	}
	if !slices.Contains(all, nil) {
		tr.exprs, tr.conds = all[:len(tr.exprs)], all[len(tr.exprs):]
		t.follow(q, tr)
	}
}

// keepsAll reports whether each row or group that passes WHERE gives a row that depends on no other.
func (q *Query) keepsAll() bool {
	return q.Having == nil && q.Qualify == nil && q.Windows == nil && !q.Sets && (q.Arms == nil || q.Op == "UNION ALL")
}

// maxFirst is the largest LIMIT that has a shortcut. With an ORDER BY, the OFFSET counts too.
const maxFirst = 100_000

// firstRows is the shortcut of a LIMIT.
func (t *Tree) firstRows(q *Query) {
	limit, groups := q.firstRows(), q.Grouped || q.Distinct
	if limit == nil || limit.Count == 0 || !q.keepsAll() || q.SortsOutside || q.Limit.Count > maxFirst || q.Order != nil && limit.Count > maxFirst {
		return
	}
	tr := trail{ofFirstRows: true, grouped: groups}
	for _, o := range q.Order {
		key := q.sortKey(o)
		if !key.IsScalar() || q.Distinct && o.Key != nil {
			break
		}
		tr.exprs = append(tr.exprs, key)
	}
	tr.arrive = func(ref *TableRef, tr trail) { t.takeFirst(ref, tr, q.Order, limit.Count) }
	for _, arm := range q.Arms {
		t.followInto(arm, tr)
	}
	t.follow(q, tr)
}

// sortKey is the expression of an item of ORDER BY. In a set operation, that is a column of the result.
func (q *Query) sortKey(o expr.Order) *expr.Node {
	switch {
	case o.Key != nil:
		return o.Key
	case q.Arms == nil:
		return q.Items[o.Position-1].Converted()
	}
	c := q.output(o.Position - 1)
	c.Source = &Source{}
	return c.expr()
}

// takeFirst asks a table for its first rows in an order, whose leading keys are those of the trail.
func (t *Tree) takeFirst(ref *TableRef, tr trail, order []expr.Order, count int64) {
	first, keys := &bepb.FirstRows{Count: count, Groups: tr.grouped}, tr.exprs
	for len(keys) > 0 && ref.hasOneValue(keys[0]) {
		keys, order = keys[1:], order[1:]
	}
	s := &bepb.Shortcut{First: first}
	switch {
	case len(keys) > 0:
		c, trend, ok := (&solver{t: t, ref: ref}).trend(keys[0])
		if !ok {
			return
		}
		first.Column, first.Descending, first.NullsFirst, first.Ties = new(ref.place(c)), order[0].Desc, order[0].NullsFirst, len(order) > 1 || tr.ties
		if trend != nil {
			first.Regular, first.Reach = schema.SetToPB(int(*first.Column), trend.Regular), trend.Reach
			first.Descending = first.Descending != trend.Falling
		}
		s.PartitionedBy = ref.ifPartitionedBy(*first.Column)
	case len(order) > 0, tr.grouped, tr.ties:
		return
	}
	if open := slices.DeleteFunc(slices.Clone(tr.conds), (&solver{t: t, ref: ref}).decides); len(open) > 0 {
		p := printer.Printer{Limit: t.Budget.Bytes, Folded: t.literals}
		s.Filter, s.Tested = p.Print(expr.SQL("SELECT * FROM $1 WHERE $2", expr.Ident(ref.Name), expr.Join(open, " AND "))), ref.places(open...)
		if p.Check() != nil || s.Tested == nil || first.Column == nil { // without an order, the engine stops by itself
			return
		}
	}
	ref.Shortcut = s
}

// hasOneValue reports whether an expression is the same for all rows in the domain.
func (r *TableRef) hasOneValue(x *expr.Node) bool {
	column, ok := r.ColumnIndex(x)
	s, discrete := r.Domain.Discrete(column)
	return x.IsConstant() || ok && discrete && len(s.Ranges) == 1 && !s.Null
}

// place is the index of a column in Stored.
func (r *TableRef) place(c *Column) int32 {
	if c.Path == "" {
		return int32(slices.Index(r.Columns, c.Index))
	}
	return int32(len(r.Columns) + slices.IndexFunc(r.Paths, func(p value.Column) bool { return p.Name == pathName(c.Index) }))
}

// places are those of the columns in some expressions.
func (r *TableRef) places(exprs ...*expr.Node) (out []int32) {
	for _, c := range usesOf(exprs...).cols {
		out = append(out, r.place(c))
	}
	return out
}

// ifPartitionedBy returns a place if it is that of the first partition column, and otherwise nil.
func (r *TableRef) ifPartitionedBy(place int32) *int32 {
	if r.Table.Partitioned() && r.Table.Partitioning.Columns[0] == r.Columns[place] {
		return &place
	}
	return nil
}
