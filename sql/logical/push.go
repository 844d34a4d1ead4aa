package logical

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/printer"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// push gives each source what a condition says of it alone.
func (t *Tree) push(c *condition) {
	for _, sql := range c.node.Conjuncts() {
		sql = t.inlineConstants(sql)
		var sources []*Source
		for _, col := range usesOf(sql).cols {
			sources = append(sources, col.Source)
		}
		for _, src := range unique(sources) {
			if own := t.implied(sql, src); own != nil && slices.Contains(c.filters, src) {
				t.descend(own, src)
			} else if ref := src.table(); own != nil && ref != nil && slices.Contains(c.drops, src) {
				ref.paddedFilters = append(ref.paddedFilters, own)
			}
		}
	}
}

// implied is a condition on src alone that holds wherever sql does, nil if none is known.
func (t *Tree) implied(cond *expr.Node, src *Source) *expr.Node {
	return weakened(cond, func(part *expr.Node) *expr.Node {
		if t.owner(part) != src {
			return nil
		}
		return part
	})
}

// weakened is a condition that holds wherever cond does, or nil. It is made of the largest parts of cond that
// have an equivalent, which is nil for the others.
func weakened(cond *expr.Node, equivalent func(*expr.Node) *expr.Node) *expr.Node {
	if whole := equivalent(cond); whole != nil {
		return whole
	}
	if cond.Kind != expr.And && !isShortOr(cond) {
		return nil
	}
	var parts []*expr.Node
	for _, c := range cond.Args {
		if own := weakened(c, equivalent); own != nil {
			parts = append(parts, own)
		}
	}
	switch {
	case cond.Kind == expr.And && parts != nil:
		return expr.AllOf(parts)
	case len(parts) == len(cond.Args):
		return expr.AnyOf(parts)
	}
	return nil
}

// owner is the source whose rows alone decide an expression, nil if there is none.
func (t *Tree) owner(x *expr.Node) *Source {
	if !t.spend(x.Size()) || x.Has(expr.Volatile) || !x.IsScalar() {
		return nil
	}
	return onlySource(usesOf(x).cols)
}

// spend reports whether the rules may handle n more bytes of text. Filters can double with
// each derived table that they pass, and none is needed for a right answer.
func (t *Tree) spend(n int) bool {
	t.spent += n
	return t.spent < t.Budget.Bytes && t.Budget.Err() == nil
}

// descend takes a filter down to the tables behind its source.
func (t *Tree) descend(f *expr.Node, src *Source) {
	if ref := src.table(); ref != nil {
		ref.Filters = append(ref.Filters, f)
	} else if q := src.query(); q != nil && q.Readers > 1 {
		src.filters = append(src.filters, f)
	} else if q != nil {
		t.enterWith(f, q)
	}
}

// pushShared filters a CTE with several readers by the OR of their filters, if each has some.
func (t *Tree) pushShared(q *Query) {
	var needs []*expr.Node
	for _, src := range t.readers[q] {
		if src.filters != nil {
			needs = append(needs, expr.AllOf(src.filters))
		}
	}
	if len(needs) == q.Readers && len(needs) <= function.LongOr {
		t.enterWith(expr.AnyOf(needs), q)
	}
}

// enterWith restates a filter that all readers of a query have as filters on the sources of that query.
func (t *Tree) enterWith(f *expr.Node, q *Query) {
	if !q.filterable() || !t.spend(f.Size()) {
		return
	}
	if q.Arms != nil {
		for _, arm := range q.Arms {
			t.enterWith(f, arm)
		}
		return
	}
	f = weakened(f, func(part *expr.Node) *expr.Node { return t.restate(part, q) })
	if f == nil {
		return
	}
	for _, src := range Unpadded(q.Sources) {
		switch own, ref := t.implied(f, src), src.table(); {
		case own == nil:
		case ref != nil && ref.behindBarrier:
			ref.hints = append(ref.hints, own)
		default:
			t.descend(own, src)
		}
	}
}

// restate puts an expression of a SELECT's result in terms of its sources. It returns nil if rows with
// different values of it may meet in a group or a window, or if that takes too much.
func (t *Tree) restate(f *expr.Node, q *Query) *expr.Node {
	items := map[expr.ID]*expr.Node{}
	for _, mention := range f.Columns() {
		c := ColumnOf(mention)
		it := &q.Items[c.Index]
		if it.Type != c.Type || it.as.Kind != value.Invalid || it.Null || !q.separates(it.Node) || !t.spend(it.Node.Size()) {
			return nil
		}
		if it.Node.Has(expr.Scopes) && f.Has(expr.Scopes) { // their lambdas might nest too deeply for the engine
			return nil
		}
		items[mention.ID()] = it.Node
	}
	return f.Substitute(items)
}

// driver is the source of a SELECT whose rows each give at least one row of FROM, such as the left side of
// LEFT JOINs. Only WHERE drops any of them. It is nil if there is none.
func (q *Query) driver() *Source {
	kept := Unpadded(q.Sources)
	if len(kept) != 1 {
		return nil
	}
	var dropping []*expr.Node
	for _, c := range q.conditions {
		if slices.Contains(c.drops, kept[0]) {
			dropping = append(dropping, c.node)
		}
		// An anti join drops rows too, and hides its other side.
		if slices.ContainsFunc(c.drops, func(s *Source) bool { return !slices.Contains(q.Sources, s) }) {
			return nil
		}
	}
	if !slices.EqualFunc(dropping, q.Where, (*expr.Node).Equal) {
		return nil
	}
	return kept[0]
}

// pushLimit gives a table the ORDER BY and LIMIT of its SELECT, for the case that the SELECT
// cannot be a leaf. That takes a driver, and a WHERE and an order of its columns alone.
func (t *Tree) pushLimit(q *Query) {
	src, first := q.driver(), Query{Limit: q.firstRows()}
	if first.Limit == nil || src == nil || src.table() == nil || !q.rowByRow() || slices.ContainsFunc(q.children, func(c *Query) bool { return c.Volatile }) {
		return
	}
	deciding := slices.Clone(q.Where)
	for _, o := range q.Order {
		o.Key = q.sortKey(o)
		first.Order, deciding = append(first.Order, o), append(deciding, o.Key)
	}
	// owner also fails if push ran out of budget before it had moved all of WHERE.
	if !slices.ContainsFunc(deciding, func(x *expr.Node) bool { return t.owner(x) != src }) {
		src.table().First, src.table().firstKeys = printer.String(first.tail()), deciding[len(q.Where):]
	}
}

// isShortOr leaves out those that the engine must not get as they are.
func isShortOr(cond *expr.Node) bool {
	return cond.Kind == expr.Or && len(cond.Args) <= function.LongOr
}

// onlySource is the one that has all of some columns, or nil.
func onlySource(cols []*Column) *Source {
	if cols == nil || slices.ContainsFunc(cols, func(c *Column) bool { return c.Source != cols[0].Source }) {
		return nil
	}
	return cols[0].Source
}

// among finds an expression that equals one of some literals wherever a condition is true; x is nil if there is none.
func among(cond *expr.Node) (x *expr.Node, lits []*expr.Literal) {
	args, op := cond.Args, syntax.Op(cond.Name)
	switch {
	case isShortOr(cond):
		for _, c := range args {
			y, more := among(c)
			if y == nil || x != nil && !x.Equal(y) {
				return nil, nil
			}
			x, lits = y, append(lits, more...)
		}
		return x, lits
	case cond.Kind == expr.In:
	case cond.Kind != expr.Compare || op != syntax.Equal && op != syntax.NullSafeEqual:
		return nil, nil
	case args[1].Uncoerced().Kind != expr.Constant:
		args = []*expr.Node{args[1], args[0]}
	}
	for _, arg := range args[1:] {
		// A literal that does not convert has become NULL, which <=> finds.
		if args[0].Kind == expr.Coerce || arg.Uncoerced().Kind != expr.Constant || op == syntax.NullSafeEqual && arg.Literal() == nil {
			return nil, nil
		}
		if l := arg.Uncoerced().Literal(); l != nil {
			lits = append(lits, l)
		} else if cond.Kind == expr.Compare {
			return nil, nil
		}
	}
	return args[0], lits
}

// selectivity guesses the share of rows that pass a filter.
func selectivity(f *expr.Node) float64 {
	if _, lits := among(f); len(lits) == 1 {
		return 0.1
	}
	return 0.3
}
