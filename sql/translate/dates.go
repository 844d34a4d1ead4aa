package translate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/value"
)

// zeroDate matches 0 and 0000-00-00, with or without a time. No column holds that date, but
// programs written for MySQL compare with it.
const zeroDate = `^0[-0:. ]*$`

var zeroDateRegexp = regexp.MustCompile(zeroDate)

// IsZeroDate reports whether a text that is no date compares as one before all others.
func IsZeroDate(text string) bool { return zeroDateRegexp.MatchString(text) }

// comparedMoment is moment for what is compared with a date.
func (t *translator) comparedMoment(x expr) (expr, error) {
	beforeAll := fmt.Sprintf("make_timestamp(%d)", value.MinDateTime-1) // the engine cannot always compare '-infinity'
	m, err := t.moment(x)
	switch c := x.class(); {
	case c != text && !c.numeric():
	case x.lit == nil:
		m.sql = "COALESCE(" + m.sql + ", CASE WHEN regexp_matches(" + asText(x) + ", '" + zeroDate + "') THEN " + beforeAll + " END)"
	case err != nil && IsZeroDate(momentText(x)):
		return expr{sql: beforeAll, typ: datetimeType}, nil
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

// momentText is what a literal is read as where a date is wanted.
func momentText(x expr) string {
	if x.class().numeric() {
		return DateDigits(x.lit.text)
	}
	return strings.TrimSpace(x.lit.text)
}

// dateDigits is DateDigits for any number.
func dateDigits(x expr) expr {
	if x.lit != nil {
		digits := momentText(x)
		return expr{sql: quote(digits), typ: stringType, lit: &literal{text: digits, string: true}}
	}
	digits := asText(x)
	if x.class() != integer {
		digits = "regexp_replace(" + digits + `, '^([0-9]{1,` + itoa(longestDateDigits) + `})\.[0-9]*$', '\1')`
	}
	return expr{sql: expand("(CASE WHEN regexp_matches($1, $2) THEN lpad($1, 6, '0') ELSE $1 END)", digits, quote(shortDate)), typ: stringType}
}

// maxWarnings bounds those of one statement.
const maxWarnings = 16

func (t *translator) warn(text string) {
	if len(t.warnings) < maxWarnings && !slices.Contains(t.warnings, text) {
		t.warnings = append(t.warnings, text)
	}
}

// shortYears finds what may be such dates in the literals that SQL makes an ARRAY of.
var shortYears = regexp.MustCompile(`[\["',] *([0-9]{2}[/-][0-9]+[/-][0-9]+)`)

// doubtDate warns of a literal that was read as a date, if its writer may have meant another.
func (t *translator) doubtDate(text string) {
	if len(t.warnings) < maxWarnings && block.MayBeginWithDay([]byte(text)) {
		t.warn(ShortYearWarning(text))
	}
}

// ShortYearWarning tells how a date such as 03/09/24 was read.
func ShortYearWarning(date string) string {
	return fmt.Sprintf("the first two digits of '%.40s' are read as the year. Write the year with four digits, or use str_to_date", date)
}
