package logical

import (
	"slices"

	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/value"
)

// Tools wrap a table in views, subqueries and CTEs that only filter rows and compute columns. Such a plain
// SELECT is merged into the SELECT that reads it, so the other rules see the table itself:
//
//	SELECT max(b) FROM (SELECT a + 1 AS b FROM t WHERE c ORDER BY d) x WHERE b > 5
//	SELECT max(a + 1) FROM t WHERE c AND a + 1 > 5
//
// A subquery that is not merged stays as it was written, so no answer depends on this rule.

// Merging must not make a statement too complex for the engine's planner.
const (
	// maxGrowth bounds the bytes of SQL that repeated expressions add to a statement.
	maxGrowth = 32 << 10
	// maxHeight bounds how deeply a merged expression nests, and maxMergedConjuncts the conditions of a merged WHERE.
	maxHeight          = 48
	maxMergedConjuncts = 128
	// maxCopies bounds the scans that the readers of CTEs add to a statement.
	maxCopies = 32
)

// flatten merges the plain SELECTs below q into q, and simplifies the subqueries that remain.
func (t *Tree) flatten(q *Query) {
	for more := true; more; {
		q.dropInnerOrders()
		more = t.merge(q)
	}
	if in := q.onlySubquery(); in != nil && t.outerSources(q) == nil {
		q.limitInner(in)
	}
}

// onlySubquery is the query of a SELECT's only source, or nil.
func (q *Query) onlySubquery() *Query {
	if len(q.Joined) != 1 {
		return nil
	}
	return q.Joined[0].query()
}

// rowByRow reports whether a SELECT makes each row of its result from one row of its FROM, and from no other.
func (q *Query) rowByRow() bool {
	return q.Joined != nil && !q.Grouped && !q.Distinct && q.Windows == nil && q.Qualify == nil
}

// plain reports whether a subquery may be merged into a reader.
func (q *Query) plain() bool {
	return q.rowByRow() && q.Limit == nil && !q.Volatile && !q.Exploded && !q.barrier && !hasSubqueries(q.outputs()...)
}

func hasSubqueries(nodes ...*expr.Node) bool {
	return slices.ContainsFunc(nodes, func(n *expr.Node) bool { return n.Has(expr.References) })
}

// merge takes over the clauses of q's only source if that is plain, and reports whether it did.
func (t *Tree) merge(q *Query) bool {
	in := q.onlySubquery()
	if in == nil || !in.plain() || q.Volatile || !t.spend(expr.Concat(q.nodes()...).Size()) || t.outerSources(q) != nil {
		return false
	}
	src, shared := q.Joined[0], in.Readers > 1
	if shared {
		t.flatten(in)
	}
	correlates := func(child *Query) bool { return slices.Contains(t.outerSources(child), src) }
	inherits := in.Order != nil && !q.ignoresOrder()
	switch {
	case shared && (!in.plain() || t.copies == maxCopies || !in.cheapToRepeat()), inherits && (!q.rowByRow() || q.Order != nil):
		return false
	case slices.ContainsFunc(usesOf(q.nodes()...).children, correlates), len(conjunctsOf(slices.Concat(in.Where, q.Where))) > maxMergedConjuncts:
		return false
	case !t.canInline(q, in):
		return false
	case shared:
		in.Readers--
		in = t.copyOf(in)
	}
	q.substitute(src, func(c *Column) *expr.Node { return in.Items[c.Index].operand() })
	if inherits {
		q.inheritOrder(in)
	}
	q.takeFrom(in)
	return true
}

// takeFrom puts the FROM and WHERE of a subquery in the place of that subquery.
func (q *Query) takeFrom(in *Query) {
	own := q.conditions
	q.From, q.Sources, q.Joined, q.tables, q.conditions = in.From, in.Sources, in.Joined, in.tables, in.conditions
	q.With, q.Where = slices.Concat(q.With, in.With), slices.Concat(in.Where, q.Where)
	for _, c := range own {
		q.Require(c.node, q.Sources)
	}
	for _, src := range q.Joined {
		src.In = q
	}
	q.pairs, q.flattened, in.absorbed = q.pairs+in.pairs, true, true
}

// operand is what stands for an item in the query that has absorbed its own.
func (it *Item) operand() *expr.Node {
	if !it.Node.IsConstant() {
		return it.Node
	}
	// The engine would read a bare number as a position in GROUP BY, and let a literal adapt its type to other operands.
	return expr.New(expr.Node{Kind: expr.Cast, Type: it.Type, Args: []*expr.Node{it.Node}}, expr.SQL("(CASE WHEN TRUE THEN $1 END)", it.Node))
}

// substitute puts other expressions in the place of a source's columns, in all clauses of a SELECT but FROM.
func (q *Query) substitute(src *Source, with func(*Column) *expr.Node) {
	done := map[*expr.Node]*expr.Node{nil: nil} // an argument is reached through both meaning and body
	var visit func(*expr.Node) *expr.Node
	visit = func(n *expr.Node) *expr.Node {
		out, ok := done[n]
		switch {
		case ok:
		case n.Kind == expr.Column && ColumnOf(n).Source == src:
			out = with(ColumnOf(n))
		default:
			out = function.Recompare(n.Map(visit))
		}
		done[n] = out
		return out
	}
	for _, list := range slices.Concat([][]*expr.Node{q.Where, q.Keys, q.orders}, q.Windows) {
		for i, x := range list {
			list[i] = visit(x)
		}
	}
	for _, order := range [][]expr.Order{q.Order, q.windowOrder} {
		for i, o := range order {
			order[i].Key = visit(o.Key)
		}
	}
	for i, it := range q.Items {
		q.Items[i].Node = visit(it.Node)
	}
	for i, c := range q.conditions {
		q.conditions[i].node = visit(c.node)
	}
	q.Group, q.Having, q.Qualify = visit(q.Group), visit(q.Having), visit(q.Qualify)
}

// canInline reports whether the items of q's subquery can stand wherever q mentions their columns.
func (t *Tree) canInline(q, in *Query) bool {
	// An arm of a UNION converts an item by more than the item's node.
	if slices.ContainsFunc(q.Items, func(it Item) bool { return it.as.Kind != value.Invalid }) {
		return false
	}
	ungrouped := *q
	ungrouped.Group = nil // its Keys count, each by itself
	keys, used, growth := usesOf(q.Keys...).cols, map[expr.ID]int{}, 0
	for _, x := range slices.Concat(conjunctsOf(q.Where), q.Keys, ungrouped.outputs()) {
		outer, mentions := shapeOf(x)
		for _, c := range mentions {
			it := &in.Items[c.Index]
			first, again := used[it.Node.ID()]
			switch {
			case it.Null || it.Type != c.Type:
				return false
			case q.Sets && (it.Node.Kind != expr.Column || again && first != c.Index): // a key would be taken for another
				return false
			case it.Node.Kind == expr.Column, x.Kind == expr.Column:
			case it.Type.Kind == value.Boolean && slices.Contains(keys, c): // the engine's parser regroups NOT, AND and OR, and would miss the key
				return false
			case outer.subqueries && slices.Contains(keys, c): // from within a subquery, the engine finds only the keys that are columns
				return false
			case !outer.admits(it.Node):
				return false
			}
			if again && it.Node.Kind != expr.Column {
				growth += it.Node.Size()
			}
			used[it.Node.ID()] = c.Index
		}
	}
	if t.growth+growth > maxGrowth {
		return false
	}
	t.growth += growth
	return true
}

// shape is what makes an expression costly for the engine if another one is put into it.
type shape struct {
	height int
	// lambdas compute their bodies for each element. The engine copies the operands of NULLIF and BETWEEN.
	lambdas, nullIfs, betweens bool
	// subqueries may take an operand in, as IN of a row does. The engine finds no outer column from within a lambda.
	subqueries bool
}

// shapeOf looks into aggregate functions too. It also returns the column of each mention.
func shapeOf(x *expr.Node) (s shape, mentions []*Column) {
	x.Walk(func(n *expr.Node) bool {
		if n.Kind == expr.Column {
			mentions = append(mentions, ColumnOf(n))
		}
		s.lambdas = s.lambdas || n.Lambdas() > 0 || n.Has(expr.Scopes)
		s.nullIfs, s.betweens = s.nullIfs || n.Has(expr.NullIfs), s.betweens || n.Has(expr.Betweens)
		return true
	})
	s.height, s.subqueries = x.Height(), x.Has(expr.References)
	return s, mentions
}

func (s shape) admits(x *expr.Node) bool {
	inner, _ := shapeOf(x)
	return s.height+inner.height <= maxHeight && !s.lambdas && !(s.subqueries && inner.lambdas) &&
		!(s.nullIfs && inner.nullIfs) && !(s.betweens && inner.betweens)
}

// outerSources are the sources of other queries that a query or its subqueries use. Merging does not change them.
func (t *Tree) outerSources(q *Query) []*Source {
	if sources, known := t.outer[q]; known {
		return sources
	}
	nodes := q.nodes()
	for _, v := range q.views {
		nodes = slices.Concat(nodes, v.lists, v.hoisted, []*expr.Node{v.input})
	}
	u := usesOf(nodes...)
	for _, c := range q.With {
		u.children = append(u.children, c.Query)
	}
	var sources []*Source
	for _, c := range u.cols {
		sources = append(sources, c.Source)
	}
	for _, child := range slices.Concat(u.children, q.Arms) {
		if !child.absorbed {
			sources = append(sources, t.outerSources(child)...)
		}
	}
	t.outer[q] = append([]*Source(nil), slices.DeleteFunc(unique(sources), func(s *Source) bool { return s.In == q })...)
	return t.outer[q]
}

// cheapToRepeat reports whether a plain CTE only scans a stored table, and searches none of its texts. Its readers
// then do better with scans of their own than with a copy of its rows.
func (q *Query) cheapToRepeat() bool {
	searches := func(cond *expr.Node) bool {
		x, _ := among(cond)
		return (x == nil || x.Kind != expr.Column) && slices.ContainsFunc(usesOf(cond).cols, func(c *Column) bool { return c.Type.IsVar() })
	}
	return len(q.Joined) == 1 && len(q.tables) == 1 && q.tables[0].stored() && len(q.With) == 0 &&
		!hasSubqueries(q.Where...) && !slices.ContainsFunc(conjunctsOf(q.Where), searches)
}

// copyOf is a query that is cheapToRepeat, with a scan of its own.
func (t *Tree) copyOf(q *Query) *Query {
	t.copies++
	ref := new(*q.tables[0])
	ref.paths = slices.Clone(ref.paths)
	src, from := t.Scan(ref)
	c := &Query{
		Items: slices.Clone(q.Items), From: from, Where: slices.Clone(q.Where), Order: slices.Clone(q.Order),
		Sources: []*Source{src}, Joined: []*Source{src}, tables: []*TableRef{ref},
	}
	for _, col := range src.Columns {
		col.Source = src
	}
	c.substitute(q.Joined[0], func(col *Column) *expr.Node {
		if col.Path == "" {
			return src.Columns[col.Index].expr()
		}
		return (&Column{Source: src, Ident: col.Ident, Type: col.Type, Table: ref, Index: col.Index, Path: col.Path}).expr()
	})
	for _, cond := range c.Where {
		c.Require(cond, c.Sources)
	}
	return c
}

// A subquery's ORDER BY without LIMIT need not sort anything. But programs rely on it in SELECT * FROM (… ORDER BY …) x,
// and below group_concat or row_number() OVER (). So it is dropped only where no reader can notice.

// ignoresOrder reports whether the order of the rows in FROM can only decide among ties.
func (q *Query) ignoresOrder() bool {
	sortsWindows := q.Windows == nil || len(q.Windows) == 1 && len(q.windowOrder) > 0
	return (q.Order != nil || q.Grouped || q.Distinct || q.unordered) && sortsWindows &&
		!slices.ContainsFunc(usesOf(q.outputs()...).calls, aggregate.ShowsOrder)
}

// dropInnerOrders removes the ORDER BY of the subqueries and arms whose order q ignores.
func (q *Query) dropInnerOrders() {
	inner := slices.Clone(q.Arms)
	for _, src := range q.Joined {
		inner = append(inner, src.query())
	}
	inner = slices.DeleteFunc(inner, func(in *Query) bool { return in == nil || in.Readers > 1 || in.Limit != nil })
	if len(inner) == 0 || !q.ignoresOrder() {
		return
	}
	for _, in := range inner {
		// Without GROUP BY, an aggregate function in ORDER BY may be what makes one row of all.
		if !slices.ContainsFunc(in.Order, func(o expr.Order) bool {
			return o.Key.Has(expr.References) || o.Key.Has(expr.Aggregates) && in.Group == nil
		}) {
			in.Order, in.SortsOutside, in.unordered = nil, false, true
		}
	}
}

// inheritOrder sorts q as the subquery that it absorbs was sorted.
func (q *Query) inheritOrder(in *Query) {
	for _, o := range in.Order {
		o.Key, o.Position = in.sortKey(o), 0
		if !o.Key.IsConstant() {
			q.Order = append(q.Order, o)
		}
	}
}

// limitInner gives q's LIMIT to a subquery that is sorted or limited, if q only passes on the first rows of that.
func (q *Query) limitInner(in *Query) {
	first := q.firstRows()
	switch {
	case first == nil || !q.rowByRow() || q.Where != nil || q.Order != nil || in.Readers > 1:
	case in.Limit != nil:
		in.Limit = &Limit{Count: min(in.Limit.Count, first.Count), Offset: in.Limit.Offset}
	case in.Order != nil:
		in.Limit = first
	}
}

// filterBeforeGrouping moves the conditions of HAVING that are about the keys alone to WHERE.
func (q *Query) filterBeforeGrouping() {
	if q.Having == nil || q.Sets || q.Exploded || q.Volatile {
		return
	}
	var kept []*expr.Node
	all := q.Having.Conjuncts()
	for _, cond := range all {
		ofKeys := cond.IsScalar() && cond.Has(expr.Columns) && !q.UsesOuter(cond)
		if !ofKeys || cond.Find(func(n *expr.Node) bool { return n.Names("grouping") }) != nil {
			kept = append(kept, cond)
			continue
		}
		q.Where = append(q.Where, cond)
		q.Require(cond, q.Sources)
	}
	switch {
	case kept == nil:
		q.Having = nil
	case len(kept) < len(all):
		q.Having = expr.AllOf(kept)
	}
}
