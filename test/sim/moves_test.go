package sim

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/peer"
	"dorisgo/test/effort"
)

// A backend joins and gets its share, and another one leaves, while loads of all lengths overlap.
// The new backend is slower than a write waits for a replica that it can do without.
func TestMovesFailNoLoad(t *testing.T) {
	counts := []int{1, 2, 3}
	if effort.Below(effort.Full) {
		counts = counts[:1]
	}
	for _, replicas := range counts {
		t.Run(fmt.Sprint(replicas, " replicas"), func(t *testing.T) {
			s := oneCopy
			s.interval, s.buckets, s.replicas = "100", 4, replicas
			simulate(t, s, func(c *cluster) {
				defer c.keepLoading(
					load{mode: ungroup, stream: true, rows: 40, lasts: 13 * time.Second},
					load{mode: ungroup, stream: true, rows: 40, lasts: 2 * time.Second, secondPhase: 5 * time.Second},
					load{mode: ungroup, stream: true, rows: 40, lasts: time.Second},
					load{mode: ungroup, rows: 40}, load{mode: synced, rows: 40}, load{mode: async, rows: 40},
				)()
				time.Sleep(time.Second)
				added := c.addBackend()
				c.whenever(event{kind: reply, name: writeService, node: added}, func(o *op) { o.delay = 300 * time.Millisecond })
				c.until(2*time.Minute, "the new backend has its share", func() bool { return c.replicasOn(added) >= 2*replicas && c.atRest() })
				c.decommission(c.be[0])
				c.until(2*time.Minute, "the backend is dropped", func() bool { return c.dropped(c.be[0]) })
			})
		})
	}
}

// A backend was down for a first phase, so only two have the rows. Then one of those two goes.
func TestAPrecommittedLoadLosesAReplica(t *testing.T) {
	effort.Needs(t, effort.Broad)
	for name, goes := range map[string]func(*cluster, *node){
		"decommissioned": func(c *cluster, n *node) {
			c.addBackend()
			c.until(time.Minute, "all nodes are up", c.up)
			c.decommission(n)
		},
		"never replaced": func(c *cluster, n *node) {
			c.awaitRepair()
			n.kill()
			c.client().mustSend(&load{mode: synced, stream: true, at: c.be[0], rows: 40})
		},
		"destroyed": func(c *cluster, n *node) { n.destroy(); c.replace(n) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, oneCopy, func(c *cluster) {
				c.be[2].kill()
				answer := c.sendLater(&load{mode: ungroup, stream: true, at: c.be[0], rows: 40, secondPhase: 30 * time.Second})
				time.Sleep(5 * time.Second)
				c.be[2].start()
				goes(c, c.be[1])
				if err := <-answer; err != nil {
					c.problem("the load is %s", describe(err))
				}
				c.until(2*time.Minute, "the backend is dropped", func() bool { return len(c.be) == 3 || c.dropped(c.be[1]) })
			})
		})
	}
}

// keepLoading has a client for each kind of load, none of which may fail.
func (c *cluster) keepLoading(kinds ...load) (stop func()) {
	ctx, cancel := context.WithCancel(c.users.ctx)
	var writers sync.WaitGroup
	for _, kind := range kinds {
		cl := c.client()
		writers.Go(func() {
			for retry.Sleep(ctx, 500*time.Millisecond) {
				if l := kind; cl.send(&l) != nil {
					c.problem("%s fails", &l)
				}
			}
		})
	}
	return func() { cancel(); writers.Wait() }
}

func (c *cluster) decommission(n *node) {
	c.t.Helper()
	n.leaving.Store(true)
	c.client().mustExec(fmt.Sprintf("ALTER SYSTEM DECOMMISSION BACKEND %q", n.addr(heartbeatPort)))
}

func (c *cluster) replicasOn(n *node) (replicas int) {
	c.view(func(st *meta.State) {
		if be := st.BackendAt(n.ip.String(), heartbeatPort); be != nil {
			replicas = st.ReplicasOn(be.ID)
		}
	})
	return replicas
}

// atRest reports whether no replica is on the move.
func (c *cluster) atRest() (rest bool) {
	c.view(func(st *meta.State) {
		rest = !slices.ContainsFunc(st.Tables(0), func(t *meta.Table) bool {
			return slices.ContainsFunc(t.Partitions[0].Tablets, func(x *meta.Tablet) bool { return len(x.Replicas) != int(t.Props.ReplicationNum) })
		})
	})
	return rest
}

// What a backend said of a clone that was still empty arrives when the clone is complete, and the
// old replica is dropped. It must not make the only replica count as damaged.
func TestLateReportsOfAMovedReplica(t *testing.T) {
	effort.Needs(t, effort.Broad)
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
