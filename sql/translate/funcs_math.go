package translate

import (
	"slices"
	"strings"

	"dorisgo/sql/syntax"
	"dorisgo/value"
)

var mathFuncs = map[string]function{
	"abs": {1, 1, func(t *translator, a []expr) (expr, error) {
		n := t.number(a[0])
		if n.null || n.class() == integer && n.typ.Kind < value.BigInt {
			return result(bigType, "abs(CAST(", n.sql, " AS BIGINT))")
		}
		return result(n.typ, "abs(", n.sql, ")")
	}},
	"mod":     {2, 2, func(t *translator, a []expr) (expr, error) { return t.remainder(a[0], a[1]), nil }},
	"power":   {2, 2, plain("pow", doubleType, doubleArg)},
	"pow":     {2, 2, plain("pow", doubleType, doubleArg)},
	"exp":     {1, 1, plain("exp", doubleType, doubleArg)},
	"pi":      {0, 0, plain("pi", doubleType, doubleArg)},
	"sin":     {1, 1, ofAngle("sin($1)")},
	"cos":     {1, 1, ofAngle("cos($1)")},
	"tan":     {1, 1, ofAngle("tan($1)")},
	"atan":    overloaded(function{1, 1, plain("atan", doubleType, doubleArg)}, function{2, 2, plain("atan2", doubleType, doubleArg)}),
	"atan2":   {2, 2, plain("atan2", doubleType, doubleArg)},
	"degrees": {1, 1, plain("degrees", doubleType, doubleArg)},
	"radians": {1, 1, plain("radians", doubleType, doubleArg)},
	"sqrt":    {1, 1, inDomain("sqrt", ">= 0")},
	"ln":      {1, 1, inDomain("ln", "> 0")},
	"log2":    {1, 1, inDomain("log2", "> 0")},
	"log10":   {1, 1, inDomain("log10", "> 0")},
	"asin":    bounded("asin", "<= 1"),
	"acos":    bounded("acos", "<= 1"),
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
	"conv":   formula(stringType, "conv($1, CAST($2 AS VARCHAR), CAST($3 AS VARCHAR))", aText, aCount, aCount),
	"rand":   {0, 2, random},
	"random": {0, 2, random},

	"e":     formula(doubleType, "exp(1)"),
	"cbrt":  formula(doubleType, "CASE WHEN pow(round(cbrt($1)), 3) = $1 THEN round(cbrt($1)) ELSE cbrt($1) END", aDouble), // that of 27 is not exact
	"cot":   {1, 1, ofAngle("CASE WHEN $1 <> 0 THEN cot($1) END")},
	"sinh":  formula(doubleType, "sinh($1)", aDouble),
	"cosh":  formula(doubleType, "cosh($1)", aDouble),
	"tanh":  formula(doubleType, "tanh($1)", aDouble),
	"asinh": formula(doubleType, "asinh($1)", aDouble),
	"acosh": {1, 1, inDomain("acosh", ">= 1")},
	"atanh": bounded("atanh", "< 1"),
	"isnan": formula(boolType, "isnan($1)", aDouble),
	"isinf": formula(boolType, "isinf($1)", aDouble),
	"fmod":  formula(doubleType, "$1 % CASE WHEN $2 <> 0 THEN $2 END", aDouble, aDouble),
	"pmod": orNull(doubleType, function{2, 2, func(t *translator, a []expr) (expr, error) {
		rest, by := t.arithmetic(syntax.Mod, a[0], a[1]), t.number(a[1])
		// The sum of numbers with the same sign could overflow.
		step := by.with(expand("(CASE WHEN ($1 < 0) <> ($2 < 0) THEN $2 ELSE CAST(0 AS $3) END)", rest.sql, by.sql, by.typ.EngineName()))
		return t.arithmetic(syntax.Mod, t.arithmetic(syntax.Add, rest, step), by), nil
	}}),
	"positive": {1, 1, func(t *translator, a []expr) (expr, error) {
		return t.arithmetic(syntax.Add, integerLiteral("0"), a[0]), nil
	}},
	"negative": {1, 1, func(t *translator, a []expr) (expr, error) {
		return t.arithmetic(syntax.Sub, integerLiteral("0"), a[0]), nil
	}},
	"gcd":          formula(bigType, "gcd($1, $2)", theBits, theBits),
	"lcm":          formula(bigType, "lcm($1, $2)", theBits, theBits),
	"factorial":    formula(bigType, "CASE WHEN $1 BETWEEN 0 AND 20 THEN factorial(CAST($1 AS INTEGER)) END", aCount),
	"width_bucket": {4, 4, widthBucket},

	"bitand":       formula(bigType, "$1 & $2", theBits, theBits),
	"bitor":        formula(bigType, "$1 | $2", theBits, theBits),
	"bitxor":       formula(bigType, "xor($1, $2)", theBits, theBits),
	"bitnot":       formula(bigType, "~$1", theBits),
	"bit_test":     {2, syntax.MaxDepth, bitTest},
	"bit_test_all": {2, syntax.MaxDepth, bitTest},
	"bit_count":    formula(tinyType, "bit_count($1)", theBits),
}

// maxBucketDigits leaves room in 128 bits for a difference of such numbers, times a count.
const maxBucketDigits = 28

// widthBucket computes in integers if it can: as DOUBLEs, a value on a border may fall below it.
func widthBucket(t *translator, a []expr) (expr, error) {
	n := []expr{t.number(a[0]), t.number(a[1]), t.number(a[2])}
	scale := int(max(n[0].typ.Scale, n[1].typ.Scale, n[2].typ.Scale))
	number, bucket := aDouble, "least(floor(($1 - $2) * $4 / ($3 - $2)) + 1, $4)"
	if !slices.ContainsFunc(n, func(x expr) bool { return !x.exact() || x.wholeDigits()+scale > maxBucketDigits }) {
		number, bucket = infallible(func(_ *translator, x expr) string { return scaled(x, scale).sql }), "($1 - $2) * $4 // ($3 - $2) + 1"
	}
	return formula(bigType, "CASE WHEN $4 > 0 AND $2 < $3 THEN CASE WHEN $1 < $2 THEN 0 WHEN $1 >= $3 THEN $4 + 1 WHEN $1 < $3 THEN "+bucket+" END END",
		number, number, number, aCount).build(t, append(n, a[3]))
}

func random(t *translator, a []expr) (expr, error) {
	t.volatile++
	if len(a) == 0 {
		return result(doubleType, t.draw("random()"))
	}
	if len(a) == 2 {
		return formula(bigType, "CASE WHEN $1 <= $2 THEN least($1 + CAST(floor("+t.draw("random()")+" * (CAST($2 AS HUGEINT) - $1 + 1)) AS HUGEINT), $2) END", theBits, theBits).build(t, a)
	}
	if a[0].null {
		a[0] = integerLiteral("0")
	}
	if a[0].lit == nil {
		return expr{}, unsupported("rand with a computed seed")
	}
	if t.oneRow { // each batch of rows would start the sequence anew
		return expr{}, unsupported("rand with a seed in an expression of a load")
	}
	return result(doubleType, "seeded_random(", t.bits(a[0]), ")")
}

// bitTest says whether all the bits at some positions are set. One beyond the type is not.
func bitTest(t *translator, a []expr) (expr, error) {
	n := t.number(a[0])
	if n.class() != integer {
		n = expr{sql: t.bits(n), typ: bigType}
	}
	set := make([]string, len(a)-1)
	for i, at := range a[1:] {
		if err := t.take(len(n.sql), "the number of bit_test"); err != nil {
			return expr{}, err
		}
		set[i] = expand("CASE WHEN $2 < 0 OR $2 >= $3 THEN $1 & 0 ELSE (CAST($1 AS HUGEINT) >> $2) & 1 END", n.sql, t.count(at), itoa(8*n.typ.Width()))
	}
	return result(tinyType, "CAST(", strings.Join(set, " & "), " AS TINYINT)")
}

// ofAngle gives NaN for an infinite angle; DuckDB fails there.
func ofAngle(sql string) func(*translator, []expr) (expr, error) {
	return formula(doubleType, "CASE WHEN isinf($1) THEN CAST('nan' AS DOUBLE) ELSE "+sql+" END", aDouble).build
}

// bounded is inDomain for a limit on both sides. NaN, which DuckDB takes for the largest number, stays NaN.
func bounded(name, limit string) function {
	return formula(doubleType, "CASE WHEN abs($1) "+limit+" THEN "+name+"($1) WHEN isnan($1) THEN $1 END", aDouble)
}

// inDomain gives NULL where the function has no value; DuckDB fails there.
func inDomain(name, domain string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		x := doubleArg(t, a[0])
		return result(doubleType, "(CASE WHEN ", x, " ", domain, " THEN ", name, "(", x, ") END)")
	}
}
