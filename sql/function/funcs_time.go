package function

import (
	"regexp"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/value"
)

// In the engine a TIME is a BIGINT of microseconds. These functions also take texts such as
// '-100:30:00', and the time of a date.
var timeFuncs = map[string]entry{
	"time": takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		return t.timeOf(aTime(t, a[0]), t.timeScale(a)), nil
	}),
	"addtime":     addTime("addtime", " + "),
	"subtime":     addTime("subtime", " - "),
	"timediff":    takes(2, 2, timeDiff).subtracts(),
	"time_format": orNull(StringType, takes(2, 2, timeFormat)),
	"time_to_sec": formula(IntType, "$1 // 1000000", aTime),
	"sec_to_time": takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		if n := t.Number(a[0]); n.Class() == FloatClass || n.Class() == DecimalClass && n.Type.Scale > 0 {
			seconds := expr.SQL("CASE WHEN isnan($1) THEN NULL WHEN abs($1) > 1e7 THEN sign($1) * 1e7 ELSE $1 END", aDouble(t, n))
			return t.timeOf(expr.SQL("CAST($1 * 1000000 AS BIGINT)", seconds), value.MaxDateTimeScale), nil
		}
		return t.timeOf(expr.SQL("(CAST($1 AS HUGEINT) * 1000000)", t.count(a[0])), 0), nil
	}),
	"maketime": takes(3, 3, makeTime),
}

// maxTime is 838:59:59, where MySQL's times end.
const maxTime = "3020399000000"

// timeForm matches the spellings of value.ParseTime that have no date. Eight digits or more are a date.
const timeForm = `^ *[-+]?(?:[0-9]{1,7}|[0-9]{1,2} [0-9:]+|[0-9]{1,3}:[0-9:]+)(?:\.[0-9]*)? *$`

var timeFormRegexp = regexp.MustCompile(timeForm)

// mayBeTime reports whether x is a TIME, or a text or a number that is not known to be a date.
func mayBeTime(x Value) bool {
	c := x.Class()
	return c == TimeClass || (c == TextClass || c.Numeric()) && (x.Literal == nil || timeFormRegexp.MatchString(x.Literal.Text))
}

// SpellsTime reports whether x is a text that is known to hold a time. Digits alone may be a date too.
func SpellsTime(x Value) bool {
	return strings.Contains(LiteralText(x), ":") && mayBeTime(x) || x.Times
}

// parsedTime is the microseconds of a TIME, or of a text or a number that holds one, else NULL.
func parsedTime(x Value) *expr.Node {
	if x.Class() == TimeClass {
		return x.Node
	}
	// The engine reads the usual spelling faster, and up to 999 hours.
	return expr.SQL(`COALESCE(epoch_us(TRY_CAST(regexp_extract($1, '^-?[0-9]{1,3}:[0-5]?[0-9](:[0-5]?[0-9](\.[0-9]+)?)?$') AS INTERVAL)), `+
		"CASE WHEN regexp_matches($1, $2) THEN CAST(time_micros(ltrim(trim($1, ' '), '+'), '6') AS BIGINT) END)", AsText(Unquoted(x)), expr.Quote(timeForm))
}

// aTime is the microseconds of a time, or those since midnight of a date.
func aTime(t *Translator, x Value) *expr.Node {
	if mayBeTime(x) && x.Literal != nil || x.Class() == TimeClass {
		return parsedTime(x)
	}
	micros := expr.SQL("epoch_us(CAST($1 AS TIME))", aTimestamp(t, x))
	if mayBeTime(x) {
		micros = expr.SQL("COALESCE($1, $2)", parsedTime(x), micros)
	}
	return micros
}

// timeScale is the largest number of fraction digits that the arguments may have.
func (t *Translator) timeScale(a []Value) (scale int) {
	for _, x := range a {
		if x.Class() == TimeClass {
			scale = max(scale, int(x.Type.Scale))
		} else if x.Literal != nil && mayBeTime(x) {
			_, fraction, _ := strings.Cut(strings.TrimSpace(x.Literal.Text), ".")
			scale = max(scale, len(fraction))
		} else {
			scale = max(scale, int(scaleOf(t.temporal(x).Type)))
		}
	}
	return min(scale, value.MaxDateTimeScale)
}

// timeOf makes a TIME of microseconds: it keeps them in range, and cuts off digits beyond scale.
func (t *Translator) timeOf(micros *expr.Node, scale int) Value {
	t.Conversions.substitute(expr.SQL("abs($1) >= "+maxTime+" + 1000000", micros))
	unit := "1" + strings.Repeat("0", value.MaxDateTimeScale-scale)
	const clamped = "CASE WHEN abs($1) > " + maxTime + " THEN sign($1) * " + maxTime + " ELSE $1 END"
	return Typed(timeType(uint8(scale)), "(CAST($1 AS BIGINT) // $2 * $2)", expr.SQL(clamped, micros), unit)
}

// timeText is a TIME as a client sees it.
func timeText(x Value) *expr.Node {
	s := expr.SQL("CAST(to_microseconds($1) AS VARCHAR)", x.Node)
	if x.Type.Scale == 0 {
		return s
	}
	padded := expr.SQL(`regexp_replace($1, '(:[0-9]+)$', '\1.') || '000000'`, s)
	return expr.SQL(`regexp_extract($1, '^[^.]*\..{$2}')`, padded, int(x.Type.Scale))
}

// castTime converts the text of x by the rules of a column; NULL if that is not a time.
func castTime(x Value, typ value.Type) Value {
	if x.Class() == DateClass {
		x = timestampOf(x)
	}
	return Typed(typ, "CAST(time_micros($1, '$2') AS BIGINT)", AsText(x), int(typ.Scale))
}

func timeLiteral(s string, scale uint8) (Value, error) {
	micros, err := value.ParseTime([]byte(s), scale)
	if err != nil {
		return Value{}, doriserr.New(doriserr.Analysis, "Incorrect TIME value: '%s'", s)
	}
	return Typed(timeType(scale), "CAST($1 AS BIGINT)", micros), nil
}

// comparedTime is a text that is compared with a TIME. A literal has to be one.
func comparedTime(x Value) (Value, error) {
	if x.Literal != nil {
		return timeLiteral(x.Literal.Text, value.MaxDateTimeScale)
	}
	return castTime(x, timeType(value.MaxDateTimeScale)), nil
}

// makeTime keeps the fraction of the seconds.
func makeTime(t *Translator, a []Value) (Value, error) {
	seconds := t.Number(a[2])
	scale := min(int(seconds.Type.Scale), value.MaxDateTimeScale)
	if seconds.Class() == FloatClass && !a[2].Null {
		scale = value.MaxDateTimeScale
	}
	const micros = "(CASE WHEN $2 BETWEEN 0 AND 59 AND $3 >= 0 AND $3 < 60 THEN " +
		"CAST($1 AS HUGEINT) * 3600000000 + if($1 < 0, -1, 1) * ($2 * 60000000 + TRY_CAST($3 * 1000000 AS BIGINT)) END)"
	return t.timeOf(expr.SQL(micros, t.count(a[0]), t.count(a[1]), aDouble(t, seconds)), scale), nil
}

// addTime is addtime or subtime: the result is a DATETIME for a date, and a TIME for a time. Where only
// the row says which of them a text holds, it is a text, as in MySQL.
func addTime(name string, sign expr.Template) entry {
	toTime := func(t *Translator, a []Value) Value {
		return t.timeOf(expr.SQL("($1"+sign+"$2)", parsedTime(a[0]), aTime(t, a[1])), t.timeScale(a))
	}
	toDate := takes(2, 2, func(t *Translator, a []Value) (Value, error) {
		return Typed(datetime(uint8(t.timeScale(a))), "in_calendar($1"+sign+"to_microseconds($2))", aTimestamp(t, a[0]), aTime(t, a[1])), nil
	}).adds()
	return takes(2, 2, func(t *Translator, a []Value) (Value, error) {
		if a[0].Class() == TimeClass || SpellsTime(a[0]) {
			return toTime(t, a), nil
		}
		date, err := t.withOrigins(expr.Node{Name: name}, toDate.use, toDate.build, a)
		if err != nil || a[0].Class() != TextClass || a[0].Literal != nil || a[0].standsForInstant() {
			return date, err
		}
		return Typed(StringType, "replace(COALESCE($1, $2), '.000000', '')", AsText(toTime(t, a)), AsText(date)).WithOrigin(date.Origin()), nil
	})
}

// timeDiff subtracts two times or two dates; one of each gives NULL.
func timeDiff(t *Translator, a []Value) (Value, error) {
	times, stamps := [2]*expr.Node{expr.Raw("NULL"), expr.Raw("NULL")}, [2]*expr.Node{expr.Raw("NULL"), expr.Raw("NULL")}
	for i, x := range a {
		if mayBeTime(x) {
			times[i] = parsedTime(x)
			if x.Literal != nil || x.Class() == TimeClass {
				continue
			}
		}
		stamps[i] = expr.SQL("epoch_us($1)", aTimestamp(t, x))
	}
	return t.timeOf(expr.SQL("COALESCE($1 - $2, $3 - $4)", times[0], times[1], stamps[0], stamps[1]), t.timeScale(a)), nil
}

// timeFormat is date_format for a time, which may have a sign and more than 23 hours.
func timeFormat(t *Translator, a []Value) (Value, error) {
	micros := aTime(t, a[0])
	f := t.formatArg(a[1], timeSpecs)
	if f.date {
		return t.Cast(Null, StringType)
	}
	return Typed(StringType, "CAST(if($1 < 0, '-', '') || $2 AS VARCHAR)", micros, f.write(expr.SQL("make_timestamp(abs($1))", micros))), nil
}

// timeSpecs count the hours since 1970 instead of those since midnight. The numbers of a date are zeros.
var timeSpecs = map[byte]expr.Template{
	'Y': zeros(4), 'y': zeros(2), 'm': zeros(2), 'd': zeros(2), 'c': zeros(1), 'e': zeros(1),
	'H': "printf('%02d', epoch_us($1) // 3600000000)",
	'k': "printf('%d', epoch_us($1) // 3600000000)",
	'T': "printf('%02d', epoch_us($1) // 3600000000) || strftime($1, ':%M:%S')",
}

// zeros is SQL for n zeros, or NULL if $1 is.
func zeros(n int) expr.Template {
	return "printf('%0" + expr.Template(strconv.Itoa(n)) + "d', 0 * year($1))"
}
