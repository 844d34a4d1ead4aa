package duck

/*
void dorisgo_release(void *);
void dorisgo_random_bind(void *);
void *dorisgo_random_start(void *);
*/
import "C"

import (
	"strings"
	"sync/atomic"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// DuckDB's random() has a seed for a connection, MySQL's rand(seed) one for each call
// in a statement. seeded_random(seed) numbers the rows that it is asked for, so that
// the same statement gets the same sequence again.

// countsRows reports whether SQL may call a drawFunction, whose plan keeps its count from one run to the next.
func countsRows(sql string) bool { return strings.Contains(sql, "_random(") }

func drawFunction(name string) function {
	bind := func(f mapping.ScalarFunction) { mapping.ScalarFunctionSetBind(f, C.dorisgo_random_bind) }
	return scalar(name, drawRandom, mapping.TypeDouble, mapping.TypeBigInt).with(bind)
}

//export dorisgo_random_bind
func dorisgo_random_bind(info unsafe.Pointer) {
	bind := mapping.BindInfo{Ptr: info}
	mapping.ScalarFunctionSetBindData(bind, dorisgo_random_start(nil), C.dorisgo_release)
	mapping.ScalarFunctionSetBindDataCopy(bind, C.dorisgo_random_start)
}

// dorisgo_random_start makes the counter of the rows of one call in a statement,
// or of a copy of it.
//
//export dorisgo_random_start
func dorisgo_random_start(unsafe.Pointer) unsafe.Pointer { return hold(new(atomic.Uint64)) }

func drawRandom(c call) {
	rows := held(mapping.ScalarFunctionGetBindData(c.info)).(*atomic.Uint64)
	n := uint64(c.rows)
	from := rows.Add(n) - n
	seeds, out := c.arg(0).data, mapping.VectorGetData(c.output)
	for i := range c.rows {
		// SplitMix64: mixing numbers that are the same distance apart.
		x := mix(uint64(*at[int64](seeds, i))) + (from+uint64(i)+1)*0x9e3779b97f4a7c15
		*at[float64](out, i) = float64(mix(x)>>11) / (1 << 53)
	}
}

func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
