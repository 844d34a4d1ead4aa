package sim

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/peer"
	"dorisgo/test/effort"
)

// draftCase is what happens to a draft while its loads wait in line.
type draftCase struct {
	name string
	run  func(c *cluster, f *flight)
}

// draftModes are those whose loads become drafts.
func draftModes() []mode {
	if effort.Below(effort.Full) {
		return []mode{ungroup}
	}
	return []mode{ungroup, synced}
}

// unanswered are drafts whose commands or answers are lost.
var unanswered = []draftCase{
	{"the answer is lost", func(c *cluster, f *flight) {
		c.at(commitReply, (*op).lose).wait()
		again := c.whenever(event{kind: request, name: writeService}, func(*op) { f.problem("the rows of a committed draft are written again") })
		defer again.disarm()
		f.wantShared()
	}},
	{"the answer is lost with the leader", func(c *cluster, f *flight) {
		c.at(commitReply, func(o *op) { o.node.kill() })
		f.sent.Wait()
		for i, err := range f.errs { // the leader's own clients lose their connections
			if refused(err) || err != nil && f.loads[i].stream {
				f.problem("%s is %s", f.loads[i], describe(err))
			}
		}
		c.until(time.Minute, "a frontend leads", func() bool { return c.leader() != nil })
		f.wantVersions(1)
	}},
	{"the command is lost", func(c *cluster, f *flight) {
		c.at(commitRequest, func(o *op) { o.err = syscall.ECONNRESET })
		f.wantAnswers(0, "ok")
	}},
	{"the command comes after the begins", func(c *cluster, f *flight) {
		f.delay(commitRequest, 12*time.Second)
		f.wantAnswers(0, "ok")
	}},
	{"the command has expired", func(c *cluster, f *flight) {
		f.delay(commitRequest, time.Second)
		c.propose(&meta.Tick{DeltaMs: txn.DraftLifeMs + 1, Term: c.term()})
		f.sent.Wait()
		for i, err := range f.errs { // an INSERT outside groups must begin within that time too
			if l := f.loads[i]; refused(err) != (l.mode == ungroup && !l.stream) {
				f.problem("%s is %s", l, describe(err))
			}
		}
	}},
	{"the answer is lost, and the labels are cleaned", func(c *cluster, f *flight) {
		c.at(commitReply, (*op).lose).wait()
		c.cleanLabels()
		f.wantAnswers(0, "in doubt")
		f.wantVersions(1)
		for _, err := range f.errs { // a look-up would find the begin that came too late
			if strings.Contains(describe(err), "SHOW TRANSACTION") || strings.Contains(describe(err), "WITH LABEL") {
				f.problem("an error gives advice that doubles the rows: %v", err)
			}
		}
	}},
}

// crashes are drafts that lose a node.
var crashes = []draftCase{
	{"all nodes lose power after the answer", func(c *cluster, f *flight) {
		f.wantShared()
		for _, n := range c.nodes() {
			n.powerOff()
		}
		for _, cl := range append(f.clients, f.pilot) {
			cl.close()
		}
	}},
	ownerDies(event{kind: reply, name: writeService}, 0),
	ownerDies(commitReply, 1),
	ownerDies(event{kind: request, name: peer.PublishService}, 1),
	{"a replica is dead", func(c *cluster, f *flight) {
		c.otherBackend(f.owner).kill()
		f.wantShared()
	}},
	{"a replica is slow", func(c *cluster, f *flight) {
		c.before(1, event{kind: request, name: writeService}, func(o *op) { o.delay = 3 * time.Second })
		f.wantShared()
	}},
}

// ownerDies is a draft whose backend is killed at a step. The loads are stored all or none.
func ownerDies(at event, versions int) draftCase {
	return draftCase{fmt.Sprint("the owner dies when ", at), func(c *cluster, f *flight) {
		c.at(at, func(*op) { f.owner.kill() })
		f.wantAnswers(0, "in doubt")
		f.wantVersions(versions)
	}}
}

func (c *cluster) otherBackend(n *node) *node {
	return c.be[slices.IndexFunc(c.be, func(other *node) bool { return other != n })]
}

// The ledger wants each acknowledged row once and no refused row, and the last check wants the rows of failed drafts removed.
func TestDraftsMeetFaults(t *testing.T) {
	simulate(t, looping, func(c *cluster) {
		s := c.squad(4)
		for _, m := range draftModes() {
			for _, tc := range slices.Concat(unanswered, crashes) {
				f := s.launch(tc.name, load{mode: m})
				tc.run(c, f)
				c.heal()
				c.until(time.Minute, "all nodes are up", c.up)
				c.awaitRepair()
				for _, cl := range append(s.clients, s.pilot) {
					cl.close() // its frontend may have restarted
				}
			}
		}
	})
}

// Without a leader, a load whose commit surely was not sent gets a definite error, also behind one whose outcome is unknown.
func TestDraftsWithoutALeader(t *testing.T) {
	effort.Needs(t, effort.Broad)
	simulate(t, looping, func(c *cluster) {
		s, late := c.squad(3), c.squad(2)
		for _, m := range draftModes() {
			f := s.launch("no leader", load{mode: m})
			c.at(commitReply, func(*op) {
				for _, n := range c.fe {
					n.kill()
				}
			}).wait()
			for i, cl := range late.clients {
				cl.maxWait = time.Minute
				f.sent.Go(func() {
					time.Sleep(time.Duration(i) * 13 * time.Second) // the second one comes when drafts no longer pause
					if err := cl.send(&load{mode: m, stream: true, at: f.owner}); !refused(err) {
						f.problem("a later load is %s", describe(err))
					}
				})
			}
			f.wantAnswers(0, "in doubt")
			c.heal()
			c.until(time.Minute, "all nodes are up", c.up)
			time.Sleep(5 * time.Second)
			s.pilot.close()
		}
	})
}

// A draft gives way to whatever would have waited for a transaction, or would have made one wait.
func TestDraftsGiveWay(t *testing.T) {
	effort.Needs(t, effort.Broad)
	simulate(t, looping, func(c *cluster) {
		s := c.squad(4)
		for _, m := range draftModes() {
			changeTheTable(s, m)
			holdALease(s, m)
		}
		followAnAsyncGroup(s)
		bringAToken(s)
		moveAReplica(s)
	})
}

// changeTheTable runs a statement between the write of a draft and its Apply.
func changeTheTable(s *squad, m mode) {
	c, admin := s.c, s.c.client()
	create := func(name, second string) {
		admin.mustExec(fmt.Sprintf("CREATE TABLE d.%s (k BIGINT, n %s) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) %s)", name, second, c.tableProperties()))
	}
	for i, tc := range []struct {
		statement, second string
		// found is the table that must have the rows, or empty if the loads must be refused.
		found string
	}{
		{"TRUNCATE TABLE d.$t", "BIGINT", "$t"},
		{"ALTER TABLE d.$t ADD COLUMN more INT", "BIGINT", "$t"},
		{"ALTER TABLE d.$t MODIFY COLUMN n BIGINT", "INT", "$t"},
		{"ALTER TABLE d.$t RENAME $t_new", "BIGINT", "$t_new"},
		{"ALTER TABLE d.$t REPLACE WITH TABLE $t_other", "BIGINT", "$t_other"},
		{`ALTER TABLE d.$t REPLACE WITH TABLE $t_other PROPERTIES ("swap" = "false")`, "BIGINT", "$t"},
		{"DROP TABLE d.$t", "BIGINT", ""},
		{"DROP TABLE d.$t FORCE", "BIGINT", ""},
	} {
		name := fmt.Sprint(m, i)
		named := strings.NewReplacer("$t", name).Replace
		create(name, tc.second)
		if strings.Contains(tc.statement, "_other") {
			create(name+"_other", tc.second)
		}
		f := s.launch(named(tc.statement), load{mode: m, into: name})
		f.delay(commitRequest, time.Second)
		admin.mustExec(named(tc.statement))
		if tc.found == "" {
			f.wantAnswers(0, "refused")
		} else {
			f.sent.Wait()
			c.until(time.Minute, "the change is over", func() bool { table, _ := c.table(named(tc.found)); return table.Rewrite == nil })
			time.Sleep(time.Second / 10) // the last replica publishes
			rows := c.rows(named(tc.found), f.problem)
			for i, l := range f.loads {
				// An INSERT is planned again for the table that has the name now, and a Stream Load is not.
				dropped := l.stream && strings.Contains(tc.statement, "swap")
				n := len(slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r != l.values()[0] }))
				if dropped && (n != 0 || !refused(f.errs[i])) || !dropped && (n != 1 || f.errs[i] != nil) {
					f.problem("%s is %s, and is there %d times", l, describe(f.errs[i]), n)
				}
			}
		}
	}
}

// holdALease has a draft meet the lease of an UPDATE. It waits for a short one. Behind a long one, clients can find its loads.
func holdALease(s *squad, m mode) {
	c := s.c
	follower := c.fe[slices.IndexFunc(c.fe, func(n *node) bool { return n != c.leader() })]
	updater, admin := c.clientOf(follower), c.client()
	for _, lasts := range []time.Duration{time.Second / 2, 4 * time.Second} {
		f := s.launch(fmt.Sprint("a lease of ", lasts), load{mode: m, keys: []int64{1}})
		f.sent.Go(func() {
			if err := updater.exec("UPDATE d.latest SET load_id = load_id + 0 WHERE k = 1"); err != nil {
				f.problem("the UPDATE is %s", describe(err))
			}
		})
		f.delay(event{kind: request, node: follower, name: commitService}, lasts)
		if lasts < time.Second {
			f.wantShared()
			continue
		}
		time.Sleep(lasts - time.Second)
		var waiting []*txn.Txn
		c.view(func(st *meta.State) { waiting = slices.DeleteFunc(st.UndecidedTxns(), (*txn.Txn).IsLease) })
		if want := map[mode]int{ungroup: len(f.loads), synced: 1}[m]; len(waiting) != want {
			f.problem("%d transactions wait, want %d", len(waiting), want)
			f.sent.Wait()
			continue
		}
		if m == synced {
			f.wantBegun()
			continue
		}
		victim := waiting[slices.IndexFunc(waiting, func(t *txn.Txn) bool { return t.Source == txn.InsertStreaming })]
		admin.mustExec(fmt.Sprintf("CANCEL LOAD FROM d WHERE label = %q", victim.Label))
		f.wantVersions(len(f.loads) - 1)
		if failed := slices.DeleteFunc(f.errs, func(err error) bool { return err == nil }); len(failed) != 1 || !refused(failed[0]) {
			f.problem("one load was cancelled, and the errors are %v", failed)
		}
	}
}

// The ledger wants the members to win over the acknowledged async load.
func followAnAsyncGroup(s *squad) {
	c, admin := s.c, s.c.client()
	admin.mustExec(`ALTER TABLE d.latest SET ("group_commit_interval_ms" = "3000")`)
	defer admin.mustExec(`ALTER TABLE d.latest SET ("group_commit_interval_ms" = "auto")`)
	time.Sleep(time.Second)
	earlier := admin.mustSend(&load{mode: async, keys: []int64{2}})
	s.flood(load{mode: ungroup, keys: []int64{2}}, 1)
	if id, err := admin.read(2); id <= earlier.id {
		c.problem("after an async group the key is of load %d: %v", id, err)
	}
}

// A load with a token leaves an open draft alone, and its retry is a duplicate.
func bringAToken(s *squad) {
	f := s.launch("a token", load{mode: synced})
	l := &load{mode: synced, token: true, stream: true, at: f.owner}
	cl := s.c.client()
	cl.mustSend(l)
	f.wantAnswers(0, "ok")
	f.wantVersions(2)
	cl.mustSend(l)
}

// A move knows nothing of a draft. The draft's backend then leaves, under load.
func moveAReplica(s *squad) {
	c := s.c
	f := s.launch("a move", load{mode: ungroup})
	f.delay(commitRequest, 4*time.Second)
	before, _ := c.table("events")
	c.addBackend()
	c.until(time.Minute, "all nodes are up", c.up)
	c.decommission(f.owner)
	c.until(3*time.Second, "a replica moves", func() bool { now, _ := c.table("events"); return now.ModIndex != before.ModIndex })
	f.wantBegun()
	defer c.keepLoading(load{mode: ungroup}, load{mode: ungroup}, load{mode: synced})()
	c.until(2*time.Minute, "the backend is dropped", func() bool { return c.dropped(f.owner) })
}

// Each backend has the only replica of one tablet, and the writes between backends hang.
func TestASlowDraftHoldsUpNoOtherTablet(t *testing.T) {
	simulate(t, looping, func(c *cluster) {
		const keys, late = 12, 4 * time.Second
		c.keyTable("t", "DUPLICATE", 3, 1)
		c.insertKeys("t", 0, keys)
		slow := c.whenever(event{kind: request, name: writeService}, func(o *op) { o.delay = late })
		var sent sync.WaitGroup
		took := make([]time.Duration, keys)
		for k := range took {
			cl := c.client()
			sent.Go(func() {
				start := time.Now()
				if err := cl.exec(fmt.Sprintf("INSERT INTO d.t VALUES (%d, 1)", k)); err != nil {
					c.problem("key %d: %v", k, err)
				}
				took[k] = time.Since(start)
			})
			time.Sleep(200 * time.Millisecond)
		}
		sent.Wait()
		slow.disarm()
		first := slices.IndexFunc(took, func(d time.Duration) bool { return d >= late })
		if first < 0 || slices.Min(took[first:]) > 200*time.Millisecond {
			c.problem("the INSERTs took %v, and those for the tablet of the table's own backend should be quick", took)
		}
	})
}
