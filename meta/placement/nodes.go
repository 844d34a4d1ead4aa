package placement

import (
	"slices"
	"sync"

	"dorisgo/meta"
)

// Node is a backend that may take replicas, and what it has already.
type Node struct {
	ID int64
	// Site always names a machine.
	meta.Site
	// Replicas is how many replicas it has of all tablets, Primaries of how
	// many of them it is the first.
	Replicas, Primaries int
}

// Nodes are the backends of a state that may take replicas, by id: those that
// are alive and not decommissioned. It walks all tables.
func Nodes(st *meta.State) []Node { return new(Census).Nodes(st) }

// Census remembers how many replicas of each table the backends have. It is safe for concurrent use.
type Census struct {
	mu     sync.Mutex
	tables map[*meta.Table]map[int64]*Node
}

// Nodes is like the function, but walks only the tables that have changed since the last call.
func (c *Census) Nodes(st *meta.State) (out []Node) {
	for _, b := range st.Backends() {
		if b.InService() {
			out = append(out, NodeOf(b))
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.tables
	c.tables = make(map[*meta.Table]map[int64]*Node, len(before))
	for _, t := range st.Tables(0) {
		shares := before[t]
		if shares == nil {
			shares = sharesOf(t)
		}
		c.tables[t] = shares
		for i := range out {
			if share := shares[out[i].ID]; share != nil {
				out[i].Replicas += share.Replicas
				out[i].Primaries += share.Primaries
			}
		}
	}
	return out
}

// sharesOf counts a table's replicas by backend.
func sharesOf(t *meta.Table) map[int64]*Node {
	shares := map[int64]*Node{}
	for _, p := range t.Partitions {
		for _, tablet := range p.Tablets {
			for i, r := range tablet.Replicas {
				if shares[r.BackendID] == nil {
					shares[r.BackendID] = &Node{}
				}
				shares[r.BackendID].Replicas++
				if i == 0 {
					shares[r.BackendID].Primaries++
				}
			}
		}
	}
	return shares
}

// count adds to nodes what Spread or Beside chose.
func count(nodes []Node, places [][]int64) {
	for i := range nodes {
		for _, backends := range places {
			if slices.Contains(backends, nodes[i].ID) {
				nodes[i].Replicas++
			}
			if backends[0] == nodes[i].ID {
				nodes[i].Primaries++
			}
		}
	}
}
