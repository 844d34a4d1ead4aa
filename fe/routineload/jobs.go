// Package routineload runs the jobs of Routine Load on the leader: it deals their partitions out to
// backends (be/kafka), and pauses and resumes them (run.go). It also prepares what CREATE and ALTER
// store (define.go). docs/internals/protocol/routine-load.md has the rules.
//
// Nothing here is needed for exactly once. A task that should have ended may go on: the metadata
// refuse its batches.
package routineload

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
)

// Node is the replicated state, as raftfsm.Node is.
type Node interface {
	View(f func(*meta.State))
	Propose(ctx context.Context, c meta.Command) (meta.Result, error)
	CatalogChanged() <-chan struct{}
}

// Jobs is safe for concurrent use, once its exported fields are set.
type Jobs struct {
	Node Node
	Dial func(*meta.Backend) bepb.BackendClient
	// Router knows the suspects; nil if there are none.
	Router *router.Router
	// WhiteList is kafka_broker_white_list.
	WhiteList string
	Logger    *slog.Logger

	mu   sync.Mutex
	runs map[int64]*run
}

// Status is what only the leader knows of a job.
type Status struct {
	// Tasks are those that have reached the brokers.
	Tasks []Task
	// Lag has the messages that are not loaded, for the partitions whose ends are known.
	Lag map[int32]int64
	// Message is the latest failure or warning.
	Message string
	// Failing is the latest failure, if those have been going on for a while.
	Failing string
	// Failures counts the tasks that have failed under this leader.
	Failures int64
}

// Task loads some partitions on a backend.
type Task struct {
	BackendID  int64
	Partitions []int32
	Started    time.Time
}

// TotalLag is that of all partitions.
func (s *Status) TotalLag() (sum int64) {
	for _, n := range s.Lag {
		sum += n
	}
	return sum
}

const (
	// For so long Status has a failure that did not pause the job, and a warning.
	failureShown, warningShown = time.Minute, 10 * time.Minute
	// failingAfter is longer than the failures last that an election or the death of a backend causes.
	failingAfter = 45 * time.Second
)

// Status is zero for a job that has ended, and on other frontends.
func (js *Jobs) Status(j *meta.RoutineLoad) Status {
	js.mu.Lock()
	defer js.mu.Unlock()
	r := js.runs[j.ID]
	if r == nil || j.State.Ended() {
		return Status{}
	}
	s := Status{Lag: map[int32]int64{}, Failures: r.failures}
	if r.epoch == j.Epoch {
		s.Tasks = slices.Clone(r.tasks)
	}
	failed := time.Since(r.failedAt) < failureShown
	if failed && r.failedAt.Sub(r.failingSince) > failingAfter {
		s.Failing = r.failure
	}
	if failed && !r.failedAt.Before(r.warnedAt) {
		s.Message = r.failure
	} else if time.Since(r.warnedAt) < warningShown {
		s.Message = r.warning
	}
	for _, n := range partitions(j, len(r.ends)) {
		if int(n) < len(r.ends) && r.ends[n] >= 0 && r.topicID == j.TopicID {
			s.Lag[n] = max(0, r.ends[n]-j.Cursor(n).Next)
		}
	}
	return s
}

// partitions are those that a job reads of a topic which has at least so many.
func partitions(j *meta.RoutineLoad, known int) (list []int32) {
	for _, c := range j.Cursors {
		if j.NamedPartitions {
			list = append(list, c.Partition)
		} else {
			known = max(known, int(c.Partition)+1)
		}
	}
	for n := int32(0); !j.NamedPartitions && int(n) < known; n++ {
		list = append(list, n)
	}
	return list
}

// reviewEvery is how soon a job leaves a broken backend, or gets one back that it has avoided. Other changes wake Lead.
const reviewEvery = 2 * time.Second

// Lead runs the jobs until ctx ends.
func (js *Jobs) Lead(ctx context.Context, _ uint64) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for ctx.Err() == nil {
		changed := js.Node.CatalogChanged()
		js.review(ctx, &wg)
		select {
		case <-ctx.Done():
		case <-changed:
		case <-time.After(reviewEvery):
		}
	}
}

// review starts a run for each new job, and ends the rounds whose job, privileges or backends have changed.
func (js *Jobs) review(ctx context.Context, wg *sync.WaitGroup) {
	js.mu.Lock()
	defer js.mu.Unlock()
	var jobs []*meta.RoutineLoad
	var live []*meta.Backend
	epochs, refused := map[int64]uint64{}, map[int64]bool{}
	js.Node.View(func(st *meta.State) {
		jobs, live = st.RoutineLoadsOf(0), liveBackends(st)
		for _, j := range jobs {
			epochs[j.ID], refused[j.ID] = j.Epoch, js.mayDial(st, j) != nil
		}
	})
	for id, r := range js.runs {
		if r.endRound != nil && (r.epoch != epochs[id] || r.refused != refused[id] || !slices.Equal(r.backends, incarnations(r.usable(live)))) {
			r.endRound()
		}
	}
	if js.runs == nil {
		js.runs = map[int64]*run{}
	}
	for _, j := range jobs {
		if js.runs[j.ID] == nil {
			r := &run{Jobs: js, id: j.ID, avoided: map[incarnation]time.Time{}, backoff: retry.Backoff{Min: leastPause, Max: mostPause}}
			js.runs[j.ID] = r
			wg.Go(func() { r.toEnd(ctx) })
		}
	}
}

// liveBackends are those that may get tasks, by id.
func liveBackends(st *meta.State) []*meta.Backend {
	return slices.DeleteFunc(st.Backends(), func(b *meta.Backend) bool { return !b.InService() })
}

// incarnation is a backend from its start to its end.
type incarnation struct {
	id        int64
	bootEpoch uint64
}

func incarnationOf(b *meta.Backend) incarnation { return incarnation{b.ID, b.BootEpoch} }

func incarnations(backends []*meta.Backend) (list []incarnation) {
	for _, b := range backends {
		list = append(list, incarnationOf(b))
	}
	return list
}
