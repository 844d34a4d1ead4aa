package ranges

import (
	"encoding/binary"
	"strings"
	"time"

	"dorisgo/value"
	"dorisgo/value/domain"
)

// Grain is a number of microseconds that cuts the physical values of a DATETIME into equal slots,
// counted from 1970. A function has a grain if it has one result throughout each slot. 0 is none.
type Grain int64

// Grains hold from 1990 on, when few zones still had odd offsets, and as long as no date leaves the calendar.
const grainsFrom, grainsUntil = 7305 * day, 6000 * year

// With is the largest grain that divides both. 0 changes nothing.
func (g Grain) With(other Grain) Grain {
	for other != 0 {
		g, other = other, g%other
	}
	return max(g, -g)
}

// String is the length of a slot.
func (g Grain) String() string { return (time.Duration(g) * time.Microsecond).String() }

// CalendarGrain is the grain of a function that reads the date or the clock of its operand.
func CalendarGrain(function string, c Call) Grain {
	var g int64
	switch unit, floors := strings.CutSuffix(function, "_floor"); {
	case floors && units[unit] != period{}:
		g = periodGrain(c, unit)
	case function == "date_trunc":
		g = periodGrain(Call{}, strings.ToLower(c.Args[0].Text))
	case c.Position != 0:
	case function == "date_format":
		g = formatGrain(c.Func.format(c))
	default:
		g = partGrains[function]
	}
	if g != 0 && c.Operand.IsInstant() {
		return Grain(g).inZone(c.Zone)
	}
	return Grain(g)
}

var partGrains = map[string]int64{
	"hour": 3600 * second, "minute": 60 * second, "date": day, "to_date": day, "to_days": day, "to_monday": day, "last_day": day,
	"year": day, "quarter": day, "month": day, "monthname": day, "week": day, "weekofyear": day, "yearweek": day,
	"day": day, "dayofmonth": day, "dayofyear": day, "dayofweek": day, "weekday": day, "dayname": day,
}

func periodGrain(c Call, unit string) int64 {
	p, origin, ok := periodsOf(c, unit)
	if !ok {
		return 0
	}
	return int64(Grain(min(p.months, 1)*day + p.micros).With(Grain(origin)))
}

// formatGrain knows the formats that show nothing finer than minutes.
func formatGrain(format string) int64 {
	var g Grain
	for _, verb := range strings.Split(format, "%")[1:] {
		switch {
		case strings.IndexAny(verb, "YymcMbdeDjaWwUuVvXx") == 0:
			g = g.With(Grain(day))
		case strings.IndexAny(verb, "HkhIlp") == 0:
			g = g.With(Grain(3600 * second))
		case strings.HasPrefix(verb, "i"):
			g = g.With(Grain(60 * second))
		default:
			return 0
		}
	}
	return int64(g)
}

// EpochGrain is the grain of unix_timestamp(operand) DIV seconds.
func EpochGrain(operand value.Type, seconds Constant, zone *time.Location) Grain {
	n, ok := seconds.integer()
	switch {
	case !ok || !isExact(seconds.Type) || n <= 0 || n > year/second:
		return 0
	case operand.IsInstant():
		return Grain(n * second)
	}
	return Grain(n * second).inZone(zone)
}

// maxMove is the longest shift that has a grain.
const maxMove = year + day

// MoveGrain is the grain of a call that shifts a time, or converts it to another zone: the call moves each slot
// as a whole, and by whole slots. It is 0 for any other call.
func (c Call) MoveGrain() Grain {
	if c.Func.move == nil || c.Position != 0 || len(c.Args) != c.Func.args || c.Operand.Kind != value.DateTime {
		return 0
	}
	g := c.Func.move(c)
	if g != 0 && (c.Operand.IsInstant() || c.Result.IsInstant()) {
		return g.inZoneSince(grainsFrom-maxMove, c.Zone)
	}
	return g
}

func shiftGrain(c Call, unit string) Grain {
	p, ok := periodOf(c, unit)
	length := p.months*year/12 + p.micros
	if !ok || length < -maxMove || length > maxMove {
		return 0
	}
	return Grain(day).With(Grain(p.micros))
}

func convertZoneGrain(c Call) Grain {
	from, err := value.ParseZone(c.Args[0].Text)
	to, other := value.ParseZone(c.Args[1].Text)
	if err != nil || other != nil {
		return 0
	}
	return Grain(day).inZoneSince(grainsFrom-maxMove, from).inZoneSince(grainsFrom-maxMove, to)
}

// inZone refines a grain until a zone's offsets, and the times at which they change, are whole slots.
func (g Grain) inZone(zone *time.Location) Grain { return g.inZoneSince(grainsFrom, zone) }

func (g Grain) inZoneSince(start int64, zone *time.Location) Grain {
	_, offset := utc(start - day).In(zone).Zone()
	g = g.With(Grain(int64(offset) * second))
	for at := range changes(zone) {
		if _, next := at.Zone(); next != offset && at.UnixMicro() > start-day {
			// The changes of later years fall on other days.
			g, offset = g.With(Grain(int64(next)*second)).With(Grain(at.UnixMicro())).With(Grain(day)), next
		}
	}
	return g
}

// Slots returns the slots that lie wholly in a set of times.
func (g Grain) Slots(s domain.Set) domain.Set {
	step := int64(g)
	slotAt := func(micros int64) domain.Bound {
		return domain.Bound{Side: domain.Below, Value: physical(s.Type, value.Int128FromInt64(micros/step*step))}
	}
	var out []domain.Range
	for _, r := range s.Ranges {
		out = append(out, domain.Range{Low: slotAt(firstAfter(r.Low) + step - 1), High: slotAt(firstAfter(r.High))})
	}
	return domain.New(s.Type, out)
}

// firstAfter is the first microsecond above a bound, kept within the time in which grains hold.
func firstAfter(b domain.Bound) int64 {
	switch b.Side {
	case domain.BelowAll:
		return grainsFrom
	case domain.AboveAll:
		return grainsUntil
	}
	return min(max(int64(binary.LittleEndian.Uint64(b.Value))+int64(b.Side-domain.Below), grainsFrom), grainsUntil)
}
