package raftfsm

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anishathalye/porcupine"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/test/effort"
)

// register is one of the State's variables: what is written, or "" for a read, and what
// was read.
var register = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, output any) (bool, any) {
		if input != "" {
			return true, input
		}
		return output == state, state
	},
}

// reading is how reads are answered: by the rules, or by broken ones.
type reading struct {
	name string
	// copies: by what the node has.
	copies bool
	// shared: a follower uses the answer to its last question, too.
	shared bool
}

// clients read and write variables through random nodes, one of them an observer.
type clients struct {
	*group
	reading
	until time.Time
	clock atomic.Int64 // of what happened before what

	mu  sync.Mutex
	did map[string][]porcupine.Operation // by variable
}

func (c *clients) note(variable string, op porcupine.Operation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.did[variable] = append(c.did[variable], op)
}

func (c *clients) run(t *testing.T, id int, random *rand.Rand) {
	for i := 0; time.Now().Before(c.until); i++ {
		time.Sleep(time.Duration(random.Int64N(int64(40 * time.Millisecond))))
		at, variable := random.IntN(len(c.cfgs)), fmt.Sprintf("v%d", random.IntN(10))
		op := porcupine.Operation{ClientId: id, Input: "", Call: c.clock.Add(1)}
		if random.IntN(3) == 0 {
			op.Input = fmt.Sprintf("%d-%d", id, i)
			err := c.write(t, at, &meta.SetGlobalVar{Name: variable, Value: op.Input.(string)})
			if doriserr.Is(err, doriserr.NotLeader) {
				continue // it never happened
			}
			if op.Return = c.clock.Add(1); err != nil {
				op.Return = math.MaxInt64 // it may happen yet
			}
			c.note(variable, op)
			continue
		}
		n := c.node(at)
		if !c.copies && n.CatchUp(t.Context(), random.IntN(4) == 0) != nil {
			continue
		}
		n.View(func(s *meta.State) { op.Output = s.GlobalVars()[variable] })
		op.Return = c.clock.Add(1)
		c.note(variable, op)
	}
}

// write has the leader that a node knows decide a command.
func (c *clients) write(t *testing.T, from int, cmd meta.Command) error {
	to := c.led(from)
	if to < 0 || !c.links.pass(c.addr(from), c.addr(to)) {
		return doriserr.New(doriserr.NotLeader, "it went nowhere")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	_, err := c.node(to).Propose(ctx, cmd)
	if !c.links.pass(c.addr(to), c.addr(from)) {
		return doriserr.New(doriserr.Unknown, "no answer")
	}
	return err
}

// trouble has nodes fail in turn: at most one at a time, so that the others continue.
func (c *clients) trouble(t *testing.T, random *rand.Rand) {
	for time.Now().Before(c.until) {
		pause := func(most time.Duration) { time.Sleep(time.Duration(random.Int64N(int64(most)))) }
		pause(time.Second)
		i := random.IntN(len(c.cfgs))
		switch random.IntN(7) {
		case 0:
			c.cut(i)
			pause(3 * time.Second)
		case 1: // it hears and cannot speak, or the other way round
			for j := range c.cfgs {
				from, to := c.addr(i), c.addr(j)
				if random.IntN(2) == 0 {
					from, to = to, from
				}
				c.links.set(from, to, condition{lost: true})
			}
			pause(3 * time.Second)
		case 2:
			c.between(i, condition{delay: time.Duration(random.Int64N(int64(400 * time.Millisecond)))})
			pause(3 * time.Second)
		case 3: // it is paused
			held := make(chan struct{})
			c.between(i, condition{held: held})
			pause(3 * time.Second)
			close(held)
		case 4:
			c.restart(t, i)
		case 5:
			resume := c.cfgs[i].Memory.Log.(*hangingStore).hang()
			pause(3 * time.Second)
			resume()
		case 6:
			c.handOver(t, random)
		}
		c.between(i, condition{delay: time.Duration(random.Int64N(int64(20 * time.Millisecond)))})
	}
}

// handOver moves leadership. The old leader hears late of it.
func (c *clients) handOver(t *testing.T, random *rand.Rand) {
	for i, n := range c.nodes {
		if _, ok := n.Ready(); !ok {
			continue
		}
		for j := range c.nodes {
			c.links.set(c.addr(j), c.addr(i), condition{delay: time.Duration(random.Int64N(int64(100 * time.Millisecond)))})
		}
		_ = n.HandOver(t.Context()) // it may fail
		time.Sleep(200 * time.Millisecond)
		c.heal(i)
		return
	}
}

// history is what clients did while the nodes had trouble.
func history(t *testing.T, seed uint64, how reading) map[string][]porcupine.Operation {
	c := &clients{reading: how, did: map[string][]porcupine.Operation{}}
	synctest.Test(t, func(t *testing.T) {
		change := func(cfg *Config) {
			cfg.Memory.Log = newHangingStore()
			if !how.shared {
				return
			}
			ask := cfg.AskLeader
			var last atomic.Uint64
			cfg.AskLeader = func(ctx context.Context, strong bool) (Committed, error) {
				c, err := ask(ctx, strong)
				if before := last.Swap(c.Index); before > 0 && err == nil {
					c.Index = before
				}
				return c, err
			}
		}
		c.group = newGroup(t, 3, change)
		defer c.close(t)
		c.join(t, false, change)
		c.until = time.Now().Add(20 * time.Second)
		var wg sync.WaitGroup
		for id := range uint64(6) {
			wg.Go(func() { c.run(t, int(id), rand.New(rand.NewPCG(seed, id+1))) })
		}
		c.trouble(t, rand.New(rand.NewPCG(seed, 0)))
		for i := range c.nodes {
			c.heal(i)
		}
		wg.Wait()
	})
	return c.did
}

// linear reports whether a history is one that a single copy could have had.
func linear(t *testing.T, seed uint64, how reading) bool {
	ops := 0
	for variable, did := range history(t, seed, how) {
		ops += len(did)
		switch porcupine.CheckOperationsTimeout(register, did, time.Minute) {
		case porcupine.Illegal:
			t.Logf("%s, seed %d: what was read of %s is not what was written", how.name, seed, variable)
			return false
		case porcupine.Unknown:
			t.Errorf("%s, seed %d: %d operations on %s are too many to check", how.name, seed, len(did), variable)
		}
	}
	if ops < 100 {
		t.Errorf("seed %d: only %d operations", seed, ops)
	}
	return true
}

// TestReadsAreLinear: whatever happens to the nodes, a read through any of them sees
// each write that was acknowledged before. The test notices when a rule is broken.
func TestReadsAreLinear(t *testing.T) {
	for seed := range effort.Pick[uint64](1, 3, 10) {
		if !linear(t, seed, reading{name: "by the rules"}) {
			t.Errorf("seed %d fails", seed)
		}
	}
	for _, broken := range []reading{{name: "copies", copies: true}, {name: "shared answers", shared: true}} {
		seed := uint64(0)
		for linear(t, seed, broken) {
			if seed++; seed == 100 {
				t.Errorf("%s: nothing noticed in %d histories", broken.name, seed)
				break
			}
		}
	}
}
