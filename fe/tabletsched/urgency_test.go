package tabletsched

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
)

// oneAtATime repairs with one slot, and returns the names of the tables in the order of their clones.
func (c *cluster) oneAtATime(in *Input) string {
	in.Limits.SlotsPerBackend, in.Limits.HoleDelayMs, in.Limits.RepairDelayMs, in.Limits.DisableBalance = 1, 0, 0, true
	var names []string
	for plan := c.step(in); plan.steps() > 0; plan = c.step(in) {
		for _, clone := range plan.Clones {
			names = append(names, c.tableByID(clone.Table).Name)
		}
	}
	return strings.Join(names, " ")
}

// lose makes the replicas of a table on a backend lack everything.
func (c *cluster) lose(table *meta.Table, backend int64) {
	for _, tablet := range table.Partitions[0].Tablets {
		c.do(&meta.ReportReplica{Event: meta.ReplicaMissing, TabletID: tablet.ID, BackendID: backend, BootEpoch: 1, Version: 2})
	}
}

func TestUrgentRepairsComeFirst(t *testing.T) {
	c := newCluster(t, 4)
	be := c.backends()
	in := input()
	in.Writers, in.Asked = map[int64]bool{}, map[int64]bool{}
	for _, name := range []string{"idle", "written", "endangered", "refusing", "asked"} {
		on := be[:3]
		if name == "endangered" || name == "refusing" {
			on = []int64{be[0], be[1], be[3]}
		}
		table := c.table(name, on)
		c.commit(table.ID)
		c.lose(table, be[0])
		in.Writers[table.ID], in.Asked[table.Partitions[0].ID] = name == "written" || name == "refusing", name == "asked"
	}
	c.setAlive(be[3], false)
	in.Limits.SlotsPerBackend, in.Limits.HoleDelayMs = 1, 0
	var got []string
	for range 5 { // the dead backend's replicas are not replaced yet
		for _, clone := range c.step(in).Clones {
			got = append(got, c.tableByID(clone.Table).Name)
		}
	}
	if want := []string{"asked", "refusing", "endangered", "written", "idle"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// The table with writers needs a new replica on a backend for which many clones are queued.
func TestAnUrgentTabletGetsItsNewReplicaFirst(t *testing.T) {
	c := newCluster(t, 4)
	be := c.backends()
	idle, written := c.table("idle", be[:3], be[:3], be[:3]), c.table("written", be[1:])
	c.commit(idle.ID)
	c.commit(written.ID)
	c.lose(idle, be[0])
	c.setAlive(be[3], false)
	in := input()
	in.Writers = map[int64]bool{written.ID: true}
	if got, want := c.oneAtATime(in), "idle written idle idle"; got != want { // the first one starts while the replica is added
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTablesTakeTurns(t *testing.T) {
	for name, harm := range map[string]func(c *cluster, table *meta.Table, backend int64){
		"clones":       (*cluster).lose,
		"new replicas": func(c *cluster, _ *meta.Table, backend int64) { c.setAlive(backend, false) },
	} {
		c := newCluster(t, 4)
		on := c.backends()[:3]
		tables := []*meta.Table{c.table("a", on, on, on), c.table("b", on, on), c.table("c", on, on)}
		for _, table := range tables {
			c.commit(table.ID)
		}
		for _, table := range tables {
			harm(c, table, on[0])
		}
		if got, want := c.oneAtATime(input()), "a b c a b c a"; got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestRequestsAndWritersAreForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(Config{})
		s.NoteWriter(1)
		s.RepairFirst([]*meta.Partition{{ID: 2}, {ID: 3}}, true)
		s.RepairFirst([]*meta.Partition{{ID: 3}}, false)
		for _, step := range []struct {
			after time.Duration
			want  string
		}{{0, "map[1:true] map[2:true]"}, {writersLast, "map[] map[2:true]"}, {askedLasts, "map[] map[]"}} {
			time.Sleep(step.after)
			if got := fmt.Sprint(recent(s.writers, writersLast), recent(s.asked, askedLasts)); got != step.want {
				t.Errorf("after %s: got %s, want %s", step.after, got, step.want)
			}
		}
	})
}
