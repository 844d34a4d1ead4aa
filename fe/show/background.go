package show

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/ddl"
)

// backgroundJob is a job with the names of its object. backend is 0 for a job of the leader.
type backgroundJob struct {
	*fepb.BackgroundJob
	backend         int64
	db, table, view string
}

// showBackgroundJobs lists the jobs on objects that the user may see, oldest first. They are not in
// SHOW PROCESSLIST, since programs wait for that list to be idle, or kill what it has.
func showBackgroundJobs(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"Kind", "DbName", "TableName", "ViewName", "State", "Time", "BackendId"}}
	jobs := s.backgroundJobs()
	slices.SortStableFunc(jobs, func(a, b backgroundJob) int { return cmp.Compare(b.AgeMs, a.AgeMs) })
	for _, j := range jobs {
		name := cmp.Or(j.view, j.table)
		if name == "" && s.user.Check("SHOW BACKUP", meta.Scope{DB: j.db}) != nil || name != "" && !s.user.Sees(j.db, name) {
			continue
		}
		row := []string{j.Kind, j.db, result.Null, cmp.Or(j.view, result.Null), "RUNNING", itoa(max(j.AgeMs, 0) / 1000), result.Null}
		if j.table != "" && s.user.Sees(j.db, j.table) {
			row[2] = j.table
		}
		if j.Waiting {
			row[4] = "WAITING"
		}
		if j.backend != 0 {
			row[6] = itoa(j.backend)
		}
		r.Rows = append(r.Rows, row)
	}
	return r, nil
}

// backgroundJobs names the jobs of the metadata, the leader and the backends. It leaves out those whose object is gone.
func (s *Server) backgroundJobs() (jobs []backgroundJob) {
	beats, copies, now := s.Cluster.Reports.Beats(), s.Histories.Status(), time.Now().UnixMilli()
	var backups []*meta.BackupJob
	s.Catalog.View(func(st *meta.State) {
		add := func(backend int64, j *fepb.BackgroundJob) {
			t := st.Table(j.TableId)
			if t == nil {
				return
			}
			named := backgroundJob{BackgroundJob: j, backend: backend, db: st.Database(t.DBID).Name, table: t.Name}
			if i := slices.IndexFunc(t.Views, func(v *meta.Table) bool { return v.ID == j.ViewId }); i >= 0 {
				named.view = t.Views[i].Name
			}
			if j.ViewId == 0 || named.view != "" {
				jobs = append(jobs, named)
			}
		}
		for _, t := range st.Tables(0) {
			if t.Rewrite != nil {
				add(0, &fepb.BackgroundJob{Kind: "SCHEMA CHANGE", TableId: t.ID, AgeMs: now - t.Rewrite.StartMs})
			}
			if i := slices.IndexFunc(t.IndexBuilds, func(b meta.IndexBuild) bool { return !b.Ended }); i >= 0 {
				add(0, &fepb.BackgroundJob{Kind: "BUILD INDEX", TableId: t.ID, AgeMs: now - t.IndexBuilds[i].StartMs})
			}
		}
		for _, j := range copies {
			add(0, &fepb.BackgroundJob{Kind: "HISTORY", TableId: j.Table, ViewId: j.View, AgeMs: now - j.Since.UnixMilli(), Waiting: !j.Running})
		}
		for _, b := range st.LiveBackends() {
			for _, j := range beats[b.ID].Findings.GetJobs() {
				add(b.ID, j)
			}
		}
		backups = st.BackupJobs()
	})
	for _, b := range backups {
		j := &fepb.BackgroundJob{Kind: "BACKUP", AgeMs: now - b.CreatedMs, Waiting: s.Backups.Progress(b.ID).Total == 0}
		if b.Restore {
			j.Kind = "RESTORE"
		}
		if !b.Ended {
			jobs = append(jobs, backgroundJob{BackgroundJob: j, db: b.DB})
		}
	}
	return jobs
}
