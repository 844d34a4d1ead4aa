package show

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"dorisgo/fe/reports"
	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
)

// ifKnown is a text computed from a size, or NULL if that is incomplete.
func ifKnown(a reports.Size, text string) string {
	if a.Unknown {
		return result.Null
	}
	return text
}

func showData(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	if st.Table.Table != "" {
		return s.showTableData(st.Table)
	}
	db, tables, err := s.allTablesOf("")
	if err != nil {
		return nil, err
	}
	r := &Result{Columns: []string{"TableName", "Size", "ReplicaCount", "RemoteSize"}}
	row := func(name string, a reports.Size) []string {
		return []string{name, ifKnown(a, byteText(a.Bytes)), itoa(a.Replicas), byteText(a.ColdBytes)}
	}
	var all []*meta.Partition
	for _, t := range tables {
		if len(t.Partitions) > 0 {
			r.Rows, all = append(r.Rows, row(t.Name, s.Cluster.Reports.Size(t.Partitions...))), append(all, t.Partitions...)
		}
	}
	r.totals = append([][]string{row("Total", s.Cluster.Reports.Size(all...))}, s.quotaRows(db)...)
	return r, nil
}

func (s *request) showTableData(name ddl.TableName) (*Result, error) {
	if err := s.user.Check("SHOW DATA FROM", meta.Scope{DB: cmp.Or(name.DB, s.user.Vars.DB), Table: name.Table}); err != nil {
		return nil, err
	}
	t, err := s.user.TableOf(name)
	if err != nil {
		return nil, err
	}
	a := s.Cluster.Reports.Size(t.Partitions...)
	return &Result{
		Columns: []string{"TableName", "IndexName", "Size", "ReplicaCount", "RowCount", "RemoteSize"},
		Rows:    [][]string{{t.Name, t.Name, ifKnown(a, byteText(a.Bytes)), itoa(a.Replicas), ifKnown(a, itoa(a.Rows)), byteText(a.ColdBytes)}},
		totals:  [][]string{{"", "Total", ifKnown(a, byteText(a.Bytes)), itoa(a.Replicas), "", byteText(a.ColdBytes)}},
	}, nil
}

// showDataSkew shows each bucket's share of its partition's bytes.
func showDataSkew(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	_, parts, err := s.partitionsOf(st, "Partition does not exist")
	if err != nil {
		return nil, err
	}
	r := &Result{Columns: []string{"PartitionName", "BucketIdx", "AvgRowCount", "AvgDataSize", "Graph", "Percent"}}
	for _, p := range parts {
		all := s.Cluster.Reports.Size(p.Partition)
		for i := range p.tablets {
			a := s.Cluster.Reports.Size(&meta.Partition{Tablets: p.Tablets[i : i+1]})
			percent := 0.0
			if all.Bytes > 0 {
				percent = 100 * float64(a.Bytes) / float64(all.Bytes)
			}
			r.Rows = append(r.Rows, []string{p.Name, itoa(i), ifKnown(a, itoa(a.Rows)), ifKnown(a, itoa(a.Bytes/int64(max(a.Replicas, 1)))),
				strings.Repeat(">", int(percent)), ifKnown(all, fmt.Sprintf("%.2f %%", percent))})
		}
	}
	return r, nil
}
