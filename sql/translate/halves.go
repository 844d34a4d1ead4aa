package translate

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/value"
)

// A quotient of integers is a DOUBLE, which an integer column rounds half to even. In MySQL it is a DECIMAL, so 5 / 2 is stored as 3.

// roundQuotients rounds those columns of a statement that are exactInMySQL and go to integer columns. It does so last,
// so that it changes neither which rows there are nor their order.
func (b *binder) roundQuotients(q *logical.Query) (_ *logical.Query, changed bool) {
	for i, target := range b.env.Targets[:min(len(b.env.Targets), len(q.Items))] {
		if roundsToEven(q.Items[i].Value, target) && exactItem(q, i, map[*expr.Node]bool{}) {
			q, changed = b.finished(q), true
			q.Restate(i, rounded)
		}
	}
	return q, changed
}

func roundsToEven(x function.Value, target value.Kind) bool {
	return x.Class() == function.FloatClass && function.ClassOf(value.Type{Kind: target}) == function.IntegerClass
}

// roundedFor is x as a column of a kind is to get it.
func roundedFor(x function.Value, target value.Kind) function.Value {
	if roundsToEven(x, target) && exactInMySQL(x.Node, map[*expr.Node]bool{}) {
		return rounded(x)
	}
	return x
}

func rounded(x function.Value) function.Value {
	return x.With(expr.SQL("round($1)", x.Node)).Meaning(expr.Node{Kind: expr.Call, Name: "round", Args: []*expr.Node{x.Node}})
}

// keepExact are functions whose result in MySQL is exact if their arguments are.
var keepExact = []string{"avg", "sum", "min", "max", "any_value", "abs", "if", "ifnull", "nvl", "coalesce", "nullif", "greatest", "least"}

// exactInMySQL reports whether a number is computed without floats and texts. seen spares it the nodes that it has passed.
func exactInMySQL(n *expr.Node, seen map[*expr.Node]bool) bool {
	if class := function.ClassOf(n.Type); seen[n] || class != function.FloatClass {
		return class != function.TextClass
	}
	seen[n] = true
	switch ref := n.Ref.(type) {
	case *logical.Column:
		return ref.Query != nil && exactItem(ref.Query, ref.Index, seen)
	case *logical.Query:
		return exactItem(ref, 0, seen)
	}
	inexact := func(arg *expr.Node) bool { return !exactInMySQL(arg, seen) }
	return (n.Kind == expr.Operator || n.Kind == expr.Case || slices.Contains(keepExact, n.Name)) && !slices.ContainsFunc(n.Args, inexact)
}

func exactItem(q *logical.Query, i int, seen map[*expr.Node]bool) bool {
	if q.Arms != nil {
		return exactItem(q.Arms[0], i, seen) && exactItem(q.Arms[1], i, seen)
	}
	return exactInMySQL(q.Items[i].Node, seen)
}
