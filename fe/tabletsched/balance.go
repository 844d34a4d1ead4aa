package tabletsched

import (
	"slices"

	"dorisgo/meta"
	"dorisgo/meta/placement"
)

// overwritten are the tablets that a staged partition is about to replace. They neither count nor
// move: the staged one began with their placement, and a move of theirs would be lost.
func overwritten(tables []*meta.Table) map[int64]bool {
	tablets := map[int64]bool{}
	for _, t := range tables {
		for _, o := range t.Overwrites {
			for _, staged := range o.Staged {
				if i, ok := meta.Alike(t.Partitions, staged); ok {
					for _, tablet := range t.Partitions[i].Tablets {
						tablets[tablet.ID] = true
					}
				}
			}
		}
	}
	return tablets
}

// weight is how much a replica of the tablet adds to its backend's load. Followers count
// where they will end up: with their guide.
func (p *planner) weight(tablet *meta.Tablet) int {
	if p.guides[tablet.ID] != nil || p.overwritten[tablet.ID] {
		return 0
	}
	return 1 + p.followers[tablet.ID]
}

// balance plans moves from the backends with most replicas to those with
// fewest. A move adds a replica; the one too many is dropped once it is complete.
func (p *planner) balance(tables []*meta.Table, backends []*meta.Backend) {
	for p.moving < p.in.Limits.MaxBalancing {
		high, low := p.extremes(backends)
		// Less than a tenth apart is as good as even: moves cost more than they bring.
		if high == nil || p.count[high.ID]-p.count[low.ID] < max(2, p.count[high.ID]/10) {
			return
		}
		if !p.move(tables, high.ID, low) {
			return
		}
		p.moving++
	}
}

// extremes are the usable backends with most and with fewest replicas, nil if
// there are not two.
func (p *planner) extremes(backends []*meta.Backend) (high, low *meta.Backend) {
	n := 0
	for _, b := range backends {
		if !b.InService() {
			continue
		}
		n++
		if high == nil || p.count[b.ID] > p.count[high.ID] {
			high = b
		}
		if p.takes(b, nil) && (low == nil || p.count[b.ID] < p.count[low.ID]) {
			low = b
		}
	}
	if n < 2 || low == nil || high == low {
		return nil, nil
	}
	return high, low
}

// move plans to move one tablet's replica.
func (p *planner) move(tables []*meta.Table, from int64, to *meta.Backend) bool {
	for _, t := range tables {
		for _, part := range t.AllPartitions() {
			for _, tablet := range part.Tablets {
				if p.movable(t, tablet, from, to) {
					p.out.Adds = append(p.out.Adds, Add{tablet.ID, to.ID})
					p.count[to.ID] += p.weight(tablet)
					p.count[from] -= p.weight(tablet)
					return true
				}
			}
		}
	}
	return false
}

func (p *planner) movable(t *meta.Table, tablet *meta.Tablet, from int64, to *meta.Backend) bool {
	// A follower moves with its guide, and a guide only if the whole bucket narrows the gap.
	if w := p.weight(tablet); w == 0 || w >= p.count[from]-p.count[to.ID] {
		return false
	}
	if len(tablet.Replicas) != int(t.Props.ReplicationNum) ||
		slices.ContainsFunc(p.out.Adds, func(a Add) bool { return a.Tablet == tablet.ID }) {
		return false
	}
	at := slices.IndexFunc(tablet.Replicas, func(r meta.Replica) bool { return r.BackendID == from })
	if at < 0 {
		return false
	}
	var set []placement.Node
	for _, r := range tablet.Replicas {
		b := p.s.Backend(r.BackendID)
		if r.BackendID == to.ID || b == nil {
			return false
		}
		set = append(set, placement.NodeOf(b))
	}
	return moveCost(set, at, to) <= 0
}
