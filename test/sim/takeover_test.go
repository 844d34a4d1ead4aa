package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/peer"
	"dorisgo/test/effort"
)

// The origin loses power before and after each file operation and message of a group with two
// loads. While it is away, what it has acknowledged becomes visible, and UPDATE works.
func TestRowsOutliveTheirOriginAtEveryStep(t *testing.T) {
	effort.Needs(t, effort.Broad)
	type step struct {
		nth int
		event
	}
	steps := []step{
		{1, event{kind: walCreate}}, {1, event{kind: headerSync}}, {1, event{kind: request, name: beginService}},
		{1, event{kind: walWrite}}, {1, event{kind: walSync}}, {2, event{kind: walWrite}}, {2, event{kind: walSync}},
		{1, event{kind: request, name: writeService}}, {1, event{kind: request, name: commitService}},
		{1, event{kind: walRemove}},
	}
	for nth := 1; nth <= 4; nth++ {
		steps = append(steps, step{nth, event{kind: request, name: peer.WitnessService}})
	}
	s := defaults
	s.interval = "500"
	for _, table := range []string{"events", "latest"} {
		t.Run(table, func(t *testing.T) {
			simulate(t, s, func(c *cluster) {
				origin := c.be[0]
				for i, step := range effort.Sample(steps, 3) {
					// Each table has every step, one of them before it and the other after it.
					at, loads := c.before, []*load{to(origin), to(origin)}
					if (i%2 == 0) == (table == "events") {
						at = c.after
					}
					if table == "latest" {
						loads = []*load{to(origin, int64(i)), to(origin, int64(i))}
					}
					var died time.Time
					step.node = origin
					crash := at(step.nth, step.event, func(*op) { died = time.Now(); origin.powerOff() })
					cl := c.client()
					cl.maxWait = time.Second
					for _, l := range loads {
						_ = cl.send(l) // the ledger has the answer
					}
					crash.wait()
					c.awaitVisible(takeOverTime-time.Since(died), loads...)
					if table == "latest" {
						c.awaitUpdate(takeOverTime-time.Since(died), int64(i))
					}
					origin.start()
					c.awaitQuiet()
				}
			})
		})
	}
}

// awaitUpdate waits until an UPDATE of the table latest succeeds, which changes no value.
func (c *cluster) awaitUpdate(within time.Duration, key int64) {
	c.t.Helper()
	cl, end := c.client(), time.Now().Add(within)
	c.until(within, "an UPDATE succeeds", func() bool {
		return cl.exec(fmt.Sprint("UPDATE d.latest SET load_id = load_id + 0 WHERE k = ", key)) == nil
	})
	if late := time.Since(end); late > 0 {
		c.problem("the UPDATE succeeds %s too late", late)
	}
}

// One backend after the other is destroyed with rows in its WALs, the last one together with the
// leader's power. Statements that wait for groups go on before anybody has dropped it.
func TestRowsOutliveADestroyedBackend(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		admin := c.client()
		for i, origin := range c.be[:3] {
			loads := []*load{to(origin), to(origin), to(origin, 1, 2)}
			for _, l := range loads {
				c.open(l)
			}
			died := time.Now()
			origin.destroy()
			if i == 2 {
				c.leader().powerOff()
				c.until(time.Minute, "another frontend leads", func() bool { return c.leader() != nil })
				died = time.Now() // an election takes a second, but has no bound
			}
			c.awaitVisible(takeOverTime, loads...)
			c.awaitUpdate(takeOverTime-time.Since(died), 1)
			c.note("sim", "the rows of %s are visible and updated after %s", origin.name, time.Since(died))
			c.heal()
			c.until(time.Minute, "ALTER TABLE succeeds", func() bool {
				return admin.exec(`ALTER TABLE d.latest SET ("group_commit_data_bytes" = "1000000")`) == nil
			})
			c.truncate(loads[:2]...)
			c.replace(origin)
			c.awaitRepair()
		}
	})
}

// The origin only seems dead: it reaches its clients and its witness, and keeps sending frames.
// The witness takes none after it has begun to read, so it commits all that was acknowledged.
func TestAWitnessTakesNoFrameOnceItHasTakenOver(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		g := c.open(to(c.be[0]))
		c.cutFromFrontends(g.origin)
		slow := c.before(1, event{kind: request, node: g.witness, name: commitService}, func(o *op) { o.delay = time.Second })
		cl := c.client()
		cl.maxWait = 200 * time.Millisecond
		var loads []*load
		for end := time.Now().Add(takeOverTime + time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
			loads = append(loads, to(g.origin))
			_ = cl.send(loads[len(loads)-1]) // the ledger has the answer
		}
		slow.wait()
		g.await(time.Second, txn.Visible, g.witness)
		if first, last := loads[0], loads[len(loads)-1]; !first.acked || last.acked {
			c.problem("the first load is acknowledged: %t, the last one: %t", first.acked, last.acked)
		}
		c.awaitVisible(0, loads...)
	})
}

// The witness takes over and dies before its commit, and the origin takes the group back. It has
// heard of nothing meanwhile, so TRUNCATE must wait until the group takes no more loads.
func TestTruncateWaitsForAnOriginThatOnlySeemsDead(t *testing.T) {
	effort.Needs(t, effort.Broad)
	simulate(t, longGroups, func(c *cluster) {
		before := to(c.be[0])
		g := c.open(before)
		c.cutFromFrontends(g.origin)
		c.cut(g.witness, g.origin)
		c.before(1, event{kind: request, node: g.witness, name: writeService}, func(*op) { g.witness.powerOff() }).wait()
		g.await(0, txn.Prepare, g.witness)
		c.truncate(before)
		answer := c.sendLater(to(g.origin))
		time.Sleep(100 * time.Millisecond)
		c.mend()
		c.note("sim", "the load after TRUNCATE is %s", describe(<-answer))
	})
}

// The witness commits for an origin that is dropped by force. If neither has heard of the drop
// they still take loads, so TRUNCATE must wait.
func TestAWitnessCommitsForADroppedOrigin(t *testing.T) {
	effort.Needs(t, effort.Broad)
	simulate(t, longGroups, func(c *cluster) {
		first, second := to(c.be[0]), to(c.be[0])
		g := c.open(first)
		g.origin.leaving.Store(true)
		c.cutFromFrontends(g.origin)
		c.replace(g.origin)
		c.awaitVisible(takeOverTime, first)

		c.awaitRepairWithout(g.origin)
		second.at = c.be[1]
		g = c.open(second)
		g.origin.leaving.Store(true)
		c.cutFromFrontends(g.origin)
		c.cutFromFrontends(g.witness)
		c.replace(g.origin)
		c.truncate(first, second)
		cl := c.client()
		cl.maxWait = 3 * time.Second
		_ = cl.send(to(g.origin)) // the ledger has the answer
	})
}

// awaitRepairWithout lets a dropped backend hear of it, and end.
func (c *cluster) awaitRepairWithout(n *node) {
	c.t.Helper()
	c.mend()
	c.until(time.Minute, n.name+" ends", func() bool { return n.backend() == nil })
	c.awaitRepair()
}

// The witness commits one frame. The origin has a second one, whose client still waits.
func TestACommitByTheWitnessAcknowledgesNoLaterFrame(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		g := c.open(to(c.be[0]))
		c.isolate(g.origin)
		answer := c.sendLater(to(g.origin))
		g.await(takeOverTime, txn.Visible, g.witness)
		c.mend()
		if err := <-answer; err == nil || refused(err) {
			c.problem("the second load is %s, and should be in doubt", describe(err))
		}
	})
}

// As before, but the origin restarts and finds the second frame in the file of a committed group.
func TestARepeatIsStoredIfOnlyTheOriginHadItsFirstTry(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		g := c.open(to(c.be[0]))
		c.isolate(g.origin)
		c.after(1, event{kind: walSync, node: g.origin}, func(*op) { g.origin.kill() })
		cl, second := c.client(), to(g.origin)
		second.token = true
		if err := cl.send(second); err == nil || refused(err) {
			c.t.Fatalf("the first try is %s, and should be in doubt", describe(err))
		}
		g.await(takeOverTime, txn.Visible, g.witness)
		c.before(1, event{kind: walRemove, node: g.origin}, func(o *op) { o.delay = 3 * time.Second })
		c.heal()
		c.until(time.Minute, "the repeat is acknowledged", func() bool { return cl.send(second) == nil })
	})
}

// The witness aborts a group of which it has no frame. The origin's frame was never acknowledged,
// so its file goes without an alert.
func TestAnUnconfirmedFrameOfAnAbortedGroupIsNoLoss(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		origin, witness := c.pair()
		cut := c.before(1, event{kind: walWrite, node: origin}, func(*op) { c.isolate(origin) })
		answer := c.sendLater(to(origin))
		cut.wait()
		c.newest("events").await(takeOverTime, txn.Aborted, witness)
		c.mend()
		if err := <-answer; err == nil {
			c.awaitVisible(takeOverTime, c.ledger.loads...)
		}
		c.awaitQuiet()
		for line := range strings.Lines(c.history.String()) {
			if strings.Contains(line, "level=ERROR") && strings.Contains(line, origin.name+" ") {
				c.problem("the origin logs %s", line)
			}
		}
	})
}

// Both holders restart, in either order, or the witness alone. They commit once, and the witness
// leaves the group to an origin that is there.
func TestHoldersRestart(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		for _, order := range []string{"witness", "origin witness", "witness origin"} {
			for _, between := range []time.Duration{0, takeOverTime} {
				l := to(c.be[0])
				g := c.open(l)
				holders := map[string]*node{"origin": g.origin, "witness": g.witness}
				for _, name := range strings.Fields(order) {
					holders[name].powerOff()
				}
				for _, name := range strings.Fields(order) {
					holders[name].start()
					time.Sleep(between)
				}
				owner := g.origin
				if order == "witness origin" && between > 0 {
					owner = g.witness
				}
				g.await(15*time.Second, txn.Visible, owner)
				c.awaitVisible(0, l)
				c.awaitRepair()
				c.awaitQuiet()
			}
		}
	})
}

// An origin that sends heartbeats and reaches no backend cannot commit.
func TestAWitnessTakesOverFromAnOriginThatReachesNoBackend(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		g := c.open(to(c.be[0]))
		c.cut(g.origin, c.be[1:]...)
		g.await(grace, txn.Visible, g.witness)
	})
}

// No ping shows why this origin does not commit, so the witness leaves it half a minute.
func TestAWitnessTakesOverFromAnOriginThatSeemsSound(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		g := c.open(to(c.be[0]))
		c.whenever(event{kind: request, node: g.origin, name: commitService}, (*op).lose)
		time.Sleep(29 * time.Second)
		g.await(0, txn.Prepare, g.origin)
		g.await(15*time.Second, txn.Visible, g.witness)
	})
}

// Two groups of an ordered table have different witnesses, and the later one's is quicker.
func TestGroupsWithDifferentWitnessesKeepTheirOrder(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		origin := c.be[0]
		first := c.open(to(origin, 1))
		c.whenever(event{kind: request, node: origin, name: commitService}, (*op).lose)
		first.witness.kill()
		time.Sleep(100 * time.Millisecond)
		later := to(origin, 1)
		second := c.open(later)
		if second.witness == first.witness {
			c.t.Fatalf("both groups have the witness %s", first.witness.name)
		}
		origin.powerOff()
		c.whenever(event{kind: request, node: first.witness, name: commitService}, func(o *op) { o.delay = 2 * time.Second })
		first.witness.start()
		second.await(30*time.Second, txn.Visible, second.witness)
		first.await(0, txn.Visible, first.witness)
		if id, err := c.client().read(1); id != later.id {
			c.problem("key 1 is of load %d: %v", id, err)
		}
	})
}

// The origin dies with more groups of an ordered table than the witness replays at a time. Their
// copies close together, in any order, and all writers of the table wait for the last one.
func TestAWitnessCommitsManyGroupsInOrder(t *testing.T) {
	s := defaults
	s.interval = "50"
	simulate(t, s, func(c *cluster) {
		origin := c.be[0]
		c.whenever(event{kind: request, node: origin, name: commitService}, (*op).lose)
		for i := range 25 {
			c.open(to(origin, int64(i%3)))
			time.Sleep(70 * time.Millisecond)
		}
		died := time.Now()
		origin.kill()
		c.until(2*takeOverTime, "all groups are committed", func() bool { return c.newest("latest") == nil })
		c.note("sim", "they are committed after %s", time.Since(died))
	})
}

// A repeat of an acknowledged write does not overtake a later write, though the origin is dead.
func TestARepeatKeepsThePlaceOfItsFirstTry(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		cl, first := c.client(), to(c.be[0], 1)
		first.token = true
		c.open(first).origin.destroy()
		time.Sleep(2 * time.Second)
		later := &load{mode: ungroup, keys: []int64{1}, stream: true, at: c.be[1]}
		cl.mustSend(later)
		first.at, first.mode = c.be[2], synced
		cl.mustSend(first)
		if id, err := cl.read(1); id != later.id {
			c.problem("key 1 is of load %d: %v", id, err)
		}
		c.replace(c.be[0])
	})
}

// The witness hears of a new column only when the origin is dead.
func TestAWitnessCommitsAColumnThatItDidNotKnow(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		cl := c.client()
		cl.mustExec(`CREATE TABLE d.wide (k BIGINT NOT NULL, a BIGINT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1
			PROPERTIES ("replication_num" = "3", "store_row_column" = "true", "group_commit_mode" = "async_mode")`)
		cl.mustExec("INSERT INTO d.wide VALUES (1, 1)")
		g := c.newest("wide")
		c.awaitQuiet()
		c.cutFromFrontends(g.witness)
		admin, altered := c.client(), make(chan error, 1)
		go func() { altered <- admin.exec("ALTER TABLE d.wide ADD COLUMN b BIGINT") }() // its answer waits for the witness
		time.Sleep(500 * time.Millisecond)
		cl.mustExec("INSERT INTO d.wide VALUES (2, 2, 7)")
		if next := c.newest("wide"); next == nil || next.witness != g.witness {
			c.t.Fatalf("the second row's group is %+v", next)
		}
		g = c.newest("wide")
		g.origin.powerOff()
		time.Sleep(takeOverTime)
		if err := <-altered; err != nil {
			c.problem("ALTER TABLE: %v", err)
		}
		c.mend()
		g.await(time.Minute, txn.Visible, g.witness)
		if row, err := cl.query("SELECT b FROM d.wide WHERE k = 2"); row["b"] != "7" {
			c.problem("the row is %v: %v", row, err)
		}
	})
}

// A holder is away for longer than labels are kept. The group's record waits for it, so it
// removes its file and does not replay it.
func TestAHolderReturnsAfterItsLabelHasExpired(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		admin := c.client()
		admin.mustExec(fmt.Sprintf(`ADMIN SET FRONTEND CONFIG (%q = "1")`, meta.ConfigLabelKeepS))
		for _, witness := range []bool{false, true} {
			l := to(c.be[0])
			g := c.open(l)
			away := map[bool]*node{false: g.origin, true: g.witness}[witness]
			away.powerOff()
			c.awaitVisible(takeOverTime, l)
			time.Sleep(20 * time.Second)
			admin.mustExec("CLEAN LABEL FROM d")
			if t, _ := g.record(); t == nil {
				c.problem("the record is gone while %s has the file", away.name)
			}
			away.start()
			c.awaitQuiet()
			c.awaitRepair()
		}
	})
}
