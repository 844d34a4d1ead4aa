package routineload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/routine"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

const (
	// The pause after a failure doubles from leastPause to mostPause while the job gets nowhere.
	leastPause, mostPause = 100 * time.Millisecond, 15 * time.Second
	// avoidFor is how long a job does without a backend on which its task has failed.
	avoidFor = 10 * time.Minute
	// stalledAfter is how much longer than max_batch_interval a partition's messages may wait.
	stalledAfter = 2 * time.Minute
	// watchEvery is how often the lag of a paused job is measured.
	watchEvery = time.Minute
	// proposeWait bounds a change of a job's state.
	proposeWait = 30 * time.Second
)

// run is a job under one leader. It is a series of rounds, each of which starts from the metadata, and ends
// with all its tasks as soon as anything fails or changes.
type run struct {
	*Jobs
	id      int64
	backoff retry.Backoff

	// The rest is guarded by Jobs.mu. epoch, refused and backends are those of the present round.
	epoch    uint64
	refused  bool
	backends []incarnation
	endRound context.CancelFunc
	tasks    []Task
	avoided  map[incarnation]time.Time
	// marks are by partition, of the present epoch.
	marks map[int32]mark
	// ends are by partition, of the topic topicID.
	topicID                          [16]byte
	ends                             []int64
	warning, failure                 string
	warnedAt, failingSince, failedAt time.Time
	failures                         int64
}

// mark says since when a partition has had messages to load at an offset.
type mark struct {
	offset int64
	since  time.Time
}

// noteFailure needs mu.
func (r *run) noteFailure(text string) {
	if time.Since(r.failedAt) >= failureShown {
		r.failingSince = time.Now()
	}
	r.failure, r.failedAt = peer.Clip(text), time.Now()
}

// usable leaves out the broken backends and those that the job avoids, unless that leaves none.
func (r *run) usable(live []*meta.Backend) []*meta.Backend {
	live = r.Router.Health().Workers(live)
	left := slices.DeleteFunc(slices.Clone(live), func(b *meta.Backend) bool { return time.Since(r.avoided[incarnationOf(b)]) < avoidFor })
	if len(left) == 0 {
		return live
	}
	return left
}

func (r *run) toEnd(ctx context.Context) {
	for batches := int64(0); ; {
		round, end := context.WithCancel(ctx)
		job, backends, refused := r.beginRound(ctx, end)
		if job == nil {
			end()
			return
		}
		if job.Counts.Batches != batches {
			batches = job.Counts.Batches
			r.backoff.Reset()
		}
		switch {
		case refused != nil && (job.State == meta.RoutineRunning || job.State == meta.RoutineWaiting):
			r.setState(round, job, meta.RoutineFailed, refused)
		case refused != nil || len(backends) == 0:
			<-round.Done()
		case job.State == meta.RoutineRunning:
			r.load(round, job, backends)
		default:
			r.watch(round, job, backends)
		}
		end()
	}
}

// beginRound returns no job if that has ended, or the term has. refused says why its user may not have
// backends dial its brokers any more.
func (r *run) beginRound(ctx context.Context, end context.CancelFunc) (job *meta.RoutineLoad, backends []*meta.Backend, refused error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Node.View(func(st *meta.State) {
		if job = st.RoutineLoad(r.id); job != nil {
			backends, refused = r.usable(liveBackends(st)), r.mayDial(st, job)
		}
	})
	if job == nil || job.State.Ended() || ctx.Err() != nil {
		delete(r.runs, r.id)
		return nil, nil, nil
	}
	if r.topicID != job.TopicID {
		r.topicID, r.ends = job.TopicID, nil
	}
	if r.epoch != job.Epoch && job.State == meta.RoutineRunning { // a user may have removed the cause
		r.failingSince, r.marks = time.Now(), map[int32]mark{}
	}
	r.epoch, r.refused, r.backends, r.endRound, r.tasks = job.Epoch, refused != nil, incarnations(backends), end, nil
	return job, backends, refused
}

// errMorePartitions ends a round that has not dealt out all partitions.
var errMorePartitions = errors.New("the topic has more partitions")

// taskError is the end of a task.
type taskError struct {
	backend *meta.Backend
	err     error
}

func (e *taskError) Error() string { return fmt.Sprintf("backend %d: %s", e.backend.ID, e.err) }

func (e *taskError) Unwrap() error { return e.err }

// load is a round of a job that runs.
func (r *run) load(ctx context.Context, job *meta.RoutineLoad, backends []*meta.Backend) {
	settings, _ := routine.ParseSettings(job.Properties) // a task says what is wrong with them
	r.mu.Lock()
	all := partitions(job, len(r.ends))
	r.mu.Unlock()
	began, count := time.Now(), min(len(all), len(backends), int(max(settings.Tasks, 1)))
	g, tasks := errgroup.WithContext(ctx)
	for i := range count {
		be := backends[(int(job.ID)+i)%len(backends)]
		task := Task{BackendID: be.ID, Started: began}
		for n := i; n < len(all); n += count {
			task.Partitions = append(task.Partitions, all[n])
		}
		g.Go(func() error {
			return &taskError{be, doriserr.FromStatus(r.runTask(tasks, job, be, task, len(all), settings.Interval))}
		})
	}
	failed, _ := errors.AsType[*taskError](g.Wait())
	if time.Since(began) > 2*mostPause {
		r.backoff.Reset()
	}
	if ctx.Err() == nil && !errors.Is(failed, errMorePartitions) {
		r.afterFailure(ctx, job, backends, failed)
	}
}

// runTask always ends with an error. dealt is how many partitions the round has.
func (r *run) runTask(ctx context.Context, job *meta.RoutineLoad, be *meta.Backend, task Task, dealt int, interval time.Duration) error {
	own := *job
	own.Cursors = nil
	for _, n := range task.Partitions {
		own.Cursors = append(own.Cursors, job.Cursor(n))
	}
	order, err := r.order(&own)
	if err != nil {
		return err
	}
	stream, err := r.Dial(be).RunTask(ctx, order)
	for first := true; err == nil; first = false {
		var report *bepb.TaskReport
		if report, err = stream.Recv(); err != nil {
			break
		}
		r.mu.Lock()
		r.noteTopic(report.Topic)
		r.noteStalls(task.Partitions, interval)
		if report.Warning != "" {
			r.warning, r.warnedAt = report.Warning, time.Now()
		}
		if problem := report.Topic.GetProblem(); problem != "" {
			r.noteFailure(problem)
		}
		if first {
			r.tasks = append(r.tasks, task)
		}
		r.mu.Unlock()
		if !job.NamedPartitions && len(report.Topic.GetPartitions()) > dealt {
			return errMorePartitions
		}
	}
	return err
}

// noteTopic needs mu.
func (r *run) noteTopic(topic *bepb.KafkaTopic) {
	r.ends = nil
	for _, p := range topic.GetPartitions() {
		r.ends = append(r.ends, p.End)
	}
}

// noteStalls finds what fails too slowly for noteFailure, or in silence as a fetch that Kafka's client
// repeats. interval is max_batch_interval. It needs mu.
func (r *run) noteStalls(partitions []int32, interval time.Duration) {
	var job *meta.RoutineLoad
	r.Node.View(func(st *meta.State) { job = st.RoutineLoad(r.id) })
	for _, n := range partitions {
		switch m, marked := r.marks[n]; {
		case job == nil || int(n) >= len(r.ends) || r.ends[n] <= job.Cursor(n).Next:
			delete(r.marks, n)
		case !marked || m.offset != job.Cursor(n).Next:
			r.marks[n] = mark{job.Cursor(n).Next, time.Now()}
		case time.Since(m.since) > interval+stalledAfter && time.Since(r.failedAt) > 2*mostPause: // a recent failure says more
			r.noteFailure(fmt.Sprintf("partition %d has stood at offset %d for %s, although it has more messages: see the logs of the leader and the brokers",
				n, m.offset, time.Since(m.since).Round(time.Second)))
		}
	}
}

var (
	// needsUser are the errors that any other attempt would meet too.
	needsUser = []doriserr.Kind{
		doriserr.Parse, doriserr.Analysis, doriserr.UnknownColumn, doriserr.Unsupported, doriserr.BadProperty, doriserr.DataQuality,
		doriserr.OutOfRange, doriserr.NoPrivilege, doriserr.WrongObject,
	}
	// outdated are those of a task that has fallen behind the metadata, through no fault of its backend.
	outdated = []doriserr.Kind{doriserr.Conflict, doriserr.SchemaChanged, doriserr.Blocked, doriserr.FewReplicas, doriserr.TxnState}
	// worthAPause are those that users must see if all backends have them.
	worthAPause = []doriserr.Kind{doriserr.SourceUnavailable, doriserr.ExceededLimit, doriserr.OverQuota}
)

// afterFailure pauses the job, or waits before its next round.
func (r *run) afterFailure(ctx context.Context, job *meta.RoutineLoad, backends []*meta.Backend, failed *taskError) {
	kind, last := doriserr.KindOf(failed), len(backends) == 1
	r.mu.Lock()
	r.noteFailure(failed.Error())
	r.tasks = nil
	r.failures++
	switch {
	case slices.Contains(needsUser, kind) || slices.Contains(outdated, kind):
	case last:
		clear(r.avoided)
	default:
		r.avoided[incarnationOf(failed.backend)] = time.Now()
	}
	r.mu.Unlock()
	switch {
	case slices.Contains(needsUser, kind):
		r.setState(ctx, job, meta.RoutineFailed, failed.err)
	case last && slices.Contains(worthAPause, kind):
		r.setState(ctx, job, meta.RoutineWaiting, fmt.Errorf("%w. The job resumes by itself", failed.err))
	default:
		r.Logger.Info("a routine load starts its tasks again", "job", job.Name, "job_id", job.ID, "err", failed)
		r.backoff.Wait(ctx)
	}
}

// watch is a round of a job that is paused. One that waits is resumed when its brokers answer.
func (r *run) watch(ctx context.Context, job *meta.RoutineLoad, backends []*meta.Backend) {
	waits := job.State == meta.RoutineWaiting
	for try := int(job.ID); !waits || r.backoff.Wait(ctx); try++ {
		topic, err := r.ask(ctx, backends[try%len(backends)], job, &bepb.CheckJobRequest{Topic: true})
		if err == nil && sameTopic(job, topic) {
			r.mu.Lock()
			r.noteTopic(topic)
			r.mu.Unlock()
		}
		if err == nil && waits {
			r.setState(ctx, job, meta.RoutineRunning, nil)
			return
		}
		if !waits && !retry.Sleep(ctx, watchEvery) {
			return
		}
	}
}

// sameTopic takes a missing id for any.
func sameTopic(job *meta.RoutineLoad, topic *bepb.KafkaTopic) bool {
	return job.TopicID == [16]byte{} || len(topic.Id) == 0 || bytes.Equal(job.TopicID[:], topic.Id)
}

// setState has no effect if the job has changed. The next round finds out.
func (r *run) setState(ctx context.Context, job *meta.RoutineLoad, state meta.RoutineState, why error) {
	c := &meta.SetRoutineState{JobID: job.ID, Epoch: job.Epoch, State: state}
	if why != nil {
		c.Reason = peer.Clip(why.Error())
		logged := c.Reason
		if doriserr.Is(why, doriserr.DataQuality) { // it may quote a row, and logs go into bug reports
			logged = "its messages, see SHOW ROUTINE LOAD"
		}
		r.Logger.Warn("a routine load is paused", "job", job.Name, "job_id", job.ID, "reason", logged)
	}
	wait, cancel := context.WithTimeout(ctx, proposeWait)
	defer cancel()
	if _, err := r.Node.Propose(wait, c); err != nil {
		r.backoff.Wait(ctx)
	}
}
