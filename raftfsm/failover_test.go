package raftfsm

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/test/effort"
)

// hangingStore is a store whose writes wait while it hangs.
type hangingStore struct {
	store
	mu sync.Mutex
	up chan struct{} // closed when it answers again; nil if it does
}

func newHangingStore() *hangingStore { return &hangingStore{store: raft.NewInmemStore()} }

// hang makes writes wait until the returned function is called.
func (s *hangingStore) hang() (resume func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	up := make(chan struct{})
	s.up = up
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.up = nil
		close(up)
	}
}

func (s *hangingStore) pass() {
	s.mu.Lock()
	up := s.up
	s.mu.Unlock()
	if up != nil {
		<-up
	}
}

func (s *hangingStore) StoreLogs(ls []*raft.Log) error {
	s.pass()
	return s.store.StoreLogs(ls)
}

func (s *hangingStore) SetUint64(key []byte, v uint64) error {
	s.pass()
	return s.store.SetUint64(key, v)
}

// TestMute: a leader falls silent while a call of its store lasts, later each time.
func TestMute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newDiskWatchdog()
		leads := true
		m.leads = func() bool { return leads }
		silentAfter := func() time.Duration {
			start := time.Now()
			_, changed := m.now()
			first, second := m.watch("a"), m.watch("b")
			defer second()
			defer first()
			select {
			case <-changed:
			case <-time.After(time.Minute):
				return 0
			}
			if m.wait(time.Second) {
				t.Error("it speaks")
			}
			return time.Since(start) - time.Second
		}
		for _, want := range []time.Duration{500 * time.Millisecond, time.Second, 2 * time.Second, 4 * time.Second, 4 * time.Second} {
			if got := silentAfter(); got != want || !m.wait(0) {
				t.Errorf("silent after %s, want %s, and not for longer than the call lasts", got, want)
			}
		}
		time.Sleep(hangMemory)
		if got := silentAfter(); got != minHangTime {
			t.Errorf("after a while silent after %s, want %s", got, minHangTime)
		}
		if leads = false; silentAfter() != 0 {
			t.Error("silent although it leads nobody")
		}
		m.watch("c")()
		time.Sleep(time.Minute)
		if silent, _ := m.now(); silent {
			t.Error("silent after a call that has ended")
		}
	})
}

// TestLeadershipGoesToALiveMember: raft itself may ask a member that is gone.
func TestLeadershipGoesToALiveMember(t *testing.T) {
	for gone := 1; gone < 3; gone++ {
		synctest.Test(t, func(t *testing.T) {
			g := newGroup(t, 3, nil)
			defer g.close(t)
			g.cut(gone)
			time.Sleep(2 * aliveFor)
			start := time.Now()
			err := g.nodes[0].HandOver(t.Context())
			if next := g.leader(t, 0); err != nil || next != 3-gone || time.Since(start) > 20*time.Millisecond {
				t.Errorf("node %d leads after %s: %v", next, time.Since(start), err)
			}
			if err := g.nodes[0].HandOver(t.Context()); err != nil {
				t.Errorf("a follower has nothing to hand over: %v", err)
			}
		})
	}
}

// TestTheFirstByNameLeads after a handover, wherever leadership was: nodes that restart from the
// last to the first hand it over twice at most.
func TestTheFirstByNameLeads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3, nil)
		defer g.close(t)
		names := []string{"fe-2", "fe-1", "fe-0"}
		for i, n := range g.nodes {
			propose(t, g.nodes[0], &meta.RegisterFrontend{Frontend: meta.Frontend{ID: n.ID(), Host: names[i], RaftAddr: names[i] + ":9010", RPCAddr: names[i] + ":9020", BootEpoch: 1, FeatureLevel: meta.MinLevel}})
		}
		time.Sleep(2 * aliveFor)
		for _, step := range []struct{ from, to int }{{0, 2}, {2, 1}, {1, 2}} {
			if err := g.nodes[step.from].HandOver(t.Context()); err != nil {
				t.Fatal(err)
			}
			if next := g.leader(t, step.from); next != step.to {
				t.Errorf("%s hands over to %s, want %s", names[step.from], names[next], names[step.to])
			}
			time.Sleep(2 * aliveFor)
		}
	})
}

// TestLeadershipGoesToTheNamedMember, or stays.
func TestLeadershipGoesToTheNamedMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3, nil)
		defer g.close(t)
		time.Sleep(2 * aliveFor)
		for at, to := range []int{2, 1, 0} {
			from := (3 - at) % 3
			if err := g.nodes[from].HandOverTo(t.Context(), g.nodes[to].ID()); err != nil {
				t.Fatal(err)
			}
			if next := g.leader(t, from); next != to {
				t.Errorf("node %d leads, want %d", next, to)
			}
			time.Sleep(2 * aliveFor)
		}
		if err := g.nodes[1].HandOverTo(t.Context(), g.nodes[2].ID()); !doriserr.Is(err, doriserr.NotLeader) {
			t.Errorf("a follower: %v", err)
		}
		g.cut(1)
		time.Sleep(2 * aliveFor)
		for _, id := range []string{g.nodes[1].ID(), "unknown"} {
			if err := g.nodes[0].HandOverTo(t.Context(), id); !doriserr.Is(err, doriserr.Blocked) || !g.nodes[0].IsLeader() {
				t.Errorf("to one that is cut off: %v", err)
			}
		}
	})
}

// TestCloseEndsAHandover that raft has not taken from its queue, and so never answers.
func TestCloseEndsAHandover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3, func(c *Config) { c.Memory.Log = newHangingStore() })
		defer g.close(t)
		n, resume := g.nodes[0], g.cfgs[0].Memory.Log.(*hangingStore).hang()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var wg sync.WaitGroup
		for _, step := range []func(){
			func() { _, _ = n.Propose(ctx, &meta.CreateDatabase{Name: "d"}) }, // keeps raft busy
			func() {
				if err := n.HandOver(ctx); !errors.Is(err, raft.ErrRaftShutdown) {
					t.Errorf("the handover ends with %v", err)
				}
			},
			func() { mustClose(t, n) },
			resume,
		} {
			wg.Go(step)
			synctest.Wait()
		}
		wg.Wait()
	})
}

// TestLeaderless: who is cut off knows for how long.
func TestLeaderless(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3, nil)
		defer g.close(t)
		time.Sleep(time.Minute)
		for i, n := range g.nodes {
			if d := n.Leaderless(); d > time.Second {
				t.Errorf("node %d has not heard from a leader for %s", i, d)
			}
		}
		g.cut(0)
		g.cut(1)
		time.Sleep(30 * time.Second)
		for i, n := range g.nodes {
			if d := n.Leaderless(); d < 28*time.Second || d > 31*time.Second {
				t.Errorf("node %d has not heard from a leader for %s, want 30 s", i, d)
			}
		}
	})
}

// TestALeaderWithoutSpace hands over before it refuses anything, also when it is elected
// again, but not all the time: the others may have no space either.
func TestALeaderWithoutSpace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3, func(c *Config) {
			c.diskUsage = func(string) (uint64, uint64, error) { return 1 << 20, 100 << 30, nil }
		})
		defer g.close(t)
		time.Sleep(time.Second)
		full := g.nodes[0]
		refuses := func(kind doriserr.Kind) {
			t.Helper()
			full.checkSpace()
			if _, err := full.Propose(t.Context(), &meta.SetGlobalVar{Name: "v", Value: "1"}); !doriserr.Is(err, kind) {
				t.Errorf("a proposal to a full disk: %v, want %s", err, kind)
			}
		}
		refuses(doriserr.NotLeader)
		back := func() {
			t.Helper()
			next := g.nodes[g.leader(t, 0)]
			time.Sleep(time.Second)
			if err := next.raft.LeadershipTransferToServer(raft.ServerID(full.id), raft.ServerAddress(full.id)).Error(); err != nil {
				t.Fatal(err)
			}
			g.leader(t, 1, 2)
		}
		back()
		refuses(doriserr.NotAdmitted)
		time.Sleep(handOverInterval)
		refuses(doriserr.NotLeader)
	})
}

// TestWhatIsSurelyNotInTheLog: only these three errors of raft mean that.
func TestWhatIsSurelyNotInTheLog(t *testing.T) {
	n := mustOpen(t, t.TempDir(), nil)
	defer mustClose(t, n)
	for err, want := range map[error]doriserr.Kind{
		raft.ErrNotLeader: doriserr.NotLeader, raft.ErrEnqueueTimeout: doriserr.NotLeader, raft.ErrLeadershipTransferInProgress: doriserr.NotLeader,
		raft.ErrLeadershipLost: doriserr.Unknown, raft.ErrRaftShutdown: doriserr.Unknown, raft.ErrAbortedByRestore: doriserr.Unknown, errDiskHangs: doriserr.Unknown,
	} {
		if got := n.raftError(err, "it"); !doriserr.Is(got, want) {
			t.Errorf("%v becomes %v, want %s", err, got, want)
		}
	}
}

// failures are how a leader can go, each with the most that it may take until its
// successor decides, at any moment that it happens.
var failures = []struct {
	name  string
	bound time.Duration
	// fail takes leadership from node i, and returns what makes it a healthy follower.
	fail func(t *testing.T, g *group, i int) (repair func())
}{
	{"killed", 1600 * time.Millisecond, func(t *testing.T, g *group, i int) func() {
		mustClose(t, g.nodes[i])
		return func() { g.start(t, i) }
	}},
	{"cut off", 1600 * time.Millisecond, func(_ *testing.T, g *group, i int) func() {
		g.cut(i)
		return func() { g.heal(i) }
	}},
	{"paused", 1600 * time.Millisecond, func(_ *testing.T, g *group, i int) func() {
		held := make(chan struct{})
		g.between(i, condition{held: held})
		return func() { g.heal(i); close(held) }
	}},
	{"disk hangs", 2100 * time.Millisecond, func(t *testing.T, g *group, i int) func() {
		m := g.nodes[i].transport.watchdog
		m.mu.Lock()
		m.last = time.Time{} // the last time is long ago
		m.mu.Unlock()
		resume := g.cfgs[i].Memory.Log.(*hangingStore).hang()
		var wg sync.WaitGroup
		wg.Go(func() {
			start := time.Now()
			_, err := g.nodes[i].Propose(t.Context(), &meta.SetGlobalVar{Name: "v", Value: "lost?"})
			if took := time.Since(start); !doriserr.Is(err, doriserr.Unknown) || took > maxHangTime {
				t.Errorf("a proposal to the hanging disk: %v after %s, want Unknown", err, took)
			}
		})
		return func() { resume(); wg.Wait() }
	}},
	{"planned", 100 * time.Millisecond, func(t *testing.T, g *group, i int) func() {
		if err := g.nodes[i].HandOver(t.Context()); err != nil {
			t.Error(err)
		}
		return func() {}
	}},
}

var (
	failovers = flag.Int("failovers", 60, "failures of each kind in TestFailover")
	members   = flag.Int("members", 3, "members of the group in TestFailover")
)

// TestFailover lets the leader of three fail again and again, and measures the time
// until another one has decided a proposal: network and disk take none.
func TestFailover(t *testing.T) {
	for _, f := range failures {
		t.Run(f.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				seed := uint64(1)
				random := rand.New(rand.NewPCG(seed, 0))
				g := newGroup(t, *members, func(c *Config) { c.Memory.Log = newHangingStore() })
				defer g.close(t)
				var took []time.Duration
				for round := range effort.Pick(3, 10, *failovers) {
					leader := g.leader(t)
					time.Sleep(time.Second + time.Duration(random.Int64N(int64(time.Second)))) // any moment between two heartbeats
					start := time.Now()
					repair := f.fail(t, g, leader)
					next := g.nodes[g.leader(t, leader)]
					index := propose(t, next, &meta.SetGlobalVar{Name: "v", Value: fmt.Sprint(round)}).Index
					took = append(took, time.Since(start))
					repair()
					ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
					if err := g.nodes[leader].WaitApplied(ctx, index); err != nil {
						t.Fatalf("round %d: the former leader does not follow: %v", round, err)
					}
					cancel()
				}
				slices.Sort(took)
				t.Logf("%s: %d failovers (seed %d): p50 %s, p99 %s, max %s", f.name, len(took), seed, took[len(took)/2], took[len(took)*99/100], took[len(took)-1])
				if took[len(took)-1] > f.bound {
					t.Errorf("a failover took %s, more than %s: %s", took[len(took)-1], f.bound, strings.Trim(fmt.Sprint(took), "[]"))
				}
			})
		})
	}
}

// TestADroppedOneDoesNotLead: leadership does not go to a frontend that the cluster has dropped
// and that only votes until raft does without it.
func TestADroppedOneDoesNotLead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3, nil)
		defer g.close(t)
		names := []string{"fe-1", "fe-2", "fe-0"}
		for i, n := range g.nodes {
			propose(t, g.nodes[0], &meta.RegisterFrontend{Frontend: meta.Frontend{ID: n.ID(), Host: names[i], RaftAddr: names[i] + ":9010", RPCAddr: names[i] + ":9020", BootEpoch: 1, FeatureLevel: meta.MinLevel}})
		}
		propose(t, g.nodes[0], &meta.DropFrontend{ID: g.nodes[1].ID()})
		time.Sleep(2 * aliveFor)
		if err := g.nodes[0].HandOver(t.Context()); err != nil {
			t.Fatal(err)
		}
		if next := g.leader(t, 0); next != 2 {
			t.Errorf("fe-1 hands over to %s, which was dropped; want fe-0", names[next])
		}
	})
}
