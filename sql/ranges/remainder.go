package ranges

import (
	"time"

	"dorisgo/value"
	"dorisgo/value/domain"
)

// maxRepeats bounds the periods of a Remainder. A graph in PromQL has up to 11,000 steps.
const maxRepeats = 12_000

// Remainder is microseconds_diff(t, Origin) % Period in UTC, by which a query picks the same part of each period.
type Remainder struct{ Origin, Period Constant }

// Valid reports whether the remainder of each time is a number.
func (r Remainder) Valid() bool {
	_, isTime := r.Origin.date(time.UTC)
	period, ok := r.Period.integer()
	return isTime && ok && period > 0 && period < value.MaxDateTime
}

// Solve returns the values of a DATETIME column t for which "remainder o c" may be true. It is precise only between
// the ends of near, and from the origin on. It reports false if near has no upper end, or spans too many periods. r must be Valid.
func (r Remainder) Solve(near domain.Set, o domain.Order, c Constant) (domain.Set, bool) {
	origin, _ := r.Origin.date(time.UTC)
	period, _ := r.Period.integer()
	rest, ok := c.integer()
	t, n := near.Type, len(near.Ranges)
	if !ok || n == 0 || !near.Ranges[n-1].High.Finite() {
		return domain.Set{}, false
	}
	from := max(origin, timeOf(t, near.Ranges[0].Low, origin))
	from -= (from - origin) % period
	last := timeOf(t, near.Ranges[n-1].High, 0)
	least, most, step := limits(t)
	if (last-from)/period > maxRepeats || from < least+step || last > most-period-step {
		return domain.Set{}, false
	}
	// at is the first value of the column from a time on, or else the last one before it.
	at := func(side domain.Side, micros int64) domain.Bound {
		micros += (step - micros%step) % step
		if side == domain.Above {
			micros -= step
		}
		return domain.Bound{Side: side, Value: physical(t, value.Int128FromInt64(micros))}
	}
	rest = min(max(rest, -1), period)
	edges := [4]int64{0, max(rest, 0), min(rest+1, period), period}
	out := []domain.Range{{Low: beyond(false), High: at(domain.Above, from)}}
	for ; from <= last; from += period {
		domain.Spans(o, edges, func(low, high int64) {
			out = append(out, domain.Range{Low: at(domain.Below, from+low), High: at(domain.Above, from+high)})
		})
	}
	return domain.New(t, append(out, domain.Range{Low: at(domain.Below, from), High: beyond(true)})), true
}
