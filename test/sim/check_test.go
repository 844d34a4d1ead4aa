package sim

import (
	"bytes"
	"path"
	"slices"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// calm is how long a cluster has to recover from all faults.
const calm = time.Minute

// reported is how many of the ledger's findings are shown.
const reported = 20

// reporter takes what a check finds.
type reporter func(format string, args ...any)

// check is the end of every run.
func (c *cluster) check() {
	c.heal()
	const step = 5 * time.Second
	for range calm / step {
		time.Sleep(step)
		if c.endsEarly() && c.recovered() {
			return
		}
	}
	c.note("sim", "a calm minute has passed")
	c.until(0, "all nodes are up", c.up)
	c.checkLeftovers(c.problem)
	c.checkSpread(c.problem)
	c.checkMetadata()
	c.checkRows(c.problem)
	if !c.t.Failed() {
		c.checkService()
	}
}

// recovered reports whether all nodes are up, nothing is left over, the tablets are spread, and all rows are right.
func (c *cluster) recovered() bool {
	ok := c.up()
	for _, check := range []func(reporter){c.checkLeftovers, c.checkSpread, c.checkRows} {
		if ok {
			check(func(string, ...any) { ok = false })
		}
	}
	return ok
}

func (c *cluster) checkRows(report reporter) {
	tables := map[string][]row{}
	for _, name := range tableNames {
		tables[name] = c.rows(name, report)
	}
	if c.topic != nil {
		c.topic.check(report)
	}
	if c.progress != nil {
		c.progress.audit(report)
	}
	for _, d := range c.drawn {
		d.audit(report)
	}
	wrong := c.ledger.check(tables)
	for _, w := range wrong[:min(len(wrong), reported)] {
		report("%s", w)
	}
}

func (c *cluster) checkLeftovers(report reporter) {
	c.view(func(st *meta.State) {
		for _, b := range st.Backends() {
			for _, g := range st.Groups(b.ID) {
				report("the record of group %s is left: transaction %d, %s", g.Label, g.ID, g.State)
			}
		}
		for _, t := range slices.Concat(st.UndecidedTxns(), st.CommittedTxns()) {
			report("transaction %d is still %s: label %s, owner %+v", t.ID, t.State, t.Label, t.Owner)
		}
		if n := st.LostCount(); n > 0 && !slices.ContainsFunc(c.ledger.loads, func(l *load) bool { return l.lost }) {
			report("%d groups are LOST", n)
		}
	})
	dropsTables := slices.Contains(slices.Concat(c.features...), "erasure of metrics")
	for _, n := range c.be {
		b := n.backend()
		if b == nil {
			continue
		}
		for _, name := range filesIn(n.present().disk, walDir) {
			// A file with a torn tail is kept for a few days after its replay. So is one whose table was dropped with FORCE.
			quarantined := path.Ext(name) == ".torn" || path.Ext(name) == ".erased" && dropsTables
			if path.Dir(name) != walDir && !quarantined {
				report("%s still has %s", n.name, name)
			}
		}
		// A late write is removed at the second sweep that sees it, up to a minute after it came.
		awaitSweeps := func() {
			for end := time.Now().Add(time.Minute); len(b.Engine.PendingTxns()) > 0 && time.Now().Before(end); {
				time.Sleep(time.Second)
			}
		}
		awaitSweeps()
		// A failed draft stays until it has expired. The tick spares the simulation that time.
		if slices.ContainsFunc(b.Engine.PendingTxns(), txn.IsDraftID) {
			c.propose(&meta.Tick{DeltaMs: txn.DraftLifeMs + 1, Term: c.term()})
			awaitSweeps()
		}
		if ids := b.Engine.PendingTxns(); len(ids) > 0 {
			report("%s still has pending rowsets of the transactions %v", n.name, ids)
		}
	}
}

// checkMetadata has the frontends hash their state at one entry of the log.
func (c *cluster) checkMetadata() {
	res, err := c.leader().frontend().Raft.Propose(c.users.ctx, &meta.CompareState{})
	if err != nil {
		c.t.Fatalf("cannot compare the metadata: %v", err)
	}
	sums := map[string][]byte{}
	c.until(10*time.Second, "all frontends have hashed the same state", func() bool {
		first, _ := c.leader().frontend().Raft.StateHash()
		for _, n := range c.fe {
			var index uint64
			if f := n.frontend(); f != nil {
				if index, sums[n.name] = f.Raft.StateHash(); index != first {
					return false
				}
			}
		}
		return first >= res.Index
	})
	for name, sum := range sums {
		if !bytes.Equal(sum, sums[c.leader().name]) {
			c.problem("the metadata of %s are not the leader's", name)
		}
	}
}

// table is a table with its visible version, nil if no frontend leads.
func (c *cluster) table(name string) (table *meta.Table, visible int64) {
	c.view(func(st *meta.State) {
		table = st.TableByName(st.DatabaseByName("d").ID, name)
		version, _ := st.PartitionVersion(table.Partitions[0].ID)
		visible = version.Visible
	})
	return table, visible
}

// visible reports whether a backend that runs has a load at the visible version.
func (c *cluster) visible(l *load) bool {
	table, version := c.table(l.table())
	if table == nil {
		return false
	}
	for _, tablet := range table.Partitions[0].Tablets {
		for _, r := range tablet.Replicas {
			if rows, _ := c.replica(r.BackendID, table, tablet.ID, version); slices.Contains(rows, l.values()[len(l.keys)]) {
				return true
			}
		}
	}
	return false
}

// checkService sends each kind of request, and some through each frontend.
func (c *cluster) checkService() {
	for _, m := range []mode{ungroup, synced, async} {
		cl := c.client()
		if err := cl.increment(0); err != nil {
			c.problem("an UPDATE fails after the calm minute: %v", err)
		}
		cl.mustSend(&load{mode: m, keys: []int64{0}})
		cl.mustSend(&load{mode: m, stream: true})
		if _, err := cl.read(0); err != nil {
			c.problem("a read fails after the calm minute: %v", err)
		}
	}
	for _, d := range c.drawn {
		d.checkService()
	}
}
