package cluster

import "dorisgo/meta"

// Charged is what counts against the quotas of a database. If the size is Unknown, Bytes are those of the
// partitions that have been reported. Rows is not set.
func (f *Facts) Charged(dbID int64) (total Size) {
	var tables []*meta.Table
	f.Catalog.View(func(st *meta.State) { tables, total.Replicas = st.Tables(dbID), int(st.ChargedReplicas(dbID)) })
	for _, t := range tables {
		for _, p := range t.ChargedPartitions() {
			size := f.Size(p)
			total.Bytes, total.Unknown = total.Bytes+size.Bytes, total.Unknown || size.Unknown
		}
	}
	return total
}
