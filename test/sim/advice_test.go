package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/client/admin"
	"dorisgo/test/effort"
)

// recoveryTime is how long a cluster has to become healthy. A replica is replaced after a minute, and a failed clone
// pauses for up to another.
const recoveryTime = 150 * time.Second

// operator meets troubles, and knows of them only what the status says.
type operator struct {
	*statusWatch
	rng *rand.Rand
}

// trouble befalls a healthy cluster. It may take a majority of the nodes.
type trouble struct {
	name  string
	begin func(o *operator)
}

var troubles = []trouble{
	{"another program fills a disk", func(o *operator) {
		n := o.smallestDisk()
		o.change(func() { o.c.fillDisk(n) })
		_ = o.c.client().send(bulkLoad(o.rng, bulkSize/4)) // its large tablets miss a version too
	}},
	{"loads fill a disk", func(o *operator) {
		cl, n := o.c.client(), o.smallestDisk()
		for range 30 {
			time.Sleep(time.Second)
			if u := n.present().disk.usage(); u.UsedBytes*10 < u.TotalBytes*9 {
				_ = cl.send(bulkLoad(o.rng, bulkSize/8)) // a second disk may be full too
			}
		}
	}},
	{"a small disk joins", func(o *operator) {
		n := o.addBackend(oneOf(o.rng, o.c.be...).zone, bulkSize/3+o.rng.Int64N(bulkSize/6))
		for range time.Minute / lookEvery {
			time.Sleep(lookEvery)
			if u := n.present().disk.usage(); u.UsedBytes*10 > u.TotalBytes*9 {
				o.c.t.Fatalf("moves have filled the disk of %s: %+v", n.name, u)
			}
		}
	}},
	{"a hasty rolling restart", (*operator).restartHastily},
	{"nodes are down", func(o *operator) {
		for range 1 + o.rng.IntN(3) {
			n, end := oneOf(o.rng, o.c.nodes()...), oneOf(o.rng, (*node).kill, (*node).powerOff)
			o.change(func() { end(n) })
		}
	}},
	{"backends cannot be dialled", func(o *operator) {
		for _, n := range o.c.be[:2+o.rng.IntN(len(o.c.be)-1)] {
			o.change(func() { o.c.breakLinks("refused-in", n, o.c.nodes()...) })
		}
	}},
	{"links of backends fail", func(o *operator) {
		for range 1 + o.rng.IntN(2) {
			n, others := oneOf(o.rng, o.c.be...), oneOf(o.rng, o.c.fe, o.c.be, o.c.nodes())
			o.change(func() { o.c.breakLinks(oneOf(o.rng, "refused", "refused-in", "refused-out", "silent"), n, others...) })
		}
	}},
	{"disks hang", func(o *operator) {
		for range 1 + o.rng.IntN(2) {
			o.change(func() { o.c.slowDisk(oneOf(o.rng, o.c.be...), forever) })
		}
	}},
}

func (o *operator) smallestDisk() *node {
	return slices.MinFunc(o.c.be, func(a, b *node) int { return int(a.capacity.total.Load() - b.capacity.total.Load()) })
}

// restartHastily stops a backend before the last one has its clones, so that acknowledged rows wait for a majority.
func (o *operator) restartHastily() {
	c := o.c
	order := o.rng.Perm(len(c.be))
	c.holdClones(true)
	o.change(c.be[order[0]].stop)
	time.Sleep(grace)
	o.change(c.be[order[0]].start)
	c.until(time.Minute, "all nodes are up", c.up)
	o.change(c.be[order[1]].stop)
	time.Sleep(3 * time.Minute)
	o.change(func() { c.holdClones(false) })
	time.Sleep(3 * grace) // the start of the backend would wake the replays
}

func (o *operator) addBackend(zone string, capacity int64) *node {
	if zone != "" {
		o.c.zones += zone
	}
	n := o.c.addBackend()
	n.setCapacity(capacity)
	return n
}

// follow acts on the advice of the status. Where that offers two remedies, the figures in the status decide.
func (o *operator) follow(s *admin.Status) {
	c := o.c
	if s == nil { // the frontends answer that too few of them run
		for _, n := range c.fe {
			n.start()
		}
		return
	}
	for _, p := range s.Problems {
		named := slices.DeleteFunc(c.nodes(), func(n *node) bool { return !strings.Contains(p.What, " "+n.ip.String()+":") })
		says := func(words string) bool { return strings.Contains(p.Cure, words) }
		switch {
		case says("check the firewalls"), says("mend the link"):
			c.mend()
		case says("check that disk"):
			c.slow.mend(named[0])
			named[0].start()
		case says("start it"):
			if named[0].present().over() {
				named[0].start()
			} else { // it is cut off, or its disk hangs, which its log says
				c.mend()
				c.slow.mend(named[0])
			}
		case says("add a backend") && o.hasOwnFiles(s, named[0]):
			o.addBackend(named[0].zone, 20*bulkSize)
		case says("remove other programs' files") && !o.hasOwnFiles(s, named[0]):
			named[0].capacity.foreign.Store(0)
		}
	}
}

// hasOwnFiles reports whether the status shows that a backend's data are at least a quarter of its disk.
func (o *operator) hasOwnFiles(s *admin.Status, n *node) bool {
	b := s.Backends[slices.IndexFunc(s.Backends, func(b admin.Backend) bool { return b.Address == n.addr(heartbeatPort) })]
	return b.Data != nil && b.Total != nil && *b.Data*4 >= *b.Total
}

// meet lets a trouble last for a while. Then it passes by itself, or the operator follows the status.
func (o *operator) meet(t trouble, passes bool) {
	c := o.c
	c.note("sim", "the trouble: %s", t.name)
	t.begin(o)
	time.Sleep(2*grace + upTo(o.rng, time.Minute))
	if passes {
		c.note("sim", "the trouble passes")
		o.change(c.heal)
		for _, n := range c.be {
			n.capacity.foreign.Store(0)
		}
		time.Sleep(grace)
	}
	// One trouble may hide another, as a frontend that is down hides a backend. And rows do not pass.
	for range 3 {
		if s := o.status(); !o.healthy() && (!passes || strings.Contains(describeStatus(s), "% full")) {
			c.note("sim", "the operator follows the status")
			o.change(func() { o.follow(s) })
		}
		for end := time.Now().Add(recoveryTime); !o.healthy() && time.Now().Before(end); {
			time.Sleep(lookEvery)
		}
		if o.healthy() || c.up() {
			break
		}
	}
	if !o.healthy() {
		c.t.Fatalf("the cluster has not recovered since %s: %s", t.name, describeStatus(o.status()))
	}
	time.Sleep(grace + answerTime) // for probes that have no excuse
}

// simulateTroubles gives the backends disks of different sizes, of which the first load takes a quarter to a half.
func simulateTroubles(t *testing.T, s settings, scenario func(*operator)) {
	s.beKeys = append(slices.Clip(s.beKeys), fmt.Sprint("storage_flood_stage_left_capacity_bytes=", floorBytes), "inline_rowset_max_bytes=4096")
	s.brief = true
	simulateLasting(t, s, func(c *cluster) {
		rng := c.random("troubles")
		for i, at := range rng.Perm(len(c.be)) {
			c.be[at].setCapacity(int64(2+2*i)*bulkSize + rng.Int64N(bulkSize))
		}
		c.createBulk()
		c.client().mustSend(bulkLoad(rng, bulkSize))
		o := &operator{c.watchStatus(), rng}
		defer o.stop()
		time.Sleep(2 * grace) // until the leader knows the sizes
		scenario(o)
	})
}

// meetRandomTroubles is a run of TestRandomFaults.
func meetRandomTroubles(t *testing.T, seed uint64) {
	s := randomSettings(seed)
	s.oneCopy = false // the only copy of an async row may be on a backend that is down
	s.oldLevel = 0
	s.zones = ""
	if seed%2 == 0 {
		s.zones = "abc"
	}
	simulateTroubles(t, s, func(o *operator) {
		for range 2 {
			o.meet(oneOf(o.rng, troubles...), o.rng.IntN(3) == 0)
		}
	})
}

func TestTheStatusLeadsOutOfTrouble(t *testing.T) {
	effort.Needs(t, effort.Broad)
	for _, trouble := range troubles[:effort.Pick(1, 2, len(troubles))] {
		t.Run(trouble.name, func(t *testing.T) {
			simulateTroubles(t, lasting, func(o *operator) { o.meet(trouble, false) })
		})
	}
}
