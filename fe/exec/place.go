package exec

import (
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/placement"
)

// place makes a new table's partition and spreads its tablets over the backends
// of this moment, those with full disks only if the others are too few.
func (s *Server) place(t *meta.Table) (*meta.Partition, error) {
	var nodes []placement.Node
	var group []*meta.Table
	s.Node.View(func(st *meta.State) { nodes, group = placement.Nodes(st), st.Colocations()[t.Colocation()] })
	if err := checkReplicas(t.Props.ReplicationNum, len(nodes)); err != nil {
		return nil, err
	}
	roomy := slices.DeleteFunc(slices.Clone(nodes), func(n placement.Node) bool { return s.Router.Full(n.ID) })
	if len(roomy) >= int(t.Props.ReplicationNum) {
		nodes = roomy
	}
	var places [][]int64
	if len(group) > 0 && group[0].Buckets == t.Buckets { // the log refuses a table that does not fit
		places = placement.Beside(nodes, group[0].Partitions[0], int(t.Props.ReplicationNum))
	} else {
		places = placement.Spread(nodes, t.Buckets, int(t.Props.ReplicationNum))
	}
	part := &meta.Partition{Name: t.Name}
	for bucket, backends := range places {
		tablet := &meta.Tablet{Bucket: bucket}
		for _, id := range backends {
			tablet.Replicas = append(tablet.Replicas, meta.Replica{BackendID: id})
		}
		part.Tablets = append(part.Tablets, tablet)
	}
	return part, nil
}

// checkRaise refuses a replication_num that the present backends cannot give.
func (s *Server) checkRaise(num int32) error {
	n := 0
	s.Node.View(func(st *meta.State) { n = len(placement.Nodes(st)) })
	return checkReplicas(num, n)
}

// CheckDecommission refuses to empty backends whose replicas have nowhere to go: it
// would never end, and they take no loads meanwhile.
func (s *Server) CheckDecommission(leaving ...*meta.Backend) (err error) {
	s.Node.View(func(st *meta.State) {
		left := slices.DeleteFunc(placement.Nodes(st), func(n placement.Node) bool {
			return slices.ContainsFunc(leaving, func(b *meta.Backend) bool { return n.ID == b.ID })
		})
		for _, t := range st.Tables(0) {
			if int(t.Props.ReplicationNum) > len(left) {
				err = doriserr.New(doriserr.Analysis, "After decommission, partition %s of table %s.%s 's replication allocation { tag.location.default: %d } > available backend num %d: start another backend first, otherwise need to decrease the partition's replication num.",
					t.Partitions[0].Name, st.Database(t.DBID).Name, t.Name, t.Props.ReplicationNum, len(left))
				return
			}
		}
	})
	return err
}

// checkReplicas refuses more replicas than there are backends that can take
// them.
func checkReplicas(num int32, available int) error {
	if int(num) > available {
		return doriserr.New(doriserr.Analysis, "replication num should be less than the number of available backends. replication num is %d, available backend num is %d", num, available)
	}
	return nil
}
