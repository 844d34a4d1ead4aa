// Package batch lets concurrent callers share work whose cost hardly depends on its size, such as an fsync, an entry of
// the log or a commit.
//
// A batch that waits for a fixed time delays a lone caller, and one of a fixed size may never fill. So a Batcher runs
// one batch at a time for each key, and the callers that arrive meanwhile form the next. The size of a batch then follows
// the load, and a lone caller never waits. A Gatherer adds a short wait for clients that write in a loop.
//
// Invariant: a batch is sealed before it runs, so its work begins after each of its callers has arrived. The batches of
// a key begin in the order of their first callers, and never overlap unless one outlasts Options.MaxTurn.
package batch

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// sweepEvery is how often idle keys are forgotten, and idle workers end.
const sweepEvery = 10 * time.Second

// Options describe batches whose contents are a T. Only Run must be set.
type Options[T any] struct {
	// Run does the work of a batch, and leaves the results in it.
	Run func(*T)
	// Reuse is called after Run, and returns what a later batch of the key starts with, such as an emptied buffer.
	Reuse func(*T) T
	// Enough and MaxWait are those of each key's Gatherer.
	Enough  int
	MaxWait time.Duration
	// MaxTurn, unless it is 0, is how long a batch may hold up the next one.
	MaxTurn time.Duration
	// RefuseIfFull turns a caller away if the batch that waits has no room. Otherwise it starts a further batch.
	RefuseIfFull bool
}

// Batcher has a line of batches for each key. It is safe for concurrent use.
type Batcher[K comparable, T any] struct {
	options Options[T]
	workers sync.WaitGroup
	// idle gives a waiting worker its next batch, or nil to end the worker.
	idle chan *Batch[T]
	stop chan struct{}

	mu     sync.Mutex
	lines  map[K]*line[T]
	closed bool
}

// line outlasts its batches for a while, since its gatherer must remember how many callers to expect.
type line[T any] struct {
	options  *Options[T]
	gatherer Gatherer

	mu sync.Mutex
	// batches wait for their turn, except the first, which has it.
	batches []*Batch[T]
	// open is the last of them until it is sealed, and otherwise nil.
	open  *Batch[T]
	spare T
	// forgotten says that the Batcher no longer has this line.
	forgotten bool
}

// Batch is the work of some callers.
type Batch[T any] struct {
	// Value belongs to the calls of Join, then to Options.Run, and may be read by all once the batch is done.
	Value T

	line    *line[T]
	callers int
	// turn is closed when the batch before it has passed the turn. It is nil if there was none.
	turn chan struct{}
	done chan struct{}
}

// New returns a Batcher. It must be closed if Go is used.
func New[K comparable, T any](o Options[T]) *Batcher[K, T] {
	return &Batcher[K, T]{options: o, idle: make(chan *Batch[T]), stop: make(chan struct{}), lines: map[K]*line[T]{}}
}

// Join adds a caller to a batch of a key. It calls add, under the key's lock, with the open batch and then with a new
// one, until add accepts. add must leave a batch unchanged if it refuses. The result is nil if no batch took the caller.
//
// The first caller of a batch must pass it to Go or call its Run, or else all later batches wait forever.
func (s *Batcher[K, T]) Join(key K, add func(*T) bool) (_ *Batch[T], first bool) {
	l := s.lock(key)
	defer l.mu.Unlock()
	if joined := l.open != nil && add(&l.open.Value); !joined {
		if l.open != nil && s.options.RefuseIfFull {
			return nil, false
		}
		b := &Batch[T]{Value: l.spare, line: l, done: make(chan struct{})}
		l.spare = *new(T)
		if accepted := add(&b.Value); !accepted {
			return nil, false
		}
		if len(l.batches) > 0 {
			b.turn = make(chan struct{})
		}
		l.batches = append(l.batches, b)
		l.open = b
	}
	l.open.callers++
	l.gatherer.Arrive()
	return l.open, l.open.callers == 1
}

// lock returns the line of a key with its lock held. It does not wait for that lock under s.mu, which all keys share.
func (s *Batcher[K, T]) lock(key K) *line[T] {
	for {
		s.mu.Lock()
		l := s.lines[key]
		if l == nil {
			if len(s.lines) == 0 {
				time.AfterFunc(sweepEvery, s.sweep)
			}
			l = &line[T]{options: &s.options, gatherer: Gatherer{Enough: s.options.Enough, MaxWait: s.options.MaxWait}}
			s.lines[key] = l
		}
		s.mu.Unlock()
		l.mu.Lock()
		if !l.forgotten {
			return l
		}
		l.mu.Unlock()
	}
}

// sweep recurs while there are lines.
func (s *Batcher[K, T]) sweep() {
	for more := true; more; {
		more = s.offer(nil)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.lines, func(_ K, l *line[T]) bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.forgotten = len(l.batches) == 0
		return l.forgotten
	})
	if len(s.lines) > 0 {
		time.AfterFunc(sweepEvery, s.sweep)
	}
}

// Go has a worker run a batch, for callers that must be able to leave work that hangs. After Close it runs the batch itself.
func (s *Batcher[K, T]) Go(b *Batch[T]) {
	if taken := s.offer(b); taken {
		return
	}
	s.mu.Lock()
	closed := s.closed
	if !closed {
		s.workers.Go(func() { s.work(b) })
	}
	s.mu.Unlock()
	if closed {
		b.Run()
	}
}

// offer gives b to an idle worker, if there is one.
func (s *Batcher[K, T]) offer(b *Batch[T]) (taken bool) {
	select {
	case s.idle <- b:
		return true
	default:
		return false
	}
}

// work runs one batch after another. A new goroutine for each would have to grow its stack several times.
func (s *Batcher[K, T]) work(b *Batch[T]) {
	for b != nil {
		b.Run()
		select {
		case b = <-s.idle:
		case <-s.stop:
			return
		}
	}
}

// Close waits until the workers have run their batches, and ends them. It may be called once.
func (s *Batcher[K, T]) Close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	close(s.stop)
	s.workers.Wait()
}

// Queued reports whether the batch was started behind another one.
func (b *Batch[T]) Queued() bool { return b.turn != nil }

// Done is closed when the batch has run, or its run has panicked.
func (b *Batch[T]) Done() <-chan struct{} { return b.done }

// Run waits for the batch's turn, seals the batch, and does its work.
func (b *Batch[T]) Run() {
	defer close(b.done)
	l, o := b.line, b.line.options
	if b.Queued() {
		<-b.turn
	}
	l.gatherer.Await()
	b.seal()
	var overdue *time.Timer
	if o.MaxTurn > 0 {
		overdue = time.AfterFunc(o.MaxTurn, b.passTurn)
	}
	defer func() {
		if hasTurn := overdue == nil || overdue.Stop(); hasTurn {
			b.passTurn()
		}
	}()
	o.Run(&b.Value)
	if o.Reuse != nil {
		spare := o.Reuse(&b.Value)
		l.mu.Lock()
		l.spare = spare
		l.mu.Unlock()
	}
}

func (b *Batch[T]) seal() {
	l := b.line
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open == b {
		l.open = nil
	}
}

func (b *Batch[T]) passTurn() {
	l := b.line
	l.gatherer.Done(b.callers)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.batches = slices.Delete(l.batches, 0, 1)
	if len(l.batches) > 0 {
		close(l.batches[0].turn)
	}
}
