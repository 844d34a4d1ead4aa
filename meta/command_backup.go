package meta

import (
	"cmp"
	"maps"
	"slices"

	"dorisgo/doriserr"
)

// Repository is a place for backups.
type Repository struct {
	ID             int64
	Name, Location string
	// Properties include secrets.
	Properties map[string]string
	ReadOnly   bool
	CreatedMs  int64
}

// BackupJob is a BACKUP or a RESTORE. It records the request and the outcome, but no
// progress: a new leader starts it over.
type BackupJob struct {
	ID                       int64
	Restore                  bool
	DB, Snapshot, Repository string
	// Tables are those to take or, with Exclude, to leave out. Without any, all are taken.
	Tables  []BackupTable
	Exclude bool
	// Timestamp is that of the snapshot to restore.
	Timestamp string
	// ReplicationNum replaces that of restored tables, unless it is 0.
	ReplicationNum int32
	// KeepDynamic leaves the dynamic partitions of restored tables enabled.
	KeepDynamic                  bool
	TimeoutS, CreatedMs, EndedMs int64
	Ended                        bool
	// Error is empty unless the job failed or was cancelled. A backup that lacks acknowledged rows has it from the start.
	Error string
	// The ids from FirstID up to NextID belong to the current attempt of a restore.
	FirstID, NextID int64
	// PartitionIDs are those that a running backup found when it began.
	PartitionIDs []int64
}

// BackupTable names a table or view, and some of its partitions or none for all.
type BackupTable struct {
	Name, Alias string
	Partitions  []string
}

// keptBackupJobs is how many ended jobs are remembered.
const keptBackupJobs = 100

// Repository finds a repository by name.
func (s *State) Repository(name string) (*Repository, error) {
	if r := s.repositories[name]; r != nil {
		return r, nil
	}
	return nil, doriserr.New(doriserr.Analysis, "Repository %s does not exist", name)
}

// Repositories are all repositories, by name.
func (s *State) Repositories() []*Repository {
	return sortedBy(maps.Values(s.repositories), func(r *Repository) string { return r.Name })
}

// BackupJobs are the running jobs and the latest others, by id.
func (s *State) BackupJobs() []*BackupJob {
	return sortedBy(maps.Values(s.backupJobs), func(j *BackupJob) int64 { return j.ID })
}

// CheckRepositoryIdle fails while a job uses a repository.
func (s *State) CheckRepositoryIdle(name string) error {
	for _, j := range s.BackupJobs() {
		if !j.Ended && j.Repository == name {
			return doriserr.New(doriserr.Blocked, "job %d of database %s uses repository %s: wait for it or cancel it", j.ID, j.DB, name)
		}
	}
	return nil
}

// staged reports whether an id belongs to a table that is being restored.
func (s *State) staged(id int64) bool {
	for _, j := range s.backupJobs {
		if !j.Ended && id >= j.FirstID && id < j.NextID {
			return true
		}
	}
	return false
}

// CreateRepository registers a repository.
type CreateRepository struct{ Repository Repository }

func (c *CreateRepository) wallMs() *int64 { return &c.Repository.CreatedMs }

func (c *CreateRepository) apply(s *State) (Result, error) {
	r := c.Repository
	if s.repositories[r.Name] != nil {
		return Result{}, doriserr.New(doriserr.Analysis, "repository with same name already exist: %s", r.Name)
	}
	r.ID = s.newID()
	s.repositories[r.Name] = &r
	return Result{ID: r.ID}, nil
}

// DropRepository forgets a repository; its files stay.
type DropRepository struct{ Name string }

func (c *DropRepository) apply(s *State) (Result, error) {
	if _, err := s.Repository(c.Name); err != nil {
		return Result{}, err
	}
	if err := s.CheckRepositoryIdle(c.Name); err != nil {
		return Result{}, err
	}
	delete(s.repositories, c.Name)
	return Result{}, nil
}

// BeginBackupJob adds a job.
type BeginBackupJob struct{ Job BackupJob }

func (c *BeginBackupJob) wallMs() *int64 { return &c.Job.CreatedMs }

func (c *BeginBackupJob) apply(s *State) (Result, error) {
	j := c.Job
	if _, err := s.Repository(j.Repository); err != nil {
		return Result{}, err
	}
	var ended []*BackupJob
	for _, o := range s.BackupJobs() {
		if o.Ended && !s.Rebuilding() { // the jobs of a rebuild tell how far it has come
			ended = append(ended, o)
		} else if !o.Ended && o.DB == j.DB {
			return Result{}, doriserr.New(doriserr.Blocked, "Can only run one backup or restore job of a database at same time: job %d is running", o.ID)
		}
	}
	for _, o := range ended[:max(0, len(ended)-keptBackupJobs)] {
		delete(s.backupJobs, o.ID)
	}
	j.ID = s.newID()
	s.backupJobs[j.ID] = &j
	return Result{ID: j.ID}, nil
}

// runningBackupJob returns a copy of a job that has not ended.
func (s *State) runningBackupJob(id int64) (*BackupJob, error) {
	if j := s.backupJobs[id]; j != nil && !j.Ended {
		return new(*j), nil
	}
	return nil, doriserr.New(doriserr.Conflict, "job %d has already ended", id)
}

// EndBackupJob ends a job. Only CommitRestore ends a restore without an error.
type EndBackupJob struct {
	JobID, WallMs int64
	Error         string
}

func (c *EndBackupJob) apply(s *State) (Result, error) {
	j, err := s.runningBackupJob(c.JobID)
	if err != nil {
		return Result{}, err
	}
	j.Ended, j.EndedMs, j.Error, j.PartitionIDs = true, c.WallMs, c.Error, nil
	s.backupJobs[j.ID] = j
	return Result{ID: j.ID}, nil
}

// StageRestore begins an attempt with some new ids, from the Result's on. It gives up what
// earlier attempts wrote.
type StageRestore struct{ JobID, IDs int64 }

func (c *StageRestore) apply(s *State) (Result, error) {
	j, err := s.runningBackupJob(c.JobID)
	if err != nil {
		return Result{}, err
	}
	j.FirstID, j.NextID = s.nextID, s.nextID+max(c.IDs, 1)
	s.backupJobs[j.ID], s.nextID = j, j.NextID
	return Result{ID: j.FirstID}, nil
}

// CheckRestore refuses tables, views and partitions that cannot be added to a database, which need not
// exist.
func (s *State) CheckRestore(db string, tables []*Table) error {
	names := map[string]bool{}
	var replicas int64
	for _, given := range tables {
		t := *given
		t.ID, t.DBID = 0, s.dbNames[db]
		target := s.RestoreTarget(db, given)
		if names[t.Name] || target == nil && s.Relation(t.DBID, t.Name) != nil {
			return doriserr.New(doriserr.TableExists, "Table '%s' already exists: restore it AS another name, or drop it first", t.Name)
		}
		names[t.Name] = true
		if t.View != nil {
			continue
		}
		err := s.checkTable(&t)
		if err == nil && target != nil {
			err = s.checkRestoreInto(target, &t)
		} else if err == nil {
			err = s.checkColocation(&t)
		}
		if err != nil {
			return err
		}
		replicas += s.replicasOf(&t)
	}
	return cmp.Or(s.DatabaseByName(db).CheckNotFull(), s.checkReplicaQuota(s.dbNames[db], replicas))
}

// CommitRestore adds the tables and views of an attempt, whose replicas are filled.
type CommitRestore struct {
	JobID, FirstID, WallMs int64
	// Tables have staged ids, except that one with a RestoreTarget has the target's id, and no views.
	Tables []*Table
	// Versions and Forgotten (see ForgottenDeletes) are by partition.
	Versions, Forgotten map[int64]int64
	// WrittenMs has the time of each partition's last write, by which it cools.
	WrittenMs map[int64]int64
	// BootEpochs are those that the backends had before they filled the replicas.
	BootEpochs map[int64]uint64
	// RoutineLoads are the saved jobs, with the new ids of their tables.
	RoutineLoads []*RoutineLoad
	// DatabaseTTL is for a database that the restore creates.
	DatabaseTTL string
}

func (c *CommitRestore) apply(s *State) (Result, error) {
	j, err := s.runningBackupJob(c.JobID)
	if err != nil {
		return Result{}, err
	}
	if j.FirstID != c.FirstID {
		return Result{}, doriserr.New(doriserr.StaleEpoch, "job %d has started over", j.ID)
	}
	for _, id := range slices.Sorted(maps.Keys(c.BootEpochs)) {
		// It may have come back without a disk, and its tablets would pass for empty ones.
		if b := s.backends[id]; b == nil || b.BootEpoch != c.BootEpochs[id] {
			return Result{}, doriserr.New(doriserr.NoBackend, "backend %d restarted during the restore", id)
		}
	}
	for _, t := range c.Tables {
		if s.has(ruleRestoresInto) && !s.hasPlannedTarget(j.DB, t) {
			return Result{}, doriserr.New(doriserr.Conflict, "table %s was created, dropped or renamed during the restore", t.Name)
		}
	}
	if err := s.CheckRestore(j.DB, c.Tables); err != nil {
		return Result{}, err
	}
	db, err := (&CreateDatabase{Name: j.DB, IfNotExists: true, TTL: c.DatabaseTTL}).apply(s)
	if err != nil {
		return Result{}, err
	}
	for _, given := range c.Tables {
		t := *given
		t.DBID, t.ModIndex, t.CreatedMs = db.ID, s.index, c.WallMs
		if t.View != nil {
			s.views[tableName{db.ID, t.Name}] = &t
			continue
		}
		for _, p := range t.KeptPartitions() {
			s.book.AddPartitionAt(p.ID, holdersOf(p), c.Versions[p.ID], c.WrittenMs[p.ID])
			s.book.ForgetDeletes(p.ID, c.Forgotten[p.ID])
		}
		if target := s.RestoreTarget(j.DB, given); target != nil {
			s.restoreInto(target, given)
			continue
		}
		s.putTable(s.withFreeViewNames(&t, c.Tables))
		s.names[tableName{db.ID, t.Name}] = t.ID
	}
	for _, given := range c.Tables {
		if len(given.Views) > 0 { // their history tables get their names
			s.putAs(s.tables[given.ID], given.Name)
		}
	}
	for _, saved := range c.RoutineLoads {
		s.restoreRoutineLoad(saved, j.DB, c.WallMs)
	}
	return (&EndBackupJob{JobID: j.ID, WallMs: c.WallMs}).apply(s)
}
