package sim

import (
	"cmp"
	"flag"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/test/effort"
)

// slowness is what a slow link adds in each direction, and a slow disk to each fsync.
const slowness = 200 * time.Millisecond

// linkFault befalls the link between a sick node and another one.
type linkFault struct {
	name  string
	begin func(c *cluster, sick, other *node)
}

// In the names, out is what the sick node dials or sends, and in is the opposite.
var linkFaults = []linkFault{
	{"refused", func(c *cluster, sick, other *node) { c.refuse(sick, other); c.refuse(other, sick) }},
	{"refused-out", func(c *cluster, sick, other *node) { c.refuse(sick, other) }},
	{"refused-in", func(c *cluster, sick, other *node) { c.refuse(other, sick) }},
	{"silent", func(c *cluster, sick, other *node) { c.cut(sick, other); c.cut(other, sick) }},
	{"silent-out", func(c *cluster, sick, other *node) { c.cut(sick, other) }},
	{"silent-in", func(c *cluster, sick, other *node) { c.cut(other, sick) }},
	{"narrow", func(c *cluster, sick, other *node) { c.narrow(sick, other); c.narrow(other, sick) }},
	{"narrow-out", func(c *cluster, sick, other *node) { c.narrow(sick, other) }},
	{"slow", func(c *cluster, sick, other *node) { c.stall(slowness, sick, other); c.stall(slowness, other, sick) }},
}

func (f linkFault) between(c *cluster, sick *node, others []*node) {
	for _, other := range others {
		if other != sick {
			f.begin(c, sick, other)
		}
	}
}

var nodeFaults = []struct {
	name  string
	begin func(*cluster, *node)
}{
	{"slow-disk", func(c *cluster, n *node) { c.slowDisk(n, slowness) }},
	{"hung-disk", func(c *cluster, n *node) { c.slowDisk(n, forever) }},
	{"no-power", func(_ *cluster, n *node) { n.powerOff() }},
}

// roles names the nodes of a sound cluster.
func (c *cluster) roles() map[string][]*node {
	leader := slices.Index(c.fe, c.leader())
	return map[string][]*node{
		"leader": {c.fe[leader]}, "follower": {c.fe[(leader+1)%len(c.fe)]}, "frontends": c.fe,
		"backend": c.be[:1], "peer": c.be[1:2], "backends": c.be, "all": c.nodes(),
	}
}

// lastingCases begin a fault. Their names are the sick node's role, the role at the other end of its links, and the fault.
func lastingCases() map[string]func(*cluster) {
	cases := map[string]func(*cluster){
		"nobody/sound": func(*cluster) {},
		"leader-to-backends/refused-while-they-start": func(c *cluster) { restartBackendsBehind(c, c.refuse) },
		"leader-to-backends/silent-while-they-start":  func(c *cluster) { restartBackendsBehind(c, c.cut) },
		"follower-to-all/slow-with-its-disk": func(c *cluster) {
			sick := c.roles()["follower"][0]
			linkFaults[len(linkFaults)-1].between(c, sick, c.nodes())
			c.slowDisk(sick, slowness)
		},
	}
	for sick, ends := range map[string][]string{
		"backend":  {"backends", "frontends", "all", "peer", "leader", "follower"},
		"leader":   {"backends", "frontends", "follower"},
		"follower": {"backends", "frontends"},
	} {
		for _, f := range nodeFaults {
			cases[sick+"-itself/"+f.name] = func(c *cluster) { f.begin(c, c.roles()[sick][0]) }
		}
		for _, end := range ends {
			for _, f := range linkFaults {
				cases[sick+"-to-"+end+"/"+f.name] = func(c *cluster) { f.between(c, c.roles()[sick][0], c.roles()[end]) }
			}
		}
	}
	return cases
}

// restartBackendsBehind restarts all backends with a fault on their way to the leader.
func restartBackendsBehind(c *cluster, fault func(from *node, to ...*node)) {
	leader := c.leader()
	for _, n := range c.be {
		n.kill()
		fault(n, leader)
		n.start()
	}
}

// lasting are cheap settings, since there are many cases.
var lasting = func() settings {
	s := defaults
	s.interval, s.buckets = "auto", 1
	s.brief = true
	s.feKeys = []string{"metadata_compare_interval_second=60"}
	return s
}()

// Each case leaves a majority of frontends and of replicas that reach each other. All cases together take minutes,
// so they run only if -run names this test.
func TestLastingFaults(t *testing.T) {
	cases := lastingCases()
	chief := []string{"backend-to-backends/refused", "backend-itself/hung-disk", "leader-to-backends/silent", "follower-to-backends/refused"}
	run := func(name string, level effort.Level, begin func(*cluster), idle bool) {
		t.Run(name, func(t *testing.T) {
			effort.Needs(t, level)
			simulateLasting(t, lasting, func(c *cluster) {
				c.progress.medians(1) // opens the connections that the fault is to hit
				begin(c)
				c.progress.demand(idle)
			})
		})
	}
	for i, name := range slices.Sorted(maps.Keys(cases)) {
		if slices.Contains(chief, name) {
			run(name, effort.Usual, cases[name], false)
			run(name+"-while-idle", effort.Full, cases[name], true)
		} else if namedByFlag("Lasting") || i%5 == 0 {
			run(name, effort.Full, cases[name], false)
		}
	}
}

func namedByFlag(word string) bool {
	return strings.Contains(flag.Lookup("test.run").Value.String(), word)
}

func TestASlowBackendSlowsNoTable(t *testing.T) {
	cases := lastingCases()
	for _, name := range effort.Sample([]string{"backend-to-all/slow", "backend-to-backends/slow", "backend-itself/slow-disk", "backend-to-frontends/slow"}, 2) {
		t.Run(name, func(t *testing.T) {
			simulateLasting(t, lasting, func(c *cluster) {
				usual := c.progress.medians(samples)
				cases[name](c)
				for _, wait := range []time.Duration{grace, roundsApart} {
					stop := c.progress.trickle(time.Now().Add(grace))
					time.Sleep(wait)
					stop()
					c.progress.demandSpeed(usual)
				}
				c.progress.report()
			})
		})
	}
}

// outlastRandomFaults is TigerBeetle's liveness mode. Faults hit a cluster under load. Then a core of its nodes is healed,
// and must make progress while the others keep their faults and get more.
func (c *cluster) outlastRandomFaults() {
	rng := c.random("lasting")
	c.startS3() // for the faults that involve it
	stop := c.work(c.workload(allModes))
	defer stop()
	time.Sleep(time.Second + upTo(rng, 3*time.Second))
	sick := c.drawSick(rng)
	for range rng.IntN(3) {
		oneOf(rng, faults...)(c, c.random("fault"))
		time.Sleep(upTo(rng, 4*time.Second))
	}
	c.healAllBut(sick)
	for _, n := range sick {
		for range oneOf(rng, 1, 1, 2, 3) {
			if rng.IntN(4) == 0 {
				oneOf(rng, nodeFaults...).begin(c, n)
			} else {
				oneOf(rng, linkFaults...).between(c, n, oneOf(rng, c.fe, c.be, c.nodes(), []*node{oneOf(rng, c.others(n)...)}))
			}
		}
	}
	// The workload is there to be caught in the middle of its requests. The probes cost less.
	time.AfterFunc(upTo(rng, 2*grace), stop)
	c.progress.demand(rng.IntN(4) == 0)
	c.heal()
	stop()
	c.abortForgotten()
}

// drawSick chooses the nodes outside the core, which keeps a majority of the frontends and of each tablet's replicas.
func (c *cluster) drawSick(rng *rand.Rand) []*node {
	frontends := []*node{oneOf(rng, cmp.Or(c.leader(), c.fe[0]), oneOf(rng, c.fe...))}
	backends := []*node{oneOf(rng, c.be...)}
	// With three zones, no tablet has two replicas in one of them, and no WAL both of its copies.
	if zone := backends[0].zone; rng.IntN(2) == 0 && strings.Contains(c.zones, zoneNames[2:]) {
		backends = slices.DeleteFunc(slices.Clone(c.be), func(n *node) bool { return n.zone != zone })
	}
	return oneOf(rng, frontends, backends, slices.Concat(frontends, backends))
}

// healAllBut ends the faults of the other nodes, and of the links among those.
func (c *cluster) healAllBut(sick []*node) {
	for _, n := range sick {
		c.note("fault", "%s is outside the core, which is healed", n.name)
	}
	c.mu.Lock()
	c.triggers = nil
	c.mu.Unlock()
	core := slices.DeleteFunc(c.nodes(), func(n *node) bool { return slices.Contains(sick, n) })
	for _, n := range core {
		for _, other := range core {
			c.net.change(n, other, (*link).mend)
		}
		n.start()
	}
}
