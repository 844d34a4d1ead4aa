package duck

import "C"

import (
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/value"
)

// in_calendar(timestamp) is its argument, or NULL outside the years 0 to 9999.
// Blocks cannot carry such a value, so a result would otherwise depend on where its query is
// cut. A CASE would repeat the argument, and so double with each nested call.
//
//export dorisgo_in_calendar
func dorisgo_in_calendar(_, input, output unsafe.Pointer) {
	in, out := vectorOf(mapping.DataChunk{Ptr: input}, 0), writable(output)
	for i, v := range words(input, 0) {
		*at[int64](out.data, i) = v
		if in.null(i) || v < value.MinDateTime || v > value.MaxDateTime {
			out.setNull(i)
		}
	}
}
