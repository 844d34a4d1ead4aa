package translate

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// cast is CAST and TRY_CAST, which differ only with enable_strict_cast.
func (t *translator) cast(e *syntax.Cast, sc *scope) (expr, error) {
	x, err := t.expr(e.X, sc)
	if err != nil {
		return expr{}, err
	}
	t.ignoreCharset(e.Charset)
	out, err := t.castTo(x, e.Type)
	if err == nil && !e.Try && !x.null && out.sql != x.sql && t.strictCasts() {
		if members := lostMembers(x, out); members != "" {
			out.sql = "CASE WHEN " + members + " IS NULL THEN " + out.sql + " END"
		}
		given := x.sql + " IS NOT NULL"
		if x.typ.IsJSON() {
			given = x.sql + " <> 'null'"
		}
		message := quote("cannot cast '") + " || left(" + asText(x) + ", 64) || " + quote("' to "+e.Type.String()+": with enable_strict_cast, only TRY_CAST gives NULL")
		out = out.with("COALESCE(" + out.sql + ", CASE WHEN " + given + " THEN " + t.failure(message) + " END)")
	}
	out.declared = true
	return out, err
}

func (t *translator) strictCasts() bool {
	if t.env.Variable == nil {
		return false
	}
	on, _ := t.env.Variable("enable_strict_cast", false) // an Env that lacks it has it off
	return on == int64(1)
}

// ignoreCharset warns of a conversion to another character set, which would change how a text sorts.
func (t *translator) ignoreCharset(name string) {
	if lower := strings.ToLower(name); name != "" && lower != "binary" && !strings.HasPrefix(lower, "utf8") {
		t.warn(fmt.Sprintf("the conversion to character set %.40s has no effect: texts stay in UTF-8, and sort by their bytes", name))
	}
}

// roomForCharacters widens a type whose length a cast has taken for characters. That of a type counts bytes.
func roomForCharacters(typ value.Type) value.Type {
	if typ.Length > value.MaxVarCharLength/utf8.UTFMax {
		return value.Type{Kind: value.VarChar} // of any length
	}
	return value.Type{Kind: value.VarChar, Length: typ.Length * utf8.UTFMax}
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
			typ = roomForCharacters(typ)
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
	if n := x; n.class().numeric() {
		x = dateDigits(n)
		if typ.Kind == value.DateTime && n.class() != integer {
			// The fraction of a number without a time is that of its first second.
			fraction := "regexp_extract(" + asText(n) + `, '^[0-9]{3,8}\.[0-9]+$')`
			x = expr{sql: "(" + x.sql + " || regexp_replace(" + fraction + ", '^[0-9]+', '000000'))", typ: stringType}
		}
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
