package plan

import (
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// Visible is a tablet at its visible version.
type Visible struct {
	Partition *meta.Partition
	Tablet    *meta.Tablet
	Version   int64
	// Holders are the backends that can read it, in the order of its replicas. There is at least one.
	Holders []int64
}

// Tablets lists a whole table as of st, without the partitions that were never written.
// Errors are those of Holders.
func (q *Query) Tablets(st *meta.State, t *meta.Table) ([]Visible, error) {
	all := make([]Visible, 0, TabletCount(t))
	for _, part := range t.Partitions {
		v, _ := st.PartitionVersion(part.ID)
		if v.Visible == txn.FirstVersion {
			continue
		}
		for _, tb := range part.Tablets {
			on, err := q.Holders(st, t, part, tb, v.Visible)
			if err != nil {
				return nil, err
			}
			all = append(all, Visible{part, tb, v.Visible, on})
		}
	}
	return all, nil
}
