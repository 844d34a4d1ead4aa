package fitness

import (
	"slices"
	"testing"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

type (
	health = fepb.FrontendHealth
	fault  func(*health)
)

// with is one of three frontends beside three backends.
func with(faults ...fault) *health {
	h := &health{Usable: []int64{1, 2, 3}, Mutual: []int64{1, 2, 3}, DiskUs: 1000, Linked: 2, CanLead: true}
	for _, f := range faults {
		f(h)
	}
	return h
}

func reaches(ids ...int64) fault   { return func(h *health) { h.Usable, h.Mutual = ids, ids } }
func dialledBy(ids ...int64) fault { return func(h *health) { h.Mutual = ids } }
func diskMs(ms int64) fault        { return func(h *health) { h.DiskUs = ms * 1000 } }
func backendMs(ms int64) fault     { return func(h *health) { h.BackendDelayUs = ms * 1000 } }
func frontendMs(ms int64) fault    { return func(h *health) { h.FrontendDelayUs = ms * 1000 } }
func hung(h *health)               { h.DiskHangs, h.CanLead = true, false }
func isolated(h *health)           { h.Linked, h.CanLead = 0, false }
func behind(h *health)             { h.Unready = stale }
func cutFrom(id string) fault      { return func(h *health) { h.Linked, h.Unreached = 1, []string{id} } }

func layoutOf(sets ...[]int64) layout {
	return layout{replicaSets: func() [][]int64 { return sets }}
}

var threeReplicas = layoutOf([]int64{1, 2, 3})

func TestWhoLeadsAndWhoServes(t *testing.T) {
	for name, c := range map[string]struct {
		own, other *health
		want       advantage
		unready    bool
	}{
		"all is sound":                    {with(), with(), none, false},
		"no backend":                      {with(reaches()), with(), moreTablets, true},
		"a minority of backends":          {with(reaches(1)), with(reaches(2, 3)), moreTablets, true},
		"not the last backend":            {with(reaches()), with(reaches(1)), moreTablets, true},
		"a majority of backends":          {with(reaches(1, 2)), with(), moreBackends, false},
		"each lacks a backend":            {with(reaches(1, 2)), with(reaches(2, 3)), none, false},
		"all backends are down":           {with(reaches()), with(reaches()), none, false},
		"no backend can dial":             {with(dialledBy()), with(), moreTablets, false},
		"a hung disk":                     {with(hung), with(), ableToLead, true},
		"all disks hang":                  {with(hung), with(hung), none, false},
		"a busy disk":                     {with(diskMs(90)), with(), none, false},
		"a slow disk":                     {with(diskMs(200)), with(), faster, false},
		"a very slow disk":                {with(diskMs(900)), with(), faster, true},
		"all disks are slow":              {with(diskMs(900)), with(diskMs(600)), none, false},
		"slow links to backends":          {with(backendMs(200)), with(reaches(1, 2)), faster, false},
		"slow links to frontends":         {with(frontendMs(200)), with(), faster, false},
		"the fast one has no backend":     {with(diskMs(900)), with(reaches()), none, false},
		"only the slow one has backends":  {with(reaches()), with(diskMs(900)), moreTablets, true},
		"a slower one has a backend more": {with(reaches(1, 2)), with(diskMs(90)), none, false},
		"followers cannot dial":           {with(isolated), with(behind), ableToLead, false},
		"one follower is cut off":         {with(cutFrom("c")), with(), moreFrontends, false},
		"the other has no majority":       {with(reaches()), with(isolated), none, false},
		"the other is not ready":          {with(reaches()), with(behind), moreTablets, false},
		"the other has just started":      {with(diskMs(900)), with(diskMs(0)), none, false},
		"the other reports nothing":       {with(reaches()), nil, none, false},
	} {
		if got := threeReplicas.asLeader(c.own, c.other); got != c.want {
			t.Errorf("%s: the other frontend %s, want that it %s", name, got, c.want)
		}
		if why := threeReplicas.asServer(c.own, c.other); (why != "") != c.unready {
			t.Errorf("%s: the reason not to be ready is %q", name, why)
		}
	}
}

func TestTabletsCountAndNotBackends(t *testing.T) {
	tablet := &meta.Tablet{Replicas: []meta.Replica{{BackendID: 1, Cloning: true}, {BackendID: 3}}}
	table := &meta.Table{Partitions: []*meta.Partition{{Tablets: []*meta.Tablet{tablet, tablet}}}}
	sets := replicaSetsOf([]*meta.Backend{{ID: 1}, {ID: 2}, {ID: 3}}, []*meta.Table{table})
	if got := layoutOf(sets...).asLeader(with(reaches(1, 2)), with(reaches(2, 3))); len(sets) != 2 || got != moreTablets {
		t.Errorf("with the replica sets %v, the other frontend %s", sets, got)
	}
}

// A graph has no cycle if it can be emptied by removing the nodes that no edge leaves.
func TestLeadershipNeverGoesInACircle(t *testing.T) {
	var left []*health
	for _, backends := range [][]int64{{}, {1}, {1, 2}, {2, 3}, {1, 2, 3}} {
		for _, ms := range []int64{1, 49, 51, 99, 103, 200, 250, 350, 600, 2000} {
			for _, f := range []fault{func(*health) {}, cutFrom("c"), isolated, hung} {
				left = append(left, with(reaches(backends...), diskMs(ms), f))
			}
		}
	}
	for len(left) > 0 {
		i := slices.IndexFunc(left, func(own *health) bool {
			return !slices.ContainsFunc(left, func(other *health) bool { return threeReplicas.asLeader(own, other) != none })
		})
		if i < 0 {
			t.Fatalf("each of these would hand over to another: %v", left)
		}
		left = slices.Delete(left, i, i+1)
	}
}
