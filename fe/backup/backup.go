package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/query/plan"
	"dorisgo/rpc/bepb"
)

// choose returns copies of the tables and views that a job takes, under their aliases. Bad
// rows and histories go with their table.
func choose(job *meta.BackupJob, all []*meta.Table) (chosen []*meta.Table, err error) {
	named := map[string]meta.BackupTable{}
	for _, n := range job.Tables {
		if _, twice := named[n.Name]; twice {
			return nil, refuse("Duplicated table: %s", n.Name)
		}
		if err := meta.CheckNotRejected(n.Name); err != nil {
			return nil, final{err}
		}
		if !slices.ContainsFunc(all, func(t *meta.Table) bool { return t.Name == n.Name && !t.IsHistory }) {
			return nil, final{errUnknown(n.Name, all)}
		}
		named[n.Name] = n
	}
	for _, original := range all {
		n, ok := named[original.Name]
		if len(named) > 0 && ok == job.Exclude || original.Hidden() {
			continue
		}
		t := *original
		if t.Partitions, err = t.Named(n.Partitions); err != nil {
			return nil, final{err}
		}
		t.Name, t.Temporary, t.Overwrites, t.Dropped = cmp.Or(n.Alias, t.Name), nil, nil, pending(&t)
		chosen = append(chosen, &t)
		if t.RejectedID != 0 {
			at := slices.IndexFunc(all, func(r *meta.Table) bool { return r.ID == t.RejectedID })
			if at < 0 {
				return nil, refuse("the bad rows of table %s are missing", original.Name)
			}
			rejected := *all[at]
			rejected.Name, rejected.Dropped = t.Name+meta.RejectedSuffix, nil
			chosen = append(chosen, &rejected)
		}
		more, err := histories(&t, all)
		if err != nil {
			return nil, err
		}
		chosen = append(chosen, more...)
	}
	if len(chosen) == 0 {
		return nil, refuse("there is no table to back up or restore")
	}
	return chosen, nil
}

// errUnknown is the error for a name that matches no table or ordinary view in the list.
func errUnknown(name string, all []*meta.Table) error {
	for _, t := range all {
		for _, v := range t.Views {
			if name == v.Name || name == v.Name+meta.HistorySuffix {
				return doriserr.New(doriserr.WrongObject, "%s and its history are saved and restored with their table: name table '%s'", v.Mention(), t.Name)
			}
		}
	}
	return doriserr.New(doriserr.UnknownTable, "Unknown table '%s'", name)
}

func tablesToSave(st *meta.State, job *meta.BackupJob) ([]*meta.Table, error) {
	db := st.DatabaseByName(job.DB)
	if db == nil {
		return nil, final{doriserr.New(doriserr.UnknownDatabase, "Unknown database '%s'", job.DB)}
	}
	// A materialized view is saved as a part of its table.
	return choose(job, slices.DeleteFunc(st.Relations(db.ID), func(t *meta.Table) bool { return t.Base != nil }))
}

// identity tells a job from those of all clusters.
func identity(st *meta.State, job *meta.BackupJob) string {
	return fmt.Sprintf("%s/%d/%d", st.ClusterID(), job.ID, job.CreatedMs)
}

// saved reports whether a job has written its snapshot.
func (j *Jobs) saved(ctx context.Context, job *meta.BackupJob) (repo *meta.Repository, done bool, err error) {
	if repo, err = j.writable(job.Repository); err != nil {
		return nil, false, err
	}
	m, err := j.Manifest(ctx, repo, job.Snapshot)
	j.Node.View(func(st *meta.State) { done = m.GetJob() == identity(st, job) })
	if m != nil && !done {
		err = refuse("Snapshot with name '%s' already exist in repository", job.Snapshot)
	}
	return repo, done, err
}

// PrepareBackup refuses a backup that is bound to fail. Otherwise it notes the partitions in the job,
// and returns its tables and views.
func (j *Jobs) PrepareBackup(ctx context.Context, job *meta.BackupJob) (tables []*meta.Table, err error) {
	defer func() {
		if err != nil {
			j.NoteRefusal(job.DB)
		}
	}()
	if _, _, err = j.saved(ctx, job); err != nil {
		return nil, err
	}
	j.Node.View(func(st *meta.State) {
		tables, err = tablesToSave(st, job)
		job.PartitionIDs = partitionIDs(tables)
	})
	return tables, err
}

func partitionIDs(tables []*meta.Table) (ids []int64) {
	for _, t := range tables {
		for _, p := range t.Partitions {
			if !t.IsHistory { // a merge replaces partitions and loses no row
				ids = append(ids, p.ID)
			}
		}
	}
	return ids
}

func (r *run) backup(ctx context.Context) error {
	repo, done, err := r.saved(ctx, r.job)
	if err != nil || done {
		return err
	}
	var m *bepb.Manifest
	var work map[*meta.Backend][]*bepb.TabletToSave
	r.Node.View(func(st *meta.State) { m, work, err = r.moment(st) })
	if err != nil {
		return err
	}
	g, saving := errgroup.WithContext(ctx)
	for be, tablets := range work {
		r.note(func(p *Progress) { p.Total += len(tablets) })
		g.Go(func() error {
			return r.call(be, func(c bepb.BackendClient) error {
				return r.save(saving, c, &bepb.SaveTabletsRequest{Repository: address(repo), Tablets: tablets}, m)
			})
		})
	}
	if err := g.Wait(); err != nil {
		if e, ok := errors.AsType[backendError](err); ok {
			r.failed[e.id]++
		}
		return err
	}
	_, err = r.use(ctx, repo, &bepb.RepositoryRequest{Action: bepb.RepositoryRequest_COMMIT, Snapshot: r.job.Snapshot, Manifest: m})
	return err
}

// save adds a backend's tablets to the manifest.
func (r *run) save(ctx context.Context, c bepb.BackendClient, q *bepb.SaveTabletsRequest, m *bepb.Manifest) error {
	stream, err := c.SaveTablets(ctx, q)
	if err != nil {
		return err
	}
	for range q.Tablets {
		saved, err := stream.Recv()
		if err != nil {
			return err
		}
		r.note(func(p *Progress) { p.Done, m.Tablets = p.Done+1, append(m.Tablets, saved) })
	}
	return nil
}

// moment takes all definitions and versions from one state, and deals out the tablets.
func (r *run) moment(st *meta.State) (*bepb.Manifest, map[*meta.Backend][]*bepb.TabletToSave, error) {
	tables, err := tablesToSave(st, r.job)
	if err != nil {
		return nil, nil, err
	}
	m := &bepb.Manifest{
		Job: identity(st, r.job), FeatureLevel: st.FeatureLevel(), Database: r.job.DB, MomentMs: time.Now().UnixMilli(),
		Versions: map[int64]int64{}, Forgotten: map[int64]int64{}, WrittenMs: map[int64]int64{}, DatabaseTtl: st.DatabaseByName(r.job.DB).TTL,
	}
	work := map[*meta.Backend][]*bepb.TabletToSave{}
	for _, t := range tables {
		encoded, err := meta.EncodeTable(t)
		if err != nil {
			return nil, nil, err
		}
		m.Tables = append(m.Tables, encoded)
		if err := saveRoutineLoads(st, t, m); err != nil {
			return nil, nil, err
		}
		t.Partitions = t.KeptPartitions()
		for _, p := range t.Partitions {
			v, _ := st.PartitionVersion(p.ID)
			m.Versions[p.ID], m.Forgotten[p.ID] = v.Visible, st.ForgottenDeletes(p.ID)
			m.WrittenMs[p.ID] = v.VisibleTimeMs
		}
		tablets, err := new(plan.Query).Tablets(st, t)
		if err != nil {
			return nil, nil, err
		}
		for _, v := range tablets {
			// A source that is only slow stays, since another replica's files would all be uploaded again.
			if able := slices.DeleteFunc(slices.Clone(v.Holders), func(id int64) bool { return !r.Router.Health().MayRunJob(st.Backend(id)) }); len(able) > 0 {
				v.Holders = able
			}
			be := st.Backend(r.source(v.Holders))
			work[be] = append(work[be], &bepb.TabletToSave{PartitionId: v.Partition.ID, TabletId: v.Tablet.ID, Version: v.Version})
		}
	}
	for _, id := range r.job.PartitionIDs {
		if _, ok := m.Versions[id]; !ok {
			return nil, nil, refuse("a table or partition was dropped, truncated or replaced before it was saved (partition %d): the snapshot would lack its rows", id)
		}
	}
	return m, work, nil
}

// saveRoutineLoads adds the jobs of a table that is saved whole. Their offsets are those of the saved rows.
func saveRoutineLoads(st *meta.State, t *meta.Table, m *bepb.Manifest) error {
	if t.View != nil || len(t.Partitions) < len(st.Table(t.ID).Partitions) {
		return nil
	}
	for _, j := range st.RoutineLoadsOf(t.ID) {
		encoded, err := meta.EncodeRoutineLoad(st.SavedRoutineLoad(j))
		if err != nil {
			return err
		}
		m.RoutineLoads = append(m.RoutineLoads, encoded)
	}
	return nil
}

// source chooses the first replica that can serve, and gives each a second chance. Replicas keep the
// same rows in different files, so backups are incremental only as long as they choose alike.
func (r *run) source(holders []int64) int64 {
	return slices.MinFunc(holders, func(a, b int64) int { return cmp.Compare(r.failed[a]/2, r.failed[b]/2) })
}
