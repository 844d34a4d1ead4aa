package txn

import (
	"slices"
	"strings"
)

// LabelsFrom are the labels of a database that begin with a prefix, sorted. It walks all transactions.
func (b *Book) LabelsFrom(dbID int64, prefix string) (labels []string) {
	if d := b.dbs[dbID]; d != nil {
		for label := range d.labels {
			if strings.HasPrefix(label, prefix) {
				labels = append(labels, label)
			}
		}
	}
	for _, s := range b.archive.segments {
		labels = s.appendLabelsFrom(labels, dbID, prefix)
	}
	slices.Sort(labels)
	return slices.Compact(labels)
}

func (s *segment) appendLabelsFrom(labels []string, dbID int64, prefix string) []string {
	// Most labels are those of groups, which need not be spelled unless the prefix can be theirs.
	ofGroups := strings.HasPrefix(prefix, GroupLabelPrefix) || strings.HasPrefix(GroupLabelPrefix, prefix)
	for i, slot := range s.slots {
		var t Txn
		p := s.reader(i)
		flags := p.head(&t)
		if t.DBID != dbID || s.isRemoved(slot) || flags&labelOfGroup != 0 && !ofGroups {
			continue
		}
		p.names(&t, flags)
		t.spellLabel(flags)
		if t.Label != "" && strings.HasPrefix(t.Label, prefix) {
			labels = append(labels, t.Label)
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
