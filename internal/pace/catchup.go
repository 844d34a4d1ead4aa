package pace

import (
	"sync"
	"time"
)

const (
	// catchUpGrace is how long a replica may work through a backlog before writers are slowed for it.
	catchUpGrace = 500 * time.Millisecond
	// catchUpMemory is about how much of that work its speed is measured over, and how long that measure holds.
	catchUpMemory = 4 * time.Second
	// minCatchUpRate is always admitted, in bytes a second, so that a replica on a failing disk does not stop its table.
	minCatchUpRate = 512 << 10
	// A write waits for at most so many others of its size, so that small ones hardly notice.
	maxWritesAhead = 64
)

// CatchUp holds writers to half the speed of a replica that is behind, for as long as it works on its backlog.
// It is safe for concurrent use, and its zero value is ready.
type CatchUp struct {
	mu sync.Mutex
	// bytes were applied in the time took since the replica fell behind.
	bytes int64
	took  time.Duration
	// next is when the writes so far have had their share of time.
	next time.Time
	// expires is when the replica counts as idle, unless it has applied more by then.
	expires time.Time
}

// Applied notes work that the replica has done, and whether it is still behind.
func (c *CatchUp) Applied(bytes int64, took time.Duration, behind bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !behind || time.Since(c.expires) > took {
		c.bytes, c.took, c.next = 0, 0, time.Time{}
	}
	if !behind {
		return
	}
	c.expires = time.Now().Add(catchUpMemory)
	if c.took > catchUpMemory {
		c.bytes, c.took = c.bytes/2, c.took/2
	}
	c.bytes += bytes
	c.took += took
}

// Take counts a write, and returns how long its writer should wait for the earlier ones.
func (c *CatchUp) Take(bytes int64) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.took < catchUpGrace || time.Now().After(c.expires) {
		return 0
	}
	rate := max(float64(c.bytes)/c.took.Seconds()/2, minCatchUpRate)
	own := time.Duration(float64(bytes) / rate * float64(time.Second))
	earlier := min(max(time.Until(c.next), 0), MaxWait)
	c.next = time.Now().Add(earlier + own)
	return min(earlier, maxWritesAhead*own)
}
