package ranges

import (
	"cmp"
	"fmt"
	"math/big"
	"regexp"
	"sort"
	"strconv"
	"strings"
	"time"

	"dorisgo/value"
)

const (
	second = int64(time.Second / time.Microsecond)
	day    = 24 * 3600 * second
	year   = 366 * day
)

// period is a number of months, or else of microseconds.
type period struct{ months, micros int64 }

var units = map[string]period{
	"year": {months: 12}, "quarter": {months: 3}, "month": {months: 1}, "week": {micros: 7 * day}, "day": {micros: day},
	"hour": {micros: 3600 * second}, "minute": {micros: 60 * second}, "second": {micros: second},
	"millisecond": {micros: 1000}, "microsecond": {micros: 1},
}

// periodOf is as many units as the call's first constant says, or one. It must be an integer, and within 1,000 years.
func periodOf(c Call, unit string) (period, bool) {
	p := units[unit]
	if len(c.Args) == 0 {
		return p, true
	}
	n, err := strconv.ParseInt(c.Args[0].Text, 10, 64)
	most := 1000 * year / (p.months*year/12 + p.micros)
	return period{n * p.months, n * p.micros}, err == nil && c.Position == 0 && -most <= n && n <= most
}

func utc(micros int64) time.Time { return time.UnixMicro(micros).UTC() }

// monthStart is the start of the nth month after that of a time.
func monthStart(at, n int64) int64 {
	y, m, _ := utc(at).Date()
	return time.Date(y, m+time.Month(n), 1, 0, 0, 0, 0, time.UTC).UnixMicro()
}

// addMonths ends on the last day of a month that is too short.
func addMonths(at, n int64) int64 {
	within := at - monthStart(at, 0)
	return min(monthStart(at, n)+within, monthStart(at, n+1)-day+within%day)
}

// clamped maps the ends of a span of integers. No result is below least or as high as most.
func (s span) clamped(least, most int64, f func(end int64, high bool) int64) span {
	return s.ceil(one).each(func(end *big.Rat, high bool) *big.Rat {
		switch {
		case end.Cmp(whole(least)) < 0:
			return whole(f(least, high))
		case end.Cmp(whole(most)) > 0:
			return whole(f(most, high))
		}
		return whole(f(end.Num().Int64(), high))
	})
}

func (s span) dates(f func(end int64, high bool) int64) span {
	return s.clamped(value.MinDateTime-year, value.MaxDateTime+year, f)
}

// The functions of dates that have no unit.
var (
	// ToDate keeps a date, or drops its time.
	ToDate = &Func{ofDates: true, band: fixed(1, 0)}
	// DateTrunc takes a unit, before or after the date.
	DateTrunc = &Func{ofDates: true, args: 1, invert: func(c Call, s span) span {
		return ToPeriod(strings.ToLower(c.Args[0].Text), false).invert(Call{}, s)
	}, band: func(c Call) band {
		return periodBand(Call{Operand: c.Operand, Zone: c.Zone}, strings.ToLower(c.Args[0].Text))
	}}
	// DateDiff counts the midnights between two dates.
	DateDiff = &Func{ofDates: true, args: 1, invert: func(c Call, s span) span {
		other, ok := c.Args[0].date(c.Zone)
		if !ok {
			return span{}
		}
		return difference(c, s.scaled(whole(day)), floor(whole(other), whole(day))).ceil(whole(day))
	}}
	Year = &Func{ofDates: true, band: fixed(1/(365.2425*float64(day)), 2), invert: func(_ Call, s span) span {
		return s.clamped(-1, 10001, func(y int64, _ bool) int64 { return monthStart(0, (y-1970)*12) })
	}}
	LastDay = &Func{ofDates: true, invert: func(_ Call, s span) span {
		return s.dates(func(end int64, _ bool) int64 { return monthStart(end, 0) })
	}}
	// ConvertZone takes the names of two zones.
	ConvertZone = &Func{ofDates: true, args: 2, band: convertZoneBand, move: convertZoneGrain, invert: func(c Call, s span) span {
		from, err := value.ParseZone(c.Args[0].Text)
		to, other := value.ParseZone(c.Args[1].Text)
		if err != nil || other != nil || c.Position != 0 {
			return span{}
		}
		return s.inUTC(to).inZone(from)
	}}
)

// Near moves a date by at most d.
func Near(d time.Duration) *Func {
	return &Func{ofDates: true, invert: func(_ Call, s span) span { return s.widened(whole(d.Microseconds())) }}
}

// Shift adds a number of units to a date, or subtracts them.
func Shift(unit string, subtract bool) *Func {
	elapsed, move := units[unit].months == 0 && units[unit].micros < day, func(c Call) Grain { return shiftGrain(c, unit) }
	return &Func{ofDates: true, elapsed: elapsed, args: 1, move: move, band: func(c Call) band { return shiftBand(c, unit) }, invert: func(c Call, s span) span {
		back, ok := periodOf(c, unit)
		if !ok {
			return span{}
		}
		if !subtract {
			back = period{-back.months, -back.micros}
		}
		if back.months == 0 {
			return s.plus(whole(back.micros))
		}
		return s.dates(func(end int64, high bool) int64 {
			following := monthStart(end, back.months+1)
			// Several days may lead to the last one of a month, each with all its times.
			if high && end > monthStart(end, 1)-day {
				return following
			}
			return min(monthStart(end, back.months)+end-monthStart(end, 0), following)
		})
	}}
}

// ToPeriod rounds a date down or up to the start of a period. It may take the number of units in a period,
// and the start of one.
func ToPeriod(unit string, up bool) *Func {
	return &Func{ofDates: true, args: 2, band: func(c Call) band { return periodBand(c, unit) }, invert: func(c Call, s span) span {
		p, origin, ok := periodsOf(c, unit)
		if !ok {
			return span{}
		}
		start := func(n int64) int64 { return addMonths(origin, n*p.months) + n*p.micros }
		most := 11000*year/(p.months*28*day+p.micros) + 1
		return s.dates(func(end int64, _ bool) int64 {
			n := search(-most, most, func(n int64) bool { return start(n) >= end })
			if up {
				return start(n-1) + 1
			}
			return start(n)
		})
	}}
}

// periodsOf reads the constants of ToPeriod.
func periodsOf(c Call, unit string) (p period, origin int64, ok bool) {
	origin, known := time.Time{}.UnixMicro(), true
	if last := len(c.Args) - 1; last == 1 || last == 0 && !isExact(c.Args[0].Type) {
		origin, known = c.Args[last].date(c.Zone)
		c.Args = c.Args[:last]
	}
	p, ok = periodOf(c, unit)
	return p, origin, ok && known && c.Position == 0 && p.months+p.micros > 0
}

// search is the first number from least on for which f is true, or most.
func search(least, most int64, f func(int64) bool) int64 {
	return least + int64(sort.Search(int(most-least), func(i int) bool { return f(least + int64(i)) }))
}

// Difference counts the whole units by which its first argument is after its second, or before it if reversed.
// Without a second one it counts from the start of the calendar. It is nil for months and longer units.
func Difference(unit string, reversed bool) *Func {
	if units[unit].micros == 0 {
		return nil
	}
	return &Func{ofDates: true, args: 1, invert: func(c Call, s span) span {
		other, ok := value.MinDateTime, true
		if len(c.Args) > 0 {
			other, ok = c.Args[0].date(c.Zone)
		}
		if !ok {
			return span{}
		}
		if reversed {
			c.Position = 1 - c.Position
		}
		s = difference(c, s.untruncated().scaled(whole(units[unit].micros)), whole(other))
		if c.mayElapse() {
			return s.widened(whole(day + day/2))
		}
		return s
	}}
}

// ToEpoch counts 10^-scale seconds from 1970 to a time in the session's zone. An earlier time may give 0.
func ToEpoch(scale uint8) *Func {
	return &Func{ofDates: true, elapsed: true, band: func(c Call) band { return toEpochBand(c, tick(scale)) }, invert: func(c Call, s span) span {
		if s.low != nil && s.low.Sign() <= 0 {
			s.low = nil
		}
		return s.scaled(tick(scale)).inZone(c.Zone)
	}}
}

// FromEpoch is the inverse of ToEpoch.
func FromEpoch(scale uint8) *Func {
	return &Func{band: func(c Call) band { return fromEpochBand(c, tick(scale)) }, invert: func(c Call, s span) span {
		s = s.inUTC(c.Zone).scaled(quo(one, tick(scale)))
		if c.Operand.Kind > value.LargeInt { // a fraction is rounded
			return s.widened(one)
		}
		return s
	}}
}

// tick is 10^-scale seconds.
func tick(scale uint8) *big.Rat {
	return new(big.Rat).SetInt(value.Pow10(int(value.MaxDateTimeScale - scale)))
}

// offsets are the least and the greatest offset of a zone between two instants that are at most days apart.
func offsets(zone *time.Location, from, to int64) (least, most int64) {
	_, a := utc(from - second).In(zone).Zone()
	_, b := utc(to + second).In(zone).Zone()
	return int64(min(a, b)) * second, int64(max(a, b)) * second
}

// inZone has all times on a zone's clocks that may stand for the instants in s. Next to a change of
// the offset, it allows for both.
func (s span) inZone(zone *time.Location) span {
	return s.dates(func(end int64, high bool) int64 {
		least, most := offsets(zone, end-day, end+day)
		least, most = offsets(zone, end-(most-least), end+(most-least))
		if high {
			return end + most
		}
		return end + least
	})
}

// inUTC has all instants at which a zone's clocks show a time in s.
func (s span) inUTC(zone *time.Location) span {
	return s.dates(func(end int64, high bool) int64 {
		least, most := offsets(zone, end-day, end+day)
		least, most = offsets(zone, end-most, end-least)
		if high {
			return end - least
		}
		return end - most
	})
}

// usualFormat is that of a DATETIME.
const usualFormat = "%Y-%m-%d %H:%i:%s"

var (
	// sortedFormat matches the formats whose texts sort as their dates do.
	sortedFormat = regexp.MustCompile(strings.ReplaceAll(`^_%Y(_%m(_%d(_%T|_%H(_%i(_%[sS])?)?)?)?)?_$`, "_", `[^%]{0,16}`))
	formatVerbs  = strings.NewReplacer("%Y", "%04[1]d", "%m", "%02[2]d", "%d", "%02[3]d", "%H", "%02[4]d", "%i", "%02[5]d",
		"%s", "%02[6]d", "%S", "%02[6]d", "%T", "%02[4]d:%02[5]d:%02[6]d")
	// readAs has the precision of the formats that are commonly read as dates again.
	readAs = map[string]int64{"%Y-%m-%d": day, "%Y%m%d": day, usualFormat: second}
)

// Formatted is f, whose result is then written in one of MySQL's formats. These may have other names.
func Formatted(f *Func, names map[string]string) *Func {
	return &Func{ofDates: f.ofDates, args: 1, invert: f.invert, band: f.band, format: func(c Call) string {
		if len(c.Args) == 0 {
			return usualFormat
		}
		return cmp.Or(names[c.Args[0].Text], c.Args[0].Text)
	}}
}

// prefixFormats has the formats of the first characters of a date's text, by their number.
var prefixFormats = map[string]string{"4": "%Y", "7": "%Y-%m", "10": "%Y-%m-%d"}

// Prefix is the start of a text, or of a date's text. Its args constants are a length, or the position 1 and a length.
func Prefix(args int) *Func {
	return &Func{ofDates: true, cuts: true, args: args, band: ToDate.band, format: func(c Call) string {
		if !isDate(c.Operand) || !c.takesPrefix() {
			return ""
		}
		return prefixFormats[c.Args[args-1].Text]
	}}
}

func (c Call) takesPrefix() bool {
	return c.Func.cuts && c.Position == 0 && len(c.Args) == c.Func.args && (len(c.Args) == 1 || c.Args[0].Text == "1")
}

// formattedAs is the span of the times that have a text in a format. It has no ends if the format does not sort.
func formattedAs(format, text string) span {
	if !sortedFormat.MatchString(format) {
		return span{}
	}
	verbs := formatVerbs.Replace(format)
	first := func(text string) *big.Rat {
		return whole(second * search(value.MinDateTime/second, value.MaxDateTime/second+1, func(n int64) bool {
			at := utc(n * second)
			return fmt.Sprintf(verbs, at.Year(), at.Month(), at.Day(), at.Hour(), at.Minute(), at.Second()) >= text
		}))
	}
	return span{first(text), first(text + "\x00")}
}
