package directwrite

import (
	"context"
	"slices"
	"sync"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/internal/pace"
	"dorisgo/meta"
)

// For a request with one row, most of the work is its load's: a plan, a mapping, a block, a WAL record, and perhaps a call
// to another backend. So the small parts that arrive while a load of their table is under way form a batch, which runs
// as one load (docs/internals/protocol/groups.md#shared-loads). Joining the bodies would be simpler, but then an open
// quote could swallow another sender's line, and all would get one answer. So a part joins only once its request is
// received, decoded and authorized, and its table has all its columns.
//
// Invariant: a part runs alone after its batch only if the batch has certainly stored nothing.

const (
	// maxSharedPart and maxBatchBytes bound the converted rows of a part that may share, and of a batch.
	maxSharedPart = 16 << 10
	maxBatchBytes = 128 << 10
	// maxTurn is how long a load holds up the next batch. Sharing saves little at fewer loads than this allows.
	maxTurn = 10 * time.Millisecond
	// enoughParts is the size at which a batch no longer waits for senders that write in a loop.
	enoughParts = 32
)

// queueKey is what the parts of a batch have in common. A table gets a new *meta.Table when it changes.
type queueKey struct {
	table              *meta.Table
	db, user, protocol string
	mode               meta.CommitMode
}

// queue lets the batches of one key take turns. It exists only while one has the turn, so a lone sender never waits.
type queue struct {
	key      queueKey
	gatherer pace.Gatherer
	// open is the batch that parts can join, or nil.
	open *batch
}

// batch is run by the goroutine of its first part.
type batch struct {
	queue   *queue
	members []ingest.Member
	// parts has the Source of each member, and requests its context.
	parts    []*partSource
	requests []context.Context
	bytes    int
	// turn is closed when the batch may begin, and done when handled and err have the results of ingest.RunShared.
	turn, done chan struct{}
	handled    bool
	err        error
}

// sharer has the queues. It is safe for concurrent use.
type sharer struct {
	mu     sync.Mutex
	queues map[queueKey]*queue
}

// mayShare reports whether the part's first load is a small one that treats each row by itself. A part that is
// known to have a bad row stays out too, since its batch would fail.
func (p *tablePart) mayShare(mode meta.CommitMode) bool {
	if mode == meta.OffMode || p.head.Token != 0 || p.begun || p.refusal != "" || p.convertedBytes() > maxSharedPart || p.readsTable() || p.needsNewKeys() {
		return false
	}
	isBad := func(i int32) bool {
		row := &p.records.Rows[i]
		return row.Reason != "" || slices.ContainsFunc(p.records.Values(row), p.conflicts)
	}
	// All rows of a load get the same CURRENT_TIMESTAMP, so in a key it would not keep two requests apart.
	isStamped := func(at int) bool {
		d := p.stored.Columns[at].Default
		return d != nil && d.Kind == meta.DefaultCurrentTimestamp
	}
	return !slices.ContainsFunc(p.rows, isBad) && !slices.ContainsFunc(p.key.Columns, isStamped) && p.newGuard() == nil
}

// run stores a part that may share, with others or alone.
func (s *sharer) run(ctx context.Context, d *partSource, mode meta.CommitMode) error {
	b, first := s.join(ctx, d, queueKey{d.stored, d.head.Db, d.head.User, d.head.Protocol, mode})
	if b == nil {
		return d.runAlone(ctx)
	}
	if first {
		s.lead(ctx, b, d)
	}
	<-b.done // even after ctx has ended, since the batch reads the request's memory
	if b.handled {
		return b.err
	}
	return d.runAlone(ctx)
}

// join adds a part to the open batch of a key. It returns nil if that batch is full.
func (s *sharer) join(ctx context.Context, d *partSource, key queueKey) (b *batch, first bool) {
	size := d.convertedBytes()
	s.mu.Lock()
	defer s.mu.Unlock()
	q, busy := s.queues[key]
	if !busy {
		q = &queue{key: key, gatherer: pace.Gatherer{Enough: enoughParts}}
		s.queues[key] = q
	}
	first = q.open == nil
	if first {
		q.open = &batch{queue: q, turn: make(chan struct{}), done: make(chan struct{})}
	} else if q.open.bytes+size > min(maxBatchBytes, int(key.table.Props.GroupCommitDataBytes)/2) {
		return nil, false
	}
	b = q.open
	if !busy {
		close(b.turn)
	}
	b.members = append(b.members, ingest.Member{Load: &d.load, Source: d})
	b.parts = append(b.parts, d)
	b.requests = append(b.requests, ctx)
	b.bytes += size
	q.gatherer.Arrive()
	return b, first
}

// lead waits for the turn of a batch whose first part is d, and runs the batch.
func (s *sharer) lead(ctx context.Context, b *batch, d *partSource) {
	defer close(b.done)
	<-b.turn
	b.queue.gatherer.Await()
	s.mu.Lock()
	b.queue.open = nil
	s.mu.Unlock()
	overdue := time.AfterFunc(maxTurn, func() { s.passTurn(b) })
	defer func() {
		if hasTurn := overdue.Stop(); hasTurn {
			s.passTurn(b)
		}
	}()
	if len(b.members) == 1 {
		b.handled, b.err = true, d.runAlone(ctx)
		return
	}
	ctx, cancel := untilAllEnd(ctx, b.requests)
	defer cancel()
	defer d.borrowMapping()()
	b.handled, b.err = ingest.RunShared(ctx, b.queue.key.table, b.members)
	if !b.handled {
		// If each part did this for itself, a late one could forget a key that an earlier one has stored by then.
		for _, part := range slices.Backward(b.parts) {
			part.rewind()
		}
	}
}

// passTurn lets the batch after b begin, or forgets the queue if there is none.
func (s *sharer) passTurn(b *batch) {
	q := b.queue
	q.gatherer.Done(len(b.members))
	s.mu.Lock()
	defer s.mu.Unlock()
	if q.open != nil {
		close(q.open.turn)
	} else {
		delete(s.queues, q.key)
	}
}

// untilAllEnd returns a context that lasts as long as any of all does, so that a sender who hangs up cancels no other.
// first is one of them.
func untilAllEnd(first context.Context, all []context.Context) (context.Context, context.CancelFunc) {
	var latest time.Time
	for _, ctx := range all {
		deadline, bounded := ctx.Deadline()
		if !bounded {
			deadline = time.Now().Add(time.Minute)
		}
		if deadline.After(latest) {
			latest = deadline
		}
	}
	shared, cancel := context.WithDeadline(context.WithoutCancel(first), latest)
	stop := context.AfterFunc(first, func() {
		for _, ctx := range all {
			select {
			case <-ctx.Done():
			case <-shared.Done():
			}
		}
		cancel()
	})
	return shared, func() {
		stop()
		cancel()
	}
}

// rewind undoes what a batch that has stored nothing did to the part, all of whose rows were good.
func (d *partSource) rewind() {
	for _, i := range d.rows {
		row := &d.records.Rows[i]
		row.Outcome, row.Reason = 0, ""
	}
	if d.collisions != nil {
		d.collisions.Undo()
	}
	d.done, d.begun = 0, false
	d.collisions, d.load.StoreRows = nil, nil
}
