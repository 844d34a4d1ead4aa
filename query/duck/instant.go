package duck

import "C"

import (
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/value"
)

// These functions are the methods of value.Clock. Their second argument is a zone, named as for moment.
// DuckDB's own conversions take each value apart, which is far slower.

// words is an argument whose values have 8 bytes.
func words(input unsafe.Pointer, arg int) []int64 {
	chunk := mapping.DataChunk{Ptr: input}
	return unsafe.Slice((*int64)(vectorOf(chunk, arg).data), mapping.DataChunkGetSize(chunk))
}

// copyWords copies the first argument to the result, and returns that to be changed in place. The
// slot of a NULL repeats the value before it, since a stray one would make a clock seek.
func copyWords(input, output unsafe.Pointer) []int64 {
	in, from, out := vectorOf(mapping.DataChunk{Ptr: input}, 0), words(input, 0), mapping.Vector{Ptr: output}
	to := unsafe.Slice((*int64)(mapping.VectorGetData(out)), len(from))
	copy(to, from)
	if in.valid == nil {
		return to
	}
	in.passNulls(output, len(to))
	last := int64(0)
	for i := range to {
		if in.null(i) {
			to[i] = last
		}
		last = to[i]
	}
	return to
}

// clockOf returns a clock for the time zone that a function's second argument names. An unknown name fails the query.
func clockOf(info, input unsafe.Pointer) (c value.Clock) {
	zone, ok := sharedArgument(input)
	if !ok {
		return c
	}
	loc, err := location(zone)
	if err != nil {
		failCall(info, err.Error())
	}
	return value.Clock{Zone: loc}
}

//export dorisgo_local_time
func dorisgo_local_time(info, input, output unsafe.Pointer) {
	clock, times := clockOf(info, input), copyWords(input, output)
	for i, at := range times {
		times[i] = value.ClampDateTime(at + clock.Offset(at)) // Clock.Local, which is not inlined
	}
}

//export dorisgo_instant_of
func dorisgo_instant_of(info, input, output unsafe.Pointer) {
	clock, times := clockOf(info, input), copyWords(input, output)
	for i, local := range times {
		times[i] = value.ClampDateTime(clock.Instant(local))
	}
}

//export dorisgo_instant_near
func dorisgo_instant_near(info, input, output unsafe.Pointer) {
	clock, times := clockOf(info, input), copyWords(input, output)
	for i, other := range words(input, 2) {
		times[i] = value.ClampDateTime(clock.Near(times[i], other))
	}
}

//export dorisgo_instant_like
func dorisgo_instant_like(info, input, output unsafe.Pointer) {
	clock, times := clockOf(info, input), copyWords(input, output)
	for i, other := range words(input, 2) {
		times[i] = value.ClampDateTime(clock.Like(times[i], other))
	}
}

//export dorisgo_floor_instant
func dorisgo_floor_instant(info, input, output unsafe.Pointer) {
	clock, times, seconds := clockOf(info, input), copyWords(input, output), words(input, 2)
	var start, from, to int64
	for i, at := range times {
		if uint64(at-from) >= uint64(to-from) {
			start, from, to = clock.Floor(at, seconds[0]*1e6)
			start = value.ClampDateTime(start)
		}
		times[i] = start
	}
}
