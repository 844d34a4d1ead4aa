package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/meta"
)

// No build here serves below meta.MinLevel. So this one plays the earlier release, in a cluster that is held at
// that level, and a node is upgraded by giving it the next level as its floor.
const oldFloor, newFloor = meta.MinLevel, meta.MinLevel + 1

func simulateBelowFloor(t *testing.T, scenario func(*cluster)) {
	t.Helper()
	s := defaults
	s.oldLevel = oldFloor
	simulate(t, s, func(c *cluster) {
		c.propose(&meta.SetConfig{Key: meta.ConfigHoldLevel, Value: "true"})
		scenario(c)
	})
}

// restartWith kills nodes, and starts them with a build that has the floor.
func restartWith(floor uint32, nodes ...*node) {
	for _, n := range nodes {
		n.kill()
		n.minLevel.Store(floor)
	}
	for _, n := range nodes {
		n.start()
	}
}

// wantWaiting checks that some nodes serve nothing, and have said what to do.
func (c *cluster) wantWaiting(nodes ...*node) {
	c.t.Helper()
	log := strings.Split(c.history.String(), "\n")
	for _, n := range nodes {
		said := slices.ContainsFunc(log, func(line string) bool {
			who, what, _ := strings.Cut(line, "level=ERROR")
			return strings.Contains(who, n.name) && strings.Contains(what, "stop all nodes and upgrade them together")
		})
		if serves := n.frontend() != nil || n.backend() != nil; serves || !said {
			c.problem("%s serves: %t, and has named the way out: %t", n.name, serves, said)
		}
		if n.metaDir != nil && c.clientOf(n).exec("SHOW DATABASES") == nil {
			c.problem("%s answers a client", n.name)
		}
	}
}

// wantServing checks that a frontend leads at the level, and that each kind of load succeeds there.
func (c *cluster) wantServing(level uint32) {
	c.t.Helper()
	c.until(10*time.Second, "a frontend leads", func() bool { return c.leader() != nil })
	if got := c.leader().frontend().FeatureLevel(); got != level {
		c.t.Fatalf("the cluster is at level %d, want %d", got, level)
	}
	for _, m := range []mode{ungroup, synced, async} {
		c.clientOf(c.leader()).mustSend(&load{mode: m})
	}
}

func TestAPartlyUpgradedClusterStaysBelowTheFloor(t *testing.T) {
	for name, choose := range map[string]func(*cluster) []*node{
		"a follower":             func(c *cluster) []*node { return c.followers()[:1] },
		"the leader":             func(c *cluster) []*node { return []*node{c.leader()} },
		"two frontends of three": func(c *cluster) []*node { return []*node{c.leader(), c.followers()[0]} },
		"a backend":              func(c *cluster) []*node { return c.be[:1] },
	} {
		t.Run(name, func(t *testing.T) {
			simulateBelowFloor(t, func(c *cluster) {
				upgraded := choose(c)
				restartWith(newFloor, upgraded...)
				time.Sleep(20 * time.Second)
				c.wantWaiting(upgraded...)
				c.wantServing(oldFloor)
				if n := upgraded[0]; n.metaDir == nil && !c.dead(n) {
					c.problem("%s counts as alive", n.name)
				} else if n.metaDir != nil {
					if err := c.leader().frontend().Raft.HandOverTo(c.users.ctx, n.name); err != nil {
						c.problem("%s does not take the lead: %v", n.name, err)
					}
					time.Sleep(2 * time.Second)
					c.wantServing(oldFloor)
				}
				restartWith(oldFloor, upgraded...)
			})
		})
	}
}

// The upgraded frontends are a majority, but the rise would stop backends that run.
func TestRunningBackendsKeepTheClusterBelowTheFloor(t *testing.T) {
	simulateBelowFloor(t, func(c *cluster) {
		c.fe[2].kill()
		restartWith(newFloor, c.fe[:2]...)
		time.Sleep(20 * time.Second)
		c.wantWaiting(c.fe[:2]...)
		c.fe[2].start()
		time.Sleep(10 * time.Second)
		c.wantServing(oldFloor)
		restartWith(oldFloor, c.fe[:2]...)
	})
}

// Neither the absent nodes nor hold_feature_level keep the level down, and a backend that was upgraded early needs no restart.
func TestAClusterThatIsUpgradedTogetherHasEveryRow(t *testing.T) {
	simulateBelowFloor(t, func(c *cluster) {
		restartWith(newFloor, c.be[0])
		time.Sleep(10 * time.Second)
		var loads []*load
		for _, m := range []mode{ungroup, synced, async} {
			loads = append(loads, c.client().mustSend(&load{mode: m}))
		}
		for _, absent := range []*node{c.fe[2], c.be[2]} {
			absent.kill()
			absent.minLevel.Store(newFloor)
		}
		restartWith(newFloor, c.fe[0], c.fe[1], c.be[1])
		c.until(time.Minute, "all acknowledged rows are visible", func() bool {
			return !slices.ContainsFunc(loads, func(l *load) bool { return !c.visible(l) })
		})
		time.Sleep(10 * time.Second)
		c.wantServing(newFloor)
	})
}
