package replica

import (
	"maps"
	"sync"
)

// keptChanges is how many calls of Changes.Since a change is remembered for.
const keptChanges = 32

// Changes tells which replicas' records or rowsets have changed, so that reports need not visit the others.
// It is safe for concurrent use, and takes no other lock.
type Changes struct {
	mu sync.Mutex
	// round counts the calls of Since, and last has the round of each tablet's last change.
	round int64
	last  map[int64]int64
}

func (c *Changes) note(tabletID int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil {
		c.last = map[int64]int64{}
	}
	c.last[tabletID] = c.round
}

// Since returns the tablets that have changed since the call that returned mark. known is false if mark is 0 or too old.
func (c *Changes) Since(mark int64) (tablets []int64, next int64, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.round++
	maps.DeleteFunc(c.last, func(_, round int64) bool { return round < c.round-keptChanges })
	if len(c.last) == 0 {
		c.last = nil // a map keeps its size
	}
	for id, round := range c.last {
		if round >= mark {
			tablets = append(tablets, id)
		}
	}
	return tablets, c.round, mark > 0 && mark >= c.round-keptChanges
}

func (t *Replica) noteChange() { t.env.Changes.note(t.TabletID) }
