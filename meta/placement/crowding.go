package placement

import "dorisgo/meta"

// Crowding says how much a tablet's replicas would fail together. It counts the pairs of them that
// share a zone and, with less weight than any of those, the pairs that share a machine.
type Crowding int64

const sameMachine, sameZone Crowding = 1, 1 << 32

// NodeOf is a backend without its counts.
func NodeOf(b *meta.Backend) Node { return Node{ID: b.ID, Site: b.Site.Or(b.Host)} }

// Beside is the crowding that a replica on n adds to those on the other nodes of the set.
// A node without a zone shares none.
func (n Node) Beside(set ...Node) (c Crowding) {
	for _, o := range set {
		if o.ID != n.ID && o.Zone == n.Zone && n.Zone != "" {
			c += sameZone
		}
		if o.ID != n.ID && o.Machine == n.Machine {
			c += sameMachine
		}
	}
	return c
}

// CrowdingOf is that of a tablet with a replica on each node.
func CrowdingOf(set []Node) (c Crowding) {
	for i, n := range set {
		c += n.Beside(set[:i]...)
	}
	return c
}

// Widest is a choice of n nodes, or of all if they are fewer, with the least crowding.
func Widest(nodes []Node, n int) (set []Node) {
	var chosen []*Node
	for range min(n, len(nodes)) {
		next := pick(nodes, chosen, nil)
		chosen, set = append(chosen, next), append(set, *next)
	}
	return set
}
