package groupcommit

import (
	"sync"
	"time"
)

// A group is sealed before its interval ends if a reader waits for it, or a load that asked for
// async and runs as sync, or if the interval is automatic. This file keeps that from costing
// the writers much (docs/internals/protocol/groups.md#early-seals).

const (
	// A backend seals one group in sealSpacing for the readers of tables with a fixed interval, and
	// one for automatic intervals that nobody waits for. Either limiter saves up sealBurst seals.
	sealSpacing = 10 * time.Millisecond
	sealBurst   = 10
	// commitsPerPause is the least automatic interval of async groups, in commit calls.
	commitsPerPause = 5
	// parkedPause is the least time between two early seals for each WAL of the table
	// that waits for its replay: loads are refused once there are ten of those.
	parkedPause = time.Second
	// maxReturnWait bounds the wait for the clients of the last sync group.
	maxReturnWait = 5 * time.Millisecond
	// From manyClients on, that wait may last returnCommits commits instead of one.
	manyClients, returnCommits = 16, 4
	// splitBytes is the size from which a sync group's rows cost more than its commit.
	splitBytes = 128 << 10
	// busyFor is how soon a table's sync groups must follow each other for the next one to begin in advance.
	busyFor = 250 * time.Millisecond
	// pauseCheck is how often a long pause is computed again.
	pauseCheck = 100 * time.Millisecond
)

// lane is what a table's groups of one mode, which follow each other, have in common.
// table.mu guards it.
type lane struct {
	// committing counts those that are sealed, and neither committed nor parked.
	committing int
	// sealed is when the last one was sealed, read whether a reader wanted it.
	sealed time.Time
	read   bool
	// The next group waits for expected loads, until expectedBy.
	expected   int
	expectedBy time.Time
	// waiting counts the loads of the groups that are committing. clients estimates how many write in a loop.
	waiting, clients int
}

func (t *table) lane(async bool) *lane {
	if async {
		return &t.asyncLane
	}
	return &t.syncLane
}

// early is a queue's state on the way to an early seal.
type early struct {
	// auto: the interval is automatic. wanted: a reader or a switched load waits.
	auto, wanted bool
	// followed says that the next group was asked for.
	followed bool
	// slot is when its rate limiter lets it seal; zero until it has asked.
	slot time.Time
	// retry calls sealEarly again.
	retry *time.Timer
}

// Want has a table's open async groups up to a transaction id committed soon, because
// a reader waits for their rows. It does not wait, and a repeat changes nothing.
func (m *Manager) Want(tableID, txnID int64) {
	m.hurry(tableID, txnID, func(t *table) {
		for _, q := range t.open {
			if q.async && q.txn.ID <= txnID {
				q.want()
			}
		}
	})
}

// want has q sealed as soon as it may be. t.mu is held.
func (q *queue) want() {
	if !q.wanted {
		q.wanted, q.slot = true, time.Time{}
		q.sealEarly()
	}
}

// prompt reports whether q is sealed as soon as the commit before it has ended: its interval is
// automatic, and clients wait. Its size then follows the load.
func (q *queue) prompt() bool { return q.auto && (!q.async || q.wanted) }

// usesBudget reports whether q is paced by the cluster's budget of commits.
func (q *queue) usesBudget() bool { return q.auto && q.async && !q.wanted }

// hasHalf reports whether q is a large sync group with half of the table's clients. It then waits neither for the
// rest nor for the commit before it: one half's rows are decoded while the other's are written. t.mu is held.
func (q *queue) hasHalf() bool {
	lane := &q.t.syncLane
	return q.auto && !q.async && q.bytes >= splitBytes && 2*q.loads >= lane.clients && lane.committing < maxCommitting
}

// started is called after the queue's first load. t.mu is held.
func (q *queue) started() {
	if q.t.lane(q.async).read && q.t.open[q.key] == q && q.draft == nil {
		q.follow() // a reader is likely to come again, and would wait for this begin
	}
	q.sealEarly()
}

// follow begins the next group, once. t.mu is held.
func (q *queue) follow() {
	if t := q.t; !q.followed && t.spare[q.key] == nil && t.opening[q.key] == nil {
		t.launch(q.tbl, q.key)
	}
	q.followed = true
}

// followIfBusy begins the next sync group of a busy table while q is committed, unless that group can be a draft. t.mu is held.
func (q *queue) followIfBusy() {
	regular := q.reason == SealAuto || q.reason == SealInterval
	if q.async || q.draft != nil || !regular || q.sealedAt.Sub(q.t.syncLane.sealed) >= busyFor {
		return
	}
	if _, may := q.t.mayDraft(q.tbl); !may || q.tokens.given {
		q.follow()
	}
}

// sealEarly seals q if it is time, and otherwise arranges to be called again.
// t.mu is held.
func (q *queue) sealEarly() {
	t, m, lane := q.t, q.t.m, q.t.lane(q.async)
	if !q.auto && !q.wanted || q.loads == 0 || t.open[q.key] != q {
		return
	}
	// Writers must not wait for the next group's begin. If that fails, waiting helps nobody.
	if q.async || !q.auto { // for the others, see followIfBusy
		q.follow()
		if t.opening[q.key] != nil {
			return
		}
	}
	if lane.committing > 0 && !q.hasHalf() {
		return
	}
	reason, seals := SealAuto, &m.autoSeals
	pause := max(m.opts.Pace(t.id), time.Duration(t.waiting())*parkedPause)
	switch {
	case q.wanted:
		reason, seals = SealReader, &m.readerSeals
	case q.async:
		pause = max(pause, sealSpacing, commitsPerPause*m.commitTime.get())
	}
	now := time.Now()
	wait := min(lane.sealed.Add(pause).Sub(now), pauseCheck)
	if q.usesBudget() {
		wait = max(wait, t.commits.wait(now, q.lastLoad, m.autoPause(t.id)))
	}
	if q.auto && q.loads < lane.expected && !q.hasHalf() {
		wait = max(wait, lane.expectedBy.Sub(now))
	}
	if wait <= 0 && !q.prompt() {
		if q.slot.IsZero() {
			q.slot = seals.take(now, q.due)
		}
		wait = q.slot.Sub(now)
	}
	switch {
	case wait <= 0:
		q.seal(reason)
	case q.retry != nil:
		q.retry.Reset(wait)
	default:
		q.retry = time.AfterFunc(wait, func() {
			t.mu.Lock()
			defer t.mu.Unlock()
			q.sealEarly()
		})
	}
}

// sealEarly looks at the open queues again, after a begin or a commit. t.mu is held.
func (t *table) sealEarly() {
	for _, q := range t.open {
		if q.overdue {
			q.sealWhenDue()
		}
		q.sealEarly()
	}
}

// enterLane notes that q is sealed, for whatever reason. t.mu is held.
func (q *queue) enterLane() {
	if q.retry != nil {
		q.retry.Stop()
	}
	if lane := q.t.lane(q.async); q.loads > 0 {
		q.followIfBusy()
		lane.committing++
		lane.waiting += q.loads
		lane.sealed, lane.read, q.inLane = q.sealedAt, q.wanted, q.loads
		if q.async {
			q.sample = q.t.throttle.seal(q.work)
		}
		if q.usesBudget() {
			q.t.commits.spend(q.sealedAt, q.t.m.autoPause(q.t.id), q.reason)
		}
	}
}

// expectReturns precedes the answers of a sync group whose commit took so long. Clients that write in a loop
// are back in a moment. Without a wait for them they would form two halves that take turns, and each load would
// last two commits.
func (g *group) expectReturns(took time.Duration) {
	t := g.t
	t.mu.Lock()
	defer t.mu.Unlock()
	if g.async || g.inLane == 0 {
		return
	}
	lane, open := &t.syncLane, 0
	for _, q := range t.open {
		if !q.async {
			open += q.loads
		}
	}
	if g.inLane >= manyClients { // their way back may take longer than a commit
		took *= returnCommits
	}
	lane.expected, lane.expectedBy = g.inLane+open, time.Now().Add(min(took, maxReturnWait))
	lane.clients = max(lane.waiting+open, lane.clients*15/16) // some are always on their way back
}

// leaveLane notes that the group's commit is no longer under way. It may be repeated.
func (g *group) leaveLane() {
	t := g.t
	t.mu.Lock()
	defer t.mu.Unlock()
	if g.inLane > 0 {
		t.lane(g.async).waiting -= g.inLane
		g.inLane = 0
		if g.async {
			committed := g.resolved() && g.err == nil
			if committed {
				t.throttle.yield(g.sample.work, g.outcome.Backlog)
			}
			t.throttle.finish(g.sample, committed)
		}
		t.lane(g.async).committing--
		t.sealEarly()
	}
}

// rateLimiter hands out the times of early seals, first come, first served.
type rateLimiter struct {
	mu   sync.Mutex
	next time.Time
}

// take reserves the next seal and returns its time, which may be past. If there is none
// before due, it reserves nothing and returns due.
func (r *rateLimiter) take(now, due time.Time) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	at := now.Add(-(sealBurst - 1) * sealSpacing)
	if r.next.After(at) {
		at = r.next
	}
	if !at.Before(due) {
		return due
	}
	r.next = at.Add(sealSpacing)
	return at
}

// commitTime is the smoothed duration of a backend's commit calls. It leaves out the
// write of the rows: that grows with the interval, and would drive it up.
type commitTime struct {
	mu   sync.Mutex
	mean time.Duration
}

func (c *commitTime) add(took time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// A commit may wait minutes for its table, which says nothing about the others.
	c.mean += (min(took, 2*c.mean+sealSpacing) - c.mean) / 8
}

func (c *commitTime) get() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.mean
}
