// Package probe finds the nodes and disks that answer late or never. A paused process, a cut link and a
// hung disk report no error, so only a question that is asked again and again shows them.
package probe

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// askTimeout bounds one question.
	askTimeout = 5 * time.Second
	// remember is how long a slow answer makes the prober more patient.
	remember = 10 * time.Minute
	// A round trip is the quickest of at least leastSamples, over at least window. A busy target gives a quick
	// answer now and then, and a slow one never does.
	window       = 5 * time.Second
	leastSamples = 3
	// slowBy is the least delay that counts as slow.
	slowBy = 100 * time.Millisecond
)

// Slow reports whether a round trip is far longer than the usual one of its kind.
func Slow(took, usual time.Duration) bool { return took >= 2*usual+slowBy }

// Best returns the shorter of two round trips, of which 0 is unknown.
func Best(a, b time.Duration) time.Duration { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// Prober keeps one question under way to each target of type K, whose answers are of type A. It counts polls and not
// time, so a process that was paused itself suspects nobody. One goroutine uses it.
type Prober[K comparable, A any] struct {
	// Ask returns without an error if the target has answered.
	Ask func(ctx context.Context, target K) (A, error)
	// AskLarge, unless it is nil, sends padding to the target. It needs a connection of its own, which it may block.
	AskLarge func(ctx context.Context, target K, padding []byte) error
	// A target is silent after twice as many polls as its slowest recent answer took, within these limits.
	MinPolls, MaxPolls int

	asking sync.WaitGroup
	probes map[K]*tracker[A]
}

// Reading is what a Prober knows of a target.
type Reading[A any] struct {
	// Quiet counts the polls since the last answer, and Silent says that they are too many.
	Quiet  int
	Silent bool
	// Narrow says that only small questions are answered. Those answers do not count for Quiet.
	Narrow bool
	// RoundTrip is 0 until enough answers have come.
	RoundTrip time.Duration
	// Answer is the last one, and Took is how long it took.
	Answer A
	Took   time.Duration
}

type tracker[A any] struct {
	Reading[A]
	// pending gets the answer to the question under way, and is nil without one.
	pending chan answer[A]
	// patience is the number of polls before the target is silent. It exceeds MinPolls until patientUntil.
	patience     int
	patientUntil time.Time
	// connected says that the last question was answered, so the next answer waits for no connection.
	connected bool
	samples   []sample
	large     largeTracker
	// wasNarrow lasts until a large question is answered. A new connection proves nothing about the link.
	wasNarrow bool
}

type answer[A any] struct {
	value A
	err   error
	sample
}

type sample struct {
	at   time.Time
	took time.Duration
}

// Poll takes the answers that have come, asks again, and forgets all other targets. The caller sleeps between
// polls, since a ticker would make up for a late one.
func (s *Prober[K, A]) Poll(ctx context.Context, targets []K) map[K]Reading[A] {
	before := s.probes
	s.probes = make(map[K]*tracker[A], len(targets))
	readings := make(map[K]Reading[A], len(targets))
	for _, target := range targets {
		p := before[target]
		if p == nil {
			p = &tracker[A]{}
		}
		s.listen(p)
		if s.AskLarge != nil {
			s.pollLarge(ctx, target, p)
		}
		if p.pending == nil {
			p.pending = s.ask(ctx, target)
		}
		s.probes[target], readings[target] = p, p.Reading
	}
	return readings
}

// Wait returns when no question is under way.
func (s *Prober[K, A]) Wait() { s.asking.Wait() }

func (s *Prober[K, A]) listen(p *tracker[A]) {
	if time.Now().After(p.patientUntil) {
		p.patience = s.MinPolls
	}
	select {
	case a := <-p.pending:
		if n := min(2*p.Quiet, s.MaxPolls); p.connected && a.err == nil && n >= p.patience && !p.Narrow {
			p.patience, p.patientUntil = n, time.Now().Add(remember)
		}
		p.pending, p.connected = nil, a.err == nil
		if p.connected {
			p.Answer, p.Took = a.value, a.took
			p.measure(a.sample)
			if p.large.answers >= 0 {
				p.large.answers++
			}
		}
		p.Narrow = p.wasNarrow && p.connected
		if p.connected && !p.Narrow {
			p.Quiet = 0
		}
	default:
	}
	p.Quiet++
	p.Silent = p.Quiet > p.patience
}

func (p *tracker[A]) measure(s sample) {
	p.samples = append(p.samples, s)
	for len(p.samples) > leastSamples && s.at.Sub(p.samples[1].at) >= window {
		p.samples = slices.Delete(p.samples, 0, 1)
	}
	if len(p.samples) >= leastSamples && s.at.Sub(p.samples[0].at) >= window {
		quickest := slices.MinFunc(p.samples, func(a, b sample) int { return cmp.Compare(a.took, b.took) })
		p.RoundTrip = max(quickest.took, time.Microsecond)
	}
}

func (s *Prober[K, A]) ask(ctx context.Context, target K) chan answer[A] {
	pending := make(chan answer[A], 1)
	s.asking.Go(func() {
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		start := time.Now()
		value, err := s.Ask(ctx, target)
		pending <- answer[A]{value, err, sample{time.Now(), time.Since(start)}}
	})
	return pending
}
