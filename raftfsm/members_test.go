package raftfsm

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-metrics"
	"github.com/hashicorp/raft"
)

// slowDispatch holds a leader up just after it has sent an entry, where raft's only hook is a metric.
type slowDispatch struct{ metrics.BlackholeSink }

func (*slowDispatch) AddSampleWithLabels(key []string, _ float32, _ []metrics.Label) {
	if slices.Contains(key, "dispatchLog") {
		time.Sleep(10 * time.Millisecond)
	}
}

// TestAPromotionCommitsWhenItsAnswerComesEarly: the new voter answers before raft counts it, and the majority needs it.
func TestAPromotionCommitsWhenItsAnswerComesEarly(t *testing.T) {
	use := func(sink metrics.MetricSink) {
		_, err := metrics.NewGlobal(&metrics.Config{FilterDefault: true, TimerGranularity: time.Millisecond}, sink)
		must(t, err)
	}
	use(&slowDispatch{})
	defer use(&metrics.BlackholeSink{})
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 2, nil)
		defer g.close(t)
		g.join(t, false, nil)
		time.Sleep(time.Second) // until all have the same log
		g.cut(1)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		must(t, g.nodes[0].AddVoter(ctx, g.nodes[2].ID()))
	})
}

// TestAMemberVotesForAVoterThatItHasMissed: only a new voter has all committed entries, so nobody else can lead.
func TestAMemberVotesForAVoterThatItHasMissed(t *testing.T) {
	for _, c := range []struct {
		name string
		// The early nonvoters join before the nodes in behind are cut off, and the late ones after. Then all are promoted.
		voters, early, late int
		behind, dead        []int
	}{
		{name: "it knows the candidate as a nonvoter", voters: 2, early: 1, behind: []int{1}, dead: []int{0}},
		{name: "it does not know the candidate", voters: 3, late: 2, behind: []int{2}, dead: []int{0, 1}},
		{name: "it has missed its own promotion too", voters: 3, early: 2, behind: []int{2, 4}, dead: []int{0, 1}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := newGroup(t, c.voters, nil)
				defer g.close(t)
				for range c.early {
					g.join(t, false, nil)
				}
				time.Sleep(time.Second) // until all have the same log
				for _, i := range c.behind {
					g.cut(i)
				}
				for range c.late {
					g.join(t, false, nil)
				}
				for _, n := range g.nodes[c.voters:] {
					if err := g.nodes[0].AddVoter(t.Context(), n.ID()); err != nil {
						t.Fatal(err)
					}
				}
				for _, i := range c.behind {
					g.heal(i)
				}
				for _, i := range c.dead {
					g.cut(i)
				}
				if got := g.leader(t, c.dead...); slices.Contains(c.behind, got) {
					t.Errorf("node %d leads, although it lacks committed entries", got)
				}
			})
		})
	}
}

// TestARemovedVoterGetsNoVote: it has missed its removal, and one vote would be a majority of the voters that it knows.
func TestARemovedVoterGetsNoVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3, nil)
		defer g.close(t)
		time.Sleep(time.Second) // until all have the same log
		g.cut(2)
		if err := g.nodes[0].Remove(t.Context(), g.nodes[2].ID()); err != nil {
			t.Fatal(err)
		}
		term := g.nodes[1].Term()
		g.cut(0)
		g.links.set(g.addr(1), g.addr(2), condition{})
		g.links.set(g.addr(2), g.addr(1), condition{})
		time.Sleep(time.Minute)
		for _, n := range g.nodes[1:] {
			if n.Term() != term || n.Leader() != "" {
				t.Errorf("%s follows %q in term %d, want no leader and term %d", n.ID(), n.Leader(), n.Term(), term)
			}
		}
	})
}

// TestALateHandoverElectsOnlyAVoter: the order to take the leadership arrives after the node has lost its vote.
func TestALateHandoverElectsOnlyAVoter(t *testing.T) {
	for _, c := range []struct {
		name    string
		removed bool
	}{{name: "it is a nonvoter"}, {name: "it has missed its removal", removed: true}} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := newGroup(t, 3, nil)
				defer g.close(t)
				time.Sleep(time.Second) // until all have the same log
				leader, late := g.nodes[0], g.nodes[2]
				if c.removed {
					g.cut(2)
					must(t, leader.Remove(t.Context(), late.ID()))
				} else {
					must(t, leader.RemoveVote(t.Context(), late.ID()))
				}
				time.Sleep(100 * time.Millisecond) // until all members have the change
				g.links.set(g.addr(2), g.addr(0), condition{})
				g.links.set(g.addr(2), g.addr(1), condition{})
				term := leader.Term()
				order := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader.ID())}}
				must(t, g.wires[0].InmemTransport.TimeoutNow(raft.ServerID(late.ID()), g.addr(2), order, &raft.TimeoutNowResponse{}))
				time.Sleep(time.Minute)
				if got := leader.Leader(); got == "" || got == late.ID() || c.removed && leader.Term() != term {
					t.Errorf("%q leads in term %d, after term %d", got, leader.Term(), term)
				}
			})
		})
	}
}
