package translate

import (
	"strings"

	"dorisgo/value"
)

// There is no type TIME. These functions read and write times as texts such as '-100:30:00',
// and compute in microseconds.
var timeFuncs = map[string]function{
	"time": {1, 1, func(t *translator, a []expr) (expr, error) {
		micros, err := aTime(t, a[0])
		return timeText(micros, t.timeScale(a)), err
	}},
	"timediff":    {2, 2, timeDiff},
	"time_format": {2, 2, timeFormat},
	"time_to_sec": formula(intType, "$1 // 1000000", aTime),
	"sec_to_time": {1, 1, func(t *translator, a []expr) (expr, error) {
		return timeText("(CAST("+t.bits(a[0])+" AS HUGEINT) * 1000000)", 0), nil
	}},
	"maketime": {3, 3, func(t *translator, a []expr) (expr, error) {
		return timeText(expand("(CASE WHEN $2 BETWEEN 0 AND 59 AND $3 BETWEEN 0 AND 59 THEN (CAST($1 AS HUGEINT) * 3600 + if($1 < 0, -1, 1) * ($2 * 60 + $3)) * 1000000 END)",
			t.bits(a[0]), t.bits(a[1]), t.bits(a[2])), 0), nil
	}},
}

// maxTime is 838:59:59, where MySQL's times end.
const maxTime = "3020399000000"

// mayBeTime reports whether x is a text that is not known to be a date.
func mayBeTime(x expr) bool {
	if x.lit == nil {
		return x.class() == text
	}
	hours, _, found := strings.Cut(strings.TrimPrefix(x.lit.text, "-"), ":")
	return found && len(hours) <= 3 && x.class() == text
}

// parsedTime is the microseconds of a text that holds a time without a date, else NULL.
func parsedTime(x expr) string {
	return "epoch_us(TRY_CAST(regexp_extract(" + x.sql + `, '^-?[0-9]{1,3}:[0-5]?[0-9](:[0-5]?[0-9](\.[0-9]+)?)?$') AS INTERVAL))`
}

// aTime is the microseconds of a time, or those since midnight of a date.
func aTime(t *translator, x expr) (string, error) {
	if mayBeTime(x) && x.lit != nil {
		return parsedTime(x), nil
	}
	stamp, err := aStamp(t, x)
	micros := "epoch_us(CAST(" + stamp + " AS TIME))"
	if mayBeTime(x) {
		micros = "COALESCE(" + parsedTime(x) + ", " + micros + ")"
	}
	return micros, err
}

// timeScale is the largest number of fraction digits that the arguments are known to have.
func (t *translator) timeScale(a []expr) (scale int) {
	for _, x := range a {
		if m, err := t.moment(x); err == nil && !mayBeTime(x) {
			scale = max(scale, int(scaleOf(m.typ)))
		} else if _, fraction, ok := strings.Cut(literalText(x), "."); ok {
			scale = max(scale, len(fraction))
		}
	}
	return min(scale, value.MaxDateTimeScale)
}

// timeText writes microseconds as a time with scale fraction digits.
func timeText(micros string, scale int) expr {
	clamped := "CASE WHEN abs($1) > " + maxTime + " THEN sign($1) * " + maxTime + " ELSE $1 END"
	s := "CAST(to_microseconds(CAST(" + expand(clamped, micros) + " AS BIGINT)) AS VARCHAR)"
	if scale == 0 {
		return expr{sql: "regexp_extract(" + s + ", '^[^.]*')", typ: stringType}
	}
	padded := "regexp_replace(" + s + `, '(:[0-9]+)$', '\1.') || '000000'`
	return expr{sql: "regexp_extract(" + padded + `, '^[^.]*\..{` + itoa(scale) + "}')", typ: stringType}
}

// timeDiff subtracts two times or two dates; one of each gives NULL.
func timeDiff(t *translator, a []expr) (expr, error) {
	times, stamps := [2]string{"NULL", "NULL"}, [2]string{"NULL", "NULL"}
	for i, x := range a {
		if mayBeTime(x) {
			if times[i] = parsedTime(x); x.lit != nil {
				continue
			}
		}
		stamp, err := aStamp(t, x)
		if err != nil {
			return expr{}, err
		}
		stamps[i] = "epoch_us(" + stamp + ")"
	}
	return timeText(expand("COALESCE($1 - $2, $3 - $4)", times[0], times[1], stamps[0], stamps[1]), t.timeScale(a)), nil
}

// timeFormat is date_format for a time, which may have a sign and more than 23 hours.
func timeFormat(t *translator, a []expr) (expr, error) {
	micros, err := aTime(t, a[0])
	if err != nil {
		return expr{}, err
	}
	f, err := formatArg(a[1], false, timeSpecs)
	if err != nil {
		return expr{}, err
	}
	if f.date {
		return t.castTo(nullExpr, stringType)
	}
	return result(stringType, "(if(", micros, " < 0, '-', '') || ", f.write("make_timestamp(abs("+micros+"))"), ")")
}

// timeSpecs count the hours since 1970 instead of those since midnight.
var timeSpecs = map[byte]string{
	'H': "printf('%02d', epoch_us($1) // 3600000000)",
	'k': "printf('%d', epoch_us($1) // 3600000000)",
	'T': "printf('%02d', epoch_us($1) // 3600000000) || strftime($1, ':%M:%S')",
}
