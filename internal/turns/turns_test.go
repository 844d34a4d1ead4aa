package turns

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/internal/retry"
)

const forever = 1000 * time.Hour

// world is a queue in a synctest bubble, whose jobs only sleep.
type world struct {
	Queue
	t    *testing.T
	ctx  context.Context
	jobs sync.WaitGroup
}

func inWorld(t *testing.T, run func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		w := &world{t: t, ctx: ctx}
		defer w.jobs.Wait()
		defer cancel()
		run(w)
	})
}

// work returns how long a job took with its waits.
func (w *world) work(job Job, takes time.Duration) (time.Duration, error) {
	start := time.Now()
	err := w.Do(w.ctx, job, func(ctx context.Context) error {
		running := slices.DeleteFunc(w.Jobs(), func(s Status) bool { return !s.Running })
		if len(running) > 1 && !job.Preemptible || len(running) > lastLane+1 {
			w.t.Errorf("%d jobs run at once", len(running))
		}
		retry.Sleep(ctx, takes)
		return ctx.Err()
	})
	return time.Since(start), err
}

// repeat runs a job again and again.
func (w *world) repeat(job Job, takes time.Duration) {
	w.jobs.Go(func() {
		for w.ctx.Err() == nil {
			w.work(job, takes)
		}
	})
	synctest.Wait()
}

func TestAFloodDelaysOthersOnlyBriefly(t *testing.T) {
	const second, minute = time.Second, time.Minute
	ownDatabase := func(i int64) Job { return Job{DB: 2, Table: 10 + i} }
	sameDatabase := func(i int64) Job { return Job{DB: 1, Table: 10 + i} }
	manyDatabases := func(i int64) Job { return Job{DB: 10 + i, Table: 10 + i} }
	oneTable := func(int64) Job { return Job{DB: 1, Table: 10} }
	for _, tc := range []struct {
		name               string
		flood              func(i int64) Job
		whole              bool
		each, mine, within time.Duration
	}{
		{"endless jobs", ownDatabase, false, forever, second / 10, 2 * second},
		{"endless jobs in the same database", sameDatabase, false, forever, second / 10, 5 * second},
		{"endless jobs in many databases", manyDatabases, false, forever, second / 10, 3 * second},
		{"jobs just under the limit", ownDatabase, false, 900 * time.Millisecond, second / 10, 3 * second},
		{"a medium job", ownDatabase, false, forever, 30 * second, 2 * minute},
		{"a long job", ownDatabase, false, forever, 2 * minute, 22 * minute},
		{"jobs that cannot start over", oneTable, true, minute, second, 2*minute + second},
	} {
		t.Run(tc.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				for i := range int64(20) {
					job := tc.flood(i)
					job.Preemptible = !tc.whole
					w.repeat(job, tc.each)
				}
				for range 2 {
					time.Sleep(5 * second)
					took, err := w.work(Job{DB: 1, Table: 1, Preemptible: !tc.whole}, tc.mine)
					if err != nil || took > tc.within {
						w.t.Errorf("the job took %s, want at most %s: %v", took, tc.within, err)
					}
				}
			})
		})
	}
}

func TestASlowJobFinishes(t *testing.T) {
	for _, tc := range []struct {
		name         string
		rivals       []time.Duration
		mine, within time.Duration
	}{
		{"alone it never starts over", nil, 16 * time.Minute, 16 * time.Minute},
		{"nor beside shorter jobs", []time.Duration{time.Second / 2, 5 * time.Second}, 16 * time.Minute, 17 * time.Minute},
		{"beside endless jobs", []time.Duration{forever, forever, forever}, 20 * time.Minute, 4 * time.Hour},
	} {
		t.Run(tc.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				for i, takes := range tc.rivals {
					w.repeat(Job{DB: int64(2 + i), Table: 2, Preemptible: true}, takes)
				}
				took, err := w.work(Job{DB: 1, Table: 1, Preemptible: true}, tc.mine)
				if err != nil || took > tc.within {
					w.t.Errorf("the job took %s, want at most %s: %v", took, tc.within, err)
				}
			})
		})
	}
}

func TestAJobEndsWithItsObject(t *testing.T) {
	inWorld(t, func(w *world) {
		dropAt := time.Now().Add(time.Minute)
		for range 2 { // one runs, and one waits
			w.jobs.Go(func() {
				took, err := w.work(Job{DB: 1, Table: 1, Wanted: func() bool { return time.Now().Before(dropAt) }}, forever)
				if !errors.Is(err, ErrUnwanted) || took > time.Minute+pollEvery {
					t.Errorf("the job ended after %s with %v", took, err)
				}
			})
		}
		w.jobs.Wait()
		failure := errors.New("no space")
		err := w.Do(w.ctx, Job{DB: 1, Table: 1, Preemptible: true}, func(context.Context) error { return failure })
		if !errors.Is(err, failure) || w.Jobs() != nil {
			t.Errorf("a job that fails returns %v, and leaves %v", err, w.Jobs())
		}
	})
}
