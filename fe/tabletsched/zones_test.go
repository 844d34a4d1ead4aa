package tabletsched

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"dorisgo/fe/reports"
	"dorisgo/meta"
	"dorisgo/meta/placement"
)

// zoned has a backend for each word of sites, which is a zone, or zone/machine. "-" is no zone.
func zoned(t testing.TB, sites string) (*cluster, []int64) {
	c := newCluster(t, 0)
	for site := range strings.FieldsSeq(sites) {
		c.locate(c.join(""), site)
	}
	return c, c.backends()
}

func (c *cluster) locate(id int64, site string) {
	zone, machine, _ := strings.Cut(site, "/")
	c.do(&meta.SetSite{BackendID: id, BootEpoch: 1, Site: meta.Site{Zone: strings.Trim(zone, "-"), Machine: machine}})
}

// filled makes a table with rows, whose tablets are all on the same backends.
func (c *cluster) filled(tablets int, on ...int64) int64 {
	id := c.table(fmt.Sprint("t", c.index), slices.Repeat([][]int64{on}, tablets)...).ID
	c.commit(id)
	return id
}

// wantZones checks each tablet's zones, sorted and joined.
func (c *cluster) wantZones(table int64, want ...string) {
	c.t.Helper()
	for b := range c.tableByID(table).Buckets {
		var zones []string
		for _, id := range c.on(table, b) {
			zones = append(zones, c.st.Backend(id).Site.Zone)
		}
		slices.Sort(zones)
		if got := strings.Join(zones, ""); !slices.Contains(want, got) {
			c.t.Fatalf("bucket %d is in the zones %q, want one of %q", b, got, want)
		}
	}
}

// adds plans once a second, and counts the new replicas.
func (c *cluster) adds(in *Input, seconds int) (n int) {
	for range seconds {
		in.NowMs += 1000
		n += len(c.step(in).Adds)
	}
	return n
}

func (c *cluster) setAllAlive(alive bool, ids ...int64) {
	for _, id := range ids {
		c.setAlive(id, alive)
	}
}

// Tablets that begin on the first backends spread at a bounded pace, and always have all their good replicas.
func TestOldTabletsSpread(t *testing.T) {
	for _, tt := range []struct {
		sites string
		n     int
		zones string
		// loads are the replicas of each backend in the end, sorted.
		loads string
	}{
		{"a a b b c c", 3, "abc", "[6 6 6 6 6 6]"},
		{"a a b b c c", 2, "ab ac bc", "[4 4 4 4 4 4]"},
		{"a a b b c c", 1, "a b c", "[2 2 2 2 2 2]"},
		{"a a a b b b c c c", 5, "aabbc aabcc abbcc", "[6 6 6 7 7 7 7 7 7]"},
		{"c c c c a b", 3, "abc", "[3 3 3 3 12 12]"},
		{"c c c c a b", 5, "abccc", "[9 9 9 9 12 12]"},
		{"a a a b b b", 3, "aab abb", "[6 6 6 6 6 6]"},
		{"a a a a", 3, "aaa", "[9 9 9 9]"},
		{"a a a b c d", 3, "abc abd acd bcd", "[4 4 4 8 8 8]"},
		{"a a b -", 3, "ab", "[6 6 12 12]"},
		{"-/1 -/1 -/1 -/1 -/2 -/3", 3, "", "[3 3 3 3 12 12]"},
		{"a/1 a/1 b/2 a/3", 3, "aab", "[6 6 12 12]"},
	} {
		t.Run(fmt.Sprint(tt.sites, " ", tt.n), func(t *testing.T) {
			c, be := zoned(t, tt.sites)
			id, in := c.filled(12, be[:tt.n]...), input()
			in.Limits.MaxBalancing = 3
			for range 60 {
				c.adds(in, 1)
				moving := 0
				for _, tablet := range c.tableByID(id).Partitions[0].Tablets {
					moving += len(tablet.Replicas) - tt.n
				}
				if unhealthy := Make(c.st, input()).Unhealthy; moving > 3 || unhealthy > 0 {
					t.Fatalf("%d tablets move, and %d lack a good replica", moving, unhealthy)
				}
			}
			if n := c.adds(in, 3); n > 0 {
				t.Errorf("%d replicas still move", n)
			}
			c.wantHealthy(0)
			c.wantZones(id, strings.Split(tt.zones, " ")...)
			if got := fmt.Sprint(slices.Sorted(maps.Values(c.count()))); got != tt.loads {
				t.Errorf("the backends have %s replicas, want %s", got, tt.loads)
			}
		})
	}
}

func TestWhatDoesNotSpread(t *testing.T) {
	for name, change := range map[string]func(c *cluster, in *Input, be []int64){
		"without sites": func(c *cluster, _ *Input, be []int64) {
			for _, id := range be {
				c.locate(id, "-")
			}
		},
		"disable_balance":          func(_ *cluster, in *Input, _ []int64) { in.Limits.DisableBalance = true },
		"disable_tablet_scheduler": func(_ *cluster, in *Input, _ []int64) { in.Limits.DisableRepair = true },
		"a full disk": func(_ *cluster, in *Input, be []int64) {
			in.Beats = map[int64]reports.Beat{be[2]: {AvailBytes: 1, TotalBytes: 100}}
		},
	} {
		c, in := newCluster(t, 0), input()
		be := []int64{c.join("twins"), c.join("twins"), c.join("")}
		c.locate(be[0], "a")
		c.filled(1, be[:2]...)
		change(c, in, be)
		if n := c.adds(in, 3); n > 0 {
			t.Errorf("%s: %d replicas move", name, n)
		}
	}
}

// The replacement is in the same zone, although backends of other zones have fewer replicas.
func TestReplacementsStayInTheirZone(t *testing.T) {
	for _, leave := range []func(*cluster, int64){
		func(c *cluster, id int64) { c.setAlive(id, false) },
		func(c *cluster, id int64) { c.do(&meta.DecommissionBackend{ID: id}) },
	} {
		c, be := zoned(t, "a b c a b c")
		c.filled(9, be[3])
		id, in := c.filled(4, be[:3]...), input()
		in.Limits.DisableBalance = true
		leave(c, be[0])
		c.converge(in, 60)
		for b := range 4 {
			if on := c.on(id, b); !slices.Equal(on, be[1:4]) {
				t.Errorf("bucket %d is on %v", b, on)
			}
		}
	}
}

func TestAColocatedGroupSpreads(t *testing.T) {
	c, be := zoned(t, "a a b b c c")
	crowded := slices.Repeat([][]int64{be[:3]}, 4)
	tables := []int64{c.colocated(crowded...), c.colocated(crowded...), c.colocated(crowded...)}
	c.converge(input(), 100)
	c.wantTogether(tables)
	c.wantZones(tables[0], "abc")
}

func TestAZoneIsAway(t *testing.T) {
	c, be := zoned(t, "a b c a b c")
	tables, in := []int64{c.filled(2, be[:3]...), c.filled(2, be[3:]...)}, input()
	in.Limits.ZoneDelayMs = 30_000
	expect := func(what string, seconds, want int) {
		t.Helper()
		if n := c.adds(in, seconds); n != want {
			t.Fatalf("%s: %d new replicas, want %d", what, n, want)
		}
	}
	c.setAllAlive(false, be[0], be[3])
	c.commit(tables[0])
	expect("a short outage", 20, 0)
	c.setAlive(be[0], true)
	expect("one backend returns first", 4, 0)
	c.setAlive(be[3], true)
	expect("both are back", 10, 0)
	c.wantHealthy(3)

	c.setAllAlive(false, be[0], be[3])
	expect("the grace", 30, 0)
	expect("a long outage", 10, 4)
	c.wantZones(tables[0], "bbc", "bcc")
	c.setAllAlive(true, be[0], be[3])
	c.converge(in, 60)
	c.wantZones(tables[0], "abc")
	c.wantZones(tables[1], "abc")
}

// A tablet that has no majority without the zone waits for the ordinary delay alone.
func TestUrgentRepairsDoNotWaitForAZone(t *testing.T) {
	for name, tt := range map[string]struct{ on, down []int }{
		"two replicas in the zone": {[]int{0, 1, 3}, []int{0, 3}},
		"two replicas in all":      {[]int{0, 1}, []int{0, 3}},
		"another backend is down":  {[]int{0, 1, 2}, []int{0, 3, 1}},
	} {
		c, be := zoned(t, "a b c a b c")
		pick := func(at []int) (ids []int64) {
			for _, i := range at {
				ids = append(ids, be[i])
			}
			return ids
		}
		id := c.filled(1, pick(tt.on)...)
		c.setAllAlive(false, pick(tt.down)...)
		c.adds(input(), 12)
		if !c.canCommit(id) {
			t.Errorf("%s: the tablet is on %v, without a majority", name, c.on(id, 0))
		}
	}
}

func TestTheEndOfAMove(t *testing.T) {
	moved := func() (*cluster, []int64, int64) {
		c, be := zoned(t, "a a b c")
		id := c.filled(1, be[:3]...)
		c.adds(input(), 2)
		if on := c.on(id, 0); !slices.Equal(on, be) {
			t.Fatalf("the tablet is on %v", on)
		}
		return c, be, id
	}
	c, be, id := moved()
	c.commit(id, be[3])
	if n := c.adds(input(), 10); n > 0 {
		t.Errorf("a new replica that was late is copied %d times again", n)
	}
	c.wantZones(id, "abc")

	c, be, id = moved()
	c.setAllAlive(false, be[:2]...)
	c.adds(input(), 1)
	if !c.canCommit(id) {
		t.Error("the tablet has no majority without the zone of two of its four replicas")
	}
}

// Whatever the sites and the first placement, moves come to an end, and no choice of backends is less crowded.
func TestRandomSites(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		site := rapid.SampledFrom([]string{"a/1", "a/1", "a/2", "a", "b/3", "b/3", "b", "c", "c/4", "d", "-/5"})
		c, be := zoned(t, strings.Join(rapid.SliceOfN(site, 5, 7).Draw(rt, "sites"), " "))
		var tables []int64
		n := rapid.SampledFrom([]int{1, 2, 3, 3, 5}).Draw(rt, "replicas")
		some := func() []int64 { return rapid.Permutation(be).Draw(rt, "backends")[:n] }
		tables = append(tables, c.filled(4, some()...), c.colocated(some(), some()), c.colocated(some(), some()))
		in := input()
		in.Limits.RepairDelayMs = 0
		c.adds(in, 2)
		c.locate(be[0], site.Draw(rt, "new site"))
		c.converge(in, 200)
		c.wantTogether(tables[1:])
		least := placement.CrowdingOf(placement.Widest(placement.Nodes(c.st), n))
		for _, id := range tables {
			for b := range c.tableByID(id).Buckets {
				var set []placement.Node
				for _, on := range c.on(id, b) {
					set = append(set, placement.NodeOf(c.st.Backend(on)))
				}
				if placement.CrowdingOf(set) != least {
					rt.Fatalf("a tablet stays on %v", set)
				}
			}
		}
	})
}
