package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/cluster"
	"dorisgo/internal/retry"
	"dorisgo/internal/turns"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/partition"
)

const (
	// historyTimeout bounds the first attempt at a HistoryJob. Later ones get as much more as the job has been failing, up to maxHistoryTimeout.
	historyTimeout, maxHistoryTimeout = time.Hour, 24 * time.Hour
	// maxHistoryPause bounds the time between attempts.
	maxHistoryPause = 5 * time.Minute
	// abandonAfter is for how long the copy of a partition that is to be erased may fail while that keeps a disk full.
	abandonAfter = 10 * time.Minute
)

// HistoryJob copies an expired partition into the history of a view, or merges partitions of that history.
type HistoryJob struct {
	meta.CommitHistory
	View, History *meta.Table
	From          []*meta.Partition
	// Number is the first column of the new rows, which go into the Temporary partition.
	Number int64
}

// HistoryLoader loads the rows of a job.
type HistoryLoader func(context.Context, *HistoryJob) error

// KeepHistories runs the jobs that are due, one at a time for each view. The leader calls it. A job can
// take hours, so calls may overlap: each passes over the views that an earlier one still works on.
func (s *Server) KeepHistories(ctx context.Context, now time.Time, load HistoryLoader) {
	var tables []*meta.Table
	s.Catalog.View(func(st *meta.State) { tables = st.Tables(0) })
	r, known := &historyRound{Server: s, now: now, load: load}, map[any]bool{}
	var views sync.WaitGroup
	defer views.Wait()
	for _, jobs := range s.historyQueues(tables...) {
		for _, j := range jobs {
			known[j.key()] = true
		}
		if len(jobs) > 0 {
			views.Go(func() { r.alone(jobs[0], func() { r.runDue(ctx, jobs[0].TableID, jobs[0].HistoryID) }) })
		}
	}
	for key := range s.Cluster.HistoryFailures.Range {
		if !known[key] {
			s.Cluster.HistoryFailures.Delete(key)
		}
	}
}

// historyRound is one call of KeepHistories.
type historyRound struct {
	*Server
	now  time.Time
	load HistoryLoader
}

func (j *HistoryJob) key() meta.HistoryCopy {
	return meta.HistoryCopy{TableID: j.HistoryID, PartitionID: j.From[0].ID}
}

// alone calls f unless another goroutine writes the job's history, whose temporary partition a second attempt would drop.
func (s *Server) alone(j *HistoryJob, f func()) {
	_, taken := s.copying.LoadOrStore(j.HistoryID, true)
	if !taken {
		defer s.copying.Delete(j.HistoryID)
		f()
	}
}

// runDue runs each job of a history once, also those that arise meanwhile.
func (r *historyRound) runDue(ctx context.Context, tableID, historyID int64) {
	tried := map[meta.HistoryCopy]bool{}
	for ran := true; ran; {
		t, err := r.Catalog.TableByID(tableID)
		if err != nil {
			return
		}
		ran = false
		for _, j := range slices.Concat(r.historyQueues(t)...) {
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
func (r *historyRound) due(j *HistoryJob) bool {
	at := r.Cluster.HistoryFailure(j.key()).RetryAt
	return !r.now.Before(at) || !time.Now().Before(at)
}

// historyQueues has the jobs of each view of some tables.
func (s *Server) historyQueues(tables ...*meta.Table) (queues [][]*HistoryJob) {
	for _, t := range tables {
		for v, h := range t.Histories {
			if history, err := s.Catalog.TableByID(h.TableID); err == nil { // otherwise the view was just dropped
				queues = append(queues, historyJobs(v, history))
			}
		}
	}
	return queues
}

// historyJobs merge the copies that begin on the same day, so that neither hourly partitions nor a steady
// trickle of late rows gives a history more than one partition a day.
func historyJobs(v, history *meta.Table) (jobs []*HistoryJob) {
	add := func(expired int64, from ...*meta.Partition) {
		jobs = append(jobs, &HistoryJob{CommitHistory: meta.CommitHistory{TableID: v.Base.ID, HistoryID: history.ID, Expired: expired}, View: v, History: history, From: from})
	}
	for _, d := range v.Base.PendingFor(history.ID) {
		add(d.ID, d.Partition)
	}
	days := map[string][]*meta.Partition{}
	for _, p := range history.Partitions {
		day, _, _ := strings.Cut(p.Name, "_")
		days[day] = append(days[day], p)
	}
	maps.DeleteFunc(days, func(_ string, parts []*meta.Partition) bool { return len(parts) < 2 })
	for _, parts := range days {
		parts = slices.DeleteFunc(parts, func(p *meta.Partition) bool {
			return p.Kept || v.Base.Recoverable(meta.HistoryCopy{TableID: history.ID, PartitionID: p.ID})
		})
		if len(parts) > 1 {
			add(0, parts...)
		}
	}
	return jobs
}

// attempt doubles the pause if the job runs and fails. One that cannot start yet costs nothing.
func (r *historyRound) attempt(ctx context.Context, j *HistoryJob) (ran bool, err error) {
	r.Catalog.View(func(st *meta.State) {
		j.Versions = map[int64]int64{}
		for _, p := range j.From {
			v, _ := st.PartitionVersion(p.ID)
			j.Versions[p.ID] = v.Visible
		}
		err = j.Check(st)
	})
	last, failures := r.Cluster.HistoryFailure(j.key()), &r.Cluster.HistoryFailures
	if err != nil {
		failures.Store(j.key(), cluster.HistoryFailure{Err: err, Pause: last.Pause})
		return false, err
	}
	commit := j.CommitHistory // a copy, since each attempt changes the job
	turn := turns.Job{DB: j.View.DBID, Table: j.TableID, View: j.View.ID, Preemptible: true, Wanted: func() (wanted bool) {
		r.Catalog.View(func(st *meta.State) { wanted = !doriserr.Is(commit.Check(st), doriserr.Conflict) })
		return wanted
	}}
	timeout := min(historyTimeout+time.Since(cmp.Or(last.Since, time.Now())), maxHistoryTimeout)
	err = r.Cluster.HistoryTurns.Do(ctx, turn, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return r.runHistoryJob(ctx, j, r.load)
	})
	log := r.Logger.With("view", j.View.Name, "table_id", j.TableID, "partition", j.From[0].Name, "merge", j.Expired == 0)
	switch {
	case err == nil:
		log.Info("the history of a materialized view has a new partition")
	case !errors.Is(err, turns.ErrUnwanted):
		log.Warn("cannot write the history of a materialized view", "err", err)
		pause := min(2*last.Pause+time.Second, maxHistoryPause)
		failures.Store(j.key(), cluster.HistoryFailure{Err: err, Pause: pause, RetryAt: time.Now().Add(pause), Since: cmp.Or(last.Since, time.Now())})
		return true, err
	}
	failures.Delete(j.key())
	return true, nil
}

// runHistoryJob fills a new partition each time, because the load of an earlier attempt may still commit.
func (s *Server) runHistoryJob(ctx context.Context, j *HistoryJob, load HistoryLoader) (err error) {
	defer doriserr.Catch(s.Logger, &err)
	// The wait for a turn may have been long.
	view := s.viewOf(j.History)
	history, err := s.Catalog.TableByID(j.HistoryID)
	if view == nil || err != nil {
		return turns.ErrUnwanted
	}
	j.View, j.History = view, history
	for _, left := range j.History.Temporary {
		if err := s.change(ctx, &meta.DropTemporary{TableID: j.HistoryID, Names: []string{left.Name}, IfExists: true}); err != nil {
			return err
		}
	}
	j.Number = rand.Int64()
	number, err := partition.Parse(j.History, partition.Literal{Text: strconv.FormatInt(j.Number, 10)})
	lower := slices.MinFunc(j.From, func(a, b *meta.Partition) int { return cmp.Compare(a.Lower.Key, b.Lower.Key) }).Lower
	upper := slices.MaxFunc(j.From, func(a, b *meta.Partition) int { return cmp.Compare(a.Upper.Key, b.Upper.Key) }).Upper
	start := partition.Listed(j.View.Base, meta.Bounds{Lower: lower, Upper: upper}).Lower
	j.Temporary = fmt.Sprintf("from%.8s_%x", strings.ReplaceAll(strings.Trim(start.Literals[0], `'"`), "-", ""), j.Number)
	parts := []*meta.Partition{{Name: j.Temporary, Bounds: meta.Bounds{Lower: lower, Upper: upper, Values: []meta.Tuple{number}}}}
	if err := cmp.Or(err, s.place(j.History, parts, 1)); err != nil {
		return err
	}
	if err := s.change(ctx, &meta.AddTemporary{TableID: j.HistoryID, Partitions: parts}); err != nil {
		return err
	}
	if err := load(ctx, j); err != nil {
		return err
	}
	for tries := 0; ; tries++ { // the load may not be visible yet
		err := s.change(ctx, &j.CommitHistory)
		if !doriserr.Is(err, doriserr.Blocked) || tries == 30 || !retry.Sleep(ctx, time.Second) {
			return err
		}
	}
}

// hopeless reports whether a copy that has just run keeps failing. An error that only says to wait or to try again does not count.
func (r *historyRound) hopeless(ctx context.Context, j *HistoryJob, err error) bool {
	passing := slices.Contains([]doriserr.Kind{doriserr.Conflict, doriserr.Blocked, doriserr.NotLeader, doriserr.Unknown}, doriserr.KindOf(err))
	return err != nil && !passing && ctx.Err() == nil && r.now.Sub(r.Cluster.HistoryFailure(j.key()).Since) >= abandonAfter
}

// abandonIfFull gives up the partition of a hopeless job, if it is to be erased and a backend that has it refuses
// loads for lack of space. All views lose the partition, so each that lacks it gets a last attempt.
func (r *historyRound) abandonIfFull(ctx context.Context, failed *HistoryJob) {
	t, err := r.Catalog.TableByID(failed.TableID)
	if err != nil {
		return
	}
	i := slices.IndexFunc(t.Dropped, func(d *meta.DroppedPartition) bool { return d.ID == failed.Expired && d.Erase })
	if i < 0 || !r.onFullDisk(t.Dropped[i].Partition) {
		return
	}
	// Erasing a cold partition frees little, and its copies also fail while S3 is down.
	if size := r.Cluster.Size(t.Dropped[i].Partition); size.ColdBytes > 0 || size.Unknown && t.PolicyOf(t.Dropped[i].Partition) != "" {
		return
	}
	for _, j := range slices.Concat(r.historyQueues(t)...) {
		if j.Expired != failed.Expired || j.HistoryID == failed.HistoryID {
			continue
		}
		settled := false
		r.alone(j, func() {
			ran, err := r.attempt(ctx, j)
			settled = ran && (err == nil || r.hopeless(ctx, j, err))
		})
		if !settled {
			return
		}
	}
	err = r.change(ctx, &meta.AbandonHistory{TableID: t.ID, PartitionID: failed.Expired})
	r.Logger.Error("a full disk needs the space of a partition that the history of a view still lacks: erasing it", "table", t.Name, "table_id", t.ID, "partition", t.Dropped[i].Name, "err", err)
}

// onFullDisk reports whether a live backend with a replica of a partition refuses loads for lack of space.
func (s *Server) onFullDisk(p *meta.Partition) (full bool) {
	beats := s.Cluster.Beats()
	s.Catalog.View(func(st *meta.State) {
		for _, tablet := range p.Tablets {
			for _, r := range tablet.Replicas {
				b := st.Backend(r.BackendID)
				full = full || b != nil && b.Alive && slices.ContainsFunc(beats[b.ID].Findings.GetFailures(), func(f *fepb.Failure) bool { return f.Kind == fepb.Failure_DISK_FULL })
			}
		}
	})
	return full
}

// retainHistories applies the ttl of each view to its history.
func (s *Server) retainHistories(ctx context.Context, t *meta.Table, now time.Time) (failed error) {
	ttls := map[*meta.Table]string{}
	s.Catalog.View(func(st *meta.State) {
		for _, h := range cmp.Or(st.Table(t.ID), &meta.Table{}).Histories {
			ttls[st.Table(h.TableID)] = h.TTL
		}
	})
	for history, ttl := range ttls {
		dated := *t
		dated.Partitions = meta.AsExpired(history.Partitions)
		failed = errors.Join(failed, s.expire(ctx, history, &dated, ttl, now))
	}
	return failed
}

// AwaitHistory comes before rows are removed from a history table. Those of pending copies would arrive afterwards.
func (s *Server) AwaitHistory(ctx context.Context, history *meta.Table) error {
	if !history.IsHistory {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, ChangeTimeout)
	defer cancel()
	for {
		v := s.viewOf(history)
		if v == nil || v.Base.PendingFor(history.ID) == nil {
			return nil
		}
		pending := v.Base.PendingFor(history.ID)
		const cure = "RECOVER PARTITION %s %d on the view's table, and correct or delete its rows there"
		for _, d := range pending {
			// Only the leader knows the failures.
			if err := s.Cluster.HistoryFailure(meta.HistoryCopy{TableID: history.ID, PartitionID: d.ID}).Err; err != nil && isOfRows(err) {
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

// viewOf is the view of a history table, or nil.
func (s *Server) viewOf(history *meta.Table) *meta.Table {
	var tables []*meta.Table
	s.Catalog.View(func(st *meta.State) { tables = st.Tables(history.DBID) })
	for _, t := range tables {
		for v, h := range t.Histories {
			if h.TableID == history.ID {
				return v
			}
		}
	}
	return nil
}
