package cluster

import (
	"maps"
	"sync"
	"time"
)

// Upkeep is when a table's due partitions were last added and its expired ones dropped, and why
// that failed.
type Upkeep struct {
	At        time.Time
	Add, Drop error
	// Failures counts the rounds in a row that have failed.
	Failures int
}

// Upkeeps has the last Upkeep of each table, by its id. It is safe for concurrent use.
type Upkeeps struct {
	mu sync.Mutex
	of map[int64]Upkeep
}

// Of is a table's last Upkeep, zero if it has had none.
func (u *Upkeeps) Of(table int64) Upkeep {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.of[table]
}

// Note replaces a table's Upkeep, and counts its Failures.
func (u *Upkeeps) Note(table int64, next Upkeep, failed bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.of == nil {
		u.of = map[int64]Upkeep{}
	}
	if failed {
		next.Failures = u.of[table].Failures + 1
	}
	u.of[table] = next
}

// Retain forgets all tables but some.
func (u *Upkeeps) Retain(tables map[int64]bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	maps.DeleteFunc(u.of, func(id int64, _ Upkeep) bool { return !tables[id] })
}
