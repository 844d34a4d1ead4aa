package translate

import (
	"strconv"

	"dorisgo/value"
)

// rounding is a way to round to a multiple of a unit.
type rounding struct {
	// double rounds the DOUBLE $1 to a whole number.
	double string
	// away says when an exact number, $1, goes to the multiple that is further from zero. $2 is
	// what it has beyond the nearer one, and $3 the unit.
	away string
}

var (
	down       = rounding{"floor($1)", "$2 < 0"}
	up         = rounding{"ceil($1)", "$2 > 0"}
	towardZero = rounding{"trunc($1)", ""}
	halfAway   = rounding{"round($1)", "abs($2) >= $3 - abs($2)"}
	halfEven   = rounding{
		"CASE WHEN abs($1 - trunc($1)) = 0.5 THEN 2 * round($1 / 2) ELSE round($1) END",
		"abs($2) > $3 - abs($2) OR abs($2) = $3 - abs($2) AND (abs($1 - $2) - $3) % $4 = 0",
	}
)

var roundFuncs = map[string]function{
	"ceil":          overloaded(function{1, 1, whole("ceil")}, function{2, 2, up.call}),
	"ceiling":       overloaded(function{1, 1, whole("ceil")}, function{2, 2, up.call}),
	"floor":         overloaded(function{1, 1, whole("floor")}, function{2, 2, down.call}),
	"truncate":      {1, 2, towardZero.call},
	"round":         {1, 2, round},
	"round_bankers": {1, 2, halfEven.call},
}

// digitsArg is a literal number of digits.
func digitsArg(e expr) (int, bool) {
	if e.lit == nil || e.class() != integer {
		return 0, false
	}
	n, err := strconv.Atoi(e.lit.text)
	return n, err == nil && n >= -value.MaxDecimalPrecision && n <= value.MaxDecimalPrecision
}

// whole is ceil or floor: integers as they are, decimals as a BIGINT if that
// holds them.
func whole(name string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		n := t.number(a[0])
		switch n.class() {
		case integer:
			return n, nil
		case decimal:
			typ := decimalType(n.wholeDigits()+1, 0)
			if typ.Precision <= narrowDigits {
				typ = bigType
			}
			return result(typ, "CAST(", name, "(", n.sql, ") AS ", typ.EngineName(), ")")
		}
		return result(doubleType, name, "(", doubleArg(t, n), ")")
	}
}

// round leaves the usual calls to the engine's own function, which is faster.
func round(t *translator, a []expr) (expr, error) {
	n := t.number(a[0])
	d, constant := 0, true
	if len(a) == 2 {
		d, constant = digitsArg(a[1])
	}
	switch {
	case constant && n.class() == decimal && d >= 0 && d < int(n.typ.Scale):
		typ := decimalType(n.wholeDigits()+d+1, d)
		return result(typ, "CAST(round(", n.sql, ", ", itoa(d), ") AS ", typ.EngineName(), ")")
	case constant && n.class() == float:
		return result(doubleType, "round(", n.sql, ", ", itoa(d), ")")
	}
	return halfAway.call(t, a)
}

// call rounds a number to some digits of its fraction, or before its point if they are negative.
// A DECIMAL keeps its scale if the digits are computed.
func (r rounding) call(t *translator, a []expr) (expr, error) {
	n, places := t.number(a[0]), integerLiteral("0")
	if len(a) == 2 {
		places = t.number(a[1])
	}
	if !n.exact() {
		return result(doubleType, r.ofDouble(doubleArg(t, n), t.count(places)))
	}
	scale := int(n.typ.Scale)
	typ, work := wider(n.typ, bigType), largeType
	d, constant := digitsArg(places)
	switch {
	case constant && d >= scale:
		return n, nil
	case n.class() == decimal && constant:
		typ, work = decimalType(max(n.wholeDigits(), -d)+max(d, 0)+1, max(d, 0)), decimalType(value.MaxDecimalPrecision, scale)
	case n.class() == decimal:
		typ = decimalType(value.MaxDecimalPrecision, scale)
		work = typ
	}
	// A unit that no type holds is NULL: all of the number is beyond its multiple 0.
	multiple := func(factor string) string {
		at := "least(greatest(" + t.count(places) + ", -99), " + itoa(scale) + ")"
		return expand("TRY_CAST(CASE WHEN $1 > 0 THEN '0.' || repeat('0', $1 - 1) || '$2' ELSE '$2' || repeat('0', -$1) END AS $3)", at, factor, work.EngineName())
	}
	x, unit := asDecimal(n, work), multiple("1")
	rest := "COALESCE(" + x + " % " + unit + ", " + x + ")"
	sql := x + " - " + rest
	if r.away != "" {
		sql += expand(" + CASE WHEN NOT COALESCE("+r.away+", FALSE) THEN 0 WHEN $1 < 0 THEN -$3 ELSE $3 END", x, rest, unit, multiple("2"))
	}
	return strict(expr{sql: "CAST(" + sql + " AS " + typ.EngineName() + ")", typ: typ}, places), nil
}

// ofDouble leaves a number alone that has no digits at so many places, such as 19.99, which times 100 is below 1999.
func (r rounding) ofDouble(x, places string) string {
	factor := "pow(10, least(abs(" + places + "), 308))"
	return expand("(CASE WHEN $2 < 0 THEN ("+expand(r.double, "($1 / $3)")+") * $3 WHEN round($1 * $3) / $3 = $1 THEN $1 WHEN abs($1 * $3) < 9e15 THEN ("+expand(r.double, "($1 * $3)")+
		") / $3 WHEN $2 >= 0 THEN $1 END)", x, places, factor)
}
