package translate

import (
	"cmp"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
	"dorisgo/value"
	"dorisgo/value/sets"
)

// A write fails where a conversion, a function or a division would turn a value into NULL or into a stand-in,
// unless the statement says that NULL is meant: by TRY_CAST, by NULLIF, by ifnull, or in a condition.

// anyColumn is the target of a value in any query of a write. It names no column, since equal expressions must stay equal.
const anyColumn = "a value to store"

// strict reports whether the select lists that are being translated may give values to store.
func (b *binder) strict() bool { return b.env.Strict && !b.inCondition }

// assign notes the nodes of a new value whose NULL may become that value. Functions of sets give the
// empty set in place of NULL, so not even an ifnull around them says that the loss is meant.
func (b *binder) assign(e syntax.Expr, target string) {
	var mark func(e syntax.Expr)
	mark = func(e syntax.Expr) {
		b.assigned[e] = target
		for _, arg := range valueArgs(e) {
			mark(arg)
		}
		for _, arg := range attempts(e) {
			b.attempt(arg, target)
		}
	}
	mark(e)
	syntax.Walk(e, func(n syntax.Node) bool {
		call, ok := n.(*syntax.Call)
		if ok && (sets.Makers[call.Name] != nil || call.Name == "to_bitmap_with_check") {
			mark(call)
		}
		_, isCase := n.(*syntax.Case)
		return ok || isCase
	})
}

// attempt notes the nodes whose value may be stored, although their NULL is meant.
func (b *binder) attempt(e syntax.Expr, target string) {
	b.attempted[e] = target
	for _, arg := range slices.Concat(valueArgs(e), attempts(e)) {
		b.attempt(arg, target)
	}
}

// attempts are the arguments of ifnull and its kin that have a fallback.
func attempts(e syntax.Expr) []syntax.Expr {
	if call, ok := e.(*syntax.Call); ok && len(call.Args) > 0 && slices.Contains([]string{"coalesce", "ifnull", "nvl"}, call.Name) {
		return call.Args[:len(call.Args)-1]
	}
	return nil
}

// target is what the value of a node is stored as, or "". An attempt outside of an aggregate must keep the form of its key of GROUP BY.
func (b *binder) target(e syntax.Expr, sc *scope) string {
	if sc.grouping() && sc.inAggregate == 0 {
		return b.assigned[e]
	}
	return cmp.Or(b.assigned[e], b.attempted[e])
}

// valueArgs are the arguments of a node that pass their NULL on.
func valueArgs(e syntax.Expr) (args []syntax.Expr) {
	switch e := e.(type) {
	case *syntax.Cast:
		if !e.Try {
			return []syntax.Expr{e.X}
		}
	case *syntax.Unary:
		if e.Op == syntax.Minus || e.Op == syntax.BitNot || e.Op == syntax.Not {
			return []syntax.Expr{e.X}
		}
	case *syntax.Between:
		return []syntax.Expr{e.X, e.Low, e.High}
	case *syntax.Binary:
		if list, ok := e.Right.(*syntax.Tuple); ok && (e.Op == syntax.In || e.Op == syntax.NotIn) {
			return append([]syntax.Expr{e.Left}, list.Items...)
		}
		if slices.Contains(calculations, e.Op) || function.Compares(e.Op) && e.Op != syntax.NullSafeEqual && e.Quantifier == "" {
			return []syntax.Expr{e.Left, e.Right}
		}
	case *syntax.Case:
		for _, w := range e.Whens {
			args = append(args, w.Then)
		}
		if e.Else != nil {
			args = append(args, e.Else)
		}
	case *syntax.Call:
		return passedArgs(callee(e))
	}
	return args
}

// passedArgs is valueArgs for a call. The lambda of any other function is a condition or a sort key.
func passedArgs(e *syntax.Call) []syntax.Expr {
	switch {
	case e.Name == "if" && len(e.Args) == 3:
		return e.Args[1:]
	case e.Name == "nullif" && len(e.Args) == 2:
		return e.Args[:1]
	case takesLambda(e):
		body := e.Args[0].(*syntax.Lambda).Body
		if pair, ok := body.(*syntax.Tuple); ok && e.Name == "map_apply" {
			return slices.Concat(e.Args[1:], pair.Items)
		}
		if e.Name == "array_map" || e.Name == "map_apply" {
			return append([]syntax.Expr{body}, e.Args[1:]...)
		}
		return e.Args[1:]
	case attempts(e) != nil:
		return e.Args[len(e.Args)-1:]
	case branches(e) || function.Is(e.Name, function.TestsNull):
		return nil
	}
	return e.Args
}

var calculations = []syntax.Op{
	syntax.Add, syntax.Sub, syntax.Mul, syntax.Div, syntax.IntDiv, syntax.Mod,
	syntax.BitAnd, syntax.BitOr, syntax.BitXor, syntax.ShiftLeft, syntax.ShiftRight,
}

// guarded is x, which node e of a new value has become, in a form that fails where e loses a value.
func (b *binder) guarded(e syntax.Expr, x function.Value, args []translated, sc *scope) function.Value {
	if b.target(e, sc) == "" || x.Type.Kind == value.Invalid || x.Literal != nil {
		return x
	}
	operands := operandsOf(e, args)
	if operands == nil {
		return x
	}
	sql := cmp.Or(x.Digits, x.Node)
	if failures := b.failuresForNull(e, operands); failures != nil {
		sql = expr.SQL("COALESCE($1, CASE WHEN $2 THEN CASE $3 END END)", sql, given(operands), expr.Join(failures, " "))
	}
	if failures := b.failuresForResult(e, x, operands); failures != nil {
		sql = expr.SQL("(CASE $1 ELSE $2 END)", expr.Join(failures, " "), sql)
	}
	return b.checked(x, sql)
}

// operandsOf are the translations of valueArgs, or nil if the node needs no check of its own.
func operandsOf(e syntax.Expr, args []translated) (operands []function.Value) {
	if call, ok := e.(*syntax.Call); ok && call.Over != nil || aggregating(e) || branches(e) || takesLambda(e) {
		return nil
	}
	for _, arg := range valueArgs(e) {
		i := slices.IndexFunc(args, func(a translated) bool { return a.e == arg })
		if i < 0 || args[i].Null {
			return nil
		}
		operands = append(operands, args[i].Value)
	}
	return operands
}

// failuresForNull are the WHEN clauses that fail a node whose result is NULL, although all operands have a value.
func (b *binder) failuresForNull(e syntax.Expr, operands []function.Value) (failures []*expr.Node) {
	if b.assigned[e] == "" {
		return nil
	}
	var lost []*expr.Node
	for _, r := range b.rules.Conversions.Readings {
		lost = append(lost, expr.SQL("$1 AND $2 IS NULL", given([]function.Value{r.From}), r.To.Node))
	}
	if b.onlyLossIsNull(e, operands) {
		lost = []*expr.Node{expr.Raw("TRUE")}
	}
	if divides(e, operands) {
		byZero := expr.Raw("NULL")
		if b.env.Strict {
			byZero = b.rules.Failure(expr.Quote("division by zero in " + b.assigned[e] + ": write NULLIF(divisor, 0) to store NULL"))
		}
		if b.env.Strict || lost != nil {
			failures = append(failures, expr.SQL("WHEN $1 = 0 THEN $2", b.rules.Number(operands[1]).Node, byZero))
		}
	}
	if lost != nil {
		failures = append(failures, expr.SQL("WHEN $1 THEN $2", expr.AnyOf(expr.Unique(lost)), b.failure(e, operands, useTryCast)))
	}
	return failures
}

// failuresForResult are the WHEN clauses that fail a node whose result x stands in for another value.
func (b *binder) failuresForResult(e syntax.Expr, x function.Value, operands []function.Value) (failures []*expr.Node) {
	fail := func(condition, failure *expr.Node) {
		failures = append(failures, expr.SQL("WHEN $1 THEN $2", condition, failure))
	}
	if call, ok := e.(*syntax.Call); ok && call.Name == "to_bitmap" && b.assigned[e] != "" {
		fail(expr.SQL("$1 AND $2", given(operands), function.IsEmptySet(x)),
			b.failure(e, operands, "to_bitmap takes integers from 0 to 18446744073709551615. Correct the value, or use bitmap_hash64"))
	}
	if changed := b.changes(e, operands[0], x); changed != nil && b.assigned[e] != "" {
		fail(expr.SQL("$1 IS NOT NULL", changed), b.failure(e, operands, useTryCast))
	}
	if !b.env.Strict {
		return failures
	}
	for _, condition := range b.rules.Conversions.Substitutes {
		fail(expr.SQL("$1 AND $2", condition, given(operands)), b.failure(e, operands, "it is malformed, or the result is out of range"))
	}
	if x.Class() == function.FloatClass && mayOverflow(e, operands) {
		finite := make([]*expr.Node, len(operands))
		for i, operand := range operands {
			finite[i] = expr.SQL("isfinite($1)", b.rules.Double(operand))
		}
		fail(expr.SQL("NOT isfinite($1) AND $2", x.Node, expr.AllOf(finite)), b.rules.Failure(expr.Quote("DOUBLE value is out of range in "+cmp.Or(b.assigned[e], b.attempted[e]))))
	}
	return failures
}

const useTryCast = "correct the value, or use TRY_CAST to store NULL"

// checked is x as other SQL computes it, which may fail. For a text of bytes, that SQL gives its digits.
func (b *binder) checked(x function.Value, sql *expr.Node) function.Value {
	plain := cmp.Or(x.Digits, x.Node)
	if sql == plain {
		return x
	}
	b.unchecked[sql.ID()] = plain
	if x.Digits != nil {
		x.Digits = expr.New(expr.Node{Kind: expr.Part}, sql)
		x.Node = x.Node.Replace(map[expr.ID]*expr.Node{plain.ID(): x.Digits})
		return x
	}
	out := x.With(sql)
	out.Type = x.Type // even that of a NULL
	return out
}

// withoutChecks is an expression as it is translated where its value is not stored.
func (b *binder) withoutChecks(n *expr.Node) *expr.Node {
	return n.Rewrite(func(m *expr.Node) *expr.Node { return b.withoutChecks(b.unchecked[m.ID()]) })
}

// given is true if all operands have a value. A blank text says NULL, as in a load.
func given(operands []function.Value) *expr.Node {
	tests := []*expr.Node{expr.Raw("TRUE")}
	for _, x := range operands {
		switch {
		case strings.TrimSpace(function.LiteralText(x)) != "":
		case x.Digits != nil:
			tests = append(tests, expr.SQL("$1 <> ''", x.Digits))
		case x.Type.IsJSON():
			tests = append(tests, hasValue(x))
		case x.Class() == function.TextClass:
			tests = append(tests, expr.SQL("trim($1) <> ''", x.Node))
		default:
			tests = append(tests, expr.SQL("$1 IS NOT NULL", x.Node))
		}
	}
	return expr.Join(tests, " AND ")
}

// failure fails the statement for the operands of a node. It does not show those that a view may hide.
func (b *binder) failure(e syntax.Expr, operands []function.Value, advice string) *expr.Node {
	target := cmp.Or(b.assigned[e], b.attempted[e])
	if open := b.views.open; len(open) > 0 {
		return b.rules.Failure(expr.Quote("cannot compute " + target + " in view '" + open[0] + "': " + advice))
	}
	var shown []*expr.Node
	for i, x := range operands {
		if x.Literal == nil || i == 0 {
			shown = append(shown, cmp.Or(x.Digits, function.AsText(x)))
		}
	}
	return b.rules.FailureAbout("cannot compute "+target+" from '", expr.SQL("concat_ws(', ', $1)", shown), "': "+advice)
}

// divides reports whether a node has a divisor that may be 0.
func divides(e syntax.Expr, operands []function.Value) bool {
	if len(operands) != 2 || operands[1].Literal != nil && operands[1].Class() == function.IntegerClass && strings.Trim(operands[1].Literal.Text, "-0") != "" {
		return false
	}
	if call, ok := e.(*syntax.Call); ok {
		return call.Name == "mod" || call.Name == "fmod" || call.Name == "pmod"
	}
	op, ok := e.(*syntax.Binary)
	return ok && (op.Op == syntax.Div || op.Op == syntax.IntDiv || op.Op == syntax.Mod)
}

// onlyLossIsNull reports whether a node can turn operands that have values into NULL, and never means that as an answer.
func (b *binder) onlyLossIsNull(e syntax.Expr, operands []function.Value) bool {
	hasText := slices.ContainsFunc(operands, func(x function.Value) bool { return x.Class() == function.TextClass })
	switch e := e.(type) {
	case *syntax.Cast:
		return e.Type != operands[0].Type && (e.Type.Kind < value.Char || e.Type.Kind > value.String)
	case *syntax.Call:
		// A date has all of its parts and formats, so year(d) and date_trunc(d, 'day') keep the form that shortcuts know.
		varies := slices.ContainsFunc(operands[1:], func(x function.Value) bool { return x.Literal == nil || !x.Literal.String })
		if e.Unit == "" && operands[0].Class() == function.DateClass && !varies {
			return false
		}
		return (e.Unit != "" || function.Is(e.Name, function.Parses)) && (b.env.Strict || hasText)
	case *syntax.Unary:
		return hasText
	}
	return hasText && slices.ContainsFunc(operands, func(x function.Value) bool { return x.Class() != function.TextClass })
}

// mayOverflow reports whether a node whose result is a DOUBLE could make an infinity or a NaN of finite numbers.
func mayOverflow(e syntax.Expr, operands []function.Value) bool {
	if call, ok := e.(*syntax.Call); ok {
		return function.Is(call.Name, function.ParsesNumber)
	}
	_, binary := e.(*syntax.Binary)
	return binary && slices.ContainsFunc(operands, func(x function.Value) bool { return !x.Exact() })
}

// changes is a probe for what a conversion alters without giving NULL: members of a nested value, the
// fraction of a text that becomes an integer, and a number that is too large for a float.
func (b *binder) changes(e syntax.Expr, from, to function.Value) *expr.Node {
	var altered *expr.Node
	switch _, isCast := e.(*syntax.Cast); {
	case !isCast:
		return nil
	case !b.env.Strict:
	case to.Class() == function.IntegerClass && from.Class() == function.TextClass && !from.Type.IsJSON():
		altered = matching([]function.Value{from}, fractionPattern)
	case to.Class() == function.FloatClass && (from.Class() == function.TextClass || from.Class() == function.FloatClass):
		altered = when(expr.SQL("isinf($1) AND $2 NOT ILIKE '%inf%'", to.Node, function.AsText(from)), to.Node)
	}
	return firstOf(altered, lostMembers(from, to))
}

// asNumbers replaces the texts among the arguments of an aggregate function of numbers, which would skip those that are none.
func (b *binder) asNumbers(e *syntax.Call, args []function.Value) {
	for i, x := range args {
		if n := b.rules.Number(x); x.Class() == function.TextClass && !x.Node.Has(expr.Volatile) {
			args[i] = function.Typed(n.Type, "COALESCE($1, CASE WHEN $2 THEN $3 END)", n.Node, given(args[i:i+1]), b.failure(e, args[i:i+1], useTryCast))
		}
	}
}

// failOnOverflow is x, the result of an aggregate function, in a form that fails if finite numbers give an infinity or a NaN.
func (b *binder) failOnOverflow(e *syntax.Call, x function.Value, args []function.Value, over *aggregate.Window) function.Value {
	if len(args) != 1 || args[0].Class() != function.FloatClass || e.Name == "min" || e.Name == "max" {
		return x
	}
	size := function.Typed(args[0].Type, "abs($1)", args[0].Node)
	largest := must((&aggregate.Call{Name: "max", Over: over}).Translate(b.rules, []function.Value{size})) // a NaN is the largest of all
	failure := b.rules.Failure(expr.Quote("DOUBLE value is out of range in " + b.assigned[e]))
	return b.checked(x, expr.SQL("(CASE WHEN NOT isfinite($1) AND isfinite($2) THEN $3 ELSE $1 END)", x.Node, largest.Node, failure))
}

// checkLiteral refuses a number in a new value that would be read as another one.
func (b *binder) checkLiteral(e *syntax.Literal, x function.Value) {
	if !b.env.Strict || b.assigned[e] == "" || x.Class() != function.FloatClass {
		return
	}
	if x.Overlong() || value.CheckLoss([]byte(e.Value), value.Double) != nil {
		panic(refusal(doriserr.OutOfRange, "the number %.64s is out of range: a DECIMAL has up to 38 digits, and a DOUBLE has an exponent of up to 308", e.Value))
	}
}
