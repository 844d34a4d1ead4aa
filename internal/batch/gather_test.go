package batch

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestHowLongARoundWaits(t *testing.T) {
	const gap = 10 * time.Microsecond
	for name, tc := range map[string]struct {
		before, returning int
		took, want        time.Duration
	}{
		"a lone writer":        {1, 1, time.Millisecond, 0},
		"too few to wait for":  {3, 3, time.Millisecond, 0},
		"all come back":        {6, 6, time.Millisecond, 5 * gap},
		"enough come back":     {20, 20, time.Millisecond, 7 * gap},
		"one stays away":       {6, 5, 10 * gap, patienceRounds * 10 * gap},
		"and the disk is slow": {6, 5, time.Second, maxPatience},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := Gatherer{Enough: 8}
			for range tc.before {
				g.Arrive()
			}
			g.Await()
			time.Sleep(tc.took)
			g.Done(tc.before)
			start := time.Now()
			for i := range tc.returning {
				time.AfterFunc(time.Duration(i)*gap, g.Arrive)
			}
			g.Await()
			if got := time.Since(start); got != tc.want {
				t.Errorf("%s: the round waited %v, want %v", name, got, tc.want)
			}
		})
	}
}
