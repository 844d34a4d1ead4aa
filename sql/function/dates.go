package function

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/value"
)

// zeroDate matches 0 and 0000-00-00, with or without a time. No column holds that date, but
// programs written for MySQL compare with it.
const zeroDate = `^0[-0:. ]*$`

var zeroDateRegexp = regexp.MustCompile(zeroDate)

// IsZeroDate reports whether a text that is not a valid date compares as earlier than all dates.
func IsZeroDate(text string) bool { return zeroDateRegexp.MatchString(text) }

// comparedDate is parseTemporal for what is compared with a date.
func (t *Translator) comparedDate(x Value) (Value, error) {
	beforeAll := expr.SQL("make_timestamp($1)", value.MinDateTime-1) // the engine cannot always compare '-infinity'
	m, err := t.parseTemporal(x)
	switch c := x.Class(); {
	case c != TextClass && !c.Numeric():
	case x.Node.Kind == expr.Call && x.Node.Name == "from_unixtime" && len(x.Node.Args) == 1: // never a zero date
	case x.Literal == nil:
		m.Node = expr.SQL("COALESCE($1, CASE WHEN regexp_matches($2, '"+zeroDate+"') THEN $3 END)", m.Node, AsText(x), beforeAll)
	case err != nil && IsZeroDate(dateText(x)):
		return Value{Node: beforeAll, Type: datetimeType}, nil
	}
	return m, err
}

// longestDateDigits are those of YYYYMMDD.
const longestDateDigits = 8

// shortDate matches a number YYMMDD that has lost the zeros of a year from 2000 to 2009.
const shortDate = `^[0-9]{3,5}$`

var shortDateRegexp = regexp.MustCompile(shortDate)

// DateDigits is a number literal as the text of a date. Only a number with a time keeps its
// fraction: 20240309.0 is a day.
func DateDigits(number string) string {
	if f, err := value.ParseFloat([]byte(number), value.Double); err == nil && strings.ContainsAny(number, "eE") {
		number = string(value.AppendFloat(nil, f, value.Double))
	}
	if whole, _, _ := strings.Cut(number, "."); len(whole) <= longestDateDigits && whole != "0" {
		if shortDateRegexp.MatchString(whole) {
			return strings.Repeat("0", len("YYMMDD")-len(whole)) + whole
		}
		return whole
	}
	return number
}

// dateText is what a literal is read as where a date is wanted.
func dateText(x Value) string {
	if x.Class().Numeric() {
		return DateDigits(x.Literal.Text)
	}
	return strings.TrimSpace(x.Literal.Text)
}

// dateDigits is DateDigits for any number.
func dateDigits(x Value) Value {
	if x.Literal != nil {
		digits := dateText(x)
		return Value{Node: expr.Datum(digits), Type: StringType, Literal: &expr.Literal{Text: digits, String: true}}
	}
	digits := AsText(x)
	if x.Class() != IntegerClass {
		digits = expr.SQL(`regexp_replace($1, '^([0-9]{1,$2})\.[0-9]*$', '\1')`, digits, longestDateDigits)
	}
	return Typed(StringType, "(CASE WHEN regexp_matches($1, $2) THEN lpad($1, 6, '0') ELSE $1 END)", digits, expr.Quote(shortDate))
}

// shortYears finds what may be such dates in the literals that SQL makes an ARRAY of.
var shortYears = regexp.MustCompile(`(?:^|[\["',]) *([0-9]{2}[/-][0-9]+[/-][0-9]+)`)

// warnOfShortYear warns of a literal that was read as a date, if its writer may have meant another.
func (t *Translator) warnOfShortYear(text string) {
	if len(t.Warnings) < maxWarnings && value.MayBeginWithDay([]byte(text)) {
		t.Warn(ShortYearWarning(text))
	}
}

// ShortYearWarning tells how a date such as 03/09/24 was read.
func ShortYearWarning(date string) string {
	return fmt.Sprintf("the first two digits of '%.40s' are read as the year. Write the year with four digits, or use str_to_date", date)
}

// LacksTime is SQL that says whether the text of a date is too short to have a time.
func LacksTime(text *expr.Node) *expr.Node {
	return expr.SQL("strlen($1) <= $2", text, len(time.DateOnly))
}

// daysLater is the dateOnly of a date that lies whole days from x.
func (t *Translator) daysLater(x Value) *expr.Node {
	if x.Class() == TextClass && t.InStep {
		return LacksTime(Unquoted(x).Node)
	}
	return x.DateOnly
}

// parseTemporal is x as a Date or a local DateTime. A string or number that is none is NULL,
// as a literal an error.
func (t *Translator) parseTemporal(x Value) (Value, error) {
	switch c := x.Class(); {
	case c == NullClass:
		return Typed(datetimeType, "CAST(NULL AS TIMESTAMP)"), nil
	case c == DateClass, c == UnknownClass:
		x.Zone = t.Now.Location()
		return x.Local(), nil
	case x.Literal != nil && (c == TextClass || c.Numeric()):
		e, ok := t.parseDateLiteral(dateText(x))
		if !ok {
			return Value{}, doriserr.New(doriserr.Analysis, "Incorrect DATETIME value: '%s'", x.Literal.Text)
		}
		return e, nil
	case c == TextClass:
		t.Conversions.note(x, datetimeType)
		if t.InStep { // which writes the result back into a text, in the form of the one that it read
			return t.parsedDatetime(Unquoted(x).Node, 0), nil
		}
		return t.parsedDatetime(Unquoted(x).Node, value.MaxDateTimeScale), nil
	case c == FloatClass:
		return t.parsedDatetime(dateDigits(x).Node, value.MaxDateTimeScale), nil
	case c.Numeric():
		return t.parsedDatetime(dateDigits(x).Node, min(x.Type.Scale, value.MaxDateTimeScale)), nil
	case c == TimeClass:
		today := timestampOf(dateLiteral(t.now())).Node
		return Typed(datetime(x.Type.Scale), "($1 + to_microseconds($2))", today, x.Node), nil
	case c == NestedClass:
		return Value{}, RequireScalars("a date", x)
	}
	return Value{}, Unsupported("a boolean as a date")
}

// temporal is parseTemporal for the argument of a function.
func (t *Translator) temporal(x Value) Value {
	m, err := t.parseTemporal(x)
	if err != nil {
		t.refuse(err)
		return NullOf(datetimeType)
	}
	return m
}

// parsedDatetime is what a text means by the rules of package value, which the engine's function moment applies.
func (t *Translator) parsedDatetime(text *expr.Node, scale uint8) Value {
	return Typed(datetime(scale), "moment($1, $2)", text, t.zone())
}

// zone is the session's time zone as an argument of the engine's functions.
func (t *Translator) zone() *expr.Node { return zoneOf(t.Now) }

func zoneOf(now time.Time) *expr.Node {
	zone := now.Location().String()
	if _, err := value.ParseZone(zone); err != nil || strings.Contains(zone, ":") {
		_, seconds := now.Zone()
		zone = strconv.Itoa(seconds)
	}
	return expr.Quote(zone)
}

// DateOf and timestampOf are a date as a DATE and as a TIMESTAMP.
func DateOf(x Value) Value {
	if x.Type.Kind == value.Date {
		return x
	}
	return Typed(dateType, "CAST($1 AS DATE)", x.Local().Node)
}

func timestampOf(x Value) Value {
	if x.Type.Kind == value.DateTime {
		x.DateOnly = nil
		return x.Local()
	}
	return Typed(datetimeType, "CAST($1 AS TIMESTAMP)", x.Node)
}
