package duck

import (
	"sync"
	"sync/atomic"
	"time"
)

const (
	// activeFor is how long a user counts as active after a step of a query.
	activeFor = time.Second
	// sharedFor is how long a user has to share the node after another user's step, or after a write.
	sharedFor = 10 * time.Second
)

// demand knows who needs the processors, so that work slows down only for the sake of others. It is safe for concurrent use.
type demand struct {
	// writes is Options.Writes.
	writes func() int64
	// running and ended count the queries of users.
	running, ended atomic.Int64

	mu sync.Mutex
	// last was active at lastAt, and some other user at otherAt.
	last            string
	lastAt, otherAt time.Time
	// written is what writes returned at lastAt, and writtenAt when that last changed.
	written   int64
	writtenAt time.Time
}

// served returns a count that grows with each query of a user, and with each write.
func (d *demand) served() int64 { return d.ended.Load() + d.writes() }

// note records that a user is active. It reports whether the user shares the node, and whether another user is active too.
func (d *demand) note(user string) (shared, contended bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now, written := time.Now(), d.writes()
	if written != d.written && now.Sub(d.lastAt) < activeFor { // otherwise the write may be long past
		d.writtenAt = now
	}
	if user != d.last {
		d.last, d.otherAt = user, d.lastAt
	}
	d.lastAt, d.written = now, written
	return min(now.Sub(d.otherAt), now.Sub(d.writtenAt)) < sharedFor, now.Sub(d.otherAt) < activeFor
}
