package sim

import (
	"context"
	"iter"
	"path"
	"runtime/metrics"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/internal/retry"
)

// A slow disk delays the fsync of each file: WAL files, tablet files, Pebble's files and the raft log.
//
// What cannot be modelled:
//
//   - A goroutine that waits for a mutex stops the fake clock. If the mutex's holder waits for an fsync, that fsync
//     has to end early (see clockGuard), and the history says so. So nothing ever queues behind a lock: a heartbeat,
//     a publish or a read that would hang there in a real process does not hang here.
//   - That is common for Pebble's log, since a load holds its transaction's lock during the fsync. The fsync then lasts
//     only until the load is published or aborted. The fsyncs of other files nearly always take their full time.
//   - Reads, writes, renames, and the fsyncs of directories, raft's votes and snapshots take no time.

// forever is the delay of a disk that hangs until it is mended.
const forever = longestRun

// slowDisks are those of a cluster. The zero value has none, and is safe for concurrent use.
type slowDisks struct {
	mu     sync.Mutex
	delays map[*node]time.Duration
	// held are the fsyncs under way, oldest first.
	held []*heldSync
}

type heldSync struct {
	event
	end context.CancelFunc
}

// slowDisk delays each fsync of a node, also after a restart, until the cluster is healed. It needs a clockGuard.
func (c *cluster) slowDisk(n *node, by time.Duration) {
	c.note("fault", "each fsync of %s takes %s longer", n.name, by)
	c.slow.mu.Lock()
	defer c.slow.mu.Unlock()
	if c.slow.delays == nil {
		c.slow.delays = map[*node]time.Duration{}
	}
	c.slow.delays[n] = max(by, c.slow.delays[n])
}

func (s *slowDisks) hangs(n *node) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.delays[n] == forever
}

func (s *slowDisks) mend(n *node) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.delays, n)
	for _, h := range s.held {
		if h.node == n {
			h.end()
		}
	}
}

// awaitDisk waits for as long as a slow disk delays an operation.
func (l *incarnation) awaitDisk(e event) {
	s := &l.node.c.slow
	s.mu.Lock()
	defer s.mu.Unlock()
	delay := s.delays[l.node]
	if delay == 0 || !slices.Contains([]kind{headerSync, walSync, storeSync, logAppend}, e.kind) {
		return
	}
	ctx, cancel := context.WithTimeout(l.ctx, delay)
	defer cancel()
	h := &heldSync{e, cancel}
	s.held = append(s.held, h)
	s.mu.Unlock()
	<-ctx.Done()
	s.mu.Lock()
	s.held = slices.DeleteFunc(s.held, func(other *heldSync) bool { return other == h })
}

// endOneSync ends the fsync that the holder of a mutex most likely waits for: that of Pebble's log, or else the newest.
// It spares the probe of the disk, which holds no mutex, and whose end would make a disk that hangs look healthy.
func (c *cluster) endOneSync() {
	c.slow.mu.Lock()
	defer c.slow.mu.Unlock()
	held := slices.DeleteFunc(slices.Clone(c.slow.held), func(h *heldSync) bool { return h.name == "PROBE" })
	if len(held) == 0 {
		return
	}
	h := held[len(held)-1]
	if i := slices.IndexFunc(held, func(h *heldSync) bool { return path.Ext(h.name) == ".log" }); i >= 0 {
		h = held[i]
	}
	c.note("sim", "a mutex stops the clock, so %s early", h.event)
	h.end()
}

// clockGuard ends a slow fsync whenever the fake clock stands.
//
// Only a goroutine outside the bubble can notice that, and it may use none of the bubble's channels or timers. So it
// resumes a coroutine that lives in the bubble. It does so from a bubble of its own, since the runtime would
// otherwise not count the coroutine as running.
type clockGuard struct {
	mu sync.Mutex
	// resume is nil while no cluster is guarded.
	resume func() (struct{}, bool)
}

// newClockGuard is called outside the bubble.
func newClockGuard(t *testing.T) (g *clockGuard, stop func()) {
	g = &clockGuard{}
	ctx, cancel := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	watching.Go(func() {
		for range retry.Every(ctx, 2*time.Millisecond) {
			g.mu.Lock()
			if g.resume != nil && othersAreBlocked() {
				g.intervene(t)
			}
			g.mu.Unlock()
		}
	})
	return g, func() { cancel(); watching.Wait() }
}

func (g *clockGuard) intervene(t *testing.T) {
	done := make(chan struct{}) // a bubble that waits for a channel from outside does not count as deadlocked
	synctest.Test(t, func(*testing.T) {
		go func() {
			defer close(done)
			g.resume()
		}()
		<-done
	})
}

// othersAreBlocked reports whether the caller is the only goroutine of the process that can run.
func othersAreBlocked() bool {
	samples := []metrics.Sample{
		{Name: "/sched/goroutines/running:goroutines"}, {Name: "/sched/goroutines/runnable:goroutines"}, {Name: "/sched/goroutines/not-in-go:goroutines"},
	}
	metrics.Read(samples)
	var active uint64
	for _, s := range samples {
		active += s.Value.Uint64()
	}
	return active <= 1
}

// guard is called inside the bubble, and lasts until the bubble's test ends.
func (g *clockGuard) guard(c *cluster) {
	resume, stop := iter.Pull(func(yield func(struct{}) bool) {
		for yield(struct{}{}) {
			c.endOneSync()
		}
	})
	resume()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.resume = resume
	c.t.Cleanup(func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.resume = nil
		stop()
	})
}

func TestSlowDisks(t *testing.T) {
	g, stop := newClockGuard(t)
	defer stop()
	synctest.Test(t, func(t *testing.T) {
		c, l, _ := twoHosts(t)
		wantSync := func(what string, want time.Duration) {
			began := time.Now()
			err := l.perform(storeSync, "file", 0, func() error { return nil })
			if took := time.Since(began); err != nil || took != want {
				t.Errorf("an fsync %s takes %s, want %s: %v", what, took, want, err)
			}
		}
		c.slowDisk(l.node, time.Second)
		wantSync("of a slow disk", time.Second)
		c.slowDisk(l.node, forever)
		time.AfterFunc(time.Minute, func() { c.slow.mend(l.node) })
		wantSync("that hangs until the disk is mended", time.Minute)
		wantSync("of a mended disk", 0)

		g.guard(c)
		c.slowDisk(l.node, forever)
		var mu sync.Mutex
		mu.Lock()
		go func() {
			defer mu.Unlock()
			wantSync("under a contended mutex", 0)
		}()
		mu.Lock()
		defer mu.Unlock()
	})
}
