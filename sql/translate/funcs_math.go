package translate

import (
	"strconv"
	"strings"

	"vitess.io/vitess/go/vt/sqlparser"

	"dorisgo/value"
)

var mathFuncs = map[string]function{
	"abs": {1, 1, func(t *translator, a []expr) (expr, error) {
		n := t.number(a[0])
		if n.class() == integer && n.typ.Kind < value.BigInt {
			return result(bigType, "abs(CAST(", n.sql, " AS BIGINT))")
		}
		return result(n.typ, "abs(", n.sql, ")")
	}},
	"ceil":    {1, 1, whole("ceil")},
	"ceiling": {1, 1, whole("ceil")},
	"floor":   {1, 1, whole("floor")},
	"round":   {1, 2, round},
	"truncate": {2, 2, func(t *translator, a []expr) (expr, error) {
		n := t.number(a[0])
		d, ok := digitsArg(a[1])
		if !ok {
			return expr{}, unsupported("truncate to a computed number of digits")
		}
		if n.class() == integer && d >= 0 || n.class() == decimal && d >= int(n.typ.Scale) {
			return n, nil
		}
		if n.class() == integer || n.class() == decimal {
			return t.cutOff(n, d), nil
		}
		f := "1" + strings.Repeat("0", abs(d))
		x := "CAST(" + n.sql + " AS DOUBLE)"
		if d < 0 {
			return result(doubleType, "(trunc(", x, " / ", f, ") * ", f, ")")
		}
		return result(doubleType, "(trunc(", x, " * ", f, ") / ", f, ")")
	}},
	"mod":     {2, 2, func(t *translator, a []expr) (expr, error) { return t.arithmetic(sqlparser.ModOp, a[0], a[1]), nil }},
	"power":   {2, 2, plain("pow", doubleType, doubleArg)},
	"pow":     {2, 2, plain("pow", doubleType, doubleArg)},
	"exp":     {1, 1, plain("exp", doubleType, doubleArg)},
	"pi":      {0, 0, plain("pi", doubleType, doubleArg)},
	"sin":     {1, 1, plain("sin", doubleType, doubleArg)},
	"cos":     {1, 1, plain("cos", doubleType, doubleArg)},
	"tan":     {1, 1, plain("tan", doubleType, doubleArg)},
	"atan":    overloaded(function{1, 1, plain("atan", doubleType, doubleArg)}, function{2, 2, plain("atan2", doubleType, doubleArg)}),
	"atan2":   {2, 2, plain("atan2", doubleType, doubleArg)},
	"degrees": {1, 1, plain("degrees", doubleType, doubleArg)},
	"radians": {1, 1, plain("radians", doubleType, doubleArg)},
	"sqrt":    {1, 1, inDomain("sqrt", ">= 0")},
	"ln":      {1, 1, inDomain("ln", "> 0")},
	"log2":    {1, 1, inDomain("log2", "> 0")},
	"log10":   {1, 1, inDomain("log10", "> 0")},
	"asin":    {1, 1, inDomain("asin", "BETWEEN -1 AND 1")},
	"acos":    {1, 1, inDomain("acos", "BETWEEN -1 AND 1")},
	"log": {1, 2, func(t *translator, a []expr) (expr, error) {
		if len(a) == 1 {
			return inDomain("ln", "> 0")(t, a)
		}
		b, x := doubleArg(t, a[0]), doubleArg(t, a[1])
		return result(doubleType, "(CASE WHEN ", b, " > 0 AND ", b, " <> 1 AND ", x, " > 0 THEN ln(", x, ") / ln(", b, ") END)")
	}},
	"sign": {1, 1, func(t *translator, a []expr) (expr, error) {
		return result(tinyType, "CAST(sign(", t.number(a[0]).sql, ") AS TINYINT)")
	}},
	// As texts, since 64 bits without a sign are beyond BIGINT.
	"conv":   {3, 3, plain("conv", stringType, textArg)},
	"rand":   {0, 2, random},
	"random": {0, 2, random},

	"e":     formula(doubleType, "exp(1)"),
	"cbrt":  formula(doubleType, "cbrt($1)", aDouble),
	"cot":   {1, 1, inDomain("cot", "<> 0")},
	"sinh":  formula(doubleType, "sinh($1)", aDouble),
	"cosh":  formula(doubleType, "cosh($1)", aDouble),
	"tanh":  formula(doubleType, "tanh($1)", aDouble),
	"asinh": formula(doubleType, "asinh($1)", aDouble),
	"acosh": {1, 1, inDomain("acosh", ">= 1")},
	"atanh": formula(doubleType, "CASE WHEN abs($1) < 1 THEN atanh($1) END", aDouble),
	"isnan": formula(boolType, "isnan($1)", aDouble),
	"isinf": formula(boolType, "isinf($1)", aDouble),
	"fmod":  formula(doubleType, "$1 % nullif($2, 0)", aDouble, aDouble),
	"pmod": {2, 2, func(t *translator, a []expr) (expr, error) {
		rest := t.arithmetic(sqlparser.ModOp, a[0], a[1])
		return t.arithmetic(sqlparser.ModOp, t.arithmetic(sqlparser.PlusOp, rest, a[1]), a[1]), nil
	}},
	"positive": {1, 1, func(t *translator, a []expr) (expr, error) {
		return t.arithmetic(sqlparser.PlusOp, integerLiteral("0"), a[0]), nil
	}},
	"negative": {1, 1, func(t *translator, a []expr) (expr, error) {
		return t.arithmetic(sqlparser.MinusOp, integerLiteral("0"), a[0]), nil
	}},
	"gcd":       formula(bigType, "gcd($1, $2)", anInt, anInt),
	"lcm":       formula(bigType, "lcm($1, $2)", anInt, anInt),
	"factorial": formula(bigType, "CASE WHEN $1 BETWEEN 0 AND 20 THEN factorial(CAST($1 AS INTEGER)) END", anInt),
	"width_bucket": formula(bigType, "CASE WHEN $4 > 0 AND $2 < $3 THEN CASE WHEN $1 < $2 THEN 0 WHEN $1 >= $3 THEN $4 + 1 ELSE floor(($1 - $2) * $4 / ($3 - $2)) + 1 END END",
		aDouble, aDouble, aDouble, anInt),

	"bitand":    formula(bigType, "$1 & $2", anInt, anInt),
	"bitor":     formula(bigType, "$1 | $2", anInt, anInt),
	"bitxor":    formula(bigType, "xor($1, $2)", anInt, anInt),
	"bitnot":    formula(bigType, "~$1", anInt),
	"bit_count": formula(tinyType, "bit_count($1)", anInt),
}

func random(t *translator, a []expr) (expr, error) {
	t.volatile++
	if len(a) == 0 {
		return result(doubleType, "random()")
	}
	if len(a) == 2 {
		return formula(bigType, "CASE WHEN $1 <= $2 THEN least($1 + CAST(floor(random() * (CAST($2 AS HUGEINT) - $1 + 1)) AS HUGEINT), $2) END", anInt, anInt).build(t, a)
	}
	if a[0].lit == nil {
		return expr{}, unsupported("rand with a computed seed")
	}
	return result(doubleType, "seeded_random(", t.bits(a[0]), ")")
}

// cutOff is an exact number without what comes after d digits of its fraction, or
// before that for a d below 0.
func (t *translator) cutOff(n expr, d int) expr {
	p, s := digits(n.typ)
	rest := n
	switch {
	case d > 0:
		rest = t.arithmetic(sqlparser.ModOp, n, decimalLiteral("0."+strings.Repeat("0", d-1)+"1"))
	case -d < p-s:
		rest = t.arithmetic(sqlparser.ModOp, n, integerLiteral("1"+strings.Repeat("0", -d)))
	}
	e := t.arithmetic(sqlparser.MinusOp, n, rest)
	if n.class() == integer {
		return e
	}
	typ := decimalType(p, max(d, 0))
	return expr{sql: asDecimal(e, typ), typ: typ}
}

func abs(n int) int { return max(n, -n) }

// digitsArg is a literal number of digits.
func digitsArg(e expr) (int, bool) {
	if e.lit == nil || e.class() != integer {
		return 0, false
	}
	n, err := strconv.Atoi(e.lit.text)
	return n, err == nil && abs(n) <= value.MaxDecimalPrecision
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
			typ := decimalType(min(int(n.typ.Precision)-int(n.typ.Scale)+1, value.MaxDecimalPrecision), 0)
			if typ.Precision <= 18 {
				typ = bigType
			}
			return result(typ, "CAST(", name, "(", n.sql, ") AS ", sqlType(typ), ")")
		}
		return result(doubleType, name, "(", n.sql, ")")
	}
}

// round goes half away from zero.
func round(t *translator, a []expr) (expr, error) {
	n := t.number(a[0])
	if len(a) == 1 {
		if n.class() == integer {
			return n, nil
		}
		if n.class() == decimal {
			typ := decimalType(int(n.typ.Precision)-int(n.typ.Scale)+1, 0)
			return result(typ, "CAST(round(", n.sql, ") AS ", sqlType(typ), ")")
		}
		return result(n.typ, "round(", n.sql, ")")
	}
	d, ok := digitsArg(a[1])
	if !ok && n.class() == decimal {
		return t.roundEach(n, a[1]), nil
	}
	if !ok {
		return result(doubleType, "round(", doubleArg(t, a[0]), ", CAST(", t.number(a[1]).sql, " AS INTEGER))")
	}
	if n.class() == decimal {
		if d >= int(n.typ.Scale) {
			return n, nil
		}
		typ := decimalType(int(n.typ.Precision)-int(n.typ.Scale)+max(d, 0)+1, max(d, 0))
		return result(typ, "CAST(round(", n.sql, ", ", itoa(d), ") AS ", sqlType(typ), ")")
	}
	if n.class() == integer {
		if d < 0 {
			// DuckDB's round wraps around at the end of the type.
			n.sql = "CAST(round(CAST(" + n.sql + " AS HUGEINT), " + itoa(d) + ") AS " + sqlType(n.typ) + ")"
		}
		return n, nil
	}
	return result(n.typ, "round(", n.sql, ", ", itoa(d), ")")
}

// roundEach rounds a decimal to a number of digits that each row has of its own;
// DuckDB wants a constant.
func (t *translator) roundEach(n, d expr) expr {
	p, scale := digits(n.typ)
	typ := decimalType(p+1, scale)
	ds := t.bits(d)
	var sb strings.Builder
	sb.WriteString("(CASE WHEN " + ds + " >= " + itoa(scale) + " THEN " + asDecimal(n, typ))
	for i := scale - 1; i >= scale-p; i-- {
		sb.WriteString(" WHEN " + ds + " = " + itoa(i) + " THEN CAST(round(" + n.sql + ", " + itoa(i) + ") AS " + sqlType(typ) + ")")
	}
	sb.WriteString(" WHEN " + ds + " IS NOT NULL THEN 0 END)")
	return expr{sql: sb.String(), typ: typ}
}

// inDomain gives NULL where the function has no value; DuckDB fails there.
func inDomain(name, domain string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		x := doubleArg(t, a[0])
		return result(doubleType, "(CASE WHEN ", x, " ", domain, " THEN ", name, "(", x, ") END)")
	}
}
