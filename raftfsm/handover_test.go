package raftfsm

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/meta"
)

func TestAHandoverToADeadFollowerCostsSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3, nil)
		defer g.close(t)
		time.Sleep(2 * aliveFor)
		g.cut(1)
		leader, start := g.nodes[0], time.Now()
		propose(t, leader, &meta.CreateDatabase{Name: "missed"})
		if err := leader.HandOverTo(t.Context(), g.nodes[1].ID()); err == nil {
			t.Fatal("the handover succeeds")
		}
		propose(t, leader, &meta.CreateDatabase{Name: "after"})
		if took := time.Since(start); took > 3*time.Second {
			t.Errorf("writes resume after %s", took)
		}
		if err := leader.HandOverTo(t.Context(), g.nodes[2].ID()); err != nil {
			t.Errorf("a handover to the sound follower: %v", err)
		}
	})
}

// The test plays raft's answers, since a handover that is really stuck leaves goroutines behind for good.
func TestALeaderThatRaftKeepsInAHandoverExits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failed := make(chan error, 3)
		g := newGroup(t, 3, func(c *Config) { c.Fatal = func(err error) { failed <- err } })
		defer g.close(t)
		n := g.nodes[1] // a follower proposes nothing that would count as progress
		limit := longestTransfer * n.cfg.ElectionTimeout
		for i, step := range []struct {
			answer error
			exits  int
		}{
			{raft.ErrLeadershipTransferInProgress, 0}, {nil, 0},
			{raft.ErrLeadershipTransferInProgress, 0}, {raft.ErrLeadershipTransferInProgress, 0}, {raft.ErrLeadershipTransferInProgress, 1},
		} {
			n.noteRefusal(step.answer)
			time.Sleep(limit * 2 / 3)
			if len(failed) != step.exits {
				t.Fatalf("step %d: %d exits, want %d", i, len(failed), step.exits)
			}
		}
	})
}

func TestALeaderWhoseEntriesAreLostStepsDown(t *testing.T) {
	for _, followers := range []int{1, 2} {
		synctest.Test(t, func(t *testing.T) {
			g := newGroup(t, 3, nil)
			defer g.close(t)
			for i := range followers {
				g.links.set(g.addr(0), g.addr(1+i), condition{narrow: true})
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if _, err := g.nodes[0].Propose(ctx, &meta.CreateDatabase{Name: "large"}); (err != nil) != (followers == 2) {
				t.Fatalf("%d links are narrow: %v", followers, err)
			}
			time.Sleep(stalledAfter + 3*time.Second)
			leader := g.leader(t)
			if (leader != 0) != (followers == 2) {
				t.Errorf("%d links are narrow, and node %d leads", followers, leader)
			}
			propose(t, g.nodes[leader], &meta.CreateDatabase{Name: "after"})
		})
	}
}

func TestOnlyTheLeaderHandsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3, nil)
		defer g.close(t)
		time.Sleep(2 * aliveFor)
		term := g.nodes[0].Term()
		late := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("fe-2")}}
		err := g.wires[2].TimeoutNow("fe-1", g.addr(1), late, new(raft.TimeoutNowResponse))
		time.Sleep(2 * aliveFor)
		if err == nil || g.nodes[1].Term() != term {
			t.Errorf("%v, and the term has gone from %d to %d", err, term, g.nodes[1].Term())
		}
	})
}

// follower is raft in term 2.
type follower struct{}

func (follower) State() raft.RaftState                             { return raft.Follower }
func (follower) CurrentTerm() uint64                               { return 2 }
func (follower) LeaderWithID() (raft.ServerAddress, raft.ServerID) { return "", "" }

func TestAHeartbeatOfANewTermGoesThroughTheMainLoop(t *testing.T) {
	from, to := loopback(t, "127.0.0.1:0"), loopback(t, "127.0.0.1:0")
	defer from.Close()
	defer to.Close()
	to.SetHeartbeatHandler(func(m raft.RPC) { m.Respond(&raft.AppendEntriesResponse{}, nil) })
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go to.receive(ctx, 0, follower{})
	go func() {
		for {
			select {
			case m := <-to.Consumer():
				m.Respond(&raft.AppendEntriesResponse{Success: true}, nil)
			case <-ctx.Done():
				return
			}
		}
	}()
	// The first one may come before receive has set the handler, and returns after that.
	for i, term := range []uint64{3, 2, 3} {
		heartbeat := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, Addr: []byte("a")}, Term: term}
		var answer raft.AppendEntriesResponse
		if err := from.wire.AppendEntries("to", to.LocalAddr(), heartbeat, &answer); err != nil || answer.Success != (term == 3) {
			t.Errorf("heartbeat %d, of term %d: %v, through the main loop: %t", i, term, err, answer.Success)
		}
	}
}
