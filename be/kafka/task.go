package kafka

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"dorisgo/be/ingest"
	"dorisgo/be/sink"
	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/internal/audit"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

const (
	// reportEvery is how often the leader hears of the topic's partitions and their ends.
	reportEvery = 5 * time.Second
	// autoInterval is the time between the commits of a table whose group_commit_interval_ms is auto.
	autoInterval = 100 * time.Millisecond
)

// task loads the partitions of a job in one goroutine, and reports to the leader in another.
type task struct {
	s      *Service
	job    *job
	reader *reader
	send   func(*bepb.TaskReport) error
	kept   ingest.KeptMapping
	turn   turn
	// suspects counts the next messages that were in a failed batch. One of them has caused the failure.
	suspects int64
	// rows counts the rows that the task has loaded.
	rows int64

	// warning waits for the next report. loaded has the cursors that still have to be copied to the consumer group.
	warning atomic.Pointer[string]
	loaded  atomic.Pointer[[]meta.Cursor]
}

// RunTask runs one task of a job for the leader. It always returns an error.
func (s *Service) RunTask(ctx context.Context, r *bepb.RoutineJob, send func(*bepb.TaskReport) error) error {
	if entered := s.Running.Enter(); !entered {
		return write.ErrStopping
	}
	defer s.Running.Leave()
	s.tasks.Add(1)
	defer s.tasks.Add(-1)
	j, err := jobOf(r)
	if err != nil {
		return err
	}
	if err := s.Tables.CatchUp(ctx); err != nil {
		return err
	}
	s.once.Do(func() { s.turns = semaphore.NewWeighted(max(leastTurns, s.Pipeline.Memory.Total/memoryPerTurn)) })
	t := &task{s: s, job: j, send: send, turn: turn{all: s.turns}}
	for err = errAgain; errors.Is(err, errAgain); {
		err = t.run(ctx)
	}
	return err
}

// run loads messages from the job's cursors on, until an error ends the task.
func (t *task) run(ctx context.Context) (err error) {
	if t.reader, err = openReader(t.job, t.s.Dial, func() int64 { return t.s.Pipeline.Memory.Total / t.s.tasks.Load() }, t.s.BatchMemory); err != nil {
		return err
	}
	defer t.turn.release()
	defer t.reader.Close()
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		select {
		case <-t.s.Stopping:
			return write.ErrStopping
		case <-ctx.Done():
			return ctx.Err()
		}
	})
	g.Go(func() (err error) {
		defer doriserr.Catch(t.s.Logger, &err)
		topic, err := t.report(ctx)
		if err != nil {
			return err
		}
		t.loaded.Store(new(t.job.Cursors)) // the last task may have ended before it copied them
		g.Go(func() (err error) {
			for err == nil && retry.Sleep(ctx, reportEvery) {
				_, err = t.report(ctx)
			}
			return err
		})
		if t.isBehind(topic) {
			if err := t.turn.await(ctx); err != nil {
				return err
			}
		}
		if err := t.reader.start(ctx, topic); err != nil {
			return err
		}
		return t.load(ctx)
	})
	return g.Wait()
}

func (t *task) isBehind(topic *bepb.KafkaTopic) bool {
	return slices.ContainsFunc(t.job.Cursors, func(c meta.Cursor) bool {
		return int(c.Partition) < len(topic.Partitions) && c.Next < topic.Partitions[c.Partition].End
	})
}

// report describes the topic to the leader. It fails if no broker answers, since the client would retry in silence.
func (t *task) report(ctx context.Context) (*bepb.KafkaTopic, error) {
	topic, err := t.reader.describe(ctx, nil)
	if err == nil {
		err = t.reader.checkID(topic.Id)
	}
	if err != nil {
		return nil, err
	}
	r := &bepb.TaskReport{Topic: topic}
	if w := t.warning.Swap(nil); w != nil {
		r.Warning = *w
	}
	if cursors := t.loaded.Swap(nil); cursors != nil && t.reader.source.GroupID != "" {
		if err := t.reader.commitToGroup(ctx, t.job.TopicID, *cursors); err != nil {
			r.Warning = "cannot copy the offsets to the consumer group, which does not affect the load: " + err.Error()
			t.loaded.CompareAndSwap(nil, cursors)
		}
	}
	r.Warning, topic.Problem = peer.Clip(r.Warning), peer.Clip(topic.Problem)
	return topic, t.send(r)
}

// load runs one batch after another. A batch begins its transaction when it has a message, and not
// before: an idle job costs the frontends nothing.
func (t *task) load(ctx context.Context) error {
	for last := (time.Time{}); ; {
		for len(t.reader.fetched) == 0 && t.reader.missed == 0 {
			if err := t.awaitFetch(ctx); err != nil {
				return err
			}
		}
		r, src, table, err := t.s.newLoad(t.job)
		if err != nil {
			return err
		}
		b := &batch{job: t.job, reader: t.reader, turn: &t.turn, began: time.Now(), due: last.Add(interval(table)), most: math.MaxInt64}
		b.outdated = func() bool {
			now, ok := t.s.Tables.Catalog.TableByID(table.ID)
			return !ok || now.ModIndex != table.ModIndex
		}
		if t.suspects > 0 {
			b.most = (t.suspects + 1) / 2
		}
		src.batch, src.kept = b, &t.kept
		res := t.loadBatch(ctx, r, src)
		if res.Err != nil {
			return t.narrow(b, res.Err)
		}
		t.rows += res.Counts.Loaded
		if t.reader.empty > 0 && t.job.missesDeletes(table) {
			res.Warnings = append(res.Warnings, `Messages without a value were skipped. To delete the rows of their keys, set the property "delete_on_tombstone" = "true".`)
		}
		last, t.suspects, t.job.Cursors = b.ended, t.suspects-b.messages, t.reader.markCommitted()
		t.loaded.Store(new(t.job.Cursors))
		if len(res.Warnings) > 0 {
			t.warning.Store(new(strings.Join(res.Warnings[:min(len(res.Warnings), 2)], " ")))
		}
		if len(t.reader.fetched) == 0 {
			if mayFetch := t.turn.renew(t.reader.isBehind()); !mayFetch {
				return errAgain
			}
		}
	}
}

// loadBatch runs the load of one batch.
func (t *task) loadBatch(ctx context.Context, r ingest.Request, src *batchSource) *ingest.Result {
	var l ingest.Load
	r.Protocol = ingest.Protocol{Module: audit.OtherLoad, Via: "routine_load"}
	t.s.Pipeline.Open(&l, r)
	err := src.parse(t.s.Pipeline.Limits())
	if t.rows > 0 {
		l.NoRowWarning = "" // source_table has matched before, so a batch about other tables does not suggest a typo
	}
	if err == nil {
		err = l.Run(ctx, src)
	}
	return l.Finish(err)
}

// awaitFetch waits for messages. It gives up the turn if none come, as from a partition that has no leader.
func (t *task) awaitFetch(ctx context.Context) error {
	if !t.turn.held() {
		return t.reader.poll(ctx, ctx)
	}
	wait, cancel := context.WithTimeout(ctx, answerWait)
	defer cancel()
	err := t.reader.poll(ctx, wait)
	if wait.Err() != nil {
		t.turn.release()
	}
	return err
}

// errAgain makes a task drop what it has fetched, in order to read a failed batch in halves or to wait for its turn.
var errAgain = errors.New("the task starts again at its cursors")

// narrow looks for the message behind a batch's error. A few rows are not filtered but fail their load,
// such as one that no partition can be made for. To skip their whole batch would lose good messages.
func (t *task) narrow(b *batch, err error) error {
	_, full := errors.AsType[sink.PartitionLimitError](err)
	switch ofRow := full || doriserr.Is(err, doriserr.DataQuality); {
	case !ofRow || b.unread || b.messages == 0:
		return err
	case b.messages > 1:
		t.suspects = b.messages
		return errAgain
	}
	return doriserr.New(doriserr.DataQuality, "cannot load the message at offset %d of %s[%d]: %s. RESUME tries it again, unless ALTER ROUTINE LOAD moves the offset past it",
		b.last.Offset, t.reader.source.Topic, b.last.Partition, strings.TrimSuffix(err.Error(), "."))
}

// interval returns the least time between two commits of a task that keeps up.
func interval(t *meta.Table) time.Duration {
	if t.AutoInterval() {
		return autoInterval
	}
	return time.Duration(t.Props.GroupCommitIntervalMs) * time.Millisecond
}
