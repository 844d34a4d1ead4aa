package catalog

import "time"

// lease is the leader's promise to count this backend as alive until a time. Until then, each statement waits for its
// change to reach the catalog here, or warns. The lease holds only once the catalog has reached index, since earlier
// statements may have skipped the backend as dead.
type lease struct {
	index uint64
	until time.Time
}

// Renew takes the answer to a heartbeat: the leader's catalog index, and the earliest time at which the backend can count as dead.
func (c *Catalog) Renew(index uint64, until time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.holds(c.newLease) {
		c.oldLease = c.newLease
	}
	c.newLease = lease{index, until}
}

// Leased reports whether loads may rely on the copy without asking the leader.
func (c *Catalog) Leased() bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.holds(c.newLease) || c.holds(c.oldLease)
}

func (c *Catalog) holds(l lease) bool {
	return c.loaded && c.index >= l.index && time.Until(l.until) > 0
}
