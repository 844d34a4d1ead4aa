package function

import (
	"cmp"
	"slices"
	"strings"

	"dorisgo/sql/expr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// truthValue is a condition of some operands.
func truthValue(kind expr.Kind, body *expr.Node, args ...*expr.Node) Value {
	return Value{Node: expr.Condition(kind, body, args...), Type: BoolType}
}

// Coerced is the argument of a condition that has converted x to as.
func Coerced(x, as Value) *expr.Node {
	if x.Node.Equal(as.Node) {
		return x.Node
	}
	if as.Literal != nil {
		as.Node = constantNode(as.Type, as.Literal, as.Node)
	}
	return expr.New(expr.Node{Kind: expr.Coerce, Type: as.Type, Args: []*expr.Node{x.Node}}, as.Node)
}

// Not is NOT x.
func (t *Translator) Not(x Value) Value {
	cond := Value{Node: t.TruthOf(x), Type: BoolType}
	return truthValue(expr.Not, expr.SQL("(NOT $1)", cond.Node), Coerced(x, cond))
}

// Unary is an operator with one operand.
func (t *Translator) Unary(op syntax.Op, x Value) Value {
	switch op {
	case syntax.Collate:
		return x
	case syntax.Minus:
		return t.minus(x)
	case syntax.BitNot:
		return Typed(BigType, "(~$1)", t.Bits(x))
	case syntax.Not:
		return t.Not(x)
	case syntax.IsNull, syntax.IsNotNull:
		return Typed(BoolType, "($1 $2)", x.Node, string(op))
	}
	return Typed(BoolType, "($1 $2)", t.TruthOf(x), string(op))
}

// Binary is XOR, REGEXP or arithmetic.
func (t *Translator) Binary(l Value, op syntax.Op, r Value) (Value, error) {
	switch op {
	case syntax.Xor:
		return Typed(BoolType, "($1 <> $2)", t.TruthOf(l), t.TruthOf(r)), nil
	case syntax.Regexp:
		return t.Call("regexp", []Value{l, r})
	case syntax.NotRegexp:
		matches, err := t.Call("regexp", []Value{l, r})
		return Typed(BoolType, "(NOT $1)", matches.Node), err
	}
	return t.calculation(l, op, r)
}

var comparisons = map[syntax.Op]expr.Template{
	syntax.Equal: "($1 = $2)", syntax.Less: "($1 < $2)", syntax.Greater: "($1 > $2)", syntax.LessEqual: "($1 <= $2)",
	syntax.GreaterEqual: "($1 >= $2)", syntax.NotEqual: "($1 <> $2)", syntax.NullSafeEqual: "($1 IS NOT DISTINCT FROM $2)",
}

// Compares reports whether an operator is a comparison.
func Compares(op syntax.Op) bool { return comparisons[op] != "" }

// Orders reports whether a comparison asks which value is the greater one.
func Orders(op syntax.Op) bool {
	return op == syntax.Less || op == syntax.LessEqual || op == syntax.Greater || op == syntax.GreaterEqual
}

// Compare is a comparison of two values.
func (t *Translator) Compare(l Value, op syntax.Op, r Value) (Value, error) {
	l, r = besideYear(l, r), besideYear(r, l)
	a, b := asStored(l, r)
	if Orders(op) {
		if err := RequireScalars(string(op), l, r); err != nil {
			return Value{}, err
		}
		a, b = byStoredType(l, r)
	}
	a, b, err := t.Coerce(a, b)
	if err != nil {
		return Value{}, err
	}
	form := comparisons[op]
	if byOrder, ok := equalityByOrder[op]; ok && (b.Node.IsConstant() && truncated(a) || a.Node.IsConstant() && truncated(b)) {
		form = byOrder
	}
	return Value{Node: comparisonOf(op, expr.SQL(form, a.Node, b.Node), Coerced(l, a), Coerced(r, b)), Type: BoolType}, nil
}

// Recompare gives a comparison whose operands were replaced the form that Compare has for the new ones. It returns other nodes as they are.
func Recompare(n *expr.Node) *expr.Node {
	byOrder, ok := equalityByOrder[syntax.Op(n.Name)]
	if !ok || n.Kind != expr.Compare {
		return n
	}
	for i, x := range n.Args {
		if n.Args[1-i].IsConstant() && truncated(Value{Node: x, Type: x.Type}) {
			return expr.New(*n, byOrder.Fill(n.Args))
		}
	}
	return n
}

// The engine's optimizer makes date_trunc(x) = c false if c is not the start of a period, even where x is NULL.
// It gets the other comparisons right.
var equalityByOrder = map[syntax.Op]expr.Template{syntax.Equal: "($1 >= $2 AND $1 <= $2)", syntax.NotEqual: "($1 < $2 OR $1 > $2)"}

// truncated reports whether the optimizer may reduce x to a call of date_trunc.
func truncated(x Value) (found bool) {
	if x.Type.Kind != value.DateTime || x.Node.Has(expr.Volatile) {
		return false
	}
	x.Node.Walk(func(n *expr.Node) bool {
		found = found || n.Kind == expr.Call && n.Name == "date_trunc"
		return !found && n.Kind != expr.Compare
	})
	return found
}

func comparisonOf(op syntax.Op, body *expr.Node, args ...*expr.Node) *expr.Node {
	return expr.New(expr.Node{Kind: expr.Compare, Type: BoolType, Name: string(op), Args: args}, body)
}

// Equality is the comparison that CASE or USING implies, without parentheses. l may be repeated for many r.
func (t *Translator) Equality(l, r Value) (*expr.Node, error) {
	r = besideYear(r, l)
	a, b, err := t.Coerce(l, r)
	if err != nil {
		return nil, err
	}
	return comparisonOf(syntax.Equal, expr.SQL("$1 = $2", a.Node, b.Node), Coerced(l, a), Coerced(r, b)), t.Budget.Take(l.Node.Size(), "a compared expression")
}

// LongOr is how many operands of an OR the engine gets as they are. Its optimizer's
// time grows with their square, and it cannot be interrupted.
const LongOr = 64

// AnyOf is an OR of conditions. In a long one, the comparisons of an expression with
// literals of one type are an IN. What is still long stands in a COALESCE, which hides
// it from the optimizer's search for what it says of each column.
func AnyOf(conds []*expr.Node) *expr.Node {
	if len(conds) <= LongOr {
		return expr.AnyOf(conds)
	}
	fewer := gather(conds)
	body := expr.AnyOf(fewer).Body()
	if len(fewer) > LongOr {
		body = expr.SQL("COALESCE($1, NULL)", body)
	}
	return expr.Condition(expr.Or, body, conds...)
}

// gather makes one IN of all comparisons that have the left side and the type of the
// right one in common.
func gather(conds []*expr.Node) (out []*expr.Node) {
	type key struct {
		left expr.ID
		typ  value.Type
	}
	places, lists := map[key]int{}, map[key][]*expr.Node{}
	for _, c := range conds {
		if c.Kind != expr.Compare || c.Name != string(syntax.Equal) || c.Args[1].Uncoerced().Kind != expr.Constant {
			out = append(out, c)
			continue
		}
		k := key{c.Args[0].ID(), c.Args[1].Type}
		if lists[k] == nil {
			places[k], out = len(out), append(out, c)
		}
		lists[k] = append(lists[k], c.Args[1])
	}
	for k, i := range places {
		out[i] = expr.SQL("($1 IN ($2))", out[i].Args[0], lists[k])
	}
	return out
}

// In is x IN (list). write makes the engine's IN of each part of the list.
func (t *Translator) In(x Value, list []Value, write func(left *expr.Node, values []*expr.Node) *expr.Node) (Value, error) {
	// With strings among the elements, all are compared as strings.
	asStrings := x.Class() == TextClass && !x.IsVariant() && slices.ContainsFunc(list, func(r Value) bool { return r.Class() == TextClass })
	// Elements of one kind share a left side. The engine would compare all as DOUBLEs if one is.
	type key struct {
		left   expr.ID
		double bool
	}
	type group struct {
		values, args []*expr.Node // both begin with the left side
		packed       packedList
	}
	var groups []*group
	byKey := map[key]*group{}
	for _, element := range list {
		element = besideYear(element, x)
		r := element
		if asStrings && (r.Class() != TextClass || r.IsVariant()) {
			r = Value{Node: AsText(r), Type: StringType}
		}
		l, r, err := t.Coerce(asStored(x, r))
		if err != nil {
			return Value{}, err
		}
		k := key{l.Node.ID(), l.Exact() && r.Class() == FloatClass}
		g := byKey[k]
		if g == nil {
			g = &group{values: []*expr.Node{l.Node}, args: []*expr.Node{Coerced(x, l)}}
			byKey[k], groups = g, append(groups, g)
		}
		g.values, g.args = append(g.values, r.Node), append(g.args, Coerced(element, r))
		if len(list) >= minPacked {
			g.packed.add(l, r)
		}
	}
	bodies, conds := make([]*expr.Node, len(groups)), make([]*expr.Node, len(groups))
	for i, g := range groups {
		if err := t.Budget.Take(g.values[0].Size(), "a compared expression"); err != nil {
			return Value{}, err
		}
		if n := len(g.packed.texts); n >= minPacked && n == len(g.values)-1 {
			bodies[i] = g.packed.contains(g.values[0])
		} else {
			bodies[i] = write(g.values[0], g.values[1:])
		}
		conds[i] = expr.Condition(expr.In, expr.SQL("($1)", bodies[i]), g.args...)
	}
	if len(conds) == 1 {
		return Value{Node: conds[0], Type: BoolType}, nil
	}
	return truthValue(expr.Or, expr.AnyOf(bodies).Body(), conds...), nil
}

// Between is x BETWEEN low AND high.
func (t *Translator) Between(x, low, high Value) (Value, error) {
	low, high = besideYear(low, x), besideYear(high, x)
	l1, from, err1 := t.Coerce(byStoredType(x, low))
	l2, to, err2 := t.Coerce(byStoredType(x, high))
	if err := cmp.Or(RequireScalars("BETWEEN", x, low, high), err1, err2); err != nil {
		return Value{}, err
	}
	body := expr.SQL("($1 >= $2 AND $3 <= $4)", l1.Node, from.Node, l2.Node, to.Node)
	if !l1.Node.Equal(l2.Node) {
		above, _ := t.Compare(x, syntax.GreaterEqual, low) // they have been coerced before
		below, _ := t.Compare(x, syntax.LessEqual, high)
		return truthValue(expr.And, body, above.Node, below.Node), nil
	}
	// The engine joins by a BETWEEN in a nested loop, unless the left side is a column that needs no cast.
	mayJoin := (from.Node.Has(expr.Columns) || to.Node.Has(expr.Columns)) && !l1.Node.Has(expr.Volatile|expr.References)
	// Before 2.0.1 the engine copies the left side of a BETWEEN. Nested ones would double where no limit sees it.
	// And it compares all three as DOUBLEs if one is.
	if !mayJoin && !l1.Node.Has(expr.Betweens) && (!l1.Exact() || from.Exact() == to.Exact()) {
		body = expr.SQL("($1 BETWEEN $2 AND $3)", l1.Node, from.Node, to.Node).With(expr.Betweens)
	}
	return truthValue(expr.Between, body, Coerced(x, l1), Coerced(low, from), Coerced(high, to)), nil
}

// Like is LIKE or ILIKE, perhaps with NOT. DuckDB refuses a pattern that ends with the escape; in MySQL it means itself.
func Like(l Value, op syntax.Op, r Value, escape string) Value {
	pattern := AsText(r)
	switch s, constant := constantString(r); {
	case escape == "", constant && !strings.Contains(s, escape): // the engine searches faster without
		return Typed(BoolType, "($1 $2 $3)", besidePattern(l, r), string(op), pattern)
	case constant && (len(s)-len(strings.TrimRight(s, escape)))%2 == 1:
		pattern = expr.Quote(s + escape)
	case r.Literal == nil && escape == `\`:
		pattern = expr.SQL(`regexp_replace($1, '((?:^|[^\\])(?:\\\\)*\\)$', '\1\\')`, pattern)
	}
	return Typed(BoolType, "($1 $2 $3 ESCAPE $4)", besidePattern(l, r), string(op), pattern, expr.Quote(escape))
}
