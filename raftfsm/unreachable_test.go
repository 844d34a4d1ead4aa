package raftfsm

import (
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
	"dorisgo/test/effort"
)

// TestAMemberThatIsBackGetsTheLog at once, however long it was away. Raft by itself pauses
// longer after each failure, up to ten seconds.
func TestAMemberThatIsBackGetsTheLog(t *testing.T) {
	for _, away := range effort.Sample([]time.Duration{time.Minute, 10 * time.Second, 10 * time.Minute}, 3) {
		synctest.Test(t, func(t *testing.T) {
			g := newGroup(t, 3, nil)
			defer g.close(t)
			g.cut(2)
			last := propose(t, g.nodes[0], &meta.CreateDatabase{Name: "d"}).Index
			time.Sleep(away)
			g.heal(2)
			back := time.Now()
			if err := g.nodes[2].WaitApplied(t.Context(), last); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(back); took > 3*time.Second { // a message that was lost counts for rpcTime
				t.Errorf("after %s it waited for %s", away, took)
			}
		})
	}
}

// TestAnAbsentMemberHoldsNothingUp: the leader can be closed, and hand over, meanwhile.
func TestAnAbsentMemberHoldsNothingUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3, nil)
		defer g.close(t)
		g.cut(2)
		propose(t, g.nodes[0], &meta.CreateDatabase{Name: "d"})
		time.Sleep(time.Minute)
		if err := g.nodes[0].HandOver(t.Context()); err != nil {
			t.Fatal(err)
		}
		leader := g.leader(t, 0, 2)
		propose(t, g.nodes[leader], &meta.CreateDatabase{Name: "e"})
		time.Sleep(time.Minute)
		start := time.Now()
		mustClose(t, g.nodes[leader])
		if took := time.Since(start); took > 2*rpcTime {
			t.Errorf("the leader took %s to close", took)
		}
		g.start(t, leader)
	})
}
