package reports

import (
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// Size adds up what backends have reported of partitions.
type Size struct {
	// Rows are those of the newest replica of each tablet, Bytes those of all Replicas.
	Rows, Bytes int64
	Replicas    int
	// ColdBytes counts the objects of each tablet once.
	ColdBytes int64
	// LiveAll is what the live rows of all replicas take on the disks, and LiveOne counts each tablet's largest replica.
	// Quotas and retention go by them (docs/internals/protocol/tables.md#live-size).
	LiveAll, LiveOne int64
	// Unknown says that some tablet has not been reported. Rows and Bytes are 0 then, and the other sizes leave it out.
	Unknown bool
}

// Size is that of some partitions together.
func (s *Store) Size(parts ...*meta.Partition) (sum Size) {
	for _, p := range parts {
		for _, t := range p.Tablets {
			var newest *fepb.ReplicaState
			var cold, largest int64
			for _, r := range t.Replicas {
				report, ok := s.Replica(r.BackendID, t.ID, r.ID)
				live := report.GetBytes() - report.GetDeadBytes()
				sum.LiveAll += live
				largest = max(largest, live)
				cold = max(cold, report.GetColdBytes())
				sum.Bytes += report.GetBytes()
				if ok && (newest == nil || report.Through > newest.Through) {
					newest = report
				}
			}
			sum.LiveOne += largest
			sum.ColdBytes += cold
			sum.Replicas += len(t.Replicas)
			if newest == nil {
				sum.Unknown = true
			} else {
				sum.Rows += newest.Rows
			}
		}
	}
	if sum.Unknown {
		sum.Rows, sum.Bytes = 0, 0
	}
	return sum
}

// Charged is what counts against the quotas of a database.
func (s *Store) Charged(dbID int64) (size Size, replicas int64) {
	var parts []*meta.Partition
	s.node.View(func(st *meta.State) { parts, replicas = st.ChargedPartitions(dbID), st.ChargedReplicas(dbID) })
	return s.Size(parts...), replicas
}
