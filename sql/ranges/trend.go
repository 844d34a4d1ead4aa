package ranges

import (
	"iter"
	"math"
	"math/big"
	"slices"
	"strings"
	"time"

	"dorisgo/value"
	"dorisgo/value/domain"
)

// Trend says how the order of a column carries over to some monotonic functions of it.
type Trend struct {
	// Regular are values whose results are never NULL.
	Regular domain.Set
	// Of two regular values that are more than Reach apart, the greater has the greater result, or with
	// Falling the lesser. Reach is a difference of physical values.
	Reach   int64
	Falling bool
}

// band is a strip around a straight line. All results of a call lie in it, as long as the operand is
// within a span, by default usualDates or usualNumbers. A slope of 0 says that no band is known.
type band struct {
	slope, height float64
	within        span
	// steady says that it holds for instants too, whatever their offsets.
	steady bool
}

// No function with a band leaves the calendar from usualDates, nor does it stop at 1970. A DOUBLE keeps
// eight bits of fraction for usualNumbers.
var (
	usualDates   = span{whole(year), whole(6900 * year)}
	usualNumbers = span{whole(0), whole(1 << 44)}
)

// TrendOf returns the trend of calls on a column, if one is known. The outermost call comes first.
func TrendOf(column value.Type, calls []Call) (Trend, bool) {
	if !isDate(column) && (column.Kind < value.TinyInt || column.Kind > value.BigInt) {
		return Trend{}, false
	}
	slope, reach := 1.0, 0.0
	if column.Kind == value.Date {
		slope = float64(day)
	}
	var irregular []domain.Range
	for i, c := range slices.Backward(calls) {
		b := c.band()
		if b.slope == 0 {
			return Trend{}, false
		}
		slope *= b.slope
		reach += b.height / math.Abs(slope)
		for _, s := range []span{{high: b.within.low}, {low: b.within.high}} {
			irregular = append(irregular, s.ofColumn(column, calls[i+1:]))
		}
	}
	regular := domain.New(column, irregular).Complement()
	regular.Null = false
	return Trend{regular, int64(reach * (1 + 0x1p-40)), slope < 0}, reach < 1<<60
}

func (c Call) localBand() band {
	if c.Func.band == nil || len(c.Args) > c.Func.args || c.Func.ofDates != isDate(c.Operand) || isText(c.Operand) || !Supports(c.Result) ||
		c.Result.Scale > 12 || slices.ContainsFunc(c.Args, func(a Constant) bool { return a.Null }) {
		return band{}
	}
	b := c.Func.band(c)
	switch {
	case c.Func.format != nil:
		b.height += precisionOf(c.Func.format(c))
	case isFloat(c.Result):
		b.height += math.Abs(b.slope) / 32
	case c.Result.Kind == value.Decimal, c.Result.Kind == value.Date && c.Operand.Kind != value.Date:
		b.height += magnitude(unit(c.Result))
	}
	switch {
	case c.Func.ofDates:
		b.within = usualDates
	case b.within.low == nil:
		b.within = usualNumbers
	}
	return b
}

// precisionOf is the longest time that has one text in a format. It is infinite if the format does not sort.
func precisionOf(format string) float64 {
	if !sortedFormat.MatchString(format) {
		return math.Inf(1)
	}
	lengths := [...]int64{year, 31 * day, day, 3600 * second, 60 * second, second}
	return float64(lengths[strings.Count(formatVerbs.Replace(format), "%")-1])
}

// fixed is a band that does not depend on the call.
func fixed(slope float64, height int64) func(Call) band {
	return func(Call) band { return band{slope: slope, height: float64(height)} }
}

// byConstant is the band of an operator, as long as its constant is of a moderate size.
func byConstant(of func(c Call, n float64) band) func(Call) band {
	return func(c Call) band {
		n, err := c.Args[0].float()
		if size := math.Abs(n); err == nil && 1e-9 <= size && size <= 1e9 && !isText(c.Args[0].Type) {
			return of(c, n)
		}
		return band{}
	}
}

func sumBand(Call, float64) band            { return band{slope: 1} }
func differenceBand(c Call, _ float64) band { return band{slope: float64(1 - 2*c.Position)} }
func productBand(_ Call, n float64) band    { return band{slope: n} }
func quotientBand(c Call, n float64) band   { return band{slope: float64(1-c.Position) / n} }

func wholeQuotientBand(c Call, n float64) band {
	if c.Position != 0 || n != math.Trunc(n) {
		return band{}
	}
	return band{slope: 1 / n, height: 1, within: span{whole(0), whole(1 << 62)}}
}

// numberCastBand leaves out the types that some usual numbers do not fit.
func numberCastBand(c Call) band {
	if k := c.Result.Kind; k != value.BigInt && k != value.LargeInt && k != value.Double {
		return band{}
	}
	return band{slope: 1, height: 1}
}

func periodBand(c Call, unit string) band {
	p, origin, ok := periodsOf(c, unit)
	if !ok {
		return band{}
	}
	steady := c.Operand.IsInstant() && p.months == 0 && p.micros < day && changesBetween(c.Zone, p.micros, origin)
	return band{slope: 1, height: float64(p.months*31*day + p.micros), steady: steady}
}

func shiftBand(c Call, unit string) band {
	if p, ok := periodOf(c, unit); !ok || p.months != 0 {
		return band{}
	}
	return band{slope: 1}
}

func convertZoneBand(c Call) band {
	from, err := value.ParseZone(c.Args[0].Text)
	to, other := value.ParseZone(c.Args[1].Text)
	if err != nil || other != nil || c.Position != 0 {
		return band{}
	}
	return band{slope: 1, height: spread(from) + spread(to)}
}

func toEpochBand(c Call, tick *big.Rat) band {
	return band{slope: 1 / magnitude(tick), height: 1 + spread(c.Zone)/magnitude(tick)}
}

func fromEpochBand(c Call, tick *big.Rat) band {
	return band{slope: magnitude(tick), height: magnitude(tick) + spread(c.Zone), within: usualDates.scaled(quo(one, tick))}
}

// spread is how far apart the offsets of a zone are since 1970.
func spread(zone *time.Location) float64 {
	least, most := math.MaxInt, math.MinInt
	for at := range changes(zone) {
		_, offset := at.Zone()
		least, most = min(least, offset), max(most, offset)
	}
	return float64(int64(most-least) * second)
}

// changes has the start of 1970, and of each later offset of a zone. Those that follow 2040 only repeat earlier ones.
func changes(zone *time.Location) iter.Seq[time.Time] { return changesSince(time.Unix(0, 0), zone) }

func changesSince(start time.Time, zone *time.Location) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		for at := start.In(zone); at.Year() < 2040 && yield(at); {
			_, end := at.ZoneBounds()
			if end.IsZero() {
				break
			}
			// In a leap year that follows a rule, the end may be the time that was asked about.
			at = at.Add(max(end.Sub(at), time.Hour))
		}
	}
}
