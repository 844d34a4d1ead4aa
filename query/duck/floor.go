package duck

import (
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// floor_time(timestamp, seconds) is the start of its period of that constant length.
// DuckDB's date_trunc takes each value apart, which is half of the work of a GROUP BY.
func floorTime(c call) {
	in, n := c.arg(0), c.rows
	if n == 0 {
		return
	}
	period, start := max(1, 1_000_000*int64(*at[int32](c.arg(1).data, 0))), int64(0)
	starts := unsafe.Slice((*int64)(mapping.VectorGetData(c.output)), n)
	for i, v := range unsafe.Slice((*int64)(in.data), n) {
		if uint64(v-start) >= uint64(period) { // most neighbours share their period, and need no division
			start = v - v%period
			if start > v {
				start -= period
			}
		}
		starts[i] = start
	}
	in.passNulls(c.output, n)
}
