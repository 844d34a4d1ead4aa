package rpc

import (
	"maps"
	"sync"
	"time"
)

// activeFor is how long a table counts as active after a commit. It exceeds the longest pause of the interval auto.
const activeFor = 3 * time.Second

// activeTables counts the tables that share the cluster's budget of commits (docs/internals/protocol/groups.md#the-budget-of-commits).
// A table counts once for each backend that commits groups of it. It is safe for concurrent use, and its zero value is ready.
type activeTables struct {
	mu        sync.Mutex
	committed map[tableOnBackend]time.Time
	swept     time.Time
}

type tableOnBackend struct{ table, backend int64 }

// add notes the commit of an async group of a table with the interval auto.
func (a *activeTables) add(table, backend int64, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.committed == nil {
		a.committed = map[tableOnBackend]time.Time{}
	}
	a.committed[tableOnBackend{table, backend}] = now
}

func (a *activeTables) count(now time.Time) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	if now.Sub(a.swept) >= activeFor/10 { // every backend asks with each heartbeat
		maps.DeleteFunc(a.committed, func(_ tableOnBackend, at time.Time) bool { return now.Sub(at) >= activeFor })
		a.swept = now
	}
	return len(a.committed)
}
