package duck

import (
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/value"
)

// These functions are the methods of value.Clock. Their second argument is a zone, named as for moment.
// DuckDB's own conversions take each value apart, which is far slower.

// words is an argument whose values have 8 bytes.
func (c call) words(arg int) []int64 { return unsafe.Slice((*int64)(c.arg(arg).data), c.rows) }

// copyWords copies the first argument to the result, and returns that to be changed in place. The
// slot of a NULL repeats the value before it, since a stray one would make a clock seek.
func (c call) copyWords() []int64 {
	in, from := c.arg(0), c.words(0)
	to := unsafe.Slice((*int64)(mapping.VectorGetData(c.output)), len(from))
	copy(to, from)
	if in.valid == nil {
		return to
	}
	in.passNulls(c.output, len(to))
	last := int64(0)
	for i := range to {
		if in.null(i) {
			to[i] = last
		}
		last = to[i]
	}
	return to
}

// clock returns a clock for the time zone that a function's second argument names. An unknown name fails the query.
func (c call) clock() value.Clock {
	zone, ok := c.sharedArgument()
	if !ok {
		return value.Clock{}
	}
	loc, err := location(zone)
	if err != nil {
		c.fail(err.Error())
	}
	return value.Clock{Zone: loc}
}

func localTime(c call) {
	clock, times := c.clock(), c.copyWords()
	for i, at := range times {
		times[i] = value.ClampDateTime(at + clock.Offset(at)) // Clock.Local, which is not inlined
	}
}

func instantOf(c call) {
	clock, times := c.clock(), c.copyWords()
	for i, local := range times {
		times[i] = value.ClampDateTime(clock.Instant(local))
	}
}

func instantNear(c call) {
	clock, times := c.clock(), c.copyWords()
	for i, other := range c.words(2) {
		times[i] = value.ClampDateTime(clock.Near(times[i], other))
	}
}

func instantLike(c call) {
	clock, times := c.clock(), c.copyWords()
	for i, other := range c.words(2) {
		times[i] = value.ClampDateTime(clock.Like(times[i], other))
	}
}

func floorInstant(c call) {
	clock, times, seconds := c.clock(), c.copyWords(), c.words(2)
	var start, from, to int64
	for i, at := range times {
		if uint64(at-from) >= uint64(to-from) {
			start, from, to = clock.Floor(at, seconds[0]*1e6)
			start = value.ClampDateTime(start)
		}
		times[i] = start
	}
}
