package function

import (
	"cmp"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/ranges"
	"dorisgo/value"
)

var dateFuncs = map[string]entry{
	"months_between": overloaded(formula(doubleType, "round("+fractionalMonths+", 8)", aDate, aDate),
		formula(doubleType, "CASE WHEN $3 THEN round("+fractionalMonths+", 8) WHEN NOT ($3) THEN "+fractionalMonths+" END", aDate, aDate, (*Translator).TruthOf)),

	"year":       bare(BigType, "year($1)", aTemporal).monotonic(ranges.Year),
	"month":      bare(BigType, "month($1)", aTemporal),
	"day":        bare(BigType, "day($1)", aTemporal),
	"dayofmonth": bare(BigType, "day($1)", aTemporal),
	"quarter":    bare(BigType, "quarter($1)", aTemporal),
	"dayofyear":  bare(BigType, "dayofyear($1)", aTemporal),
	"weekofyear": bare(BigType, "weekofyear($1)", aTemporal),
	// 1 is Sunday in MySQL, 0 in DuckDB.
	"dayofweek": bare(BigType, "(dayofweek($1) + 1)", aTemporal),
	// 0 is Monday.
	"weekday":     bare(BigType, "(isodow($1) - 1)", aTemporal),
	"hour":        takes(1, 1, timePart("hour($1)", "// 3600000000")),
	"minute":      takes(1, 1, timePart("minute($1)", "// 60000000 % 60")),
	"second":      takes(1, 1, timePart("second($1)", "// 1000000 % 60")),
	"microsecond": takes(1, 1, timePart("(microsecond($1) % 1000000)", "% 1000000")),
	"dayname":     bare(StringType, "dayname($1)", aTemporal),
	"monthname":   bare(StringType, "monthname($1)", aTemporal),
	"date":        takes(1, 1, toDate).monotonic(ranges.ToDate),
	"to_date":     takes(1, 1, toDate).monotonic(ranges.ToDate),
	"timestamp":   takes(1, 2, timestamp).monotonic(ranges.ToDate),
	"last_day":    bare(dateType, "last_day($1)", aTemporal).monotonic(ranges.LastDay),
	"to_days":     bare(BigType, "date_diff('day', DATE '0000-01-01', $1)", aDate).monotonic(ranges.Difference("day", false)),
	"week":        orNull(BigType, takes(1, 2, weekFunc(false))),
	"yearweek":    orNull(BigType, takes(1, 2, weekFunc(true))),
	"convert_tz":  takes(3, 3, convertZone).monotonic(ranges.ConvertZone),
	"from_days":   formula(dateType, "CASE WHEN $1 BETWEEN 0 AND DATE '9999-12-31' - DATE '0000-01-01' THEN DATE '0000-01-01' + CAST($1 AS INTEGER) END", aCount),
	"to_iso8601": takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		m := t.temporal(a[0])
		if m.Type.Kind == value.Date {
			return Value{Node: AsText(m), Type: StringType}, nil
		}
		text := Typed(StringType, "strftime($1, '%Y-%m-%dT%H:%M:%S.%f')", m.Node)
		if a[0].Type.ShowsOffset() {
			return Typed(StringType, "($1 || $2)", text.Node, offsetText(m, a[0])), nil
		}
		return t.localized(text, Possible(a[0])), nil
	}),
	"datediff": bare(BigType, "date_diff('day', $2, $1)", aDate, aDate).monotonic(ranges.DateDiff),
	"date_format": orNull(StringType, takes(2, 2, func(t *Translator, a []Value) (Value, error) {
		return t.formatted(t.temporal(a[0]).Node, Possible(a[0]), a[1]), nil
	})).monotonic(ranges.Formatted(ranges.ToDate, javaFormats)),
	"str_to_date": orNull(datetimeType, takes(2, 2, func(t *Translator, a []Value) (Value, error) {
		f := t.formatArg(a[1], dateSpecs)
		s := expr.SQL("formatted_moment($1, $2)", AsText(a[0]), expr.Quote(f.mysql))
		switch {
		case !f.time:
			return Typed(dateType, "CAST($1 AS DATE)", s), nil
		case !f.date:
			return Typed(timeType(f.typ().Scale), "epoch_us(CAST($1 AS TIME))", s), nil
		}
		return Value{Node: s, Type: f.typ()}, nil
	})),
	"date_trunc": orNull(datetimeType, takes(2, 2, func(t *Translator, a []Value) (Value, error) {
		when, unit := a[0], a[1] // Doris takes them in either order
		if when.Literal != nil && truncUnits[strings.ToLower(when.Literal.Text)] {
			when, unit = unit, when
		}
		if unit.Literal == nil || !truncUnits[strings.ToLower(unit.Literal.Text)] {
			return Value{}, doriserr.New(doriserr.Unsupported, "the unit of date_trunc must be one of the constants 'year', 'quarter', 'month', 'week', 'day', 'hour', 'minute' and 'second'")
		}
		return t.withOrigins(expr.Node{Name: "date_trunc"}, dateUse{1, byPeriod}, truncate, []Value{when, unit})
	})).monotonic(ranges.DateTrunc),
	"curdate": takes(0, 0, currentDate), "current_date": takes(0, 0, currentDate),
	"utc_date": takes(0, 0, func(t *Translator, _ []Value) (Value, error) { return dateLiteral(t.now().UTC()), nil }),
	"now":      clockFunc("now"), "sysdate": clockFunc("sysdate"), "current_timestamp": clockFunc("current_timestamp"),
	"localtime": clockFunc("localtime"), "localtimestamp": clockFunc("localtimestamp"), "utc_timestamp": clockFunc("utc_timestamp"),
	"curtime": clockFunc("curtime"), "current_time": clockFunc("current_time"), "utc_time": clockFunc("utc_time"),

	"unix_timestamp": takes(0, 2, unixTimestamp).monotonic(ranges.ToEpoch(0)),
	"from_unixtime":  takes(1, 2, fromUnixtime).monotonic(ranges.Formatted(ranges.FromEpoch(0), javaFormats)),

	"from_second":           fromEpoch(0),
	"from_millisecond":      fromEpoch(3),
	"from_microsecond":      fromEpoch(6),
	"second_timestamp":      toEpoch(0),
	"millisecond_timestamp": toEpoch(3),
	"microsecond_timestamp": toEpoch(6),

	"datetime":          takes(1, 1, timestamp).monotonic(ranges.ToDate),
	"add_months":        takes(2, 2, func(t *Translator, a []Value) (Value, error) { return t.Call("months_add", a) }).monotonic(ranges.Shift("month", false)),
	"to_monday":         formula(dateType, "CASE WHEN $1 BETWEEN DATE '1970-01-01' AND DATE '1970-01-04' THEN DATE '1970-01-01' ELSE in_calendar(date_trunc('week', $1)) END", aDate).monotonic(ranges.Near(7 * 24 * time.Hour)),
	"year_of_week":      formula(IntType, "isoyear($1)", aDate),
	"to_seconds":        formula(BigType, "date_sub('second', TIMESTAMP '0000-01-01', $1)", aTimestamp).monotonic(ranges.Difference("second", false)),
	"milliseconds_add":  addMillis("+").monotonic(ranges.Shift("millisecond", false)),
	"milliseconds_sub":  addMillis("-").monotonic(ranges.Shift("millisecond", true)),
	"milliseconds_diff": formula(BigType, "date_sub('millisecond', $2, $1)", aTimestamp, aTimestamp).subtracts().monotonic(ranges.Difference("millisecond", false)),
	"makedate": formula(dateType, "CASE WHEN $2 BETWEEN 1 AND DATE '10000-01-01' - make_date(CASE WHEN $1 BETWEEN 0 AND 9999 THEN $1 END, 1, 1) "+
		"THEN make_date($1, 1, 1) + CAST($2 - 1 AS INTEGER) END", aCount, aCount),
}

// truncate is date_trunc of a date and a valid unit.
func truncate(t *Translator, a []Value) (Value, error) {
	m, unit := t.temporal(a[0]), strings.ToLower(a[1].Literal.Text)
	s := t.startOf(unit, m)
	if unit == "week" {
		s = expr.SQL("in_calendar($1)", s) // the year 0 begins on a Saturday
	}
	if m.Type.Kind == value.Date {
		return Typed(dateType, "CAST($1 AS DATE)", s), nil
	}
	return t.rounded(a[0], Value{Node: s, Type: datetimeType}, unit, 1), nil
}

// timestamp is a date, and adds a time to it if there is one.
func timestamp(t *Translator, a []Value) (Value, error) {
	m := timestampOf(t.temporal(a[0]))
	if t.tracksOrigins() {
		m = m.WithOrigin(Possible(a[0]))
	}
	if len(a) == 1 {
		return m, nil
	}
	return t.Call("addtime", []Value{m, a[1]})
}

func addMillis(sign expr.Template) entry {
	return formula(datetime(value.MaxDateTimeScale), "CASE WHEN $2 BETWEEN -4e14 AND 4e14 THEN in_calendar($1 "+sign+" to_microseconds($2 * 1000)) END", aTimestamp, aLong).adds()
}

var floorTimes = map[string]expr.Template{
	"second": "floor_time($1, 1)", "minute": "floor_time($1, 60)", "hour": "floor_time($1, 3600)", "day": "floor_time($1, 86400)",
}

// startOf truncates a time. floor_time is far faster, but the engine skips row groups only for a
// condition on its own date_trunc.
func (t *Translator) startOf(unit string, m Value) *expr.Node {
	if form, ok := floorTimes[unit]; ok && t.Grouping && m.Type.Kind == value.DateTime && !m.Node.IsConstant() {
		return expr.SQL(form, m.Node)
	}
	return expr.SQL("date_trunc($1, $2)", expr.Quote(unit), m.Node)
}

var truncUnits = map[string]bool{"year": true, "quarter": true, "month": true, "week": true, "day": true, "hour": true, "minute": true, "second": true}

// timePart takes a part from a timestamp, or from the microseconds of a time.
func timePart(ofStamp, ofMicros expr.Template) rule {
	return func(t *Translator, a []Value) (Value, error) {
		if mayBeTime(a[0]) {
			return formula(BigType, "abs($1) "+ofMicros, aTime).build(t, a)
		}
		return Typed(BigType, ofStamp, aTimestamp(t, a[0])), nil
	}
}

func currentDate(t *Translator, _ []Value) (Value, error) { return dateLiteral(t.now()), nil }

func dateLiteral(now time.Time) Value {
	s := now.Format(time.DateOnly)
	return Value{Node: dateConstant(dateType, s).Node, Type: dateType, Literal: &expr.Literal{Text: s}}
}

// clockFunc gives the present, with as many fraction digits as its argument says.
func clockFunc(name string) entry {
	return orNull(datetimeType, takes(0, 1, func(t *Translator, a []Value) (Value, error) {
		if len(a) == 0 {
			return t.currentTime(name, 0)
		}
		n, ok := digitsArg(a[0])
		if !ok {
			return Value{}, Unsupported("a computed precision")
		}
		return t.currentTime(name, n)
	}))
}

// currentTime: the statement has one time.
func (t *Translator) currentTime(name string, scale int) (Value, error) {
	if scale < 0 || scale > value.MaxDateTimeScale {
		return Value{}, doriserr.New(doriserr.Analysis, "Too-big precision %d specified for '%s'. Maximum is %d.", scale, name, value.MaxDateTimeScale)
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
		return Value{Node: expr.Datum(s), Type: StringType, Literal: &expr.Literal{Text: s, String: true, Clock: true}}, nil
	}
	s := now.Format("2006-01-02 " + layout)
	l := &expr.Literal{Text: s}
	if name != "utc_timestamp" {
		l.Instant = now.UTC().Format("2006-01-02 "+layout) + "Z"
	}
	return Value{Node: dateConstant(datetime(uint8(scale)), s).Node, Type: datetime(uint8(scale)), Literal: l}, nil
}

// format is a date format in DuckDB's notation, and in MySQL's.
type format struct {
	// pieces come before duck, if the format has specifiers that strftime lacks.
	pieces               []formatPiece
	duck, mysql          string
	date, time, fraction bool
}

// formatPiece is a format of strftime followed by SQL in which $1 is the timestamp.
type formatPiece struct {
	duck string
	form expr.Template
}

// write is SQL for the text of a timestamp.
func (f format) write(stamp *expr.Node) *expr.Node {
	strftime := func(duck string) *expr.Node {
		if duck == "" {
			return expr.SQL("''") // which strftime refuses
		}
		return expr.SQL("strftime($1, $2)", stamp, expr.Quote(duck))
	}
	if f.pieces == nil {
		return strftime(f.duck)
	}
	var parts []*expr.Node
	for _, p := range f.pieces {
		parts = append(parts, strftime(p.duck), expr.SQL(p.form, stamp))
	}
	return expr.SQL("($1 || $2)", expr.Join(parts, " || "), strftime(f.duck))
}

// formatted is the text of a timestamp that has an origin, or nil.
func (t *Translator) formatted(stamp *expr.Node, o *Origin, layout Value) Value {
	f := t.formatArg(layout, dateSpecs)
	text := Value{Node: f.write(stamp), Type: StringType}
	if f.date && f.time {
		return t.localized(text, o)
	}
	return text
}

// maxPieces bounds how often a format repeats its timestamp's SQL.
const maxPieces = 8

// dateSpecs are the specifiers that strftime lacks. Weeks of %V and %X belong to the year of their Sunday.
var dateSpecs = map[byte]expr.Template{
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
func (t *Translator) formatArg(e Value, computed map[byte]expr.Template) format {
	if e.Literal == nil || !e.Literal.String {
		t.refuse(Unsupported("a computed date format"))
	}
	s := cmp.Or(javaFormats[LiteralText(e)], LiteralText(e))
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
			f.pieces = append(f.pieces, formatPiece{sb.String(), sql})
			if len(f.pieces) > maxPieces {
				t.refuse(expr.TooComplex("a date format repeats %%%c too often", s[i]))
				break
			}
			sb.Reset()
			continue
		}
		to, ok := formatSpecs[s[i]]
		if !ok && !ofDate {
			t.refuse(Unsupported("date format %%%c", s[i]))
			break
		}
		ofTime := strings.IndexByte("HhIiklprSsTf", s[i]) >= 0
		f.time, f.date = f.time || ofTime, f.date || !ofTime && s[i] != '%'
		f.fraction = f.fraction || s[i] == 'f'
		sb.WriteString(to)
	}
	f.duck = sb.String()
	return f
}

func toDate(t *Translator, a []Value) (Value, error) { return DateOf(t.temporal(a[0])), nil }

// weekOf is the year and the number of the week by one of MySQL's modes: odd ones begin
// weeks on Monday; in 1, 3, 4 and 6 the first week has four days in the year or more.
// Each week then belongs to the year of one of its days.
func weekOf(d *expr.Node, mode int) (year, week *expr.Node) {
	first := expr.SQL("dayofweek($1)", d)
	if mode%2 == 1 {
		first = expr.SQL("(isodow($1) - 1)", d)
	}
	day := expr.SQL("($1 - CAST($2 AS INTEGER))", d, first)
	if mode == 1 || mode == 3 || mode == 4 || mode == 6 {
		day = expr.SQL("($1 - CAST($2 AS INTEGER) + 3)", d, first)
	}
	return expr.SQL("year($1)", day), expr.SQL("((dayofyear($1) + 6) // 7)", day)
}

// weekFunc is week, or yearweek, which counts no week 0.
func weekFunc(withYear bool) rule {
	return func(t *Translator, a []Value) (Value, error) {
		mode := 0
		if len(a) == 2 {
			var ok bool
			mode, ok = digitsArg(a[1])
			if !ok || mode < 0 || mode > 7 {
				return Value{}, doriserr.New(doriserr.Unsupported, "the mode of week and yearweek must be a constant from 0 to 7")
			}
		}
		d := DateOf(t.temporal(a[0])).Node
		if withYear {
			year, week := weekOf(d, mode|2)
			return Typed(BigType, "($1 * 100 + $2)", year, week), nil
		}
		year, week := weekOf(d, mode)
		if mode&2 != 0 {
			return Value{Node: week, Type: BigType}, nil
		}
		return Typed(BigType, "(CASE WHEN $1 < year($2) THEN 0 WHEN $1 > year($2) THEN 53 ELSE $3 END)", year, d, week), nil
	}
}

// fractionalMonths counts 31 days to a month, and whole months between the last days of two.
const fractionalMonths = "(year($1) - year($2)) * 12 + month($1) - month($2) + CASE WHEN $1 = last_day($1) AND $2 = last_day($2) THEN 0 ELSE CAST(day($1) - day($2) AS DOUBLE) / 31 END"
