package show

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/fe/backup"
	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
	"dorisgo/sql/token"
)

// showBackupJobs is SHOW BACKUP and SHOW RESTORE. Jobs have no phases whose ends could be shown.
func showBackupJobs(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	restore, copying := st.Kind == ddl.ShowRestore, "UPLOADING"
	columns := "JobId SnapshotName DbName State BackupObjs CreateTime SnapshotFinishedTime UploadFinishedTime"
	if restore {
		copying = "DOWNLOADING"
		columns = "JobId Label Timestamp DbName State AllowLoad ReplicationNum ReplicaAllocation ReserveReplica ReserveDynamicPartitionEnable " +
			"RestoreObjs CreateTime MetaPreparedTime SnapshotFinishedTime DownloadFinishedTime"
	}
	r := &Result{Columns: strings.Fields(columns + " FinishedTime UnfinishedTasks Progress TaskErrMsg Status Timeout"), like: 1}
	for _, j := range meta.Read(s.Catalog, (*meta.State).BackupJobs) {
		if j.DB != cmp.Or(st.DB, s.user.Vars.DB) || j.Restore != restore { // the database need not exist
			continue
		}
		p := s.Backups.Progress(j.ID)
		state, status, progress := "PENDING", "[OK]", ""
		switch {
		case j.Ended && j.Error != "":
			state, status, p = "CANCELLED", "[COMMON_ERROR, msg: "+j.Error+"]", backup.Progress{}
		case j.Ended:
			state, p = "FINISHED", backup.Progress{}
		case p.Total > 0:
			state, progress = copying, fmt.Sprintf("%d/%d", p.Done, p.Total)
		}
		row := []string{itoa(j.ID), j.Snapshot, j.DB, state, backupObjects(j), s.localTime(j.CreatedMs), result.Null, result.Null}
		if restore {
			replicas, allocation := result.Null, result.Null
			if j.ReplicationNum > 0 {
				replicas, allocation = fmt.Sprint(j.ReplicationNum), prop.Allocation(j.ReplicationNum)
			}
			row = []string{
				itoa(j.ID), j.Snapshot, j.Timestamp, j.DB, state, "false", replicas, allocation, strconv.FormatBool(j.ReplicationNum == 0),
				strconv.FormatBool(j.KeepDynamic), backupObjects(j), s.localTime(j.CreatedMs), result.Null, result.Null, result.Null,
			}
		}
		r.Rows = append(r.Rows, append(row, s.localTime(j.EndedMs), "", progress, p.Problem, status, itoa(j.TimeoutS)))
	}
	return r, nil
}

func backupObjects(j *meta.BackupJob) string {
	var list []string
	for _, t := range j.Tables {
		text := t.Name
		if len(t.Partitions) > 0 {
			text += " PARTITION (" + strings.Join(t.Partitions, ", ") + ")"
		}
		if t.Alias != "" {
			text += " AS " + t.Alias
		}
		list = append(list, "["+text+"]")
	}
	if j.Exclude {
		return "all except " + strings.Join(list, ", ")
	}
	return cmp.Or(strings.Join(list, ", "), "all")
}

func showRepositories(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"RepoId", "RepoName", "CreateTime", "IsReadOnly", "Location", "Broker", "Type", "ErrMsg"}, like: 1}
	for _, p := range meta.Read(s.Catalog, (*meta.State).Repositories) {
		r.Rows = append(r.Rows, []string{itoa(p.ID), p.Name, s.localTime(p.CreatedMs), strconv.FormatBool(p.ReadOnly), p.Location, "-", ddl.RepositoryType(p), result.Null})
	}
	return r, nil
}

func showCreateRepository(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	r, err := s.Backups.Repository(st.Name)
	if err != nil {
		return nil, err
	}
	text := "CREATE"
	if r.ReadOnly {
		text += " READ ONLY"
	}
	text += fmt.Sprintf(" REPOSITORY `%s` WITH %s ON LOCATION %q", r.Name, ddl.RepositoryType(r), r.Location)
	var list []string
	for _, key := range slices.Sorted(maps.Keys(r.Properties)) {
		list = append(list, fmt.Sprintf("%q = %q", key, r.Properties[key]))
	}
	if len(list) > 0 {
		text += " PROPERTIES (" + strings.Join(list, ", ") + ")"
	}
	return &Result{Columns: []string{"RepoName", "CreateStmt"}, Rows: [][]string{{r.Name, string(token.WithoutKeys([]byte(text)))}}}, nil
}

func showSnapshots(ctx context.Context, s *request, st *ddl.Show) (*Result, error) {
	ctx, cancel := context.WithTimeout(ctx, s.user.Vars.QueryTimeout())
	defer cancel()
	repo, err := s.Backups.Repository(st.Name)
	if err != nil {
		return nil, err
	}
	names, err := s.Backups.Snapshots(ctx, repo)
	if err != nil {
		return nil, err
	}
	r := &Result{Columns: []string{"Snapshot", "Timestamp", "Status", "Database", "Tables", "Bytes", "Details"}}
	for _, name := range names {
		m, err := s.Backups.Manifest(ctx, repo, name)
		var tables []*meta.Table
		if m != nil {
			tables, err = backup.Tables(m)
		}
		switch {
		case doriserr.Is(err, doriserr.Corrupt):
			r.Rows = append(r.Rows, []string{name, result.Null, "ERROR: " + err.Error(), result.Null, result.Null, result.Null, result.Null})
		case err != nil:
			return nil, err
		case m != nil: // or it was dropped meanwhile
			r.Rows = append(r.Rows, snapshotRow(name, m, tables))
		}
	}
	if st.Where == nil { // Details may name thousands of partitions
		r.Columns = r.Columns[:len(r.Columns)-1]
		for i, row := range r.Rows {
			r.Rows[i] = row[:len(r.Columns)]
		}
	}
	return r, nil
}

func snapshotRow(name string, m *bepb.Manifest, tables []*meta.Table) []string {
	var names []string
	partitions := map[string][]string{}
	for _, t := range tables {
		names = append(names, t.Name)
		for _, p := range t.Partitions {
			partitions[t.Name] = append(partitions[t.Name], t.PartitionLabel(p))
		}
	}
	for _, db := range m.Databases {
		names = append(names, db+".*")
	}
	details, _ := json.Marshal(partitions) // strings cannot fail
	var bytes int64
	for _, t := range m.Tablets {
		for _, o := range t.Objects {
			bytes += o.Bytes
		}
	}
	return []string{name, backup.Timestamp(m), "OK", m.Database, strings.Join(names, ", "), itoa(bytes), string(details)}
}
