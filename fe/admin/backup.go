package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/backup"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/query/files"
	"dorisgo/sql/ddl"
	"dorisgo/sql/token"
)

// backupStatement runs the statements of docs/backup.md, except SHOW.
func (s *request) backupStatement(ctx context.Context, stmt ddl.Statement) error {
	ctx, cancel := context.WithTimeout(ctx, s.user.Vars.QueryTimeout())
	defer cancel()
	err := s.user.CatchUp(ctx)
	if err != nil {
		return err
	}
	var c meta.Command
	switch st := stmt.(type) {
	case *ddl.CreateRepository:
		c, err = &meta.CreateRepository{Repository: st.Repository}, s.prepareRepository(ctx, &st.Repository)
	case *ddl.DropRepository:
		c = &meta.DropRepository{Name: st.Name}
	case *ddl.DropSnapshot:
		err = s.Backups.Drop(ctx, st.Repository, st.Name, st.IfExists)
		if doriserr.Is(err, doriserr.Blocked) {
			err = doriserr.New(doriserr.RepositoryBusy, "%s", err)
		}
	case *ddl.Backup:
		err = s.beginJob(ctx, st)
	case *ddl.GlobalBackup:
		err = s.globalBackup(ctx, st)
	case *ddl.CancelBackup:
		c, err = s.cancelBackup(st)
	}
	if err != nil {
		return err
	}
	return s.change(ctx, c)
}

func (s *request) prepareRepository(ctx context.Context, r *meta.Repository) error {
	l, err := files.ParseRepository(r.Location, r.Properties)
	if err == nil && l.S3 != nil {
		err = s.user.CheckBucket(s.Limits().S3Endpoints, l.S3)
	}
	if err != nil {
		return err
	}
	return s.Backups.Prepare(ctx, r)
}

func (s *request) globalBackup(ctx context.Context, st *ddl.GlobalBackup) error {
	root := s.Catalog.Snapshot().User(priv.Root)
	if st.Restore {
		if s.user.Vars.User != priv.Root { // the other accounts are replaced
			return doriserr.New(doriserr.NoPrivilege, "Access denied; only root can rebuild a cluster")
		}
		saved, err := s.Backups.ReadGlobal(ctx, st.Repository, st.Snapshot, root)
		if err != nil {
			return err
		}
		return s.changeForLoads(ctx, &meta.RestoreGlobal{Snapshot: st.Snapshot, Saved: saved, Hold: st.Hold})
	}
	if !priv.HasPassword(root) {
		const open = "root has no password to encrypt the snapshot, so whoever can read the repository would learn its hashes and keys: give root a password"
		if s.mayActFor(priv.Root) != nil {
			return doriserr.New(doriserr.NoPrivilege, "Access denied; %s, or back up as root", open)
		}
		var repo *meta.Repository // SaveGlobal reports an unknown one
		s.Catalog.View(func(state *meta.State) { repo, _ = state.Repository(st.Repository) })
		if repo != nil && !strings.HasPrefix(repo.Location, "file://") { // a directory is as closed as the metadata
			return doriserr.New(doriserr.NoPrivilege, "%s", open)
		}
	}
	return s.Backups.SaveGlobal(ctx, st.Repository, st.Snapshot, root)
}

// momentWait is how long BACKUP waits for its job to take the moment, which it asks every momentPoll.
const (
	momentWait = 10 * time.Second
	momentPoll = 20 * time.Millisecond
)

// beginJob returns when a backup has taken its moment, so that the session's next statement comes after it.
func (s *request) beginJob(ctx context.Context, st *ddl.Backup) error {
	j := st.Job
	if err := s.prepareJob(ctx, &j, st.ReserveReplica); err != nil {
		return err
	}
	begun, err := s.Change(ctx, &meta.BeginBackupJob{Job: j})
	if err != nil && !j.Restore {
		s.Backups.NoteRefusal(j.DB)
	}
	if err != nil || j.Restore {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, momentWait)
	defer cancel()
	for s.pending(ctx, j.DB, begun.ID) {
		if !retry.Sleep(ctx, momentPoll) {
			s.user.Warn("the job is still PENDING: its snapshot will have the changes that are made until it begins")
			break
		}
	}
	if j.Error != "" {
		return doriserr.New(doriserr.IncompleteBackup, "%s", j.Error)
	}
	return nil
}

// pending reports whether a backup may not have begun yet. Only the leader knows.
func (s *request) pending(ctx context.Context, db string, id int64) (pending bool) {
	if s.Cluster.Follows() {
		reply, err := s.Cluster.AskLeader(ctx, s.user, fmt.Sprintf("SHOW BACKUP FROM %s WHERE JobId = %d AND State = 'PENDING'", token.AppendName(nil, db), id), momentWait)
		return err != nil || len(reply.Rows) > 0
	}
	s.Catalog.View(func(st *meta.State) {
		pending = slices.ContainsFunc(st.BackupJobs(), func(j *meta.BackupJob) bool { return j.ID == id && !j.Ended })
	})
	return pending && s.Backups.Progress(id).Total == 0
}

func (s *request) prepareJob(ctx context.Context, j *meta.BackupJob, reserveReplica bool) (err error) {
	if j.DB, err = s.user.DatabaseOf(ddl.TableName{DB: j.DB}); err != nil {
		return err
	}
	if j.Restore {
		if access.IsVirtual(j.DB) {
			return doriserr.New(doriserr.NoPrivilege, "no table can be created in database '%s'", j.DB)
		}
		if err := ddl.CheckDatabaseName(j.DB); err != nil {
			return err
		}
		minReplicas := s.Limits().ReplicationNum
		if reserveReplica {
			minReplicas = 0
		}
		warnings, err := s.Backups.CheckRestore(ctx, j, minReplicas)
		s.user.Warnings = append(s.user.Warnings, warnings...)
		return err
	}
	tables, err := s.Backups.PrepareBackup(ctx, j)
	if err != nil {
		return err
	}
	// A backend that died with its WAL must not keep the rest from being saved.
	if err := s.AwaitAcknowledged(ctx, ChangeTimeout, tables...); err != nil {
		j.Error = fmt.Sprintf("the backup is incomplete: snapshot %s gets all but some acknowledged rows, so back up again when they are visible: %s", j.Snapshot, err)
	}
	return nil
}

func (s *request) cancelBackup(st *ddl.CancelBackup) (meta.Command, error) {
	db, err := s.user.DatabaseOf(ddl.TableName{DB: st.DB})
	if err != nil {
		return nil, err
	}
	for _, j := range meta.Read(s.Catalog, (*meta.State).BackupJobs) {
		if j.DB == db && j.Restore == st.Restore && !j.Ended {
			return &meta.EndBackupJob{JobID: j.ID, Error: backup.Cancelled}, nil
		}
	}
	kind, _ := ddl.About(st)
	return nil, doriserr.New(doriserr.Analysis, "No %s job is currently running", strings.ToLower(kind))
}
