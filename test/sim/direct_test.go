package sim

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/peer"
	"dorisgo/test/effort"
)

// automatic are the settings of the tables that direct writes create.
var automatic = func() settings {
	s := defaults
	s.interval, s.buckets = "auto", 1
	s.brief = true
	return s
}()

// createMeasurement creates a table for the lines `name n=1i`.
func (c *cluster) createMeasurement(name, keyKind string) {
	c.client().mustExec(fmt.Sprintf("CREATE TABLE d.%s (time DATETIME(6) NOT NULL, n BIGINT) %s KEY(time) DISTRIBUTED BY HASH(time) %s)", name, keyKind, c.tableProperties()))
}

// sendLines reports whether a node has acknowledged some lines.
func (cl *client) sendLines(to *node, lines string) bool {
	status := cl.influx(to.httpAddr(), "d", "root", lines)
	if status != http.StatusNoContent && status != http.StatusServiceUnavailable {
		cl.c.problem("%s answers valid lines with status %d", to.name, status)
	}
	return status == http.StatusNoContent
}

func (cl *client) mustSendLines(to *node, lines string) {
	cl.c.t.Helper()
	if !cl.sendLines(to, lines) {
		cl.c.problem("%s has not acknowledged %.40q", to.name, lines)
	}
}

// measured returns the sorted values of a measurement's column n.
func (c *cluster) measured(name string) []int64 {
	values, err := readTable(&drawnTable{c: c, name: "d"}, name, func(b *block.Block, i int) int64 { return b.Col(1).Int64(i) }, func([]int64) {})
	if err != nil {
		c.t.Fatal(err)
	}
	slices.Sort(values)
	return values
}

// commitLog sums up the visible transactions of a measurement.
type commitLog struct {
	commits, rows int
	origins       map[*node]bool
	// last is the origin of the newest group.
	last *node
}

func (c *cluster) commitsOf(names ...string) commitLog {
	log := commitLog{origins: map[*node]bool{}}
	c.view(func(st *meta.State) {
		txns := st.Txns(st.DatabaseByName("d").ID)
		slices.SortFunc(txns, func(a, b *txn.Txn) int { return cmp.Compare(a.ID, b.ID) })
		for _, t := range txns {
			if t.State == txn.Visible && slices.Contains(names, st.Table(t.TableID).Name) {
				log.commits++
				log.rows += int(t.LoadedRows)
				if t.Group != nil {
					log.last = c.nodeOf(st, t.Origin())
					log.origins[log.last] = true
				}
			}
		}
	})
	return log
}

// backendOf writes the value 0 to a measurement, and returns the backend that takes its loads, and another one.
func (c *cluster) backendOf(name string) (owner, other *node) {
	c.forceWAL()
	c.client().mustSendLines(c.be[0], name+" n=0i")
	c.until(time.Second, "a group of "+name+" is open", func() bool {
		c.view(func(st *meta.State) {
			for _, t := range st.Txns(st.DatabaseByName("d").ID) {
				if t.State == txn.Prepare && t.Group != nil && st.Table(t.TableID).Name == name {
					owner = c.nodeOf(st, t.Origin())
				}
			}
		})
		return owner != nil
	})
	return owner, c.be[(slices.Index(c.be, owner)+1)%len(c.be)]
}

// countCommitMessages counts the begins, commits and publish orders that the leader gets and sends.
func (c *cluster) countCommitMessages() *atomic.Int64 {
	var n atomic.Int64
	for _, service := range []string{beginService, commitService, peer.PublishService} {
		c.whenever(event{kind: request, name: service}, func(*op) { n.Add(1) })
	}
	return &n
}

// Agents send twelve requests a second, each for twelve tables, to all nodes in turn. That is 144 loads a second.
func TestCommitsDoNotGrowWithBackends(t *testing.T) {
	const (
		tables, rate = 12, 12
		// In the first seconds, the tables are counted and moved, and spend the commits that they have saved up.
		settling, seconds = 5, 3
		mostCommits       = 20*seconds + 2*tables
		// Each commit has a begin, and a publish order for each replica.
		mostMessages = 5 * mostCommits
	)
	for _, backends := range []int{3, 30} {
		t.Run(fmt.Sprint(backends), func(t *testing.T) {
			if backends > 3 {
				effort.Needs(t, effort.Full)
			}
			simulate(t, automatic, func(c *cluster) {
				for len(c.be) < backends {
					c.addBackend()
				}
				c.until(time.Minute, "all nodes are up", c.up)
				var names []string
				for i := range tables {
					names = append(names, fmt.Sprint("m", i))
					c.createMeasurement(names[i], "DUPLICATE")
				}
				cl, nodes, messages := c.client(), c.nodes(), c.countCommitMessages()
				var requests sync.WaitGroup
				var want []int64
				var before int
				for i := range rate * (settling + seconds) {
					if i == rate*settling {
						before = c.commitsOf(names...).commits
						messages.Store(0)
					}
					want = append(want, int64(i))
					requests.Go(func() {
						field := fmt.Sprintf(" n=%di\n", i)
						cl.mustSendLines(nodes[i%len(nodes)], strings.Join(names, field)+field)
						time.Sleep(3 * time.Second)
						for _, name := range names {
							if rows := c.commitsOf(name).rows; rows <= i {
								c.problem("%s shows %d rows, 3 s after request %d", name, rows, i)
							}
						}
					})
					time.Sleep(time.Second / rate)
				}
				commits, sent := c.commitsOf(names...).commits-before, messages.Load()
				requests.Wait()
				c.t.Logf("%d loads took %d commits and %d messages", tables*rate*seconds, commits, sent)
				if commits > mostCommits || sent > mostMessages {
					c.problem("want at most %d commits and %d messages", mostCommits, mostMessages)
				}
				tablesOf := map[*node]int{}
				for _, name := range names {
					if got := c.measured(name); !slices.Equal(got, want) {
						c.problem("%s has the rows %v", name, got)
					}
					last := c.commitsOf(name).last
					tablesOf[last]++
					if tablesOf[last] > (tables+backends-1)/backends {
						c.problem("%s ends up with %d tables", last.name, tablesOf[last])
					}
				}
			})
		})
	}
}

// With many active tables the pause is at its longest.
func TestRowsOfManyTablesAreVisibleInTime(t *testing.T) {
	const tables, rounds = 48, 12
	simulate(t, automatic, func(c *cluster) {
		var names []string
		for i := range tables {
			names = append(names, fmt.Sprint("m", i))
			c.createMeasurement(names[i], "DUPLICATE")
		}
		cl := c.client()
		var checks sync.WaitGroup
		for round := range rounds {
			cl.mustSendLines(c.fe[0], strings.Join(names, " n=1i\n")+" n=1i")
			checks.Go(func() {
				time.Sleep(3 * time.Second)
				if late := slices.IndexFunc(names, func(name string) bool { return c.commitsOf(name).rows <= round }); late >= 0 {
					c.problem("%s lacks the row of round %d after 3 s", names[late], round)
				}
			})
			time.Sleep(time.Second / 2)
		}
		checks.Wait()
		if commits := c.commitsOf(names...).commits; commits > tables*rounds*2/3 {
			c.problem("%d loads took %d commits", tables*rounds, commits)
		}
	})
}

// A fault hits the backend of a table while another one forwards loads to it. No line is sent twice, so each may be stored only once.
func TestForwardedLoadsSurviveTheirBackend(t *testing.T) {
	forwarding := func(sender *node) event { return event{kind: request, node: sender, name: peer.LoadService} }
	answering := func(owner *node) event { return event{kind: reply, node: owner, name: peer.LoadService} }
	cases := []struct {
		name  string
		fault func(c *cluster, owner, sender *node)
		// inDoubt is how many requests may get no acknowledgement.
		inDoubt int
	}{
		{"stopped while the load is on its way", func(c *cluster, owner, sender *node) {
			c.before(1, forwarding(sender), func(o *op) {
				o.delay = 50 * time.Millisecond
				go owner.stop()
			})
		}, 0},
		{"killed before", func(_ *cluster, owner, _ *node) { owner.kill() }, 0},
		{"decommissioned", func(c *cluster, owner, _ *node) {
			c.addBackend()
			c.until(time.Minute, "all nodes are up", c.up)
			owner.leaving.Store(true)
			c.client().mustExec(fmt.Sprintf("ALTER SYSTEM DECOMMISSION BACKEND %q", owner.addr(heartbeatPort)))
		}, 0},
		{"killed before its answer", func(c *cluster, owner, _ *node) { c.before(1, answering(owner), func(*op) { owner.kill() }) }, 1},
		{"without power before its answer", func(c *cluster, owner, _ *node) { c.before(1, answering(owner), func(*op) { owner.powerOff() }) }, 1},
		{"without power before the load", func(c *cluster, owner, sender *node) { c.before(1, forwarding(sender), func(*op) { owner.powerOff() }) }, 1},
		{"unheard by the sender", func(c *cluster, owner, sender *node) { c.cut(owner, sender) }, 1},
		{"out of the sender's reach", func(c *cluster, owner, sender *node) { c.cut(sender, owner) }, 1},
		{"with a newer schema", func(c *cluster, owner, sender *node) {
			c.before(1, forwarding(sender), func(o *op) {
				o.delay = 2 * time.Second
				go func() { _ = c.clientOf(c.leader()).exec("ALTER TABLE d.m ADD COLUMN more INT") }()
			})
		}, 0},
	}
	for _, tc := range effort.Sample(cases, 3) {
		t.Run(tc.name, func(t *testing.T) {
			simulate(t, automatic, func(c *cluster) {
				c.createMeasurement("m", "DUPLICATE")
				owner, sender := c.backendOf("m")
				cl := c.client()
				cl.mustSendLines(sender, "m n=1i")
				tc.fault(c, owner, sender)
				time.Sleep(10 * time.Millisecond)
				acked, doubts := []int64{0, 1}, 0
				for n := int64(2); n < 10; n++ {
					start := time.Now()
					if cl.sendLines(sender, fmt.Sprintf("m n=%di", n)) {
						acked = append(acked, n)
					} else {
						doubts++
					}
					if took := time.Since(start); took > 7*time.Second {
						c.problem("line %d is answered after %s", n, took)
					}
					time.Sleep(200 * time.Millisecond)
				}
				c.heal()
				time.Sleep(20 * time.Second)
				got := c.measured("m")
				lost := slices.ContainsFunc(acked, func(n int64) bool { return !slices.Contains(got, n) })
				if doubled := len(slices.Compact(slices.Clone(got))) < len(got); lost || doubled || doubts > tc.inDoubt {
					c.problem("the lines %v were acknowledged, and the table has %v", acked, got)
				}
			})
		})
	}
}

// A frontend gives up on a backend that falls silent, and does not send the body again.
func TestASmallBodyIsPassedOnOnce(t *testing.T) {
	simulate(t, automatic, func(c *cluster) {
		c.createMeasurement("m", "DUPLICATE")
		cl := c.client()
		for range c.be {
			cl.mustSendLines(c.fe[0], "m n=0i")
		}
		c.before(1, event{kind: reply, name: peer.DirectService}, func(o *op) { o.node.powerOff() })
		start := time.Now()
		if acked := cl.sendLines(c.fe[0], "m n=1i"); acked || time.Since(start) > 4*time.Second {
			c.problem("the request is answered after %s, acknowledged %t", time.Since(start), acked)
		}
		c.heal()
		c.until(time.Minute, "all nodes are up", c.up)
		time.Sleep(20 * time.Second)
		if got := c.measured("m"); !slices.Equal(got, []int64{0, 0, 0, 1}) {
			c.problem("the table has %v", got)
		}
	})
}

// The writes to one key keep their order, and stay async, although each reaches another backend.
func TestForwardedLoadsKeepTheirOrder(t *testing.T) {
	simulate(t, automatic, func(c *cluster) {
		c.createMeasurement("m", "UNIQUE")
		cl := c.client()
		const lines = 30
		for n := range lines {
			cl.mustSendLines(c.be[n%len(c.be)], fmt.Sprintf("m n=%di 1000000000", n))
		}
		time.Sleep(3 * time.Second)
		if got, log := c.measured("m"), c.commitsOf("m"); !slices.Equal(got, []int64{lines - 1}) || len(log.origins) != 1 {
			c.problem("the table has %v from %d backends", got, len(log.origins))
		}
	})
}

// A table gets a second backend, and few more commits for that.
func TestAHotTableSpreads(t *testing.T) {
	for name, tc := range map[string]struct{ rate, lines int }{
		"by its rows":  {10, 1200},
		"by its loads": {300, 1},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, automatic, func(c *cluster) {
				c.createMeasurement("m", "DUPLICATE")
				_, sender := c.backendOf("m")
				const seconds = 6
				cl := c.client()
				for start, i := time.Now(), 0; i < tc.rate*seconds; i++ {
					time.Sleep(time.Until(start.Add(time.Duration(i) * time.Second / time.Duration(tc.rate))))
					cl.mustSendLines(sender, strings.Repeat("m n=1i\n", tc.lines))
				}
				time.Sleep(3 * time.Second)
				if log := c.commitsOf("m"); log.rows != 1+tc.rate*seconds*tc.lines || len(log.origins) != 2 || log.commits > 7*seconds {
					c.problem("%d backends took %d rows in %d commits", len(log.origins), log.rows, log.commits)
				}
			})
		})
	}
}

func TestASaturatedBackendPassesLoadsOn(t *testing.T) {
	simulate(t, automatic, func(c *cluster) {
		c.createMeasurement("m", "DUPLICATE")
		owner, sender := c.backendOf("m")
		slow := c.whenever(event{kind: request, node: owner, name: commitService}, func(o *op) { o.delay = 2 * time.Second })
		const requests, lines = 8, 4000 // more than a window of work
		cl, start := c.client(), time.Now()
		for range requests {
			cl.mustSendLines(sender, strings.Repeat("m n=1i\n", lines))
		}
		took := time.Since(start)
		slow.disarm()
		time.Sleep(10 * time.Second)
		if log := c.commitsOf("m"); log.rows != 1+requests*lines || len(log.origins) != 2 || took > time.Second {
			c.problem("%d backends took %d rows in %s", len(log.origins), log.rows, took)
		}
	})
}

// A backend that has no answer to a forwarded load with a token takes the load itself. The first try commits too, sooner or later.
func TestAForwardedLoadWithATokenNeedsNoRetry(t *testing.T) {
	for name, fault := range map[string]func(*node){"killed": (*node).kill, "without power": (*node).powerOff} {
		t.Run(name, func(t *testing.T) {
			simulate(t, automatic, func(c *cluster) {
				c.createMeasurement("m", "DUPLICATE")
				owner, sender := c.backendOf("m")
				cl := c.client()
				cl.mustSendLines(sender, "m n=1i")
				c.before(1, event{kind: reply, node: owner, name: peer.LoadService}, func(*op) { fault(owner) })
				cl.mustSendLines(sender, "m n=2i 1000000000")
				c.heal()
				time.Sleep(30 * time.Second)
				if got := c.measured("m"); !slices.Equal(got, []int64{0, 1, 2}) {
					c.problem("the table has %v", got)
				}
			})
		})
	}
}

// The backend dies with a request that was sent again after a DROP PARTITION. The replay brings back just the dropped row.
func TestAReplayRestoresRemovedRows(t *testing.T) {
	simulate(t, automatic, func(c *cluster) {
		const lines = "m n=1i 1000000000\nm n=2i 86401000000000"
		cl := c.client()
		cl.mustExec("CREATE TABLE d.m (time DATETIME(6) NOT NULL, n BIGINT) DUPLICATE KEY(time) AUTO PARTITION BY RANGE (date_trunc(time, 'day')) () DISTRIBUTED BY HASH(time) " + c.tableProperties() + ")")
		cl.mustSendLines(c.fe[0], lines)
		cl.mustExec("ALTER TABLE d.m DROP PARTITION p19700102000000")
		time.Sleep(10 * time.Second)
		owner := c.commitsOf("m").last
		c.before(2, event{kind: request, node: owner, name: commitService}, func(o *op) { // the first is that of a draft, which is refused
			o.lose()
			owner.kill()
		})
		cl.mustSendLines(c.be[(slices.Index(c.be, owner)+1)%len(c.be)], lines)
		time.Sleep(20 * time.Second)
		c.heal()
		time.Sleep(20 * time.Second)
		if got := c.measured("m"); !slices.Equal(got, []int64{1, 2}) {
			c.problem("the table has %v", got)
		}
	})
}
