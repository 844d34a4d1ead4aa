package duck

/*
void dorisgo_in_calendar(void *, void *, void *);
*/
import "C"

import (
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/value"
)

// calendarFunction is in_calendar(timestamp): its argument, or NULL outside the years 0 to 9999.
// Blocks cannot carry such a value, so a result would otherwise depend on where its query is
// cut. A CASE would repeat the argument, and so double with each nested call.
func calendarFunction() function {
	return scalar("in_calendar", C.dorisgo_in_calendar, mapping.TypeTimestamp, mapping.TypeTimestamp).with(ownNulls)
}

//export dorisgo_in_calendar
func dorisgo_in_calendar(_, input, output unsafe.Pointer) {
	chunk, out := mapping.DataChunk{Ptr: input}, mapping.Vector{Ptr: output}
	in := mapping.DataChunkGetVector(chunk, 0)
	mapping.VectorEnsureValidityWritable(out)
	from, given := mapping.VectorGetData(in), mapping.VectorGetValidity(in)
	to, valid := mapping.VectorGetData(out), mapping.VectorGetValidity(out)
	for i := range int(mapping.DataChunkGetSize(chunk)) {
		v, bit := *at[int64](from, i), uint64(1)<<(i%64)
		*at[int64](to, i) = v
		if given != nil && *at[uint64](given, i/64)&bit == 0 || v < value.MinDateTime || v > value.MaxDateTime {
			*at[uint64](valid, i/64) &^= bit
		}
	}
}
