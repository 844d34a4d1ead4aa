package function

import (
	"strconv"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/ranges"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// intervalFuncs make an interval of a number of units. More than most of them are longer than
// the calendar, and may overflow in the engine.
var intervalFuncs = map[string]struct {
	fn, factor expr.Template
	days       bool
	most       int64
}{
	"year": {"to_years", "", true, 2e4}, "quarter": {"to_months", "3 * ", true, 8e4}, "month": {"to_months", "", true, 2e5},
	"week": {"to_days", "7 * ", true, 1e6}, "day": {"to_days", "", true, 7e6}, "hour": {"to_hours", "", false, 1e8},
	"minute": {"to_minutes", "", false, 6e9}, "second": {"to_seconds", "", false, 4e11}, "microsecond": {"to_microseconds", "", false, 4e17},
}

var unitMonths = map[string]int64{"month": 1, "quarter": 3, "year": 12}

// CallWithUnit translates the functions that name a unit of time.
func (t *Translator) CallWithUnit(name, unit string, a []Value) (Value, error) {
	call := expr.Node{Name: name, Unit: unit}
	switch name {
	case "extract":
		return t.extract(unit, a[0])
	case "array_range":
		return t.dateRange(a[0], a[1], a[2], unit)
	case "timestampdiff":
		return t.withOrigins(call, differenceUse(unit), func(t *Translator, a []Value) (Value, error) { return t.unitsBetween(unit, a[0], a[1]) }, a)
	}
	return t.withOrigins(call, dateUse{1, adding(unit)}, func(t *Translator, a []Value) (Value, error) {
		return t.addInterval(a[0], a[1], unit, name == "date_sub")
	}, a)
}

// differenceUse: days and longer units are counted in local time.
func differenceUse(unit string) dateUse {
	if intervalFuncs[unit].days {
		return dateUse{}
	}
	return dateUse{2, byElapsed}
}

// addInterval keeps a DATE a DATE if the unit is a day or more.
func (t *Translator) addInterval(d, n Value, unit string, sub bool) (Value, error) {
	f, ok := intervalFuncs[unit]
	if !ok {
		return Value{}, Unsupported("INTERVAL %s", unit)
	}
	if d.isInstant() {
		return t.shiftInstant(d, n, unit, sub)
	}
	m := t.temporal(d)
	num := t.Number(n)
	if count, err := strconv.ParseInt(LiteralText(num), 10, 64); n.Null {
		num = NullOf(BigType)
	} else if err != nil || count < -f.most || count > f.most {
		num.Node = expr.SQL("(CASE WHEN abs($1) <= $2 THEN $3 END)", aDouble(t, num), f.most, num.Node)
	}
	scale := scaleOf(m.Type)
	iv := expr.SQL(f.fn+"("+f.factor+"CAST($1 AS BIGINT))", num.Node)
	switch {
	case f.days:
		iv = expr.SQL(f.fn+"("+f.factor+"CAST($1 AS INTEGER))", num.Node)
	case unit == "second" && num.Class() != IntegerClass:
		iv = expr.SQL("to_microseconds(CAST(round($1) AS BIGINT))", t.arithmetic(syntax.Mul, num, integerLiteral("1000000")).Node)
		scale = value.MaxDateTimeScale
	}
	if unit == "microsecond" {
		scale = value.MaxDateTimeScale
	}
	op := "+"
	if sub {
		op = "-"
	}
	if f.days && m.Type.Kind == value.Date {
		return Typed(dateType, "CAST(in_calendar($1 $2 $3) AS DATE)", m.Node, op, iv), nil
	}
	typ := datetime(scale)
	if m.Class() == UnknownClass {
		typ = value.Type{}
	}
	out := Typed(typ, "in_calendar($1 $2 $3)", timestampOf(m).Node, op, iv)
	if f.days {
		out.DateOnly = t.daysLater(d)
	}
	return out, nil
}

// unitsBetween counts whole units from a to b.
func (t *Translator) unitsBetween(unit string, a, b Value) (Value, error) {
	if _, ok := intervalFuncs[unit]; !ok {
		return Value{}, Unsupported("INTERVAL %s", unit)
	}
	ends := []Value{a, b}
	if !intervalFuncs[unit].days {
		ends = t.inUTC(a, b)
	}
	from, to := aTimestamp(t, ends[0]), aTimestamp(t, ends[1])
	switch unit {
	case "month":
		return Value{Node: monthsBetween(from, to), Type: BigType}, nil
	case "quarter":
		return Typed(BigType, "($1 // 3)", monthsBetween(from, to)), nil
	case "year":
		return Typed(BigType, "($1 // 12)", monthsBetween(from, to)), nil
	}
	return Typed(BigType, "date_sub($1, $2, $3)", expr.Quote(unit), from, to), nil
}

// monthsBetween counts whole months by the day and time within the month: from
// January 31 to February 29 is none. DuckDB counts one, as both end a month.
func monthsBetween(a, b *expr.Node) *expr.Node {
	rest := func(x *expr.Node) *expr.Node { return expr.SQL("epoch_us($1) - epoch_us(date_trunc('month', $1))", x) }
	n := expr.SQL("date_diff('month', $1, $2)", a, b)
	return expr.SQL("(CASE WHEN $1 >= $2 THEN $3 - CAST($4 < $5 AS BIGINT) ELSE $3 + CAST($4 > $5 AS BIGINT) END)", b, a, n, rest(b), rest(a))
}

// Interval is the engine's value for a count of units that is not negative. As in date_add, only seconds keep a fraction.
func Interval(count float64, unit string) (*expr.Node, error) {
	if unit == "second" {
		count, unit = count*1e6, "microsecond"
	}
	f, ok := intervalFuncs[unit]
	if !ok {
		return nil, Unsupported("INTERVAL %s", unit)
	}
	return expr.SQL(f.fn+"("+f.factor+"$1)", int64(min(count+0.5, float64(f.most)))), nil
}

// CountsDays reports whether a unit is a day or longer.
func CountsDays(unit string) bool { return intervalFuncs[unit].days }

// CalendarDistance is the engine's interval for the time that elapses in n days or longer units from an instant, or up to it.
func (t *Translator) CalendarDistance(at, n Value, unit string, back bool) (*expr.Node, error) {
	other, err := t.addInterval(at, n, unit, back)
	return expr.SQL("to_microseconds(COALESCE(abs(epoch_us($1) - epoch_us($2)), $3))", other.Node, at.Node, value.MaxDateTime-value.MinDateTime), err
}

// compoundUnits are the units that EXTRACT answers with the digits of several fields.
var compoundUnits = map[string]string{
	"year_month": "%Y%m", "day_hour": "%d%H", "day_minute": "%d%H%i", "day_second": "%d%H%i%s",
	"hour_minute": "%H%i", "hour_second": "%H%i%s", "minute_second": "%i%s",
}

func (t *Translator) extract(unit string, from Value) (Value, error) {
	if layout, ok := compoundUnits[unit]; ok {
		digits, err := t.Call("date_format", []Value{from, {Literal: &expr.Literal{Text: layout, String: true}}})
		return Typed(BigType, "CAST($1 AS BIGINT)", digits.Node), err
	}
	if _, ok := intervalFuncs[unit]; !ok {
		return Value{}, Unsupported("EXTRACT of %s", unit)
	}
	return t.Call(unit, []Value{from})
}

// unitFuncs are Doris' own names: days_add(d, n), hours_sub(d, n),
// months_diff(a, b), ..., and date_add with a number of days.
func unitFuncs() map[string]entry {
	out := map[string]entry{}
	for unit := range intervalFuncs {
		out[unit+"s_add"] = takes(2, 2, func(t *Translator, a []Value) (Value, error) { return t.addInterval(a[0], a[1], unit, false) }).monotonic(ranges.Shift(unit, false)).ofInstants(1, adding(unit))
		out[unit+"s_sub"] = takes(2, 2, func(t *Translator, a []Value) (Value, error) { return t.addInterval(a[0], a[1], unit, true) }).monotonic(ranges.Shift(unit, true)).ofInstants(1, adding(unit))
		out[unit+"s_diff"] = takes(2, 2, func(t *Translator, a []Value) (Value, error) { return t.unitsBetween(unit, a[1], a[0]) }).monotonic(ranges.Difference(unit, false)).ofInstants(differenceUse(unit).dates, byElapsed)
	}
	for name, sub := range map[string]bool{"date_add": false, "adddate": false, "date_sub": true, "subdate": true} {
		out[name] = takes(2, 2, func(t *Translator, a []Value) (Value, error) { return t.addInterval(a[0], a[1], "day", sub) }).monotonic(ranges.Shift("day", sub)).ofInstants(1, byCalendar)
	}
	return out
}

// periodFuncs round to periods: minute_floor(d), minute_floor(d, 5), minute_ceil(d, origin),
// minute_ceil(d, 5, origin) and so on for each unit.
func periodFuncs() map[string]entry {
	out := map[string]entry{}
	for _, unit := range []string{"year", "quarter", "month", "week", "day", "hour", "minute", "second"} {
		up := byElapsed
		if CountsDays(unit) {
			up = byPeriod
		}
		out[unit+"_floor"] = takes(1, 3, func(t *Translator, a []Value) (Value, error) { return t.toPeriod(a, unit, false) }).monotonic(ranges.ToPeriod(unit, false)).ofInstants(1, byPeriod)
		out[unit+"_ceil"] = takes(1, 3, func(t *Translator, a []Value) (Value, error) { return t.toPeriod(a, unit, true) }).monotonic(ranges.ToPeriod(unit, true)).ofInstants(1, up)
	}
	return out
}

// toPeriod is the last start of a period up to a date, or the first one from it on.
func (t *Translator) toPeriod(a []Value, unit string, up bool) (Value, error) {
	f := intervalFuncs[unit]
	period, origin := expr.Raw("1"), Typed(datetimeType, "TIMESTAMP '0001-01-01 00:00:00'")
	rest := a[1:]
	if len(rest) == 2 || len(rest) == 1 && rest[0].Class().Numeric() {
		// Any period that is longer than the calendar has the same effect.
		period = expr.SQL("(CASE WHEN $1 > $2 THEN $2 WHEN $1 > 0 THEN $1 END)", t.long(rest[0]), f.most)
		if n, err := strconv.ParseInt(LiteralText(rest[0]), 10, 64); err == nil && n < 1 {
			return Value{}, doriserr.New(doriserr.Analysis, "the period must be a positive integer")
		} else if err == nil {
			period = expr.Raw(strconv.FormatInt(min(n, f.most), 10))
		}
		rest = rest[1:]
	}
	m := t.temporal(a[0])
	if a[0].Class() == TextClass && a[0].Literal == nil {
		m.Type.Scale = 0 // only the origin can give the result a fraction
	}
	if len(rest) == 1 {
		origin = t.temporal(rest[0])
	}
	at, from := timestampOf(m).Node, timestampOf(origin).Node
	var start, next *expr.Node
	switch unit {
	case "year", "quarter", "month":
		months := expr.SQL("($1 * $2)", period, int(unitMonths[unit]))
		n := expr.SQL("date_diff('month', $1, $2)", from, at)
		n = expr.SQL("($1 - CAST($2 + to_months(CAST($1 AS INTEGER)) > $3 AS BIGINT))", n, from, at)
		n = expr.SQL("$1 - (($1 % $2) + $2) % $2", n, months)
		// Both count from the origin, whose day the month of start may lack.
		start = expr.SQL("($1 + to_months(CAST($2 AS INTEGER)))", from, n)
		next = expr.SQL("$1 + to_months(CAST($2 + $3 AS INTEGER))", from, n, months)
	default:
		step := expr.SQL(f.fn+"(CAST("+f.factor+"$1 AS BIGINT))", period)
		if f.days {
			step = expr.SQL(f.fn+"(CAST("+f.factor+"$1 AS INTEGER))", period)
		}
		start = expr.SQL("time_bucket($1, $2, $3)", step, at, from)
		next = expr.SQL("$1 + $2", start, step)
	}
	if up {
		start = expr.SQL("(CASE WHEN $1 = $2 THEN $2 ELSE $3 END)", start, at, next)
	}
	start = expr.SQL("in_calendar($1)", start)
	if m.Type.Kind == value.Date && f.days && (len(rest) == 0 || rest[0].Type.Kind == value.Date) {
		return Typed(dateType, "CAST($1 AS DATE)", start), nil
	}
	var units int64
	if !up && len(rest) == 0 {
		units, _ = strconv.ParseInt(period.Name, 10, 64) // 0 if it is computed
	}
	return t.rounded(a[0], Value{Node: start, Type: datetime(max(scaleOf(m.Type), scaleOf(origin.Type)))}, unit, units), nil
}
