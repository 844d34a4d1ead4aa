package fe

import (
	"testing"
	"time"

	"dorisgo/meta"
)

// TestStoppedFrontendHearsBackendsOut: a frontend that was stopped for longer than
// backends may be silent calls none of them dead before it has heard them.
func TestStoppedFrontendHearsBackendsOut(t *testing.T) {
	begin := time.Unix(1000, 0)
	e := heartbeatWindow{open: begin, last: begin, pause: 3 * time.Second}
	for _, step := range []struct{ at, since time.Duration }{
		{time.Second, 0}, {2 * time.Second, 0}, {4 * time.Second, 0}, // a slow look
		{14 * time.Second, 14 * time.Second}, {15 * time.Second, 14 * time.Second}, {25 * time.Second, 25 * time.Second},
	} {
		if got := e.observe(begin.Add(step.at)).Sub(begin); got != step.since {
			t.Errorf("after %s it listens since %s, want %s", step.at, got, step.since)
		}
	}
}

// TestANewIncarnationIsHeardOut: a poll that fell between a registration's commit and its heartbeat
// counted the silence from the start of the term, and called a backend dead that had just started.
func TestANewIncarnationIsHeardOut(t *testing.T) {
	begin := time.Unix(1000, 0)
	e := heartbeatWindow{open: begin, last: begin, pause: 3 * time.Second, seen: map[int64]sighting{}}
	for _, step := range []struct {
		at, since int // seconds
		bootEpoch uint64
	}{{1, 0, 1}, {3, 0, 1}, {5, 0, 1}, {7, 5, 2}, {9, 5, 2}, {20, 20, 2}, {30, 30, 3}} {
		e.observe(begin.Add(time.Duration(step.at) * time.Second))
		if got := e.openFor(&meta.Backend{ID: 1, BootEpoch: step.bootEpoch}).Sub(begin); got != time.Duration(step.since)*time.Second {
			t.Errorf("after %d s it listens to incarnation %d since %s, want %d s", step.at, step.bootEpoch, got, step.since)
		}
	}
}
