package sim

import (
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/peer"
)

// An acknowledged change must take effect on a follower with a catalog lease, even if replication to that follower is slow.
func TestChangesHoldAtOnceOnLeasedFollowers(t *testing.T) {
	const columns = " DISTRIBUTED BY HASH(k) BUCKETS 1"
	s := distant
	s.apart = 2 * time.Millisecond
	for name, before := range map[string]func(c *cluster, holder *node){
		"same-leader": func(*cluster, *node) {},
		"new-leader": func(c *cluster, holder *node) {
			for _, n := range c.followers() {
				if n != holder {
					c.handOver(n)
				}
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, s, func(c *cluster) {
				holder, admin := c.followers()[0], c.client()
				// A statement also waits for the backends, which may hide a lease that outlasts its change. A bare command does not.
				c.until(grace, "the follower has a lease", holder.frontend().Raft.HasCatalogLease)
				before(c, holder)
				c.propose(&meta.CreateRole{Name: "any"})
				if holder.frontend().Raft.HasCatalogLease() {
					c.problem("a lease has outlasted a change")
				}
				admin.mustExec("CREATE USER writer")
				admin.mustExec("CREATE TABLE d.t (k INT)" + columns)
				admin.mustExec("CREATE TABLE d.wide (k INT, a INT, b INT)" + columns)
				writer := c.clientOf(holder)
				writer.user = "writer"
				for _, step := range []struct {
					change, then string
					works        bool
				}{
					{"GRANT LOAD_PRIV ON d.* TO writer", "INSERT INTO d.t VALUES (1)", true},
					{"ALTER TABLE d.t ADD COLUMN a INT", "INSERT INTO d.t VALUES (2, 2)", true},
					{"ALTER TABLE d.t REPLACE WITH TABLE wide", "INSERT INTO d.t VALUES (3, 3, 3)", true},
					{"REVOKE LOAD_PRIV ON d.* FROM writer", "INSERT INTO d.t VALUES (4, 4, 4)", false},
					{"DROP USER writer", "SET autocommit = 1", false},
				} {
					time.Sleep(time.Second)
					c.until(grace, "the follower has a lease", holder.frontend().Raft.HasCatalogLease)
					late := c.whenever(event{kind: request, peer: holder, name: peer.RaftService}, func(o *op) { o.delay = 100 * time.Millisecond })
					before(c, holder)
					c.clientOf(c.leader()).mustExec(step.change)
					if err := writer.exec(step.then); (err == nil) != step.works {
						c.problem("after %s, %s gives %v", step.change, step.then, err)
					}
					writer.close()
					late.disarm()
				}
			})
		})
	}
}

// Without zones, only a busy follower gets a lease.
func TestABusyFollowerGetsALease(t *testing.T) {
	for _, tc := range []struct {
		name   string
		every  time.Duration
		leased bool
	}{
		{"busy", 500 * time.Microsecond, true},
		{"calm", 5 * time.Millisecond, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			simulate(t, defaults, func(c *cluster) {
				holder, other := c.followers()[0], c.followers()[1]
				hasLease := holder.frontend().Raft.HasCatalogLease
				for _, leader := range []*node{c.leader(), other} {
					for range time.Second / tc.every {
						hasLease()
						time.Sleep(tc.every)
					}
					if hasLease() != tc.leased {
						c.problem("the follower's lease is %t", hasLease())
					}
					if leader != c.leader() {
						c.handOver(leader)
					}
					c.propose(&meta.CreateRole{Name: leader.name})
					if hasLease() {
						c.problem("a lease has outlasted a change by %s", leader.name)
					}
				}
			})
		})
	}
}

func TestALostLeaseDelaysOneChange(t *testing.T) {
	simulate(t, distant, func(c *cluster) {
		admin, holder := c.clientOf(c.leader()), c.followers()[0]
		c.until(grace, "the follower has a lease", holder.frontend().Raft.HasCatalogLease)
		c.isolate(holder)
		start := time.Now()
		for _, name := range []string{"a", "b", "c", "d"} {
			admin.mustExec("CREATE USER " + name)
			if holder.frontend().Raft.HasCatalogLease() {
				c.problem("the follower still trusts its catalog")
			}
		}
		if took := time.Since(start); took > time.Second {
			c.problem("four changes took %s", took)
		}
	})
}

// To a follower, a cut link looks like an election, during which logins and INSERTs go on.
func TestACutOffFollowerMissesNoChange(t *testing.T) {
	simulate(t, lasting, func(c *cluster) {
		admin, follower := c.clientOf(c.leader()), c.followers()[0]
		writer, dropped := c.clientOf(follower), c.clientOf(follower)
		dropped.user = "dropped"
		admin.mustExec("CREATE USER dropped")
		for _, table := range []string{"p", "q"} {
			admin.mustExec("CREATE TABLE d." + table + " (k INT) DISTRIBUTED BY HASH(k) BUCKETS 1")
		}
		writer.mustExec("INSERT INTO d.p VALUES (1)")
		c.breakLinks("silent", follower, c.fe...)
		time.Sleep(2 * time.Second)
		writer.mustExec("INSERT INTO d.p VALUES (2)")
		admin.mustExec("ALTER TABLE d.p REPLACE WITH TABLE q")
		if err := writer.exec("INSERT INTO d.p VALUES (3)"); !refused(err) {
			c.problem("an INSERT into the replaced table gives %v", err)
		}
		admin.mustExec("DROP USER dropped")
		if err := dropped.call(dropped.connect); err == nil {
			c.problem("a dropped user logs in")
		}
	})
}

func TestLabelsAreCurrentOnLeasedFollowers(t *testing.T) {
	simulate(t, distant, func(c *cluster) {
		const insert = "INSERT INTO d.t WITH LABEL l VALUES (1), ('bad')"
		admin, holder := c.clientOf(c.leader()), c.followers()[0]
		admin.mustExec(`CREATE TABLE d.t (k INT) DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("bad_rows_table" = "true", "group_commit_interval_ms" = "auto")`)
		admin.mustExec(insert)
		c.until(grace, "the follower has a lease", holder.frontend().Raft.HasCatalogLease)
		admin.mustExec("CLEAN LABEL l FROM d")
		c.clientOf(holder).mustExec(insert)
	})
}
