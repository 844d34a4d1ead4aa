package function

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"dorisgo/sql/eval"
	"dorisgo/sql/expr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// minus is -x.
func (t *Translator) minus(x Value) Value {
	if x.Literal != nil && x.Class().Numeric() {
		return negated(x)
	}
	if x.Null {
		return NullOf(doubleType)
	}
	n := t.Number(x)
	if n.Class() == IntegerClass && n.Type.Kind < value.BigInt {
		n = Typed(BigType, "CAST($1 AS BIGINT)", n.Node)
	}
	return Typed(n.Type, "(-$1)", n.Node)
}

// negated is a literal with the other sign. Its type follows from its digits again: those of the
// lowest LARGEINT are too many without the sign.
func negated(x Value) Value {
	digits, minus := strings.CutPrefix(x.Literal.Text, "-")
	if !minus {
		digits = "-" + digits
	}
	switch {
	case x.Class() == FloatClass && !x.Overlong():
		return Value{Node: expr.SQL("CAST($1 AS DOUBLE)", expr.Datum(digits)), Type: doubleType, Literal: &expr.Literal{Text: digits}}
	case strings.Contains(digits, "."):
		return decimalLiteral(digits)
	}
	return integerLiteral(digits)
}

// count is x as a position or a number of things: a BIGINT without its fraction. One beyond
// an INT is too many for anything, and becomes the INT that is nearest.
func (t *Translator) count(x Value) *expr.Node {
	return expr.SQL("CAST($1 AS BIGINT)", t.nearest(x, IntType, "2147483647"))
}

// long is count for what may take all of a BIGINT.
func (t *Translator) long(x Value) *expr.Node {
	return expr.SQL("CAST($1 AS BIGINT)", t.nearest(x, BigType, "9223372036854775807"))
}

func (t *Translator) nearest(x Value, typ value.Type, most string) *expr.Node {
	n := t.Number(x)
	if x.Class() == TextClass && x.Literal == nil && typ == BigType {
		n = t.whole(x)
	}
	if n.Null || n.Class() == IntegerClass && n.Type.Kind <= typ.Kind {
		return n.Node
	}
	whole, _ := t.Cast(n, typ) // a number always casts
	return expr.SQL("COALESCE($1, CAST(sign($2) AS INTEGER) * $3)", whole.Node, n.Node, most)
}

// whole is number for what loses its fraction. A DOUBLE would lose the last digits of a text too.
func (t *Translator) whole(x Value) Value {
	x = Numbered(x)
	if x.Class() == TextClass && x.Literal == nil {
		return t.Conversions.read(x, fromText(x, largeType))
	}
	return t.Number(x)
}

// Bits is x as a BIGINT, without its fraction.
func (t *Translator) Bits(x Value) *expr.Node { return expr.SQL("CAST($1 AS BIGINT)", t.truncated(x)) }

func (t *Translator) truncated(x Value) *expr.Node {
	n := t.whole(x)
	if c := n.Class(); c == DecimalClass || c == FloatClass {
		return expr.SQL("trunc($1)", n.Node)
	}
	return n.Node
}

// shifts move the 64 bits of $1 by $2 places and fill up with zeros. DuckDB's fail where a bit
// is lost, and keep the sign.
var shifts = map[syntax.Op]expr.Template{
	syntax.ShiftLeft:  "(($1 & (9223372036854775807 >> $2)) << $2) + (($1 >> (63 - $2)) & 1) * (-9223372036854775807 - 1)",
	syntax.ShiftRight: "($1 >> $2) & (9223372036854775807 >> ($2 - 1))",
}

// calculation is an operator on two numbers.
func (t *Translator) calculation(l Value, op syntax.Op, r Value) (Value, error) {
	if err := RequireScalars("arithmetic", l, r); err != nil {
		return Value{}, err
	}
	if shift, ok := shifts[op]; ok {
		return formula(BigType, "CASE WHEN $2 BETWEEN 1 AND 63 THEN "+shift+" WHEN $2 = 0 THEN $1 WHEN $2 <> 0 THEN $1 & 0 END", theBits, aCount).build(t, []Value{l, r})
	}
	switch op {
	case syntax.BitAnd, syntax.BitOr:
		return Typed(BigType, "($1 $2 $3)", t.Bits(l), string(op), t.Bits(r)), nil
	case syntax.BitXor:
		return Typed(BigType, "xor($1, $2)", t.Bits(l), t.Bits(r)), nil
	case syntax.Mod:
		return t.remainder(l, r), nil
	case syntax.Add, syntax.Sub, syntax.Mul:
		return t.arithmetic(op, l, r), nil
	case syntax.Div:
		return t.divide(l, r), nil
	case syntax.IntDiv:
		return t.divideWhole(l, r), nil
	}
	return Value{}, Unsupported("the operator %s", op)
}

// arithmetic is +, -, * and %: integers as BIGINT at least, so that columns of
// small types do not overflow.
func (t *Translator) arithmetic(op syntax.Op, l, r Value) Value {
	if l.Null || r.Null {
		return NullOf(doubleType)
	}
	l, r = t.Number(l), t.Number(r)
	typ := numberType(l, r)
	switch ClassOf(typ) {
	case DecimalClass:
		return t.decimalOperation(op, l, r)
	case IntegerClass:
		if typ.Kind < value.BigInt {
			typ = BigType
			l.Node = expr.SQL("CAST($1 AS BIGINT)", l.Node)
		}
	}
	if op == syntax.Mod {
		divisor, mayBeLowest := r.Literal, l.Class() == IntegerClass && l.Type.Kind >= value.BigInt && r.Class() == IntegerClass
		r = notZero(r)
		if mayBeLowest && (divisor == nil || divisor.Text == "-1") { // the engine would overflow in the quotient
			r.Node = expr.SQL("(CASE $1 WHEN -1 THEN 1 ELSE $1 END)", r.Node)
		}
	}
	return Typed(typ, "($1 $2 $3)", l.Node, string(op), r.Node)
}

// remainder is %. That of a long integer in a document is exact: as a DOUBLE it would lose its last digits.
func (t *Translator) remainder(l, r Value) Value {
	x := t.arithmetic(syntax.Mod, l, r)
	if l.Type.IsJSON() && r.Class() == IntegerClass {
		x.Node = expr.SQL("(CASE WHEN regexp_full_match($1, '-?[0-9]{16,38}') THEN CAST(CAST($1 AS HUGEINT) % $2 AS DOUBLE) ELSE $3 END)", Unquoted(l).Node, notZero(r).Node, x.Node)
	}
	return x
}

// numberType is the type that holds two numbers, Invalid if it is not known.
func numberType(l, r Value) value.Type {
	if l.Class() == UnknownClass || r.Class() == UnknownClass {
		return value.Type{}
	}
	return Wider(l.Type, r.Type)
}

// notZero makes a divisor of 0 NULL: so the quotient is NULL.
func notZero(r Value) Value {
	if f, err := strconv.ParseFloat(LiteralText(r), 64); err == nil && f != 0 {
		return r
	}
	if r.Node.Has(expr.NullIfs) {
		// The engine copies the argument of NULLIF. Nested ones would double where no limit sees it.
		return Typed(r.Type, "(CASE WHEN $1 <> 0 THEN $1 END)", r.Node)
	}
	return Value{Node: expr.SQL("NULLIF($1, 0)", r.Node).With(expr.NullIfs), Type: r.Type}
}

// divide is /: integers and floating point give DOUBLE, decimals a decimal.
func (t *Translator) divide(l, r Value) Value {
	if l.Null || r.Null {
		return NullOf(doubleType)
	}
	l, r = t.Number(l), t.Number(r)
	if ClassOf(numberType(l, r)) == DecimalClass {
		return t.decimalOperation(syntax.Div, l, r)
	}
	return Typed(doubleType, "(CAST($1 AS DOUBLE) / $2)", l.Node, notZero(r).Node)
}

// divideWhole is DIV: a fraction of an operand is cut off before.
func (t *Translator) divideWhole(l, r Value) Value {
	if l.Null || r.Null {
		return NullOf(BigType)
	}
	typ := numberType(t.Number(l), t.Number(r))
	l, r = t.whole(l), t.whole(r)
	if typ.Kind == value.LargeInt {
		return Typed(typ, "(CAST($1 AS HUGEINT) // $2)", l.Node, notZero(r).Node)
	}
	divisor := Value{Node: t.Bits(r)}
	if r.Class() == IntegerClass {
		divisor.Literal = r.Literal
	}
	return Typed(BigType, "($1 // $2)", t.Bits(l), notZero(divisor).Node)
}

// NarrowDigits are those of the engine's DECIMALs of up to 64 bits.
const NarrowDigits = 18

// allWide reports whether all values are declared as DECIMALs of more than 18 digits.
func allWide(es ...Value) bool {
	return !slices.ContainsFunc(es, func(e Value) bool {
		return !e.Null && (!e.Declared || e.Class() != DecimalClass || e.Type.Precision <= NarrowDigits)
	})
}

// decimalOperation is an operator on two DECIMALs, or a DECIMAL and an integer.
// DuckDB's own operators serve where they are exact.
func (t *Translator) decimalOperation(op syntax.Op, l, r Value) Value {
	typ := eval.DecimalResult(op, l.Type, r.Type, allWide(l, r))
	if t.FinerScale > 0 {
		precision := value.MaxDecimalPrecision
		if op == syntax.Div { // a narrower type proves that it cannot overflow, which shortcuts rely on
			precision = min(precision, int(typ.Precision-typ.Scale)+t.FinerScale)
		}
		typ = DecimalType(precision, t.FinerScale)
	}
	pl, _ := eval.Digits(l.Type)
	pr, _ := eval.Digits(r.Type)
	widens := max(pl, pr) <= NarrowDigits && typ.Precision > NarrowDigits
	switch {
	case op == syntax.Div:
		return exactCall("decimal_divide", l, r, typ)
	case op == syntax.Mul && (widens || t.FinerScale > 0 || pl+pr > value.MaxDecimalPrecision):
		// For narrow factors this is faster than the engine's 128-bit multiplication.
		return exactCall("decimal_multiply", l, r, typ)
	case op == syntax.Mod || op != syntax.Mul && typ.Precision == value.MaxDecimalPrecision:
		l.Node, r.Node = asDecimal(l, typ), asDecimal(r, typ)
	}
	if op != syntax.Mod && widens {
		// The engine would keep the result at 18 digits, and fail where it has more.
		_, s := eval.Digits(l.Type)
		return Typed(typ, "CAST($1 $2 $3 AS $4)", asDecimal(l, DecimalType(NarrowDigits+1, s)), string(op), r.Node, typ)
	}
	if op == syntax.Mod {
		// The remainder of a constant 0 would lose its type.
		return Typed(typ, "CAST($1 % $2 AS $3)", l.Node, notZero(r).Node, typ)
	}
	return Typed(typ, "($1 $2 $3)", l.Node, string(op), r.Node)
}

// FinerScale is the scale of a calculation whose type is a DECIMAL while it is an operand, and 0 for other types.
// It leaves room for the digits of a BIGINT, or for all that the type may have.
func FinerScale(typ value.Type) int {
	if typ.Kind != value.Decimal {
		return 0
	}
	scale, room := int(typ.Scale), value.MaxDecimalPrecision-min(int(typ.Precision-typ.Scale), NarrowDigits+1)
	return max(scale, min(scale+eval.FinerDigits, room))
}

// ExactMean is the average of DECIMALs.
func (t *Translator) ExactMean(sum, count Value) Value {
	scale := cmp.Or(t.FinerScale, max(int(sum.Type.Scale), eval.DivisionDigits))
	return exactCall("decimal_divide", sum, count, DecimalType(value.MaxDecimalPrecision, scale))
}

// exactCall calls a function of package duck, which gives a DECIMAL(38, scale).
func exactCall(name string, l, r Value, typ value.Type) Value {
	operand := func(x Value) *expr.Node {
		p, s := eval.Digits(x.Type)
		return asDecimal(x, DecimalType(p, s))
	}
	e := Typed(typ, "$1_$2($3, $4)", name, int(typ.Scale), operand(l), operand(r))
	if typ.Precision < value.MaxDecimalPrecision {
		e.Node = expr.SQL("CAST($1 AS $2)", e.Node, typ)
	}
	return e
}

// isWide reports whether e is a DECIMAL of 128 bits. The engine divides those bit by bit, which takes ten times as long as
// our own functions do. So roundedTo and cutTo drop their digits.
func (e Value) isWide() bool { return e.Class() == DecimalClass && e.Type.Precision > NarrowDigits }

// roundedTo is a DECIMAL with fewer fraction digits, rounded half away from zero.
func roundedTo(x Value, scale int) Value {
	return exactCall("decimal_multiply", x, integerLiteral("1"), DecimalType(x.wholeDigits()+scale+1, scale))
}

// cutTo is a DECIMAL with fewer fraction digits, rounded toward zero.
func cutTo(x Value, scale int) Value {
	return exactCall("decimal_divide", x, integerLiteral("1"), DecimalType(x.wholeDigits()+scale+1, scale))
}

func asDecimal(x Value, typ value.Type) *expr.Node {
	if x.Type == typ {
		return x.Node
	}
	return expr.SQL("CAST($1 AS $2)", x.Node, typ)
}
