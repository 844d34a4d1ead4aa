package cooling

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
)

// Work is a kind of task, in the words that follow "cannot".
type Work string

// The kinds of work.
const (
	cooling    Work = "cool the old partitions"
	compacting Work = "compact the cold files"
	collecting Work = "delete the unused objects"
)

const (
	// A task that has failed waits twice as many rounds each time, up to maxRounds. A failed compaction costs more.
	maxRounds, maxCompactionRounds = 64, 1024
	// Each resource cools tasksAtOnce tablets at a time, and collects in as many folders.
	tasksAtOnce = 4
	// Each resource compacts one tablet at a time for so many backends.
	backendsPerCompaction = 3
	taskTimeout           = 12 * time.Hour
	// Work has stalled once it has failed for stallTime.
	stallTime = time.Hour
)

// errUnfinished has a task repeated after a pause. It is usual while reports or merges are under way, and so is not logged.
var errUnfinished = errors.New("its replicas are busy, or their reports are out of date")

// awaitsReplicas reports whether a task has only found replicas busy or down.
func awaitsReplicas(err error) bool {
	return errors.Is(err, errUnfinished) || doriserr.Is(err, doriserr.NoBackend)
}

// lane is a queue of tasks. No lane waits for another, since a service may hang.
type lane struct {
	resourceID int64
	work       Work
}

// task is the work on a tablet, or on the folder of a partition.
type task struct {
	lane
	tableID, partitionID int64
	run                  func(context.Context) error
	*history
}

// history is what a term remembers of a tablet or a partition. Cooler.mu guards it.
type history struct {
	running               bool
	cooledAt, compactedAt time.Time
	// debtSince is when the tablet was first seen to need its next compaction.
	debtSince time.Time
	// collectAt is when the partition's folder is next due.
	collectAt time.Time
	attempts
}

// attempts are those since a task became due.
type attempts struct {
	// turn orders the queue.
	turn, retryAt, failingSince time.Time
	failures                    int
	err                         error
}

// enqueue replaces the tasks that wait, and returns a lane for each worker that has to start. c.mu is held.
func (c *Cooler) enqueue(tasks []task, now time.Time, backends int) (start []lane) {
	for _, t := range tasks {
		t.turn = cmp.Or(t.turn, now)
	}
	slices.SortStableFunc(tasks, func(a, b task) int { return a.turn.Compare(b.turn) })
	c.due, c.queues = tasks, map[lane][]task{}
	for _, t := range tasks {
		if t.running || now.Before(t.retryAt) {
			continue
		}
		c.queues[t.lane] = append(c.queues[t.lane], t)
		most := tasksAtOnce
		if t.work == compacting {
			most = max(backends/backendsPerCompaction, 1)
		}
		if c.workers[t.lane] < most {
			c.workers[t.lane]++
			start = append(start, t.lane)
		}
	}
	return start
}

// drain is a worker. It rests after a compaction for as long as that took.
func (c *Cooler) drain(ctx context.Context, l lane) {
	for t, ok := c.take(ctx, l); ok; t, ok = c.take(ctx, l) {
		start := time.Now()
		limited, cancel := context.WithTimeout(ctx, taskTimeout)
		err := t.run(limited)
		cancel()
		// One backend that is down would have each partition logged.
		waits := awaitsReplicas(err) || l.work == collecting && (backendGone(err) || doriserr.Is(err, doriserr.Blocked))
		if err != nil && ctx.Err() == nil && !waits {
			c.Logger.Warn("cannot "+string(l.work)+" of a table, will try again", "table_id", t.tableID, "partition_id", t.partitionID, "err", err)
		}
		c.finish(t, err)
		if l.work == compacting {
			retry.Sleep(ctx, time.Since(start))
		}
	}
}

// take reports false if the worker has to end.
func (c *Cooler) take(ctx context.Context, l lane) (task, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	queue := c.queues[l]
	if len(queue) == 0 || ctx.Err() != nil {
		c.workers[l]--
		return task{}, false
	}
	c.queues[l], queue[0].running = queue[1:], true
	return queue[0], true
}

func (c *Cooler) finish(t task, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	t.running = false
	if p := c.known[t.partitionID]; p != nil && t.work != collecting {
		p.collectAt = now // even a failure may have left an object
	}
	if err == nil {
		t.attempts = attempts{}
		return
	}
	most := maxRounds
	if t.work == compacting && !awaitsReplicas(err) {
		most = maxCompactionRounds
	}
	t.attempts = attempts{
		turn:         now.Add(stallTime), // sound tasks go first
		retryAt:      now.Add(c.Every * time.Duration(min(1<<min(t.failures, 16), most))),
		failingSince: cmp.Or(t.failingSince, now), failures: t.failures + 1, err: err,
	}
}

// Stall is work on a table that has failed for an hour, or a compaction that has waited for a day.
type Stall struct {
	TableID int64
	Work    Work
	Reason  string
}

// Stalls has at most one for each table and kind of work. Only the leader knows any.
func (c *Cooler) Stalls() []Stall {
	c.mu.Lock()
	defer c.mu.Unlock()
	found := map[Stall]Stall{}
	for _, t := range c.due {
		switch key := (Stall{TableID: t.tableID, Work: t.work}); {
		case t.err != nil && time.Since(t.failingSince) >= stallTime:
			found[key] = Stall{t.tableID, t.work, t.err.Error()}
		case t.work == compacting && !t.turn.IsZero() && time.Since(t.turn) >= day:
			found[key] = cmp.Or(found[key], Stall{t.tableID, t.work, "the compactions of its resource are over a day behind: delete less often, or add backends"})
		}
	}
	return slices.SortedFunc(maps.Values(found), func(a, b Stall) int { return cmp.Or(cmp.Compare(a.TableID, b.TableID), cmp.Compare(a.Work, b.Work)) })
}
