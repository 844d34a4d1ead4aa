// Package history copies the partitions that retention has dropped into the histories of materialized views, and merges
// those copies (docs/internals/protocol/tables.md#history-of-views). The catalog says which copies are pending, and
// meta.CommitHistory makes each count once. job.go finds and runs the jobs, and keeper.go decides when to retry or give up.
//
// Start at Keeper.Lead.
package history

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/upkeep"
	"dorisgo/internal/retry"
	"dorisgo/internal/turns"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// Keeper is safe for concurrent use, once its exported fields are set.
type Keeper struct {
	upkeep.Env
	// Place is partitions.Maker.Place.
	Place func(t *meta.Table, parts []*meta.Partition, buckets int) error
	// Every is the pause between two rounds.
	Every time.Duration

	turns turns.Queue
	// writing has the history tables that a job writes. A second job would drop the temporary partition of the first.
	writing  upkeep.Busy
	failures upkeep.Notes[meta.HistoryCopy, Failure]
}

// Failure is why rows have not reached the history of a materialized view.
type Failure struct {
	Err error
	// Pause ends at RetryAt.
	Pause   time.Duration
	RetryAt time.Time
	// Since is when a copy first started and failed. It is zero if none has.
	Since time.Time
}

// Failure is that of the last job for a history table and the partition to be read. It is zero if that job has not failed.
func (k *Keeper) Failure(of meta.HistoryCopy) Failure { return k.failures.Get(of) }

// Status lists the jobs that wait for a turn or run.
func (k *Keeper) Status() []turns.Status { return k.turns.Jobs() }

// Lead runs rounds until ctx ends with the term. The Loader is not a field, because its owner, fe/exec, is built on the Keeper.
func (k *Keeper) Lead(ctx context.Context, load Loader) {
	// A later term must not count the time without attempts as time in which a copy kept failing.
	defer k.failures.Prune(func(meta.HistoryCopy) bool { return true })
	var rounds sync.WaitGroup
	defer rounds.Wait()
	for retry.Sleep(ctx, k.Every) {
		rounds.Go(func() { k.Round(ctx, time.Now(), load) })
	}
}

// Round runs the jobs that are due, one at a time for each view.
func (k *Keeper) Round(ctx context.Context, now time.Time, load Loader) {
	r := &round{k, now, load}
	var views sync.WaitGroup
	defer views.Wait()
	known, started := map[meta.HistoryCopy]bool{}, map[int64]bool{}
	for _, t := range k.Tables(0) {
		for _, j := range k.jobs(t) {
			known[j.key()] = true
			if !started[j.HistoryID] {
				started[j.HistoryID] = true
				views.Go(func() { r.runDue(ctx, t.ID, j.HistoryID) })
			}
		}
	}
	k.failures.Prune(func(key meta.HistoryCopy) bool { return !known[key] })
}

const (
	// firstTimeout bounds the first attempt at a Job. Later ones get as much more as the job has been failing, up to maxTimeout.
	firstTimeout, maxTimeout = time.Hour, 24 * time.Hour
	// maxPause bounds the time between attempts.
	maxPause = 5 * time.Minute
	// abandonAfter is for how long the copy of a partition that is to be erased may fail while that keeps a disk full.
	abandonAfter = 10 * time.Minute
)

// round is one call of Round.
type round struct {
	*Keeper
	now  time.Time
	load Loader
}

// runDue runs each job of a history once, also those that arise meanwhile.
func (r *round) runDue(ctx context.Context, tableID, historyID int64) {
	if !r.writing.TryLock(historyID) {
		return
	}
	defer r.writing.Unlock(historyID)
	tried := map[meta.HistoryCopy]bool{}
	for ran := true; ran; {
		t, err := r.TableByID(tableID)
		if err != nil {
			return
		}
		ran = false
		for _, j := range r.jobs(t) {
			if ran || ctx.Err() != nil || j.HistoryID != historyID || tried[j.key()] || !r.due(j) {
				continue
			}
			ran, err = r.attempt(ctx, j)
			tried[j.key()] = ran
			if ran && r.hopeless(ctx, j, err) {
				r.abandonIfFull(ctx, j)
			}
		}
	}
}

// due reports whether the pause after a job's last failure is over.
func (r *round) due(j *Job) bool {
	at := r.Failure(j.key()).RetryAt
	return !r.now.Before(at) || !time.Now().Before(at)
}

// attempt doubles the pause if the job runs and fails. One that cannot start yet costs nothing.
func (r *round) attempt(ctx context.Context, j *Job) (ran bool, err error) {
	r.View(func(st *meta.State) {
		j.Versions = map[int64]int64{}
		for _, p := range j.From {
			v, _ := st.PartitionVersion(p.ID)
			j.Versions[p.ID] = v.Visible
		}
		err = j.Check(st)
	})
	last := r.Failure(j.key())
	if err != nil {
		r.failures.Set(j.key(), Failure{Err: err, Pause: last.Pause})
		return false, err
	}
	commit := j.CommitHistory // a copy, since each attempt changes the job
	turn := turns.Job{DB: j.View.DBID, Table: j.TableID, View: j.View.ID, Preemptible: true, Wanted: func() (wanted bool) {
		r.View(func(st *meta.State) { wanted = !doriserr.Is(commit.Check(st), doriserr.Conflict) })
		return wanted
	}}
	timeout := min(firstTimeout+time.Since(cmp.Or(last.Since, time.Now())), maxTimeout)
	err = r.turns.Do(ctx, turn, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return r.run(ctx, j, r.load)
	})
	log := r.Logger.With("view", j.View.Name, "table_id", j.TableID, "partition", j.From[0].Name, "merge", j.Expired == 0)
	switch {
	case err == nil:
		log.Info("the history of a materialized view has a new partition")
	case !errors.Is(err, turns.ErrUnwanted):
		log.Warn("cannot write the history of a materialized view", "err", err)
		pause := min(2*last.Pause+time.Second, maxPause)
		r.failures.Set(j.key(), Failure{Err: err, Pause: pause, RetryAt: time.Now().Add(pause), Since: cmp.Or(last.Since, time.Now())})
		return true, err
	}
	r.failures.Set(j.key(), Failure{})
	return true, nil
}

// hopeless reports whether a copy that has just run keeps failing. An error that only says to wait or to try again does not count.
func (r *round) hopeless(ctx context.Context, j *Job, err error) bool {
	passing := slices.Contains([]doriserr.Kind{doriserr.Conflict, doriserr.Blocked, doriserr.NotLeader, doriserr.Unknown}, doriserr.KindOf(err))
	return err != nil && !passing && ctx.Err() == nil && r.now.Sub(r.Failure(j.key()).Since) >= abandonAfter
}

// abandonIfFull gives up the partition of a hopeless job, if it is to be erased and a backend that has it refuses
// loads for lack of space. All views lose the partition, so each that lacks it gets a last attempt.
func (r *round) abandonIfFull(ctx context.Context, failed *Job) {
	t, err := r.TableByID(failed.TableID)
	if err != nil {
		return
	}
	i := slices.IndexFunc(t.Dropped, func(d *meta.DroppedPartition) bool { return d.ID == failed.Expired && d.Erase })
	if i < 0 || !r.onFullDisk(t.Dropped[i].Partition) {
		return
	}
	// Erasing a cold partition frees little, and its copies also fail while S3 is down.
	if size := r.Reports.Size(t.Dropped[i].Partition); size.ColdBytes > 0 || size.Unknown && t.PolicyOf(t.Dropped[i].Partition) != "" {
		return
	}
	for _, j := range r.jobs(t) {
		if j.Expired != failed.Expired || j.HistoryID == failed.HistoryID {
			continue
		}
		if !r.writing.TryLock(j.HistoryID) {
			return
		}
		ran, err := r.attempt(ctx, j)
		settled := ran && (err == nil || r.hopeless(ctx, j, err))
		r.writing.Unlock(j.HistoryID)
		if !settled {
			return
		}
	}
	err = r.Change(ctx, &meta.AbandonHistory{TableID: t.ID, PartitionID: failed.Expired})
	r.Logger.Error("a full disk needs the space of a partition that the history of a view still lacks: erasing it", "table", t.Name, "table_id", t.ID, "partition", t.Dropped[i].Name, "err", err)
}

// onFullDisk reports whether a live backend with a replica of a partition refuses loads for lack of space.
func (k *Keeper) onFullDisk(p *meta.Partition) (full bool) {
	beats := k.Reports.Beats()
	k.View(func(st *meta.State) {
		for _, tablet := range p.Tablets {
			for _, r := range tablet.Replicas {
				full = full || st.IsAlive(r.BackendID) && slices.ContainsFunc(beats[r.BackendID].Findings.GetFailures(), func(f *fepb.Failure) bool { return f.Kind == fepb.Failure_DISK_FULL })
			}
		}
	})
	return full
}

// Await comes before rows are removed from a history table. Those of pending copies would arrive afterwards.
func (k *Keeper) Await(ctx context.Context, history *meta.Table) error {
	if !history.IsHistory {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, upkeep.ChangeTimeout)
	defer cancel()
	for {
		v := k.ViewOf(history)
		if v == nil || v.Base.PendingFor(history.ID) == nil {
			return nil
		}
		pending := v.Base.PendingFor(history.ID)
		const cure = "RECOVER PARTITION %s %d on the view's table, and correct or delete its rows there"
		for _, d := range pending {
			// Only the leader knows the failures.
			if err := k.Failure(meta.HistoryCopy{TableID: history.ID, PartitionID: d.ID}).Err; err != nil && isOfRows(err) {
				return doriserr.New(doriserr.Blocked, "nothing was removed: an expired partition cannot be copied into %s: %s. Use "+cure, history.Name, err, d.Name, d.ID)
			}
		}
		if !retry.Sleep(ctx, 50*time.Millisecond) {
			return doriserr.New(doriserr.Blocked, "nothing was removed: expired partitions are still being copied into %s, try again. "+
				"If the view fails on their rows, use "+cure, history.Name, pending[0].Name, pending[0].ID)
		}
	}
}

// isOfRows reports whether a copy has failed on the rows themselves, as in an overflow, and so will fail again.
func isOfRows(err error) bool {
	return slices.Contains([]doriserr.Kind{doriserr.Analysis, doriserr.OutOfRange, doriserr.DataQuality}, doriserr.KindOf(err))
}
