package sim

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// Whatever happens to the witness, the group commits from memory at once and no load fails. The
// next group has another witness.
func TestAFailedWitnessFailsNoLoad(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		atSync := func(action func(*op)) func(*node) {
			return func(n *node) { c.before(1, event{kind: walSync, node: n}, action) }
		}
		for _, fail := range []func(*node){
			(*node).kill, (*node).powerOff, (*node).stop, c.isolate,
			atSync(func(o *op) { o.delay = 5 * time.Second }), atSync(func(o *op) { o.err = syscall.ENOSPC }),
		} {
			cl, loads := c.client(), []*load{to(c.be[0]), to(c.be[0]), to(c.be[0])}
			g := c.open(loads[0])
			fail(g.witness)
			cl.mustSend(loads[1])
			g.await(3*time.Second, txn.Visible, g.origin)
			if next := c.open(loads[2]); next.witness == g.witness {
				c.problem("the next group has the witness %s again", g.witness.name)
			}
			c.heal()
			c.awaitQuiet()
			c.awaitVisible(0, loads...)
		}
	})
}

// No group goes on with one copy.
func TestWithoutAWitnessAsyncLoadsRunAsSync(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		for _, n := range c.be[1:] {
			c.whenever(event{kind: walCreate, node: n}, func(o *op) { o.err = syscall.ENOSPC })
		}
		for _, l := range []*load{to(c.be[0]), to(c.be[0], 1)} {
			c.awaitVisible(0, c.client().mustSend(l))
		}
		c.heal()
		time.Sleep(11 * time.Second) // for which a witness that failed is avoided
		c.open(to(c.be[0]))
	})
}

// One holder comes back with a bad copy, and asks before the other one. Nothing is lost.
func TestABadCopyYieldsToTheSoundOne(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		var firstFrameEnd int
		for _, harm := range []func([]byte) []byte{
			removed,
			func([]byte) []byte { return []byte{} },
			func(b []byte) []byte { return b[:len(unpadded(b))-2] },
			func(b []byte) []byte { b[firstFrameEnd-2] ^= 1; return b },
		} {
			for _, atOrigin := range []bool{true, false} {
				loads := []*load{to(c.be[0]), to(c.be[0]), to(c.be[0])}
				g := c.open(loads[0])
				firstFrameEnd = len(unpadded(g.read(g.origin)))
				c.open(loads[1])
				c.open(loads[2])
				bad, sound := g.origin, g.witness
				if !atOrigin {
					bad, sound = sound, bad
				}
				bad.powerOff()
				sound.powerOff()
				g.spoil(bad, harm)
				bad.start()
				time.Sleep(2 * time.Second)
				sound.start()
				g.await(takeOverTime, txn.Visible, sound)
				c.awaitVisible(0, loads...)
				c.awaitQuiet()
			}
		}
	})
}

// An origin comes back with a damaged last frame, or with an earlier state of its file. It gets the
// rest from the witness, and leaves the group to one that it cannot ask. If that is dead, it commits
// what it has, and counts nothing as lost.
func TestAnOriginComparesWithItsWitness(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		var earlier []byte
		damaged := func(b []byte) []byte { b[len(unpadded(b))-2] ^= 1; return b }
		putBack := func([]byte) []byte { return earlier }
		for _, tc := range []struct {
			frames int
			harm   func([]byte) []byte
			apart  bool
		}{{1, damaged, false}, {3, putBack, false}, {3, putBack, true}} {
			g := c.open(to(c.be[0]))
			earlier = g.read(g.origin)
			for range tc.frames - 1 {
				c.open(to(c.be[0]))
			}
			g.origin.powerOff()
			g.spoil(g.origin, tc.harm)
			committer := g.origin
			if tc.apart {
				c.cut(g.origin, g.witness)
				committer = g.witness
			}
			g.origin.start()
			g.await(2*takeOverTime, txn.Visible, committer)
			c.mend()
			c.awaitQuiet()
		}
		g := c.open(to(c.be[0]))
		g.origin.powerOff()
		g.witness.powerOff()
		g.spoil(g.origin, func(b []byte) []byte { copy(b[len(unpadded(b))+64:], "a part of a frame"); return b })
		g.origin.start()
		g.await(takeOverTime, txn.Visible, g.origin)
	})
}

// Both holders restart, and cannot reach each other at first. It is the witness's file that is short.
func TestAWitnessComparesWithItsOrigin(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		g := c.open(to(c.be[0]))
		earlier := g.read(g.witness)
		c.open(to(c.be[0]))
		g.origin.powerOff()
		g.witness.powerOff()
		g.spoil(g.witness, func([]byte) []byte { return earlier })
		c.cut(g.witness, g.origin)
		g.origin.start()
		g.witness.start()
		time.Sleep(meta.HolderPatience / 2)
	})
}

// With one copy gone and the other's holder away the group waits, and says for whom. With both
// gone it is LOST.
func TestAGroupIsLostOnlyWithoutASoundCopy(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		admin := c.client()
		for _, lost := range []bool{false, true} {
			l := to(c.be[0])
			g := c.open(l)
			g.origin.powerOff()
			g.witness.powerOff()
			g.spoil(g.origin, removed)
			g.origin.start()
			time.Sleep(40 * time.Second)
			row, err := admin.query("SHOW LOAD FROM d WHERE Label = '" + g.label + "'")
			if t, _ := g.record(); t.Status() != "PREPARE" || !strings.Contains(row["JobDetails"], g.witness.ip.String()) {
				c.problem("the group is %s, and SHOW LOAD says %v: %v", t.Status(), row, err)
			}
			if l.lost = lost; lost {
				g.spoil(g.witness, removed)
			}
			g.witness.start()
			want := map[bool]string{false: "VISIBLE", true: "LOST"}[lost]
			c.until(takeOverTime, "the group is "+want, func() bool { t, _ := g.record(); return t.Status() == want })
			if lost {
				admin.mustExec("CLEAN LABEL " + g.label + " FROM d")
			}
			c.awaitQuiet()
		}
	})
}

// The begin is late, and the witness gives up its empty file meanwhile or restarts without it.
// The group must not take loads, since nobody would have their second copy.
func TestALateBeginFailsIfTheWitnessLacksItsFile(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		for _, fault := range []func(g *group){
			func(g *group) { c.reset(g.witness) },
			func(g *group) {
				g.witness.powerOff()
				g.spoil(g.witness, removed)
				g.witness.start()
			},
		} {
			origin, witness := c.pair()
			created := c.after(1, event{kind: headerSync, node: witness}, func(*op) {})
			late := c.before(1, event{kind: request, node: origin, name: beginService}, func(o *op) { o.delay = 3 * time.Second })
			l := to(origin)
			answer := c.sendLater(l)
			late.wait()
			g := &group{c, labelOf(created.wait().name), origin, witness}
			fault(g)
			if err := <-answer; err != nil {
				c.problem("the load is %s", describe(err))
			}
			if t, _ := g.record(); t != nil && t.State != txn.Aborted {
				c.problem("the group is %s", t.State)
			}
			origin.powerOff()
			c.awaitVisible(takeOverTime, l)
			c.heal()
			c.awaitQuiet()
			c.awaitRepair()
		}
	})
}

// labelOf is the label in the name of a WAL file.
func labelOf(file string) string { return file[strings.Index(file, "group_commit_"):] }

// The origin has not heard that its group began. When it asks again, the witness has taken the
// group over and not yet aborted it.
func TestABeginIsRefusedAfterATakeOver(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		origin, witness := c.pair()
		lost := c.before(1, event{kind: reply, peer: origin, name: beginService}, func(o *op) { o.lose(); c.cutFromFrontends(origin) })
		answer := c.sendLater(to(origin))
		lost.wait()
		g := c.newest("events")
		slow := c.whenever(event{kind: request, node: witness, name: frontendService}, func(o *op) {
			if _, owner := g.record(); owner == witness {
				o.lose()
			}
		})
		g.await(takeOverTime, txn.Prepare, witness)
		c.mend()
		c.note("sim", "the load is %s", describe(<-answer))
		slow.disarm()
		c.awaitQuiet()
		if t, _ := g.record(); t != nil && t.State != txn.Aborted {
			c.problem("the group is %s", t.State)
		}
	})
}

// A witness that is decommissioned stays until its copies are gone.
func TestAWitnessLeavesAfterItsCopies(t *testing.T) {
	simulate(t, longGroups, func(c *cluster) {
		l := to(c.be[0])
		g := c.open(l)
		c.addBackend()
		c.until(time.Minute, "all nodes are up", c.up)
		g.witness.leaving.Store(true)
		c.client().mustExec(`ALTER SYSTEM DECOMMISSION BACKEND "` + g.witness.addr(heartbeatPort) + `"`)
		c.until(time.Minute, "the witness is dropped", func() bool { return c.dropped(g.witness) })
		c.awaitVisible(0, l)
		c.view(func(st *meta.State) {
			if slices.ContainsFunc(st.Backends(), func(b *meta.Backend) bool { return st.GroupCount(b.ID) > 0 }) {
				c.problem("a group still has a WAL")
			}
		})
	})
}
