package backup

import (
	"slices"

	"dorisgo/meta"
)

// histories returns copies of the history tables of t's views. Their names are free in any database, and
// last until meta.CommitRestore has named the views.
func histories(t *meta.Table, all []*meta.Table) (tables []*meta.Table, _ error) {
	for v, h := range t.Histories {
		at := slices.IndexFunc(all, func(o *meta.Table) bool { return o.ID == h.TableID })
		if at < 0 {
			return nil, refuse("the history of view %s is missing", v.Name)
		}
		history := *all[at]
		history.Name, history.Dropped, history.Temporary = t.Name+"/"+v.Name+meta.HistorySuffix, nil, nil
		tables = append(tables, &history)
	}
	return tables, nil
}

// pending are the only partitions in the recycle bin that go with a table: some view has their rows nowhere else.
func pending(t *meta.Table) []*meta.DroppedPartition {
	return slices.DeleteFunc(slices.Clone(t.Dropped), func(d *meta.DroppedPartition) bool { return !d.Pending() })
}

// relinkHistories has a restored table refer to new ids.
func relinkHistories(t *meta.Table, ids map[int64]int64) {
	for _, h := range t.Histories {
		h.TableID = ids[h.TableID]
	}
	for _, d := range t.Dropped {
		d.Erase = true // its time in the bin was counted by another clock
		var copies []meta.HistoryCopy
		for _, c := range d.Copies {
			// A finished copy has no partition if it was empty, or has expired.
			if id, saved := ids[c.PartitionID]; saved || c.PartitionID == 0 {
				copies = append(copies, meta.HistoryCopy{TableID: ids[c.TableID], PartitionID: id})
			}
		}
		d.Copies = copies
	}
}
