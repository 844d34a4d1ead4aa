package tabletsched

import (
	"cmp"
	"slices"

	"dorisgo/meta"
	"dorisgo/meta/placement"
)

// colocation ties together the tablets of colocated tables. In each bucket the tablet of
// the group's oldest table is the guide, which is repaired and balanced like any other
// tablet; the rest follow it. No choice for a guide depends on where its followers are, so
// they cannot chase each other. Repair never waits for a guide.
type colocation struct {
	// guides are by the follower's tablet id; followers counts them by the guide's.
	guides    map[int64]*meta.Tablet
	followers map[int64]int
}

func colocationOf(s *meta.State) colocation {
	c := colocation{map[int64]*meta.Tablet{}, map[int64]int{}}
	for _, tables := range s.Colocations() {
		first := meta.Guide(tables)
		for _, t := range tables {
			for _, part := range t.Partitions {
				for bucket, tablet := range part.Tablets {
					if guide := first.Tablets[bucket]; guide != tablet {
						c.guides[tablet.ID] = guide
						c.followers[guide.ID]++
					}
				}
			}
		}
	}
	return c
}

func (c *colocation) follows(t *meta.Table) bool {
	return len(t.Partitions) > 0 && c.guides[t.Partitions[0].Tablets[0].ID] != nil
}

// home are the backends of a tablet's guide, planned ones included; nil without a guide.
func (p *planner) home(tablet *meta.Tablet) (backends []int64) {
	guide := p.guides[tablet.ID]
	if guide == nil {
		return nil
	}
	for _, r := range guide.Replicas {
		backends = append(backends, r.BackendID)
	}
	for _, a := range p.out.Adds {
		if a.Tablet == guide.ID {
			backends = append(backends, a.Backend)
		}
	}
	return backends
}

// besideGuide is the least crowded backend of the tablet's guide that can take a replica of it, or 0.
func (p *planner) besideGuide(tablet *meta.Tablet, replicas []replicaView) int64 {
	home := slices.DeleteFunc(p.home(tablet), func(id int64) bool { return !p.takes(p.s.Backend(id), tablet) })
	if len(home) == 0 {
		return 0
	}
	set := staying(replicas)
	crowding := func(id int64) placement.Crowding { return placement.NodeOf(p.s.Backend(id)).Beside(set...) }
	return slices.MinFunc(home, func(a, b int64) int { return cmp.Compare(crowding(a), crowding(b)) })
}

// follow moves a healthy tablet one replica closer to its guide. It waits while the guide
// has a replica too many, since any of them may go.
func (p *planner) follow(tablet *meta.Tablet, replicas []replicaView) {
	if len(p.home(tablet)) == len(replicas) {
		p.addOn(tablet, p.besideGuide(tablet, replicas))
	}
}
