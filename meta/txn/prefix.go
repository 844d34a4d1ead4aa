package txn

import "strings"

// LabelsFrom are the labels of a database that begin with a prefix, in no order.
func (b *Book) LabelsFrom(dbID int64, prefix string) (labels []string) {
	if d := b.dbs[dbID]; d != nil {
		for label := range d.labels {
			if strings.HasPrefix(label, prefix) {
				labels = append(labels, label)
			}
		}
	}
	return labels
}

// Wrote are the ids of the partitions that a committed transaction gave a version.
func (t *Txn) Wrote() (ids []int64) {
	for i := range t.Partitions {
		ids = append(ids, t.Partitions[i].PartitionID)
	}
	for _, v := range t.Versions {
		ids = append(ids, v.PartitionID)
	}
	return ids
}
