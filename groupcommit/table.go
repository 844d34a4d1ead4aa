package groupcommit

import (
	"iter"
	"sync"
	"sync/atomic"
	"time"
)

// key tells groups of one table apart: loads of one group have all of it in
// common.
type key struct {
	epoch         uint64
	schemaVersion int32
	async         bool
}

// table is a table's queues on this backend.
type table struct {
	m    *Manager
	id   int64
	dbID int64
	name string

	throttle *throttle
	// throttled adds up how long loads waited for it, in nanoseconds.
	throttled atomic.Int64
	// held is what the table's groups hold of the memory budget.
	held atomic.Int64

	// mu is the queue lock: a load gets its place in the block and in the WAL
	// under it.
	mu sync.Mutex
	// open is where loads join, spare has begun for the time after it, opening begins:
	// at most one group for each key.
	open, spare map[key]*queue
	opening     map[key]*opening
	// asyncLane and syncLane pace early seals.
	asyncLane, syncLane lane
	commits             commitBudget
	// seen are the request ids of all groups that are not yet released, oldest first.
	seen []*requests
	// parked wait for replay, by transaction id.
	parked    []*parked
	replaying bool
	wake      chan struct{}
	// replayed is when a replay last committed a group.
	replayed time.Time
	// last is the place in the commit order of the async group of an ordered table that opened last.
	last *ticket
	// watched are the lines in which closed copies of other backends' WALs wait.
	watched []*table
	// admit is closed when the WALs found at the start are taken over; nil
	// without any.
	admit    chan struct{}
	admitted atomic.Bool
	// noWAL is when an async group last could not be opened, and whyNoWAL the reason:
	// async loads run as sync for a while then.
	noWAL    time.Time
	whyNoWAL error
	// lastErr is why a group could not be committed or replayed last.
	lastErr error
}

func newTable(m *Manager, dbID, id int64, name string) *table {
	return &table{
		m: m, id: id, dbID: dbID, name: name, throttle: newThrottle(&m.busyTables), wake: make(chan struct{}, 1),
		open: map[key]*queue{}, spare: map[key]*queue{}, opening: map[key]*opening{},
	}
}

// queueFor is the open queue for a load, or the group that the load has to wait for. t.mu is held.
func (t *table) queueFor(l *Load, async bool, now time.Time) (*queue, *opening) {
	tb := l.Table
	k := key{tb.Epoch, tb.SchemaVersion, async}
	if q := t.open[k]; q != nil && q.draft != nil && l.Token.Key != 0 {
		q.seal(SealTokens)
	}
	if q := t.open[k]; q != nil && q.alive(now) {
		return q, nil
	}
	t.dbID, t.name = tb.DBID, tb.Name
	t.sealOthers(k, tb.Ordered())
	if q := t.spare[k]; (q == nil || !q.alive(now)) && t.opening[k] == nil {
		if added := t.addDraft(l, k, now); !added {
			t.launch(tb, k)
		}
	}
	q := t.spare[k]
	if q == nil {
		return nil, t.opening[k]
	}
	delete(t.spare, k)
	t.open[k] = q
	present, pace := t.m.opts.Present(tb), t.m.opts.Pace(t.id)
	q.interval, q.auto = max(present.GroupInterval(), pace), present.AutoInterval()
	t.throttle.follow(present, pace)
	q.maxBytes = int64(tb.Props.GroupCommitDataBytes)
	return q, nil
}

// alive says whether q's lifetime is not over. If it is, its timer is late: the process
// was stopped, or has no processor. t.mu is held.
func (q *queue) alive(now time.Time) bool {
	if now.Before(q.closes) {
		return true
	}
	q.seal(SealInterval)
	return false
}

// queues are those that are not sealed. t.mu is held.
func (t *table) queues() iter.Seq[*queue] {
	return func(yield func(*queue) bool) {
		for _, queues := range []map[key]*queue{t.open, t.spare} {
			for _, q := range queues {
				if !yield(q) {
					return
				}
			}
		}
	}
}

// sealIf seals the queues for which reason gives one, and discards what opens for the
// same keys. t.mu is held.
func (t *table) sealIf(reason func(key) SealReason) {
	for q := range t.queues() {
		if r := reason(q.key); r != "" {
			q.seal(r)
		}
	}
	for k := range t.opening {
		if reason(k) != "" {
			delete(t.opening, k)
		}
	}
}

// sealOthers seals what may not continue beside a new group with key k: groups of
// older schemas, and in ordered tables any other async one, so that they commit in
// the order of their transaction ids. t.mu is held.
func (t *table) sealOthers(k key, ordered bool) {
	t.sealIf(func(other key) SealReason {
		older := other.epoch < k.epoch || other.epoch == k.epoch && other.schemaVersion < k.schemaVersion
		if older || ordered && k.async && other.async && other != k {
			return SealSchema
		}
		return ""
	})
}

func (t *table) sealAll(reason SealReason) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sealIf(func(key) SealReason { return reason })
}

// abandon answers loads that wait for parked groups, at the end of Stop.
func (t *table) abandon() {
	t.mu.Lock()
	parked := t.parked
	t.parked = nil
	t.mu.Unlock()
	for _, p := range parked {
		p.free(t)
		p.resolve(Outcome{}, unknownAsync())
	}
}

// waiting is the number of WALs that wait for replay. t.mu is held.
func (t *table) waiting() int {
	n := 0
	for _, p := range t.parked {
		if p.state != recycled && !p.unused {
			n++
		}
	}
	return n
}
