package be

import (
	"maps"
	"slices"
	"sync"

	"dorisgo/meta"
	"dorisgo/storage/replica"
)

// keptPlacements is how many changes a placement remembers. A task that misses more visits all replicas.
const keptPlacements = 4096

// placement has the replicas that the catalog places on this backend. It follows the catalog by the partitions
// that have changed, so that a new partition costs the same beside any number of others. It is safe for concurrent use.
type placement struct {
	mu       sync.Mutex
	tables   meta.Tracker
	seen     <-chan struct{}
	byTablet map[int64]replica.Info
	// partitions counts the replicas of each.
	partitions map[int64]int
	// changed are the last tablets whose partitions have changed. Before them there were forgotten others.
	changed   []int64
	forgotten int
}

// placement is that of the catalog as it is now.
func (n *Node) placement() *placement {
	p := &n.placed
	p.mu.Lock()
	defer p.mu.Unlock()
	next := n.Catalog.Changed()
	if next == p.seen {
		return p
	}
	if p.seen == nil {
		p.byTablet, p.partitions = map[int64]replica.Info{}, map[int64]int{}
	}
	p.seen = next
	p.tables.Update(n.Catalog.Tables(), func(old, now *meta.Table) {
		gone, added := meta.ChangedPartitions(old, now)
		eachReplicaOn(n.ID, gone, func(part *meta.Partition, t *meta.Tablet, _ meta.Replica) {
			delete(p.byTablet, t.ID)
			delete(p.partitions, part.ID)
			p.changed = append(p.changed, t.ID)
		})
		eachReplicaOn(n.ID, added, func(part *meta.Partition, t *meta.Tablet, r meta.Replica) {
			p.byTablet[t.ID] = replica.Info{PartitionID: part.ID, TabletID: t.ID, ReplicaID: r.ID}
			p.partitions[part.ID]++
			p.changed = append(p.changed, t.ID)
		})
	})
	if extra := len(p.changed) - keptPlacements; extra > 0 {
		p.changed, p.forgotten = slices.Clone(p.changed[extra:]), p.forgotten+extra
	}
	return p
}

// since returns the tablets that have changed since the call that returned mark. known is false if that is too long ago.
func (p *placement) since(mark int) (tablets []int64, next int, known bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	next = p.forgotten + len(p.changed)
	if mark < p.forgotten {
		return nil, next, false
	}
	return slices.Clone(p.changed[mark-p.forgotten:]), next, true
}

// of is zero for a tablet without a replica here.
func (p *placement) of(tabletID int64) replica.Info {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.byTablet[tabletID]
}

func (p *placement) hasPartition(id int64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.partitions[id] > 0
}

func (p *placement) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.byTablet)
}

// all are by tablet.
func (p *placement) all() map[int64]replica.Info {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.byTablet)
}

// eachReplica visits the replicas that the catalog places here.
func (n *Node) eachReplica(visit func(*meta.Partition, *meta.Tablet, meta.Replica)) {
	for _, t := range n.Catalog.Tables() {
		eachReplicaOn(n.ID, t.AllPartitions(), visit)
	}
}

func eachReplicaOn(backendID int64, parts []*meta.Partition, visit func(*meta.Partition, *meta.Tablet, meta.Replica)) {
	for _, p := range parts {
		for _, tablet := range p.Tablets {
			for _, r := range tablet.Replicas {
				if r.BackendID == backendID {
					visit(p, tablet, r)
				}
			}
		}
	}
}
