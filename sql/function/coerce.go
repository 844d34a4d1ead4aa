package function

import (
	"math/big"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/eval"
	"dorisgo/sql/expr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// TruthOf is x as a condition. That fails for an array or an object in a document, which would never be true.
func (t *Translator) TruthOf(x Value) *expr.Node {
	if x.Type.IsSet() {
		t.refuse(MisusedSet("a condition", x.Type))
	}
	sql := t.booleanOf(x)
	if !x.Type.IsJSON() || x.Null {
		return sql
	}
	failure := t.FailureAbout("a condition must be true or false, not the array or object ", x.Node, ": test one of its members, or use IS NOT NULL or array_match_any")
	return expr.SQL("(CASE WHEN left($1, 1) IN ('[', '{') THEN $2 ELSE $3 END)", x.Node, failure, sql)
}

// booleanOf: a number is true unless it is 0, a string if a BOOLEAN column would take it so.
func (t *Translator) booleanOf(x Value) *expr.Node {
	x = Numbered(x)
	switch c := x.Class(); {
	case c == NullClass:
		return NullOf(BoolType).Node
	case c == NestedClass:
		advice := "test one of its members"
		if x.Type.Kind == value.Array {
			advice = "use array_match_any or array_match_all to test its elements"
		}
		t.refuse(doriserr.New(doriserr.Analysis, "a condition must be true or false, not of type %s: %s", x.Type, advice))
		return x.Node
	case c == TextClass && (x.Literal == nil || !x.Literal.Hex):
		return fromText(x, BoolType).Node
	case c == BooleanClass, c == UnknownClass:
		return x.Node
	}
	return expr.SQL(comparisons[syntax.NotEqual], t.Number(x).Node, 0)
}

// Number is x as a number.
func (t *Translator) Number(x Value) Value {
	x = Numbered(x)
	switch x.Class() {
	case BooleanClass:
		return Typed(tinyType, "CAST($1 AS TINYINT)", x.Node)
	case TimeClass:
		typ := BigType
		if x.Type.Scale > 0 {
			typ = DecimalType(len("8385959")+int(x.Type.Scale), int(x.Type.Scale))
		}
		return Typed(typ, "CAST(replace($1, ':', '') AS $2)", AsText(x), typ)
	case NestedClass:
		t.refuse(RequireScalars("arithmetic", x))
		return NullOf(doubleType)
	case TextClass:
		if x.Literal != nil && x.Literal.String {
			return t.Conversions.read(x, numberOf(x.Literal))
		}
		return t.Conversions.read(x, fromText(x, doubleType))
	case DateClass:
		if x.Type.Kind == value.Date {
			return Typed(BigType, "CAST(strftime($1, '%Y%m%d') AS BIGINT)", x.Node)
		}
		return Typed(BigType, "CAST(strftime($1, '%Y%m%d%H%M%S') AS BIGINT)", t.temporal(x).Node)
	case FloatClass:
		if x.Type.Kind == value.Float {
			return Typed(doubleType, "CAST($1 AS DOUBLE)", x.Node)
		}
	}
	return x
}

// AsText is x as a string, as a client would see it.
func AsText(x Value) *expr.Node {
	switch x.Class() {
	case NullClass:
		return expr.SQL("CAST(NULL AS VARCHAR)")
	case TextClass, NestedClass:
		if x.IsVariant() {
			return expr.SQL("variant_text($1)", x.Node)
		}
		return x.Node
	case TimeClass:
		return timeText(x)
	case BooleanClass:
		return expr.SQL("CAST(CAST($1 AS TINYINT) AS VARCHAR)", x.Node)
	case DecimalClass:
		if x.Type.Precision == x.Type.Scale {
			// DuckDB writes ".5" for a type without integer digits.
			return expr.SQL(`regexp_replace(CAST($1 AS VARCHAR), '^(-?)\.', '\10.')`, x.Node)
		}
	case FloatClass:
		// For clients a whole number has no ".0", and the special values have other names.
		return expr.SQL(`replace(regexp_replace(regexp_replace(CAST($1 AS VARCHAR), '\.0$', ''), '^-?nan', 'NaN'), 'inf', 'Infinity')`, x.Node)
	case DateClass:
		switch {
		case x.isInstant():
			return instantText(x)
		case x.Type.Kind == value.Date:
			// DuckDB's cast writes the year 0 as 1 BC.
			return expr.SQL("strftime($1, $2)", x.Node, expr.Quote("%Y-%m-%d"))
		case x.Type.Scale == 0 && x.DateOnly != nil:
			return expr.SQL("replace($1, CASE WHEN $2 THEN ' 00:00:00' ELSE '' END, '')", AsText(Value{Node: x.Node, Type: x.Type}), x.DateOnly)
		case x.Type.Scale == 0:
			return expr.SQL("strftime($1, $2)", x.Node, expr.Quote("%Y-%m-%d %H:%M:%S"))
		}
		return expr.SQL("left(strftime($1, '%Y-%m-%d %H:%M:%S.%f'), $2)", x.Node, 20+int(x.Type.Scale))
	}
	return expr.SQL("CAST($1 AS VARCHAR)", x.Node)
}

// Coerce makes two values comparable the way MySQL compares them: dates with strings and
// numbers as dates, times with strings as times, numbers with strings as numbers, truth values as
// 0 and 1, a FLOAT with anything else as DOUBLEs. A string beside a truth value is one too, as in Doris.
func (t *Translator) Coerce(l, r Value) (Value, Value, error) {
	cl, cr := l.Class(), r.Class()
	switch {
	case l.Type.IsSet(), r.Type.IsSet():
		return l, r, RequireScalars("a comparison", l, r)
	case IsEnumerated(l.MySQLType) && (cr.Numeric() || cr == BooleanClass), IsEnumerated(r.MySQLType) && (cl.Numeric() || cl == BooleanClass):
		return t.Coerce(Numbered(l), Numbered(r))
	case spelledOtherwise(l, r), spelledOtherwise(r, l):
		l, r = byStoredType(l, r)
		return l, r, nil
	case (l.IsVariant() || r.IsVariant()) && cl != NullClass && cr != NullClass:
		return t.coerceVariant(l, r)
	case (cl == NestedClass || cr == NestedClass) && cl != NullClass && cr != NullClass:
		return t.coerceNested(l, r)
	case cl == TextClass && cr == TextClass && l.Type.IsJSON() != r.Type.IsJSON():
		return besideString(l, r), besideString(r, l), nil
	case l.Type.IsJSON() && r.Type.IsJSON() && cl == cr:
		return Value{Node: SortKey(l), Type: StringType}, Value{Node: SortKey(r), Type: StringType}, nil
	case cl == TimeClass && cr == TextClass:
		r, err := comparedTime(r)
		return l, r, err
	case cl == TextClass && cr == TimeClass:
		l, err := comparedTime(l)
		return l, r, err
	case cl.Numeric() && cr.Numeric() && (l.Type.Kind == value.Float) != (r.Type.Kind == value.Float):
		return t.Number(l), t.Number(r), nil
	case cl.Numeric() && cr.Numeric():
		l, r = comparedNumbers(l, r)
		return l, r, nil
	case l.isInstant() != r.isInstant() && cl != BooleanClass && cr != BooleanClass && cl != NullClass && cr != NullClass:
		return t.coerceInstants(l, r)
	case !l.isInstant() && l.standsForInstant() && r.standsForInstant() && (cl == DateClass || cr == DateClass):
		return t.coerceInstants(l, r)
	case cl == cr, cl == NullClass, cr == NullClass, cl == UnknownClass, cr == UnknownClass:
		return l, r, nil
	case cl == BooleanClass && cr == TextClass, cl == TextClass && cr == BooleanClass:
		return Value{Node: t.booleanOf(l), Type: BoolType}, Value{Node: t.booleanOf(r), Type: BoolType}, nil
	case (cl == DateClass || cr == DateClass) && cl != BooleanClass && cr != BooleanClass:
		var err error
		l, err = t.comparedDate(l)
		if err != nil {
			return l, r, err
		}
		r, err = t.comparedDate(r)
		return l, r, err
	case losesDigits(l, r), losesDigits(r, l):
		return numberKey(l), numberKey(r), nil
	}
	l, r = comparedNumbers(t.Number(l), t.Number(r))
	return l, r, nil
}

// besideString takes the quotes off a JSON string that is compared with a text, unless that is a
// literal which has them too.
func besideString(x, other Value) Value {
	s, constant := constantString(other)
	if !x.Type.IsJSON() || constant && strings.HasPrefix(s, `"`) && value.ValidJSON([]byte(s)) {
		return x
	}
	return Typed(StringType, "variant_text($1)", x.Node)
}

// besidePattern is the text that LIKE or REGEXP looks at. A JSON string has its quotes only for
// a literal that has one too.
func besidePattern(x, pattern Value) *expr.Node {
	if s, _ := constantString(pattern); x.Type == jsonType && !x.Null && !strings.Contains(s, `"`) {
		return expr.SQL("variant_text($1)", x.Node)
	}
	return AsText(x)
}

// Convert casts x to one of the types that common finds.
func Convert(x Value, typ value.Type) *expr.Node {
	switch ClassOf(typ) {
	case TextClass:
		if typ == VariantType {
			return asVariant(x).Node
		}
		return AsText(x)
	case NestedClass:
		return TokenOf(x, typ)
	case DateClass:
		if typ.Kind == value.Date {
			return DateOf(x).Node
		}
		if typ.IsInstant() {
			return x.instant(typ).Node
		}
		return timestampOf(x).Node
	}
	return expr.SQL("CAST($1 AS $2)", x.Node, typ)
}

// The engine compares two exact numbers in a DECIMAL that has the fraction digits of both, and
// fails for one that does not fit. Doris rounds the fraction instead, and finds numbers equal
// that are not. Here such numbers are compared as integers of 128 bits, exactly.

// comparedNumbers makes two numbers comparable.
func comparedNumbers(l, r Value) (_, _ Value) {
	switch {
	case l.Exact() && r.Overlong():
		return against(l, r.Literal), integerLiteral("0")
	case r.Exact() && l.Overlong():
		return integerLiteral("0"), against(r, l.Literal)
	case !l.Exact() || !r.Exact() || l.Class() != DecimalClass && r.Class() != DecimalClass:
		return l, r
	}
	scale := int(max(l.Type.Scale, r.Type.Scale))
	if max(l.wholeDigits(), r.wholeDigits())+scale <= value.MaxDecimalPrecision {
		return l, r
	}
	return scaled(l, scale), scaled(r, scale)
}

// losesDigits reports whether s is a text that would be compared with the exact number n as a
// DOUBLE, in which 1234567890123456789 equals its neighbours.
func losesDigits(s, n Value) bool {
	if s.Class() != TextClass || !n.Exact() && !n.Overlong() {
		return false
	}
	if s.Literal == nil {
		return true
	}
	read := numberOf(s.Literal)
	return read.Literal != nil && !s.Literal.Hex && (!read.Exact() || n.Overlong())
}

// numberKey is a text that sorts as the number does that x is or spells.
func numberKey(x Value) Value {
	s := AsText(x)
	switch {
	case x.Literal != nil:
		s = expr.Datum(x.Literal.Text)
	case x.Type.IsJSON():
		s = expr.SQL("CASE $1 WHEN 'true' THEN '1' WHEN 'false' THEN '0' ELSE $2 END", x.Node, Unquoted(x).Node)
	}
	return Typed(StringType, "number_key($1)", s)
}

// Exact reports whether e is an integer or a DECIMAL.
func (e Value) Exact() bool { return e.Class() == IntegerClass || e.Class() == DecimalClass }

// Overlong reports whether e is a literal that is a DOUBLE only for its many digits.
func (e Value) Overlong() bool {
	return e.Class() == FloatClass && len(LiteralText(e)) > value.MaxDecimalPrecision && !strings.ContainsAny(e.Literal.Text, "eE")
}

// wholeDigits is how many digits an exact number may have before its point.
func (e Value) wholeDigits() int {
	switch {
	case e.Literal != nil && e.Class() == IntegerClass:
		return len(strings.TrimLeft(e.Literal.Text, "-0"))
	case e.Type.Kind == value.LargeInt:
		return value.MaxDecimalPrecision + 1
	}
	p, s := eval.Digits(e.Type)
	return p - s
}

// unscaled is SQL for the digits of an exact number as an integer.
func unscaled(x Value) *expr.Node {
	if x.Type.Scale == 0 {
		return expr.SQL("CAST($1 AS HUGEINT)", x.Node)
	}
	return expr.SQL("CAST(replace(CAST($1 AS VARCHAR), '.', '') AS HUGEINT)", x.Node)
}

// scaled is x times 10^scale, or else 10^38 with its sign: beyond every DECIMAL.
func scaled(x Value, scale int) Value {
	if int(x.Type.Scale) == scale {
		return Value{Node: unscaled(x), Type: largeType}
	}
	typ := DecimalType(value.MaxDecimalPrecision, scale)
	beyond := integerLiteral(value.Pow10(value.MaxDecimalPrecision).String())
	return Typed(largeType, "COALESCE($1, sign($2) * $3)", unscaled(Typed(typ, "TRY_CAST($1 AS $2)", x.Node, typ)), x.Node, beyond.Node)
}

// against is -1, 0 or 1 as x is below a literal of any length, equal to it or above it.
func against(x Value, l *expr.Literal) Value {
	digits, minus := strings.CutPrefix(l.Text, "-")
	whole, fraction, _ := strings.Cut(digits, ".")
	fraction += strings.Repeat("0", int(x.Type.Scale))
	whole, fraction = strings.TrimLeft(whole+fraction[:x.Type.Scale], "0"), fraction[x.Type.Scale:]
	// 40 digits are beyond 128 bits already.
	n, _ := new(big.Int).SetString("0"+whole[:min(len(whole), 40)], 10)
	sign := 1
	if minus {
		sign = -1
		n.Neg(n)
	}
	near, fits := value.Int128FromBig(n)
	if !fits {
		return Typed(IntType, "(CASE WHEN $1 IS NOT NULL THEN $2 END)", x.Node, -sign)
	}
	if strings.Trim(fraction, "0") == "" {
		sign = 0
	}
	return Typed(IntType, "(CASE WHEN $1 < $2 THEN -1 WHEN $1 > $2 THEN 1 WHEN $1 = $2 THEN $3 END)", unscaled(x), integerLiteral(near.String()).Node, -sign)
}
