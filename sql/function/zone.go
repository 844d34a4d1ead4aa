package function

import (
	"strconv"
	"strings"
	"time"

	"dorisgo/sql/expr"
	"dorisgo/sql/ranges"
	"dorisgo/value"
)

// DuckDB knows time zones only through an extension that is not linked. The offsets of the
// session's zone come from zone_offset, a function of package duck.

// offsetAt is SQL for the session's offset in seconds at when, SQL for seconds since 1970:
// in UTC, or with local on the zone's clocks. Of a time that these show twice the first
// counts, and one that they skip is the instant of the jump.
func (t *Translator) offsetAt(when *expr.Node, local bool) *expr.Node {
	first := time.UnixMicro(value.MinDateTime).In(t.Now.Location())
	if _, change := first.ZoneBounds(); change.IsZero() {
		_, seconds := first.Zone()
		return expr.Raw(strconv.Itoa(seconds))
	}
	return expr.SQL("zone_offset($1, $2, $3)", when, t.zone(), strconv.FormatBool(local))
}

// utcMicros is SQL for the microseconds since 1970 of an instant, or of a date in the session's zone.
func (t *Translator) utcMicros(x Value) *expr.Node {
	if x.isInstant() {
		return expr.SQL("epoch_us($1)", x.Node)
	}
	stamp := aTimestamp(t, x)
	offset := t.offsetAt(expr.SQL("epoch_us(date_trunc('second', $1)) // 1000000", stamp), true)
	return expr.SQL("(epoch_us($1) - $2 * CAST(1000000 AS BIGINT))", stamp, offset)
}

// localTimestamp is SQL for the timestamp in the session's zone of n, a count of 10^-scale seconds
// since 1970; NULL before that, and after the year 9999.
func (t *Translator) localTimestamp(n *expr.Node, scale uint8) *expr.Node {
	seconds := n
	if scale > 0 {
		seconds = expr.SQL("$1 // $2", n, powerOfTen(scale))
	}
	return expr.SQL("(CASE WHEN $1 >= 0 AND $2 <= "+lastSecond+" + 86400 THEN in_calendar(make_timestamp($1 * $4 + $3 * CAST(1000000 AS BIGINT))) END)",
		n, seconds, t.offsetAt(seconds, false), powerOfTen(value.MaxDateTimeScale-scale))
}

// unixTimestamp is seconds since 1970 of a date in the session's zone, with the
// fraction digits of its type; 0 for one before.
func unixTimestamp(t *Translator, a []Value) (Value, error) {
	if len(a) == 0 {
		return Constant(t.now().Unix())
	}
	if len(a) == 2 {
		s, err := t.Call("str_to_date", a)
		if err != nil {
			return Value{}, err
		}
		if s.Class() == TimeClass { // without a date it lies before 1970, not in the current day
			s = Typed(datetime(s.Type.Scale), "(TIMESTAMP '0001-01-01' + to_microseconds($1))", s.Node)
		}
		a = []Value{s}
	}
	return t.withOrigins(expr.Node{Name: "unix_timestamp"}, dateUse{1, byElapsed}, secondsSince1970, a)
}

func secondsSince1970(t *Translator, a []Value) (Value, error) {
	m := a[0]
	if !m.isInstant() {
		m = t.temporal(m)
	}
	micros := notNegative(t.utcMicros(m))
	scale := int(scaleOf(m.Type))
	if scale == 0 {
		return Typed(BigType, "($1 // 1000000)", micros), nil
	}
	// The year 9999 has 12 digits.
	typ := DecimalType(12+scale, scale)
	return Typed(typ, "CAST(CAST($1 AS DECIMAL(18,0)) * CAST('0.000001' AS DECIMAL(6,6)) AS $2)", micros, typ), nil
}

// fromUnixtime is a text in the session's zone. It has the fraction digits of a DECIMAL, and
// six for a DOUBLE or a text that has a fraction.
func fromUnixtime(t *Translator, a []Value) (Value, error) {
	n := t.Number(a[0])
	if len(a) == 2 && a[1].Null {
		return NullOf(StringType), nil
	}
	stamp := t.unixTime(n)
	o := Origin{}.From(func() Value { return new(Translator).unixTime(n).marked(AnInstant) })
	if len(a) == 2 {
		return t.formatted(stamp.Node, o, a[1]), nil
	}
	text := Value{Node: AsText(stamp), Type: StringType}
	if n.Class() == FloatClass {
		text.Node = expr.SQL("replace($1, '.000000', '')", text.Node)
	}
	return text.WithOrigin(o), nil
}

// unixTime is the DATETIME of a number of seconds since 1970.
func (t *Translator) unixTime(n Value) Value {
	switch n.Class() {
	case DecimalClass:
		micros := expr.SQL("CAST(TRY_CAST($1 AS DECIMAL(18,6)) * CAST(1000000 AS DECIMAL(20,0)) AS BIGINT)", n.Node)
		return Value{Node: t.localTimestamp(micros, value.MaxDateTimeScale), Type: datetime(min(n.Type.Scale, value.MaxDateTimeScale))}
	case FloatClass:
		return Value{Node: t.localTimestamp(expr.SQL("TRY_CAST($1 * 1000000 AS BIGINT)", n.Node), value.MaxDateTimeScale), Type: datetime(value.MaxDateTimeScale)}
	}
	return Value{Node: t.localTimestamp(expr.SQL("TRY_CAST($1 AS BIGINT)", n.Node), 0), Type: datetimeType}
}

// lastSecond ends the year 9999.
const lastSecond = "253402300799"

func powerOfTen(n uint8) *expr.Node {
	return expr.SQL("CAST(1$1 AS BIGINT)", strings.Repeat("0", int(n)))
}

// fromEpoch makes a DATETIME in the session's zone of a count of 10^-scale seconds since 1970.
func fromEpoch(scale uint8) entry {
	return takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		n := t.long(a[0])
		o := Origin{}.From(func() Value { return Value{Node: new(Translator).localTimestamp(n, scale), Type: localInstant(scale)} })
		return Value{Node: t.localTimestamp(n, scale), Type: datetime(scale)}.WithOrigin(o), nil
	}).monotonic(ranges.FromEpoch(scale))
}

// toEpoch is the inverse of fromEpoch.
func toEpoch(scale uint8) entry {
	return takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		return Typed(BigType, "($1 // $2)", t.utcMicros(a[0]), powerOfTen(value.MaxDateTimeScale-scale)), nil
	}).monotonic(ranges.ToEpoch(scale)).ofInstants(1, byElapsed)
}

// convertZone moves a date from one time zone to another; NULL if one is unknown.
func convertZone(t *Translator, a []Value) (Value, error) {
	m, from, to, utc := timestampOf(t.temporal(a[0])), t.zoneName(a[1]), t.zoneName(a[2]), expr.Quote("UTC")
	convert := func(x, from, to *expr.Node) Value {
		return Typed(m.Type, "CAST(convert_zone(strftime($1, '%Y-%m-%d %H:%M:%S.%f'), $2, $3) AS TIMESTAMP)", x, from, to)
	}
	out := convert(m.Node, from, to)
	if o := Possible(a[0]); o != nil && !o.Weak && t.tracksOrigins() && t.isSessionZone(a[1]) {
		return t.localized(o.From(func() Value { return convert(o.Instant().Node, utc, to) }).instantOr(out), o), nil
	}
	if t.isSessionZone(a[2]) {
		return t.localized(out, Origin{}.From(func() Value { return convert(m.Node, from, utc).marked(AnInstant) })), nil
	}
	return out, nil
}

func (t *Translator) isSessionZone(name Value) bool {
	zone, err := value.ParseZone(LiteralText(name))
	return err == nil && zone.String() == t.Now.Location().String()
}

// zoneName is SQL for the name of a zone. SYSTEM is the frontend's, as in SET time_zone, whichever backend computes.
func (t *Translator) zoneName(x Value) *expr.Node {
	if x.Literal != nil && !strings.EqualFold(strings.TrimSpace(x.Literal.Text), "SYSTEM") {
		return AsText(x)
	}
	return expr.SQL(`regexp_replace($1, '(?i)^\s*system\s*$', $2)`, AsText(x), expr.Quote(value.SystemZone()))
}
