package directwrite

import (
	"testing"
	"time"
)

func TestKnownSeriesAreBounded(t *testing.T) {
	k, now := knownSeries{scopes: map[seriesScope]*idSet{}, limit: 4}, time.Unix(0, 0)
	for i, step := range []struct {
		after time.Duration
		day   int64
		ids   []uint64
		// want has the number of known ids of each day.
		want [2]int
	}{
		{0, 0, []uint64{1, 2, 3, 3}, [2]int{3, 0}},
		{time.Second, 1, []uint64{1, 2, 3}, [2]int{1, 3}},
		{time.Second, 1, []uint64{4, 5, 6}, [2]int{0, 4}},
		{scopeIdle + time.Second, 0, []uint64{1}, [2]int{1, 0}},
	} {
		now = now.Add(step.after)
		k.add(seriesScope{day: step.day}, step.ids, now)
		var got [2]int
		for n := range 20 {
			if k.has(seriesScope{day: int64(n % 2)}, uint64(n/2), now) {
				got[n%2]++
			}
		}
		if got != step.want || k.count != got[0]+got[1] {
			t.Errorf("step %d: %v, counted as %d, want %v", i, got, k.count, step.want)
		}
	}
}
