package logical

import (
	"cmp"
	"slices"
	"strconv"

	"dorisgo/sql/expr"
	"dorisgo/value"
)

// lateral is a LATERAL VIEW of a SELECT. What is costly and does not depend on it is hoisted (expr.Node.Hoist).
type lateral struct {
	// src has its columns, and left are the sources that it extends.
	src  *Source
	left []*Source
	// before has a column for each of the hoisted expressions.
	before  *Source
	hoisted []*expr.Node
	// input is the part of FROM that it extends, and joined says that this has several tables.
	input  *expr.Node
	joined bool
	// lists have the members, for each column of src.
	lists []*expr.Node
}

// AddLateral extends input, which has the sources of q from number first on, with the columns of src: the
// members of some lists. It returns their part of FROM.
func (t *Tree) AddLateral(q *Query, input *expr.Node, first int, joined bool, src *Source, lists []*expr.Node) (*expr.Node, error) {
	name, host := t.NewName("__DORIS_VIEW_"), q.Joined[first].Ident
	v := &lateral{src: src, before: &Source{Ident: host, In: q}, left: slices.Clone(q.Joined[first:]), input: input, joined: joined}
	src.Ident = host
	if joined {
		src.Ident, v.before.Ident = expr.Ident(name), expr.Ident(name+"_LISTS")
	}
	for i, c := range src.Columns {
		c.Ident, v.lists = expr.Ident(name+"_"+strconv.Itoa(i)), append(v.lists, t.HoistIn(lists[i], q))
	}
	q.views, q.Exploded = append(q.views, v), true
	return expr.Refer(name, v), q.Add(src)
}

// finishViews puts the views into FROM, once no query can add a column to them.
func (q *Query) finishViews() {
	if q.views != nil {
		q.From = q.From.Rewrite(expandView)
	}
}

func expandView(n *expr.Node) *expr.Node {
	v, ok := n.Ref.(*lateral)
	if !ok {
		return nil
	}
	var lists, members, hoisted []*expr.Node
	for i, list := range v.lists {
		if v.joined {
			lists, list = append(lists, expr.SQL("$1 AS l$2", list, i)), expr.SQL("$1.l$2", v.before.Ident, i)
		}
		members = append(members, expr.SQL("unnest($1) AS $2", list, v.src.Columns[i].Ident))
	}
	for i, x := range v.hoisted {
		hoisted = append(hoisted, expr.SQL("$1 AS $2", x, v.before.Columns[i].Ident))
	}
	input := v.input.Rewrite(expandView)
	if v.joined { // several tables have no one name. DuckDB takes a join on a list by the row's number
		return expr.SQL("$1 CROSS JOIN (SELECT $2) AS $3 CROSS JOIN (SELECT $4) AS $5", input, append(lists, hoisted...), v.before.Ident, members, v.src.Ident)
	}
	if hoisted != nil {
		input = expr.SQL("(SELECT *, $1 FROM $2) AS $3", hoisted, input, v.before.Ident)
	}
	// A join on the value would carry its whole text along with each member. So the members
	// become further columns of the table on the left, under its name.
	return expr.SQL("(SELECT *, $1 FROM $2) AS $3", members, input, v.src.Ident)
}

// HoistIn has the views of a SELECT, or those of its derived tables, compute the parts of x that are
// costly and do not depend on them. The conditions in keep stay as they are.
func (t *Tree) HoistIn(x *expr.Node, q *Query, keep ...*expr.Node) *expr.Node {
	if !q.Exploded {
		return x
	}
	return x.Rewrite(func(n *expr.Node) *expr.Node {
		switch {
		case n.IsOperand() && slices.ContainsFunc(keep, n.Equal):
			return n
		case n.WorthHoisting(0):
			return n.Hoist(func(n *expr.Node) *expr.Node { return t.before(n, q) })
		}
		return nil
	})
}

// before is a column that has an expression before the first view that it does not depend on, or nil.
func (t *Tree) before(x *expr.Node, q *Query) *expr.Node {
	inner := t.beforeInnerView(x, q)
	v := q.viewAfter(x)
	if inner != nil || v == nil {
		return inner
	}
	if i := slices.IndexFunc(v.hoisted, x.Equal); i >= 0 {
		return v.before.Columns[i].expr()
	}
	c := &Column{Source: v.before, Ident: expr.Ident(t.NewName("__DORIS_ONCE_")), Type: x.Type}
	v.before.Columns, v.hoisted = append(v.before.Columns, c), append(v.hoisted, x)
	return c.expr()
}

// viewAfter is the first view that extends all sources of an expression, or nil.
func (q *Query) viewAfter(x *expr.Node) *lateral {
	used := usesOf(x).cols
	for _, v := range q.views {
		if used != nil && !v.src.Padded && !slices.ContainsFunc(used, func(c *Column) bool { return !slices.Contains(v.left, c.Source) }) {
			return v
		}
	}
	return nil
}

// beforeInnerView is before for an expression of the columns that one derived table of outer passes on.
func (t *Tree) beforeInnerView(x *expr.Node, outer *Query) *expr.Node {
	used := usesOf(x).cols
	src := onlySource(used)
	if src == nil || src.In != outer || src.Padded || src.query() == nil || !src.query().Exploded || src.query().barrier {
		return nil
	}
	// All readers of a subquery of WITH share the column, or their number would multiply with each level.
	q, key := src.query(), withColumns(x, used, SetColumn).ID()
	i, known := q.early[key]
	if !known {
		i = t.showEarly(q, x, used)
		q.early[key] = i
	}
	if i < 0 {
		return nil
	}
	c := q.output(i)
	c.Source = src
	return c.expr()
}

func withColumns(x *expr.Node, used []*Column, with func(index int) *expr.Node) *expr.Node {
	others := map[expr.ID]*expr.Node{}
	for _, c := range used {
		others[c.expr().ID()] = with(c.Index)
	}
	return x.Substitute(others)
}

// showEarly adds a column to a query, for an expression of those it has, and returns its index. It
// returns -1 unless a SELECT in it can compute that before a view.
func (t *Tree) showEarly(q *Query, x *expr.Node, used []*Column) int {
	selects := q.selects()
	inner := map[*Query]*expr.Node{}
	for _, s := range selects {
		inner[s] = withColumns(x, used, func(i int) *expr.Node { return s.spelledOut(s.Items[i].Node) })
		differs := func(c *Column) bool {
			it := &s.Items[c.Index]
			return it.Null || it.Type != c.Type || it.as.Kind != value.Invalid || it.Node.Has(expr.Volatile)
		}
		if s.Arms != nil || s.Grouped || s.Distinct || slices.ContainsFunc(used, differs) || !inner[s].IsScalar() || inner[s].Has(expr.Failures) {
			return -1
		}
	}
	found := false
	for _, s := range selects {
		name := t.before(inner[s], s)
		inner[s], found = cmp.Or(name, inner[s]), found || name != nil
	}
	if !found {
		return -1
	}
	q.show(x.Type, func(s *Query) *expr.Node { return inner[s] })
	return len(q.Items) - 1
}

// spelledOut is the expression that a column before one of the views has, or else x itself.
func (q *Query) spelledOut(x *expr.Node) *expr.Node {
	for _, v := range q.views {
		if i := slices.Index(v.before.Columns, ColumnOf(x)); i >= 0 {
			return v.hoisted[i]
		}
	}
	return x
}

// HoistClauses applies HoistIn to the clauses of a finished SELECT.
func (t *Tree) HoistClauses(q *Query) {
	if !q.Exploded {
		return
	}
	for i, cond := range q.Where {
		// The engine itself moves these before the view.
		moved := slices.DeleteFunc(cond.Conjuncts(), func(c *expr.Node) bool { return q.viewAfter(c) == nil || c.Has(expr.Volatile) })
		q.Where[i] = t.HoistIn(cond, q, moved...)
	}
	rewrite := func(x *expr.Node) *expr.Node { return t.HoistIn(x, q) }
	if q.Grouped { // the output must go on naming the keys as they are
		rewritten := map[expr.ID]*expr.Node{}
		for _, a := range usesOf(q.outputs()...).calls {
			rewritten[a.ID()] = a.Map(rewrite)
		}
		for i, k := range q.Keys {
			q.Keys[i] = rewrite(k)
			rewritten[k.ID()] = q.Keys[i]
		}
		rewrite = func(x *expr.Node) *expr.Node { return x.Replace(rewritten) }
	}
	for i := range q.Items {
		it := &q.Items[i]
		o := it.Origin()
		it.Node = rewrite(it.Node)
		if !q.Grouped { // or else the origin would name keys as they were
			it.Value = it.WithOrigin(o)
		}
	}
	for i := range q.Order {
		q.Order[i].Key = rewrite(q.Order[i].Key)
	}
	q.Group, q.Having, q.Qualify = rewrite(q.Group), rewrite(q.Having), rewrite(q.Qualify)
}
