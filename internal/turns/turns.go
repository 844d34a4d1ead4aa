// Package turns lets the background work of databases, and of the tables in each, take turns.
// docs/internals/resources.md has the rules and their reasons.
package turns

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// pollEvery is how often jobs are checked against their time limits and their objects.
	pollEvery = 200 * time.Millisecond
	// lastLane is the lane of all levels from that number on.
	lastLane = 2
	// quantum is the least difference in time used that decides between two jobs.
	quantum = time.Second
)

// limit is how long a job of a level may keep others waiting.
func limit(level int) time.Duration {
	if level < lastLane {
		return [...]time.Duration{time.Second, time.Minute}[level]
	}
	return 15 * time.Minute << (level - lastLane)
}

// ErrUnwanted ends a job whose object is gone.
var ErrUnwanted = errors.New("the object of the background job was dropped or replaced")

// Job says whose work it is. View is 0 unless the work is for a materialized view.
type Job struct {
	DB, Table, View int64
	// Preemptible says that the job may start over. When it exceeds its limit, it moves to the next lane. If that
	// lane is taken and another job waits, it is cancelled, and starts over later with a higher limit.
	Preemptible bool
	// Wanted, if it is set, is polled from another goroutine while the job waits or runs.
	Wanted func() bool
}

// Status describes a job that waits or runs.
type Status struct {
	Job
	Since   time.Time
	Running bool
}

// Queue runs one job at a time in each lane. The next turn goes to the database that has used the lane least, and
// there to the table that has. Each job begins in the first lane. The zero value is ready, and safe for concurrent use.
type Queue struct {
	mu sync.Mutex
	// tickets are in the order of their arrival.
	tickets []*ticket
	lanes   [lastLane + 1]lane
	polling bool
}

type lane struct {
	running *ticket
	since   time.Time
	// used is by how much each account is ahead of the last one that got a turn.
	used map[account]time.Duration
	// pausedUntil keeps a database out of the lane after one of its jobs was preempted there.
	pausedUntil map[int64]time.Time
	// newestFirst alternates, so that a newcomer need not wait for a flood of equals, and no job waits forever.
	newestFirst bool
}

// account is that of a database if table is 0.
type account struct{ db, table int64 }

type ticket struct {
	Status
	level int
	// began and preempt are those of the present attempt, which granted starts.
	began   time.Time
	preempt context.CancelFunc
	granted chan struct{}
	end     context.CancelCauseFunc
}

// Do calls work in the job's turn, and again after each preemption. It returns the error of work, the cause of ctx, or ErrUnwanted.
func (q *Queue) Do(ctx context.Context, job Job, work func(context.Context) error) error {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	t := &ticket{Status: Status{Job: job, Since: time.Now()}, end: end}
	for ctx.Err() == nil {
		cancelled, err := q.attempt(ctx, t, work)
		if !cancelled {
			return err
		}
	}
	return context.Cause(ctx)
}

// attempt queues a ticket, and calls work once.
func (q *Queue) attempt(ctx context.Context, t *ticket, work func(context.Context) error) (cancelled bool, err error) {
	turn, preempt := context.WithCancel(ctx)
	defer preempt()
	t.preempt, t.granted = preempt, make(chan struct{})
	q.change(func() { q.tickets = append(q.tickets, t) })
	defer q.change(func() { q.leave(t, cancelled && ctx.Err() == nil) })
	select {
	case <-t.granted:
		err = work(turn)
		return err != nil && turn.Err() != nil, err
	case <-ctx.Done():
		return true, nil
	}
}

// Jobs lists the jobs in the order of their arrival.
func (q *Queue) Jobs() (list []Status) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, t := range q.tickets {
		list = append(list, t.Status)
	}
	return list
}

// change calls f under the lock, and then fills the free lanes.
func (q *Queue) change(f func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	f()
	if len(q.tickets) > 0 && !q.polling {
		q.polling = true
		time.AfterFunc(pollEvery, q.poll)
	}
	for i := range q.lanes {
		if q.lanes[i].running != nil {
			continue
		}
		if t := q.next(i); t != nil {
			q.lanes[i].admit(t)
			t.Running, t.began = true, time.Now()
			close(t.granted)
		}
	}
}

// poll ends the jobs that are no longer wanted, and enforces the limits. It recurs while the queue has jobs.
func (q *Queue) poll() {
	q.mu.Lock()
	tickets := slices.Clone(q.tickets)
	q.mu.Unlock()
	for _, t := range tickets {
		if t.Wanted != nil && !t.Wanted() {
			t.end(ErrUnwanted)
		}
	}
	q.change(func() {
		q.polling = false
		for i := lastLane; i >= 0; i-- {
			switch t := q.lanes[i].running; {
			case t == nil || !t.Preemptible || time.Since(t.began) < limit(t.level):
			case i < lastLane && q.lanes[i+1].running == nil && q.next(i+1) == nil:
				q.lanes[i].release()
				q.lanes[i+1].admit(t)
				t.level++
			case q.next(i) != nil:
				t.preempt()
			}
		}
	})
}

func (q *Queue) leave(t *ticket, preempted bool) {
	q.tickets = slices.DeleteFunc(q.tickets, func(o *ticket) bool { return o == t })
	if l := &q.lanes[min(t.level, lastLane)]; t.Running {
		l.release()
		if preempted && t.level < lastLane {
			l.pausedUntil[t.DB] = time.Now().Add(limit(t.level))
		}
	}
	for preempted && limit(t.level) <= time.Since(t.began) {
		t.level++
	}
	t.Running = false
}

// next returns the waiting job that has the best claim to a lane, or nil.
func (q *Queue) next(i int) (best *ticket) {
	l, now := &q.lanes[i], time.Now()
	compare := func(a, b account) int { return cmp.Compare(l.used[a]/quantum, l.used[b]/quantum) }
	for _, t := range q.tickets {
		if t.Running || min(t.level, lastLane) != i || now.Before(l.pausedUntil[t.DB]) {
			continue
		}
		best = cmp.Or(best, t)
		order := cmp.Or(compare(account{t.DB, 0}, account{best.DB, 0}), compare(account{t.DB, t.Table}, account{best.DB, best.Table}))
		if order < 0 || order == 0 && l.newestFirst {
			best = t
		}
	}
	return best
}

// admit gives the lane to a job. Accounts count from that job's, so that idle time earns no credit.
func (l *lane) admit(t *ticket) {
	if l.used == nil {
		l.used, l.pausedUntil = map[account]time.Duration{}, map[int64]time.Time{}
	}
	l.running, l.since, l.newestFirst = t, time.Now(), !l.newestFirst
	ofDB, ofTable := l.used[account{t.DB, 0}].Truncate(quantum), l.used[account{t.DB, t.Table}].Truncate(quantum)
	for a := range l.used {
		if a.table == 0 {
			l.used[a] -= ofDB
		} else if a.db == t.DB {
			l.used[a] -= ofTable
		}
	}
	maps.DeleteFunc(l.used, func(_ account, d time.Duration) bool { return d <= 0 })
	maps.DeleteFunc(l.pausedUntil, func(_ int64, until time.Time) bool { return until.Before(l.since) })
}

func (l *lane) release() {
	took := time.Since(l.since)
	l.used[account{l.running.DB, 0}] += took
	l.used[account{l.running.DB, l.running.Table}] += took
	l.running = nil
}
