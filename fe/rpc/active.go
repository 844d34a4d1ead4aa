package rpc

import (
	"maps"
	"slices"
	"sync"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/router"
)

const (
	// activeFor is how long a table counts as active after a commit. It exceeds the longest pause of the interval auto.
	activeFor = 3 * time.Second
	// placedFor is how long a table keeps its place after a commit, so that a pause in its writes moves no other table.
	placedFor = time.Minute
	// spreadWork is the work in a second from which a table's direct writes go to one more backend. Work is in bytes, plus rowWork for each row.
	spreadWork, rowWork = 1 << 20, 128
	// sumUpEvery bounds the work, since every backend asks with each heartbeat.
	sumUpEvery = 250 * time.Millisecond
)

// activeTables follows the commits of async groups. Tables with the interval auto share the cluster's budget of
// commits, and are spread evenly over the backends. A hot table is spread over several
// (docs/internals/protocol/groups.md#the-budget-of-commits).
// It is safe for concurrent use, and its zero value is ready.
type activeTables struct {
	mu sync.Mutex
	// committed has the time of the last commit. movable has that of each table that may change its backend.
	committed map[tableOnBackend]time.Time
	movable   map[int64]time.Time
	work      router.Pressure

	summed time.Time
	last   activity
}

type tableOnBackend struct{ table, backend int64 }

// activity is what the leader tells other nodes about the active tables. Nobody changes it.
type activity struct {
	// tables counts a table once for each backend that commits groups of it.
	tables int
	// moved is the result of router.Even.
	moved map[int64]int64
	// spread is the number of backends for the direct writes of each hot table.
	spread map[int64]int32
}

// add notes the commit of an async group.
func (a *activeTables) add(t *meta.Table, group *txn.Txn, bytes int64, now time.Time) {
	if t.Spreads() {
		over := activeFor
		if !t.AutoInterval() {
			over = max(over, t.GroupInterval())
		}
		a.work.AddRate(t.ID, bytes+rowWork*group.LoadedRows, spreadWork, over, now)
	}
	a.count(t, group, now)
}

// count notes the commit of a group that may use the budget of commits.
func (a *activeTables) count(t *meta.Table, group *txn.Txn, now time.Time) {
	if !t.AutoInterval() {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.committed == nil {
		a.committed, a.movable = map[tableOnBackend]time.Time{}, map[int64]time.Time{}
	}
	a.committed[tableOnBackend{t.ID, group.Origin()}] = now
	if t.Keys == meta.DuplicateKeys { // a move would make the async loads of other tables wait
		a.movable[t.ID] = now
	}
}

func (a *activeTables) sumUp(now time.Time, catalog meta.Viewer) activity {
	a.mu.Lock()
	defer a.mu.Unlock()
	if now.Sub(a.summed) < sumUpEvery {
		return a.last
	}
	maps.DeleteFunc(a.committed, func(_ tableOnBackend, at time.Time) bool { return now.Sub(at) >= activeFor })
	maps.DeleteFunc(a.movable, func(_ int64, at time.Time) bool { return now.Sub(at) >= placedFor })
	a.summed, a.last = now, activity{tables: len(a.committed), spread: a.work.Spread(now)}
	if len(a.movable) > 1 {
		a.last.moved = router.Even(slices.Collect(maps.Keys(a.movable)), meta.Read(catalog, (*meta.State).Backends))
	}
	return a.last
}
