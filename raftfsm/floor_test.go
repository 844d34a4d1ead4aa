package raftfsm

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// builtFor stands in for a build that founds its clusters at a level, and serves there.
func builtFor(level uint32) func(*Config) {
	return func(c *Config) { c.MinLevel, c.FeatureLevel = level, level }
}

func TestALeaderBelowTheFloorOnlyRaisesTheLevel(t *testing.T) {
	for level := uint32(1); level <= meta.MinLevel; level++ {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := newGroup(t, 1, builtFor(level))
				defer g.close(t)
				propose(t, g.nodes[0], &meta.SetConfig{Key: meta.ConfigHoldLevel, Value: "true"})
				before := snapshotOf(t, g.nodes[0])
				mustClose(t, g.nodes[0])

				builtFor(meta.MinLevel)(&g.cfgs[0])
				g.start(t, 0)
				n := g.nodes[0]
				time.Sleep(time.Minute)
				_, ready := n.Ready()
				if below := level < meta.MinLevel; n.LeadsBelowFloor() != below || ready == below {
					t.Fatalf("it leads below the floor: %t, and is ready: %t", n.LeadsBelowFloor(), ready)
				}
				if ready {
					if err := n.RaiseToFloor(t.Context()); err == nil || snapshotOf(t, n) != before {
						t.Errorf("a command that the previous release cannot read was proposed without need: %v", err)
					}
					return
				}
				_, proposed := n.Propose(t.Context(), &meta.CreateDatabase{Name: "early"})
				_, read := n.ReadIndex(t.Context(), false)
				if !doriserr.Is(proposed, doriserr.NotLeader) || !doriserr.Is(read, doriserr.NotLeader) || snapshotOf(t, n) != before {
					t.Errorf("below the floor, a command gets %v and a read %v", proposed, read)
				}
				must(t, n.RaiseToFloor(t.Context()))
				leads(t, n)
				propose(t, n, &meta.CreateDatabase{Name: "late"})
			})
		})
	}
}

func TestADirectoryRemembersItsMigrationForOneEpoch(t *testing.T) {
	dir := t.TempDir()
	for i, step := range []struct {
		change func(*Node) error
		want   bool
	}{
		{func(*Node) error { return nil }, false},
		{func(n *Node) error { return n.SetMigrated(true) }, true},
		{func(n *Node) error { return n.SetMigrated(false) }, false},
		{func(n *Node) error {
			other := n.who().MetaEpoch + 1
			return n.dir.change(func(id *identity) error {
				id.MigratedEpoch = other
				return nil
			})
		}, false},
	} {
		n := mustOpen(t, dir, nil)
		leads(t, n)
		must(t, step.change(n))
		mustClose(t, n)
		n = mustOpen(t, dir, nil)
		leads(t, n)
		if got := n.Migrated(); got != step.want {
			t.Errorf("after step %d and a restart: %t", i, got)
		}
		mustClose(t, n)
	}
}
