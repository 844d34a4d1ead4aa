package tabletsched

import (
	"cmp"
	"slices"

	"dorisgo/meta"
	"dorisgo/meta/placement"
)

// This file keeps a tablet's replicas in different zones and on different machines
// (docs/internals/protocol/placement.md).

// outages has the zones in which no backend in service is alive, with the time when that was last so.
// A zone stays for the repair delay, since its backends do not all return in the same second.
func outages(s *meta.State, in *Input) map[string]int64 {
	seen, alive := map[string]int64{}, map[string]bool{}
	for _, b := range s.Backends() {
		if b.Site.Zone != "" && !b.Decommissioned {
			alive[b.Site.Zone] = alive[b.Site.Zone] || b.InService()
		}
	}
	for zone, up := range alive {
		at, known := in.OutageSeen[zone]
		switch {
		case !up:
			seen[zone] = in.NowMs
		case known && in.NowMs-at < in.Limits.RepairDelayMs:
			seen[zone] = at
		}
	}
	return seen
}

// awaitZones keeps the replicas that are away with their whole zone, while the tablet has a majority without them.
func (p *planner) awaitZones(replicas []replicaView) {
	if len(p.in.OutageSeen) == 0 || !hasMajority(replicas) {
		return
	}
	for i, r := range replicas {
		if r.gone && !r.Cloning && r.backend != nil && !r.backend.Decommissioned {
			_, out := p.in.OutageSeen[r.backend.Site.Zone]
			replicas[i].gone = !out || p.in.NowMs-p.down[r.BackendID] >= p.in.Limits.ZoneDelayMs
		}
	}
}

// hasMajority reports whether most of the replicas that count are on live backends.
func hasMajority(replicas []replicaView) bool {
	lead := 0
	for _, r := range replicas {
		switch {
		case r.Cloning:
		case r.alive:
			lead++
		default:
			lead--
		}
	}
	return lead > 0
}

// staying are the backends of the replicas that are not gone.
func staying(replicas []replicaView) (set []placement.Node) {
	for _, r := range replicas {
		if !r.gone {
			set = append(set, placement.NodeOf(r.backend))
		}
	}
	return set
}

// moveCost is the change in crowding if the replica on set[i] moves to a backend.
func moveCost(set []placement.Node, i int, to *meta.Backend) placement.Crowding {
	n := placement.NodeOf(to)
	return n.Beside(set...) - n.Beside(set[i]) - set[i].Beside(set...)
}

// spread moves replicas of healthy tablets to where they are less crowded. It shares the bounds of balancing.
func (p *planner) spread(tasks []*task) {
	for _, t := range tasks {
		n := t.want()
		if p.moving >= p.in.Limits.MaxBalancing {
			return
		}
		if t.good != n || len(t.replicas) != n || p.weight(t.tablet) == 0 {
			continue
		}
		if set := staying(t.replicas); placement.CrowdingOf(set) > p.leastCrowding(n) {
			p.widen(t, set, p.in.Memory.backends)
		}
	}
}

// leastCrowding is the best that the backends in service allow a tablet with n replicas.
func (p *planner) leastCrowding(n int) placement.Crowding {
	if _, known := p.least[n]; !known {
		var nodes []placement.Node
		for _, b := range p.in.Memory.backends {
			if b.InService() {
				nodes = append(nodes, placement.NodeOf(b))
			}
		}
		p.least[n] = placement.CrowdingOf(placement.Widest(nodes, n))
	}
	return p.least[n]
}

// widen plans the move that lowers a tablet's crowding most, if there is one.
func (p *planner) widen(t *task, set []placement.Node, backends []*meta.Backend) {
	var from, to int64
	var best placement.Crowding
	for _, b := range backends {
		if !p.takes(b, t.tablet) {
			continue
		}
		for i, n := range set {
			cost := moveCost(set, i, b)
			if cost < 0 && cmp.Or(cmp.Compare(cost, best), cmp.Compare(p.count[b.ID], p.count[to]), cmp.Compare(p.count[from], p.count[n.ID])) < 0 {
				from, to, best = n.ID, b.ID, cost
			}
		}
	}
	if planned := p.addOn(t.tablet, to); planned {
		p.count[from] -= p.weight(t.tablet)
		p.moving++
	}
}

// misplacedFirst orders the replicas that stay by how much the tablet gains without them: first those away from its
// guide, then the most crowded. In a cluster without sites all are equal.
func (p *planner) misplacedFirst(home []int64, replicas []replicaView) func(a, b replicaView) int {
	set := staying(replicas)
	return func(a, b replicaView) int {
		if !p.sited || a.gone || b.gone {
			return 0
		}
		return cmp.Or(bools(slices.Contains(home, a.BackendID), slices.Contains(home, b.BackendID)),
			cmp.Compare(placement.NodeOf(b.backend).Beside(set...), placement.NodeOf(a.backend).Beside(set...)))
	}
}

// peers are the groups of backends that are balanced among themselves: all, and then those of each zone and of each
// machine. A small zone has a replica of every tablet, so that the fullest backend of all may have none to give.
func (p *planner) peers() [][]*meta.Backend {
	groups, at := [][]*meta.Backend{p.s.Backends()}, map[meta.Site]int{}
	if !p.sited {
		return groups
	}
	for _, b := range groups[0] {
		for _, site := range []meta.Site{{Zone: b.Site.Zone}, b.Site.Or(b.Host)} {
			if at[site] == 0 {
				at[site], groups = len(groups), append(groups, nil)
			}
			groups[at[site]] = append(groups[at[site]], b)
		}
	}
	return groups
}
