// Package backup runs BACKUP and RESTORE jobs on the leader; backends do the
// copying (be/backup). docs/backup.md has the user's view.
//
// A job is a series of attempts, each of which starts from the beginning and takes effect in
// one step: a backup by writing its manifest, a restore by meta.CommitRestore. So nothing has
// to be resumed or undone after a crash.
package backup

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/reports"
	"dorisgo/fe/upkeep"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

const (
	// maxFailures is how many attempts may fail under one leader. Waiting does not count.
	maxFailures = 6
	// maxRunning is how many restores run at a time; others are pending. Backups take turns on the backends, but restores need ADMIN_PRIV, and take none.
	maxRunning = 4
)

// Jobs is safe for concurrent use.
type Jobs struct {
	Node   upkeep.Node
	Dial   func(*meta.Backend) bepb.BackendClient
	Logger *slog.Logger
	// Router knows the suspects; nil if there are none.
	Router *router.Router
	// Beats tell of the backends' disks.
	Beats func() map[int64]reports.Beat
	// Reserve is capacity.Guard.Reserve.
	Reserve func(context.Context, meta.Command) (done func(), err error)
	// TakeIDs is autoid.Counters.Take.
	TakeIDs func(context.Context, *fepb.TakeIDsRequest) (*fepb.TakeIDsReply, error)
	// Migrate changes saved tables and views of early releases before they are restored into a database.
	Migrate func(db string, saved []*meta.Table)
	// Zone is the global time zone.
	Zone func() (*time.Location, error)
	// Every is the pause between polls of the jobs, and the first one between attempts.
	Every time.Duration

	mu      sync.Mutex
	running map[int64]*run
	// refusals are by database.
	refusals map[string]refusal
	// DropFailedMs is when a DROP SNAPSHOT last failed on this frontend, or 0 if a later one has succeeded.
	DropFailedMs atomic.Int64
}

// Progress is what the leader knows of a running job.
type Progress struct {
	// Done and Total count the tablets of a backup, or the replicas of a restore.
	Done, Total int
	// Problem is why the last attempt failed.
	Problem string
}

// run is a job under one leader.
type run struct {
	*Jobs
	job      *meta.BackupJob
	cancel   context.CancelFunc
	progress Progress // guarded by mu
	// failed counts the attempts that each backend has spoiled.
	failed map[int64]int
}

// final is an error that another attempt would meet again.
type final struct{ error }

func (f final) Unwrap() error { return f.error }

func refuse(format string, args ...any) error {
	return final{doriserr.New(doriserr.Analysis, format, args...)}
}

// Progress is zero for a job that does not run here.
func (j *Jobs) Progress(id int64) Progress {
	j.mu.Lock()
	defer j.mu.Unlock()
	if r := j.running[id]; r != nil {
		return r.progress
	}
	return Progress{}
}

func (r *run) note(change func(*Progress)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.progress)
}

// Lead runs the jobs until ctx ends.
func (j *Jobs) Lead(ctx context.Context, _ uint64) {
	var wg sync.WaitGroup
	defer wg.Wait()
	j.mu.Lock()
	j.running = map[int64]*run{}
	j.mu.Unlock()
	for retry.Sleep(ctx, j.Every) {
		j.mu.Lock() // first, or a job that has just ended would start again
		jobs := meta.Read(j.Node, (*meta.State).BackupJobs)
		jobs = slices.DeleteFunc(jobs, func(job *meta.BackupJob) bool { return job.Ended })
		for id, r := range j.running {
			if !slices.ContainsFunc(jobs, func(job *meta.BackupJob) bool { return job.ID == id }) {
				r.cancel()
			}
		}
		for _, job := range jobs {
			if j.running[job.ID] == nil && j.hasRoom(job) {
				ctx, cancel := context.WithCancel(ctx)
				r := &run{Jobs: j, job: job, cancel: cancel, failed: map[int64]int{}}
				j.running[job.ID] = r
				wg.Go(func() { r.toEnd(ctx) })
			}
		}
		j.mu.Unlock()
	}
}

// hasRoom reports whether a job may begin. The caller holds j.mu.
func (j *Jobs) hasRoom(job *meta.BackupJob) bool {
	restores := 0
	for _, r := range j.running {
		if r.job.Restore {
			restores++
		}
	}
	return !job.Restore || restores < maxRunning
}

// toEnd runs the job and records its outcome. If that fails, Lead starts it again.
func (r *run) toEnd(ctx context.Context) {
	defer func() {
		r.cancel()
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.running, r.job.ID)
	}()
	log := r.Logger.With("job_id", r.job.ID, "restore", r.job.Restore, "db", r.job.DB, "snapshot", r.job.Snapshot)
	end := &meta.EndBackupJob{JobID: r.job.ID}
	switch err := r.attempts(ctx, log); {
	case err == nil && r.job.Error != "":
		log.Error("a backup job failed", "err", r.job.Error)
		end.Error = r.job.Error
	case err == nil:
		log.Info("a backup job finished")
		if r.job.Restore {
			return
		}
	case ctx.Err() != nil:
		return
	default:
		log.Error("a backup job failed", "err", err)
		end.Error = strings.ToValidUTF8(err.Error(), "?")
	}
	if _, err := r.Node.Propose(ctx, end); err != nil && ctx.Err() == nil {
		log.Warn("cannot record the end of a backup job", "err", err)
	}
}

func (r *run) attempts(ctx context.Context, log *slog.Logger) (err error) {
	defer doriserr.Catch(log, &err)
	ctx, cancel := context.WithDeadline(ctx, time.UnixMilli(r.job.CreatedMs+1000*r.job.TimeoutS))
	defer cancel()
	attempt := r.backup
	if r.job.Restore {
		attempt = r.restore
	}
	backoff := retry.Backoff{Min: r.Every, Max: 16 * r.Every}
	for failures := 0; ; {
		err := attempt(ctx)
		if waiting := doriserr.Is(err, doriserr.Blocked) || router.Unanswered(err) && r.Progress(r.job.ID).Done == 0; !waiting {
			failures++
		}
		if _, hopeless := errors.AsType[final](err); err == nil || hopeless || failures == maxFailures {
			return err
		}
		r.note(func(p *Progress) { *p = Progress{Problem: err.Error()} })
		if !backoff.Wait(ctx) {
			return fmt.Errorf("timeout after %d s: %w", r.job.TimeoutS, err)
		}
		log.Warn("a backup job starts over", "err", err)
	}
}

// backendError is a failure on a backend.
type backendError struct {
	id  int64
	err error
}

func (e backendError) Error() string { return fmt.Sprintf("backend %d: %s", e.id, e.err) }

func (e backendError) Unwrap() error { return e.err }

func (j *Jobs) call(be *meta.Backend, f func(bepb.BackendClient) error) error {
	if err := doriserr.FromStatus(f(j.Dial(be))); err != nil {
		return backendError{be.ID, err}
	}
	return nil
}
