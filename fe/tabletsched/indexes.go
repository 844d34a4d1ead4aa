package tabletsched

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"dorisgo/fe/upkeep"
	"dorisgo/internal/parallel"
	"dorisgo/internal/retry"
	"dorisgo/internal/turns"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
)

const (
	// indexPoll is how often jobs are looked for.
	indexPoll = 200 * time.Millisecond
	// indexTimeout bounds the work on one replica.
	indexTimeout = 6 * time.Hour
)

// Indexer runs the jobs of BUILD INDEX, one for each table. A backend works on one tablet at a time, and the tables take
// turns. A new leader starts a job again, which costs little: backends pass over the files that are done.
type Indexer struct {
	Node   upkeep.Node
	Build  func(ctx context.Context, be *meta.Backend, r *bepb.BuildIndexRequest) error
	Logger *slog.Logger
	// Router knows the suspects; nil if there are none.
	Router *router.Router

	// turns has a *turns.Queue for each backend's id.
	turns sync.Map
}

// indexJob is a job with the requests for each backend.
type indexJob struct {
	dbID, tableID, id int64
	requests          map[*meta.Backend][]*bepb.BuildIndexRequest
}

// Lead runs jobs until ctx, which lives as long as the term, ends.
func (x *Indexer) Lead(ctx context.Context, _ uint64) {
	var jobs sync.WaitGroup
	defer jobs.Wait()
	var busy upkeep.Busy // by the table's id
	for idleAt := uint64(0); retry.Sleep(ctx, indexPoll); {
		x.Node.View(func(st *meta.State) {
			if st.CatalogIndex() == idleAt {
				return
			}
			idleAt = st.CatalogIndex()
			for _, t := range st.Tables(0) {
				i := slices.IndexFunc(t.IndexBuilds, func(b meta.IndexBuild) bool { return !b.Ended })
				if i < 0 {
					continue
				}
				idleAt = 0
				if busy.TryLock(t.ID) {
					j := newIndexJob(st, t, &t.IndexBuilds[i])
					jobs.Go(func() {
						defer busy.Unlock(t.ID)
						x.toEnd(ctx, j)
					})
				}
			}
		})
	}
}

// toEnd runs a job and records its outcome. If that fails, Lead starts the job again.
func (x *Indexer) toEnd(ctx context.Context, j *indexJob) {
	end := &meta.EndIndexBuild{TableID: j.tableID, JobIDs: []int64{j.id}}
	if err := x.run(ctx, j); err != nil {
		end.Failure = fmt.Sprintf("%v: run BUILD INDEX again", err)
	}
	if ctx.Err() != nil || !x.running(j) {
		return
	}
	if _, err := x.Node.Propose(ctx, end); err != nil && ctx.Err() == nil {
		x.Logger.Warn("cannot end a job of BUILD INDEX, will run it again", "job_id", j.id, "err", err)
	}
}

func newIndexJob(st *meta.State, table *meta.Table, build *meta.IndexBuild) *indexJob {
	j := &indexJob{table.DBID, table.ID, build.ID, map[*meta.Backend][]*bepb.BuildIndexRequest{}}
	for _, p := range table.Partitions {
		if _, found := slices.BinarySearch(build.PartitionIDs, p.ID); !found {
			continue
		}
		for _, tablet := range p.Tablets {
			for _, r := range tablet.Replicas {
				if be := st.Backend(r.BackendID); be != nil {
					j.requests[be] = append(j.requests[be], &bepb.BuildIndexRequest{PartitionId: p.ID, TabletId: tablet.ID, CatalogIndex: st.CatalogIndex()})
				}
			}
		}
	}
	return j
}

func (x *Indexer) running(j *indexJob) (ok bool) {
	x.Node.View(func(st *meta.State) {
		t := st.Table(j.tableID)
		ok = t != nil && slices.Contains(t.RunningBuilds(), j.id)
	})
	return ok
}

// run does all that can be done, and returns one of the errors.
func (x *Indexer) run(ctx context.Context, j *indexJob) error {
	errs := parallel.Map(slices.Collect(maps.Keys(j.requests)), func(be *meta.Backend) error { return x.runOn(ctx, j, be) })
	return cmp.Or(errs...)
}

func (x *Indexer) runOn(ctx context.Context, j *indexJob, be *meta.Backend) (failed error) {
	requests := j.requests[be]
	queue, _ := x.turns.LoadOrStore(be.ID, &turns.Queue{})
	turn := turns.Job{DB: j.dbID, Table: j.tableID, Wanted: func() bool { return x.running(j) }}
	for i := 0; i < len(requests) && ctx.Err() == nil && x.running(j); i++ {
		able := false
		x.Node.View(func(st *meta.State) { able = x.Router.Health().MayRunJob(st.Backend(be.ID)) })
		if !able {
			return fmt.Errorf("backend %d is not alive, or is unhealthy", be.ID)
		}
		err := queue.(*turns.Queue).Do(ctx, turn, func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, indexTimeout)
			defer cancel()
			return x.Build(ctx, be, requests[i])
		})
		if err != nil && failed == nil {
			failed = fmt.Errorf("backend %d: %w", be.ID, err)
		}
	}
	return failed
}
