package cluster

import "dorisgo/meta"

// LiveSize is what the live rows of some partitions take on the disks, by the backends' reports. Retention and
// quotas both go by it (docs/internals/protocol/tables.md#live-size).
type LiveSize struct {
	// AllReplicas counts the bytes of every replica, and OneReplica those of each tablet's largest.
	AllReplicas, OneReplica int64
	// Unknown says that some tablet has not been reported, and is left out.
	Unknown bool
}

// LiveSize is that of some partitions together.
func (f *Facts) LiveSize(parts ...*meta.Partition) (s LiveSize) {
	for _, p := range parts {
		for _, t := range p.Tablets {
			largest, known := int64(0), false
			for _, r := range t.Replicas {
				report, ok := f.Replica(r.BackendID, t.ID, r.ID)
				live := report.Bytes - report.DeadBytes
				s.AllReplicas += live
				largest, known = max(largest, live), known || ok
			}
			s.OneReplica += largest
			s.Unknown = s.Unknown || !known
		}
	}
	return s
}

// Charged is what counts against the quotas of a database.
func (f *Facts) Charged(dbID int64) (size LiveSize, replicas int64) {
	var parts []*meta.Partition
	f.Catalog.View(func(st *meta.State) { parts, replicas = st.ChargedPartitions(dbID), st.ChargedReplicas(dbID) })
	return f.LiveSize(parts...), replicas
}
