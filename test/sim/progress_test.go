package sim

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/router"
)

const (
	// grace is how long a cluster has to find its way round a lasting fault.
	grace = 15 * time.Second
	// roundsApart is the pause between the two rounds of probes, in which a suspicion may wear off.
	roundsApart = 30 * time.Second
	// answerTime is how long a probe waits for each answer, and for async rows to become visible, beyond the group's interval.
	answerTime = 10 * time.Second
	// samples is the number of INSERTs through each frontend that a median needs.
	samples = 7
)

// progress demands that a cluster serves its clients while faults last.
type progress struct {
	c *cluster
	// tables has one for each backend, named after it. That backend is the first choice for the table's loads.
	tables []string
	keys   atomic.Int64
	// undecided counts the two-phase loads that probes have begun and not committed.
	undecided atomic.Int64

	mu sync.Mutex
	// want are the rows that probes have left in each table.
	want map[string][]row
	// failures are by the probe's name.
	failures map[string][]string
}

// simulateLasting is simulate for faults that last, with the tables of the probes.
func simulateLasting(t *testing.T, s settings, scenario func(*cluster)) {
	t.Helper()
	g, stop := newClockGuard(t)
	defer stop()
	simulate(t, s, func(c *cluster) {
		g.guard(c)
		c.progress = &progress{c: c, want: map[string][]row{}, failures: map[string][]string{}}
		c.progress.createTables()
		scenario(c)
		if c.progress.undecided.Load() > 0 {
			c.heal()
			c.abortForgotten()
		}
	})
}

func (p *progress) createTables() {
	admin := attempt{client: p.c.client(), table: "candidate"}
	const plain = " (k BIGINT NOT NULL, v BIGINT) DUPLICATE KEY(k) "
	admin.mustExec(admin.expand("CREATE TABLE d.scratch" + plain + "DISTRIBUTED BY HASH(k) $properties)"))
	admin.mustExec(admin.expand("CREATE TABLE d.parted" + plain + "AUTO PARTITION BY LIST (k) () DISTRIBUTED BY HASH(k) $properties)"))
	for len(p.tables) < len(p.c.be) {
		admin.mustExec(admin.expand(createKeyed))
		if name := "at_" + p.c.firstChoice(admin.table).name; slices.Contains(p.tables, name) {
			admin.mustExec(admin.expand("DROP TABLE $table FORCE"))
		} else {
			admin.mustExec(admin.expand("ALTER TABLE $table RENAME " + name))
			p.tables = append(p.tables, name)
		}
	}
	time.Sleep(time.Second) // for all nodes to hear of them
}

// firstChoice is the backend that gets a table's small loads in a sound cluster.
func (c *cluster) firstChoice(name string) (n *node) {
	table, _ := c.table(name)
	var all []*meta.Backend
	for _, b := range c.be {
		all = append(all, &meta.Backend{ID: b.backend().ID, Alive: true})
	}
	id, err := new(router.Router).Group(router.Table{ID: table.ID}, all)
	if err != nil {
		c.t.Fatal(err)
	}
	c.view(func(st *meta.State) { n = c.nodeOf(st, id) })
	return n
}

// demand is called when the lasting faults are in place. After the grace, some frontend must be ready, every probe must
// succeed at the first try through each that is, and the leader must stay. Clients write from the start unless idle is set.
func (p *progress) demand(idle bool) {
	c, due := p.c, time.Now().Add(grace)
	if idle {
		time.Sleep(grace)
	}
	stop := p.trickle(due)
	time.Sleep(time.Until(due))
	term := c.term()
	p.round()
	time.Sleep(roundsApart)
	p.round()
	stop()
	if now := c.term(); now != term || term == 0 {
		c.problem("leadership has not settled: the leader's term was %d after %s, and is %d now (0 is no leader)", term, grace, now)
	}
	p.report()
}

// isReady asks a frontend as a load balancer does.
func (c *cluster) isReady(n *node) bool {
	cl := c.clientOf(n)
	defer cl.close()
	cl.maxWait = time.Second
	return cl.get("/api/health/ready") == http.StatusOK
}

// ready are the frontends that say so. There must be one.
func (p *progress) ready() []*node {
	ready := slices.DeleteFunc(slices.Clone(p.c.fe), func(n *node) bool { return !p.c.isReady(n) })
	if len(ready) == 0 {
		p.c.problem("no frontend is ready at %.1f", time.Since(p.c.history.began).Seconds())
	}
	return ready
}

// round runs all probes at once, so that none is spared by what the cluster has learnt from another's failure.
func (p *progress) round() {
	var running sync.WaitGroup
	for _, n := range p.ready() {
		p.c.note("sim", "%s is ready, and gets all probes", n.name)
		for _, table := range p.tables {
			for _, pr := range keyProbes {
				running.Go(func() { p.try(pr, n, table, true) })
			}
		}
		for _, pr := range otherProbes {
			running.Go(func() { p.try(pr, n, "", true) })
		}
	}
	running.Wait()
}

// trickle keeps running random probes through ready frontends. Those that begin after due must succeed.
func (p *progress) trickle(due time.Time) (stop func()) {
	ctx, cancel := context.WithCancel(p.c.users.ctx)
	rng := p.c.random("trickle")
	var running sync.WaitGroup
	running.Go(func() {
		for retry.Sleep(ctx, 400*time.Millisecond) {
			pr := oneOf(rng, keyProbes...)
			n, table := oneOf(rng, p.c.fe...), oneOf(rng, p.tables...)
			running.Go(func() {
				if must := passed(due); p.c.isReady(n) {
					p.try(pr, n, table, must)
				}
			})
		}
	})
	return func() { cancel(); running.Wait() }
}

func (p *progress) newAttempt(through *node, table string) attempt {
	cl := p.c.clientOf(through)
	cl.maxWait = answerTime
	if interval, err := time.ParseDuration(p.c.interval + "ms"); err == nil { // not for auto
		cl.maxWait += interval
	}
	return attempt{cl, table, p.keys.Add(1)}
}

func (p *progress) try(pr probe, through *node, table string, must bool) {
	a, began := p.newAttempt(through, table), time.Now()
	defer a.close()
	err := pr.try(a)
	if err == nil || !must {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.failures[pr.name] = append(p.failures[pr.name], fmt.Sprintf("at %.1f %s %s %s, after %s: %v",
		began.Sub(p.c.history.began).Seconds(), a.name, through.name, table, time.Since(began).Round(time.Millisecond), err))
}

// report has the first and the last failure of each probe, with the times of the history.
func (p *progress) report() {
	for _, name := range slices.Sorted(maps.Keys(p.failures)) {
		all := p.failures[name]
		shown := slices.Compact([]string{all[0], all[len(all)-1]})
		p.c.problem("%s fails %d times:\n%s", name, len(all), strings.Join(shown, "\n"))
	}
	clear(p.failures)
}

func (p *progress) remember(table string, r row) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.want[table] = append(p.want[table], r)
}

// audit compares the replicas of the probes' tables, and wants each acknowledged write in them.
func (p *progress) audit(report reporter) {
	for _, table := range p.tables {
		stored := map[int64]int64{}
		for _, r := range p.c.rows(table, report) {
			stored[r[0]] = r[1]
		}
		if i := slices.IndexFunc(p.want[table], func(r row) bool { return stored[r[0]] != r[1] }); i >= 0 {
			r := p.want[table][i]
			report("key %d of %s has the value %d, want %d", r[0], table, stored[r[0]], r[1])
		}
	}
}

// medians are the times of an INSERT, by table and mode, over all ready frontends. A failed one counts as answerTime.
func (p *progress) medians(perFrontend int) map[string]time.Duration {
	medians, ready := map[string]time.Duration{}, p.ready()
	for _, table := range p.tables {
		for _, m := range allModes {
			var times []time.Duration
			for _, n := range ready {
				a := p.newAttempt(n, table)
				for range perFrontend {
					began := time.Now()
					if err := a.load(load{mode: m}); err != nil {
						times = append(times, answerTime)
					} else {
						times = append(times, time.Since(began))
					}
				}
				a.close()
			}
			if len(times) > 0 {
				slices.Sort(times)
				medians[fmt.Sprintf("%s in %s", table, m)] = times[len(times)/2]
			}
		}
	}
	return medians
}

// demandSpeed wants each median to be at most twice the usual one.
func (p *progress) demandSpeed(usual map[string]time.Duration) {
	now := p.medians(samples)
	for _, name := range slices.Sorted(maps.Keys(now)) {
		p.c.note("sim", "the median INSERT into %s takes %s, and usually %s", name, now[name], usual[name])
		if now[name] > 2*usual[name] {
			p.c.problem("the median INSERT into %s takes %s, more than twice the usual %s", name, now[name], usual[name])
		}
	}
}
