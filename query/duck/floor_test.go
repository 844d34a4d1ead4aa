package duck

import (
	"fmt"
	"testing"
)

func TestFloorTimeIsDateTrunc(t *testing.T) {
	d, _ := open(t)
	const times = `SELECT CASE WHEN i % 7 <> 3 OR i > 100 THEN base + to_microseconds(i * step) END AS v FROM range(-1500, 1500) AS r(i),
		unnest([1, 250000, -1800000000]) AS s(step), unnest(['0000-03-01', '1970-01-01', '9999-11-01']::TIMESTAMP[]) AS b(base)`
	for unit, seconds := range map[string]int{"second": 1, "minute": 60, "hour": 3600, "day": 86400} {
		sql := fmt.Sprintf("SELECT count(*) FROM (%s) WHERE floor_time(v, %d) IS NOT DISTINCT FROM date_trunc('%s', v)", times, seconds, unit)
		if got := single(t, d, &Query{SQL: sql}); got != 27_000 {
			t.Errorf("%s: only %d of 27000 times agree", unit, got)
		}
	}
}
