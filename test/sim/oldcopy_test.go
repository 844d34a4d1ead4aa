package sim

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/meta"
)

// snapshot copies the disks of running backends. rollBack restarts them on these copies.
func (c *cluster) snapshot(backends ...*node) (rollBack func()) {
	time.Sleep(3 * time.Second) // what was published is durable by then
	copies := map[*node]*vfs.MemFS{}
	for _, n := range backends {
		var err error
		copies[n], err = n.present().disk.afterKill()
		if err != nil {
			c.t.Fatal(err)
		}
	}
	return func() {
		for _, n := range backends {
			n.kill()
			n.files = copies[n]
		}
		for _, n := range backends {
			n.start()
		}
		c.until(time.Minute, "all nodes are up", c.up)
	}
}

// keyTable makes a table, and insertKeys adds the keys of a range to it, each in a version of its own.
func (c *cluster) keyTable(name, model string, buckets, replicas int) {
	c.client().mustExec(fmt.Sprintf(`CREATE TABLE d.%s (k BIGINT NOT NULL, n BIGINT) %s KEY(k) DISTRIBUTED BY HASH(k) BUCKETS %d PROPERTIES ("replication_num" = "%d")`,
		name, model, buckets, replicas))
}

func (c *cluster) insertKeys(name string, from, to int) {
	cl := c.client()
	for k := from; k < to; k++ {
		cl.mustExec(fmt.Sprintf("INSERT INTO d.%s VALUES (%d, 0)", name, k))
	}
}

// awaitRows waits until the metadata counts all replicas as complete, and they have so many rows.
func (c *cluster) awaitRows(name string, want int) {
	c.t.Helper()
	c.until(time.Minute, fmt.Sprintf("all replicas of %s have %d rows", name, want), func() bool {
		ok := true
		c.view(func(st *meta.State) { ok = !st.AnyMissing() })
		return ok && len(c.rows(name, func(string, ...any) { ok = false })) == want && ok
	})
}

var salvageCure = regexp.MustCompile(`dorisgo tablet salvage (\d+) --accept-loss`)

// salvageAll follows the advice of the status until it lists no problem, and returns the number of salvages.
func (c *cluster) salvageAll() (count int) {
	c.t.Helper()
	time.Sleep(15 * time.Second) // other problems would be listed by then
	cl := c.client()
	for ; count < 20; count++ {
		problem, err := cl.query("SHOW PROC '/cluster_health/problems'")
		if err != nil || problem == nil {
			break
		}
		id := salvageCure.FindStringSubmatch(problem["Cure"])
		if id == nil || !strings.Contains(problem["Problem"], "has lost writes") {
			c.t.Fatalf("the problem is %v", problem)
		}
		if row, err := cl.query("ADMIN SALVAGE TABLET " + id[1]); err != nil || row["State"] != "DAMAGED" {
			c.t.Fatalf("the list is %v, %v", row, err)
		}
		cl.mustExec("ADMIN SALVAGE TABLET " + id[1] + ` PROPERTIES ("accept_loss" = "true")`)
	}
	return count
}

// No write follows the restart, so only the backend can notice what it lacks.
func TestARecentSnapshotIsCloned(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		for _, model := range []string{"DUPLICATE", "UNIQUE"} {
			c.keyTable(model, model, 2, 3)
			c.insertKeys(model, 0, 1)
		}
		rollBack := c.snapshot(c.be[2])
		c.keyTable("later", "DUPLICATE", 4, 3)
		c.insertKeys("later", 0, 2)
		c.insertKeys("DUPLICATE", 1, 6)
		c.insertKeys("UNIQUE", 1, 6)
		time.Sleep(5 * time.Second)
		c.leader().kill()
		c.heal()
		rollBack()
		c.client().mustExec("ADMIN REPAIR TABLE d.later")
		for name, rows := range map[string]int{"DUPLICATE": 6, "UNIQUE": 6, "later": 2} {
			c.awaitRows(name, rows)
		}
	})
}

// The backend has all versions of the partition, since it had another tablet of it before.
func TestASnapshotLacksAClonedReplica(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		c.keyTable("t", "DUPLICATE", 3, 1)
		c.insertKeys("t", 0, 12)
		rollBack := c.snapshot(c.be[0])
		c.client().mustExec(`ALTER TABLE d.t SET ("replication_num" = "3")`)
		c.awaitRows("t", 12)
		c.until(time.Minute, "all new replicas count", func() bool {
			table, _ := c.table("t")
			return !slices.ContainsFunc(table.Partitions[0].Tablets, func(t *meta.Tablet) bool {
				return slices.ContainsFunc(t.Replicas, func(r meta.Replica) bool { return r.Cloning })
			})
		})
		rollBack()
		c.awaitRows("t", 12)
	})
}

// No replica has the lost versions. Reads fail until the operator gives them up.
func TestLostWritesAreSalvaged(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		tables := []struct {
			name, model       string
			buckets, replicas int
			// before is the number of rows in the snapshot. reported says that the leader has heard that the others are durable.
			before   int
			reported bool
		}{
			{"one_replica", "DUPLICATE", 1, 1, 2, true},
			{"absent_partition", "UNIQUE", 4, 1, 0, true},
			{"all_replicas", "UNIQUE", 2, 3, 2, true},
			{"still_in_the_publish_log", "UNIQUE", 4, 1, 2, false},
		}
		for _, tb := range tables {
			c.keyTable(tb.name, tb.model, tb.buckets, tb.replicas)
			c.insertKeys(tb.name, 0, tb.before)
		}
		rollBack := c.snapshot(c.be...)
		for _, tb := range tables {
			c.insertKeys(tb.name, 10, 12)
			if tb.reported {
				time.Sleep(3 * time.Second)
			}
		}
		rollBack()
		for _, tb := range tables {
			failed := false
			if rows := c.rows(tb.name, func(string, ...any) { failed = true }); !failed {
				c.problem("a read of %s gives %v", tb.name, rows)
			}
		}
		c.salvageAll()
		for _, tb := range tables {
			c.awaitRows(tb.name, tb.before)
			c.insertKeys(tb.name, 10, 18)
		}
		for _, n := range c.be {
			n.kill()
			n.start()
		}
		for _, tb := range tables {
			c.awaitRows(tb.name, tb.before+8)
		}
	})
}

// The only replica came by a move, and the snapshot has nothing of it.
func TestAMovedReplicaIsSalvaged(t *testing.T) {
	s := defaults
	s.feKeys = []string{"disable_balance=true"}
	simulate(t, s, func(c *cluster) {
		c.keyTable("t", "DUPLICATE", 3, 1)
		c.insertKeys("t", 0, 12)
		table, _ := c.table("t")
		moved, target := table.Partitions[0].Tablets[0], table.Partitions[0].Tablets[1].Replicas[0].BackendID
		rollBack := c.snapshot(c.be[slices.IndexFunc(c.be, func(n *node) bool { return n.backend().ID == target })])
		c.propose(&meta.DecommissionBackend{ID: moved.Replicas[0].BackendID})
		c.propose(&meta.AddReplica{RequestID: [16]byte{1}, TabletID: moved.ID, BackendID: target})
		c.until(20*time.Second, "the replica is moved", func() bool {
			table, _ := c.table("t")
			replicas := table.Partitions[0].Tablets[0].Replicas
			return len(replicas) == 1 && replicas[0].BackendID == target
		})
		c.propose(&meta.DecommissionBackend{ID: moved.Replicas[0].BackendID, Cancel: true})
		kept := len(c.rows("t", c.problem))
		table, version := c.table("t")
		lost, err := c.replica(target, table, moved.ID, version)
		if err != nil || len(lost) == 0 {
			c.t.Fatalf("the moved replica has %v: %v", lost, err)
		}
		rollBack()
		if count := c.salvageAll(); count != 1 {
			c.problem("%d tablets are salvaged, want 1", count)
		}
		c.insertKeys("t", 20, 30)
		c.awaitRows("t", kept-len(lost)+10)
	})
}

// While all slots of the source are taken, a new replica of an empty tablet is filled from itself. That is a clone, and no repair.
func TestMovedEmptyTabletsTakeRows(t *testing.T) {
	s := defaults
	s.feKeys = []string{"disable_balance=true", "schedule_slot_num_per_hdd_path=1"}
	simulate(t, s, func(c *cluster) {
		c.keyTable("t", "DUPLICATE", 12, 1)
		leaving := c.be[0].backend().ID
		c.propose(&meta.DecommissionBackend{ID: leaving})
		c.until(time.Minute, "all replicas are moved", func() bool {
			table, _ := c.table("t")
			return !slices.ContainsFunc(table.Partitions[0].Tablets, func(t *meta.Tablet) bool {
				return slices.ContainsFunc(t.Replicas, func(r meta.Replica) bool { return r.BackendID == leaving })
			})
		})
		c.propose(&meta.DecommissionBackend{ID: leaving, Cancel: true})
		c.insertKeys("t", 0, 30)
		c.awaitRows("t", 30)
	})
}
