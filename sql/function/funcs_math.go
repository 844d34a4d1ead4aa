package function

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/ranges"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// sphereDistance is the haversine formula for two longitudes and latitudes, in meters on Doris' Earth.
const sphereDistance = "CASE WHEN abs($1) <= 180 AND abs($2) <= 90 AND abs($3) <= 180 AND abs($4) <= 90 THEN 6371010 * (2 * asin(sqrt(least(1, " +
	"pow(sin((radians($4) - radians($2)) / 2), 2) + pow(sin((radians($3) - radians($1)) / 2), 2) * cos(radians($2)) * cos(radians($4)))))) END"

var mathFuncs = map[string]entry{
	"st_distance_sphere": formula(doubleType, sphereDistance, aDouble, aDouble, aDouble, aDouble),

	"abs": takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		n := t.Number(a[0])
		if n.Null || n.Class() == IntegerClass && n.Type.Kind < value.BigInt {
			return Typed(BigType, "abs(CAST($1 AS BIGINT))", n.Node), nil
		}
		return Typed(n.Type, "abs($1)", n.Node), nil
	}),
	"mod":     takes(2, 2, func(t *Translator, a []Value) (Value, error) { return t.remainder(a[0], a[1]), nil }),
	"power":   bare(doubleType, "pow($1, $2)", aDouble, aDouble),
	"pow":     bare(doubleType, "pow($1, $2)", aDouble, aDouble),
	"exp":     bare(doubleType, "exp($1)", aDouble),
	"pi":      bare(doubleType, "pi()"),
	"sin":     ofAngle("sin($1)"),
	"cos":     ofAngle("cos($1)"),
	"tan":     ofAngle("tan($1)"),
	"atan":    overloaded(bare(doubleType, "atan($1)", aDouble), bare(doubleType, "atan2($1, $2)", aDouble, aDouble)),
	"atan2":   bare(doubleType, "atan2($1, $2)", aDouble, aDouble),
	"degrees": bare(doubleType, "degrees($1)", aDouble),
	"radians": bare(doubleType, "radians($1)", aDouble),
	"sqrt":    inDomain("sqrt", ">= 0"),
	"ln":      inDomain("ln", "> 0"),
	"log2":    inDomain("log2", "> 0"),
	"log10":   inDomain("log10", "> 0"),
	"asin":    bounded("asin", "<= 1"),
	"acos":    bounded("acos", "<= 1"),
	"log":     overloaded(inDomain("ln", "> 0"), bare(doubleType, "(CASE WHEN $1 > 0 AND $1 <> 1 AND $2 > 0 THEN ln($2) / ln($1) END)", aDouble, aDouble)),
	"sign": takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		return Typed(tinyType, "CAST(sign($1) AS TINYINT)", t.Number(a[0]).Node), nil
	}),
	"rand":   takes(0, 2, random),
	"random": takes(0, 2, random),

	"e":     formula(doubleType, "exp(1)"),
	"cbrt":  formula(doubleType, "CASE WHEN pow(round(cbrt($1)), 3) = $1 THEN round(cbrt($1)) ELSE cbrt($1) END", aDouble), // that of 27 is not exact
	"cot":   ofAngle("CASE WHEN $1 <> 0 THEN cot($1) END"),
	"sinh":  formula(doubleType, "sinh($1)", aDouble),
	"cosh":  formula(doubleType, "cosh($1)", aDouble),
	"tanh":  formula(doubleType, "tanh($1)", aDouble),
	"asinh": formula(doubleType, "asinh($1)", aDouble),
	"acosh": inDomain("acosh", ">= 1"),
	"atanh": bounded("atanh", "< 1"),
	"isnan": formula(BoolType, "isnan($1)", aDouble),
	"isinf": formula(BoolType, "isinf($1)", aDouble),
	"fmod":  formula(doubleType, "$1 % CASE WHEN $2 <> 0 THEN $2 END", aDouble, aDouble),
	"pmod": orNull(doubleType, takes(2, 2, func(t *Translator, a []Value) (Value, error) {
		rest, by := t.arithmetic(syntax.Mod, a[0], a[1]), t.Number(a[1])
		// The sum of numbers with the same sign could overflow.
		step := by.With(expr.SQL("(CASE WHEN ($1 < 0) <> ($2 < 0) THEN $2 ELSE CAST(0 AS $3) END)", rest.Node, by.Node, by.Type))
		return t.arithmetic(syntax.Mod, t.arithmetic(syntax.Add, rest, step), by), nil
	})),
	"positive": takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		return t.arithmetic(syntax.Add, integerLiteral("0"), a[0]), nil
	}),
	"negative": takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		return t.arithmetic(syntax.Sub, integerLiteral("0"), a[0]), nil
	}),
	"gcd":          formula(BigType, "gcd($1, $2)", theBits, theBits),
	"lcm":          formula(BigType, "lcm($1, $2)", theBits, theBits),
	"factorial":    formula(BigType, "CASE WHEN $1 BETWEEN 0 AND 20 THEN factorial(CAST($1 AS INTEGER)) END", aCount),
	"width_bucket": takes(4, 4, widthBucket),

	"bitand":       formula(BigType, "$1 & $2", theBits, theBits),
	"bitor":        formula(BigType, "$1 | $2", theBits, theBits),
	"bitxor":       formula(BigType, "xor($1, $2)", theBits, theBits),
	"bitnot":       formula(BigType, "~$1", theBits),
	"bit_test":     takes(2, syntax.MaxDepth, bitTest),
	"bit_test_all": takes(2, syntax.MaxDepth, bitTest),
	"bit_count":    formula(tinyType, "bit_count($1)", theBits),
}

// maxBucketDigits leaves room in 128 bits for a difference of such numbers, times a count.
const maxBucketDigits = 28

// widthBucket computes in integers if it can: as DOUBLEs, a value on a border may fall below it.
func widthBucket(t *Translator, a []Value) (Value, error) {
	n := []Value{t.Number(a[0]), t.Number(a[1]), t.Number(a[2])}
	scale := int(max(n[0].Type.Scale, n[1].Type.Scale, n[2].Type.Scale))
	number, bucket := aDouble, expr.Template("least(floor(($1 - $2) * $4 / ($3 - $2)) + 1, $4)")
	if !slices.ContainsFunc(n, func(x Value) bool { return !x.Exact() || x.wholeDigits()+scale > maxBucketDigits }) {
		number, bucket = func(_ *Translator, x Value) *expr.Node { return scaled(x, scale).Node }, "($1 - $2) * $4 // ($3 - $2) + 1"
	}
	return formula(BigType, "CASE WHEN $4 > 0 AND $2 < $3 THEN CASE WHEN $1 < $2 THEN 0 WHEN $1 >= $3 THEN $4 + 1 WHEN $1 < $3 THEN "+bucket+" END END",
		number, number, number, aCount).build(t, append(n, a[3]))
}

func random(t *Translator, a []Value) (Value, error) {
	t.Volatile++
	if len(a) == 0 {
		return Value{Node: t.draw(expr.SQL("random()")), Type: doubleType}, nil
	}
	if len(a) == 2 {
		return Typed(BigType, "CAST(CASE WHEN $1 <= $2 THEN least($1 + CAST(floor($3 * (CAST($2 AS HUGEINT) - $1 + 1)) AS HUGEINT), $2) END AS BIGINT)",
			t.Bits(a[0]), t.Bits(a[1]), t.draw(expr.SQL("random()"))), nil
	}
	if a[0].Null {
		a[0] = integerLiteral("0")
	}
	if a[0].Literal == nil {
		return Value{}, Unsupported("rand with a computed seed")
	}
	if t.OneRow { // each batch of rows would start the sequence anew
		return Value{}, Unsupported("rand with a seed in an expression of a load")
	}
	return Typed(doubleType, "seeded_random($1)", t.Bits(a[0])), nil
}

// bitTest says whether all the bits at some positions are set. One beyond the type is not.
func bitTest(t *Translator, a []Value) (Value, error) {
	n := t.Number(a[0])
	if n.Class() != IntegerClass {
		n = Value{Node: t.Bits(n), Type: BigType}
	}
	set := make([]*expr.Node, len(a)-1)
	for i, at := range a[1:] {
		if err := t.Budget.Take(n.Node.Size(), "the number of bit_test"); err != nil {
			return Value{}, err
		}
		set[i] = expr.SQL("CASE WHEN $2 < 0 OR $2 >= $3 THEN $1 & 0 ELSE (CAST($1 AS HUGEINT) >> $2) & 1 END", n.Node, t.count(at), 8*n.Type.Width())
	}
	return Typed(tinyType, "CAST($1 AS TINYINT)", expr.Join(set, " & ")), nil
}

// ofAngle gives NaN for an infinite angle; DuckDB fails there.
func ofAngle(sql expr.Template) entry {
	return formula(doubleType, "CASE WHEN isinf($1) THEN CAST('nan' AS DOUBLE) ELSE "+sql+" END", aDouble)
}

// bounded is inDomain for a limit on both sides. NaN, which DuckDB takes for the largest number, stays NaN.
func bounded(name, limit expr.Template) entry {
	return formula(doubleType, "CASE WHEN abs($1) "+limit+" THEN "+name+"($1) WHEN isnan($1) THEN $1 END", aDouble)
}

// inDomain gives NULL where the function has no value; DuckDB fails there.
func inDomain(name, domain expr.Template) entry {
	return bare(doubleType, "(CASE WHEN $1 "+domain+" THEN "+name+"($1) END)", aDouble)
}

// rounding is a way to round to a multiple of a unit.
type rounding struct {
	// double rounds the DOUBLE $1 to a whole number.
	double expr.Template
	// away says when an exact number, $1, goes to the multiple that is further from zero. $2 is
	// what it has beyond the nearer one, and $3 the unit.
	away expr.Template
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

var (
	ceil  = whole("ceil", "$2 + CAST($1 > $2 AS TINYINT)")
	floor = whole("floor", "$2 - CAST($1 < $2 AS TINYINT)")
)

var roundFuncs = map[string]entry{
	"ceil":          overloaded(takes(1, 1, ceil), takes(2, 2, up.call)).monotonic(ranges.Round),
	"ceiling":       overloaded(takes(1, 1, ceil), takes(2, 2, up.call)).monotonic(ranges.Round),
	"floor":         overloaded(takes(1, 1, floor), takes(2, 2, down.call)).monotonic(ranges.Round),
	"truncate":      takes(1, 2, towardZero.call),
	"round":         takes(1, 2, round).monotonic(ranges.Round),
	"round_bankers": takes(1, 2, halfEven.call),
}

// digitsArg is a literal number of digits.
func digitsArg(e Value) (int, bool) {
	n, ok := literalInt(e)
	return n, ok && n >= -value.MaxDecimalPrecision && n <= value.MaxDecimalPrecision
}

// whole is ceil or floor: integers as they are, decimals as a BIGINT if that
// holds them. ofCut computes it from the number $1 and its whole part $2.
func whole(name string, ofCut expr.Template) rule {
	return func(t *Translator, a []Value) (Value, error) {
		n := t.Number(a[0])
		switch n.Class() {
		case IntegerClass:
			return n, nil
		case DecimalClass:
			typ := DecimalType(n.wholeDigits()+1, 0)
			if typ.Precision <= NarrowDigits {
				typ = BigType
			}
			if n.isWide() && n.Type.Scale > 0 && n.Type.Precision < value.MaxDecimalPrecision { // the comparison needs one more digit
				return Typed(typ, "CAST("+ofCut+" AS $3)", n.Node, cutTo(n, 0).Node, typ), nil
			}
			return Typed(typ, "CAST($1($2) AS $3)", name, n.Node, typ), nil
		}
		return Typed(doubleType, "$1($2)", name, aDouble(t, n)), nil
	}
}

// round leaves the usual calls to the engine's own function, which is faster.
func round(t *Translator, a []Value) (Value, error) {
	n := t.Number(a[0])
	d, constant := 0, true
	if len(a) == 2 {
		d, constant = digitsArg(a[1])
	}
	switch {
	case constant && n.Class() == DecimalClass && d >= 0 && d < int(n.Type.Scale):
		if n.isWide() {
			return roundedTo(n, d), nil
		}
		typ := DecimalType(n.wholeDigits()+d+1, d)
		return Typed(typ, "CAST(round($1, $2) AS $3)", n.Node, d, typ), nil
	case constant && n.Class() == FloatClass:
		return Typed(doubleType, "round($1, $2)", n.Node, d), nil
	}
	return halfAway.call(t, a)
}

// call rounds a number to some digits of its fraction, or before its point if they are negative.
// A DECIMAL keeps its scale if the digits are computed.
func (r rounding) call(t *Translator, a []Value) (Value, error) {
	n, places := t.Number(a[0]), integerLiteral("0")
	if len(a) == 2 {
		places = t.Number(a[1])
	}
	if !n.Exact() {
		return Value{Node: r.ofDouble(aDouble(t, n), t.count(places)), Type: doubleType}, nil
	}
	scale := int(n.Type.Scale)
	typ, work := Wider(n.Type, BigType), largeType
	d, constant := digitsArg(places)
	switch {
	case constant && d >= scale:
		return n, nil
	case constant && d >= 0 && r == towardZero:
		return cutTo(n, d), nil
	case n.Class() == DecimalClass && constant:
		typ, work = DecimalType(max(n.wholeDigits(), -d)+max(d, 0)+1, max(d, 0)), DecimalType(value.MaxDecimalPrecision, scale)
	case n.Class() == DecimalClass:
		typ = DecimalType(value.MaxDecimalPrecision, scale)
		work = typ
	}
	// A unit that no type holds is NULL: all of the number is beyond its multiple 0.
	multiple := func(factor string) *expr.Node {
		at := expr.SQL("least(greatest($1, -99), $2)", t.count(places), scale)
		return expr.SQL("TRY_CAST(CASE WHEN $1 > 0 THEN '0.' || repeat('0', $1 - 1) || '$2' ELSE '$2' || repeat('0', -$1) END AS $3)", at, factor, work)
	}
	x, unit := asDecimal(n, work), multiple("1")
	rest := expr.SQL("COALESCE($1 % $2, $1)", x, unit)
	sql := expr.SQL("$1 - $2", x, rest)
	if r.away != "" {
		sql = expr.SQL("$1 - $2 + CASE WHEN NOT COALESCE("+r.away+", FALSE) THEN 0 WHEN $1 < 0 THEN -$3 ELSE $3 END", x, rest, unit, multiple("2"))
	}
	return strict(Typed(typ, "CAST($1 AS $2)", sql, typ), places), nil
}

// ofDouble leaves a number alone that has no digits at so many places, such as 19.99, which times 100 is below 1999.
func (r rounding) ofDouble(x, places *expr.Node) *expr.Node {
	factor := expr.SQL("pow(10, least(abs($1), 308))", places)
	return expr.SQL("(CASE WHEN $2 < 0 THEN ("+expand(r.double, "($1 / $3)")+") * $3 WHEN round($1 * $3) / $3 = $1 THEN $1 WHEN abs($1 * $3) < 9e15 THEN ("+expand(r.double, "($1 * $3)")+
		") / $3 WHEN $2 >= 0 THEN $1 END)", x, places, factor)
}
