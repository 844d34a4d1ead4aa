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
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/cluster"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/sql/partition"
)

const (
	// historyTimeout bounds one attempt at a HistoryJob, and maxHistoryPause the time until the next.
	historyTimeout  = time.Hour
	maxHistoryPause = 5 * time.Minute
	// abandonAfter is how long a partition that is to be erased may keep a disk full for the sake of a history.
	abandonAfter = 10 * time.Minute
	// idleRounds is for how many rounds of retention a period must get no rows before it is closed.
	idleRounds = 10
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

// KeepHistories runs the jobs that are due, one at a time. The leader calls it.
func (s *Server) KeepHistories(ctx context.Context, now time.Time, load HistoryLoader) {
	s.keepingHistories.Lock()
	defer s.keepingHistories.Unlock()
	views := map[*meta.Table]*meta.Table{}
	s.Catalog.View(func(st *meta.State) {
		for _, t := range st.Tables(0) {
			for v, h := range t.Histories {
				views[v] = st.Table(h.TableID)
			}
		}
	})
	failures := map[meta.HistoryCopy]cluster.HistoryFailure{}
	for v, history := range views {
		for _, j := range historyJobs(v, history) {
			key := meta.HistoryCopy{TableID: j.HistoryID, PartitionID: j.From[0].ID}
			f := s.Cluster.HistoryFailure(key)
			if ctx.Err() == nil && !now.Before(f.RetryAt) {
				f = s.attemptHistory(ctx, j, load, f.Pause)
			}
			if f.Err != nil {
				failures[key] = f
			}
		}
	}
	s.Cluster.HistoryFailures.Store(&failures)
	for key := range failures {
		s.abandonIfFull(ctx, key.PartitionID, now)
	}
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

// attemptHistory doubles the pause if the job starts and fails. One that cannot start yet costs nothing.
func (s *Server) attemptHistory(ctx context.Context, j *HistoryJob, load HistoryLoader, pause time.Duration) cluster.HistoryFailure {
	var err error
	s.Catalog.View(func(st *meta.State) {
		j.History, j.Versions = st.Table(j.HistoryID), map[int64]int64{}
		for _, p := range j.From {
			v, _ := st.PartitionVersion(p.ID)
			j.Versions[p.ID] = v.Visible
		}
		err = j.Check(st)
	})
	if err != nil {
		return cluster.HistoryFailure{Err: err, Pause: pause}
	}
	log := s.Logger.With("view", j.View.Name, "table_id", j.TableID, "partition", j.From[0].Name, "merge", j.Expired == 0)
	if err := s.runHistoryJob(ctx, j, load); err != nil {
		log.Warn("cannot write the history of a materialized view", "err", err)
		pause = min(2*pause+time.Second, maxHistoryPause)
		return cluster.HistoryFailure{Err: err, Pause: pause, RetryAt: time.Now().Add(pause)}
	}
	log.Info("the history of a materialized view has a new partition")
	return cluster.HistoryFailure{}
}

// runHistoryJob fills a new partition each time, because the load of an earlier attempt may still commit.
func (s *Server) runHistoryJob(ctx context.Context, j *HistoryJob, load HistoryLoader) (err error) {
	defer doriserr.Catch(s.Logger, &err)
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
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

// abandonIfFull gives up an expired partition whose copy has failed, if a backend that has it is short of disk.
func (s *Server) abandonIfFull(ctx context.Context, id int64, now time.Time) {
	var t *meta.Table
	s.Catalog.View(func(st *meta.State) { t = st.PartitionTable(id) })
	full := func(tablet *meta.Tablet) bool {
		return slices.ContainsFunc(tablet.Replicas, func(r meta.Replica) bool { return s.Full(r.BackendID) })
	}
	for _, d := range cmp.Or(t, &meta.Table{}).Dropped {
		if d.ID == id && d.Erase && now.Sub(time.UnixMilli(d.DroppedMs)) >= abandonAfter && slices.ContainsFunc(d.Tablets, full) {
			err := s.change(ctx, &meta.AbandonHistory{TableID: t.ID, PartitionID: id})
			s.Logger.Error("a full disk needs the space of a partition that the history of a view still lacks: erasing it", "table", t.Name, "table_id", t.ID, "partition", d.Name, "err", err)
		}
	}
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
		var tables []*meta.Table
		s.Catalog.View(func(st *meta.State) { tables = st.Tables(history.DBID) })
		if !slices.ContainsFunc(tables, func(t *meta.Table) bool { return t.PendingFor(history.ID) != nil }) {
			return nil
		}
		if !retry.Sleep(ctx, 50*time.Millisecond) {
			return doriserr.New(doriserr.Blocked, "nothing was removed: expired partitions are still being copied into %s, try again", history.Name)
		}
	}
}

// idle leaves out the partitions that a backfill may still be writing, or has just asked for.
func (s *Server) idle(t *meta.Table, parts []*meta.Partition, now time.Time) (idle []*meta.Partition) {
	added, _ := s.addedMs.Load(t.ID)
	addedMs, _ := added.(int64)
	since := now.Add(-idleRounds * s.Limits().KeepPartitionsEvery).UnixMilli()
	s.Catalog.View(func(st *meta.State) {
		for _, p := range parts {
			if v, _ := st.PartitionVersion(p.ID); cmp.Or(v.VisibleTimeMs, addedMs) <= since {
				idle = append(idle, p)
			}
		}
	})
	return idle
}

// dropView asks for FORCE before it erases a history. The recycle bin would not help: the view would miss what expires meanwhile.
func (s *request) dropView(st *ddl.DropView) (meta.Command, error) {
	db, err := s.user.DatabaseOf(st.Name)
	if err != nil {
		return nil, err
	}
	v, _ := s.Catalog.Table(db, st.Name.Table)
	if v != nil && st.Materialized {
		err = ddl.CheckMaterialized(v, v.Name, st.On)
	}
	if err == nil && v != nil && !st.Force && s.hasHistory(v) {
		err = doriserr.New(doriserr.Analysis, "dropping materialized view '%s' would erase its history, which cannot be recovered: "+
			"save its rows with CREATE TABLE ... AS SELECT if you need them, then use DROP MATERIALIZED VIEW ... FORCE", v.Name)
	}
	return &meta.DropView{DB: db, Name: st.Name.Table, IfExists: st.IfExists}, err
}

// hasHistory reports whether a view has rows that its table no longer has.
func (s *Server) hasHistory(v *meta.Table) (has bool) {
	if h := v.History(); h != nil {
		s.Catalog.View(func(st *meta.State) { has = st.Table(h.TableID) != nil && len(st.HeldByHistory(v.Base, h)) > 0 })
	}
	return has
}
