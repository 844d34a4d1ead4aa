// Package partitions makes new partitions. It chooses their buckets and backends (place.go), and adds those that a load
// needs or that the calendar makes due (add.go). sql/partition computes their bounds, and fe/retention removes them.
package partitions

import (
	"cmp"
	"fmt"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/fe/upkeep"
	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/meta/placement"
	"dorisgo/meta/prop"
)

// Maker works on any frontend, and is safe for concurrent use.
type Maker struct {
	upkeep.Env
	unfit  func(backendID int64) bool
	census placement.Census
	// adding is the queue of AddAutomatic.
	adding *share.Queue
}

// New returns a Maker. unfit reports whether a backend is broken, or its disks are above the high watermark.
func New(env upkeep.Env, unfit func(backendID int64) bool) *Maker {
	return &Maker{Env: env, unfit: unfit, adding: share.NewQueue(1)}
}

// Place gives new partitions their tablets, as many as the table asks for if buckets is 0.
func (m *Maker) Place(t *meta.Table, parts []*meta.Partition, buckets int) error {
	if buckets == 0 {
		buckets = m.nextBuckets(t)
	}
	if most := m.Limits().MaxBuckets; most > 0 && buckets > most {
		return doriserr.New(doriserr.Analysis, "the number of buckets is %d, at most %d are allowed", buckets, most)
	}
	copies := int(t.Props.ReplicationNum)
	nodes, err := m.nodesFor(copies)
	if err := cmp.Or(err, t.CheckTablets(len(parts)*buckets)); err != nil {
		return err
	}
	var group []*meta.Table
	m.View(func(st *meta.State) { group = st.Colocations()[t.Colocation()] })
	guide := meta.Guide(group)
	for _, part := range parts {
		part.Tablets = nil // a refused partition may be placed again
		for bucket, backends := range placement.Choose(nodes, guide, buckets, copies) {
			tablet := &meta.Tablet{Bucket: bucket}
			for _, id := range backends {
				tablet.Replicas = append(tablet.Replicas, meta.Replica{BackendID: id})
			}
			part.Tablets = append(part.Tablets, tablet)
		}
		if guide == nil && t.Props.ColocateWith != "" {
			guide = part
		}
	}
	return nil
}

// nodesFor are the backends for tablets with so many replicas. Unfit ones count only
// if the others are too few, and then even a dead minority: a table that takes rows must keep
// doing so after midnight.
func (m *Maker) nodesFor(copies int) (nodes []placement.Node, _ error) {
	var backends []*meta.Backend
	var tables []*meta.Table
	m.View(func(st *meta.State) { backends, tables = st.Backends(), st.Tables(0) })
	nodes = m.census.Nodes(backends, tables)
	if fit := slices.DeleteFunc(slices.Clone(nodes), func(n placement.Node) bool { return m.unfit(n.ID) }); len(fit) >= copies {
		return fit, nil
	}
	for _, b := range backends {
		if len(nodes) > copies/2 && len(nodes) < copies && !b.InService() && !b.Decommissioned {
			nodes = append(nodes, placement.NodeOf(b))
		}
	}
	return nodes, checkReplicas(int32(copies), len(nodes))
}

// nextBuckets is the number for a new partition. BUCKETS AUTO goes by the largest of the last
// ones with rows, whose sizes the leader alone knows.
func (m *Maker) nextBuckets(t *meta.Table) int {
	const recent = 7
	if !t.Props.AutoBucket || t.Props.ColocateWith != "" {
		return t.Buckets
	}
	var largest int64
	for i, seen := len(t.Partitions)-1, 0; i >= 0 && seen < recent; i-- {
		if size := m.Reports.Size(t.Partitions[i]); size.Rows > 0 {
			largest, seen = max(largest, size.Bytes/int64(t.Props.ReplicationNum)+size.ColdBytes), seen+1
		}
	}
	return min(prop.AutoBuckets(&t.Props, largest), cmp.Or(m.Limits().MaxBuckets, meta.MaxTablets))
}

// CheckNew is CheckRaise for a new table. Dead backends count, so that one sick node or a lost zone stops no sender that makes
// its own tables. Place still needs a live majority.
func (m *Maker) CheckNew(num int32) error {
	backends := meta.Read(m, (*meta.State).Backends)
	return checkReplicas(num, len(slices.DeleteFunc(backends, func(b *meta.Backend) bool { return b.Decommissioned })))
}

// CheckRaise refuses a replication_num that the present backends cannot give.
func (m *Maker) CheckRaise(num int32) error {
	return checkReplicas(num, len(meta.Read(m, inService)))
}

// CheckDecommission refuses to empty backends whose replicas have nowhere to go: it
// would never end, and they take no loads meanwhile.
func (m *Maker) CheckDecommission(leaving ...*meta.Backend) (err error) {
	m.View(func(st *meta.State) {
		left := slices.DeleteFunc(inService(st), func(n *meta.Backend) bool {
			return slices.ContainsFunc(leaving, func(b *meta.Backend) bool { return n.ID == b.ID })
		})
		for _, t := range st.Tables(0) {
			if int(t.Props.ReplicationNum) > len(left) && len(t.Partitions) > 0 {
				err = doriserr.New(doriserr.Analysis, "After decommission, partition %s of table %s.%s 's replication allocation { tag.location.default: %d } > available backend num %d: start another backend first, otherwise need to decrease the partition's replication num.",
					t.Partitions[0].Name, st.Database(t.DBID).Name, t.Name, t.Props.ReplicationNum, len(left))
				return
			}
		}
	})
	return err
}

func inService(st *meta.State) []*meta.Backend {
	return slices.DeleteFunc(st.Backends(), func(b *meta.Backend) bool { return !b.InService() })
}

// checkReplicas refuses more replicas than there are backends that can take
// them.
func checkReplicas(num int32, available int) error {
	if int(num) <= available {
		return nil
	}
	fix := fmt.Sprintf(`set the property "replication_num" = "%d", or start more backends`, available)
	if available == 0 {
		fix = "start a backend, or wait until it is ready"
	}
	return doriserr.New(doriserr.Analysis, "replication num should be less than the number of available backends. replication num is %d, available backend num is %d: %s", num, available, fix)
}
