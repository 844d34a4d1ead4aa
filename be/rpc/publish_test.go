package rpc

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// TestSlowPartitionsGetHelpers: each partition of an order is published once, and a slow one keeps
// the next waiting only until a helper joins.
func TestSlowPartitionsGetHelpers(t *testing.T) {
	const slow = time.Second
	for name, x := range map[string]struct {
		helpers      int
		takes, begin []time.Duration
	}{
		"quick":           {2, []time.Duration{0, 0, 0}, []time.Duration{0, 0, 0}},
		"one is slow":     {2, []time.Duration{slow, 0, 0}, []time.Duration{0, helpAfter, helpAfter}},
		"all are slow":    {2, []time.Duration{slow, slow, 2 * slow, slow}, []time.Duration{0, helpAfter, 2 * helpAfter, slow}},
		"without helpers": {0, []time.Duration{slow, 0}, []time.Duration{0, slow}},
	} {
		synctest.Test(t, func(t *testing.T) {
			start, begin, ended := time.Now(), make([]time.Duration, len(x.takes)), make([]int, len(x.takes))
			withHelpers(len(x.takes), x.helpers, func(i int) {
				begin[i] = time.Since(start)
				time.Sleep(x.takes[i])
				ended[i]++
			})
			if !slices.Equal(begin, x.begin) || slices.Min(ended) != 1 || slices.Max(ended) != 1 {
				t.Errorf("%s: the calls began after %v, want %v, and ended %v times", name, begin, x.begin, ended)
			}
		})
	}
}
