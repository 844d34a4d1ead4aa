package backends

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
)

const (
	// pollInterval is the pause between polls of the backends, pingTimeout how long one
	// question may last.
	pollInterval = 250 * time.Millisecond
	pingTimeout  = 5 * time.Second
	// A backend is silent after twice as many polls as its slowest answer took within
	// remember, but after minPolls at the least and maxPolls at the most.
	minPolls, maxPolls = 4, 16
	remember           = 10 * time.Minute
)

// Prober finds backends that do not answer this frontend's pings. A paused
// process, a machine without power and a cut link break no connection, and loads that went
// there would wait until the backend counts as dead.
type Prober struct {
	// Ask returns without an error if a backend has answered.
	Ask func(ctx context.Context, be *meta.Backend) error
	// Alive are the backends that do not count as dead.
	Alive func() []*meta.Backend
	// Tell gets the silent backends after each poll, and may keep the slice.
	Tell func(silent []int64)
	// Dead, unless it is nil, is told once of each silent backend that has come to count as dead.
	Dead   func(*meta.Backend)
	Logger *slog.Logger

	asking sync.WaitGroup
	probes map[incarnation]*probe
}

// incarnation is one run of a backend's process.
type incarnation struct {
	id    int64
	epoch uint64
}

// probe is what is heard of a backend. It counts polls and not time: a frontend that
// was paused itself suspects nobody.
type probe struct {
	backend *meta.Backend
	// answer is that to the question under way, nil without one.
	answer chan error
	// quiet counts the polls since the last answer, most those before it is silent:
	// more than minPolls until slow.
	quiet, most int
	slow        time.Time
	// heard says that the last question was answered: the next answer takes no longer
	// than the backend needs, and waits for no connection.
	heard bool
}

func (p *probe) silent() bool { return p.quiet > p.most }

// Run polls the backends until ctx ends.
func (s *Prober) Run(ctx context.Context) {
	defer s.asking.Wait()
	for ; ctx.Err() == nil; retry.Sleep(ctx, pollInterval) { // no ticker: it would make up for a late poll
		s.Tell(s.poll(ctx, time.Now()))
	}
}

func (s *Prober) poll(ctx context.Context, now time.Time) (silent []int64) {
	alive := s.Alive()
	s.findDead(alive)
	if len(alive) < 2 {
		alive = nil // nobody else could take the loads
	}
	before := s.probes
	s.probes = map[incarnation]*probe{}
	for _, be := range alive {
		at := incarnation{be.ID, be.BootEpoch}
		p := before[at]
		if p == nil {
			p = &probe{}
		}
		s.probes[at], p.backend = p, be
		was := p.silent()
		p.listen(now)
		if p.answer == nil {
			p.answer = s.ask(ctx, be)
		}
		if p.silent() {
			silent = append(silent, be.ID)
		}
		switch {
		case p.silent() && !was:
			s.Logger.Warn("backend does not answer pings, new loads go to others", "backend_id", be.ID, "host", be.Host)
		case was && !p.silent():
			s.Logger.Info("backend answers again", "backend_id", be.ID, "host", be.Host)
		}
	}
	return silent
}

func (s *Prober) findDead(alive []*meta.Backend) {
	for at, p := range s.probes {
		if s.Dead != nil && p.silent() && !slices.ContainsFunc(alive, func(be *meta.Backend) bool { return be.ID == at.id }) {
			s.Dead(p.backend)
		}
	}
}

// listen takes the answer if it is there.
func (p *probe) listen(now time.Time) {
	if now.After(p.slow) {
		p.most = minPolls
	}
	select {
	case err := <-p.answer:
		if n := min(2*p.quiet, maxPolls); p.heard && err == nil && n >= p.most {
			p.most, p.slow = n, now.Add(remember)
		}
		p.answer, p.heard = nil, err == nil
		if p.heard {
			p.quiet = 0
		}
	default:
	}
	p.quiet++
}

func (s *Prober) ask(ctx context.Context, be *meta.Backend) chan error {
	answer := make(chan error, 1)
	s.asking.Go(func() {
		ctx, cancel := context.WithTimeout(ctx, pingTimeout)
		defer cancel()
		answer <- s.Ask(ctx, be)
	})
	return answer
}
