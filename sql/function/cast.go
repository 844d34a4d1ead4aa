package function

import (
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"dorisgo/sql/expr"
	"dorisgo/value"
)

// roomForCharacters widens a type whose length a cast has taken for characters. That of a type counts bytes.
func roomForCharacters(typ value.Type) value.Type {
	if typ.Length > value.MaxVarCharLength/utf8.UTFMax {
		return value.Type{Kind: value.VarChar} // of any length
	}
	return value.Type{Kind: value.VarChar, Length: typ.Length * utf8.UTFMax}
}

// Cast follows Doris: what cannot be converted is NULL, fractions are cut
// off when a number becomes an integer.
func (t *Translator) Cast(x Value, typ value.Type) (Value, error) {
	if x.Null {
		return NullOf(typ), nil
	}
	t.Conversions.note(x, typ)
	x.Zone = t.Now.Location()
	switch target := ClassOf(typ); {
	case typ.Kind == value.JSON:
		return AsJSON(x), nil
	case typ == VariantType:
		return asVariant(x), nil
	case target == TextClass:
		s := AsText(x)
		if typ.Kind == value.Char || typ.Kind == value.VarChar {
			s = expr.SQL("left($1, $2)", s, int(typ.Length))
			typ = roomForCharacters(typ)
		}
		if x.Class() == NestedClass || x.Type.ShowsOffset() {
			return Value{Node: s, Type: typ}, nil
		}
		return t.localized(Value{Node: s, Type: typ}, Known(x)), nil
	case target == NestedClass:
		return t.castNested(x, typ)
	case x.Class() == NestedClass:
		return Value{}, cannotCast(x, typ)
	case target == TimeClass:
		return castTime(x, typ), nil
	case typ.IsInstant():
		return t.castInstant(x, typ)
	case target == DateClass:
		local, err := t.castTemporal(x, typ)
		return t.localized(local, Possible(x)), err
	case target == BooleanClass:
		return Value{Node: t.booleanOf(x), Type: BoolType}, nil
	case x.Class() == TextClass && (x.Literal == nil || !x.Literal.Hex), x.Overlong():
		return fromText(x, typ), nil
	}
	n := t.Number(x)
	switch c, whole := n.Class(), typ.Kind <= value.LargeInt; {
	case n.isWide() && n.Type.Scale > typ.Scale && whole:
		n = cutTo(n, 0)
	case n.isWide() && n.Type.Scale > typ.Scale && typ.Kind == value.Decimal:
		n = roundedTo(n, int(typ.Scale))
	case whole && (c == DecimalClass || c == FloatClass):
		n.Node = expr.SQL("trunc($1)", n.Node)
	}
	sql := expr.SQL("TRY_CAST($1 AS $2)", n.Node, typ)
	if typ.Kind == value.Float && n.Type == doubleType {
		// What is too large is an infinity, as it is when it comes from a text.
		sql = expr.SQL("COALESCE($1, CAST($2 * CAST('inf' AS DOUBLE) AS FLOAT))", sql, n.Node)
	}
	return Value{Node: sql, Type: typ}, nil
}

// Assigned is Cast for a value that a column is to get: a number is rounded as by value.RoundFor, and is
// NULL if it does not fit. An array of numbers keeps its text, which the column converts.
func (t *Translator) Assigned(x Value, typ value.Type) (Value, error) {
	switch {
	case x.Null, x.Overlong(), !ClassOf(elementType(x.Type)).Numeric(), !ClassOf(elementType(typ)).Numeric():
	case x.Type.IsNested() && typ.IsNested():
		return x, nil
	case !x.Type.IsNested() && !typ.IsNested():
		return Typed(typ, "TRY_CAST($1 AS $2)", x.Node, typ), nil
	}
	return t.Cast(x, typ)
}

// AsJSON is a text as the document that it spells, NULL if it spells none, and any other
// value as JSON writes it.
func AsJSON(x Value) Value {
	sql := AsText(x)
	switch c := x.Class(); {
	case x.Type.IsJSON():
		sql = x.Node
	case x.Exact():
	case c == BooleanClass:
		sql = expr.SQL("CAST($1 AS VARCHAR)", x.Node)
	case c == DateClass, c == TimeClass:
		sql = expr.SQL(`('"' || $1 || '"')`, sql)
	case c == NestedClass && x.Type != VariantArray:
		sql = expr.SQL("nested_json($1, $2)", sql, expr.Quote(x.Type.String()))
	case c == TextClass && x.Literal != nil:
		if !value.ValidJSON([]byte(x.Literal.Text)) {
			return NullOf(jsonType)
		}
		sql = expr.Datum(string(value.AppendCompactJSON(nil, []byte(x.Literal.Text))))
	default:
		sql = expr.SQL("json_compact($1)", sql)
	}
	return Value{Node: sql, Type: jsonType}
}

// castTemporal reads a number by its digits. Unlike elsewhere, a bad literal is NULL too.
func (t *Translator) castTemporal(x Value, typ value.Type) (Value, error) {
	if n := x; n.Class().Numeric() {
		x = dateDigits(n)
		if typ.Kind == value.DateTime && n.Class() != IntegerClass {
			// The fraction of a number without a time is that of its first second.
			fraction := expr.SQL(`regexp_extract($1, '^[0-9]{3,8}\.[0-9]+$')`, AsText(n))
			x = Typed(StringType, "($1 || regexp_replace($2, '^[0-9]+', '000000'))", x.Node, fraction)
		}
	}
	if x.Class() == TextClass {
		return t.dateFromText(x, typ), nil
	}
	m, err := t.parseTemporal(x)
	return temporalAs(m, typ), err
}

// temporalAs cuts the time off for a DATE, and rounds to the fraction digits of a DATETIME.
func temporalAs(m Value, typ value.Type) Value {
	if typ.Kind == value.Date {
		return Value{Node: DateOf(m).Node, Type: typ}
	}
	m = timestampOf(m)
	if m.Type.Scale <= typ.Scale {
		return Value{Node: m.Node, Type: typ}
	}
	// Counted from the year 0, so that the division rounds down. The calendar's last second stays in it.
	unit := value.Pow10(int(value.MaxDateTimeScale - typ.Scale)).Int64()
	return Typed(typ, "COALESCE(in_calendar(make_timestamp((epoch_us($1) + $2) // $3 * $3 - $4)), CASE WHEN $1 IS NOT NULL THEN $5 END)",
		m.Node, unit/2-value.MinDateTime, unit, -value.MinDateTime, timestampConstant(value.MaxDateTime, typ.Scale))
}

// A text becomes a boolean, a number or a date by the rules of package value, as in a load:
// a literal here, anything else in the engine, whose own casts know other spellings
// ('1_000', '0x10'). They serve only for texts on which both agree, since they are faster.

// fromText is a text as a boolean or a number, NULL if it is none or does not fit.
func fromText(x Value, typ value.Type) Value {
	if x.Literal != nil {
		token, err := value.ShapeOf(typ).Append(nil, []byte(strings.ToUpper(digitsOf(x.Literal))), value.NestedOptions{Lossy: true})
		if err != nil {
			return NullOf(typ)
		}
		return Typed(typ, "CAST($1 AS $2)", expr.Datum(string(token)), typ)
	}
	if x.IsVariant() {
		return fromVariant(x, typ)
	}
	// In lower case, a member of a nested value reads JSON's true and false as numbers too.
	s, member := x.Node, expr.SQL("upper($1)", x.Node)
	if x.Type.Kind == value.JSON {
		s = Unquoted(x).Node
		member = expr.SQL(`if(starts_with($1, '"'), upper($2), $1)`, x.Node, s)
	}
	sql, usual := expr.SQL("CAST($1 AS $2)", TokenOf(Value{Node: member, Type: StringType}, typ), typ), ""
	fast := expr.SQL("TRY_CAST($1 AS $2)", s, typ)
	switch ClassOf(typ) {
	case BooleanClass:
		return Value{Node: sql, Type: typ}
	case FloatClass:
		return Typed(typ, "COALESCE(CASE WHEN NOT contains($1, '_') THEN $2 END, $3)", s, fast, sql)
	case DecimalClass:
		usual = `(\.[0-9]{0,` + strconv.Itoa(int(typ.Scale)) + `})?`
		if typ.Precision > NarrowDigits && typ.Scale < NarrowDigits { // the engine reads a wide DECIMAL 80 times more slowly
			fast = expr.SQL("COALESCE(CAST(TRY_CAST($1 AS $2) AS $3), $4)", s, DecimalType(NarrowDigits, int(typ.Scale)), typ, fast)
		}
	}
	return Typed(typ, "(CASE WHEN regexp_full_match($1, '-?[0-9]{1,18}$2') THEN $3 ELSE $4 END)", s, usual, fast, sql)
}

// Unquoted is a text, or a JSON value without the quotes of a string.
func Unquoted(x Value) Value {
	if x.IsVariant() {
		return Value{Node: AsText(x), Type: StringType}
	}
	if x.Type.Kind == value.JSON {
		return Typed(StringType, `trim($1, '"')`, x.Node)
	}
	return x
}

// numberOf is the number that a string literal means, exact unless it has an exponent; one
// that is not a number is NULL, as in Doris.
func numberOf(l *expr.Literal) Value {
	if l.Hex && len(l.Text) <= 7 {
		n := int64(0)
		for i := range len(l.Text) {
			n = n<<8 | int64(l.Text[i])
		}
		return integerLiteral(strconv.FormatInt(n, 10))
	}
	f, err := value.ParseFloat([]byte(digitsOf(l)), value.Double)
	if err != nil {
		return NullOf(doubleType)
	}
	switch s := strings.TrimPrefix(strings.TrimSpace(digitsOf(l)), "+"); {
	case strings.Trim(s, "-0123456789") == "":
		return integerLiteral(s)
	case strings.Trim(s, "-.0123456789") == "":
		return decimalLiteral(s)
	}
	return doubleLiteral(f)
}

// dateFromText is a text as a DATE or a DATETIME, NULL if it is none.
func (t *Translator) dateFromText(x Value, typ value.Type) Value {
	if x.Literal != nil {
		token, err := value.ShapeOf(typ).Append(nil, []byte(x.Literal.Text), value.NestedOptions{Loc: t.Now.Location()})
		if err != nil {
			return NullOf(typ)
		}
		t.warnOfShortYear(x.Literal.Text)
		return dateConstant(typ, string(value.Unquote(token)))
	}
	x = Unquoted(x)
	usual := t.parsedDatetime(x.Node, value.MaxDateTimeScale)
	// A longer fraction would be rounded twice, which moves 23:59:59.9999999 to the next day.
	short := expr.SQL("strlen($1) <= $2 OR NOT regexp_matches($1, '[.,][0-9]{7}')", x.Node, len(time.DateTime))
	return Typed(typ, "(CASE WHEN $1 THEN $2 ELSE $3 END)", short, temporalAs(usual, typ).Node, fromToken(tokenIn(x, typ, t.zone()), typ).Node)
}

// digitsOf is what a literal is read as where a number is wanted: HHMMSS for the current time, as for a TIME.
func digitsOf(l *expr.Literal) string {
	if l.Clock {
		return strings.ReplaceAll(l.Text, ":", "")
	}
	return l.Text
}
