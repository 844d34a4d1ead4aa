package translate

import (
	"cmp"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// condition is an expression as a truth value.
func (t *translator) condition(e syntax.Expr, sc *scope) (string, error) {
	x, err := t.expr(e, sc)
	if err != nil {
		return "", err
	}
	sql := t.truthOf(x)
	return sql, t.refusal
}

// truthOf is x as a condition. That fails for an array or an object in a document, which would never be true.
func (t *translator) truthOf(x expr) string {
	sql := t.booleanOf(x)
	if !x.typ.IsJSON() || x.null {
		return sql
	}
	message := quote("a condition must be true or false, not the array or object ") + " || left(" + x.sql + ", 64) || " +
		quote(": test one of its members, or use IS NOT NULL or array_match_any")
	return expand("(CASE WHEN left($1, 1) IN ('[', '{') THEN $2 ELSE $3 END)", x.sql, t.failure(message), sql)
}

// booleanOf: a number is true unless it is 0, a string if a BOOLEAN column would take it so.
func (t *translator) booleanOf(x expr) string {
	switch c := x.class(); {
	case c == null:
		return nullOf(boolType).sql
	case c == nested:
		advice := "test one of its members"
		if x.typ.Kind == value.Array {
			advice = "use array_match_any or array_match_all to test its elements"
		}
		t.refuse(doriserr.New(doriserr.Analysis, "a condition must be true or false, not of type %s: %s", x.typ, advice))
		return x.sql
	case c == text && (x.lit == nil || !x.lit.hex):
		return fromText(x, boolType).sql
	case c == boolean, c == unknown:
		return x.sql
	}
	return "(" + t.number(x).sql + " <> 0)"
}

// refuse fails the node that is being translated. It serves conversions, which return no error.
func (t *translator) refuse(err error) { t.refusal = cmp.Or(t.refusal, err) }

// number is x as a number.
func (t *translator) number(x expr) expr {
	switch x.class() {
	case boolean:
		return expr{sql: "CAST(" + x.sql + " AS TINYINT)", typ: tinyType}
	case clock:
		typ := bigType
		if x.typ.Scale > 0 {
			typ = decimalType(len("8385959")+int(x.typ.Scale), int(x.typ.Scale))
		}
		return expr{sql: "CAST(replace(" + asText(x) + ", ':', '') AS " + typ.EngineName() + ")", typ: typ}
	case nested:
		t.refuse(scalars("arithmetic", x))
		return nullOf(doubleType)
	case text:
		if x.lit != nil && x.lit.string {
			return numberOf(x.lit)
		}
		return fromText(x, doubleType)
	case date:
		if x.typ.Kind == value.Date {
			return expr{sql: "CAST(strftime(" + x.sql + ", '%Y%m%d') AS BIGINT)", typ: bigType}
		}
		return expr{sql: "CAST(strftime(" + x.sql + ", '%Y%m%d%H%M%S') AS BIGINT)", typ: bigType}
	case float:
		if x.typ.Kind == value.Float {
			return expr{sql: "CAST(" + x.sql + " AS DOUBLE)", typ: doubleType}
		}
	}
	return x
}

// text is x as a string, as a client would see it.
func (t *translator) text(x expr) string { return asText(x) }

func asText(x expr) string {
	switch x.class() {
	case null:
		return "CAST(NULL AS VARCHAR)"
	case text, nested:
		if x.isVariant() {
			return "variant_text(" + x.sql + ")"
		}
		return x.sql
	case clock:
		return timeText(x)
	case boolean:
		return "CAST(CAST(" + x.sql + " AS TINYINT) AS VARCHAR)"
	case decimal:
		if x.typ.Precision == x.typ.Scale {
			// DuckDB writes ".5" for a type without integer digits.
			return "regexp_replace(CAST(" + x.sql + ` AS VARCHAR), '^(-?)\.', '\10.')`
		}
	case float:
		// For clients a whole number has no ".0", and the special values have other names.
		return "replace(regexp_replace(regexp_replace(CAST(" + x.sql + ` AS VARCHAR), '\.0$', ''), '^-?nan', 'NaN'), 'inf', 'Infinity')`
	case date:
		switch {
		case x.typ.Kind == value.Date:
			// DuckDB's cast writes the year 0 as 1 BC.
			return "strftime(" + x.sql + ", '%Y-%m-%d')"
		case x.typ.Scale == 0 && x.dateOnly != "":
			return "replace(" + asText(expr{sql: x.sql, typ: x.typ}) + ", CASE WHEN " + x.dateOnly + " THEN ' 00:00:00' ELSE '' END, '')"
		case x.typ.Scale == 0:
			return "strftime(" + x.sql + ", '%Y-%m-%d %H:%M:%S')"
		}
		return "left(strftime(" + x.sql + ", '%Y-%m-%d %H:%M:%S.%f'), " + itoa(20+int(x.typ.Scale)) + ")"
	}
	return "CAST(" + x.sql + " AS VARCHAR)"
}

// moment is x as a Date or DateTime. A string or number that is none is NULL,
// as a literal an error.
func (t *translator) moment(x expr) (expr, error) {
	switch c := x.class(); {
	case c == null:
		return expr{sql: "CAST(NULL AS TIMESTAMP)", typ: datetimeType}, nil
	case c == date, c == unknown:
		return x, nil
	case x.lit != nil && (c == text || c.numeric()):
		e, ok := t.stampLiteral(momentText(x))
		if !ok {
			return expr{}, doriserr.New(doriserr.Analysis, "Incorrect DATETIME value: '%s'", x.lit.text)
		}
		return e, nil
	case c == text:
		t.operation.reads(x, datetimeType)
		if t.inStep() { // which writes the result back into a text, in the form of the one that it read
			return t.momentOf(unquoted(x).sql, 0), nil
		}
		return t.momentOf(unquoted(x).sql, value.MaxDateTimeScale), nil
	case c == float:
		return t.momentOf(dateDigits(x).sql, value.MaxDateTimeScale), nil
	case c.numeric():
		return t.momentOf(dateDigits(x).sql, min(x.typ.Scale, value.MaxDateTimeScale)), nil
	case c == clock:
		today := stampOf(dateLiteral(t.now())).sql
		return expr{sql: "(" + today + " + to_microseconds(" + x.sql + "))", typ: datetime(x.typ.Scale)}, nil
	case c == nested:
		return expr{}, scalars("a date", x)
	}
	return expr{}, unsupported("a boolean as a date")
}

// momentOf is what a text means by the rules of package value, to which function
// moment leads.
func (t *translator) momentOf(text string, scale uint8) expr {
	return expr{sql: "moment(" + text + ", " + t.zone() + ")", typ: datetime(scale)}
}

// zone is the session's time zone as an argument of the engine's functions.
func (t *translator) zone() string {
	zone := t.env.Now.Location().String()
	if _, err := value.ParseZone(zone); err != nil || strings.Contains(zone, ":") {
		_, seconds := t.env.Now.Zone()
		zone = strconv.Itoa(seconds)
	}
	return quote(zone)
}

// dateOf and stampOf are a moment as a DATE and as a TIMESTAMP.
func dateOf(x expr) expr {
	if x.typ.Kind == value.Date {
		return x
	}
	return expr{sql: "CAST(" + x.sql + " AS DATE)", typ: dateType}
}

func stampOf(x expr) expr {
	if x.typ.Kind == value.DateTime {
		x.dateOnly = ""
		return x
	}
	return expr{sql: "CAST(" + x.sql + " AS TIMESTAMP)", typ: datetimeType}
}

// coerce makes two values comparable the way MySQL compares them: dates with strings and
// numbers as dates, times with strings as times, numbers with strings as numbers, truth values as
// 0 and 1, a FLOAT with anything else as DOUBLEs. A string beside a truth value is one too, as in Doris.
func (t *translator) coerce(l, r expr) (expr, expr, error) {
	cl, cr := l.class(), r.class()
	switch {
	case (l.isVariant() || r.isVariant()) && cl != null && cr != null:
		return t.coerceVariant(l, r)
	case (cl == nested || cr == nested) && cl != null && cr != null:
		return t.coerceNested(l, r)
	case cl == text && cr == text && l.typ.IsJSON() != r.typ.IsJSON():
		return besideString(l, r), besideString(r, l), nil
	case l.typ.IsJSON() && r.typ.IsJSON() && cl == cr:
		return expr{sql: sortKey(l), typ: stringType}, expr{sql: sortKey(r), typ: stringType}, nil
	case cl == clock && cr == text:
		r, err := comparedTime(r)
		return l, r, err
	case cl == text && cr == clock:
		l, err := comparedTime(l)
		return l, r, err
	case cl.numeric() && cr.numeric() && (l.typ.Kind == value.Float) != (r.typ.Kind == value.Float):
		return t.number(l), t.number(r), nil
	case cl.numeric() && cr.numeric():
		l, r = comparedNumbers(l, r)
		return l, r, nil
	case cl == cr, cl == null, cr == null, cl == unknown, cr == unknown:
		return l, r, nil
	case cl == boolean && cr == text, cl == text && cr == boolean:
		return expr{sql: t.booleanOf(l), typ: boolType}, expr{sql: t.booleanOf(r), typ: boolType}, nil
	case (cl == date || cr == date) && cl != boolean && cr != boolean:
		var err error
		if l, err = t.comparedMoment(l); err != nil {
			return l, r, err
		}
		r, err = t.comparedMoment(r)
		return l, r, err
	case losesDigits(l, r), losesDigits(r, l):
		return numberKey(l), numberKey(r), nil
	}
	l, r = comparedNumbers(t.number(l), t.number(r))
	return l, r, nil
}

// besideString takes the quotes off a JSON string that is compared with a text, unless that is a
// literal which has them too.
func besideString(x, other expr) expr {
	s, constant := constantString(other)
	if !x.typ.IsJSON() || constant && strings.HasPrefix(s, `"`) && value.ValidJSON([]byte(s)) {
		return x
	}
	return expr{sql: "variant_text(" + x.sql + ")", typ: stringType}
}

// besidePattern is the text that LIKE or REGEXP looks at. A JSON string has its quotes only for
// a literal that has one too.
func besidePattern(x, pattern expr) string {
	if s, _ := constantString(pattern); x.typ == jsonType && !x.null && !strings.Contains(s, `"`) {
		return "variant_text(" + x.sql + ")"
	}
	return asText(x)
}

// coerceAgain is coerce for an l that is written once for each of many r.
func (t *translator) coerceAgain(l, r expr) (expr, expr, error) {
	if err := t.take(len(l.sql), "a compared expression"); err != nil {
		return l, r, err
	}
	return t.coerce(l, r)
}

// convert casts x to one of the types that common finds.
func convert(x expr, typ value.Type) string {
	switch (expr{typ: typ}).class() {
	case text:
		if typ == variantType {
			return asVariant(x).sql
		}
		return asText(x)
	case nested:
		return tokenOf(x, typ)
	case date:
		if typ.Kind == value.Date {
			return dateOf(x).sql
		}
		return stampOf(x).sql
	}
	return "CAST(" + x.sql + " AS " + typ.EngineName() + ")"
}
