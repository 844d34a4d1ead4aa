package translate

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

var dateFuncs = map[string]function{
	"year":       {1, 1, datePart("year(", ")")},
	"month":      {1, 1, datePart("month(", ")")},
	"day":        {1, 1, datePart("day(", ")")},
	"dayofmonth": {1, 1, datePart("day(", ")")},
	"quarter":    {1, 1, datePart("quarter(", ")")},
	"dayofyear":  {1, 1, datePart("dayofyear(", ")")},
	"weekofyear": {1, 1, datePart("weekofyear(", ")")},
	// 1 is Sunday in MySQL, 0 in DuckDB.
	"dayofweek": {1, 1, datePart("(dayofweek(", ") + 1)")},
	// 0 is Monday.
	"weekday":     {1, 1, datePart("(isodow(", ") - 1)")},
	"hour":        {1, 1, timePart("hour($1)", "// 3600000000")},
	"minute":      {1, 1, timePart("minute($1)", "// 60000000 % 60")},
	"second":      {1, 1, timePart("second($1)", "// 1000000 % 60")},
	"microsecond": {1, 1, timePart("(microsecond($1) % 1000000)", "% 1000000")},
	"dayname":     {1, 1, momentFunc(func(m expr) (expr, error) { return result(stringType, "dayname(", m.sql, ")") })},
	"monthname":   {1, 1, momentFunc(func(m expr) (expr, error) { return result(stringType, "monthname(", m.sql, ")") })},
	"date":        {1, 1, momentFunc(func(m expr) (expr, error) { return dateOf(m), nil })},
	"to_date":     {1, 1, momentFunc(func(m expr) (expr, error) { return dateOf(m), nil })},
	"timestamp":   {1, 2, timestamp},
	"last_day":    {1, 1, momentFunc(func(m expr) (expr, error) { return result(dateType, "last_day(", m.sql, ")") })},
	"to_days": {1, 1, momentFunc(func(m expr) (expr, error) {
		return result(bigType, "date_diff('day', DATE '0000-01-01', ", dateOf(m).sql, ")")
	})},
	"week":       orNull(bigType, function{1, 2, weekFunc(false)}),
	"yearweek":   orNull(bigType, function{1, 2, weekFunc(true)}),
	"convert_tz": {3, 3, convertZone},
	"from_days":  formula(dateType, "CASE WHEN $1 BETWEEN 0 AND DATE '9999-12-31' - DATE '0000-01-01' THEN DATE '0000-01-01' + CAST($1 AS INTEGER) END", aCount),
	"to_iso8601": {1, 1, momentFunc(func(m expr) (expr, error) {
		if m.typ.Kind == value.Date {
			return result(stringType, asText(m))
		}
		return result(stringType, "strftime(", m.sql, ", '%Y-%m-%dT%H:%M:%S.%f')")
	})},
	"datediff": {2, 2, func(t *translator, a []expr) (expr, error) {
		l, r, err := t.moments(a)
		return expr{sql: "date_diff('day', " + dateOf(r).sql + ", " + dateOf(l).sql + ")", typ: bigType}, err
	}},
	"date_format": orNull(stringType, function{2, 2, func(t *translator, a []expr) (expr, error) {
		f, err := formatArg(a[1], dateSpecs)
		if err != nil {
			return expr{}, err
		}
		m, err := t.moment(a[0])
		if err != nil {
			return expr{}, err
		}
		return result(stringType, f.write(m.sql))
	}}),
	"str_to_date": orNull(datetimeType, function{2, 2, func(t *translator, a []expr) (expr, error) {
		f, err := formatArg(a[1], dateSpecs)
		if err != nil {
			return expr{}, err
		}
		s := "formatted_moment(" + t.text(a[0]) + ", " + quote(f.mysql) + ")"
		switch {
		case !f.time:
			return result(dateType, "CAST(", s, " AS DATE)")
		case !f.date:
			return result(timeType(f.typ().Scale), "epoch_us(CAST(", s, " AS TIME))")
		}
		return result(f.typ(), s)
	}}),
	"date_trunc": orNull(datetimeType, function{2, 2, func(t *translator, a []expr) (expr, error) {
		when, unit := a[0], a[1] // Doris takes them in either order
		if when.lit != nil && truncUnits[strings.ToLower(when.lit.text)] {
			when, unit = unit, when
		}
		if unit.lit == nil || !truncUnits[strings.ToLower(unit.lit.text)] {
			return expr{}, doriserr.New(doriserr.Unsupported, "the unit of date_trunc must be one of the constants 'year', 'quarter', 'month', 'week', 'day', 'hour', 'minute' and 'second'")
		}
		m, err := t.moment(when)
		if err != nil {
			return expr{}, err
		}
		s := "date_trunc(" + quote(strings.ToLower(unit.lit.text)) + ", " + m.sql + ")"
		if strings.EqualFold(unit.lit.text, "week") {
			s = "in_calendar(" + s + ")" // the year 0 begins on a Saturday
		}
		if m.typ.Kind == value.Date {
			return result(dateType, "CAST(", s, " AS DATE)")
		}
		return result(datetimeType, s)
	}}),
	"curdate": {0, 0, currentDate}, "current_date": {0, 0, currentDate},
	"utc_date": {0, 0, func(t *translator, _ []expr) (expr, error) { return dateLiteral(t.now().UTC()), nil }},
	"now":      clockFunc("now"), "sysdate": clockFunc("sysdate"), "current_timestamp": clockFunc("current_timestamp"),
	"localtime": clockFunc("localtime"), "localtimestamp": clockFunc("localtimestamp"), "utc_timestamp": clockFunc("utc_timestamp"),
	"curtime": clockFunc("curtime"), "current_time": clockFunc("current_time"), "utc_time": clockFunc("utc_time"),

	"unix_timestamp": {0, 2, unixTimestamp},
	"from_unixtime":  {1, 2, fromUnixtime},

	"from_second":           fromEpoch(0),
	"from_millisecond":      fromEpoch(3),
	"from_microsecond":      fromEpoch(6),
	"second_timestamp":      toEpoch(0),
	"millisecond_timestamp": toEpoch(3),
	"microsecond_timestamp": toEpoch(6),

	"datetime":          {1, 1, momentFunc(func(m expr) (expr, error) { return stampOf(m), nil })},
	"add_months":        {2, 2, func(t *translator, a []expr) (expr, error) { return t.apply("months_add", a) }},
	"to_monday":         formula(dateType, "CASE WHEN $1 BETWEEN DATE '1970-01-01' AND DATE '1970-01-04' THEN DATE '1970-01-01' ELSE in_calendar(date_trunc('week', $1)) END", aDate),
	"year_of_week":      formula(intType, "isoyear($1)", aDate),
	"to_seconds":        formula(bigType, "date_sub('second', TIMESTAMP '0000-01-01', $1)", aStamp),
	"milliseconds_add":  addMillis("+"),
	"milliseconds_sub":  addMillis("-"),
	"milliseconds_diff": formula(bigType, "date_sub('millisecond', $2, $1)", aStamp, aStamp),
	"makedate": formula(dateType, "CASE WHEN $1 BETWEEN 0 AND 9999 THEN CASE WHEN $2 BETWEEN 1 AND DATE '10000-01-01' - make_date($1, 1, 1) "+
		"THEN make_date($1, 1, 1) + CAST($2 - 1 AS INTEGER) END END", aCount, aCount),
}

// timestamp is a moment, and adds a time to it if there is one.
func timestamp(t *translator, a []expr) (expr, error) {
	m, err := t.moment(a[0])
	if err != nil || len(a) == 1 {
		return stampOf(m), err
	}
	return t.apply("addtime", []expr{stampOf(m), a[1]})
}

func addMillis(sign string) function {
	return formula(datetime(value.MaxDateTimeScale), "CASE WHEN $2 BETWEEN -4e14 AND 4e14 THEN in_calendar($1 "+sign+" to_microseconds($2 * 1000)) END", aStamp, aLong)
}

var truncUnits = map[string]bool{"year": true, "quarter": true, "month": true, "week": true, "day": true, "hour": true, "minute": true, "second": true}

func momentFunc(f func(expr) (expr, error)) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		m, err := t.moment(a[0])
		if err != nil {
			return expr{}, err
		}
		return f(m)
	}
}

func datePart(before, after string) func(*translator, []expr) (expr, error) {
	return momentFunc(func(m expr) (expr, error) { return result(bigType, before, m.sql, after) })
}

// timePart takes a part from a timestamp, or from the microseconds of a time.
func timePart(ofStamp, ofMicros string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		if mayBeTime(a[0]) {
			return formula(bigType, "abs($1) "+ofMicros, aTime).build(t, a)
		}
		stamp, err := aStamp(t, a[0])
		return expr{sql: expand(ofStamp, stamp), typ: bigType}, err
	}
}

func (t *translator) moments(a []expr) (l, r expr, err error) {
	if l, err = t.moment(a[0]); err == nil {
		r, err = t.moment(a[1])
	}
	return l, r, err
}

func currentDate(t *translator, _ []expr) (expr, error) { return dateLiteral(t.now()), nil }

func dateLiteral(now time.Time) expr {
	s := now.Format(time.DateOnly)
	return expr{sql: "DATE '" + s + "'", typ: dateType, lit: &literal{text: s}}
}

// clockFunc gives the present, with as many fraction digits as its argument says.
func clockFunc(name string) function {
	return orNull(datetimeType, function{0, 1, func(t *translator, a []expr) (expr, error) {
		if len(a) == 0 {
			return t.currentTime(name, 0)
		}
		n, ok := digitsArg(a[0])
		if !ok {
			return expr{}, unsupported("a computed precision")
		}
		return t.currentTime(name, n)
	}})
}

// currentTime: the statement has one time.
func (t *translator) currentTime(name string, scale int) (expr, error) {
	if scale < 0 || scale > value.MaxDateTimeScale {
		return expr{}, doriserr.New(doriserr.Analysis, "Too-big precision %d specified for '%s'. Maximum is %d.", scale, name, value.MaxDateTimeScale)
	}
	now := t.now()
	if strings.HasPrefix(name, "utc_") {
		now = now.UTC()
	}
	layout := "15:04:05"
	if scale > 0 {
		layout += "." + strings.Repeat("0", scale)
	}
	switch name {
	case "curtime", "current_time", "utc_time":
		s := now.Format(layout)
		return expr{sql: quote(s), typ: stringType, lit: &literal{text: s, string: true, clock: true}}, nil
	}
	s := now.Format("2006-01-02 " + layout)
	return expr{sql: "TIMESTAMP '" + s + "'", typ: datetime(uint8(scale)), lit: &literal{text: s}}, nil
}

// format is a date format in DuckDB's notation, and in MySQL's.
type format struct {
	// pieces come before duck, if the format has specifiers that strftime lacks.
	pieces               []formatPiece
	duck, mysql          string
	date, time, fraction bool
}

// formatPiece is a format of strftime followed by SQL in which $1 is the timestamp.
type formatPiece struct{ duck, sql string }

// write is SQL for the text of a timestamp.
func (f format) write(stamp string) string {
	strftime := func(duck string) string {
		if duck == "" {
			return "''" // which strftime refuses
		}
		return "strftime(" + stamp + ", " + quote(duck) + ")"
	}
	if f.pieces == nil {
		return strftime(f.duck)
	}
	var parts []string
	for _, p := range f.pieces {
		parts = append(parts, strftime(p.duck), expand(p.sql, stamp))
	}
	return "(" + strings.Join(parts, " || ") + " || " + strftime(f.duck) + ")"
}

// maxPieces bounds how often a format repeats its timestamp's SQL.
const maxPieces = 8

// dateSpecs are the specifiers that strftime lacks. Weeks of %V and %X belong to the year of their Sunday.
var dateSpecs = map[byte]string{
	'D': "day($1) || COALESCE(CASE WHEN day($1) // 10 <> 1 THEN ['st', 'nd', 'rd'][day($1) % 10] END, 'th')",
	'u': "printf('%02d', (dayofyear($1) - isodow($1) + 10) // 7)",
	'V': "strftime($1 - to_days(CAST(dayofweek($1) AS INTEGER)), '%U')",
	'X': "strftime($1 - to_days(CAST(dayofweek($1) AS INTEGER)), '%Y')",
}

func (f format) typ() value.Type {
	if f.fraction {
		return datetime(value.MaxDateTimeScale)
	}
	return datetimeType
}

// formatSpecs are MySQL's specifiers in the notation of strftime.
var formatSpecs = map[byte]string{
	'a': "%a", 'b': "%b", 'c': "%-m", 'd': "%d", 'e': "%-d", 'f': "%f",
	'H': "%H", 'h': "%I", 'I': "%I", 'i': "%M", 'j': "%j", 'k': "%-H", 'l': "%-I",
	'M': "%B", 'm': "%m", 'p': "%p", 'r': "%I:%M:%S %p", 'S': "%S", 's': "%S",
	'T': "%H:%M:%S", 'U': "%U", 'W': "%A", 'w': "%w", 'Y': "%Y", 'y': "%y", '%': "%%",
	'v': "%V", 'x': "%G",
}

// javaFormats are Doris' other notation.
var javaFormats = map[string]string{
	"yyyyMMdd": "%Y%m%d", "yyyy-MM-dd": "%Y-%m-%d", "yyyy-MM-dd HH:mm:ss": "%Y-%m-%d %H:%i:%s",
}

// formatArg translates a format; computed has SQL for the specifiers that strftime must not get.
func formatArg(e expr, computed map[byte]string) (format, error) {
	if e.lit == nil || !e.lit.string {
		return format{}, unsupported("a computed date format")
	}
	s := e.lit.text
	if j, ok := javaFormats[s]; ok {
		s = j
	}
	f := format{mysql: s}
	var sb strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] != '%' || i+1 == len(s) {
			if s[i] == '%' {
				sb.WriteByte('%')
			}
			sb.WriteByte(s[i])
			continue
		}
		i++
		_, ofDate := dateSpecs[s[i]]
		f.date = f.date || ofDate
		if sql, ok := computed[s[i]]; ok {
			if f.pieces = append(f.pieces, formatPiece{sb.String(), sql}); len(f.pieces) > maxPieces {
				return format{}, tooComplex("a date format repeats %" + s[i:i+1] + " too often")
			}
			sb.Reset()
			continue
		}
		to, ok := formatSpecs[s[i]]
		if !ok && !ofDate {
			return format{}, unsupported("date format %%%c", s[i])
		}
		ofTime := strings.IndexByte("HhIiklprSsTf", s[i]) >= 0
		f.time, f.date = f.time || ofTime, f.date || !ofTime && s[i] != '%'
		f.fraction = f.fraction || s[i] == 'f'
		sb.WriteString(to)
	}
	f.duck = sb.String()
	return f, nil
}

// intervalFuncs make an interval of a number of units. More than most of them are longer than
// the calendar, and may overflow in the engine.
var intervalFuncs = map[string]struct {
	fn, factor string
	days       bool
	most       int64
}{
	"year": {"to_years", "", true, 2e4}, "quarter": {"to_months", "3 * ", true, 8e4}, "month": {"to_months", "", true, 2e5},
	"week": {"to_days", "7 * ", true, 1e6}, "day": {"to_days", "", true, 7e6}, "hour": {"to_hours", "", false, 1e8},
	"minute": {"to_minutes", "", false, 6e9}, "second": {"to_seconds", "", false, 4e11}, "microsecond": {"to_microseconds", "", false, 4e17},
}

// unitCall translates the functions that name a unit of time.
func (t *translator) unitCall(e *syntax.Call, sc *scope) (expr, error) {
	a, err := t.exprs(e.Args, sc)
	switch {
	case err != nil:
		return expr{}, err
	case e.Name == "extract":
		return t.extract(e.Unit, a[0])
	case e.Name == "array_range":
		return t.momentRange(a[0], a[1], a[2], e.Unit)
	case e.Name == "timestampdiff":
		return t.unitsBetween(e.Unit, a[0], a[1])
	}
	return t.addInterval(a[0], a[1], e.Unit, e.Name == "date_sub")
}

// addInterval keeps a DATE a DATE if the unit is a day or more.
func (t *translator) addInterval(d, n expr, unit string, sub bool) (out expr, _ error) {
	f, ok := intervalFuncs[unit]
	if !ok {
		return expr{}, unsupported("INTERVAL %s", unit)
	}
	m, err := t.moment(d)
	if err != nil {
		return expr{}, err
	}
	defer func() { t.noteMoment(out, m, n, unit, sub) }()
	num := t.number(n)
	if count, err := strconv.ParseInt(literalText(num), 10, 64); n.null {
		num = nullOf(bigType)
	} else if err != nil || count < -f.most || count > f.most {
		num.sql = fmt.Sprintf("(CASE WHEN abs(%s) <= %d THEN %s END)", doubleArg(t, num), f.most, num.sql)
	}
	scale := scaleOf(m.typ)
	iv := f.fn + "(" + f.factor + "CAST(" + num.sql + " AS "
	switch {
	case f.days:
		iv += "INTEGER))"
	case unit == "second" && num.class() != integer:
		iv = "to_microseconds(CAST(round(" + t.arithmetic(syntax.Mul, num, integerLiteral("1000000")).sql + ") AS BIGINT))"
		scale = value.MaxDateTimeScale
	default:
		iv += "BIGINT))"
	}
	if unit == "microsecond" {
		scale = value.MaxDateTimeScale
	}
	op := " + "
	if sub {
		op = " - "
	}
	if f.days && m.typ.Kind == value.Date {
		return result(dateType, "CAST(in_calendar(", m.sql, op, iv, ") AS DATE)")
	}
	typ := datetime(scale)
	if m.class() == unknown {
		typ = value.Type{}
	}
	out = expr{sql: "in_calendar(" + stampOf(m).sql + op + iv + ")", typ: typ}
	if f.days {
		out.dateOnly = t.daysLater(d)
	}
	return out, nil
}

// unitsBetween counts whole units from a to b.
func (t *translator) unitsBetween(unit string, a, b expr) (expr, error) {
	if _, ok := intervalFuncs[unit]; !ok {
		return expr{}, unsupported("INTERVAL %s", unit)
	}
	from, to, err := t.moments([]expr{a, b})
	if err != nil {
		return expr{}, err
	}
	a2, b2 := stampOf(from).sql, stampOf(to).sql
	switch unit {
	case "month":
		return result(bigType, monthsBetween(a2, b2))
	case "quarter":
		return result(bigType, "(", monthsBetween(a2, b2), " // 3)")
	case "year":
		return result(bigType, "(", monthsBetween(a2, b2), " // 12)")
	}
	return result(bigType, "date_sub(", quote(unit), ", ", a2, ", ", b2, ")")
}

// monthsBetween counts whole months by the day and time within the month: from
// January 31 to February 29 is none. DuckDB counts one, as both end a month.
func monthsBetween(a, b string) string {
	rest := func(x string) string { return "epoch_us(" + x + ") - epoch_us(date_trunc('month', " + x + "))" }
	n := "date_diff('month', " + a + ", " + b + ")"
	return "(CASE WHEN " + b + " >= " + a + " THEN " + n + " - CAST(" + rest(b) + " < " + rest(a) + " AS BIGINT) ELSE " +
		n + " + CAST(" + rest(b) + " > " + rest(a) + " AS BIGINT) END)"
}

// compoundUnits are the units that EXTRACT answers with the digits of several fields.
var compoundUnits = map[string]string{
	"year_month": "%Y%m", "day_hour": "%d%H", "day_minute": "%d%H%i", "day_second": "%d%H%i%s",
	"hour_minute": "%H%i", "hour_second": "%H%i%s", "minute_second": "%i%s",
}

func (t *translator) extract(unit string, from expr) (expr, error) {
	if layout, ok := compoundUnits[unit]; ok {
		digits, err := t.apply("date_format", []expr{from, {lit: &literal{text: layout, string: true}}})
		return expr{sql: "CAST(" + digits.sql + " AS BIGINT)", typ: bigType}, err
	}
	if _, ok := intervalFuncs[unit]; !ok {
		return expr{}, unsupported("EXTRACT of %s", unit)
	}
	return t.apply(unit, []expr{from})
}

// unitFuncs are Doris' own names: days_add(d, n), hours_sub(d, n),
// months_diff(a, b), ..., and date_add with a number of days.
func unitFuncs() map[string]function {
	out := map[string]function{}
	for unit := range intervalFuncs {
		out[unit+"s_add"] = function{2, 2, func(t *translator, a []expr) (expr, error) { return t.addInterval(a[0], a[1], unit, false) }}
		out[unit+"s_sub"] = function{2, 2, func(t *translator, a []expr) (expr, error) { return t.addInterval(a[0], a[1], unit, true) }}
		out[unit+"s_diff"] = function{2, 2, func(t *translator, a []expr) (expr, error) { return t.unitsBetween(unit, a[1], a[0]) }}
	}
	for name, sub := range map[string]bool{"date_add": false, "adddate": false, "date_sub": true, "subdate": true} {
		out[name] = function{2, 2, func(t *translator, a []expr) (expr, error) { return t.addInterval(a[0], a[1], "day", sub) }}
	}
	return out
}
