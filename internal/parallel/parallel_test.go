package parallel

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestMapOverlapsCallsAndKeepsTheirOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, pauses := time.Now(), []time.Duration{3 * time.Second, time.Second, 2 * time.Second}
		ended := Map(pauses, func(pause time.Duration) time.Duration {
			time.Sleep(pause)
			return time.Since(start)
		})
		if !slices.Equal(ended, pauses) {
			t.Errorf("the calls ended after %v, want %v", ended, pauses)
		}
	})
}
