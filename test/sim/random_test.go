package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/peer"
	"dorisgo/test/effort"
)

// forSeeds runs a test with the seeds from 1 to runs, unless the environment asks for others (see doc.go).
func forSeeds(t *testing.T, runs int, test func(t *testing.T, seed uint64)) {
	first, step := uint64(1), uint64(1)
	var long time.Duration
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
	began := time.Now()
	for seed := first; (runs > 0 || time.Since(began) < long) && !t.Failed(); seed += step {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { test(t, seed) })
		runs--
	}
}

// outageEvery is how many seeds share the cost of one long outage.
const outageEvery = 5

// TestRandomFaults gives each seed three clusters: for faults that pass, for faults that last, and for the status and its advice.
// Some seeds get a fourth, which may be large, for an outage of up to hours.
func TestRandomFaults(t *testing.T) {
	var sum tally
	var cpu time.Duration
	forSeeds(t, effort.Pick(1, 1, 3), func(t *testing.T, seed uint64) {
		t.Run("storm", func(t *testing.T) {
			before := cpuTime(t)
			sum.runStorm(t, randomSettings(seed), effort.Pick(5, 10, 10))
			cpu += cpuTime(t) - before
		})
		t.Run("lasting", func(t *testing.T) {
			effort.Needs(t, effort.Broad)
			s := randomSettings(seed)
			s.oneCopy = false // the only copy of an async row may be on the sick backend
			s.brief = true
			s.oldLevel = 0 // no upgrade is under way
			simulateLasting(t, s, (*cluster).outlastRandomFaults)
		})
		t.Run("advice", func(t *testing.T) {
			effort.Needs(t, effort.Full)
			meetRandomTroubles(t, seed)
		})
		if seed%outageEvery == 0 {
			t.Run("outage", func(t *testing.T) {
				effort.Needs(t, effort.Full)
				randomOutage(seed).simulate(t, randomSettings(seed))
			})
		}
	})
	if sum.runs == 0 {
		return
	}
	t.Logf("%d runs, %s of faults, %d loads of which %d were acknowledged and %d shared a draft; %d backends destroyed, %d new leaders and %d ends of a backend in %s of CPU time: %.0f failovers a minute and core",
		sum.runs, sum.time.Round(time.Second), sum.loads, sum.acked, sum.shared, sum.destroyed, sum.leaders, sum.backends, cpu.Round(time.Millisecond), float64(sum.leaders+sum.backends)/cpu.Minutes())
	t.Log(sum.features)
}

// tally is what runs have done.
type tally struct {
	runs, loads, acked, shared, leaders, backends, destroyed int
	time                                                     time.Duration
	features                                                 usage
}

// runStorm simulates a storm, and adds what it has done.
func (sum *tally) runStorm(t *testing.T, s settings, rounds int) {
	sum.runs++
	simulate(t, s, func(c *cluster) {
		c.t.Cleanup(func() { sum.features.add(c) })
		c.storm(rounds, sum)
	})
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
	if rng.IntN(4) == 0 { // an upgrade to the newest level, from the last release
		s.oldLevel = meta.MinLevel
	}
	if rng.IntN(2) == 0 { // files, flushes and merges
		s.beKeys = []string{"inline_rowset_max_bytes=300", "tablet_flush_rowsets=8", "compaction_min_files=3"}
	}
	if seed%2 == 0 {
		s.zones = oneOf(rng, "abc", "aab", "aabc", "aabbcc", "abcabc")
	}
	s.features = [][]string{drawFeatures(rng), drawFeatures(rng)}
	s.onlyDrawn = seed%3 == 0
	if rng.IntN(2) == 0 { // more rounds of retention meet the faults
		s.feKeys = []string{"dynamic_partition_check_interval_seconds=5"}
	}
	s.apart = oneOf(rng, 0, time.Millisecond, 10*time.Millisecond)
	s.readsAll = rng.IntN(3) > 0 && !s.onlyDrawn
	return s
}

// storm is rounds of faults under load. A round has one fault or two, and ends them all; the
// next one may come before the cluster has recovered. Two nights part the rounds.
func (c *cluster) storm(rounds int, sum *tally) {
	rng := c.random("faults")
	modes := []mode{async, async, async, synced, ungroup}
	var destroyIn []int
	switch {
	case !c.oneCopy:
		destroyIn = rng.Perm(rounds)[:oneOf(rng, 0, 1, 1, 2)]
	case rng.IntN(4) == 0: // an async row would be lost with its only disk
		modes, destroyIn = []mode{synced, ungroup}, []int{rng.IntN(rounds)}
	}
	steps := c.createDrawn(modes)
	if !c.onlyDrawn {
		steps = append(c.workload(modes), steps...)
	}
	if c.readsAll {
		steps = append(steps, c.disturbFlush)
	}
	stop := c.work(steps)
	defer func() { stop() }()
	term, growIn := c.term(), c.random("moves").IntN(rounds+rounds/2)
	for round := range rounds {
		if round == rounds/3 || round == 2*rounds/3 {
			stop()
			c.night(oneDay * oneOf[time.Duration](c.random("days"), 1, 1, 1, 1, 1, 1, 2, 2, 6, 400))
			stop, term = c.work(steps), c.term()
		}
		began := time.Now()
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
		sum.time += time.Since(began)
	}
	stop()
	c.abortForgotten()
	c.tidyUp(true)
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

// messageFault loses a message, resets its connection, or delays it.
func messageFault(rng *rand.Rand) func(*op) {
	late := upTo(rng, 10*time.Second)
	return oneOf(rng, (*op).lose, func(o *op) { o.err = syscall.ECONNRESET }, func(o *op) { o.delay = late })
}

// disturbFlush is a step that hits a call of a reader of all writes. The faults of the rounds are too rare for that: once an origin
// is down or cut off, the writes that readers look for go elsewhere.
func (c *cluster) disturbFlush(ctx context.Context, _ *client, rng *rand.Rand) {
	c.soon(rng, c.before, event{kind: oneOf(rng, request, request, reply), name: peer.FlushService}, messageFault(rng))
	retry.Sleep(ctx, upTo(rng, 4*time.Second))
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
	crashAtEvent, crashAtEvent, crashAtEvent, crashWithRows, crashWithRows, loseZone, loseS3, failStorage,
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
	func(c *cluster, rng *rand.Rand) { c.soon(rng, c.before, anyMessage(rng), messageFault(rng)) },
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
