package sim

import (
	"syscall"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/peer"
	"dorisgo/test/effort"
)

func TestPowerFailsAfterTheThirdFrame(t *testing.T) {
	simulate(t, oneCopy, func(c *cluster) {
		crash := c.after(3, event{kind: walSync}, func(o *op) { o.node.powerOff() })
		cl := c.client()
		cl.mustSend(&load{mode: async})
		cl.mustSend(&load{mode: async})
		third := &load{mode: async}
		if err := cl.send(third); err == nil || refused(err) {
			c.t.Errorf("the third load is %s, and should be in doubt", describe(err))
		}
		crash.wait().node.start()
		c.until(10*time.Second, "the WAL is replayed", func() bool { return c.visible(third) })
	})
}

func TestTheAnswerToACommitIsLost(t *testing.T) {
	for _, m := range []mode{async, synced, ungroup} {
		t.Run(string(m), func(t *testing.T) {
			simulate(t, defaults, func(c *cluster) {
				lost := c.before(1, event{kind: reply, name: commitService}, (*op).lose)
				c.client().mustSend(&load{mode: m, stream: true, rows: 5})
				lost.wait()
			})
		})
	}
}

func TestARetryReachesAnotherBackend(t *testing.T) {
	simulate(t, oneCopy, func(c *cluster) {
		crash := c.before(1, event{kind: reply, name: peer.LoadService}, func(o *op) { o.node.kill() })
		cl, l := c.client(), &load{mode: async, token: true, rows: 5}
		if err := cl.send(l); err == nil || refused(err) {
			c.t.Fatalf("the first try is %s, and should be in doubt", describe(err))
		}
		crash.wait()
		c.until(10*time.Second, "the retry is acknowledged", func() bool { return cl.send(l) == nil })
		c.until(10*time.Second, "it is visible while the first try is in a WAL", func() bool { return c.visible(l) })
	})
}

func TestALaterWriteBeatsTheWALOfADeadBackend(t *testing.T) {
	simulate(t, oneCopy, func(c *cluster) {
		cl, origin := c.client(), c.after(1, event{kind: walSync}, func(*op) {})
		cl.mustSend(&load{mode: async, keys: []int64{1, 2}})
		origin.wait().node.powerOff()
		time.Sleep(2 * time.Second)
		later := cl.mustSend(&load{mode: synced, keys: []int64{1}})
		if id, err := cl.read(1); id != later.id {
			c.t.Errorf("key 1 is of load %d: %v", id, err)
		}
	})
}

func TestAWALErrorFailsNoLoad(t *testing.T) {
	simulate(t, oneCopy, func(c *cluster) {
		fault, cl := c.before(2, event{kind: walSync}, func(o *op) { o.err = syscall.EIO }), c.client()
		for range 3 {
			cl.mustSend(&load{mode: async})
		}
		fault.wait()
	})
}

// With one copy an async row lies on one disk until its group commits. Its loss is reported, and takes no
// committed row along.
func TestABackendIsDestroyed(t *testing.T) {
	simulate(t, oneCopy, func(c *cluster) {
		cl, origin := c.client(), c.after(1, event{kind: walSync}, func(*op) {})
		cl.mustSend(&load{mode: synced, rows: 40})
		cl.mustSend(&load{mode: async}).lost = true
		n := origin.wait().node
		n.destroy()
		c.replace(n)
		c.view(func(st *meta.State) {
			if st.LostCount() != 1 {
				c.t.Errorf("%d groups are LOST", st.LostCount())
			}
		})
	})
}

// A begin that got no answer and is refused the second time may still take effect, so its empty
// WAL is kept until the backend has asked about it.
func TestARefusedBeginLeavesNoWAL(t *testing.T) {
	effort.Needs(t, effort.Broad)
	for _, s := range []settings{oneCopy, defaults} {
		simulate(t, s, func(c *cluster) {
			cl := c.client()
			lost := c.before(1, event{kind: request, node: c.be[1], name: beginService}, (*op).lose)
			answer := c.sendLater(to(c.be[1], 1))
			lost.wait()
			for len(answer) == 0 { // another backend has the table's async groups meanwhile
				cl.mustSend(to(c.be[0], 2))
				time.Sleep(200 * time.Millisecond)
			}
		})
	}
}
