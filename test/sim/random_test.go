package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/peer"
)

// TestRandomFaults runs fixed seeds, unless the environment asks for others (see doc.go).
func TestRandomFaults(t *testing.T) {
	first, step, runs, rounds, long := uint64(1), uint64(1), 2, 10, time.Duration(0)
	if testing.Short() {
		runs = 1
	}
	var err error
	if text := os.Getenv("SIM_FOR"); text != "" {
		if long, err = time.ParseDuration(text); err != nil {
			t.Fatalf("SIM_FOR: %v", err)
		}
		first, runs = uint64(rand.Uint32()), 1
	}
	if text := os.Getenv("SIM_SEED"); text != "" {
		if first, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("SIM_SEED: %v", err)
		}
		step, runs = 0, 1
	}
	var sum tally
	began, cpu := time.Now(), cpuTime(t)
	for seed := first; (sum.runs < runs || time.Since(began) < long) && !t.Failed(); seed += step {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			simulate(t, randomSettings(seed), func(c *cluster) { c.storm(rounds, &sum) })
		})
		sum.runs++
	}
	cpu = cpuTime(t) - cpu
	t.Logf("%d runs, %s of faults, %d loads of which %d were acknowledged and %d shared a draft; %d backends destroyed, %d new leaders and %d ends of a backend in %s of CPU time: %.0f failovers a minute and core",
		sum.runs, sum.time.Round(time.Second), sum.loads, sum.acked, sum.shared, sum.destroyed, sum.leaders, sum.backends, cpu.Round(time.Millisecond), float64(sum.leaders+sum.backends)/cpu.Minutes())
}

// tally is what runs have done.
type tally struct {
	runs, loads, acked, shared, leaders, backends, destroyed int
	time                                                     time.Duration
}

func cpuTime(t *testing.T) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		t.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func oneOf[T any](rng *rand.Rand, all ...T) T { return all[rng.IntN(len(all))] }

// upTo favours short times, down to a thousandth of most.
func upTo(rng *rand.Rand, most time.Duration) time.Duration {
	return time.Duration(rng.Int64N(int64(most))) >> oneOf(rng, 0, 0, 0, 1, 2, 3, 5, 10)
}

func randomSettings(seed uint64) settings {
	rng := rand.New(rand.NewPCG(seed, 0))
	s := settings{
		seed:          seed,
		delay:         oneOf(rng, 50*time.Microsecond, 500*time.Microsecond, 5*time.Millisecond),
		fsync:         oneOf(rng, 100*time.Microsecond, 2*time.Millisecond, 20*time.Millisecond),
		commitTimeout: oneOf(rng, 20*time.Millisecond, 100*time.Millisecond, 100*time.Millisecond, 200*time.Millisecond),
		snapshotEvery: oneOf[uint64](rng, 0, 50, 50, 300),
		interval:      oneOf(rng, "auto", "100", "1000", "3000", "10000"),
		buckets:       1 + rng.IntN(3),
		rowStore:      rng.IntN(2) == 0,
		oneCopy:       rng.IntN(4) == 0,
	}
	if rng.IntN(4) == 0 { // an upgrade to the newest level, from one of the last two releases
		s.oldLevel = meta.FeatureLevel - 1 - uint32(seed%2)
	}
	if rng.IntN(2) == 0 { // files, flushes and merges
		s.beKeys = []string{"inline_rowset_max_bytes=300", "tablet_flush_rowsets=8", "compaction_min_files=3"}
	}
	if seed%2 == 0 {
		s.zones = oneOf(rng, "abc", "aab", "aabc", "aabbcc", "abcabc")
	}
	return s
}

// storm is rounds of faults under load. A round has one fault or two, and ends them all; the
// next one may come before the cluster has recovered.
func (c *cluster) storm(rounds int, sum *tally) {
	rng, began := c.random("faults"), time.Now()
	modes := []mode{async, async, async, synced, ungroup}
	var destroyIn []int
	switch {
	case !c.oneCopy:
		destroyIn = rng.Perm(rounds)[:oneOf(rng, 0, 1, 1, 2)]
	case rng.IntN(4) == 0: // an async row would be lost with its only disk
		modes, destroyIn = []mode{synced, ungroup}, []int{rng.IntN(rounds)}
	}
	defer c.abortForgotten()
	defer c.work(modes)()
	term, growIn := c.term(), c.random("moves").IntN(rounds+rounds/2)
	for round := range rounds {
		time.Sleep(upTo(rng, 4*time.Second))
		if round == growIn || round == rounds/2 || slices.Contains(destroyIn, round) { // moves need the new level
			c.finishUpgrade()
		}
		if round == growIn { // replicas move to it
			c.addBackend()
		}
		if slices.Contains(destroyIn, round) {
			c.destroyBackend(rng)
			sum.destroyed++
		}
		var incarnations []*incarnation
		for _, n := range c.be {
			if n.backend() != nil {
				incarnations = append(incarnations, n.present())
			}
		}
		for range oneOf(rng, 1, 2) {
			oneOf(rng, faults...)(c, c.random("fault"))
			time.Sleep(upTo(rng, 8*time.Second))
			if now := c.term(); now > term {
				term = now
				sum.leaders++
			}
		}
		sum.backends += len(incarnations) - len(slices.DeleteFunc(incarnations, (*incarnation).over))
		c.heal()
	}
	sum.time += time.Since(began)
	c.view(func(st *meta.State) {
		for _, t := range st.Txns(0) {
			if n := t.Members.Len(); n > 1 {
				sum.shared += n
			}
		}
	})
	c.ledger.mu.Lock()
	defer c.ledger.mu.Unlock()
	for _, l := range c.ledger.loads {
		if sum.loads++; l.acked {
			sum.acked++
		}
	}
}

// term is the leader's, 0 if there is none.
func (c *cluster) term() uint64 {
	if n := c.leader(); n != nil {
		if f := n.frontend(); f != nil {
			return f.Raft.Term()
		}
	}
	return 0
}

// work starts clients. stop returns when each has the answer to its last request.
func (c *cluster) work(modes []mode) (stop func()) {
	ctx, cancel := context.WithCancel(c.users.ctx)
	// A key is written a few times, by any clients, and then never again: so each pair of
	// writes that change places leaves a trace.
	var writes atomic.Int64
	backends := slices.Clone(c.be)
	newLoad := func(rng *rand.Rand) *load {
		l := &load{mode: oneOf(rng, modes...), stream: rng.IntN(3) == 0, token: rng.IntN(3) == 0}
		if l.stream && rng.IntN(3) == 0 {
			l.at = oneOf(rng, backends...)
		}
		return l
	}
	deliver := func(cl *client, l *load) {
		for tries := 1; cl.send(l) != nil && l.token && tries < 5 && retry.Sleep(ctx, 100*time.Millisecond); {
			tries++
			l.at = nil
		}
	}
	add := func(cl *client, rng *rand.Rand) {
		l := newLoad(rng)
		l.rows = oneOf(rng, 1, 2, 5, 40)
		if rng.IntN(50) == 0 {
			l.rows = largeRows
		}
		deliver(cl, l)
	}
	upsert := func(cl *client, rng *rand.Rand) {
		l, n := newLoad(rng), writes.Add(1)
		l.keys = []int64{n, n + 1 + rng.Int64N(3)}
		deliver(cl, l)
	}
	loop := func(cl *client, rng *rand.Rand) {
		m, byKey := oneOf(rng, synced, ungroup), rng.IntN(2) == 0
		for range 6 {
			l := &load{mode: m}
			if byKey {
				l.keys = []int64{writes.Add(1)}
			}
			if ctx.Err() != nil || cl.send(l) != nil {
				break
			}
		}
		retry.Sleep(ctx, upTo(rng, 2*time.Second))
	}
	// The loads of a burst become the members of drafts. Some Stream Loads go to one backend, to meet there too.
	crowd := c.squad(5).clients
	burst := func(cl *client, rng *rand.Rand) {
		byKey, at := rng.IntN(2) == 0, oneOf(rng, backends...)
		var sent sync.WaitGroup
		for _, member := range crowd {
			member.maxWait = oneOf(rng, cl.maxWait, time.Second, 20*time.Second)
			l := &load{mode: ungroup, stream: rng.IntN(4) == 0, at: at, rows: oneOf(rng, 1, 5)}
			if !l.stream {
				l.at = nil
			}
			if byKey {
				n := writes.Add(1)
				l.keys = []int64{n, n + 1}
			}
			sent.Go(func() { _ = member.send(l) })
		}
		sent.Wait()
		retry.Sleep(ctx, upTo(rng, 4*time.Second))
	}
	long := func(cl *client, rng *rand.Rand) {
		deliver(cl, &load{mode: ungroup, stream: true, rows: 40, lasts: upTo(rng, 15*time.Second), secondPhase: oneOf(rng, 0, upTo(rng, 15*time.Second))})
	}
	// The ledger has the answers.
	read := func(cl *client, rng *rand.Rand) { _, _ = cl.read(max(0, writes.Load()-rng.Int64N(8))) }
	count := func(cl *client, rng *rand.Rand) {
		_ = cl.increment(rng.Int64N(2))
		retry.Sleep(ctx, upTo(rng, 2*time.Second))
	}
	steps := []func(*client, *rand.Rand){add, add, add, upsert, upsert, upsert, read, count, count, long, loop, burst}
	if c.oldLevel == 0 || c.oldLevel >= 3 { // Routine Load needs level 3
		k := c.feed(4, "")
		steps = append(steps, func(_ *client, rng *rand.Rand) { k.produce(rng.Int32N(4), oneOf(rng, 1, 1, 3, 40)) })
	}
	var wg sync.WaitGroup
	for _, step := range steps {
		cl, rng := c.client(), c.random("client")
		cl.maxWait = oneOf(rng, time.Second, 3*time.Second, 20*time.Second)
		wg.Go(func() {
			for retry.Sleep(ctx, time.Millisecond+upTo(rng, time.Second)) {
				step(cl, rng)
			}
		})
	}
	return func() { cancel(); wg.Wait() }
}

// victim favours the leader and the backends that have open groups.
func (c *cluster) victim(rng *rand.Rand) *node {
	nodes := c.nodes()
	anyNode, which := oneOf(rng, nodes...), rng.IntN(5)
	if leader := c.leader(); leader != nil && which < 2 {
		return leader
	}
	if which < 4 {
		c.view(func(st *meta.State) {
			for _, n := range nodes {
				if b := st.BackendAt(n.ip.String(), heartbeatPort); b != nil && st.GroupCount(b.ID) > 0 && rng.IntN(3) > 0 {
					anyNode = n
				}
			}
		})
	}
	return anyNode
}

// destroyBackend ends one for good, if it can at a file operation, which it has as an origin or as a witness.
func (c *cluster) destroyBackend(rng *rand.Rand) {
	c.until(2*time.Minute, "all nodes are up", c.up)
	time.Sleep(10 * time.Second) // for repairs: the loss of two replicas of three is not survived
	n := oneOf(rng, slices.DeleteFunc(c.nodes(), func(n *node) bool { return n.metaDir != nil })...)
	at := oneOf(rng, c.before, c.after)(1+rng.IntN(3), oneOf(rng, fileEvents...), func(o *op) { o.node.destroy() })
	if at.within(3 * time.Second) {
		n = at.node
	}
	n.destroy()
	time.Sleep(upTo(rng, 10*time.Second))
	c.replace(n)
}

var (
	fileEvents = []event{{kind: walCreate}, {kind: headerSync}, {kind: walWrite}, {kind: walSync}, {kind: walRemove}}
	services   = []string{
		beginService, commitService, commitService, frontendService, writeService,
		peer.PublishService, peer.LoadService, peer.WitnessService, peer.WitnessService, mysqlService, httpService,
	}
)

func anyMessage(rng *rand.Rand) event {
	return event{kind: oneOf(rng, request, reply), name: oneOf(rng, services...)}
}

// soon waits for one of the next events of a kind. With faults around there may be none.
func (c *cluster) soon(rng *rand.Rand, at func(int, event, func(*op)) *trigger, e event, action func(*op)) {
	at(1+rng.IntN(3), e, action).within(3 * time.Second)
}

// faults last until the cluster is healed.
var faults = []func(*cluster, *rand.Rand){
	func(c *cluster, rng *rand.Rand) { c.victim(rng).kill() },
	func(c *cluster, rng *rand.Rand) { c.victim(rng).powerOff() },
	func(c *cluster, rng *rand.Rand) { c.victim(rng).stop() },
	func(c *cluster, rng *rand.Rand) { c.isolate(c.victim(rng)) },
	crashAtEvent, crashAtEvent, crashAtEvent, crashWithRows, crashWithRows, loseZone,
	func(c *cluster, rng *rand.Rand) { // one direction, or one link
		n := c.victim(rng)
		switch other := oneOf(rng, c.others(n)...); rng.IntN(4) {
		case 0:
			c.cut(n, c.others(n)...)
		case 1:
			c.deafen(n)
		case 2:
			c.cut(n, other)
		default:
			c.cut(other, n)
		}
	},
	func(c *cluster, rng *rand.Rand) {
		n := c.victim(rng)
		if rng.IntN(2) == 0 {
			c.reset(n)
		} else {
			c.stall(upTo(rng, 6*time.Second), n, c.others(n)...)
		}
	},
	func(c *cluster, rng *rand.Rand) {
		late := upTo(rng, 10*time.Second)
		c.soon(rng, c.before, anyMessage(rng), oneOf(rng, (*op).lose, func(o *op) { o.err = syscall.ECONNRESET }, func(o *op) { o.delay = late }))
	},
	func(c *cluster, rng *rand.Rand) { // a disk fails or hangs
		late := upTo(rng, 5*time.Second)
		hang := func(o *op) { o.delay = late }
		if rng.IntN(3) == 0 {
			c.soon(rng, c.before, event{kind: logAppend, node: c.leader()}, hang)
		} else {
			c.soon(rng, c.before, oneOf(rng, fileEvents...), oneOf(rng, hang, func(o *op) { o.err = syscall.EIO }))
		}
	},
	func(c *cluster, rng *rand.Rand) { // a rack, or everything
		for _, n := range oneOf(rng, c.fe, c.be, c.nodes(), []*node{c.victim(rng), c.victim(rng)}) {
			n.powerOff()
		}
	},
}

// crashWithRows ends a backend whose WAL has rows, and leaves time for others to pass them, or
// to take them over.
func crashWithRows(c *cluster, rng *rand.Rand) {
	crash := oneOf(rng, (*node).kill, (*node).powerOff)
	c.soon(rng, c.after, event{kind: walSync}, func(o *op) { crash(o.node) })
	time.Sleep(oneOf(rng, 0, 6*time.Second, 7*time.Second))
}

// crashAtEvent ends a node next to one of its file operations or messages.
func crashAtEvent(c *cluster, rng *rand.Rand) {
	e := oneOf(rng, anyMessage(rng), anyMessage(rng), oneOf(rng, fileEvents...), oneOf(rng, event{kind: storeWrite}, event{kind: storeSync}, event{kind: logAppend}))
	crash := oneOf(rng, (*node).kill, (*node).powerOff)
	c.soon(rng, oneOf(rng, c.before, c.after), e, func(o *op) {
		if o.node == c.users.node {
			crash(o.peer)
		} else {
			crash(o.node)
		}
	})
}
