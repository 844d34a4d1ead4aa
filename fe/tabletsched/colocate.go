package tabletsched

import "dorisgo/meta"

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

// besideGuide is a backend of the tablet's guide that can take a replica of it, or 0.
func (p *planner) besideGuide(tablet *meta.Tablet, replicas []replicaView) int64 {
	for _, id := range p.home(tablet) {
		if p.takes(p.s.Backend(id), replicas) {
			return id
		}
	}
	return 0
}

// follow moves a healthy tablet one replica closer to its guide. It waits while the guide
// has a replica too many, since any of them may go.
func (p *planner) follow(tablet *meta.Tablet, replicas []replicaView) {
	if len(p.home(tablet)) == len(replicas) {
		p.addOn(tablet, p.besideGuide(tablet, replicas))
	}
}
