package translate

import (
	"fmt"
	"strconv"

	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// cast is CAST and TRY_CAST, which are the same here: no conversion fails for a value.
func (t *translator) cast(e *syntax.Cast, sc *scope) (expr, error) {
	x, err := t.expr(e.X, sc)
	if err != nil {
		return expr{}, err
	}
	x, err = t.castTo(x, e.Type)
	x.declared = true
	return x, err
}

// castTo follows Doris: what cannot be converted is NULL, fractions are cut
// off when a number becomes an integer.
func (t *translator) castTo(x expr, typ value.Type) (expr, error) {
	if x.null {
		return nullOf(typ), nil
	}
	t.operation.reads(x, typ)
	switch target := (expr{typ: typ}).class(); {
	case typ.Kind == value.JSON:
		return asJSON(x), nil
	case typ == variantType:
		return asVariant(x), nil
	case target == text:
		s := t.text(x)
		if typ.Kind == value.Char || typ.Kind == value.VarChar {
			s = "left(" + s + ", " + strconv.FormatUint(uint64(typ.Length), 10) + ")"
		}
		return expr{sql: s, typ: typ}, nil
	case target == nested:
		return t.castNested(x, typ)
	case x.class() == nested:
		return expr{}, cannotCast(x, typ)
	case target == clock:
		return castTime(x, typ), nil
	case target == date:
		return t.castMoment(x, typ)
	case target == boolean:
		return expr{sql: t.booleanOf(x), typ: boolType}, nil
	case x.class() == text && (x.lit == nil || !x.lit.hex), x.overlong():
		return fromText(x, typ), nil
	}
	n := t.number(x)
	if c := n.class(); typ.Kind <= value.LargeInt && (c == decimal || c == float) {
		n.sql = "trunc(" + n.sql + ")"
	}
	sql := "TRY_CAST(" + n.sql + " AS " + typ.EngineName() + ")"
	if typ.Kind == value.Float && n.typ == doubleType {
		// What is too large is an infinity, as it is when it comes from a text.
		sql = "COALESCE(" + sql + ", CAST(" + n.sql + " * CAST('inf' AS DOUBLE) AS FLOAT))"
	}
	return expr{sql: sql, typ: typ}, nil
}

// asJSON is a text as the document that it spells, NULL if it spells none, and any other
// value as JSON writes it.
func asJSON(x expr) expr {
	sql := asText(x)
	switch c := x.class(); {
	case x.typ.IsJSON():
		sql = x.sql
	case x.exact():
	case c == boolean:
		sql = "CAST(" + x.sql + " AS VARCHAR)"
	case c == date, c == clock:
		sql = `('"' || ` + sql + ` || '"')`
	case c == nested && x.typ != variantArray:
		sql = "nested_json(" + sql + ", " + quote(x.typ.String()) + ")"
	case c == text && x.lit != nil:
		if !value.ValidJSON([]byte(x.lit.text)) {
			return nullOf(jsonType)
		}
		sql = quote(string(value.AppendCompactJSON(nil, []byte(x.lit.text))))
	default:
		sql = "json_compact(" + sql + ")"
	}
	return expr{sql: sql, typ: jsonType}
}

// castMoment reads a number by its digits. Unlike elsewhere, a bad literal is NULL too.
func (t *translator) castMoment(x expr, typ value.Type) (expr, error) {
	if x.class().numeric() {
		x = dateDigits(x)
	}
	if x.class() == text {
		return t.momentFromText(x, typ), nil
	}
	m, err := t.moment(x)
	return momentAs(m, typ), err
}

// momentAs cuts the time off for a DATE, and rounds to the fraction digits of a DATETIME.
func momentAs(m expr, typ value.Type) expr {
	if typ.Kind == value.Date {
		return expr{sql: dateOf(m).sql, typ: typ}
	}
	if m = stampOf(m); m.typ.Scale <= typ.Scale {
		return expr{sql: m.sql, typ: typ}
	}
	// Counted from the year 0, so that the division rounds down. The calendar's last second stays in it.
	unit := value.Pow10(int(value.MaxDateTimeScale - typ.Scale)).Int64()
	return expr{sql: fmt.Sprintf("COALESCE(in_calendar(make_timestamp((epoch_us(%s) + %d) // %d * %[3]d - %d)), CASE WHEN %[1]s IS NOT NULL THEN %[5]s END)",
		m.sql, unit/2-value.MinDateTime, unit, -value.MinDateTime, stamp(value.MaxDateTime, typ.Scale)), typ: typ}
}
