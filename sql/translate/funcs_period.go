package translate

import (
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/value"
)

// periodFuncs round to periods: minute_floor(d), minute_floor(d, 5), minute_ceil(d, origin),
// minute_ceil(d, 5, origin) and so on for each unit.
func periodFuncs() map[string]function {
	out := map[string]function{}
	for _, unit := range []string{"year", "quarter", "month", "week", "day", "hour", "minute", "second"} {
		out[unit+"_floor"] = function{1, 3, func(t *translator, a []expr) (expr, error) { return t.toPeriod(a, unit, false) }}
		out[unit+"_ceil"] = function{1, 3, func(t *translator, a []expr) (expr, error) { return t.toPeriod(a, unit, true) }}
	}
	return out
}

// toPeriod is the last start of a period up to a moment, or the first one from it on.
func (t *translator) toPeriod(a []expr, unit string, up bool) (expr, error) {
	f := intervalFuncs[unit]
	period, origin := "1", expr{sql: "TIMESTAMP '0001-01-01 00:00:00'", typ: datetimeType}
	rest := a[1:]
	if len(rest) == 2 || len(rest) == 1 && rest[0].class().numeric() {
		// Any period that is longer than the calendar has the same effect.
		most := strconv.FormatInt(f.most, 10)
		period = expand("(CASE WHEN $1 > "+most+" THEN "+most+" WHEN $1 > 0 THEN $1 END)", t.long(rest[0]))
		if n, err := strconv.ParseInt(literalText(rest[0]), 10, 64); err == nil && n < 1 {
			return expr{}, doriserr.New(doriserr.Analysis, "the period must be a positive integer")
		} else if err == nil {
			period = strconv.FormatInt(min(n, f.most), 10)
		}
		rest = rest[1:]
	}
	m, err := t.moment(a[0])
	if err != nil {
		return expr{}, err
	}
	if a[0].class() == text && a[0].lit == nil {
		m.typ.Scale = 0 // only the origin can give the result a fraction
	}
	if len(rest) == 1 {
		if origin, err = t.moment(rest[0]); err != nil {
			return expr{}, err
		}
	}
	at, from := stampOf(m).sql, stampOf(origin).sql
	var start, next string
	switch unit {
	case "year", "quarter", "month":
		months := "(" + period + " * " + itoa(int(unitMonths[unit])) + ")"
		n := "date_diff('month', " + from + ", " + at + ")"
		n = "(" + n + " - CAST(" + from + " + to_months(CAST(" + n + " AS INTEGER)) > " + at + " AS BIGINT))"
		n += " - ((" + n + " % " + months + ") + " + months + ") % " + months
		// Both count from the origin, whose day the month of start may lack.
		start = "(" + from + " + to_months(CAST(" + n + " AS INTEGER)))"
		next = from + " + to_months(CAST(" + n + " + " + months + " AS INTEGER))"
	default:
		step := f.fn + "(CAST(" + f.factor + period + " AS BIGINT))"
		if f.days {
			step = f.fn + "(CAST(" + f.factor + period + " AS INTEGER))"
		}
		start = "time_bucket(" + step + ", " + at + ", " + from + ")"
		next = start + " + " + step
	}
	if up {
		start = "(CASE WHEN " + start + " = " + at + " THEN " + at + " ELSE " + next + " END)"
	}
	start = "in_calendar(" + start + ")"
	if m.typ.Kind == value.Date && f.days && (len(rest) == 0 || rest[0].typ.Kind == value.Date) {
		return result(dateType, "CAST(", start, " AS DATE)")
	}
	return result(datetime(max(scaleOf(m.typ), scaleOf(origin.typ))), start)
}

// weekOf is the year and the number of the week by one of MySQL's modes: odd ones begin
// weeks on Monday; in 1, 3, 4 and 6 the first week has four days in the year or more.
// Each week then belongs to the year of one of its days.
func weekOf(d string, mode int) (year, week string) {
	first := "dayofweek(" + d + ")"
	if mode%2 == 1 {
		first = "(isodow(" + d + ") - 1)"
	}
	day := "(" + d + " - CAST(" + first + " AS INTEGER))"
	if mode == 1 || mode == 3 || mode == 4 || mode == 6 {
		day = "(" + d + " - CAST(" + first + " AS INTEGER) + 3)"
	}
	return "year(" + day + ")", "((dayofyear(" + day + ") + 6) // 7)"
}

// weekFunc is week, or yearweek, which counts no week 0.
func weekFunc(withYear bool) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		mode := 0
		if len(a) == 2 {
			var ok bool
			if mode, ok = digitsArg(a[1]); !ok || mode < 0 || mode > 7 {
				return expr{}, doriserr.New(doriserr.Unsupported, "the mode of week and yearweek must be a constant from 0 to 7")
			}
		}
		m, err := t.moment(a[0])
		if err != nil {
			return expr{}, err
		}
		d := dateOf(m).sql
		if withYear {
			year, week := weekOf(d, mode|2)
			return result(bigType, "(", year, " * 100 + ", week, ")")
		}
		year, week := weekOf(d, mode)
		if mode&2 != 0 {
			return result(bigType, week)
		}
		return result(bigType, "(CASE WHEN ", year, " < year(", d, ") THEN 0 WHEN ", year, " > year(", d, ") THEN 53 ELSE ", week, " END)")
	}
}

// convertZone moves a moment from one time zone to another; NULL if one is unknown.
func convertZone(t *translator, a []expr) (expr, error) {
	m, err := t.moment(a[0])
	if err != nil {
		return expr{}, err
	}
	return result(datetime(scaleOf(m.typ)), "CAST(convert_zone(strftime(", stampOf(m).sql, ", '%Y-%m-%d %H:%M:%S.%f'), ", t.zoneName(a[1]), ", ", t.zoneName(a[2]), ") AS TIMESTAMP)")
}

// zoneName is SQL for the name of a zone. SYSTEM is the frontend's, as in SET time_zone, whichever backend computes.
func (t *translator) zoneName(x expr) string {
	if x.lit != nil && !strings.EqualFold(strings.TrimSpace(x.lit.text), "SYSTEM") {
		return t.text(x)
	}
	return "regexp_replace(" + t.text(x) + `, '(?i)^\s*system\s*$', ` + quote(value.SystemZone()) + ")"
}
