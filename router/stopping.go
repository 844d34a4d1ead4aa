package router

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
)

// stops has the boot epoch in which each BE last told this FE that it stops.
type stops struct {
	mu     sync.Mutex
	epochs atomic.Pointer[map[int64]uint64]
}

func (s *stops) load() map[int64]uint64 {
	if epochs := s.epochs.Load(); epochs != nil {
		return *epochs
	}
	return nil
}

// NoteStopping keeps loads from a BE until the BE has a later boot epoch.
func (r *Router) NoteStopping(backendID int64, bootEpoch uint64) {
	r.stops.mu.Lock()
	defer r.stops.mu.Unlock()
	epochs := map[int64]uint64{}
	maps.Copy(epochs, r.stops.load())
	epochs[backendID] = max(epochs[backendID], bootEpoch)
	r.stops.epochs.Store(&epochs)
}

// Stopping reports whether a BE has told this FE or the leader that it takes no more loads.
func (r *Router) Stopping(backendID int64, bootEpoch uint64) bool {
	last, told := r.stops.load()[backendID]
	return told && bootEpoch <= last || slices.Contains(r.hints.Load().GetStopping(), backendID)
}
