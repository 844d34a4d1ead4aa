package raftfsm

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// readsFor calls ReadIndex each millisecond for a while, and reports whether one call
// gave an index below least.
func readsFor(n *Node, d time.Duration, strong bool, least uint64) (stale bool) {
	var wg sync.WaitGroup
	var mu sync.Mutex
	for range d / time.Millisecond {
		wg.Go(func() {
			index, err := n.ReadIndex(context.Background(), strong)
			mu.Lock()
			stale = stale || err == nil && index < least
			mu.Unlock()
		})
		time.Sleep(time.Millisecond)
	}
	wg.Wait()
	return stale
}

// TestAFormerLeaderProvesNothing: raft's VerifyLeader counts answers of observers, and
// those to earlier heartbeats.
func TestAFormerLeaderProvesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3, nil)
		defer g.close(t)
		observers := []int{g.join(t, false, nil), g.join(t, false, nil)} // with them it would be three of five
		old := g.nodes[0]
		g.cut(0)
		for _, o := range observers {
			g.cut(o)
		}
		for _, o := range observers {
			g.links.set(g.addr(0), g.addr(o), condition{})
			g.links.set(g.addr(o), g.addr(0), condition{})
		}
		if err := g.wires[0].InmemTransport.TimeoutNow("fe-1", g.addr(1), timeoutNow(old), &raft.TimeoutNowResponse{}); err != nil {
			t.Fatal(err)
		}
		index := propose(t, g.nodes[g.leader(t, 0)], &meta.CreateDatabase{Name: "d"}).Index
		verified := old.raft.VerifyLeader().Error() == nil
		if readsFor(old, 400*time.Millisecond, true, index) {
			t.Error("a deposed leader answered a read that asked for a proof")
		}
		if !verified {
			t.Error("VerifyLeader tells now that leadership is gone: use it?")
		}
	})
}

// TestWhatAFollowerShowedIsCurrent: a member may apply a command, and show it, before the
// leader does. Whoever reads then must not miss it.
func TestWhatAFollowerShowedIsCurrent(t *testing.T) {
	g := newGroup(t, 3, noElections) // in real time: the leader hangs in a lock
	defer g.close(t)
	leader, follower := g.nodes[0], g.nodes[1]
	held, release := make(chan struct{}), make(chan struct{})
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { leader.View(func(*meta.State) { close(held); <-release }) })
	<-held
	defer close(release)
	before := leader.AppliedIndex()
	wg.Go(func() { propose(t, leader, &meta.CreateDatabase{Name: "d"}) })
	for changed := follower.CatalogChanged(); follower.AppliedIndex() <= before; changed = follower.CatalogChanged() {
		select {
		case <-changed:
		case <-time.After(time.Minute):
			t.Fatal("the follower has not applied it")
		}
	}
	for _, strong := range []bool{false, true} {
		if index, err := leader.ReadIndex(t.Context(), strong); err != nil || index < follower.AppliedIndex() {
			t.Errorf("strong %t: a read waits for %d, and a follower has shown %d: %v", strong, index, follower.AppliedIndex(), err)
		}
	}
}

// TestAnswersOfAnotherTermProveNothing: the voters answer whoever led before, too.
func TestAnswersOfAnotherTermProveNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3, nil)
		defer g.close(t)
		old := g.nodes[0]
		for i := 1; i < 3; i++ { // it learns late of its successor
			g.links.set(g.addr(i), g.addr(0), condition{delay: 150 * time.Millisecond})
		}
		time.Sleep(time.Second)
		var handover sync.WaitGroup
		defer handover.Wait()
		handover.Go(func() {
			_ = old.transport.TimeoutNow("fe-1", g.addr(1), timeoutNow(old), &raft.TimeoutNowResponse{})
		})
		index := propose(t, g.nodes[g.leader(t, 0)], &meta.CreateDatabase{Name: "d"}).Index
		if readsFor(old, 100*time.Millisecond, true, index) {
			t.Error("a deposed leader answered a read that asked for a proof")
		}
	})
}

func timeoutNow(from *Node) *raft.TimeoutNowRequest {
	return &raft.TimeoutNowRequest{RPCHeader: header(from)}
}

func header(n *Node) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(n.id), Addr: []byte(n.transport.LocalAddr())}
}

// TestTheLeaseEndsWithAHandover: who is told to take over is elected although the
// others have a leader.
func TestTheLeaseEndsWithAHandover(t *testing.T) {
	for _, broken := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			g := newGroup(t, 3, nil)
			defer g.close(t)
			old := g.nodes[0]
			for i := 1; i < 3; i++ { // it learns late of its successor
				g.links.set(g.addr(i), g.addr(0), condition{delay: 150 * time.Millisecond})
			}
			time.Sleep(time.Second)
			if start := time.Now(); readsFor(old, 100*time.Millisecond, false, 0) || time.Since(start) > 101*time.Millisecond {
				t.Error("there was no lease")
			}
			hand := old.transport.TimeoutNow
			if broken {
				hand = g.wires[0].TimeoutNow
			}
			var handover sync.WaitGroup
			defer handover.Wait()
			handover.Go(func() { _ = hand("fe-1", g.addr(1), timeoutNow(old), &raft.TimeoutNowResponse{}) })
			index := propose(t, g.nodes[g.leader(t, 0)], &meta.CreateDatabase{Name: "d"}).Index
			if stale := readsFor(old, 200*time.Millisecond, false, index); stale != broken {
				t.Errorf("stale reads at the old leader: %t, want %t", stale, broken)
			}
		})
	}
}

// TestLateAnswersGiveNoLease: a process that was paused has old answers in its
// sockets when it resumes.
func TestLateAnswersGiveNoLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// Raft itself gives up leadership later than by default.
		g := newGroup(t, 3, func(c *Config) {
			c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLease = 2*time.Second, 2*time.Second, 2*time.Second
		})
		defer g.close(t)
		for _, c := range []struct {
			delay time.Duration
			lease bool
		}{{20 * time.Millisecond, true}, {220 * time.Millisecond, false}} {
			g.between(0, condition{delay: c.delay})
			time.Sleep(2 * time.Second)
			for range 2 { // the second read begins just when an answer has arrived
				start := time.Now()
				if _, err := g.nodes[0].ReadIndex(t.Context(), false); err != nil {
					t.Fatal(err)
				}
				if took := time.Since(start); (took == 0) != c.lease {
					t.Errorf("with a delay of %s each way a read took %s, want one round trip unless there is a lease: %t", c.delay, took, c.lease)
				}
			}
		}
	})
}

// TestARestartedMemberIsSilent: it has forgotten the leader that counts on it.
func TestARestartedMemberIsSilent(t *testing.T) {
	for _, silence := range []time.Duration{startSilence, time.Nanosecond} {
		synctest.Test(t, func(t *testing.T) {
			g := newGroup(t, 3, func(c *Config) { c.startSilence = silence })
			defer g.close(t)
			g.cut(0)
			heard := time.Now()
			g.restart(t, 1)
			from := g.nodes[2]
			var answer raft.RequestVoteResponse
			for ; !answer.Granted; time.Sleep(time.Millisecond) {
				if err := from.transport.RequestVote("fe-1", g.addr(1), &raft.RequestVoteRequest{
					RPCHeader: header(from), Term: from.Term() + 1, LastLogIndex: 1 << 40, LastLogTerm: 1 << 40,
				}, &answer); err != nil {
					t.Fatal(err)
				}
			}
			if after := time.Since(heard); (after < readLease) != (silence < startSilence) {
				t.Errorf("silent for %s, it voted %s after it heard from the leader, whose lease is %s", silence, after, readLease)
			}
		})
	}
}

// TestWhoIsNotAdmittedIsNotElected: it may have forgotten what the others rely on.
func TestWhoIsNotAdmittedIsNotElected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3, nil)
		defer g.close(t)
		mustClose(t, g.nodes[2])
		admit := make(chan struct{})
		g.cfgs[2].Admit = func(context.Context) error { <-admit; return nil }
		g.cut(0)
		g.start(t, 2)
		time.Sleep(10 * time.Second) // virtual
		if g.nodes[2].IsLeader() {
			t.Error("a node leads that was not admitted yet")
		}
		close(admit)
		g.leader(t, 0)
	})
}

func TestTheLeaseByItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		voters := func(ids ...raft.ServerID) func() []raft.Server {
			return func() (out []raft.Server) {
				for _, id := range ids {
					out = append(out, raft.Server{ID: id})
				}
				return out
			}
		}
		l := &lease{}
		check := func(what string, want bool, term uint64, v func() []raft.Server) {
			t.Helper()
			if got := l.holds(term, "a", v); got != want {
				t.Errorf("%s: %t, want %t", what, got, want)
			}
		}
		check("alone", true, 2, voters("a"))
		time.Sleep(readLease)
		check("one of two, the other silent", false, 2, voters("a", "b"))
		l.answered("b", 2, time.Now())
		check("b answered", true, 2, voters("a", "b"))
		check("another term", false, 3, voters("a", "b"))
		l.answered("b", 3, time.Now())
		l.answered("observer", 3, time.Now())
		check("two of four", false, 3, voters("a", "b", "c", "d"))
		l.answered("c", 3, time.Now().Add(-readLease/2))
		check("three of four", true, 3, voters("a", "b", "c", "d"))
		time.Sleep(readLease / 2)
		check("c's promise is over", false, 3, voters("a", "b", "c", "d"))
		check("not a voter any more", false, 3, voters("b", "c", "d"))
		check("two of three", true, 3, voters("a", "b", "c"))
		l.end()
		l.answered("b", 3, time.Now())
		check("handed on", false, 3, voters("a", "b", "c"))
		check("alone in the next term", true, 4, voters("a"))
	})
}

// TestWhoComesLateWaitsForTheNextRound: the answer that is on its way may be older
// than what the caller has to see.
func TestWhoComesLateWaitsForTheNextRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		asked := uint64(0)
		r := newRounds(ctx, func(strong bool) (uint64, error) {
			asked++
			answer := asked
			time.Sleep(time.Second)
			if strong != (answer == 2) {
				t.Errorf("round %d asks for a proof: %t", answer, strong)
			}
			return answer, nil
		})
		var wg sync.WaitGroup
		for _, c := range []struct {
			after  time.Duration
			strong bool
			want   uint64
		}{{0, false, 1}, {500 * time.Millisecond, false, 2}, {900 * time.Millisecond, true, 2}, {1500 * time.Millisecond, false, 3}, {9 * time.Second, false, 4}} {
			wg.Go(func() {
				time.Sleep(c.after)
				if got, err := r.join(t.Context(), c.strong); got != c.want || err != nil {
					t.Errorf("who came after %s got answer %d, %v, want %d", c.after, got, err, c.want)
				}
			})
		}
		wg.Wait()
		stop()
		r.wait()
		if _, err := r.join(t.Context(), false); !doriserr.Is(err, doriserr.Stopping) {
			t.Errorf("after the end: %v", err)
		}
	})
}

// TestTheIndexIsNotBehindTheState: who sees a change may tell a client of it, who then
// reads at another node, up to this one's index.
func TestTheIndexIsNotBehindTheState(t *testing.T) {
	f := newFSM(1<<40, func(err error) { t.Error(err) })
	data, err := meta.EncodeCommand(&meta.SetGlobalVar{Name: "v", Value: "1"}, 1)
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for i := uint64(1); i <= 20_000; i++ {
			f.Apply(&raft.Log{Index: i, Type: raft.LogCommand, Data: data})
		}
	}()
	// Those that wait for the lock continue one after the other while Apply gives it back.
	var readers sync.WaitGroup
	for range 100 {
		readers.Go(func() {
			for {
				var seen uint64
				f.view(func(s *meta.State) { seen = s.Index() })
				if known := f.applied.Load(); known < seen {
					t.Errorf("the State is at %d, its index at %d", seen, known)
					return
				}
				select {
				case <-done:
					return
				default:
				}
			}
		})
	}
	readers.Wait()
}

func TestEveryNodeCatchesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3, nil)
		defer g.close(t)
		g.join(t, false, nil)
		g.between(3, condition{delay: 50 * time.Millisecond})
		propose(t, g.nodes[0], &meta.CreateDatabase{Name: "d"})
		for i, n := range g.nodes {
			if err := n.CatchUp(t.Context(), i%2 == 1); err != nil {
				t.Fatal(err)
			}
			n.View(func(s *meta.State) {
				if s.DatabaseByName("d") == nil {
					t.Errorf("node %d does not see what was acknowledged", i)
				}
			})
		}
		// The leader goes without a word; the others wait for the next one.
		g.cut(0)
		start := time.Now()
		if err := g.nodes[3].CatchUp(t.Context(), false); err != nil {
			t.Errorf("after %s: %v", time.Since(start), err)
		}
		// Without a majority nothing can be said.
		g.cut(g.leader(t, 0))
		time.Sleep(5 * time.Second)
		for i, n := range g.nodes {
			start := time.Now()
			err := n.CatchUp(t.Context(), false)
			if !doriserr.Is(err, doriserr.NotCurrent) || !strings.Contains(err.Error(), "no frontend leads") || time.Since(start) != catchUpBound {
				t.Errorf("node %d without a leader, after %s: %v", i, time.Since(start), err)
			}
		}
		for i := range g.nodes {
			g.heal(i)
		}
	})
}
