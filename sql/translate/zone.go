package translate

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"dorisgo/value"
)

// DuckDB knows time zones only through an extension that is not linked, so the
// offsets of the session's zone go into the statement.

// zoneEnd is the year up to which changes of offset are followed.
const zoneEnd = 2070

type offset struct {
	// from is the first second of the offset since 1970, in UTC.
	from    int64
	seconds int
}

// offsets are the offsets of a zone from 1970 on.
func offsets(loc *time.Location) []offset {
	at := time.Unix(0, 0).In(loc)
	var out []offset
	for {
		_, sec := at.Zone()
		out = append(out, offset{at.Unix(), sec})
		_, end := at.ZoneBounds()
		if end.IsZero() || end.Year() >= zoneEnd {
			return out
		}
		at = end
	}
}

// offsetAt is SQL for the offset in seconds at utc, SQL for seconds since 1970;
// with local, utc is in local time instead.
func offsetAt(loc *time.Location, utc string, local bool) string {
	list := offsets(loc)
	if len(list) == 1 {
		return strconv.Itoa(list[0].seconds)
	}
	var sb strings.Builder
	sb.WriteString("(CASE")
	for i := len(list) - 1; i > 0; i-- {
		from := list[i].from
		if local {
			from += int64(list[i-1].seconds)
		}
		fmt.Fprintf(&sb, " WHEN %s >= %d THEN %d", utc, from, list[i].seconds)
	}
	fmt.Fprintf(&sb, " ELSE %d END)", list[0].seconds)
	return sb.String()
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
		a = []expr{s}
	}
	m, err := t.moment(a[0])
	if err != nil {
		return expr{}, err
	}
	micros := "epoch_us(" + stampOf(m).sql + ")"
	seconds := micros + " // 1000000"
	offset := offsetAt(t.env.Now.Location(), seconds, true)
	scale := int(scaleOf(m.typ))
	if a[0].class() == text && a[0].lit == nil {
		scale = value.MaxDateTimeScale
	}
	if scale == 0 {
		return result(bigType, notNegative("("+seconds+" - "+offset+")"))
	}
	// The year 9999 has 12 digits.
	typ := decimalType(12+scale, scale)
	micros = notNegative("(" + micros + " - " + offset + " * CAST(1000000 AS BIGINT))")
	return result(typ, "CAST(CAST(", micros, " AS DECIMAL(18,0)) * CAST('0.000001' AS DECIMAL(6,6)) AS ", sqlType(typ), ")")
}

// fromUnixtime is a text in the session's zone.
func fromUnixtime(t *translator, a []expr) (expr, error) {
	f := format{duck: "%Y-%m-%d %H:%M:%S"}
	if len(a) == 2 {
		var err error
		if f, err = formatArg(a[1], false, dateSpecs); err != nil {
			return expr{}, err
		}
	}
	n := "CAST(" + t.number(a[0]).sql + " AS BIGINT)"
	stamp := "make_timestamp((" + n + " + " + offsetAt(t.env.Now.Location(), n, false) + ") * 1000000)"
	return result(stringType, "(CASE WHEN ", n, " BETWEEN 0 AND ", lastSecond, " THEN ", f.write(stamp), " END)")
}

// lastSecond ends the year 9999.
const lastSecond = "253402300799"

func powerOfTen(n uint8) string { return "CAST(1" + strings.Repeat("0", int(n)) + " AS BIGINT)" }

// fromEpoch makes a DATETIME in the session's zone of a count of 10^-scale seconds since 1970.
func fromEpoch(scale uint8) function {
	return function{1, 1, func(t *translator, a []expr) (expr, error) {
		n := t.bits(a[0])
		seconds := n + " // " + powerOfTen(scale)
		return result(datetime(scale), expand("(CASE WHEN $1 >= 0 AND $2 <= "+lastSecond+" - $3 THEN make_timestamp($1 * $4) + to_seconds($3) END)",
			n, seconds, offsetAt(t.env.Now.Location(), seconds, false), powerOfTen(value.MaxDateTimeScale-scale)))
	}}
}

// toEpoch is the inverse of fromEpoch.
func toEpoch(scale uint8) function {
	return function{1, 1, func(t *translator, a []expr) (expr, error) {
		stamp, err := aStamp(t, a[0])
		offset := offsetAt(t.env.Now.Location(), "epoch("+stamp+")", true)
		return expr{sql: expand("(epoch_us($1 - to_seconds($2)) // $3)", stamp, offset, powerOfTen(value.MaxDateTimeScale-scale)), typ: bigType}, err
	}}
}
