package translate

import (
	"strconv"
	"strings"

	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// minus is -x.
func (t *translator) minus(x expr) expr {
	if x.lit != nil && x.class().numeric() {
		return negated(x)
	}
	if x.null {
		return nullOf(doubleType)
	}
	n := t.number(x)
	if n.class() == integer && n.typ.Kind < value.BigInt {
		n = expr{sql: "CAST(" + n.sql + " AS BIGINT)", typ: bigType}
	}
	return expr{sql: "(-" + n.sql + ")", typ: n.typ}
}

// negated is a literal with the other sign. Its type follows from its digits again: those of the
// lowest LARGEINT are too many without the sign.
func negated(x expr) expr {
	digits, minus := strings.CutPrefix(x.lit.text, "-")
	if !minus {
		digits = "-" + digits
	}
	switch {
	case x.class() == float && !x.overlong():
		return expr{sql: "CAST(" + quote(digits) + " AS DOUBLE)", typ: doubleType, lit: &literal{text: digits}}
	case strings.Contains(digits, "."):
		return decimalLiteral(digits)
	}
	return integerLiteral(digits)
}

// count is x as a position or a number of things: a BIGINT without its fraction. One beyond
// an INT is too many for anything, and becomes the INT that is nearest.
func (t *translator) count(x expr) string {
	return "CAST(" + t.nearest(x, intType, "2147483647") + " AS BIGINT)"
}

// long is count for what may take all of a BIGINT.
func (t *translator) long(x expr) string {
	return "CAST(" + t.nearest(x, bigType, "9223372036854775807") + " AS BIGINT)"
}

func (t *translator) nearest(x expr, typ value.Type, most string) string {
	n := t.number(x)
	if x.class() == text && x.lit == nil && typ == bigType {
		n = t.whole(x)
	}
	if n.null || n.class() == integer && n.typ.Kind <= typ.Kind {
		return n.sql
	}
	whole, _ := t.castTo(n, typ) // a number always casts
	return "COALESCE(" + whole.sql + ", CAST(sign(" + n.sql + ") AS INTEGER) * " + most + ")"
}

// whole is number for what loses its fraction. A DOUBLE would lose the last digits of a text too.
func (t *translator) whole(x expr) expr {
	if x.class() == text && x.lit == nil {
		return fromText(x, largeType)
	}
	return t.number(x)
}

// bits is x as a BIGINT, without its fraction.
func (t *translator) bits(x expr) string {
	n := t.whole(x)
	if c := n.class(); c == decimal || c == float {
		n.sql = "trunc(" + n.sql + ")"
	}
	return "CAST(" + n.sql + " AS BIGINT)"
}

// shifts move the 64 bits of $1 by $2 places and fill up with zeros. DuckDB's fail where a bit
// is lost, and keep the sign.
var shifts = map[syntax.Op]string{
	syntax.ShiftLeft:  "(($1 & (9223372036854775807 >> $2)) << $2) + (($1 >> (63 - $2)) & 1) * (-9223372036854775807 - 1)",
	syntax.ShiftRight: "($1 >> $2) & (9223372036854775807 >> ($2 - 1))",
}

// calculation is an operator on two numbers.
func (t *translator) calculation(e *syntax.Binary, sc *scope) (expr, error) {
	l, r, err := t.pair(e.Left, e.Right, sc)
	if err == nil {
		err = scalars("arithmetic", l, r)
	}
	if err != nil {
		return expr{}, err
	}
	if shift, ok := shifts[e.Op]; ok {
		return formula(bigType, "CASE WHEN $2 BETWEEN 1 AND 63 THEN "+shift+" WHEN $2 = 0 THEN $1 WHEN $2 <> 0 THEN $1 & 0 END", theBits, aCount).build(t, []expr{l, r})
	}
	switch e.Op {
	case syntax.BitAnd, syntax.BitOr:
		return expr{sql: "(" + t.bits(l) + " " + string(e.Op) + " " + t.bits(r) + ")", typ: bigType}, nil
	case syntax.BitXor:
		return expr{sql: "xor(" + t.bits(l) + ", " + t.bits(r) + ")", typ: bigType}, nil
	case syntax.Mod:
		return t.remainder(l, r), nil
	case syntax.Add, syntax.Sub, syntax.Mul:
		return t.arithmetic(e.Op, l, r), nil
	case syntax.Div:
		return t.divide(l, r), nil
	case syntax.IntDiv:
		return t.divideWhole(l, r), nil
	}
	return expr{}, unsupported("%s", nodeName(e))
}

// arithmetic is +, -, * and %: integers as BIGINT at least, so that columns of
// small types do not overflow.
func (t *translator) arithmetic(op syntax.Op, l, r expr) expr {
	if l.null || r.null {
		return expr{sql: "CAST(NULL AS DOUBLE)", typ: doubleType}
	}
	l, r = t.number(l), t.number(r)
	typ := numberType(l, r)
	switch (expr{typ: typ}).class() {
	case decimal:
		return decimalOperation(op, l, r)
	case integer:
		if typ.Kind < value.BigInt {
			typ = bigType
			l.sql = "CAST(" + l.sql + " AS BIGINT)"
		}
	}
	if op == syntax.Mod {
		divisor, mayBeLowest := r.lit, l.class() == integer && l.typ.Kind >= value.BigInt && r.class() == integer
		r = notZero(r)
		if mayBeLowest && (divisor == nil || divisor.text == "-1") { // the engine would overflow in the quotient
			r.sql = expand("(CASE $1 WHEN -1 THEN 1 ELSE $1 END)", r.sql)
		}
	}
	return expr{sql: "(" + l.sql + " " + string(op) + " " + r.sql + ")", typ: typ}
}

// remainder is %. That of a long integer in a document is exact: as a DOUBLE it would lose its last digits.
func (t *translator) remainder(l, r expr) expr {
	x := t.arithmetic(syntax.Mod, l, r)
	if l.typ.IsJSON() && r.class() == integer {
		x.sql = expand("(CASE WHEN regexp_full_match($1, '-?[0-9]{16,38}') THEN CAST(CAST($1 AS HUGEINT) % $2 AS DOUBLE) ELSE $3 END)", unquoted(l).sql, notZero(r).sql, x.sql)
	}
	return x
}

// numberType is the type that holds two numbers, Invalid if it is not known.
func numberType(l, r expr) value.Type {
	if l.class() == unknown || r.class() == unknown {
		return value.Type{}
	}
	return wider(l.typ, r.typ)
}

// notZero makes a divisor of 0 NULL: so the quotient is NULL.
func notZero(r expr) expr {
	if f, err := strconv.ParseFloat(literalText(r), 64); err == nil && f != 0 {
		return r
	}
	if strings.Contains(r.sql, "NULLIF(") {
		// The engine copies the argument of NULLIF. Nested ones would double where no limit sees it.
		return expr{sql: "(CASE WHEN " + r.sql + " <> 0 THEN " + r.sql + " END)", typ: r.typ}
	}
	return expr{sql: "NULLIF(" + r.sql + ", 0)", typ: r.typ}
}

// divide is /: integers and floating point give DOUBLE, decimals a decimal.
func (t *translator) divide(l, r expr) expr {
	if l.null || r.null {
		return expr{sql: "CAST(NULL AS DOUBLE)", typ: doubleType}
	}
	l, r = t.number(l), t.number(r)
	if (expr{typ: numberType(l, r)}).class() == decimal {
		return decimalOperation(syntax.Div, l, r)
	}
	return expr{sql: "(CAST(" + l.sql + " AS DOUBLE) / " + notZero(r).sql + ")", typ: doubleType}
}

// divideWhole is DIV: a fraction of an operand is cut off before.
func (t *translator) divideWhole(l, r expr) expr {
	if l.null || r.null {
		return expr{sql: "CAST(NULL AS BIGINT)", typ: bigType}
	}
	typ := numberType(t.number(l), t.number(r))
	if l, r = t.whole(l), t.whole(r); typ.Kind == value.LargeInt {
		return expr{sql: "(CAST(" + l.sql + " AS HUGEINT) // " + notZero(r).sql + ")", typ: typ}
	}
	divisor := expr{sql: t.bits(r)}
	if r.class() == integer {
		divisor.lit = r.lit
	}
	return expr{sql: "(" + t.bits(l) + " // " + notZero(divisor).sql + ")", typ: bigType}
}
