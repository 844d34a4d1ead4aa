package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/test/effort"
)

// probedFS is as slow as a frontend's raft log.
func (l *incarnation) probedFS() vfs.FS {
	return errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileWriteAt {
			l.awaitDisk(event{kind: storeSync, node: l.node, name: op.Path})
		}
		return nil
	}))
}

func (c *cluster) breakLinks(how string, sick *node, others ...*node) {
	linkFaults[slices.IndexFunc(linkFaults, func(f linkFault) bool { return f.name == how })].between(c, sick, others)
}

func (c *cluster) stallLinks(by time.Duration, sick *node, others ...*node) {
	for _, other := range others {
		c.stall(by, sick, other)
		c.stall(by, other, sick)
	}
}

// In each case, the first frontend of fe leads when the fault begins.
var sickFrontends = []struct {
	name  string
	begin func(c *cluster, fe []*node)
	// stays says that the leader does; unready and status are about the first frontend, or else the second.
	stays, unready bool
	status         string
}{
	{"leader-without-backends", func(c *cluster, fe []*node) { c.breakLinks("silent", fe[0], c.be...) }, false, true, "cannot reach backend"},
	{"follower-cannot-dial", func(c *cluster, fe []*node) { c.breakLinks("refused-out", fe[1], fe...) }, true, true, "cannot reach frontend"},
	{"leader-lacks-a-backend", func(c *cluster, fe []*node) { c.breakLinks("refused", fe[0], c.be[0]) }, false, false, "cannot reach backend"},
	{"backends-cannot-dial", func(c *cluster, fe []*node) { c.breakLinks("refused-in", fe[0], c.be...) }, false, false, "cannot be reached by backend"},
	{"leader-lacks-a-follower", func(c *cluster, fe []*node) { c.breakLinks("silent", fe[0], fe[1]) }, false, false, "cannot reach frontend"},
	{"slow-leader", func(c *cluster, fe []*node) { c.slowDisk(fe[0], slowness) }, false, false, "has a slow disk"},
	{"distant-leader", func(c *cluster, fe []*node) { c.stallLinks(slowness/2, fe[0], fe[1:]...) }, false, false, "has slow links"},
	{"very-slow-follower", func(c *cluster, fe []*node) { c.slowDisk(fe[1], 2*time.Second) }, true, true, "has a slow disk"},
	{"very-distant-backends", func(c *cluster, fe []*node) { c.stallLinks(time.Second, fe[0], c.be...) }, false, true, ""},
	{"leader-dials-only-raft", func(c *cluster, fe []*node) {
		for _, other := range c.others(fe[0]) {
			c.net.change(fe[0], other, func(l *link) { l.allows = raftPort })
			c.refuse(fe[0], other)
		}
	}, false, true, "cannot reach"},
	{"follower-far-from-a-backend", func(c *cluster, fe []*node) { c.stallLinks(slowness, fe[1], c.be[0]) }, true, false, "has a slow link to backend"},
	{"followers-far-apart", func(c *cluster, fe []*node) { c.stallLinks(slowness, fe[1], fe[2]) }, true, false, ""},
	{"each-lacks-a-backend", func(c *cluster, fe []*node) {
		for i, n := range fe {
			c.breakLinks("refused-out", n, c.be[i])
		}
	}, true, false, "cannot reach backend"},
}

func TestSickFrontends(t *testing.T) {
	for _, s := range effort.Sample(sickFrontends, 9) {
		t.Run(s.name, func(t *testing.T) {
			simulateLasting(t, lasting, func(c *cluster) {
				time.Sleep(grace) // until the usual delays are known
				at, term := slices.Index(c.fe, c.leader()), c.term()
				fe := slices.Concat(c.fe[at:], c.fe[:at])
				s.begin(c, fe)
				for range grace / time.Second {
					time.Sleep(time.Second)
					if slices.ContainsFunc(c.be, c.dead) {
						c.problem("a sound backend counts as dead")
					}
				}
				sick := fe[1]
				if !s.stays {
					sick = fe[0]
					term++
				}
				c.wantUnready(sick, s.unready)
				c.wantStatus(strings.TrimSpace("frontend " + sick.addr(feRPCPort) + " " + s.status))
				c.progress.round()
				c.progress.report()
				time.Sleep(roundsApart)
				if c.term() != term {
					c.problem("the term is %d, want %d", c.term(), term)
				}
				c.heal()
				time.Sleep(grace)
				c.wantUnready(sick, false)
			})
		})
	}
}

// wantUnready wants all other frontends to be ready.
func (c *cluster) wantUnready(sick *node, unready bool) {
	for _, n := range c.fe {
		if want := n != sick || !unready; c.isReady(n) != want {
			c.problem("%s is ready: %v, want %v", n.name, !want, want)
		}
	}
}

// wantStatus looks at the first problem and the first notice.
func (c *cluster) wantStatus(text string) {
	cl := c.clientOf(c.leader())
	problem, _ := cl.query("SHOW PROC '/cluster_health/problems'")
	notice, _ := cl.query("SHOW PROC '/cluster_health/notices'")
	if got := problem["Problem"] + notice["Notice"]; !strings.Contains(got, text) {
		c.problem("the status is %q, want %q", got, text)
	}
}

func TestFrontendsStayWhenAllBackendsAreDown(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		time.Sleep(grace)
		term := c.term()
		for _, n := range c.be {
			n.powerOff()
		}
		for range 2 * grace / time.Second {
			time.Sleep(time.Second)
			c.wantUnready(nil, false)
		}
		if c.term() != term || !c.dead(c.be[0]) {
			c.problem("the term went from %d to %d, and a backend counts as dead: %v", term, c.term(), c.dead(c.be[0]))
		}
	})
}

func TestASickFrontendGivesWayAgain(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		sick := c.leader()
		c.breakLinks("refused", sick, c.be...)
		time.Sleep(grace)
		for range 3 {
			if err := c.leader().frontend().Raft.HandOverTo(c.users.ctx, sick.name); err != nil {
				c.t.Fatal(err)
			}
			time.Sleep(2 * time.Second)
			if c.leader() == sick || slices.ContainsFunc(c.be, c.dead) {
				c.t.Fatal("the sick frontend still leads, or has declared a backend dead")
			}
		}
	})
}

// Without a leader no frontend is ready, but a lease holds up nobody, so a transaction waits for the election.
func TestACommitWaitsForALeader(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		cl := c.clientOf(c.fe[0])
		for _, table := range []string{"a", "b"} {
			cl.mustExec("CREATE TABLE d." + table + " (k INT) DISTRIBUTED BY HASH(k) BUCKETS 1")
		}
		for _, statement := range []string{"BEGIN", "INSERT INTO d.a VALUES (1)", "INSERT INTO d.b VALUES (1)"} {
			cl.mustExec(statement)
		}
		c.fe[1].kill()
		c.fe[2].kill()
		time.Sleep(8 * time.Second)
		time.AfterFunc(3*time.Second, c.heal)
		cl.mustExec("COMMIT")
	})
}
