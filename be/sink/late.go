package sink

import (
	"context"
	"maps"
	"sync"
	"time"

	"dorisgo/doriserr"
)

const (
	// graceLeast and graceMost bound how long a write waits for the replicas
	// that are left once each tablet has a majority; between them it is twice
	// what the majority took.
	graceLeast, graceMost = 100 * time.Millisecond, 5 * time.Second
	// lateLimit is how long a write that is late may continue. One that ends in
	// this time closes the hole that its commit noted.
	lateLimit = 60 * time.Second
	// lateBytes bounds what is kept in memory for late writes to one backend:
	// beyond it the backend gets nothing and needs a clone.
	lateBytes = 64 << 20
	// lateBacklogLife is how long a late answer stands in for those that are still to come.
	lateBacklogLife = 10 * time.Second
)

// lateWrites is what a Sink knows of slow backends. It is safe for concurrent use.
type lateWrites struct {
	ctx    context.Context //nolint:containedctx // the lifetime of writes that outlive their load
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu     sync.Mutex
	closed bool
	// backends that were late and have not answered in time since.
	backends map[int64]*late
	// refused has the transactions whose commit lacked a majority, and when.
	refused map[int64]time.Time
}

type late struct {
	// bytes are on their way.
	bytes int64
	// slow says that no one waits for the backend beyond the majority. It ends with
	// a write that somebody waited for, or that took no longer than graceLeast.
	slow bool
	// backlogs has, by table, the wait that its last late answer asked for.
	backlogs map[int64]lateBacklog
}

// lateBacklog is a wait for a write of so many bytes.
type lateBacklog struct {
	wait  time.Duration
	bytes int64
	at    time.Time
}

func newLateWrites() *lateWrites {
	l := &lateWrites{backends: map[int64]*late{}, refused: map[int64]time.Time{}}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// close ends the writes that are late and waits for them.
func (l *lateWrites) close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.cancel()
	l.wg.Wait()
}

// begin notes a write to a backend; the error says that the backend is too far
// behind to get it.
func (l *lateWrites) begin(backend, bytes int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return doriserr.New(doriserr.Stopping, "the backend is stopping")
	}
	b := l.backends[backend]
	if b == nil {
		b = &late{}
		l.backends[backend] = b
	}
	if b.slow && b.bytes > 0 && b.bytes+bytes > lateBytes {
		return doriserr.New(doriserr.ExceededLimit, "its queue of late writes is full (%d bytes)", b.bytes)
	}
	b.bytes += bytes
	l.wg.Add(1)
	return nil
}

// end notes that a write ended; inTime says that it was worth the wait.
func (l *lateWrites) end(backend, bytes int64, inTime bool) {
	l.mu.Lock()
	b := l.backends[backend]
	b.bytes -= bytes
	if inTime {
		b.slow = false
	}
	if b.bytes == 0 && !b.slow {
		delete(l.backends, backend)
	}
	l.mu.Unlock()
	l.wg.Done()
}

func (l *lateWrites) mark(backend int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if b := l.backends[backend]; b != nil {
		b.slow = true
	}
}

func (l *lateWrites) slow(backend int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.backends[backend]
	return b != nil && b.slow
}

// noteRefused has a transaction's next writes wait for slow backends too. The log learns only later
// that a late write has arrived, so a replica may not count although it has no hole.
func (l *lateWrites) noteRefused(txnID int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.refused, func(_ int64, at time.Time) bool { return time.Since(at) > lateLimit })
	l.refused[txnID] = time.Now()
}

func (l *lateWrites) wasRefused(txnID int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, refused := l.refused[txnID]
	return refused
}

// noteBacklog keeps what a late answer asks of a table's writers. It precedes the end of that write.
func (l *lateWrites) noteBacklog(backend, table, bytes int64, wait time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.backends[backend]
	if wait == 0 {
		delete(b.backlogs, table)
		return
	}
	if b.backlogs == nil {
		b.backlogs = map[int64]lateBacklog{}
	}
	b.backlogs[table] = lateBacklog{wait, max(bytes, 1), time.Now()}
}

// backlog estimates the wait that a backend will ask for in a late answer. Without it, the replica that
// most needs its writers to slow down would never be heard.
func (l *lateWrites) backlog(backend, table, bytes int64) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.backends[backend]
	if b == nil || time.Since(b.backlogs[table].at) > lateBacklogLife {
		return 0
	}
	last := b.backlogs[table]
	return time.Duration(float64(last.wait) * min(float64(bytes)/float64(last.bytes), 1))
}
