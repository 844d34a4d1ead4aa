package sim

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/test/effort"
)

// With two of three replicas away a load is refused and leaves nothing. With one away it succeeds.
func TestAMajorityOfReplicasIsAway(t *testing.T) {
	s := defaults
	s.interval = "50"
	simulate(t, s, func(c *cluster) {
		cl := c.client()
		c.be[0].kill()
		for range 100 {
			cl.mustSend(&load{mode: synced})
		}
		c.be[0].start()
		c.awaitRepair()
		c.be[1].kill()
		c.be[2].kill()
		c.until(10*time.Second, "both count as dead", func() bool { return c.dead(c.be[1]) && c.dead(c.be[2]) })
		if err := cl.send(&load{mode: synced}); !refused(err) || !strings.Contains(err.Error(), "fewer than a majority") {
			c.problem("the load is %s", describe(err))
		}
	})
}

// A backend that falls silent breaks no connection. Loads succeed on the two other replicas, before
// and after it counts as dead.
func TestLoadsPassASilentReplica(t *testing.T) {
	s := defaults
	s.interval = "50"
	simulate(t, s, func(c *cluster) {
		cl := c.client()
		for _, silent := range c.be { // one of them takes the table's loads
			cl.mustSend(&load{mode: synced})
			c.isolate(silent)
			time.Sleep(2 * time.Second) // until the frontends miss its answers to their pings
			for range 6 {
				start := time.Now()
				cl.mustSend(&load{mode: synced})
				if took := time.Since(start); took > 5*time.Second {
					c.problem("a load beside the silent %s took %s", silent.name, took)
				}
				time.Sleep(time.Second)
			}
			c.mend()
			c.awaitRepair()
		}
	})
}

// One replica reports the last load as durable seconds before the others have it. It must still
// hear that the load became visible, or it would merge it only after the next one.
func TestAReplicaIsAheadOfTheVisibleVersion(t *testing.T) {
	s := oneCopy
	s.interval, s.buckets = "50", 1
	simulate(t, s, func(c *cluster) {
		cl := c.client()
		cl.mustSend(&load{mode: synced, stream: true, at: c.be[0]})
		for _, n := range append(c.be[:1:1], c.fe...) {
			c.stall(3*time.Second, n, c.be[1:]...)
		}
		cl.mustSend(&load{mode: synced, stream: true, at: c.be[0]})
		c.mend()
		time.Sleep(10 * time.Second)
		store := c.be[0].backend().Engine
		if err := store.Flush(c.t.Context(), store.Replicas()[0].TabletID); err != nil {
			c.problem("the flush fails: %v", err)
		}
		if r := store.Replicas()[0]; r.Rows != 2 || r.Versions != 1 {
			c.problem("a flush leaves %d rows in %d rowsets, want both loads in one", r.Rows, r.Versions)
		}
	})
}

// awaitRepair waits until all nodes are up, and every replica has every version.
func (c *cluster) awaitRepair() {
	c.t.Helper()
	c.until(time.Minute, "all nodes are up", c.up)
	admin := c.client()
	for _, name := range tableNames {
		c.until(2*time.Minute, "the replicas of "+name+" are healthy", func() bool {
			row, err := admin.query("ADMIN SHOW REPLICA STATUS FROM d." + name + ` WHERE STATUS != "OK"`)
			return row == nil && err == nil
		})
	}
}

// Each backend in turn is decommissioned while clients of all frontends load, so one of them has
// the table's groups. The last one leaves, and the others are wanted again. No load fails.
func TestABackendLeavesUnderLoad(t *testing.T) {
	effort.Needs(t, effort.Broad)
	s := defaults
	s.interval = "100"
	simulate(t, s, func(c *cluster) {
		c.addBackend()
		c.until(time.Minute, "all nodes are up", c.up)
		ctx, cancel := context.WithCancel(c.users.ctx)
		var writers sync.WaitGroup
		defer writers.Wait()
		defer cancel()
		for _, n := range c.fe {
			for _, kind := range []load{{mode: async}, {mode: synced}, {mode: async, stream: true}, {mode: synced, stream: true}} {
				cl := c.clientOf(n)
				writers.Go(func() {
					for retry.Sleep(ctx, 100*time.Millisecond) {
						if l := kind; cl.send(&l) != nil {
							c.problem("%s fails", &l)
						}
					}
				})
			}
		}
		admin := c.client()
		for _, n := range c.be[:3] {
			time.Sleep(500 * time.Millisecond)
			c.decommission(n)
			// Some clients come as they were redirected before, or load into a backend directly.
			admin.mustSend(&load{mode: async, stream: true, at: n})
			if n != c.be[2] {
				time.Sleep(500 * time.Millisecond)
				admin.mustExec(fmt.Sprintf("CANCEL DECOMMISSION BACKEND %q", n.addr(heartbeatPort)))
			}
		}
		c.until(time.Minute, "the backend is dropped, and ends", func() bool { return c.dropped(c.be[2]) && c.be[2].backend() == nil })
		time.Sleep(500 * time.Millisecond)
	})
}
