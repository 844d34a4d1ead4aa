package logical

import (
	"cmp"
	"slices"

	"dorisgo/sql/expr"
)

// Nothing interrupts the engine while it plans. So what it would plan slowly is written in a form
// that its optimizer leaves alone, and a statement that would still take more than a few seconds
// is refused. The numbers were measured with DuckDB 1.5.6. Those of 2.0 are within a factor of six.

const (
	// MaxConjuncts bounds the conditions that AND joins, and MaxKeys those of a GROUP BY: the
	// planner compares each with each.
	MaxConjuncts = 4096
	MaxKeys      = 4096
	// maxSteps bounds the planner's work on the clauses of all SELECTs. It takes 7 million steps a second.
	maxSteps = 1 << 24

	// plainPairs is how many pairs of equal expressions one SELECT has before further equalities are
	// hidden. The planner derives all pairs from a chain, and then compares each with each.
	plainPairs = 128
	// plainLists is how many IN lists of JoinedList values or more one SELECT has before further ones
	// are hidden. The planner makes a join of each, in a time that grows with the cube of their number.
	plainLists = 32
	// JoinedList is the length from which a list of constants becomes a join.
	JoinedList = 5
	// maxProducts is how many scalar subqueries of one SELECT the planner may order together. It makes a
	// cross product of each, and orders those in a time that grows with the cube of their number.
	maxProducts = 64
)

// planning is what the clauses of one SELECT ask of the planner.
type planning struct {
	// equal has the class of each expression that a condition equates; pairs are those within all classes.
	equal map[expr.ID]*equalClass
	pairs int
	// lists are the plain IN lists, orders the windows without their frames.
	lists, orders []*expr.Node
	// products counts the scalar subqueries and those after EXISTS.
	products int
}

// equalClass is expressions that are all equal, and the sources of those that have one.
type equalClass struct {
	members []*expr.Node
	sources []*Source
}

// LimitEqualities is a WHERE or ON in which equalities beyond plainPairs stand in a COALESCE.
// One that is the first to join a table to its class always stays.
func (q *Query) LimitEqualities(cond *expr.Node) *expr.Node {
	parts, hidden := cond.Conjuncts(), false
	for i, c := range parts {
		if !isEquality(c) || c.Args[0].Uncoerced().Kind == expr.Constant || c.Args[1].Uncoerced().Kind == expr.Constant {
			continue
		}
		l, r := q.equalClass(c.Args[0]), q.equalClass(c.Args[1])
		joins := len(l.sources)*len(r.sources) > 0 && !slices.ContainsFunc(r.sources, func(s *Source) bool { return slices.Contains(l.sources, s) })
		switch {
		case l == r:
		case q.pairs+len(l.members)*len(r.members) > plainPairs && !joins:
			parts[i], hidden = expr.Condition(expr.Part, expr.SQL("COALESCE($1, NULL)", c)), true
		default:
			q.pairs += len(l.members) * len(r.members)
			l.members, l.sources = append(l.members, r.members...), unique(append(l.sources, r.sources...))
			for _, m := range r.members {
				q.equal[m.ID()] = l
			}
		}
	}
	if !hidden {
		return cond
	}
	return expr.AllOf(parts)
}

// expense is a part of the planner's work, with its cause for an error.
type expense struct {
	steps float64
	cause string
}

// stepCounter adds up the planner's work on a tree of queries.
type stepCounter struct {
	// passes are the steps of moving conditions down through each query.
	passes map[*Query]float64
	all    []expense
}

// checkSteps refuses a linked statement beyond maxSteps, and names the greatest cause.
func checkSteps(root *Query) error {
	c := &stepCounter{passes: map[*Query]float64{}}
	c.addPass(c.visit(root))
	total := 0.0
	for _, e := range c.all {
		total += e.steps
	}
	if total <= maxSteps {
		return nil
	}
	worst := slices.MaxFunc(c.all, func(a, b expense) int { return cmp.Compare(a.steps, b.steps) })
	return expr.TooComplex("it has too many %s: split it into several statements", worst.cause)
}

func (c *stepCounter) addPass(steps float64) {
	c.all = append(c.all, expense{steps, "SELECTs with groups or windows on top of each other, or conditions below them"})
}

// visit notes the expenses of a query, and returns the steps of one pass over it.
func (c *stepCounter) visit(q *Query) float64 {
	if steps, known := c.passes[q]; known {
		return steps
	}
	conds := float64(len(q.Having.Conjuncts()) + len(q.Qualify.Conjuncts()))
	for _, cond := range q.conditions {
		conds += float64(len(cond.node.Conjuncts()))
	}
	pass := 1 + 8*conds + conds*conds/8
	var subqueries, joined float64
	for _, in := range q.children {
		_, known := c.passes[in]
		switch steps := c.visit(in); {
		case in.Readers < 2:
			pass += steps
		case !known: // the engine plans such a subquery of WITH once
			c.addPass(steps)
		}
		if !in.derived && q.Arms == nil {
			subqueries++
			if in.Compared || in.correlated() && in.Wanted == nil {
				joined++
			}
		}
	}
	// The planner passes twice over all that lies below groups, and again below windows that all have partitions.
	if q.Grouped {
		pass *= 2
	}
	if q.Windows != nil && !slices.ContainsFunc(q.Windows, func(partition []*expr.Node) bool { return partition == nil }) {
		pass *= 2
	}
	windows, pairs, lambdas := float64(len(expr.Unique(q.orders))), float64(q.pairs), 0.0
	for _, it := range q.Items {
		lambdas += float64(it.Node.Lambdas())
	}
	c.all = append(c.all,
		expense{windows * windows * windows / 2, "different windows in one SELECT"},
		expense{4*joined*joined*joined + 32*subqueries*subqueries, "subqueries in one SELECT"},
		expense{2 * pairs * pairs, "tables that are joined on one key"},
		expense{2 * lambdas * lambdas, "functions of arrays, or long IN lists, in one select list"})
	c.passes[q] = pass
	return pass
}

func (q *Query) equalClass(x *expr.Node) *equalClass {
	if q.equal == nil {
		q.equal = map[expr.ID]*equalClass{}
	}
	if q.equal[x.ID()] == nil {
		c := &equalClass{members: []*expr.Node{x}}
		for _, col := range x.Columns() {
			if src := ColumnOf(col).Source; src.In == q {
				c.sources = append(c.sources, src)
			}
		}
		q.equal[x.ID()] = c
	}
	return q.equal[x.ID()]
}

// InList is left IN (values). Beyond plainLists, a list of constants stands in a lambda.
func (q *Query) InList(left *expr.Node, values []*expr.Node) *expr.Node {
	list := expr.Join(values, ", ")
	in := expr.SQL("$1 IN ($2)", left, list)
	switch {
	case len(values) < JoinedList, slices.ContainsFunc(q.lists, in.Equal):
	case len(q.lists) < plainLists:
		q.lists = append(q.lists, in)
	case list.IsScalar() && !list.Has(expr.Columns):
		return expr.Let("__v", left, expr.SQL("__v IN ($1)", list)).With(expr.Scopes)
	}
	return in
}

// AddSubquery notes a scalar subquery or an EXISTS. It puts every maxProducts-th one behind an IN that
// always holds, because the planner reorders nothing across the join that it makes of that IN.
func (q *Query) AddSubquery(x *expr.Node) *expr.Node {
	q.products++
	if q.products%maxProducts != 0 {
		return x
	}
	return expr.SQL("(CASE WHEN 1 IN (SELECT 1) THEN $1 END)", x)
}

// AddWindow notes a window function, and returns its PARTITION BY and ORDER BY, if it has them.
func (q *Query) AddWindow(partition []*expr.Node, order []expr.Order) []*expr.Node {
	keys := expr.Unique([]*expr.Node{expr.Optional("PARTITION BY $1", expr.Join(partition, ", ")), expr.Optional("ORDER BY $1", expr.OrderList(order))})
	q.Windows, q.orders = append(q.Windows, partition), append(q.orders, expr.Join(keys, " "))
	q.windowOrder = order
	return keys
}

// maxMentions is how many mentions of columns nested derived tables may add to a condition that moves down.
const maxMentions = 1024

// fence keeps conditions out of a derived table that would multiply them. The engine moves one down by
// putting expressions in the place of columns, level after level, but not past a LIMIT.
func (q *Query) fence(cols []*Column) {
	if q.Limit != nil {
		return
	}
	for i, c := range cols {
		own, all := q.mentions(i)
		c.mentions = all
		if all-own > maxMentions {
			q.Limit = &Limit{Count: MaxLimit}
			for _, c := range cols {
				c.mentions = 0
			}
			return
		}
	}
}

// mentions counts the columns in an item of a query: as it is, and with what those stand for.
func (q *Query) mentions(item int) (own, all int) {
	for _, arm := range q.Arms {
		o, a := arm.mentions(item)
		own, all = max(own, o), max(all, a)
	}
	if q.Arms != nil {
		return own, all
	}
	for _, c := range q.Items[item].Node.Columns() {
		own, all = own+1, all+max(ColumnOf(c).mentions, 1)
	}
	return own, all
}
