package machine

import (
	"testing"
	"time"
)

func TestMemoryIsGivenBackAtRest(t *testing.T) {
	now, worked := time.Unix(1e9, 0), time.Duration(0)
	r := rest{looked: now}
	for _, step := range []struct {
		name         string
		passes, work time.Duration
		megabytes    int64
		due          bool
	}{
		{"busy", restTime, time.Second, 500, false},
		{"a short break", restTime / 2, 0, 500, false},
		{"at rest", restTime, 0, 500, true},
		{"released", restTime, 0, 100, false},
		{"grown too soon", restTime, 0, 200, false},
		{"after the pause", restPause, 0, 200, true},
		{"nothing was free", time.Hour, 0, 201, false},
	} {
		now, worked = now.Add(step.passes), worked+step.work
		if got := r.due(now, step.megabytes<<20, func() time.Duration { return worked }); got != step.due {
			t.Errorf("%s: due is %v", step.name, got)
		}
	}
}
