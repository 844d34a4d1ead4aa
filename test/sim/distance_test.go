package sim

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/peer"
	"dorisgo/test/effort"
)

// distant has a frontend and a backend in each of three zones. All other times are small beside a trip between those.
var distant = func() settings {
	s := lasting
	s.zones, s.apart = "abc", 25*time.Millisecond
	s.delay, s.fsync = 10*time.Microsecond, 10*time.Microsecond
	s.rowStore = true
	return s
}()

// trips is the number of round trips between zones that the fastest of many requests takes. Others open connections,
// or wait behind the entries of heartbeats, with which requests would fall into step without the pauses.
func (c *cluster) trips(request func()) float64 {
	times, rng := make([]time.Duration, 16), c.random("pauses")
	for i := range times {
		time.Sleep(upTo(rng, 4*c.apart))
		start := time.Now()
		request()
		times[i] = time.Since(start)
	}
	return float64(slices.Min(times)) / float64(2*c.apart)
}

// crossing is what the zones send each other during f.
func (c *cluster) crossing(f func()) traffic {
	c.net.mu.Lock()
	c.net.crossed = traffic{}
	c.net.mu.Unlock()
	f()
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	return c.net.crossed
}

// followers begin after the leader.
func (c *cluster) followers() []*node {
	at := slices.Index(c.fe, c.leader())
	return slices.Concat(c.fe[at+1:], c.fe[:at])
}

func (c *cluster) handOver(to *node) {
	c.t.Helper()
	if err := c.leader().frontend().Raft.HandOverTo(c.users.ctx, to.name); err != nil {
		c.t.Fatal(err)
	}
	c.until(time.Minute, to.name+" leads", func() bool { return c.leader() == to })
}

func TestTripsBetweenZones(t *testing.T) {
	s := distant
	s.commitTimeout = 5 * time.Millisecond
	simulate(t, s, func(c *cluster) {
		sends := func(l load) func(*client) error { return func(cl *client) error { return cl.send(new(l)) } }
		for _, r := range []struct {
			name    string
			request func(*client) error
			// most are the trips on the leader, and on a follower.
			most [2]float64
		}{
			{"read by key", func(cl *client) error { return cl.exec("SELECT n FROM d.counters WHERE k = 0") }, [2]float64{0.1, 1.4}},
			{"INSERT in off_mode", sends(load{mode: ungroup}), [2]float64{2.5, 3.5}},
			{"INSERT in sync_mode", sends(load{mode: synced}), [2]float64{2.5, 3.5}},
			{"Stream Load", sends(load{mode: ungroup, stream: true}), [2]float64{2.5, 3.5}},
			{"login", func(cl *client) error { cl.close(); return cl.call(cl.connect) }, [2]float64{0.1, 0.1}},
			{"UPDATE", func(cl *client) error { return cl.increment(0) }, [2]float64{4, 6.3}},
		} {
			for i, through := range []*node{c.leader(), c.followers()[0]} {
				cl := c.clientOf(through)
				got := c.trips(func() {
					if err := r.request(cl); err != nil {
						c.t.Fatal(err)
					}
				})
				c.t.Logf("%s through %s: %.2f trips", r.name, through.name, got)
				if got > r.most[i] {
					c.problem("%s through %s takes %.1f trips, want at most %.1f", r.name, through.name, got, r.most[i])
				}
			}
		}
	})
}

// An async line always needs one trip, for the copy of its WAL. Between near zones it takes another to meet the table's
// other lines. The lines of a UNIQUE KEY table must meet in any case, to keep their order.
func TestDirectWritesAvoidSlowLinks(t *testing.T) {
	for _, tc := range []struct {
		keyKind   string
		apart     time.Duration
		origins   int
		mostTrips float64
	}{
		{"DUPLICATE", 25 * time.Millisecond, 3, 1.2},
		{"DUPLICATE", time.Millisecond, 1, 2.5},
		{"UNIQUE", 25 * time.Millisecond, 1, 2.5},
	} {
		t.Run(fmt.Sprint(tc.keyKind, " ", tc.apart), func(t *testing.T) {
			s := distant
			s.apart, s.interval = tc.apart, "auto"
			simulate(t, s, func(c *cluster) {
				c.createMeasurement("m", tc.keyKind)
				time.Sleep(3 * time.Second) // for the first pings
				cl := c.client()
				for _, to := range c.be {
					if got := c.trips(func() { cl.mustSendLines(to, "m n=1i") }); got > tc.mostTrips {
						c.problem("a line through %s takes %.1f trips, want at most %.1f", to.name, got, tc.mostTrips)
					}
				}
				time.Sleep(3 * time.Second)
				if got := len(c.commitsOf("m").origins); got != tc.origins {
					c.problem("%d backends have groups of the table, want %d", got, tc.origins)
				}
			})
		})
	}
}

// Each frontend gets one lease in each round, so an UPDATE waits for three leases of two or three trips, and not for six.
func TestUpdatesFromAllZonesTakeTurns(t *testing.T) {
	const clients, updates, mostTrips = 32, 8, 12
	s := distant
	s.commitTimeout = 5 * time.Millisecond
	simulate(t, s, func(c *cluster) {
		var running sync.WaitGroup
		took := make([]time.Duration, clients)
		for i := range clients {
			cl := c.clientOf(c.fe[i%len(c.fe)])
			running.Go(func() {
				var began time.Time
				for n := -2; n < updates; n++ { // the first ones open connections
					if n == 0 {
						began = time.Now()
					}
					if err := cl.increment(int64(i % 2)); err != nil {
						c.problem("%s: %v", cl.name, err)
					}
				}
				took[i] = time.Since(began)
			})
		}
		running.Wait()
		trips := float64(slices.Max(took)) / updates / float64(2*c.apart)
		c.t.Logf("the slowest client waits for %.1f trips", trips)
		if trips > mostTrips {
			c.problem("an UPDATE of the slowest client takes %.1f trips, want at most %d", trips, mostTrips)
		}
	})
}

func TestTrafficBetweenZones(t *testing.T) {
	s := distant
	s.commitTimeout, s.apart = 5*time.Millisecond, time.Millisecond
	simulate(t, s, func(c *cluster) {
		idle := c.crossing(func() { time.Sleep(time.Second) })
		c.t.Logf("in an idle second: %+v", idle)
		if idle.messages > 400 {
			c.problem("an idle cluster sends %d messages a second", idle.messages)
		}
		cl, rng := c.clientOf(c.followers()[0]), c.random("logs")
		cl.mustExec("CREATE TABLE d.logs (id BIGINT, message STRING) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) " + c.tableProperties() + ")")
		var lines [][]any
		for i := range 2000 {
			lines = append(lines, []any{i, fmt.Sprintf("INFO GET /api/v2/%s/%d answered with status 200 for customer %d after a miss in the cache, trace %016x",
				oneOf(rng, "orders", "users", "carts"), rng.IntN(9999), rng.IntN(5000), rng.Uint64())})
		}
		for m, most := range map[mode]float64{ungroup: 0.7, async: 1} {
			used := c.crossing(func() {
				cl.mustSend(&load{mode: m, into: "logs", data: lines})
				time.Sleep(time.Second) // for the group's commit
			})
			got := float64(used.bytes-idle.bytes) / float64(len(fmt.Sprint(lines)))
			c.t.Logf("%s: %.2f bytes for a byte", m, got)
			if got > most {
				c.problem("in %s, %.2f bytes cross zones for each byte of logs, want at most %.1f", m, got, most)
			}
		}
	})
}

// Only the lost zone has published the last load. The ledger judges the rows and the reads.
func TestTheLeadersZoneIsLostAfterAnAnswer(t *testing.T) {
	simulate(t, distant, func(c *cluster) {
		leader, reader := c.leader(), c.clientOf(c.followers()[0])
		cl := c.clientOf(leader)
		cl.warmUp(ungroup)
		for _, n := range c.be {
			if n.zone != leader.zone {
				c.cut(leader, n)
			}
		}
		l := cl.mustSend(&load{mode: ungroup, keys: []int64{1}})
		for _, n := range c.inZone(leader.zone) {
			n.powerOff()
		}
		c.until(grace, "another zone reads the row", func() bool {
			id, _ := reader.read(1)
			return id == l.id
		})
	})
}

// Each election moves the small loads to another backend, while async groups stay. The ledger judges the order of writes.
func TestLoadsFollowTheLeaderAcrossAnUpgrade(t *testing.T) {
	effort.Needs(t, effort.Full)
	s := distant
	s.oldLevel = meta.MinLevel
	simulate(t, s, func(c *cluster) {
		stop := c.work(c.workload(allModes))
		for range 3 {
			time.Sleep(2 * time.Second)
			c.handOver(c.followers()[0])
			time.Sleep(time.Second)
			c.finishUpgrade()
		}
		stop()
		c.abortForgotten()
	})
}

func TestWritersWaitForFarReplicasThatLag(t *testing.T) {
	simulate(t, distant, func(c *cluster) {
		const late = 2 * time.Second
		leader := c.leader()
		cl := c.clientOf(leader)
		cl.warmUp(ungroup)
		c.whenever(event{kind: request, name: peer.PublishService}, func(o *op) {
			if o.peer.zone != leader.zone {
				o.delay = late
			}
		})
		start := time.Now()
		for range 4 {
			cl.mustSend(&load{mode: ungroup})
		}
		if took := time.Since(start); took < late {
			c.problem("four loads took only %s", took)
		}
	})
}

func TestABusyZoneGetsHelp(t *testing.T) {
	simulate(t, distant, func(c *cluster) {
		backendsUsed := func() int {
			var loads sync.WaitGroup
			for range 3 {
				loads.Go(func() {
					_ = c.clientOf(c.fe[0]).send(&load{mode: ungroup, stream: true, rows: 4, lasts: 2 * time.Second})
				})
			}
			var used []*trigger
			for _, n := range c.be {
				used = append(used, c.before(1, event{kind: request, peer: n, name: httpService}, func(*op) {}))
			}
			loads.Wait()
			return len(slices.DeleteFunc(used, func(u *trigger) bool { return !u.within(time.Millisecond) }))
		}
		calm := backendsUsed()
		c.be[0].saturated.Store(true)
		backendsUsed()
		if busy := backendsUsed(); calm != 1 || busy != 3 {
			c.problem("loads go to %d backends, and to %d once the near one is busy; want 1 and 3", calm, busy)
		}
	})
}
