package syntax

import "strings"

// Walk calls visit for n and, unless that returns false, for the nodes below it, subqueries
// included. n may be nil.
func Walk(n Node, visit func(Node) bool) {
	if n != nil && visit(n) {
		children{expr: func(e *Expr) { Walk(*e, visit) }, node: func(c Node) { Walk(c, visit) }}.of(n)
	}
}

// Rewrite puts replace(e) in the place of every expression e below n, from the leaves up. It
// changes the tree.
func Rewrite(n Node, replace func(Expr) Expr) {
	children{
		expr: func(e *Expr) {
			Rewrite(*e, replace)
			*e = replace(*e)
		},
		node: func(c Node) { Rewrite(c, replace) },
	}.of(n)
}

// children says what to do with the children of a node: with the places that hold an
// expression, and with the others.
type children struct {
	expr func(*Expr)
	node func(Node)
}

func (c children) of(n Node) {
	switch n := n.(type) {
	case *Unary:
		c.each(&n.X)
	case *Binary:
		c.each(&n.Left, &n.Right, &n.Escape)
	case *Logic:
		c.list(n.Args)
	case *Between:
		c.each(&n.X, &n.Low, &n.High)
	case *Case:
		c.each(&n.Subject)
		for i := range n.Whens {
			c.each(&n.Whens[i].Cond, &n.Whens[i].Then)
		}
		c.each(&n.Else)
	case *Cast:
		c.each(&n.X)
	case *Call:
		c.list(n.Args)
		c.order(n.OrderBy)
		c.window(n.Over)
	case *Lambda:
		c.each(&n.Body)
	case *Tuple:
		c.list(n.Items)
	case *Subquery:
		c.node(n.Query)
	case *Item:
		c.each(&n.Expr)
	case *Select:
		c.with(n.With)
		for _, it := range n.Items {
			c.node(it)
		}
		c.tables(n.From...)
		c.each(&n.Where)
		c.list(n.GroupBy)
		c.each(&n.Having, &n.Qualify)
		for _, w := range n.Windows {
			c.window(w)
		}
		c.tail(&n.Clauses)
	case *SetOp:
		c.with(n.With)
		c.node(n.Left)
		c.node(n.Right)
		c.tail(&n.Clauses)
	case *Values:
		c.with(n.With)
		for _, row := range n.Rows {
			c.list(row)
		}
		c.tail(&n.Clauses)
	case *Derived:
		c.node(n.Query)
	case *TableList:
		c.tables(n.Tables...)
	case *Join:
		c.tables(n.Left, n.Right)
		c.each(&n.Match, &n.On)
	case *LateralView:
		c.node(n.Left)
		c.node(n.Call)
	case *Change:
		c.with(n.With)
		c.tables(n.From...)
		for i := range n.Set {
			c.each(&n.Set[i].Value)
		}
		c.each(&n.Where)
		c.tail(&n.Clauses)
	}
}

func (c children) each(places ...*Expr) {
	for _, e := range places {
		if *e != nil {
			c.expr(e)
		}
	}
}

func (c children) list(list []Expr) {
	for i := range list {
		c.expr(&list[i])
	}
}

func (c children) order(list []Order) {
	for i := range list {
		c.expr(&list[i].Expr)
	}
}

func (c children) tables(list ...Table) {
	for _, t := range list {
		c.node(t)
	}
}

func (c children) window(w *Window) {
	if w == nil {
		return
	}
	c.list(w.PartitionBy)
	c.order(w.OrderBy)
	if w.Frame != nil {
		c.each(&w.Frame.Start.Offset, &w.Frame.End.Offset)
	}
}

func (c children) with(w *With) {
	if w != nil {
		for _, cte := range w.CTEs {
			c.node(cte.Query)
		}
	}
}

func (c children) tail(q *Clauses) {
	c.order(q.OrderBy)
	c.each(&q.Limit, &q.Offset)
}

// Contains reports whether n, or a node below it, is a T that passes a test. nil is passed by all.
func Contains[T Node](n Node, test func(T) bool) (found bool) {
	Walk(n, func(n Node) bool {
		if t, ok := n.(T); ok && (test == nil || test(t)) {
			found = true
		}
		return !found
	})
	return found
}

// MayName reports whether n may refer to a column. In the name of a field of a STRUCT, the column comes earlier.
func MayName(n Node, column string) bool {
	return Contains(n, func(c *Column) bool {
		return strings.EqualFold(column, c.Name) || strings.EqualFold(column, c.Table) || strings.EqualFold(column, c.DB)
	})
}
