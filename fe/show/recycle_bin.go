package show

import (
	"context"
	"slices"

	"dorisgo/fe/reports"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/sql/ddl"
)

// recycled is an entry of the recycle bin.
type recycled struct {
	kind, name, db, table, partition string
	droppedMs                        int64
	parts                            []*meta.Partition
	// wals counts the groups that may still bring it rows.
	wals int
}

func recycleBin(st *meta.State) (bin []recycled) {
	waiting := func(t *meta.Table, until uint64) int {
		return len(slices.DeleteFunc(st.TableGroups(t.ID), func(g *txn.Txn) bool { return !g.State.Undecided() || g.TableEpoch >= until }))
	}
	tables := map[int64]recycled{}
	for _, r := range st.RecycledTables() {
		if t := r.Table; !r.Erased {
			tables[t.ID] = recycled{"Table", t.Name, itoa(t.DBID), itoa(t.ID), "", r.DroppedMs, t.AllPartitions(), waiting(t, t.Epoch+1)}
			bin = append(bin, tables[t.ID])
		}
	}
	for i, d := range st.RecycledDatabases() {
		r := recycled{kind: "Database", name: d.Name, db: itoa(d.ID), droppedMs: d.DroppedMs}
		for _, id := range d.Tables {
			r.parts, r.wals = append(r.parts, tables[id].parts...), r.wals+tables[id].wals
		}
		bin = slices.Insert(bin, i, r)
	}
	for _, t := range st.Tables(0) {
		for _, d := range t.Dropped {
			if d.InBin() {
				bin = append(bin, recycled{"Partition", d.Name, itoa(t.DBID), itoa(t.ID), itoa(d.ID), d.DroppedMs, []*meta.Partition{d.Partition}, waiting(t, d.Until)})
			}
		}
	}
	return bin
}

func showRecycleBin(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	bin := recycleBin(meta.CopyOf(s.Catalog))
	r := &Result{like: 1, Columns: []string{"Type", "Name", "DbId", "TableId", "PartitionId", "DropTime", "DataSize", "RemoteDataSize", "RowCount", "WaitingWALs"}}
	for _, e := range bin {
		reported := s.Cluster.Reports.Size(e.parts...)
		size, rows := sizeTexts(reported)
		r.Rows = append(r.Rows, []string{e.kind, e.name, e.db, e.table, e.partition, wallText(e.droppedMs), size, byteText(reported.ColdBytes), rows, itoa(e.wals)})
	}
	return r, nil
}

// sizeTexts are empty until backends have reported: a 0 would invite erasing rows.
func sizeTexts(a reports.Size) (size, count string) {
	if a.Unknown {
		return "", ""
	}
	return byteText(a.Bytes), itoa(a.Rows)
}
