package be

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestWhenABackendIsBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w workload
		used := time.Hour
		for _, step := range []struct {
			name         string
			lasts, uses  time.Duration
			requests     int
			queued, want bool
		}{
			{"the first sample", 0, 0, 9, false, false},
			{"many light requests", time.Second, time.Second / 2, 99, false, false},
			{"one heavy request", time.Second, time.Second, 1, false, false},
			{"two heavy requests", time.Second, time.Second, 2, false, true},
			{"soon after", time.Second, 0, 0, false, true},
			{"later", busyFor, 0, 0, false, false},
			{"queries wait for a slot", time.Second, 0, 9, true, true},
		} {
			time.Sleep(step.lasts)
			used += step.uses
			if got := w.sample(used, step.requests, step.queued); got != step.want {
				t.Errorf("%s: busy is %v", step.name, got)
			}
		}
	})
}
