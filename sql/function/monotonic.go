package function

import (
	"dorisgo/sql/expr"
	"dorisgo/sql/ranges"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// monotonic lets a condition on the function's result give a range of its argument.
func (f entry) monotonic(as *ranges.Func) entry {
	f.inverse = as
	return f
}

var monotonicOperators = map[syntax.Op]*ranges.Func{
	syntax.Add: ranges.Add, syntax.Sub: ranges.Subtract, syntax.Mul: ranges.Multiply, syntax.Div: ranges.Divide, syntax.IntDiv: ranges.DivideWhole,
}

// Monotonic returns the monotonic function that a node calls, or nil.
func Monotonic(n *expr.Node) *ranges.Func {
	switch {
	case n.Kind == expr.Cast:
		return ranges.Cast(n.Args[0].Type, n.Type)
	case n.Kind == expr.Coerce && (n.Type.Kind == value.TinyInt || n.Type.Kind == value.Double || n.Type.Kind == value.DateTime):
		return ranges.Cast(n.Args[0].Type, n.Type) // to other types, it may make a sort key
	case n.Kind == expr.Operator && len(n.Args) == 2:
		return monotonicOperators[syntax.Op(n.Name)]
	case n.Kind == expr.Operator && n.Name == string(syntax.Minus):
		return ranges.Negate
	case n.Kind != expr.Call:
	case n.Unit == "":
		return functions[n.Name].inverse
	case n.Name == "extract":
		return functions[n.Unit].inverse
	case n.Name == "timestampdiff":
		return ranges.Difference(n.Unit, true)
	case n.Name != "array_range":
		return ranges.Shift(n.Unit, n.Name == "date_sub")
	}
	return nil
}
