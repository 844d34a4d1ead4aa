package sim

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/peer"
	"dorisgo/test/effort"
)

// outage is a cluster of some size, in which nodes stay down for long while all its tables are written to.
type outage struct {
	backends, tables int
	// away names the roles of the nodes that are down.
	away   []string
	length time.Duration
	// loads are spread evenly over that time.
	loads int
}

const (
	// outageWriters share the tables.
	outageWriters = 10
	// outageMemory is the frontends' memory for transactions. It is so small that an outage reaches its limits.
	outageMemory = 1 << 20

	// maxMessagesPerCommit bounds the messages between nodes for a lone INSERT, answers included.
	// The three backends of each bucket must also hear of the new version.
	maxMessagesPerCommit, messagesPerBucket = 28, 6
	// maxVisitsPerLock bounds the looks at partitions and tablets while a frontend's state is locked once.
	maxVisitsPerLock = 600
	// maxVisitsPerOutage bounds the visits to each tablet in longer holds, by all frontends together. A few steps of an outage
	// concern all replicas of a backend, but each comes once: its death, the end of its publish logs, its registration and its first report.
	maxVisitsPerOutage = 120
)

// randomOutage costs up to about a minute of CPU time. Pings grow with the square of the backends, so their number limits the length.
func randomOutage(seed uint64) outage {
	rng := rand.New(rand.NewPCG(seed, 1))
	o := outage{
		backends: oneOf(rng, 3, 3, 3, 4, 10, 30),
		tables:   oneOf(rng, 10, 100, 100, 300, 1000),
		away:     oneOf(rng, []string{"backend"}, []string{"backend"}, []string{"follower"}, []string{"leader"}, []string{"leader", "backend"}),
		loads:    oneOf(rng, 1000, 4000),
	}
	longest := map[int]time.Duration{3: 3 * time.Hour, 4: time.Hour, 10: 20 * time.Minute, 30: 5 * time.Minute}[o.backends]
	o.length = min(longest, oneOf(rng, 3*time.Minute, 10*time.Minute, 40*time.Minute, 3*time.Hour))
	o.loads = min(o.loads, 5*int(o.length.Seconds()))
	return o
}

func TestLongOutages(t *testing.T) {
	backend := []string{"backend"}
	for _, tt := range []struct {
		level effort.Level
		outage
	}{
		{effort.Broad, outage{backends: 3, tables: 100, away: backend, length: 2 * time.Minute, loads: 300}},
		{effort.Full, outage{backends: 3, tables: 1000, away: backend, length: 10 * time.Minute, loads: 3000}},
		{effort.Full, outage{backends: 3, tables: 10, away: []string{"leader", "backend"}, length: 2 * time.Hour, loads: 4000}},
		{effort.Full, outage{backends: 30, tables: 1000, away: backend, length: 4 * time.Minute, loads: 1000}},
	} {
		t.Run(fmt.Sprintf("%d backends, %d tables, %s", tt.backends, tt.tables, tt.length), func(t *testing.T) {
			effort.Needs(t, tt.level)
			tt.simulate(t, lasting)
		})
	}
}

func (o outage) simulate(t *testing.T, s settings) {
	s.txnMemory, s.extraTime = outageMemory, o.length
	s.brief, s.oneCopy = true, false
	s.oldLevel = 0
	s.locks = &lockWatch{}
	simulate(t, s, func(c *cluster) {
		c.note("sim", "%+v", o)
		for len(c.be) < o.backends {
			c.addBackend()
		}
		c.until(time.Minute, "all nodes are up", c.up)
		writers := o.createTables(c)
		c.checkMessagesPerCommit()
		before := c.metadataBytes()

		c.checkLocks(maxVisitsPerOutage*int64(o.tables*c.buckets), func() {
			roles := c.roles()
			for _, role := range o.away {
				roles[role][0].powerOff()
			}
			time.Sleep(grace)
			o.write(c, writers, before)
			c.heal()
			c.until(2*calm, "all nodes are up", c.up)
			time.Sleep(grace)
		})
		c.until(10*calm, "all replicas have all rows", func() bool {
			time.Sleep(5 * time.Second)
			return o.complete(c, writers)
		})
	})
}

// tableWriter writes to its tables in turn.
type tableWriter struct {
	*client
	tables []string
	// rows counts the acknowledged ones of each table.
	rows map[string]int
}

func (o outage) createTables(c *cluster) []*tableWriter {
	writers := make([]*tableWriter, outageWriters)
	var creating sync.WaitGroup
	for i := range writers {
		w := &tableWriter{client: c.client(), rows: map[string]int{}}
		writers[i] = w
		creating.Go(func() {
			for n := i; n < o.tables; n += outageWriters {
				name := fmt.Sprint("t", n)
				w.tables = append(w.tables, name)
				err := w.exec("CREATE TABLE d." + name + " (k BIGINT, v BIGINT) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) " + c.tableProperties() + ")")
				if err != nil {
					c.problem("cannot create %s: %v", name, err)
				}
			}
			w.close()
		})
	}
	creating.Wait()
	return writers
}

// run sends a load after each pause, and wants each to succeed.
func (w *tableWriter) run(ctx context.Context, pause time.Duration, sent *atomic.Int64) {
	c, rng := w.c, w.c.random("writer")
	for c.fe[w.fe].frontend() == nil {
		w.turn()
	}
	for n := 0; retry.Sleep(ctx, time.Duration(rng.Int64N(int64(2*pause)))); n++ {
		table := w.tables[n%len(w.tables)]
		err := w.exec("SET group_commit = " + string(oneOf(rng, allModes...)))
		if err == nil {
			err = w.exec(fmt.Sprintf("INSERT INTO d.%s VALUES (%d, 0), (%[2]d, 1), (%d, 2)", table, 2*n, 2*n+1))
		}
		if err != nil {
			c.problem("load %d of %s, into %s: %v", n, w.name, table, err)
			return
		}
		w.rows[table] += 3
		sent.Add(1)
	}
}

// write runs the writers, and checks the leader's memory each minute. catalogBytes is its metadata before the outage.
func (o outage) write(c *cluster, writers []*tableWriter, catalogBytes int64) {
	ctx, cancel := context.WithCancel(c.users.ctx)
	var writing sync.WaitGroup
	defer writing.Wait()
	defer cancel()
	var sent atomic.Int64
	for _, w := range writers {
		writing.Go(func() { w.run(ctx, o.length*outageWriters/time.Duration(o.loads), &sent) })
	}
	for minute := range int(o.length.Minutes()) {
		time.Sleep(time.Minute)
		held := c.metadataBytes()
		c.note("sim", "minute %d: %d loads so far, %d bytes of metadata", minute, sent.Load(), held)
		if held > catalogBytes+outageMemory {
			c.problem("in minute %d the metadata have grown from %d to %d bytes, with %d for transactions", minute, catalogBytes, held, outageMemory)
		}
		c.view(func(st *meta.State) {
			if logged := st.PublishLogBytes(); logged > outageMemory {
				c.problem("in minute %d the publish logs take %d bytes", minute, logged)
			}
		})
		if c.t.Failed() {
			return
		}
	}
}

func (o outage) complete(c *cluster, writers []*tableWriter) bool {
	ok := false
	c.view(func(st *meta.State) { ok = !st.AnyMissing() })
	for _, w := range writers {
		for _, table := range w.tables {
			if !ok {
				return false
			}
			found := len(c.rows(table, func(string, ...any) { ok = false }))
			ok = ok && found == w.rows[table]
		}
	}
	return ok
}

// lockWatch finds the most work that a frontend does in one hold of its state's lock. It lets only one holder run
// at a time, so that each visit counts for the right one.
type lockWatch struct {
	mu     sync.Mutex
	visits atomic.Int64
	// over adds up the visits of the holds that have exceeded maxVisitsPerLock, by their stack.
	over map[string]int64
}

func (w *lockWatch) watch(st *meta.State) (unlocking func()) {
	w.mu.Lock()
	st.Visits.CountIn(&w.visits)
	w.visits.Store(0)
	return func() {
		defer w.mu.Unlock()
		if n := w.visits.Load(); n > maxVisitsPerLock && w.over != nil {
			w.over[callers()] += n
		}
	}
}

// callers names the functions of the project on the stack.
func callers() string {
	pcs := make([]uintptr, 12)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(3, pcs)])
	var names []string
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if name, ok := strings.CutPrefix(frame.Function, "dorisgo/"); ok {
			names = append(names, name)
		}
	}
	return strings.Join(names, " < ")
}

// checkLocks wants no commit to wait for work that grows with the catalog during f, beyond some visits in all.
func (c *cluster) checkLocks(allowed int64, f func()) {
	w := c.locks
	w.mu.Lock()
	w.over = map[string]int64{}
	w.mu.Unlock()
	f()
	w.mu.Lock()
	over := w.over
	w.over = nil
	w.mu.Unlock()
	var sum int64
	for where, n := range over {
		c.note("sim", "%d visits in long holds of the lock: %s", n, where)
		sum += n
	}
	if sum > allowed {
		c.problem("the frontends have made %d visits in holds of their lock with over %d each, want at most %d: %v", sum, maxVisitsPerLock, allowed, over)
	}
}

type byteCounter struct{ n int64 }

func (b *byteCounter) Write(p []byte) (int, error) {
	b.n += int64(len(p))
	return len(p), nil
}

// metadataBytes is the size of the leader's snapshot.
func (c *cluster) metadataBytes() int64 {
	var snapshot *meta.Snapshot
	c.until(time.Minute, "a frontend leads", func() bool {
		c.view(func(st *meta.State) {
			snapshot = st.Snapshot()
			c.locks.visits.Store(0) // they are the test's own
		})
		return snapshot != nil
	})
	var size byteCounter
	if err := snapshot.Write(&size); err != nil {
		c.t.Fatal(err)
	}
	return size.n
}

// checkMessagesPerCommit wants an INSERT to take the same few messages in a cluster of any size. Replicas may still be
// moving to new backends, whose messages would count too, so the quietest of several rounds decides.
func (c *cluster) checkMessagesPerCommit() {
	const rounds, inserts = 5, 20
	cl := c.client()
	cl.warmUp(ungroup)
	var least map[string]int
	for range rounds {
		time.Sleep(2 * time.Second)
		began := time.Now()
		sent := c.messagesDuring(func() {
			for range inserts {
				cl.mustSend(&load{mode: ungroup})
			}
		})
		took := time.Since(began)
		for service, n := range c.messagesDuring(func() { time.Sleep(took) }) {
			sent[service] = max(sent[service]-n, 0)
		}
		if least == nil || total(sent) < total(least) {
			least = sent
		}
	}
	each := total(least) / inserts
	c.note("sim", "a commit takes %d messages; %d commits take %v", each, inserts, least)
	if most := maxMessagesPerCommit + messagesPerBucket*c.buckets; each > most {
		c.problem("a commit takes %d messages, want at most %d", each, most)
	}
}

func total(counts map[string]int) (sum int) {
	for _, n := range counts {
		sum += n
	}
	return sum
}

// messagesDuring counts what nodes send each other by service, except pings.
func (c *cluster) messagesDuring(f func()) map[string]int {
	var mu sync.Mutex
	counts := map[string]int{}
	counting := c.arm(&trigger{lasts: true, quiet: true, action: func(o *op) {
		isPing := o.name == peer.BackendPingService || o.name == peer.FrontendPingService
		if (o.kind == request || o.kind == reply) && !isPing && o.name != mysqlService {
			mu.Lock()
			defer mu.Unlock()
			counts[o.name]++
		}
	}})
	f()
	counting.disarm()
	mu.Lock()
	defer mu.Unlock()
	return maps.Clone(counts)
}
