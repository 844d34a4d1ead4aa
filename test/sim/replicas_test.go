package sim

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/peer"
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
			n.leaving.Store(true)
			admin.mustExec(fmt.Sprintf("ALTER SYSTEM DECOMMISSION BACKEND %q", n.addr(heartbeatPort)))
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

// What a backend said of a clone that was still empty arrives when the clone is complete, and the
// old replica is dropped. It must not make the only replica count as damaged.
func TestLateReportsOfAMovedReplica(t *testing.T) {
	for name, late := range map[string]event{
		"heartbeats":         {kind: request, name: frontendService},
		"publishes' replies": {kind: reply, name: peer.PublishService},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, oneCopy, func(c *cluster) {
				admin := c.client()
				admin.mustExec(`CREATE TABLE d.single (k INT) DISTRIBUTED BY HASH(k) BUCKETS 24 PROPERTIES ("replication_num" = "1")`)
				insert := "INSERT INTO d.single VALUES (0)"
				for k := range 100 {
					insert += fmt.Sprintf(", (%d)", k)
				}
				admin.mustExec(insert)
				added := c.addBackend()
				late.node = added
				c.whenever(late, func(o *op) { o.delay = 900 * time.Millisecond })
				for _, n := range c.be[:3] {
					c.stall(300*time.Millisecond, n, added)
				}
				var writer sync.WaitGroup
				defer writer.Wait()
				writer.Go(func() {
					for range 20 {
						if err := admin.exec(insert); err != nil {
							c.problem("a load is %s", describe(err))
						}
						time.Sleep(200 * time.Millisecond)
					}
				})
				c.until(2*time.Minute, "tablets have moved", func() bool { return c.moved("single", added) >= 3 })
				time.Sleep(time.Second)
				c.moved("single", added)
			})
		})
	}
}

// moved counts the tablets of a table whose only replica is on n, and wants them whole.
func (c *cluster) moved(table string, n *node) (tablets int) {
	c.view(func(st *meta.State) {
		part, be := st.TableByName(st.DatabaseByName("d").ID, table).Partitions[0], st.BackendAt(n.ip.String(), heartbeatPort)
		for _, t := range part.Tablets {
			if be == nil || len(t.Replicas) != 1 || t.Replicas[0].BackendID != be.ID {
				continue
			}
			tablets++
			if v := st.FirstMissing(part.ID, t.ID, be.ID); v != 0 {
				c.problem("the only replica of tablet %d is said to lack version %d", t.ID, v)
			}
		}
	})
	return tablets
}
