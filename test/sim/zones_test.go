package sim

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
)

// zoneNames are those of the three frontends, in a cluster with zones.
const zoneNames = "abc"

// zoneOf is the zone of the node with this index in a row of letters, which repeats.
func zoneOf(zones string, i int) string {
	if zones == "" {
		return ""
	}
	return string(zones[i%len(zones)])
}

// inZone are the nodes of a zone.
func (c *cluster) inZone(zone string) []*node {
	return slices.DeleteFunc(c.nodes(), func(n *node) bool { return n.zone != zone })
}

const zoneLost = "a zone is lost"

// loseZone ends all nodes of a zone, or cuts them off from the others. Without zones it takes one node.
func loseZone(c *cluster, rng *rand.Rand) {
	lost := []*node{c.victim(rng)}
	if c.zones != "" {
		c.note("fault", "%s: %s", zoneLost, lost[0].zone)
		lost = c.inZone(lost[0].zone)
	}
	lose := oneOf(rng, (*node).kill, (*node).powerOff, func(n *node) {
		for _, other := range c.nodes() {
			if !slices.Contains(lost, other) {
				c.cut(n, other)
				c.cut(other, n)
			}
		}
	})
	for _, n := range lost {
		lose(n)
	}
}

// checkSpread wants the metadata to have each node's zone, and each tablet to be in as many zones as it can be.
func (c *cluster) checkSpread(report reporter) {
	c.view(func(st *meta.State) {
		if c.zones == "" {
			return
		}
		all := map[string]bool{}
		for _, n := range c.nodes() {
			var site meta.Site
			if b := st.BackendAt(n.ip.String(), heartbeatPort); b != nil {
				site, all[n.zone] = b.Site, true
			} else if f := st.Frontend(n.name); f != nil {
				site = f.Site
			}
			if site.Zone != n.zone {
				report("%s is in zone %s, and the metadata have %q", n.name, n.zone, site.Zone)
			}
		}
		for _, t := range st.Tables(0) {
			for _, p := range t.Partitions {
				for _, tablet := range p.Tablets {
					zones := map[string]bool{}
					for _, r := range tablet.Replicas {
						if b := st.Backend(r.BackendID); b != nil {
							zones[b.Site.Zone] = true
						}
					}
					if n := int(t.Props.ReplicationNum); len(tablet.Replicas) != n || len(zones) < min(n, len(all)) {
						report("the %d replicas of tablet %d of %s are in the zones %v", len(tablet.Replicas), tablet.ID, t.Name, slices.Sorted(maps.Keys(zones)))
					}
				}
			}
		}
	})
}

func (c *cluster) awaitSpread() {
	c.t.Helper()
	c.until(time.Minute, "the tablets are spread over the zones", func() bool {
		spread := c.up()
		c.checkSpread(func(string, ...any) { spread = false })
		return spread
	})
}

const (
	createSpare  = "CREATE TABLE d.spare (k BIGINT) DUPLICATE KEY(k) PARTITION BY LIST(k) (PARTITION p1 VALUES IN (1)) DISTRIBUTED BY HASH(k) "
	showProblems = "SHOW PROC '/cluster_health/problems'"
	showNotices  = "SHOW PROC '/cluster_health/notices'"
)

// shows wants a part of a column of the first row, or an empty one.
func (c *cluster) shows(statement, column, want string) {
	c.t.Helper()
	row, err := c.clientOf(c.leader()).query(statement)
	if err != nil || !strings.Contains(row[column], want) || want == "" && row[column] != "" {
		c.problem("%s has %q in %s, want %q: %v", statement, row[column], column, want, err)
	}
}

// Six backends in three zones. The steps share a cluster, whose start and checks cost most.
func TestZones(t *testing.T) {
	s := defaults
	s.zones, s.buckets, s.interval = "aabbcc", 1, "100"
	s.feKeys = []string{"tablet_repair_delay_factor_second=3"}
	simulate(t, s, func(c *cluster) {
		c.rezone()
		c.joinInEveryOrder()
		c.failZone()
		c.heal()
		c.awaitSpread()

		c.fe[0].kill()
		c.fe[0].zone = "b"
		c.fe[0].start()
		c.awaitSpread()
		c.shows(showNotices, "Notice", "the frontends would not survive the loss of zone b")
		c.shows(showProblems, "Problem", "")
	})
}

// rezone gives the backends other zones, in which some tablets have two replicas until balancing is allowed again.
func (c *cluster) rezone() {
	admin := c.clientOf(c.leader())
	admin.mustSend(&load{mode: synced})
	admin.mustExec(`ADMIN SET FRONTEND CONFIG ("disable_balance" = "true")`)
	c.restartInZones("abacbc")
	c.until(time.Minute, "all nodes are up", c.up)
	time.Sleep(4 * time.Second)
	c.shows("SHOW BACKENDS", "Zone", "a")
	c.shows("SHOW FRONTENDS", "Zone", "a")
	c.shows(showNotices, "Notice", "would not survive the loss of zone")
	c.shows(showProblems, "Problem", "") // scripts wait for the cluster's health
	admin.mustExec(`ADMIN SET FRONTEND CONFIG ("disable_balance" = "false")`)
	c.awaitSpread()
	c.shows(showProblems, "Problem", "")
	c.shows(showNotices, "Notice", "")
}

// restartInZones takes a letter for each backend.
func (c *cluster) restartInZones(order string) {
	for i, n := range c.be {
		if zone := zoneOf(order, i); zone != n.zone {
			n.kill()
			n.zone = zone
			n.start()
		}
	}
}

// joinInEveryOrder restarts backends with other zones, as if they had joined in each order but for the zones' names.
// The old tables follow, and a new one is spread at once.
func (c *cluster) joinInEveryOrder() {
	admin := c.client()
	for order := range strings.FieldsSeq("aabbcc aabcbc aabccb abaccb abacbc ababcc abbacc abbcac abbcca abcbca abcbac abcabc abcacb abccab abccba") {
		c.restartInZones(order)
		c.awaitSpread()
		admin.mustExec(createSpare + c.tableProperties() + ")")
		c.checkSpread(c.problem)
		admin.mustExec("DROP TABLE d.spare FORCE")
	}
}

// failZone cuts the power of the zone with the leader and with the backend that collects the groups.
// Writes resume within 10 s, no replica moves, and tables can be created.
func (c *cluster) failZone() {
	time.Sleep(2 * time.Second) // for the frontends to find that all backends answer
	c.client().mustSend(&load{mode: async})
	var zone string
	c.view(func(st *meta.State) {
		for _, t := range st.UndecidedTxns() {
			zone = st.Backend(t.Origin()).Site.Zone
		}
	})
	at := strings.Index(zoneNames, zone)
	leader, others := c.fe[at], slices.Delete(slices.Clone(c.fe), at, at+1)
	if c.leader() != leader {
		c.clientOf(c.leader()).mustExec(fmt.Sprintf("ALTER SYSTEM TRANSFER MASTER TO %q", leader.addr(raftPort)))
		c.until(10*time.Second, leader.name+" leads", func() bool { return c.leader() == leader })
	}
	stop := c.keepWriting(others)
	time.Sleep(2 * time.Second)
	c.checkWitnesses()
	before := c.placement()
	for _, n := range c.inZone(zone) {
		n.powerOff()
	}
	time.Sleep(15 * time.Second)
	stop()
	if now := c.placement(); now != before {
		c.problem("a short outage has moved replicas from %s to %s", before, now)
	}
	admin := c.clientOf(others[0])
	for _, statement := range []string{
		createSpare + c.tableProperties() + ")",
		"ALTER TABLE d.spare ADD PARTITION p2 VALUES IN (2)",
		"INSERT INTO d.spare VALUES (1), (2)",
		`CREATE TABLE d.five (k BIGINT) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("replication_num" = "5")`,
		"INSERT INTO d.five VALUES (1)",
	} {
		admin.mustExec(statement)
	}
}

// keepWriting sends loads of each kind through some frontends, and wants no 10 s without a success of that kind.
func (c *cluster) keepWriting(through []*node) (stop func()) {
	ctx, cancel := context.WithCancel(c.users.ctx)
	var writers sync.WaitGroup
	for i, kind := range []load{{mode: async}, {mode: synced}, {mode: ungroup}, {mode: async, stream: true}, {mode: synced, stream: true}, {mode: ungroup, stream: true}} {
		cl := c.clientOf(through[i%len(through)])
		if kind.stream { // only the client can give up on a backend that it was redirected to
			cl.maxWait = 3 * time.Second
		}
		writers.Go(func() {
			for last := time.Now(); retry.Sleep(ctx, 400*time.Millisecond); {
				l := kind
				err := cl.send(&l)
				if pause := time.Since(last); pause > 10*time.Second {
					c.problem("%s ends %s after the last success: %s", &l, pause, describe(err))
					return
				}
				if err == nil {
					last = time.Now()
				}
			}
		})
	}
	return func() { cancel(); writers.Wait() }
}

func (c *cluster) checkWitnesses() {
	seen := 0
	c.view(func(st *meta.State) {
		for _, t := range st.Txns(0) {
			if !t.Witnessed() {
				continue
			}
			seen++
			if st.Backend(t.Origin()).Site.Zone == st.Backend(t.Witness()).Site.Zone {
				c.problem("both copies of the WAL of %s are in one zone", t.Label)
			}
		}
	})
	if seen == 0 {
		c.problem("no group has a witness")
	}
}

// placement lists the backends of all tablets.
func (c *cluster) placement() string {
	var backends [][]int64
	for _, name := range tableNames {
		table, _ := c.table(name)
		for _, tablet := range table.Partitions[0].Tablets {
			var on []int64
			for _, r := range tablet.Replicas {
				on = append(on, r.BackendID)
			}
			backends = append(backends, on)
		}
	}
	return fmt.Sprint(backends)
}
