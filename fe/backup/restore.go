package backup

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"dorisgo/doriserr"
	"dorisgo/fe/reports"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/placement"
	"dorisgo/meta/txn"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

const (
	// downloads is how many replicas a backend fills at a time for one job.
	downloads = 4
	// downloadTries is how often it tries each.
	downloadTries = 4
	// reservePercent is the share of a backend's disks that a large restore leaves free.
	reservePercent = 5
)

// restoration is the plan of one attempt.
type restoration struct {
	repo     *meta.Repository
	manifest *bepb.Manifest
	// tables are placed on backends. Until number, they have the snapshot's ids.
	tables   []*meta.Table
	backends map[int64]*meta.Backend
	// into has the existing table for each of the tables that only adds its partitions.
	into map[*meta.Table]*meta.Table
	// routineLoads are the saved jobs, by the snapshot's id of their table.
	routineLoads map[int64][]*meta.RoutineLoad
	// ids is how many new ones they need.
	ids       int64
	omissions []omission
	// rebuiltAt is when the job began, if it is part of a rebuild.
	rebuiltAt time.Time
}

// CheckRestore refuses a restore that is bound to fail, and fills in its Timestamp. The warnings say what it will leave out.
// If the job has no ReplicationNum and a new table would have under minReplicas, it gets one.
func (j *Jobs) CheckRestore(ctx context.Context, job *meta.BackupJob, minReplicas int32) (warnings []string, _ error) {
	p, err := j.plan(ctx, job)
	if err == nil && job.ReplicationNum == 0 {
		if saved := p.replicasOfNewTables(); len(saved) > 0 && slices.Min(saved) < minReplicas {
			job.ReplicationNum = max(slices.Max(saved), minReplicas)
			p, err = j.plan(ctx, job)
		}
	}
	if err != nil {
		return nil, err
	}
	job.Timestamp = Timestamp(p.manifest)
	return p.warnings(), nil
}

func (p *restoration) replicasOfNewTables() (numbers []int32) {
	for _, t := range p.tables {
		if t.View == nil && p.into[t] == nil {
			numbers = append(numbers, t.Props.ReplicationNum)
		}
	}
	return numbers
}

func (j *Jobs) plan(ctx context.Context, job *meta.BackupJob) (*restoration, error) {
	repo, m, err := j.find(ctx, job.Repository, job.Snapshot)
	switch {
	case err != nil:
		return nil, err
	case m.Global != nil:
		return nil, refuse("snapshot %s is global, and has no tables: run `dorisgo backup rebuild` in a new cluster", job.Snapshot)
	case job.Timestamp != "" && job.Timestamp != Timestamp(m):
		return nil, refuse("snapshot %s has the timestamp %s, not %s", job.Snapshot, Timestamp(m), job.Timestamp)
	}
	p := &restoration{repo: repo, manifest: m, backends: map[int64]*meta.Backend{}, routineLoads: map[int64][]*meta.RoutineLoad{}}
	for _, encoded := range m.RoutineLoads {
		saved, err := meta.DecodeRoutineLoad(encoded)
		if err != nil {
			return nil, final{err}
		}
		p.routineLoads[saved.TableID] = append(p.routineLoads[saved.TableID], saved)
	}
	if p.tables, err = Tables(m); err == nil {
		p.tables, err = choose(job, p.tables)
	}
	if err != nil {
		return nil, err
	}
	st := meta.CopyOf(j.Node)
	if st.Rebuilding() {
		zone, err := j.Zone()
		if err != nil {
			return nil, err
		}
		// Each attempt decides as the statement's warnings have told.
		p.rebuiltAt = time.UnixMilli(cmp.Or(job.CreatedMs, time.Now().UnixMilli())).In(zone)
	}
	p.findExisting(st, job)
	err = p.place(st, job.DB, j.Router.Health())
	if err == nil {
		err = p.checkRoom(st, job.ID, j.Beats())
	}
	return p, err
}

// renew makes a saved definition that of a new table.
func renew(t *meta.Table, job *meta.BackupJob) {
	if t.View != nil {
		return
	}
	t.SchemaChanges, t.IndexBuilds, t.Rewrite = nil, nil, nil
	t.HeldBack = false
	t.Props.ReplicationNum = cmp.Or(job.ReplicationNum, t.Props.ReplicationNum)
	if !t.Partitioned() {
		t.Partitions[0].Name = t.Name
	}
}

// create prepares a saved table that does not exist.
func (p *restoration) create(t *meta.Table, job *meta.BackupJob) {
	switch {
	case job.KeepDynamic:
	case p.rebuiltAt.IsZero():
		p.dropRetention(t)
	case t.HasRetention():
		p.suspendRetention(t, job.DB, p.rebuiltAt)
	}
	renew(t, job)
	for _, part := range t.KeptPartitions() {
		switch mayBeCold := t.PolicyOf(part) != ""; {
		case t.Props.Dynamic.RetentionBytes == 0:
			part.Exemption = meta.Exemption{}
		case mayBeCold: // it comes back to the disks
			part.Exemption = meta.Refill(0)
		}
	}
}

// findExisting reduces the tables that exist to their partitions. An existing table keeps its own properties, views and bad rows.
func (p *restoration) findExisting(st *meta.State, job *meta.BackupJob) {
	p.into = map[*meta.Table]*meta.Table{}
	var kept []*meta.Table
	var target *meta.Table
	for _, t := range p.tables {
		if !t.Hidden() {
			target = st.RestoreTarget(job.DB, t)
		} else if target != nil { // choose puts hidden tables behind their owner
			continue
		}
		kept = append(kept, t)
		if target == nil {
			p.create(t, job)
			continue
		}
		named := slices.ContainsFunc(job.Tables, func(n meta.BackupTable) bool { return cmp.Or(n.Alias, n.Name) == t.Name && len(n.Partitions) > 0 })
		p.omitFromExisting(st, t, target, !named)
		renew(t, job)
		p.into[t] = target
		t.Views, t.Dropped = nil, nil
		t.Props.ReplicationNum, t.Props.ColocateWith = target.Props.ReplicationNum, target.Props.ColocateWith
		for _, part := range t.Partitions {
			part.Epoch = 0 // as for any added partition; the saved epoch may be another table's
			part.Kept = !job.KeepDynamic
		}
	}
	p.tables = kept
}

// place fits the tables into a cluster.
func (p *restoration) place(st *meta.State, db string, health router.Health) error {
	if p.manifest.FeatureLevel > st.FeatureLevel() {
		return refuse("the snapshot needs feature level %d, and this cluster is at %d: finish its upgrade", p.manifest.FeatureLevel, st.FeatureLevel())
	}
	nodes, guides := p.targets(placement.Nodes(st), health), map[meta.Colocation]*meta.Partition{}
	for group, tables := range st.Colocations() {
		guides[group] = meta.Guide(tables)
	}
	for _, t := range p.tables {
		p.ids++
		t.DBID = cmp.Or(st.DatabaseByName(db), &meta.Database{}).ID
		checkPolicy := func(name *string) {
			if _, err := st.StoragePolicy(*name); err != nil && *name != "" { // the snapshot has all rows, so the table needs none
				p.omit(t, "storage policy %s is left out, because this cluster lacks it: create it, and set it again", *name)
				*name = ""
			}
		}
		if p.into[t] == nil {
			checkPolicy(&t.Props.StoragePolicy)
		} else {
			t.Props.StoragePolicy = ""
		}
		n, group := int(t.Props.ReplicationNum), t.Colocation()
		if n > len(nodes) {
			return doriserr.New(doriserr.NoBackend, "table %s needs %d backends, and %d are available: start more, or restore with a lower replication_num", t.Name, n, len(nodes))
		}
		for _, part := range t.KeptPartitions() {
			checkPolicy(&part.StoragePolicy)
			p.ids += int64(1 + len(part.Tablets)*(1+n))
			places := placement.Choose(nodes, guides[group], len(part.Tablets), n)
			if guides[group] == nil && group.Name != "" {
				guides[group] = part
			}
			for i, tablet := range part.Tablets {
				tablet.Replicas = nil
				for _, id := range places[i] {
					tablet.Replicas, p.backends[id] = append(tablet.Replicas, meta.Replica{BackendID: id}), st.Backend(id)
				}
			}
		}
	}
	err := st.CheckRestore(db, p.tables)
	if err != nil && !doriserr.Is(err, doriserr.Blocked) {
		return final{err}
	}
	return err
}

// targets leaves out the broken and the full backends, unless a table has too many replicas for the others.
func (p *restoration) targets(nodes []placement.Node, health router.Health) []placement.Node {
	sound := slices.DeleteFunc(slices.Clone(nodes), func(n placement.Node) bool { return !health.HasRoom(n.ID) })
	if slices.ContainsFunc(p.tables, func(t *meta.Table) bool { return int(t.Props.ReplicationNum) > len(sound) }) {
		return nodes
	}
	return sound
}

// checkRoom refuses to fill a disk, which would stop the loads of all tables. A restore may leave less than
// reservePercent of a backend's disks free only if it takes at most half of what is free now.
//
// A job that starts over has passed this check, and would now be refused for the space of its own earlier attempt,
// which the backends free only once the next one has begun.
func (p *restoration) checkRoom(st *meta.State, jobID int64, beats map[int64]reports.Beat) error {
	if slices.ContainsFunc(st.BackupJobs(), func(job *meta.BackupJob) bool { return job.ID == jobID && job.FirstID != 0 }) {
		return nil
	}
	sizes, needs := map[int64]int64{}, map[int64]int64{}
	for _, t := range p.manifest.Tablets {
		for _, o := range t.Objects {
			sizes[t.Id] += o.Bytes
		}
	}
	for _, t := range p.tables {
		for _, part := range t.KeptPartitions() {
			for _, tablet := range part.Tablets {
				for _, r := range tablet.Replicas {
					needs[r.BackendID] += sizes[tablet.ID]
				}
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(needs)) {
		b := beats[id]
		if reserve := min(b.TotalBytes/100*reservePercent, b.AvailBytes/2); b.TotalBytes > 0 && needs[id] > b.AvailBytes-reserve {
			return doriserr.New(doriserr.NoBackend, "the restore would fill the disks of backend %d (%s): it needs %d MiB, and %d MiB are free. Free some space, add a backend, or restore fewer tables or partitions",
				id, p.backends[id].Host, needs[id]>>20, b.AvailBytes>>20)
		}
	}
	return nil
}

// number gives out the staged ids. It returns the work of each backend, and the command
// that follows it.
func (p *restoration) number(jobID, first int64) (map[int64][]*bepb.RestoreTabletRequest, *meta.CommitRestore) {
	c := &meta.CommitRestore{JobID: jobID, FirstID: first, Tables: p.tables, Versions: map[int64]int64{}, Forgotten: map[int64]int64{}, BootEpochs: map[int64]uint64{}}
	c.DatabaseTTL, c.WrittenMs = p.manifest.DatabaseTtl, map[int64]int64{}
	saved, work := map[int64]*bepb.SavedTablet{}, map[int64][]*bepb.RestoreTabletRequest{}
	for _, t := range p.manifest.Tablets {
		saved[t.Id] = t
	}
	next, ids := first, map[int64]int64{}
	renumber := func(id *int64) (old int64) {
		old, *id, next = *id, next, next+1
		if old != 0 { // replicas have none
			ids[old] = *id
		}
		return old
	}
	for i, t := range p.tables {
		if target := p.into[t]; target != nil {
			t.ID = target.ID
		} else {
			for _, saved := range p.routineLoads[renumber(&t.ID)] {
				saved.TableID, c.RoutineLoads = t.ID, append(c.RoutineLoads, saved)
			}
		}
		if t.IsRejected() {
			p.tables[i-1].RejectedID = t.ID // choose puts it behind its owner
		}
		for _, part := range t.KeptPartitions() {
			old := renumber(&part.ID)
			c.Versions[part.ID], c.Forgotten[part.ID] = p.manifest.Versions[old], p.manifest.Forgotten[old]
			if c.Versions[part.ID] > txn.FirstVersion {
				c.WrittenMs[part.ID] = cmp.Or(p.manifest.WrittenMs[old], p.manifest.MomentMs)
			}
			for _, tablet := range part.Tablets {
				from := saved[renumber(&tablet.ID)]
				for i := range tablet.Replicas {
					r := &tablet.Replicas[i]
					if renumber(&r.ID); c.Versions[part.ID] == txn.FirstVersion {
						continue
					}
					c.BootEpochs[r.BackendID] = p.backends[r.BackendID].BootEpoch
					work[r.BackendID] = append(work[r.BackendID], &bepb.RestoreTabletRequest{
						Repository: address(p.repo), Saved: from, PartitionId: part.ID, TabletId: tablet.ID, ReplicaId: r.ID,
					})
				}
			}
		}
	}
	for _, t := range p.tables {
		relinkHistories(t, ids)
	}
	return work, c
}

func (r *run) restore(ctx context.Context) error {
	p, err := r.plan(ctx, r.job)
	if err != nil {
		return err
	}
	r.Migrate(r.job.DB, p.tables)
	if err := r.skipSavedIDs(ctx, p); err != nil {
		return err
	}
	staged, err := r.Node.Propose(ctx, &meta.StageRestore{JobID: r.job.ID, IDs: p.ids})
	if err != nil {
		return err
	}
	work, commit := p.number(r.job.ID, staged.ID)
	release, err := r.Reserve(ctx, commit) // before the backends take memory for the replicas
	if err != nil {
		return err
	}
	g, filling := errgroup.WithContext(ctx)
	for id, orders := range work {
		r.note(func(p *Progress) { p.Total += len(orders) })
		for lane := range downloads {
			g.Go(func() (err error) {
				for i := lane; i < len(orders) && err == nil; i += downloads {
					err = r.fill(filling, p.backends[id], orders[i])
				}
				return err
			})
		}
	}
	err = g.Wait()
	release()
	if err != nil {
		return err
	}
	_, err = r.Node.Propose(ctx, commit)
	return err
}

// skipSavedIDs moves the AUTO_INCREMENT counters of existing tables past the ids that the saved rows may have.
func (r *run) skipSavedIDs(ctx context.Context, p *restoration) error {
	for _, saved := range p.tables {
		if target := p.into[saved]; target != nil && target.AutoColumn() >= 0 {
			if _, err := r.TakeIDs(ctx, &fepb.TakeIDsRequest{TableId: target.ID, Above: saved.AutoReserved}); err != nil {
				return err
			}
		}
	}
	return nil
}

// fill has a backend fill a replica. It insists, because a new attempt copies everything again.
func (r *run) fill(ctx context.Context, be *meta.Backend, q *bepb.RestoreTabletRequest) error {
	for try := 1; ; try++ {
		err := r.call(be, func(c bepb.BackendClient) error {
			_, err := c.RestoreTablet(ctx, q)
			return err
		})
		switch {
		case err == nil:
			r.note(func(p *Progress) { p.Done++ })
			return nil
		case try < downloadTries && retry.Sleep(ctx, r.Every<<try):
		case router.Unanswered(err):
			return err
		default:
			return final{err}
		}
	}
}
