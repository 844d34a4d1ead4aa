package translate

import (
	"strings"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
)

func (b *binder) binary(e *syntax.Binary, sc *scope) function.Value {
	switch e.Op {
	case syntax.In, syntax.NotIn:
		return b.in(e, sc)
	case syntax.Like, syntax.NotLike, syntax.ILike, syntax.NotILike:
		return b.like(e, sc)
	case syntax.MatchAny, syntax.MatchAll, syntax.MatchPhrase, syntax.MatchPhrasePrefix, syntax.MatchRegexp:
		return b.search(e, sc)
	}
	if function.Compares(e.Op) {
		if e.Quantifier != "" {
			return b.quantified(e, sc)
		}
		return b.compareOperands(b.operand(e.Left, sc), e.Op, b.operand(e.Right, sc))
	}
	l, r := b.expr(e.Left, sc), b.expr(e.Right, sc)
	return must(b.rules.Binary(l, e.Op, r))
}

func (b *binder) in(e *syntax.Binary, sc *scope) function.Value {
	if _, ok := e.Right.(*syntax.Subquery); ok {
		return b.withRows(e, string(e.Op), sc)
	}
	list, ok := e.Right.(*syntax.Tuple)
	if !ok {
		panic(unsupported("IN %s", nodeName(e.Right)))
	}
	left := b.operand(e.Left, sc)
	if left.row != nil {
		return b.rowInList(left, list.Items, e.Op == syntax.NotIn, sc)
	}
	x := must(b.rules.In(left.Value, b.exprs(list.Items, sc), sc.InList))
	if e.Op == syntax.In {
		return x
	}
	return b.rules.Not(x)
}

// quantified is a comparison with ANY or ALL rows of a subquery.
func (b *binder) quantified(e *syntax.Binary, sc *scope) function.Value {
	switch {
	case e.Op == syntax.Equal && e.Quantifier == syntax.Any:
		return b.withRows(e, "IN", sc)
	case e.Op == syntax.NotEqual && e.Quantifier == syntax.All:
		return b.withRows(e, "NOT IN", sc)
	case e.Op == syntax.NullSafeEqual:
		panic(unsupported("<=> with ANY or ALL"))
	}
	// The planner also takes twice the time for each such comparison on the left side of another.
	b.quantifiers++
	defer func() { b.quantifiers-- }()
	if b.quantifiers > maxSubqueries {
		panic(subqueriesTooDeep())
	}
	return b.withRows(e, string(e.Op)+" "+string(e.Quantifier), sc)
}

// withRows compares a value or a row with the rows of the subquery on the right, by an
// operator of the engine such as IN or < ALL.
func (b *binder) withRows(e *syntax.Binary, word string, sc *scope) function.Value {
	ls := b.operand(e.Left, sc).values()
	if len(ls) > 1 && word != "IN" && word != "NOT IN" {
		panic(bailout{operandColumns(1)})
	}
	outerUses := sc.uses()
	q := b.subquery(e.Right.(*syntax.Subquery), sc)
	correlated := sc.uses() != outerUses
	if len(q.Items) != len(ls) {
		panic(bailout{operandColumns(len(ls))})
	}
	q.Compared = true
	// The columns are compared as by =. They convert around the subquery, whose DISTINCT and
	// ORDER BY mean the values as they are.
	parts, columns, converted := make([]*expr.Node, len(ls)), make([]*expr.Node, len(ls)), false
	n := expr.Node{Kind: expr.Subquery, Name: word, Ref: q}
	for i, l := range ls {
		if l.Type.IsInstant() {
			q.Restate(i, function.Exactly)
		}
		column := comparedColumn(q, i)
		l, r, err := b.rules.Coerce(l, column)
		check(err)
		if function.Orders(e.Op) {
			check(function.RequireScalars(string(e.Op), l, r))
		}
		n.Args = append(n.Args, function.Coerced(ls[i], l))
		// The subquery keeps the comparison as a whole from being bound.
		l = bindRepeated(e, function.Value{Node: l.Node}, ls[i:i+1], sc)
		parts[i], columns[i], converted = l.Node, r.Node, converted || !r.Node.Equal(column.Node)
	}
	if word == "IN" && !converted { // any NULL in the subquery decides NOT IN
		n.Kind = expr.InQuery
	}
	s, rows := expr.Join(parts, ", "), b.tree.Refer(q)
	if len(parts) > 1 {
		s = expr.SQL("($1)", s)
		filters := word == "IN" && isConjunct(e, sc.filter)
		in := b.rowIn(rowInQuery{left: parts, right: columns, query: rows, correlated: correlated, volatile: q.Volatile, filters: filters}, sc)
		if in != nil {
			return function.Typed(function.BoolType, "($1$2)", strings.TrimSuffix(word, "IN"), in).Meaning(n)
		}
	}
	if converted {
		rows = expr.SQL(`SELECT $1 FROM ($2) AS "__in"`, columns, rows)
	}
	return function.Typed(function.BoolType, "($1 $2 ($3))", s, word, rows).Meaning(n)
}

func (b *binder) between(e *syntax.Between, sc *scope) function.Value {
	a := b.exprs([]syntax.Expr{e.X, e.Low, e.High}, sc)
	x := must(b.rules.Between(a[0], a[1], a[2]))
	if !e.Not {
		return x
	}
	return b.rules.Not(x)
}

// like: the escape is a backslash unless the statement says otherwise.
func (b *binder) like(e *syntax.Binary, sc *scope) function.Value {
	l, r := b.expr(e.Left, sc), b.expr(e.Right, sc)
	escape := `\`
	if e.Escape != nil {
		esc := b.expr(e.Escape, sc)
		if esc.Literal == nil || !esc.Literal.String || len(esc.Literal.Text) > 1 {
			panic(unsupported("ESCAPE %s", nodeName(e.Escape)))
		}
		escape = esc.Literal.Text
	}
	// The engine would also find the other case of the letter, or none.
	if (e.Op == syntax.ILike || e.Op == syntax.NotILike) && strings.ToLower(escape) != strings.ToUpper(escape) {
		panic(unsupported("a letter as the ESCAPE of ILIKE"))
	}
	return function.Like(l, e.Op, r, escape)
}
