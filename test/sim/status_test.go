package sim

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	dorisgo "dorisgo/client"
	"dorisgo/client/admin"
	"dorisgo/internal/retry"
)

// lookEvery is how often an operator asks for the status.
const lookEvery = 2 * time.Second

// Run implements admin.Runner.
func (cl *client) Run(ctx context.Context, statement string) (*dorisgo.Result, error) {
	if err := cl.connect(ctx); err != nil {
		return nil, err
	}
	return dorisgo.Run(ctx, cl.conn, statement)
}

// status is that of dorisgo cluster status, or nil if the frontend gives none.
func (cl *client) status() (s *admin.Status) {
	_ = cl.call(func(ctx context.Context) (err error) {
		s, err = admin.Look(ctx, cl)
		return err
	})
	return s
}

func describeStatus(s *admin.Status) string {
	if s == nil {
		return "no status"
	}
	return fmt.Sprintf("%s %v", s.Availability.Summary, s.Problems)
}

// statusWatch holds the status to its word: while it says that reads and writes work, they must.
type statusWatch struct {
	c       *cluster
	running sync.WaitGroup
	cancel  context.CancelFunc

	mu sync.Mutex
	// last is the latest status.
	last *admin.Status
	// denials are the times at which the status did not say that all works, and changes those at which a fault began or ended.
	denials, changes []time.Time
	failures         []failedProbe
}

type failedProbe struct {
	began, ended time.Time
	what         string
}

// watchStatus keeps asking for the status, and sends probes through the frontends that are ready.
func (c *cluster) watchStatus() *statusWatch {
	ctx, cancel := context.WithCancel(c.users.ctx)
	w := &statusWatch{c: c, cancel: cancel}
	cl, rng := c.client(), c.random("status")
	cl.maxWait = answerTime
	w.running.Go(func() {
		for range retry.NowAndEvery(ctx, lookEvery) {
			w.record(cl.status())
		}
	})
	// A second phase that fails would leave a transaction that only its client can end.
	probes := slices.DeleteFunc(slices.Clone(keyProbes), func(p probe) bool { return strings.HasPrefix(p.name, "two-phase") })
	w.running.Go(func() {
		for range retry.Every(ctx, time.Second) {
			pr := oneOf(rng, probes...)
			n, table := oneOf(rng, c.fe...), oneOf(rng, c.progress.tables...)
			w.running.Go(func() { w.try(pr, n, table) })
		}
	})
	return w
}

func (w *statusWatch) record(s *admin.Status) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if text := describeStatus(s); text != describeStatus(w.last) {
		w.c.note("status", "%s", text)
	}
	w.last = s
	if s == nil || s.Availability.Reads != admin.Everywhere || s.Availability.Writes != admin.Everywhere {
		w.denials = append(w.denials, time.Now())
	}
}

func (w *statusWatch) status() *admin.Status {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.last
}

func (w *statusWatch) healthy() bool {
	s := w.status()
	return s != nil && s.Healthy
}

// change begins or ends a fault.
func (w *statusWatch) change(f func()) {
	w.mu.Lock()
	w.changes = append(w.changes, time.Now())
	w.mu.Unlock()
	f()
}

func (w *statusWatch) try(pr probe, through *node, table string) {
	if !w.c.isReady(through) {
		return
	}
	a, began := w.c.progress.newAttempt(through, table), time.Now()
	defer a.close()
	if err := pr.try(a); err != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		what := fmt.Sprintf("at %.1f, %s of %s through %s into %s: %v", began.Sub(w.c.history.began).Seconds(), pr.name, a.name, through.name, table, err)
		w.failures = append(w.failures, failedProbe{began, time.Now(), what})
	}
}

// stop reports the probes that have failed without an excuse. The cluster has the grace to get round a change, and the
// status has as long to admit a failure, such as that of a disk that has filled by itself.
func (w *statusWatch) stop() {
	w.cancel()
	w.running.Wait()
	wrong := slices.DeleteFunc(w.failures, func(f failedProbe) bool {
		from := f.began.Add(-grace)
		return anyBetween(w.changes, from, f.ended) || anyBetween(w.denials, from, f.began.Add(grace))
	})
	if len(wrong) > 0 {
		w.c.problem("%d probes fail while the status says that reads and writes work. The first and the last:\n%s\n%s", len(wrong), wrong[0].what, wrong[len(wrong)-1].what)
	}
}

func anyBetween(times []time.Time, from, to time.Time) bool {
	return slices.ContainsFunc(times, func(t time.Time) bool { return !t.Before(from) && !t.After(to) })
}
