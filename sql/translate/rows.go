package translate

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
)

// operand is a side of a comparison: a value, or else a row such as (a, b) or (SELECT a, b …).
type operand struct {
	function.Value
	row []operand
}

// width is how many columns the operand has.
func (o operand) width() int { return max(1, len(o.row)) }

// values are the columns of an operand that has no row within a row.
func (o operand) values() []function.Value {
	if o.row == nil {
		return []function.Value{o.Value}
	}
	list := make([]function.Value, len(o.row))
	for i, column := range o.row {
		if column.row != nil {
			panic(bailout{operandColumns(1)})
		}
		list[i] = column.Value
	}
	return list
}

func (b *binder) operand(e syntax.Expr, sc *scope) (o operand) {
	if tuple, ok := e.(*syntax.Tuple); ok {
		for _, item := range tuple.Items {
			o.row = append(o.row, b.operand(item, sc))
		}
		return o
	}
	b.compared = e
	o.Value = b.expr(e, sc)
	if q, ok := o.Node.Ref.(*logical.Query); ok && o.Node.Kind == expr.Subquery && o.Node.Name == "" && len(q.Items) > 1 {
		for i, it := range q.Items {
			field := function.Value{Node: expr.SQL("$1[$2]", o.Node, i+1), Type: it.Type}
			o.row = append(o.row, operand{Value: field.Meaning(expr.Node{Kind: expr.Part})})
		}
	}
	return o
}

// rowOf is the only row of a subquery with several columns, as one value. Its Copies have
// bindRepeated evaluate the subquery once, so that all columns come from the same row.
func (b *binder) rowOf(q *logical.Query) function.Value {
	columns := make([]*expr.Node, len(q.Items))
	for i := range columns {
		columns[i] = comparedColumn(q, i).Node
	}
	row := function.Value{Node: expr.SQL(`(SELECT row($1) FROM ($2) AS "__in")`, columns, b.tree.Refer(q)), Copies: maxCopies}
	return row.Meaning(expr.Node{Kind: expr.Subquery, Ref: q})
}

// comparedColumn is column i of a subquery that is called "__in".
func comparedColumn(q *logical.Query, i int) function.Value {
	return function.Value{Node: expr.SQL(`"__in".c$1`, i), Type: q.Items[i].Type, Null: q.Items[i].Null, MySQLType: q.Items[i].MySQLType}
}

// compareOperands compares (a, b) with (c, d) column by column.
func (b *binder) compareOperands(l operand, op syntax.Op, r operand) function.Value {
	switch {
	case l.row == nil && r.row == nil:
		return must(b.rules.Compare(l.Value, op, r.Value))
	case len(l.row) != len(r.row):
		panic(bailout{operandColumns(l.width())})
	case function.Orders(op):
		return function.Value{Node: b.orderRows(l.row, op, r.row), Type: function.BoolType}
	case op == syntax.NotEqual:
		return b.rules.Not(b.compareOperands(l, syntax.Equal, r))
	}
	parts := make([]*expr.Node, len(l.row))
	for i := range parts {
		parts[i] = b.compareColumns(l.row[i], op, r.row[i])
	}
	return function.Value{Node: expr.AllOf(parts), Type: function.BoolType}
}

func (b *binder) compareColumns(l operand, op syntax.Op, r operand) *expr.Node {
	x := b.compareOperands(l, op, r).Node
	return must(x, b.budget.Take(x.Size(), "a compared row"))
}

// orderRows writes (a, b) > (c, d) as a >= c AND (a > c OR b > d). The condition on the first
// column stands alone, so it prunes partitions and files.
func (b *binder) orderRows(l []operand, op syntax.Op, r []operand) *expr.Node {
	if len(l) == 1 {
		return b.compareColumns(l[0], op, r[0])
	}
	b.enter()
	defer b.leave()
	weak, strict := syntax.GreaterEqual, syntax.Greater
	if op == syntax.Less || op == syntax.LessEqual {
		weak, strict = syntax.LessEqual, syntax.Less
	}
	decided := expr.AnyOf([]*expr.Node{b.compareColumns(l[0], strict, r[0]), b.orderRows(l[1:], op, r[1:])})
	return expr.AllOf([]*expr.Node{b.compareColumns(l[0], weak, r[0]), decided})
}

// rowInList is IN, or NOT IN, of a row and a list of rows.
func (b *binder) rowInList(l operand, list []syntax.Expr, not bool, sc *scope) function.Value {
	parts := make([]*expr.Node, len(list))
	for i, x := range list {
		parts[i] = b.compareOperands(l, syntax.Equal, b.operand(x, sc)).Node
	}
	or := function.AnyOf(parts)
	if not {
		return b.rules.Not(function.Value{Node: or, Type: function.BoolType})
	}
	return function.Value{Node: expr.New(*or, expr.SQL("($1)", or.Body())), Type: function.BoolType}
}

// rowInQuery is IN of a row and a subquery. It is true if a row of the subquery is equal, and else NULL
// if one differs only where either side is NULL.
type rowInQuery struct {
	// left are the values of the row, and right the columns of query, which is called "__in".
	left, right          []*expr.Node
	query                *expr.Node
	correlated, volatile bool
	// filters says that the result may be false in place of NULL.
	filters bool
}

// rowIn is the condition, or nil where the engine's own IN is best. The engine refuses a correlated subquery.
// To tell NULL from false it compares each row with each.
func (b *binder) rowIn(in rowInQuery, sc *scope) *expr.Node {
	grouped := sc.Grouped && sc.inAggregate == 0
	staysOutside := func(x *expr.Node) bool {
		return !x.IsScalar() || x.Has(expr.Draws) || x.Lambdas() > 0 || grouped && x.Kind != expr.Column && !x.IsConstant()
	}
	switch {
	case in.filters && !in.correlated:
		return nil
	case (in.filters || !in.volatile) && !slices.ContainsFunc(in.left, staysOutside):
		return in.byExists()
	case !in.correlated:
		return nil
	}
	return in.byList()
}

// byExists moves the row into the subquery, which runs three times unless the condition only filters.
func (in rowInQuery) byExists() *expr.Node {
	equal := in.equal(func(i int) *expr.Node { return expr.SQL("$1 = $2", in.left[i], in.right[i]) })
	exists := func(cond *expr.Node) *expr.Node {
		return expr.SQL(`EXISTS (SELECT 1 FROM ($1) AS "__in" WHERE $2)`, in.query, cond)
	}
	if in.filters {
		return exists(equal)
	}
	// No join can look up these pairs of rows, so each search begins with the NULLs of one side.
	undecided := func(side []*expr.Node) *expr.Node {
		return exists(expr.SQL("($1 IS NULL) AND ($2) IS NULL", expr.Join(side, " IS NULL OR "), equal))
	}
	return expr.SQL("(CASE WHEN $1 THEN TRUE WHEN $2 OR $3 THEN NULL ELSE FALSE END)", exists(equal), undecided(in.left), undecided(in.right))
}

// byList compares the row with a list of all the subquery's rows. That is slower than a join, but
// leaves the row outside of the subquery, where count(*) would count other rows.
func (in rowInQuery) byList() *expr.Node {
	equal := in.equal(func(i int) *expr.Node { return expr.SQL("__e[1][$1] = __e[2][$1]", i+1) })
	both := expr.SQL(`row(row($1), (SELECT list(DISTINCT row($2)) FROM ($3) AS "__in"))`, in.left, in.right, in.query)
	// The lambda gets pairs: one that named __v would have a copy of the whole list for each member.
	best := expr.SQL("list_max(list_transform(list_zip(list_resize([__v[1]], coalesce(len(__v[2]), 0), __v[1]), __v[2]), "+
		"lambda __e: coalesce(CAST($1 AS INTEGER) * 2 + 1, 2)))", equal)
	return expr.SQL("[FALSE, NULL, TRUE][coalesce($1, 1)]", expr.Let("__v", both, best).Defining(boundLevel))
}

func (in rowInQuery) equal(column func(int) *expr.Node) *expr.Node {
	parts := make([]*expr.Node, len(in.left))
	for i := range parts {
		parts[i] = column(i)
	}
	return expr.Join(parts, " AND ")
}
