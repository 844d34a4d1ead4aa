package locks

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

const (
	// renewEvery is how often a frontend renews its requests. It gives them up once its last
	// renewal is as old as lease. The leader waits longer, for expireAfter, before it removes them.
	renewEvery  = 3 * time.Second
	lease       = 15 * time.Second
	expireAfter = 20 * time.Second
	// pollEvery is how often the metadata is read while a request waits, and retryAfter the pause after a failed command.
	pollEvery  = 20 * time.Millisecond
	retryAfter = 250 * time.Millisecond
	// releaseWait bounds the wait until other frontends can see a release. The release itself is retried for longer.
	releaseWait = 3 * time.Second
	// maxRequests bounds the locks that the connections of one frontend hold or wait for. One user
	// gets at most maxUserRequests of them, so that a runaway program leaves room for other users.
	maxRequests     = 4096
	maxUserRequests = 512
)

var (
	errTimeout  = errors.New("the lock was not free in time")
	errDeadlock = doriserr.New(doriserr.LockDeadlock, "Deadlock found when trying to get user-level lock; try rolling back transaction/releasing locks and restarting lock acquisition.")
	errLost     = doriserr.New(doriserr.NotCurrent, "this frontend could not record its named locks with the leader for %s, and has given them up: try again, or connect to another frontend", lease)
)

// Config is what a Table works with.
type Config struct {
	// Frontend is this frontend's raft server id.
	Frontend string
	View     func(func(*meta.State))
	// CatchUp waits until View shows all that the cluster has decided before the call.
	CatchUp func(context.Context) error
	// Change has a command decided, and waits until View shows it.
	Change func(context.Context, meta.Command) (meta.Result, error)
	// Kill closes a connection. That is the only way to tell a client that it has lost a lock.
	Kill   func(connection uint32)
	Logger *slog.Logger
}

// Table has the requests of one frontend's connections. It is safe for concurrent use.
type Table struct {
	cfg Config
	// changed wakes Run.
	changed chan struct{}

	mu       sync.Mutex
	requests map[uint64]*request
	// last is the highest id of a request. The metadata is known to have seen the ids up to recorded.
	last, recorded uint64
	// until is the end of the lease.
	until time.Time
	// sent is closed when the next command has ended.
	sent chan struct{}
}

// request is a lock that a connection holds or waits for. Table.mu guards held.
type request struct {
	meta.LockRequest
	user     string
	deadline time.Time
	held     bool
	// answer gets nil with the lock, or the reason why the wait has ended.
	answer chan error
}

// New returns a Table, whose requests are answered while Run runs.
func New(cfg Config) *Table {
	return &Table{cfg: cfg, changed: make(chan struct{}, 1), requests: map[uint64]*request{}, sent: make(chan struct{})}
}

// Run keeps the metadata in line with the Table until ctx ends. One command is under way at a time, and
// carries all changes since the one before.
func (t *Table) Run(ctx context.Context) {
	var due time.Time // of the next command; zero for none
	for {
		var timer <-chan time.Time
		if t.review() {
			timer = time.After(pollEvery)
		} else if !due.IsZero() {
			timer = time.After(time.Until(due))
		}
		select {
		case <-ctx.Done():
			return
		case <-t.changed:
		case <-timer:
			if due.IsZero() || time.Now().Before(due) {
				continue
			}
		}
		due = t.send(ctx)
	}
}

// send proposes the current requests, and returns when the next command is due.
func (t *Table) send(ctx context.Context) (due time.Time) {
	start := time.Now()
	deadline := start.Add(lease)
	t.mu.Lock()
	c := &meta.SetLocks{Frontend: t.cfg.Frontend, Last: t.last, Keep: slices.Sorted(maps.Keys(t.requests))}
	for _, id := range c.Keep {
		if id > t.recorded {
			c.Add = append(c.Add, t.requests[id].LockRequest)
		}
	}
	if len(c.Keep) > 0 {
		deadline = t.until
	}
	defer close(t.sent)
	t.sent = make(chan struct{})
	t.mu.Unlock()

	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	_, err := t.cfg.Change(ctx, c)
	if err != nil {
		t.cfg.Logger.Debug("cannot record the named locks", "err", err)
		return time.Now().Add(retryAfter)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.recorded = c.Last
	if len(c.Keep) == 0 {
		return time.Time{}
	}
	t.until = start.Add(lease)
	return start.Add(renewEvery)
}

// review gives up the requests that have lost their lease, answers those whose wait is over, and
// reports whether any still wait.
func (t *Table) review() (waiting bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	var queue []meta.LockRequest
	t.cfg.View(func(st *meta.State) { queue = st.NamedLocks().Requests })
	places, now := placesOf(queue, t.cfg.Frontend), time.Now()
	for id, r := range t.requests {
		switch place := places[id]; {
		case !now.Before(t.until), id <= t.recorded && place == absent:
			t.end(r, errLost)
		case r.held:
		case place == holds:
			r.held = true
			r.answer <- nil
		case place != absent && !now.Before(r.deadline):
			t.end(r, errTimeout)
		case place == deadlocked:
			t.end(r, errDeadlock)
		default:
			waiting = true
		}
	}
	return waiting
}

// end removes a request against its owner's wish. t.mu is held.
func (t *Table) end(r *request, why error) {
	delete(t.requests, r.ID)
	t.wake()
	if !r.held {
		r.answer <- why
		return
	}
	t.cfg.Logger.Warn("a connection is closed because its named lock could not be renewed", "conn_id", r.Connection, "lock", r.Name)
	t.cfg.Kill(r.Connection)
}

func (t *Table) wake() {
	select {
	case t.changed <- struct{}{}:
	default:
	}
}

// add queues a request that waits until a deadline.
func (t *Table) add(connection uint32, user, name string, deadline time.Time) (*request, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.countOf(user) >= maxUserRequests {
		return nil, doriserr.New(doriserr.ExceededLimit, "user '%s' can hold or wait for at most %d named locks on one frontend: release some first", user, maxUserRequests)
	}
	switch len(t.requests) {
	case maxRequests:
		return nil, doriserr.New(doriserr.ExceededLimit, "the connections of a frontend can hold or wait for at most %d named locks: release some, or connect to another frontend", maxRequests)
	case 0:
		t.until = time.Now().Add(lease)
	}
	t.last++
	r := &request{
		LockRequest: meta.LockRequest{Frontend: t.cfg.Frontend, ID: t.last, Connection: connection, Name: name},
		user:        user, deadline: deadline, answer: make(chan error, 1),
	}
	t.requests[r.ID] = r
	t.wake()
	return r, nil
}

// countOf counts the requests of a user. t.mu is held.
func (t *Table) countOf(user string) (count int) {
	for _, r := range t.requests {
		if r.user == user {
			count++
		}
	}
	return count
}

// release removes requests, and waits until the metadata shows that or releaseWait has passed.
func (t *Table) release(requests ...*request) {
	t.mu.Lock()
	for _, r := range requests {
		delete(t.requests, r.ID)
	}
	sent := t.sent
	t.wake()
	t.mu.Unlock()
	select {
	case <-sent:
	case <-time.After(releaseWait):
	}
}
