package show

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/sql/syntax"
)

// The states of a replica in ADMIN SHOW REPLICA STATUS. SCHEMA_ERROR can be
// asked for and is none of ours: rowsets carry their schema.
var replicaStatuses = []string{"OK", "DEAD", "VERSION_ERROR", "SCHEMA_ERROR", "MISSING"}

// status is a replica's state where queries read version visible.
func (r *replicaState) status(visible int64) string {
	switch {
	case r.backend == nil || !r.backend.Alive:
		return "DEAD"
	case r.free < visible || r.failed > 0:
		return "VERSION_ERROR"
	}
	return "OK"
}

// showReplicaStatus lists the replicas of a table, and as MISSING those that it
// should have besides.
func showReplicaStatus(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	t, parts, err := s.partitionsOf(st, "Partition does not exist")
	if err != nil {
		return nil, err
	}
	if st.Where != nil && !statusFilter(st.Where) {
		return nil, doriserr.New(doriserr.Analysis, "Where clause should looks like: status =/!= '%s'", strings.Join(replicaStatuses, "/"))
	}
	r := &Result{Columns: []string{"TabletId", "ReplicaId", "BackendId", "Version", "LastFailedVersion", "LastSuccessVersion", "CommittedVersion", "SchemaHash",
		"VersionNum", "IsBad", "IsUserDrop", "State", "Status"}}
	for _, p := range parts {
		for _, tablet := range p.tablets {
			for _, rep := range tablet.replicas {
				_, _, versions := rep.counts()
				r.Rows = append(r.Rows, []string{itoa(tablet.ID), itoa(rep.ID), itoa(rep.BackendID), itoa(rep.free), itoa(rep.failed), itoa(rep.free),
					itoa(p.version.Committed), "-1", versions, "false", "false", "NORMAL", rep.status(p.version.Visible)})
			}
			for range int(t.Props.ReplicationNum) - len(tablet.replicas) {
				r.Rows = append(r.Rows, []string{itoa(tablet.ID), "-1", "-1", "-1", "-1", "-1", "-1", "-1", "-1", result.Null, result.Null, result.Null, "MISSING"})
			}
		}
	}
	return r, nil
}

// statusFilter reports a comparison of the status with one that there is.
func statusFilter(f *ddl.Filter) bool {
	if f.Op == syntax.Not {
		f = f.Args[0]
	}
	return (f.Op == syntax.Equal || f.Op == syntax.NotEqual) && strings.EqualFold(f.Column, "status") &&
		slices.Contains(replicaStatuses, strings.ToUpper(f.Values[0]))
}

// showReplicaSpread shows how a table's replicas spread over the backends.
func showReplicaSpread(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	_, parts, err := s.partitionsOf(st, "Partition does not exist")
	if err != nil {
		return nil, err
	}
	r := &Result{Columns: []string{"BackendId", "ReplicaNum", "ReplicaSize", "NumGraph", "NumPercent", "SizeGraph", "SizePercent", "CloudClusterName", "CloudClusterId"}}
	count, size := map[int64]int64{}, map[int64]int64{}
	var counts, sizes int64
	for _, p := range parts {
		for _, tablet := range p.tablets {
			for _, rep := range tablet.replicas {
				if rep.backend == nil {
					continue
				}
				count[rep.BackendID]++
				size[rep.BackendID] += rep.report.GetBytes()
				counts++
				sizes += rep.report.GetBytes()
			}
		}
	}
	for _, b := range meta.Read(s.Catalog, (*meta.State).Backends) {
		n, bytes := count[b.ID], size[b.ID]
		r.Rows = append(r.Rows, []string{itoa(b.ID), itoa(n), itoa(bytes), graph(n, counts), percent(n, counts), graph(bytes, sizes), percent(bytes, sizes), "", ""})
	}
	return r, nil
}

// graph is a bar of one sign for each percent.
func graph(n, total int64) string {
	if n == total {
		return strings.Repeat(">", 100)
	}
	return strings.Repeat(">", int(n*100/total))
}

func percent(n, total int64) string {
	if n == total {
		return "100.00%"
	}
	return fmt.Sprintf("%05.2f %%", float64(n)*100/float64(total))
}
