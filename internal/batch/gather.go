package batch

import (
	"cmp"
	"sync"
	"time"
)

const (
	// fewestExpected is the number of writers from which a shared fsync saves more than the wait for them costs.
	fewestExpected = 4
	// A round waits for its writers as long as patienceRounds rounds take, and at most maxPatience.
	patienceRounds = 4
	maxPatience    = 2 * time.Millisecond
)

// Gatherer delays a shared fsync, a round, until it has as many writers as there were at the end of the last one.
// Clients that write in a loop come back one by one, and an fsync for each few of them takes the
// processor from the rest. Arrive may be called at any time, Await and Done in turn.
type Gatherer struct {
	// Enough is the number of writers at which a round waits for no more.
	Enough int
	// MaxWait takes the place of maxPatience, unless it is 0.
	MaxWait time.Duration

	mu sync.Mutex
	// writers have arrived, and their round is not done.
	writers, expected int
	// complete is not nil while a round waits.
	complete chan struct{}

	began time.Time
	took  time.Duration
}

// Arrive counts a writer that the next round can take.
func (g *Gatherer) Arrive() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.writers++
	if g.complete != nil && g.writers >= g.expected {
		close(g.complete)
		g.complete = nil
	}
}

// Await returns when a round should begin.
func (g *Gatherer) Await() {
	g.mu.Lock()
	var complete chan struct{}
	if g.expected >= fewestExpected && g.writers < g.expected {
		complete = make(chan struct{})
	}
	g.complete = complete
	g.mu.Unlock()
	if complete != nil {
		select {
		case <-complete:
		case <-time.After(min(patienceRounds*g.took, cmp.Or(g.MaxWait, maxPatience))):
		}
	}
	g.began = time.Now()
}

// Done ends a round of so many writers. It must precede their answers, or they may count twice.
func (g *Gatherer) Done(writers int) {
	g.took = time.Since(g.began)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.expected = min(g.writers, g.Enough)
	g.writers -= writers
}
