package ingest

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"dorisgo/doriserr"
	"dorisgo/internal/share"
)

// smallShare is how much a load may hold, in bytes, and count as a small one.
const smallShare = 64 << 10

// spareShare is how much a load may hold with a spare slot, in bytes: enough for its first block.
const spareShare = 2 * collectStep

// Budget limits the memory, in bytes, that all loads of a node hold while their rows arrive. A quarter is reserved for
// small loads, so that they find room however slow the senders of large bodies are.
type Budget struct {
	small, bulk Pool
	Total       int64
	wait        time.Duration
	// decoders bounds the large loads that decode at the same time, so that one processor stays free for other work.
	decoders *share.Queue
	// spare, unless it is nil, has slots beyond Total for loads that find no room. The slots are shared among users, so
	// that the stalled uploads of one user stop no other.
	spare *share.Queue
}

// Pool is an amount of memory from which loads take bytes.
type Pool struct {
	sem   *semaphore.Weighted
	total int64
	held  atomic.Int64
}

func (p *Pool) init(total int64) { p.sem, p.total = semaphore.NewWeighted(total), total }

// Held returns how many bytes are taken.
func (p *Pool) Held() int64 { return p.held.Load() }

// TryTake takes n bytes if they are free, and reports whether they were.
func (p *Pool) TryTake(n int64) bool { return p.count(n, p.sem.TryAcquire(n)) }

// count adds n bytes to Held if the caller has acquired them, and returns acquired.
func (p *Pool) count(n int64, acquired bool) bool {
	if acquired {
		p.held.Add(n)
	}
	return acquired
}

// Give gives n bytes back. If n is 0, the pool may be nil.
func (p *Pool) Give(n int64) {
	if n > 0 {
		p.held.Add(-n)
		p.sem.Release(n)
	}
}

func newBudget(total int64, wait time.Duration) *Budget {
	b := &Budget{Total: total, wait: wait, decoders: share.NewQueue(max(1, runtime.GOMAXPROCS(0)-1))}
	b.small.init(total / 4)
	b.bulk.init(total - b.small.total)
	return b
}

// Held returns the bytes that all loads hold.
func (b *Budget) Held() int64 { return b.small.held.Load() + b.bulk.held.Load() }

// LargeLimit returns the bytes that all large loads together may hold.
func (b *Budget) LargeLimit() int64 { return b.bulk.total }

// room returns how many bytes one large load may hold: 1/part of what the other loads leave, so that the next
// load still finds memory.
func (b *Budget) room(part int64, own *Share) int64 {
	return (b.bulk.total - b.bulk.held.Load() + own.LargeBytes()) / part
}

// Share is one load's part of a Budget. One goroutine uses it, but any goroutine may call Release, also repeatedly.
type Share struct {
	b    *Budget
	mu   sync.Mutex
	have holding
	// user is whose load it is, and leaveSlot is set while the share has one of the budget's spare slots.
	user      string
	leaveSlot func()
}

// holding records that a share has n bytes of one pool.
type holding struct {
	of *Pool
	n  int64
}

// Init ties a zero Share to a budget, and returns the share.
func (s *Share) Init(b *Budget) *Share {
	s.b = b
	return s
}

func (s *Share) holding() holding {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.have
}

// LargeBytes returns the bytes of a large share, and 0 for a small share.
func (s *Share) LargeBytes() int64 {
	if h := s.holding(); h.of == &s.b.bulk {
		return h.n
	}
	return 0
}

// Grow makes the share at least n bytes. It waits for room, which slows the sender, and refuses the load after the
// budget's wait.
func (s *Share) Grow(ctx context.Context, n int64) error {
	if granted := s.TryGrow(n); granted {
		return nil
	}
	waiting, cancel := context.WithTimeout(ctx, s.b.wait)
	defer cancel()
	await := func(p *Pool, more int64) bool { return p.count(more, p.sem.Acquire(waiting, more) == nil) }
	var spare sync.WaitGroup
	if s.b.spare != nil && n <= spareShare {
		spare.Go(func() {
			if leave, err := s.b.spare.EnterAs(waiting, s.user); err == nil {
				s.setSlot(leave)
				cancel()
			}
		})
	}
	granted := s.change(n, await)
	cancel()
	spare.Wait()
	if granted || s.covers(n) {
		return nil
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	return doriserr.New(doriserr.ExceededLimit, "other loads use all of this backend's memory for loads (%d bytes); try again later", s.b.Total)
}

// TryGrow does what Grow does without waiting, and reports whether there was room.
func (s *Share) TryGrow(n int64) bool { return s.covers(n) || s.change(n, (*Pool).TryTake) }

// covers reports whether the share has a spare slot that is enough for n bytes.
func (s *Share) covers(n int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.leaveSlot != nil && n <= spareShare
}

// setSlot gives back the share's spare slot if it has one, and notes the next one unless leave is nil.
func (s *Share) setSlot(leave func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.leaveSlot != nil {
		s.leaveSlot()
	}
	s.leaveSlot = leave
}

// change makes the share at least n bytes, and calls take for the missing bytes. A large share stays large.
func (s *Share) change(n int64, take func(p *Pool, more int64) bool) bool {
	have, p := s.holding(), &s.b.bulk
	if n <= min(smallShare, s.b.small.total) && have.of != p {
		p = &s.b.small
	}
	n = min(n, p.total)
	more := n
	if have.of == p {
		more -= have.n
	}
	if more <= 0 {
		return true
	}
	taken := take(p, more)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case !taken:
	case s.have != have: // the share was released meanwhile, so it must hold nothing
		p.Give(more)
	case have.of != p:
		have.of.Give(have.n)
		fallthrough
	default:
		s.have = holding{p, n}
	}
	return taken
}

// Shrink gives back the bytes above n.
func (s *Share) Shrink(n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.have.n > n {
		s.have.of.Give(s.have.n - n)
		s.have.n = n
	}
	if s.have.n == 0 {
		s.have.of = nil
	}
}

// Release gives back all bytes.
func (s *Share) Release() {
	s.Shrink(0)
	s.setSlot(nil)
}
