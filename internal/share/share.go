// Package share divides a fixed number of slots among owners, such as users, so that none of them
// can take all.
package share

import (
	"context"
	"slices"
	"sync"
)

// Slots gives an owner at most three quarters, rounded up, of the slots that the others leave. So
// one owner can use most of an idle node, and the next still finds room. It is safe for concurrent use.
type Slots struct {
	mu       sync.Mutex
	free     int
	held     map[string]int
	waiters  []*waiter
	refusals map[string]int64
}

type waiter struct {
	owner   string
	granted chan struct{}
}

// New returns that many free slots.
func New(slots int) *Slots {
	return &Slots{free: slots, held: map[string]int{}, refusals: map[string]int64{}}
}

// take needs s.mu.
func (s *Slots) take(owner string) bool {
	if s.held[owner] >= 3*s.free {
		return false
	}
	s.held[owner]++
	s.free--
	return true
}

// refuse needs s.mu.
func (s *Slots) refuse(owner string) {
	for other, held := range s.held {
		if held >= s.held[owner] {
			s.refusals[other]++
		}
	}
}

// TryTake reports whether the owner got a slot, which Give returns.
func (s *Slots) TryTake(owner string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := s.take(owner)
	if !taken {
		s.refuse(owner)
	}
	return taken
}

// Take is TryTake that waits until ctx ends. An owner's waiters are served in order.
func (s *Slots) Take(ctx context.Context, owner string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.take(owner) {
		return true
	}
	w := &waiter{owner, make(chan struct{})}
	s.waiters = append(s.waiters, w)
	s.mu.Unlock()
	select {
	case <-w.granted:
	case <-ctx.Done():
	}
	s.mu.Lock()
	i := slices.Index(s.waiters, w)
	if i >= 0 {
		s.waiters = slices.Delete(s.waiters, i, i+1)
		s.refuse(owner)
	}
	return i < 0
}

// Give returns a slot.
func (s *Slots) Give(owner string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.free++
	if s.held[owner]--; s.held[owner] == 0 {
		delete(s.held, owner)
		delete(s.refusals, owner)
	}
	s.waiters = slices.DeleteFunc(s.waiters, func(w *waiter) bool {
		taken := s.take(w.owner)
		if taken {
			close(w.granted)
		}
		return taken
	})
}

// Refusals counts the calls that got no slot while this owner held at least as many as theirs did.
// So nobody is in the way of one who has more. The count ends with the owner's last slot.
func (s *Slots) Refusals(owner string) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.refusals[owner]
}
