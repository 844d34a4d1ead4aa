package show

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/ddl"
)

func showTablets(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	_, parts, err := s.partitionsOf(st, "Unknown partition")
	if err != nil {
		return nil, err
	}
	r := &Result{Columns: []string{"TabletId", "ReplicaId", "BackendId", "SchemaHash", "Version", "LstSuccessVersion", "LstFailedVersion", "LstFailedTime",
		"LocalDataSize", "RemoteDataSize", "RowCount", "State", "LstConsistencyCheckTime", "CheckVersion", "VisibleVersionCount", "VersionCount", "QueryHits",
		"PathHash", "Path", "MetaUrl", "CompactionStatus", "CooldownReplicaId", "CooldownMetaId"}}
	for _, p := range parts {
		for _, tablet := range p.tablets {
			for _, rep := range tablet.replicas {
				bytes, rows, versions := rep.counts()
				checkedAt, checkedVersion := s.checked(tablet.ID)
				r.Rows = append(r.Rows, []string{itoa(tablet.ID), itoa(rep.ID), itoa(rep.BackendID), "-1", itoa(rep.free), itoa(rep.free), itoa(rep.failed), result.Null,
					bytes, itoa(rep.report.GetColdBytes()), rows, "NORMAL", checkedAt, checkedVersion, versions, versions, "0", "-1", "", "", "", "-1", ""})
			}
		}
	}
	return r, nil
}

// counts are what the BE reported of a replica, -1 where nothing is known.
func (r *replicaState) counts() (bytes, rows, versions string) {
	if !r.reported {
		return "-1", "-1", "-1"
	}
	return itoa(r.report.GetBytes()), itoa(r.report.GetRows()), itoa(r.report.GetVersions())
}

// showTablet tells where a tablet belongs.
func showTablet(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	id, err := strconv.ParseInt(st.Name, 10, 64)
	if err != nil {
		return nil, doriserr.New(doriserr.Analysis, "Invalid tablet id format: %s", st.Name)
	}
	row := []string{result.Null, result.Null, result.Null, result.Null, "-1", "-1", "-1", "-1", "false", "-1", "0", result.Null}
	s.Catalog.View(func(state *meta.State) {
		t, p, tablet := state.FindTablet(id)
		if tablet == nil {
			return
		}
		db := state.Database(t.DBID)
		row = []string{db.Name, t.Name, p.Name, t.Name, itoa(db.ID), itoa(t.ID), itoa(p.ID), itoa(t.ID), "true", itoa(tablet.Bucket), "0",
			fmt.Sprintf("SHOW TABLETS FROM `%s`.`%s` WHERE TabletId = %d;", db.Name, t.Name, id)}
	})
	return &Result{Columns: []string{"DbName", "TableName", "PartitionName", "IndexName", "DbId", "TableId", "PartitionId", "IndexId", "IsSync", "Order",
		"QueryHits", "DetailCmd"}, Rows: [][]string{row}}, nil
}

// checked is a tablet's newest comparison as SHOW TABLETS has it.
func (s *Server) checked(tabletID int64) (at, version string) {
	if t, v, ok := s.Cluster.Checks.Last(tabletID); ok {
		return t.Format(time.DateTime), itoa(v)
	}
	return result.Null, "-1"
}

// replicaState is a replica as SHOW sees it.
type replicaState struct {
	meta.Replica
	backend *meta.Backend // nil: dropped
	// free is the version through which it is gap-free, failed the first one
	// that it lacks, -1 without one.
	free, failed int64
	// report is what its BE said last; reported is false if nothing is known.
	report   *fepb.ReplicaState
	reported bool
}

// tabletState is a tablet with its replicas by id.
type tabletState struct {
	*meta.Tablet
	replicas []replicaState
}

// partitionState is a partition with its tablets by bucket.
type partitionState struct {
	*meta.Partition
	version meta.PartitionVersion
	tablets []tabletState
}

// partitionsOf finds the table of a statement, and the partitions that it names, or else all.
// missing begins the error for a name that there is not.
func (s *request) partitionsOf(st *ddl.Show, missing string) (*meta.Table, []partitionState, error) {
	t, err := s.user.TableOf(st.Table)
	if err != nil {
		return nil, nil, err
	}
	if err := s.user.CheckSeesPartitions(cmp.Or(st.Table.DB, s.user.Vars.DB), t); err != nil {
		return nil, nil, err
	}
	if st.Temporary {
		t = t.Temporaries()
	}
	if st.Partitions == nil {
		return t, s.statesOf(t.Partitions), nil
	}
	parts := make([]*meta.Partition, len(st.Partitions))
	for i, name := range st.Partitions {
		if parts[i] = t.PartitionByName(name); parts[i] == nil {
			return nil, nil, doriserr.New(doriserr.Analysis, "%s: %s", missing, name)
		}
	}
	return t, s.statesOf(parts), nil
}

// statesOf are some partitions, each at one moment. Commits go on between them.
func (s *Server) statesOf(parts []*meta.Partition) (out []partitionState) {
	for _, p := range parts {
		state := partitionState{Partition: p}
		s.Catalog.View(func(st *meta.State) {
			state.version, _ = st.PartitionVersion(p.ID)
			for _, tablet := range p.Tablets {
				state.tablets = append(state.tablets, tabletState{tablet, s.replicaStates(st, p, tablet, state.version.Committed)})
			}
		})
		out = append(out, state)
	}
	return out
}

func (s *Server) replicaStates(st *meta.State, p *meta.Partition, t *meta.Tablet, committed int64) (out []replicaState) {
	for _, r := range t.Replicas {
		state := replicaState{Replica: r, backend: st.Backend(r.BackendID), free: st.GapFree(p.ID, t.ID, r.BackendID), failed: -1}
		if state.free < committed {
			state.failed = state.free + 1
		}
		state.report, state.reported = s.Cluster.Reports.Replica(r.BackendID, t.ID, r.ID)
		out = append(out, state)
	}
	slices.SortFunc(out, func(a, b replicaState) int { return cmp.Compare(a.ID, b.ID) })
	return out
}
