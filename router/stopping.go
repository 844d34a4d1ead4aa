package router

import (
	"maps"
	"slices"
	"sync"

	"dorisgo/internal/latest"
	"dorisgo/rpc/fepb"
)

// stopEpochs maps a BE's id to the boot epoch in which the BE last told this FE that it stops.
type stopEpochs map[int64]uint64

// stops is copied on write, since every load reads it.
type stops struct {
	mu     sync.Mutex
	epochs latest.Value[stopEpochs]
}

// NoteStopping keeps loads from a BE until the BE has a later boot epoch.
func (r *Router) NoteStopping(backendID int64, bootEpoch uint64) {
	r.stops.mu.Lock()
	defer r.stops.mu.Unlock()
	epochs := stopEpochs{}
	maps.Copy(epochs, r.stops.epochs.Get())
	epochs[backendID] = max(epochs[backendID], bootEpoch)
	r.stops.epochs.Set(epochs)
}

// Stopping reports whether a BE has told this FE or the leader that it takes no more loads.
func (r *Router) Stopping(backendID int64, bootEpoch uint64) bool {
	return stopping(r.hints.Load(), r.stops.epochs.Get(), backendID, bootEpoch)
}

func stopping(hints *fepb.Hints, epochs stopEpochs, backendID int64, bootEpoch uint64) bool {
	last, told := epochs[backendID]
	return told && bootEpoch <= last || slices.Contains(hints.GetStopping(), backendID)
}
