package translate

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"dorisgo/value"
)

// DuckDB knows time zones only through an extension that is not linked. The offsets of the
// session's zone come from zone_offset, a function of package duck, unless there are few
// enough to write into the statement: the engine then needs no call, and backends of earlier
// releases, which lack the function, can answer.

const (
	// maxOffsets is more than any zone has that has given up summer time.
	maxOffsets = 100
	// maxOffsetText bounds how much text the offsets of one call repeat.
	maxOffsetText = 32 << 10
)

type offset struct {
	// from is the first second of the offset since 1970, in UTC.
	from    int64
	seconds int
}

// offsets are all offsets that a zone ever has, or nil if there are more than maxOffsets.
func offsets(loc *time.Location) (out []offset) {
	at := time.UnixMicro(value.MinDateTime).In(loc)
	for range maxOffsets {
		_, seconds := at.Zone()
		out = append(out, offset{at.Unix(), seconds})
		// In a leap year that follows a rule, the end may be the time that was asked about.
		if _, at = at.ZoneBounds(); at.IsZero() {
			return out
		}
	}
	return nil
}

// offsetAt is SQL for the session's offset in seconds at when, SQL for seconds since 1970:
// in UTC, or with local on the zone's clocks. Of a time that these show twice the first
// counts, and one that they skip is the moment of the jump.
func (t *translator) offsetAt(when string, local bool) string {
	list := offsets(t.env.Now.Location())
	switch {
	case len(list) == 1:
		return strconv.Itoa(list[0].seconds)
	case list == nil || len(list)*len(when) > maxOffsetText:
		return fmt.Sprintf("zone_offset(%s, %s, %t)", when, t.zone(), local)
	}
	var sb strings.Builder
	sb.WriteString("(CASE")
	for i := len(list) - 1; i > 0; i-- {
		o, before := list[i], list[i-1].seconds
		from, seconds := o.from, strconv.Itoa(o.seconds)
		if local {
			if from += int64(before); o.seconds > before {
				seconds = fmt.Sprintf("least(%d, %s - (%d))", o.seconds, when, o.from)
			}
		}
		fmt.Fprintf(&sb, " WHEN %s >= %d THEN %s", when, from, seconds)
	}
	fmt.Fprintf(&sb, " ELSE %d END)", list[0].seconds)
	return sb.String()
}

// utcMicros is SQL for the microseconds since 1970 of a timestamp in the session's zone.
func (t *translator) utcMicros(stamp string) string {
	offset := t.offsetAt("epoch_us(date_trunc('second', "+stamp+")) // 1000000", true)
	return "(epoch_us(" + stamp + ") - " + offset + " * CAST(1000000 AS BIGINT))"
}

// localStamp is SQL for the timestamp in the session's zone of n, a count of 10^-scale seconds
// since 1970; NULL before that, and after the year 9999.
func (t *translator) localStamp(n string, scale uint8) string {
	seconds := n
	if scale > 0 {
		seconds += " // " + powerOfTen(scale)
	}
	return expand("(CASE WHEN $1 >= 0 AND $2 <= "+lastSecond+" + 86400 THEN in_calendar(make_timestamp($1 * $4 + $3 * CAST(1000000 AS BIGINT))) END)",
		n, seconds, t.offsetAt(seconds, false), powerOfTen(value.MaxDateTimeScale-scale))
}

// unixTimestamp is seconds since 1970 of a moment in the session's zone, with the
// fraction digits of its type; 0 for one before.
func unixTimestamp(t *translator, a []expr) (expr, error) {
	if len(a) == 0 {
		return constantExpr(t.now().Unix())
	}
	if len(a) == 2 {
		s, err := t.apply("str_to_date", a)
		if err != nil {
			return expr{}, err
		}
		if s.class() == clock { // without a date it lies before 1970, not in the present day
			s = expr{sql: "(TIMESTAMP '0001-01-01' + to_microseconds(" + s.sql + "))", typ: datetime(s.typ.Scale)}
		}
		a = []expr{s}
	}
	m, err := t.moment(a[0])
	if err != nil {
		return expr{}, err
	}
	micros := notNegative(t.utcMicros(stampOf(m).sql))
	scale := int(scaleOf(m.typ))
	if scale == 0 {
		return result(bigType, "(", micros, " // 1000000)")
	}
	// The year 9999 has 12 digits.
	typ := decimalType(12+scale, scale)
	return result(typ, "CAST(CAST(", micros, " AS DECIMAL(18,0)) * CAST('0.000001' AS DECIMAL(6,6)) AS ", typ.EngineName(), ")")
}

// fromUnixtime is a text in the session's zone. It has the fraction digits of a DECIMAL, and
// six for a DOUBLE or a text that has a fraction.
func fromUnixtime(t *translator, a []expr) (expr, error) {
	n := t.number(a[0])
	var stamp string
	switch n.class() {
	case decimal:
		stamp = t.localStamp("CAST(TRY_CAST("+n.sql+" AS DECIMAL(18,6)) * CAST(1000000 AS DECIMAL(20,0)) AS BIGINT)", value.MaxDateTimeScale)
	case float:
		stamp = t.localStamp("TRY_CAST("+n.sql+" * 1000000 AS BIGINT)", value.MaxDateTimeScale)
	default:
		stamp = t.localStamp("TRY_CAST("+n.sql+" AS BIGINT)", 0)
	}
	if len(a) == 2 && a[1].null {
		return nullOf(stringType), nil
	}
	if len(a) == 2 {
		f, err := formatArg(a[1], dateSpecs)
		return expr{sql: f.write(stamp), typ: stringType}, err
	}
	if n.class() == float {
		return result(stringType, "replace(", asText(expr{sql: stamp, typ: datetime(value.MaxDateTimeScale)}), ", '.000000', '')")
	}
	return result(stringType, asText(expr{sql: stamp, typ: datetime(min(n.typ.Scale, value.MaxDateTimeScale))}))
}

// lastSecond ends the year 9999.
const lastSecond = "253402300799"

func powerOfTen(n uint8) string { return "CAST(1" + strings.Repeat("0", int(n)) + " AS BIGINT)" }

// fromEpoch makes a DATETIME in the session's zone of a count of 10^-scale seconds since 1970.
func fromEpoch(scale uint8) function {
	return function{1, 1, func(t *translator, a []expr) (expr, error) {
		return result(datetime(scale), t.localStamp(t.long(a[0]), scale))
	}}
}

// toEpoch is the inverse of fromEpoch.
func toEpoch(scale uint8) function {
	return function{1, 1, func(t *translator, a []expr) (expr, error) {
		stamp, err := aStamp(t, a[0])
		return expr{sql: "(" + t.utcMicros(stamp) + " // " + powerOfTen(value.MaxDateTimeScale-scale) + ")", typ: bigType}, err
	}}
}
