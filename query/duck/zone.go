package duck

// void dorisgo_zone_offset(void *, void *, void *);
import "C"

import (
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// zoneFunction is zone_offset(seconds, zone, local): how many seconds a zone is east of UTC
// at a time since 1970, which is in UTC or, with local, on the zone's own clocks. The last
// two arguments are the same in all rows; the zone is named as for moment.
func zoneFunction() function {
	return scalar("zone_offset", C.dorisgo_zone_offset, mapping.TypeBigInt, mapping.TypeBigInt, mapping.TypeVarchar, mapping.TypeBoolean)
}

//export dorisgo_zone_offset
func dorisgo_zone_offset(info, input, output unsafe.Pointer) {
	clock, seconds := clockOf(info, input), copyWords(input, output)
	local := len(seconds) > 0 && *at[bool](vectorOf(mapping.DataChunk{Ptr: input}, 2).data, 0)
	for i, s := range seconds {
		if local {
			seconds[i] = s - clock.Instant(s*1e6)/1e6
		} else {
			seconds[i] = clock.Offset(s*1e6) / 1e6
		}
	}
}
