package translate

import (
	"regexp"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/value"
)

// In the engine a TIME is a BIGINT of microseconds. These functions also take texts such as
// '-100:30:00', and the time of a date.
var timeFuncs = map[string]function{
	"time": {1, 1, func(t *translator, a []expr) (expr, error) {
		micros, err := aTime(t, a[0])
		return timeOf(micros, t.timeScale(a)), err
	}},
	"addtime":     addTime(" + "),
	"subtime":     addTime(" - "),
	"timediff":    {2, 2, timeDiff},
	"time_format": orNull(stringType, function{2, 2, timeFormat}),
	"time_to_sec": formula(intType, "$1 // 1000000", aTime),
	"sec_to_time": {1, 1, func(t *translator, a []expr) (expr, error) {
		if n := t.number(a[0]); n.class() == float || n.class() == decimal && n.typ.Scale > 0 {
			seconds := expand("CASE WHEN isnan($1) THEN NULL WHEN abs($1) > 1e7 THEN sign($1) * 1e7 ELSE $1 END", doubleArg(t, n))
			return timeOf("CAST("+seconds+" * 1000000 AS BIGINT)", value.MaxDateTimeScale), nil
		}
		return timeOf("(CAST("+t.count(a[0])+" AS HUGEINT) * 1000000)", 0), nil
	}},
	"maketime": {3, 3, func(t *translator, a []expr) (expr, error) {
		return timeOf(expand("(CASE WHEN $2 BETWEEN 0 AND 59 AND $4 >= 0 AND $3 <= 59 THEN (CAST($1 AS HUGEINT) * 3600 + if($1 < 0, -1, 1) * ($2 * 60 + $3)) * 1000000 END)",
			t.count(a[0]), t.count(a[1]), t.count(a[2]), doubleArg(t, a[2])), 0), nil
	}},
}

// maxTime is 838:59:59, where MySQL's times end.
const maxTime = "3020399000000"

// timeForm matches the spellings of value.ParseTime that have no date. Eight digits or more are a date.
const timeForm = `^ *[-+]?(?:[0-9]{1,7}|[0-9]{1,2} [0-9:]+|[0-9]{1,3}:[0-9:]+)(?:\.[0-9]*)? *$`

var timeFormRegexp = regexp.MustCompile(timeForm)

// mayBeTime reports whether x is a TIME, or a text or a number that is not known to be a date.
func mayBeTime(x expr) bool {
	c := x.class()
	return c == clock || (c == text || c.numeric()) && (x.lit == nil || timeFormRegexp.MatchString(x.lit.text))
}

// spellsTime reports whether x is a text that is known to hold a time. Digits alone may be a date too.
func spellsTime(x expr) bool {
	return strings.Contains(literalText(x), ":") && mayBeTime(x) || x.times
}

// parsedTime is the microseconds of a TIME, or of a text or a number that holds one, else NULL.
func parsedTime(x expr) string {
	if x.class() == clock {
		return x.sql
	}
	// The engine reads the usual spelling faster, and up to 999 hours.
	return expand(`COALESCE(epoch_us(TRY_CAST(regexp_extract($1, '^-?[0-9]{1,3}:[0-5]?[0-9](:[0-5]?[0-9](\.[0-9]+)?)?$') AS INTERVAL)), `+
		"CASE WHEN regexp_matches($1, $2) THEN CAST(time_micros(ltrim(trim($1, ' '), '+'), '6') AS BIGINT) END)", asText(unquoted(x)), quote(timeForm))
}

// aTime is the microseconds of a time, or those since midnight of a date.
func aTime(t *translator, x expr) (string, error) {
	if mayBeTime(x) && x.lit != nil || x.class() == clock {
		return parsedTime(x), nil
	}
	stamp, err := aStamp(t, x)
	micros := "epoch_us(CAST(" + stamp + " AS TIME))"
	if mayBeTime(x) {
		micros = "COALESCE(" + parsedTime(x) + ", " + micros + ")"
	}
	return micros, err
}

// timeScale is the largest number of fraction digits that the arguments may have.
func (t *translator) timeScale(a []expr) (scale int) {
	for _, x := range a {
		if x.class() == clock {
			scale = max(scale, int(x.typ.Scale))
		} else if x.lit != nil && mayBeTime(x) {
			_, fraction, _ := strings.Cut(strings.TrimSpace(x.lit.text), ".")
			scale = max(scale, len(fraction))
		} else {
			m, _ := t.moment(x) // the caller reports the error
			scale = max(scale, int(scaleOf(m.typ)))
		}
	}
	return min(scale, value.MaxDateTimeScale)
}

// timeOf makes a TIME of microseconds: it keeps them in range, and cuts off digits beyond scale.
func timeOf(micros string, scale int) expr {
	unit := "1" + strings.Repeat("0", value.MaxDateTimeScale-scale)
	clamped := "CASE WHEN abs($1) > " + maxTime + " THEN sign($1) * " + maxTime + " ELSE $1 END"
	return expr{sql: "(CAST(" + expand(clamped, micros) + " AS BIGINT) // " + unit + " * " + unit + ")", typ: timeType(uint8(scale))}
}

// timeText is a TIME as a client sees it.
func timeText(x expr) string {
	s := "CAST(to_microseconds(" + x.sql + ") AS VARCHAR)"
	if x.typ.Scale == 0 {
		return s
	}
	padded := "regexp_replace(" + s + `, '(:[0-9]+)$', '\1.') || '000000'`
	return "regexp_extract(" + padded + `, '^[^.]*\..{` + itoa(int(x.typ.Scale)) + "}')"
}

// castTime converts the text of x by the rules of a column; NULL if that is not a time.
func castTime(x expr, typ value.Type) expr {
	if x.class() == date {
		x = stampOf(x)
	}
	return expr{sql: "CAST(time_micros(" + asText(x) + ", '" + itoa(int(typ.Scale)) + "') AS BIGINT)", typ: typ}
}

func timeLiteral(s string, scale uint8) (expr, error) {
	micros, err := value.ParseTime([]byte(s), scale)
	if err != nil {
		return expr{}, doriserr.New(doriserr.Analysis, "Incorrect TIME value: '%s'", s)
	}
	return expr{sql: "CAST(" + strconv.FormatInt(micros, 10) + " AS BIGINT)", typ: timeType(scale)}, nil
}

// comparedTime is a text that is compared with a TIME. A literal has to be one.
func comparedTime(x expr) (expr, error) {
	if x.lit != nil {
		return timeLiteral(x.lit.text, value.MaxDateTimeScale)
	}
	return castTime(x, timeType(value.MaxDateTimeScale)), nil
}

// addTime is addtime or subtime: the result is a DATETIME for a date, else a TIME.
func addTime(sign string) function {
	return function{2, 2, func(t *translator, a []expr) (expr, error) {
		span, err := aTime(t, a[1])
		if err != nil {
			return expr{}, err
		}
		if a[0].class() == clock || spellsTime(a[0]) {
			return timeOf("("+parsedTime(a[0])+sign+span+")", t.timeScale(a)), nil
		}
		stamp, err := aStamp(t, a[0])
		return expr{sql: "in_calendar(" + stamp + sign + "to_microseconds(" + span + "))", typ: datetime(uint8(t.timeScale(a)))}, err
	}}
}

// timeDiff subtracts two times or two dates; one of each gives NULL.
func timeDiff(t *translator, a []expr) (expr, error) {
	times, stamps := [2]string{"NULL", "NULL"}, [2]string{"NULL", "NULL"}
	for i, x := range a {
		if mayBeTime(x) {
			if times[i] = parsedTime(x); x.lit != nil || x.class() == clock {
				continue
			}
		}
		stamp, err := aStamp(t, x)
		if err != nil {
			return expr{}, err
		}
		stamps[i] = "epoch_us(" + stamp + ")"
	}
	return timeOf(expand("COALESCE($1 - $2, $3 - $4)", times[0], times[1], stamps[0], stamps[1]), t.timeScale(a)), nil
}

// timeFormat is date_format for a time, which may have a sign and more than 23 hours.
func timeFormat(t *translator, a []expr) (expr, error) {
	micros, err := aTime(t, a[0])
	if err != nil {
		return expr{}, err
	}
	f, err := formatArg(a[1], timeSpecs)
	if err != nil {
		return expr{}, err
	}
	if f.date {
		return t.castTo(nullExpr, stringType)
	}
	return result(stringType, "CAST(if(", micros, " < 0, '-', '') || ", f.write("make_timestamp(abs("+micros+"))"), " AS VARCHAR)")
}

// timeSpecs count the hours since 1970 instead of those since midnight. The numbers of a date are zeros.
var timeSpecs = map[byte]string{
	'Y': zeros(4), 'y': zeros(2), 'm': zeros(2), 'd': zeros(2), 'c': zeros(1), 'e': zeros(1),
	'H': "printf('%02d', epoch_us($1) // 3600000000)",
	'k': "printf('%d', epoch_us($1) // 3600000000)",
	'T': "printf('%02d', epoch_us($1) // 3600000000) || strftime($1, ':%M:%S')",
}

// zeros is SQL for n zeros, or NULL if $1 is.
func zeros(n int) string { return "printf('%0" + itoa(n) + "d', 0 * year($1))" }
