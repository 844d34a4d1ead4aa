package translate

import (
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
)

// orderLimit translates ORDER BY and LIMIT.
func (b *binder) orderLimit(c *syntax.Clauses, sc *scope, q *logical.Query) {
	defer func() { sc.mode = noAlias }()
	selected := selectedSpellings(sc.stmt)
	for _, o := range c.OrderBy {
		sc.mode = aliasFirst
		if selected != nil && selected[spelling(o.Expr)] { // as in SELECT f(time) AS time … ORDER BY f(time)
			sc.mode = noAlias
		}
		e := b.orderExpr(o.Expr, sc, q)
		e.Desc, e.NullsFirst = o.Desc, o.NullsFirst
		q.Order = append(q.Order, e)
	}
	if c.Limit == nil {
		return
	}
	q.Limit = &logical.Limit{Count: b.limitNumber(c.Limit)}
	if c.Offset != nil {
		q.Limit.Offset = b.limitNumber(c.Offset)
	}
}

// selectedSpellings are those of the computed items of a SELECT, if it sorts by anything computed. s may be nil.
func selectedSpellings(s *syntax.Select) map[string]bool {
	if s == nil || !slices.ContainsFunc(s.OrderBy, func(o syntax.Order) bool { return isComputed(o.Expr) }) {
		return nil
	}
	set := map[string]bool{}
	for _, it := range s.Items {
		if isComputed(it.Expr) {
			set[spelling(it.Expr)] = true
		}
	}
	return set
}

func isComputed(e syntax.Expr) bool {
	switch e.(type) {
	case *syntax.Column, *syntax.Literal:
		return false
	}
	return e.Source().Text != ""
}

// spelling is the text of an expression, whatever its blanks, comments, backquotes and case of words.
func spelling(e syntax.Expr) string {
	var words []string
	l := token.Lexer{Src: []byte(e.Source().Text)}
	for k := l.Next(); k.Kind != token.EOF; k = l.Next() {
		word := string(l.Src[k.Pos:k.End])
		if k.Kind == token.Word || k.Kind == token.Quoted {
			word = strings.ToLower(token.Name(l.Src[k.Pos:k.End]))
		}
		words = append(words, word)
	}
	return strings.Join(words, "\x00")
}

// orderExpr is a position wherever the expression is an output column: DISTINCT
// and UNION demand it.
func (b *binder) orderExpr(oe syntax.Expr, sc *scope, q *logical.Query) expr.Order {
	i, ok := position(oe, len(q.Items), "order")
	if ok {
		return orderByItem(q, i)
	}
	if n, isName := oe.(*syntax.Column); isName && q.Arms != nil {
		for i, it := range q.Items {
			if strings.EqualFold(it.Name, n.Name) {
				return orderByItem(q, i)
			}
		}
		panic(refusal(doriserr.UnknownColumn, "Unknown column '%s' in 'order clause'", n.Name))
	}
	if q.Arms != nil {
		panic(unsupported("ORDER BY an expression after UNION"))
	}
	e := b.expr(oe, sc)
	check(function.RequireScalars("ORDER BY", e))
	for i, it := range q.Items {
		if it.Node.Equal(e.Node) {
			return orderByItem(q, i)
		}
	}
	if e.Literal != nil || e.Null {
		return expr.Order{Key: expr.SQL("CAST($1 AS VARCHAR)", e.Node)}
	}
	return expr.Order{Key: function.OrderKey(e)}
}

func (b *binder) limitNumber(e syntax.Expr) int64 {
	if _, param := e.(*syntax.Param); param && b.env.Params {
		return 0
	}
	l, ok := e.(*syntax.Literal)
	// Perl's DBI binds every parameter as a string, and mysql2 every number as a DOUBLE.
	if !ok || l.Kind != syntax.Integer && l.Kind != syntax.String && l.Kind != syntax.Float {
		panic(unsupported("LIMIT %s", nodeName(e)))
	}
	digits := l.Value
	if l.Kind == syntax.Float {
		f, _ := strconv.ParseFloat(digits, 64) // infinite if it is too large
		digits = strconv.FormatFloat(f, 'f', -1, 64)
	}
	n, err := strconv.ParseUint(digits, 10, 64)
	if err != nil {
		panic(refusal(doriserr.Analysis, "LIMIT %s is out of range", l.Value))
	}
	return int64(min(n, logical.MaxLimit))
}

// orderByItem is the key that sorts by an output column.
func orderByItem(q *logical.Query, i int) expr.Order {
	x := q.Items[i].Value
	if function.OrderKey(x).Equal(x.Node) {
		return must(expr.Order{Position: i + 1}, function.RequireScalars("ORDER BY", x))
	}
	q.SortsOutside = q.Arms != nil
	return expr.Order{Key: function.OrderKey(x)}
}
