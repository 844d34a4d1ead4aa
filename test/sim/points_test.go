package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/block"
)

// pointsDDL creates a table of points for the lines `name point=1i,n=1i`.
func (c *cluster) pointsDDL(name string) string {
	return fmt.Sprintf(`CREATE TABLE IF NOT EXISTS d.%s (time DATETIME(6) WITH LOCAL TIME ZONE NOT NULL, n BIGINT, point BIGINT) DUPLICATE KEY(time) DISTRIBUTED BY RANDOM %s, "merge_points" = "true")`,
		name, c.tableProperties())
}

// pointTable has points whose values are sent one after the other. So a point has one sender at a time, though a table has several.
type pointTable struct {
	name string

	mu sync.Mutex
	// idle are the points that a sender has given back.
	idle []int
	// allowed has the values that each point may end with: the last acknowledged one, or 0 for no row, and all that
	// got no acknowledgement, since those may arrive at any time.
	allowed [][]int64
}

func (t *pointTable) newPoint() (point int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.allowed = append(t.allowed, []int64{0})
	return len(t.allowed) - 1
}

// takeIdle returns the point that was given back last, or else a new one.
func (t *pointTable) takeIdle() (point int) {
	t.mu.Lock()
	if len(t.idle) == 0 {
		t.mu.Unlock()
		return t.newPoint()
	}
	defer t.mu.Unlock()
	point = t.idle[len(t.idle)-1]
	t.idle = t.idle[:len(t.idle)-1]
	return point
}

func (t *pointTable) giveBack(point int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.idle = append(t.idle, point)
}

// send gives a point a value other than 0, after some other lines.
func (t *pointTable) send(cl *client, to *node, how mode, point int, n int64, others string) (acked bool) {
	body := fmt.Appendf(nil, "%s%s point=%di,n=%di %d000000000", others, t.name, point, n, point+1)
	status, text := cl.post(cl.maxWait, to.httpAddr()+"/write?db=d", how, "", body)
	t.mu.Lock()
	defer t.mu.Unlock()
	switch status {
	case http.StatusNoContent:
		t.allowed[point][0] = n
		return true
	case 0, http.StatusServiceUnavailable:
	default:
		cl.c.problem("%s: the value %d of point %d gets %d %s", t.name, n, point, status, text)
	}
	t.allowed[point] = append(t.allowed[point], n)
	return false
}

// audit demands that each point has one row, with a value that nothing acknowledged has corrected. The senders must have stopped.
func (t *pointTable) audit(c *cluster) (wrong []string) {
	type row struct{ point, n int64 }
	rows, err := readTable(&drawnTable{c: c, name: "d"}, t.name, func(b *block.Block, i int) row {
		if b.Col(2).IsNull(i) {
			return row{point: -1}
		}
		return row{b.Col(2).Int64(i), b.Col(1).Int64(i)}
	}, func([]row) {})
	if err != nil {
		return []string{err.Error()}
	}
	values := map[int64][]int64{}
	for _, r := range rows {
		values[r.point] = append(values[r.point], r.n)
	}
	for point, allowed := range t.allowed {
		got := values[int64(point)]
		if got == nil {
			got = []int64{0}
		}
		if len(got) > 1 || !slices.Contains(allowed, got[0]) {
			wrong = append(wrong, fmt.Sprintf("point %d of %s has the values %v, want one of %v", point, t.name, got, allowed))
		}
	}
	return wrong
}

func definePoints(d *drawnTable, _ *rand.Rand) {
	if d.c.oldLevel == 0 {
		d.points = &pointTable{name: d.name + "_points"}
		d.chores = append(d.chores, d.c.pointsDDL(d.points.name))
	}
}

// correctPoint sends some values of a new point or of a recent one, each through any node. Some come with enough other
// lines to make the table hot.
func correctPoint(_ context.Context, a actor) {
	t := a.table.points
	if t == nil {
		return
	}
	point := oneOf(a.rng, t.newPoint, t.takeIdle)()
	defer t.giveBack(point)
	for range 1 + a.rng.IntN(4) {
		to, how, n := oneOf(a.rng, a.table.c.nodes()...), oneOf(a.rng, a.table.modes...), 1+a.rng.Int64N(1000)
		var others string
		if a.rng.IntN(40) == 0 {
			others = t.filler(hotLines)
		}
		acked := t.send(a.client, to, how, point, n, others)
		a.table.c.note(a.table.name, "point %d, %s, acknowledged %t: value %d, %s through %s", point, a.feature, acked, n, how, to.name)
	}
}

// hotLines is more than the rows in some seconds for which the leader spreads a DUPLICATE KEY table.
const hotLines = 30_000

// filler returns lines that are all one point, which the audit ignores.
func (t *pointTable) filler(lines int) string { return strings.Repeat(t.name+" n=1i 1\n", lines) }

// withPoints runs a case on a table of points, and audits that once the faults have healed.
func withPoints(t *testing.T, s settings, run func(c *cluster, points *pointTable, owner, other *node)) {
	simulate(t, s, func(c *cluster) {
		points := &pointTable{name: "m"}
		c.client().mustExec(c.pointsDDL(points.name))
		owner, other := c.backendOf(points.name)
		run(c, points, owner, other)
		c.heal()
		c.until(time.Minute, "all nodes are up", c.up)
		time.Sleep(30 * time.Second)
		for _, text := range points.audit(c) {
			c.problem("%s", text)
		}
	})
}

// Each point gets a value through one backend, and its correction through the next.
func TestACorrectionWinsInAHotTable(t *testing.T) {
	for name, tc := range map[string]struct {
		lines int
		// slowCommits saturates the table's backend, so that others must help.
		slowCommits bool
	}{
		"hot":       {lines: 1500},
		"saturated": {lines: 4000, slowCommits: true},
	} {
		t.Run(name, func(t *testing.T) {
			withPoints(t, automatic, func(c *cluster, points *pointTable, owner, _ *node) {
				const rate, seconds = 5, 5
				if tc.slowCommits {
					defer c.whenever(event{kind: request, node: owner, name: commitService}, func(o *op) { o.delay = time.Second }).disarm()
				}
				cl, others := c.client(), points.filler(tc.lines)
				for start, i := time.Now(), 0; time.Since(start) < seconds*time.Second; i++ {
					time.Sleep(time.Until(start.Add(time.Duration(i) * time.Second / rate)))
					point := points.newPoint()
					for n := range 2 {
						if acked := points.send(cl, c.be[(i+n)%len(c.be)], async, point, int64(1+n), others); !acked {
							c.problem("a value of point %d is refused", point)
						}
					}
				}
				if origins := c.commitsOf("m").origins; tc.slowCommits && len(origins) < 2 {
					c.problem("no other backend has helped")
				}
			})
		})
	}
}

// A backend dies with a value in its WAL that corrects a stored one. One point is corrected once more, and the other is not.
func TestACorrectionWinsAcrossAFailover(t *testing.T) {
	for name, oneCopy := range map[string]bool{"with a witness": false, "with the only WAL down": true} {
		for _, how := range []mode{async, synced} {
			t.Run(name+", "+string(how), func(t *testing.T) {
				s := automatic
				s.oneCopy, s.interval = oneCopy, "2000"
				withPoints(t, s, func(c *cluster, points *pointTable, owner, other *node) {
					cl, twice, once := c.client(), points.newPoint(), points.newPoint()
					send := func(to *node, how mode, point int, n int64) {
						c.until(2*time.Minute, "the value is acknowledged", func() bool { return points.send(cl, to, how, point, n, "") })
					}
					send(owner, async, twice, 1)
					send(owner, async, once, 1)
					time.Sleep(10 * time.Second)
					send(owner, async, twice, 2)
					send(owner, async, once, 2)
					owner.kill()
					restart := time.AfterFunc(40*time.Second, owner.start)
					send(other, how, twice, 1) // it changes no stored value
					if pending := restart.Stop(); pending {
						time.Sleep(20 * time.Second)
						owner.start()
					} else if !oneCopy {
						c.problem("the correction has waited for the dead backend")
					}
				})
			})
		}
	}
}
