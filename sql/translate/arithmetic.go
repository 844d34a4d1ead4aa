package translate

import (
	"strings"

	"vitess.io/vitess/go/vt/sqlparser"

	"dorisgo/value"
)

func (t *translator) unary(e *sqlparser.UnaryExpr, sc *scope) (expr, error) {
	x, err := t.expr(e.Expr, sc)
	if err != nil {
		return expr{}, err
	}
	switch e.Operator {
	case sqlparser.UPlusOp:
		return x, nil
	case sqlparser.UMinusOp:
		if x.lit != nil && x.class().numeric() && x.lit.text[0] != '-' {
			l := &sqlparser.Literal{Type: sqlparser.IntVal, Val: "-" + x.lit.text}
			switch x.class() {
			case decimal:
				return decimalLiteral(l.Val), nil
			case float:
				l.Type = sqlparser.FloatVal
				return t.literal(l)
			}
			return integerLiteral(l.Val), nil
		}
		n := t.number(x)
		if n.class() == integer && n.typ.Kind < value.BigInt {
			n = expr{sql: "CAST(" + n.sql + " AS BIGINT)", typ: bigType}
		}
		return expr{sql: "(-" + n.sql + ")", typ: n.typ}, nil
	case sqlparser.TildaOp:
		return expr{sql: "(~" + t.bits(x) + ")", typ: bigType}, nil
	case sqlparser.BangOp:
		return expr{sql: "(NOT " + t.truthOf(x) + ")", typ: boolType}, nil
	case sqlparser.NStringOp:
		return x, nil
	}
	return expr{}, unsupported("%s", nodeName(e))
}

// bits is x as a BIGINT, without its fraction.
func (t *translator) bits(x expr) string {
	n := t.number(x)
	if c := n.class(); c == decimal || c == float {
		n.sql = "trunc(" + n.sql + ")"
	}
	return "CAST(" + n.sql + " AS BIGINT)"
}

var bitWords = map[sqlparser.BinaryExprOperator]string{
	sqlparser.BitAndOp: "&", sqlparser.BitOrOp: "|", sqlparser.ShiftLeftOp: "<<", sqlparser.ShiftRightOp: ">>",
}

func (t *translator) binary(e *sqlparser.BinaryExpr, sc *scope) (expr, error) {
	l, r, err := t.pair(e.Left, e.Right, sc)
	if err == nil {
		err = scalars("arithmetic", l, r)
	}
	if err != nil {
		return expr{}, err
	}
	if word, ok := bitWords[e.Operator]; ok {
		return expr{sql: "(" + t.bits(l) + " " + word + " " + t.bits(r) + ")", typ: bigType}, nil
	}
	switch e.Operator {
	case sqlparser.BitXorOp:
		return expr{sql: "xor(" + t.bits(l) + ", " + t.bits(r) + ")", typ: bigType}, nil
	case sqlparser.PlusOp, sqlparser.MinusOp, sqlparser.MultOp, sqlparser.ModOp:
		return t.arithmetic(e.Operator, l, r), nil
	case sqlparser.DivOp:
		return t.divide(l, r), nil
	case sqlparser.IntDivOp:
		return t.divideWhole(l, r), nil
	}
	return expr{}, unsupported("%s", nodeName(e))
}

// arithmetic is +, -, * and %: integers as BIGINT at least, so that columns of
// small types do not overflow.
func (t *translator) arithmetic(op sqlparser.BinaryExprOperator, l, r expr) expr {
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
	if op == sqlparser.ModOp {
		r = notZero(r)
	}
	return expr{sql: "(" + l.sql + " " + op.ToString() + " " + r.sql + ")", typ: typ}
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
	if r.lit != nil && strings.Trim(r.lit.text, "0.-") != "" {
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
		return decimalOperation(sqlparser.DivOp, l, r)
	}
	return expr{sql: "(CAST(" + l.sql + " AS DOUBLE) / " + notZero(r).sql + ")", typ: doubleType}
}

// divideWhole is DIV: a fraction of an operand is cut off before.
func (t *translator) divideWhole(l, r expr) expr {
	if l.null || r.null {
		return expr{sql: "CAST(NULL AS BIGINT)", typ: bigType}
	}
	l, r = t.number(l), t.number(r)
	if typ := numberType(l, r); typ.Kind == value.LargeInt {
		return expr{sql: "(CAST(" + l.sql + " AS HUGEINT) // " + notZero(r).sql + ")", typ: typ}
	}
	divisor := expr{sql: t.bits(r)}
	if r.class() == integer {
		divisor.lit = r.lit
	}
	return expr{sql: "(" + t.bits(l) + " // " + notZero(divisor).sql + ")", typ: bigType}
}
