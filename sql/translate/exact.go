package translate

import (
	"math/big"
	"strings"

	"dorisgo/sql/eval"
	"dorisgo/value"
)

// The engine compares two exact numbers in a DECIMAL that has the fraction digits of both, and
// fails for one that does not fit. Doris rounds the fraction instead, and finds numbers equal
// that are not. Here such numbers are compared as integers of 128 bits, exactly.

// comparedNumbers makes two numbers comparable.
func comparedNumbers(l, r expr) (_, _ expr) {
	switch {
	case l.exact() && r.overlong():
		return against(l, r.lit), integerLiteral("0")
	case r.exact() && l.overlong():
		return integerLiteral("0"), against(r, l.lit)
	case !l.exact() || !r.exact() || l.class() != decimal && r.class() != decimal:
		return l, r
	}
	scale := int(max(l.typ.Scale, r.typ.Scale))
	if max(l.wholeDigits(), r.wholeDigits())+scale <= value.MaxDecimalPrecision {
		return l, r
	}
	return scaled(l, scale), scaled(r, scale)
}

// losesDigits reports whether s is a text that would be compared with the exact number n as a
// DOUBLE, in which 1234567890123456789 equals its neighbours.
func losesDigits(s, n expr) bool {
	if s.class() != text || !n.exact() && !n.overlong() {
		return false
	}
	if s.lit == nil {
		return true
	}
	read := numberOf(s.lit)
	return read.lit != nil && !s.lit.hex && (!read.exact() || n.overlong())
}

// numberKey is a text that sorts as the number does that x is or spells.
func numberKey(x expr) expr {
	s := asText(x)
	switch {
	case x.lit != nil:
		s = quote(x.lit.text)
	case x.typ.IsJSON():
		s = expand("CASE $1 WHEN 'true' THEN '1' WHEN 'false' THEN '0' ELSE $2 END", x.sql, unquoted(x).sql)
	}
	return expr{sql: "number_key(" + s + ")", typ: stringType}
}

func (e expr) exact() bool { return e.class() == integer || e.class() == decimal }

// overlong reports whether e is a literal that is a DOUBLE only for its many digits.
func (e expr) overlong() bool {
	return e.class() == float && len(literalText(e)) > value.MaxDecimalPrecision && !strings.ContainsAny(e.lit.text, "eE")
}

// wholeDigits is how many digits an exact number may have before its point.
func (e expr) wholeDigits() int {
	switch {
	case e.lit != nil && e.class() == integer:
		return len(strings.TrimLeft(e.lit.text, "-0"))
	case e.typ.Kind == value.LargeInt:
		return value.MaxDecimalPrecision + 1
	}
	p, s := eval.Digits(e.typ)
	return p - s
}

// unscaled is SQL for the digits of an exact number as an integer.
func unscaled(x expr) string {
	if x.typ.Scale == 0 {
		return "CAST(" + x.sql + " AS HUGEINT)"
	}
	return "CAST(replace(CAST(" + x.sql + " AS VARCHAR), '.', '') AS HUGEINT)"
}

// scaled is x times 10^scale, or else 10^38 with its sign: beyond every DECIMAL.
func scaled(x expr, scale int) expr {
	if int(x.typ.Scale) == scale {
		return expr{sql: unscaled(x), typ: largeType}
	}
	typ := decimalType(value.MaxDecimalPrecision, scale)
	beyond := integerLiteral(value.Pow10(value.MaxDecimalPrecision).String())
	return expr{sql: "COALESCE(" + unscaled(expr{sql: "TRY_CAST(" + x.sql + " AS " + typ.EngineName() + ")", typ: typ}) + ", sign(" + x.sql + ") * " + beyond.sql + ")", typ: largeType}
}

// against is -1, 0 or 1 as x is below a literal of any length, equal to it or above it.
func against(x expr, l *literal) expr {
	digits, minus := strings.CutPrefix(l.text, "-")
	whole, fraction, _ := strings.Cut(digits, ".")
	fraction += strings.Repeat("0", int(x.typ.Scale))
	whole, fraction = strings.TrimLeft(whole+fraction[:x.typ.Scale], "0"), fraction[x.typ.Scale:]
	// 40 digits are beyond 128 bits already.
	n, _ := new(big.Int).SetString("0"+whole[:min(len(whole), 40)], 10)
	sign := 1
	if minus {
		sign = -1
		n.Neg(n)
	}
	near, fits := value.Int128FromBig(n)
	if !fits {
		return expr{sql: "(CASE WHEN " + x.sql + " IS NOT NULL THEN " + itoa(-sign) + " END)", typ: intType}
	}
	if strings.Trim(fraction, "0") == "" {
		sign = 0
	}
	return expr{sql: expand("(CASE WHEN $1 < $2 THEN -1 WHEN $1 > $2 THEN 1 WHEN $1 = $2 THEN $3 END)", unscaled(x), integerLiteral(near.String()).sql, itoa(-sign)), typ: intType}
}
