package placement

import (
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
// are alive and not decommissioned. It walks all tablets.
func Nodes(st *meta.State) []Node { return new(Census).Nodes(st.Backends(), st.Tables(0)) }

// Census remembers how many replicas the backends have. It is safe for concurrent use.
type Census struct {
	mu     sync.Mutex
	tables meta.Tracker
	shares map[int64]Node
}

// Nodes is like the function, but walks only the partitions that have changed since the last call.
func (c *Census) Nodes(backends []*meta.Backend, tables []*meta.Table) (out []Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.shares == nil {
		c.shares = map[int64]Node{}
	}
	c.tables.Update(tables, func(old, now *meta.Table) {
		gone, added := meta.ChangedPartitions(inUse(old), inUse(now))
		c.add(gone, -1)
		c.add(added, 1)
	})
	for _, b := range backends {
		if b.InService() {
			n := NodeOf(b)
			n.Replicas, n.Primaries = c.shares[b.ID].Replicas, c.shares[b.ID].Primaries
			out = append(out, n)
		}
	}
	return out
}

// inUse leaves out the partitions that will soon go, or take the place of others.
func inUse(t *meta.Table) *meta.Table {
	if t == nil {
		return nil
	}
	return &meta.Table{Partitions: t.Partitions}
}

func (c *Census) add(parts []*meta.Partition, n int) {
	for _, p := range parts {
		for _, tablet := range p.Tablets {
			for i, r := range tablet.Replicas {
				share := c.shares[r.BackendID]
				share.Replicas += n
				if i == 0 {
					share.Primaries += n
				}
				c.shares[r.BackendID] = share
			}
		}
	}
}
