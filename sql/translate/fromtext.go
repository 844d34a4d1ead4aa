package translate

import (
	"strconv"
	"strings"
	"time"

	"dorisgo/value"
)

// A text becomes a boolean, a number or a date by the rules of package value, as in a load:
// a literal here, anything else in the engine, whose own casts know other spellings
// ('1_000', '0x10'). They serve only for texts on which both agree, since they are faster.

// fromText is a text as a boolean or a number, NULL if it is none or does not fit.
func fromText(x expr, typ value.Type) expr {
	to := " AS " + typ.EngineName() + ")"
	if x.lit != nil {
		token, err := value.ShapeOf(typ).Append(nil, []byte(strings.ToUpper(x.lit.digits())), value.NestedOptions{})
		if err != nil {
			return nullOf(typ)
		}
		return expr{sql: "CAST(" + quote(string(token)) + to, typ: typ}
	}
	if x.isVariant() {
		return fromVariant(x, typ)
	}
	// In lower case, a member of a nested value reads JSON's true and false as numbers too.
	s, member := x.sql, "upper("+x.sql+")"
	if x.typ.Kind == value.JSON {
		s = unquoted(x).sql
		member = "if(starts_with(" + x.sql + `, '"'), upper(` + s + "), " + x.sql + ")"
	}
	sql, usual := "CAST("+tokenOf(expr{sql: member, typ: stringType}, typ)+to, ""
	fast := "TRY_CAST(" + s + to
	switch (expr{typ: typ}).class() {
	case boolean:
		return expr{sql: sql, typ: typ}
	case float:
		return expr{sql: "COALESCE(CASE WHEN NOT contains(" + s + ", '_') THEN " + fast + " END, " + sql + ")", typ: typ}
	case decimal:
		usual = `(\.[0-9]{0,` + itoa(int(typ.Scale)) + `})?`
		if typ.Precision > narrowDigits && typ.Scale < narrowDigits { // the engine reads a wide DECIMAL 80 times more slowly
			fast = "COALESCE(CAST(TRY_CAST(" + s + " AS " + decimalType(narrowDigits, int(typ.Scale)).EngineName() + ")" + to + ", " + fast + ")"
		}
	}
	return expr{sql: "(CASE WHEN regexp_full_match(" + s + ", '-?[0-9]{1,18}" + usual + "') THEN " + fast + " ELSE " + sql + " END)", typ: typ}
}

// unquoted is a text, or a JSON value without the quotes of a string.
func unquoted(x expr) expr {
	if x.isVariant() {
		return expr{sql: asText(x), typ: stringType}
	}
	if x.typ.Kind == value.JSON {
		return expr{sql: "trim(" + x.sql + `, '"')`, typ: stringType}
	}
	return x
}

// numberOf is the number that a string literal means, exact unless it has an exponent; one
// that is not a number is NULL, as in Doris.
func numberOf(l *literal) expr {
	if l.hex && len(l.text) <= 7 {
		n := int64(0)
		for i := range len(l.text) {
			n = n<<8 | int64(l.text[i])
		}
		return integerLiteral(strconv.FormatInt(n, 10))
	}
	f, err := value.ParseFloat([]byte(l.digits()), value.Double)
	if err != nil {
		return nullOf(doubleType)
	}
	switch s := strings.TrimPrefix(strings.TrimSpace(l.digits()), "+"); {
	case strings.Trim(s, "-0123456789") == "":
		return integerLiteral(s)
	case strings.Trim(s, "-.0123456789") == "":
		return decimalLiteral(s)
	}
	return doubleLiteral(f)
}

// momentFromText is a text as a DATE or a DATETIME, NULL if it is none.
func (t *translator) momentFromText(x expr, typ value.Type) expr {
	if x.lit != nil {
		token, err := value.ShapeOf(typ).Append(nil, []byte(x.lit.text), value.NestedOptions{Loc: t.env.Now.Location()})
		if err != nil {
			return nullOf(typ)
		}
		t.doubtDate(x.lit.text)
		return expr{sql: typ.EngineName() + " " + quote(string(value.Unquote(token))), typ: typ}
	}
	x = unquoted(x)
	usual := t.momentOf(x.sql, value.MaxDateTimeScale)
	// A longer fraction would be rounded twice, which moves 23:59:59.9999999 to the next day.
	short := expand("strlen($1) <= $2 OR NOT regexp_matches($1, '[.,][0-9]{7}')", x.sql, itoa(len(time.DateTime)))
	return expr{sql: "(CASE WHEN " + short + " THEN " + momentAs(usual, typ).sql +
		" ELSE " + fromToken(tokenIn(x, typ, t.zone()), typ).sql + " END)", typ: typ}
}
