package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	berpc "dorisgo/be/rpc"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
	"dorisgo/test/effort"
)

// largeRows is more than a small commit has.
const largeRows = 1100

// looping are the defaults for loops of sync loads.
var looping = func() settings {
	s := defaults
	s.interval = "auto"
	return s
}()

// warmUp sends loads until all backends have their connections.
func (cl *client) warmUp(m mode) {
	for range 9 {
		cl.mustSend(&load{mode: m})
	}
}

// A loop of small loads takes one entry of the log for each.
func TestASmallLoadTakesOneEntry(t *testing.T) {
	simulate(t, looping, func(c *cluster) {
		for _, m := range []mode{synced, ungroup} {
			cl, raft := c.client(), c.leader().frontend().Raft
			cl.warmUp(m)
			const loads, others = 30, 5 // heartbeats, ticks and releases
			before := raft.LastIndex()
			for range loads {
				cl.mustSend(&load{mode: m})
			}
			if got := raft.LastIndex() - before; got < loads || got > loads+others {
				c.problem("%d loads in %s took %d entries, want one for each", loads, m, got)
			}
		}
	})
}

// Each step of a small commit meets each fault, and the loop continues. The ledger judges the rows,
// and the reads through the other frontends.
func TestSmallCommitsAtEveryStep(t *testing.T) {
	effort.Needs(t, effort.Broad)
	faults := map[string]func(*op){
		"the sender loses power": func(o *op) { o.node.powerOff() },
		"the message is late":    func(o *op) { o.delay = 4 * time.Second },
	}
	if effort.Below(effort.Full) {
		delete(faults, "the message is late")
	}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			simulate(t, looping, func(c *cluster) {
				var key int64
				for i, step := range []event{
					{kind: reply, name: writeService}, {kind: request, name: commitService}, {kind: request, name: commitService},
					{kind: request, name: peer.PublishService}, {kind: reply, name: peer.PublishService},
					{kind: reply, name: commitService}, {kind: reply, name: commitService},
				} {
					m, cl, reader := []mode{synced, ungroup}[i%2], c.client(), c.client()
					send := func() {
						key++
						_ = cl.send(&load{mode: m, keys: []int64{key}})
						_, _ = reader.read(key)
					}
					for range 9 {
						send()
					}
					at := c.before(1, step, fault)
					for range 3 {
						send()
					}
					at.wait()
					c.heal()
					c.awaitQuiet()
				}
			})
		})
	}
}

// A small commit is answered when a majority has published it, although the log shows it before.
func TestASmallLoadWaitsForItsPublish(t *testing.T) {
	simulate(t, looping, func(c *cluster) {
		const late = 2 * time.Second
		cl := c.client()
		cl.warmUp(ungroup)
		slow := c.whenever(event{kind: request, name: peer.PublishService}, func(o *op) { o.delay = late })
		start, l := time.Now(), &load{mode: ungroup}
		cl.mustSend(l)
		slow.disarm()
		if time.Since(start) < late || !c.visible(l) {
			c.problem("the load was answered after %s, and is visible: %t", time.Since(start), c.visible(l))
		}
	})
}

// A loop of loads holds up no TRUNCATE, loses no row after it, and leaves no transaction open.
func TestUnusedTransactionsEnd(t *testing.T) {
	simulate(t, looping, func(c *cluster) {
		cl := c.client()
		cl.mustExec(`CREATE TABLE d.emptied (k BIGINT NOT NULL, v BIGINT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1
			PROPERTIES ("group_commit_interval_ms" = "auto", "store_row_column" = "true")`)
		for _, m := range []mode{synced, ungroup} {
			cl.mustExec("SET group_commit = " + string(m))
			for k := range 9 {
				cl.mustExec(fmt.Sprintf("INSERT INTO d.emptied VALUES (%d, 1)", k))
			}
			start := time.Now()
			cl.mustExec("TRUNCATE TABLE d.emptied")
			if time.Since(start) > time.Second {
				c.problem("%s: TRUNCATE took %s", m, time.Since(start))
			}
			for k := range 9 {
				cl.mustExec(fmt.Sprintf("INSERT INTO d.emptied VALUES (%d, 2)", k))
				if row, err := cl.query(fmt.Sprint("SELECT v FROM d.emptied WHERE k = ", k)); row["v"] != "2" {
					c.problem("%s: row %d after the TRUNCATE is %v: %v", m, k, row, err)
				}
			}
		}
		time.Sleep(15 * time.Second)
		c.view(func(st *meta.State) {
			for id := range st.NextTxnID() {
				if x := st.Txn(id); x != nil && x.State.Undecided() {
					c.problem("transaction %d is still open: %+v", id, x)
				}
			}
		})
	})
}

// A check of a tablet reads it at the visible version, which the replicas may not have published yet.
func TestACheckWaitsForThePublish(t *testing.T) {
	simulate(t, looping, func(c *cluster) {
		slow := c.whenever(event{kind: request, name: peer.PublishService}, func(o *op) { o.delay = 2 * time.Second })
		sent := make(chan error)
		go func() { sent <- c.client().send(&load{mode: ungroup}) }()
		time.Sleep(time.Second)
		table, version := c.table("events")
		be, tablet := c.be[0].backend(), table.Partitions[0].Tablets[0]
		i := slices.IndexFunc(tablet.Replicas, func(r meta.Replica) bool { return r.BackendID == be.ID })
		r := &bepb.CheckTabletRequest{PartitionId: table.Partitions[0].ID, TabletId: tablet.ID, ReplicaId: tablet.Replicas[i].ID, Version: version}
		if _, err := (&berpc.Server{Engine: be.Engine}).CheckTablet(c.users.ctx, r); err != nil || version != 2 {
			c.problem("the check at version %d: %v", version, err)
		}
		slow.disarm()
		if err := <-sent; err != nil {
			c.problem("the load: %v", err)
		}
	})
}
