package router

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"dorisgo/internal/latest"
	"dorisgo/rpc/fepb"
)

// Suspects are the backends that get loads and queries only where no better one can take them, by id.
type Suspects map[int64]fepb.Suspicion

// Raise makes the suspicion of a backend at least level.
func (s Suspects) Raise(id int64, level fepb.Suspicion) {
	if level > s[id] {
		s[id] = level
	}
}

// Broken reports whether a backend cannot finish its work.
func (s Suspects) Broken(id int64) bool { return s[id] == fepb.Suspicion_BROKEN }

// Least removes from ids all but the backends with the least suspicion.
func (s Suspects) Least(ids []int64) []int64 {
	if len(s) == 0 || len(ids) == 0 {
		return ids
	}
	least := s[slices.MinFunc(ids, func(a, b int64) int { return cmp.Compare(s[a], s[b]) })]
	return slices.DeleteFunc(ids, func(id int64) bool { return s[id] > least })
}

// doubtFor is how long a backend is avoided after it has failed a load or a query. By then pings have found a lasting cause.
const doubtFor = 10 * time.Second

// suspicions are the sources of a frontend's one list of suspects, besides the leader's hints.
type suspicions struct {
	mu     sync.Mutex
	pinged Suspects
	failed map[int64]time.Time
	merged latest.Value[Suspects]
}

// Avoid replaces the suspects that this frontend's pings have found. Its regular calls also end old doubts.
func (r *Router) Avoid(pinged Suspects) { r.merge(func(s *suspicions) { s.pinged = pinged }) }

// Doubt notes that a backend has failed a load or a query that another one may manage.
func (r *Router) Doubt(id int64) { r.merge(func(s *suspicions) { s.failed[id] = time.Now() }) }

func (r *Router) merge(change func(*suspicions)) {
	s := &r.suspicions
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed == nil {
		s.failed = map[int64]time.Time{}
	}
	change(s)
	all := Suspects{}
	maps.Copy(all, r.hints.Load().GetSuspects())
	for id, level := range s.pinged {
		all.Raise(id, level)
	}
	maps.DeleteFunc(s.failed, func(_ int64, at time.Time) bool { return time.Since(at) >= doubtFor })
	for id := range s.failed {
		all.Raise(id, fepb.Suspicion_DOUBTFUL)
	}
	s.merged.Set(all)
}

// Pinged are the suspects of the last Avoid, which a leader passes on. They must not be changed. A nil Router has none.
func (r *Router) Pinged() Suspects {
	if r == nil {
		return nil
	}
	r.suspicions.mu.Lock()
	defer r.suspicions.mu.Unlock()
	return r.suspicions.pinged
}

// Suspects are those of this frontend's pings, loads and queries, and of the leader's pings. They must not be changed.
func (r *Router) Suspects() Suspects { return r.suspicions.merged.Get() }

// silentCall is how long a call waits for a backend that has fallen silent.
const silentCall = 3 * time.Second

// GiveUpOn returns the test for giving up on a call to a backend that begins now. It holds if the backend falls silent or
// breaks while the call waits, which the connection would notice only after 15 s. A backend that was chosen in spite of
// that keeps its call.
func (r *Router) GiveUpOn(id int64) func() bool {
	start, wasSilent := time.Now(), r.Suspects()[id] >= fepb.Suspicion_SILENT
	return func() bool {
		return !wasSilent && time.Since(start) >= silentCall && r.Suspects()[id] >= fepb.Suspicion_SILENT
	}
}
