package translate

import (
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
)

func (b *binder) unary(e *syntax.Unary, sc *scope) (function.Value, error) {
	x, err := b.expr(e.X, sc)
	if err != nil {
		return function.Value{}, err
	}
	return b.rules.Unary(e.Op, x), nil
}

func (b *binder) binary(e *syntax.Binary, sc *scope) (function.Value, error) {
	switch e.Op {
	case syntax.In, syntax.NotIn:
		return b.in(e, sc)
	case syntax.Like, syntax.NotLike:
		return b.like(e, sc)
	case syntax.MatchAny, syntax.MatchAll, syntax.MatchPhrase, syntax.MatchPhrasePrefix, syntax.MatchRegexp:
		return b.search(e, sc)
	}
	if function.Compares(e.Op) {
		return b.comparison(e, sc)
	}
	l, r, err := b.pair(e.Left, e.Right, sc)
	if err != nil {
		return function.Value{}, err
	}
	return b.rules.Binary(l, e.Op, r)
}

func (b *binder) comparison(e *syntax.Binary, sc *scope) (function.Value, error) {
	if e.Quantifier != "" {
		return b.quantified(e, sc)
	}
	l, err := b.operand(e.Left, sc)
	if err != nil {
		return function.Value{}, err
	}
	r, err := b.operand(e.Right, sc)
	if err != nil {
		return function.Value{}, err
	}
	return b.compareOperands(l, e.Op, r)
}

func (b *binder) pair(left, right syntax.Expr, sc *scope) (l, r function.Value, err error) {
	l, err = b.expr(left, sc)
	if err == nil {
		r, err = b.expr(right, sc)
	}
	return l, r, err
}

func (b *binder) in(e *syntax.Binary, sc *scope) (function.Value, error) {
	if _, ok := e.Right.(*syntax.Subquery); ok {
		return b.withRows(e, string(e.Op), sc)
	}
	list, ok := e.Right.(*syntax.Tuple)
	if !ok {
		return function.Value{}, function.Unsupported("IN %s", nodeName(e.Right))
	}
	if _, ok := e.Left.(*syntax.Tuple); ok {
		return b.rowIn(e.Left, list.Items, e.Op == syntax.NotIn, sc)
	}
	l, err := b.expr(e.Left, sc)
	if err != nil {
		return function.Value{}, err
	}
	rs, err := b.exprs(list.Items, sc)
	if err != nil {
		return function.Value{}, err
	}
	x, err := b.rules.In(l, rs, sc.InList)
	if err != nil || e.Op == syntax.In {
		return x, err
	}
	return b.rules.Not(x), nil
}

// quantified is a comparison with ANY or ALL rows of a subquery.
func (b *binder) quantified(e *syntax.Binary, sc *scope) (function.Value, error) {
	_, row := e.Left.(*syntax.Tuple)
	switch {
	case e.Op == syntax.Equal && e.Quantifier == syntax.Any:
		return b.withRows(e, "IN", sc)
	case e.Op == syntax.NotEqual && e.Quantifier == syntax.All:
		return b.withRows(e, "NOT IN", sc)
	case e.Op == syntax.NullSafeEqual:
		return function.Value{}, function.Unsupported("<=> with ANY or ALL")
	case row:
		return function.Value{}, operandColumns(1)
	}
	return b.withRows(e, string(e.Op)+" "+string(e.Quantifier), sc)
}

// withRows compares a value or a row with the rows of the subquery on the right, by an
// operator of the engine such as IN or < ALL.
func (b *binder) withRows(e *syntax.Binary, word string, sc *scope) (function.Value, error) {
	list := []syntax.Expr{e.Left}
	if tuple, ok := e.Left.(*syntax.Tuple); ok {
		list = tuple.Items
	}
	ls, err := b.exprs(list, sc)
	if err != nil {
		return function.Value{}, err
	}
	q, err := b.subquery(e.Right.(*syntax.Subquery), sc)
	if err != nil {
		return function.Value{}, err
	}
	if len(q.Items) != len(ls) {
		return function.Value{}, operandColumns(len(ls))
	}
	q.Compared = true
	// The columns are compared as by =. They convert around the subquery, whose DISTINCT and
	// ORDER BY mean the values as they are.
	parts, columns, converted := make([]*expr.Node, len(ls)), make([]*expr.Node, len(ls)), false
	n := expr.Node{Kind: expr.Subquery, Name: word, Ref: q}
	for i, l := range ls {
		column := function.Value{Node: expr.SQL(`"__in".c$1`, i), Type: q.Items[i].Type, Null: q.Items[i].Null}
		l, r, err := b.rules.Coerce(l, column)
		if err == nil && function.Orders(e.Op) {
			err = function.RequireScalars(string(e.Op), l, r)
		}
		if err != nil {
			return function.Value{}, err
		}
		n.Args = append(n.Args, function.Coerced(ls[i], l))
		// The subquery keeps the comparison as a whole from being bound.
		l = bindRepeated(e, function.Value{Node: l.Node}, ls[i:i+1], sc)
		parts[i], columns[i], converted = l.Node, r.Node, converted || !r.Node.Equal(column.Node)
	}
	s, rows := expr.Join(parts, ", "), b.tree.Refer(q)
	if len(parts) > 1 {
		s = expr.SQL("($1)", s)
	}
	if converted {
		rows = expr.SQL(`SELECT $1 FROM ($2) AS "__in"`, columns, rows)
	}
	if word == "IN" && !converted { // any NULL in the subquery decides NOT IN
		n.Kind = expr.InQuery
	}
	return function.Typed(function.BoolType, "($1 $2 ($3))", s, word, rows).Meaning(n), nil
}

func (b *binder) between(e *syntax.Between, sc *scope) (function.Value, error) {
	a, err := b.exprs([]syntax.Expr{e.X, e.Low, e.High}, sc)
	if err != nil {
		return function.Value{}, err
	}
	x, err := b.rules.Between(a[0], a[1], a[2])
	if err != nil || !e.Not {
		return x, err
	}
	return b.rules.Not(x), nil
}

// like: the escape is a backslash unless the statement says otherwise.
func (b *binder) like(e *syntax.Binary, sc *scope) (function.Value, error) {
	l, r, err := b.pair(e.Left, e.Right, sc)
	if err != nil {
		return function.Value{}, err
	}
	escape := `\`
	if e.Escape != nil {
		esc, err := b.expr(e.Escape, sc)
		if err != nil {
			return function.Value{}, err
		}
		if esc.Literal == nil || !esc.Literal.String || len(esc.Literal.Text) > 1 {
			return function.Value{}, function.Unsupported("ESCAPE %s", nodeName(e.Escape))
		}
		escape = esc.Literal.Text
	}
	return function.Like(l, e.Op, r, escape), nil
}

// operand is a side of a comparison: a value, or else a row such as (a, b).
type operand struct {
	function.Value
	row []operand
}

func (b *binder) operand(e syntax.Expr, sc *scope) (o operand, err error) {
	tuple, ok := e.(*syntax.Tuple)
	if !ok {
		o.Value, err = b.expr(e, sc)
		return o, err
	}
	o.row = make([]operand, len(tuple.Items))
	for i := 0; i < len(o.row) && err == nil; i++ {
		o.row[i], err = b.operand(tuple.Items[i], sc)
	}
	return o, err
}

// compareOperands compares (a, b) with (c, d) element by element.
func (b *binder) compareOperands(l operand, op syntax.Op, r operand) (function.Value, error) {
	switch {
	case l.row == nil && r.row == nil:
		return b.rules.Compare(l.Value, op, r.Value)
	case l.row == nil || r.row == nil:
		return function.Value{}, operandColumns(1)
	case len(l.row) != len(r.row):
		return function.Value{}, operandColumns(len(l.row))
	case function.Orders(op):
		return function.Value{}, function.Unsupported("the order of row values")
	case op == syntax.NotEqual:
		equal, err := b.compareOperands(l, syntax.Equal, r)
		return b.rules.Not(equal), err
	}
	parts := make([]*expr.Node, len(l.row))
	for i := range parts {
		x, err := b.compareOperands(l.row[i], op, r.row[i])
		if err == nil {
			err = b.budget.Take(x.Node.Size(), "a compared row")
		}
		if err != nil {
			return function.Value{}, err
		}
		parts[i] = x.Node
	}
	return function.Value{Node: expr.AllOf(parts), Type: function.BoolType}, nil
}

// rowIn is IN, or NOT IN, of a row and a list of rows.
func (b *binder) rowIn(left syntax.Expr, list []syntax.Expr, not bool, sc *scope) (function.Value, error) {
	l, err := b.operand(left, sc)
	if err != nil {
		return function.Value{}, err
	}
	parts := make([]function.Value, len(list))
	for i, x := range list {
		if _, ok := x.(*syntax.Tuple); !ok {
			return function.Value{}, operandColumns(len(l.row))
		}
		r, err := b.operand(x, sc)
		if err == nil {
			parts[i], err = b.compareOperands(l, syntax.Equal, r)
		}
		if err != nil {
			return function.Value{}, err
		}
	}
	or := function.AnyOf(function.NodesOf(parts))
	if not {
		return b.rules.Not(function.Value{Node: or, Type: function.BoolType}), nil
	}
	return function.Value{Node: expr.New(*or, expr.SQL("($1)", or.Body())), Type: function.BoolType}, nil
}
