package duck

import "C"

import (
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// floor_time(timestamp, seconds) is the start of its period of that constant length.
// DuckDB's date_trunc takes each value apart, which is half of the work of a GROUP BY.
//
//export dorisgo_floor_time
func dorisgo_floor_time(_, input, output unsafe.Pointer) {
	chunk, out := mapping.DataChunk{Ptr: input}, mapping.Vector{Ptr: output}
	in, n := vectorOf(chunk, 0), int(mapping.DataChunkGetSize(chunk))
	if n == 0 {
		return
	}
	period, start := max(1, 1_000_000*int64(*at[int32](vectorOf(chunk, 1).data, 0))), int64(0)
	starts := unsafe.Slice((*int64)(mapping.VectorGetData(out)), n)
	for i, v := range unsafe.Slice((*int64)(in.data), n) {
		if uint64(v-start) >= uint64(period) { // most neighbours share their period, and need no division
			start = v - v%period
			if start > v {
				start -= period
			}
		}
		starts[i] = start
	}
	in.passNulls(output, n)
}
