package raftfsm

import (
	"sync"

	"dorisgo/internal/pace"
)

// maxSharedBytes is the size at which an entry takes no further command.
const maxSharedBytes = 256 << 10

// enoughCommands make the share of each in an entry's cost small.
const enoughCommands = 16

// sharedEntries gathers the proposals that come while an entry is under way into the next one. So
// entries grow with the load, and their number follows the speed of the log. It is safe for concurrent use.
type sharedEntries struct {
	mu       sync.Mutex
	waiting  []*proposal
	wake     chan struct{}
	gatherer pace.Gatherer
}

func newSharedEntries() *sharedEntries {
	return &sharedEntries{wake: make(chan struct{}, 1), gatherer: pace.Gatherer{Enough: enoughCommands}}
}

// add queues the proposals of one caller, which stay next to each other.
func (s *sharedEntries) add(proposals ...*proposal) {
	s.mu.Lock()
	for _, p := range proposals {
		s.waiting = append(s.waiting, p)
		s.gatherer.Arrive()
	}
	s.mu.Unlock()
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// run calls submit with the proposals of one entry after another, until stop is closed.
func (s *sharedEntries) run(stop <-chan struct{}, submit func([]*proposal) []answer) {
	for {
		select {
		case <-stop:
			return
		case <-s.wake:
		}
		for !s.idle() {
			s.gatherer.Await()
			entry, taken := s.next()
			answers := submit(entry)
			s.gatherer.Done(taken)
			for i, p := range entry {
				p.decided <- answers[i]
			}
		}
	}
}

func (s *sharedEntries) idle() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.waiting) == 0
}

// next takes the proposals of the next entry, and drops those that nobody waits for. taken counts both.
func (s *sharedEntries) next() (entry []*proposal, taken int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for size := 0; len(s.waiting) > 0 && size < maxSharedBytes; taken++ {
		p := s.waiting[0]
		s.waiting[0], s.waiting = nil, s.waiting[1:]
		select {
		case <-p.gaveUp:
		default:
			entry, size = append(entry, p), size+len(p.data)
		}
	}
	return entry, taken
}
