package change

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// Store is the cluster.
type Store interface {
	Reader
	// UnderLease calls compute while the tables in lease.Read are locked and show all that was
	// acknowledged before, and commits what it writes. It may call compute again after a
	// failure. After any error but doriserr.Unknown nothing is stored.
	UnderLease(ctx context.Context, lease Lease, compute func(ctx context.Context, write func(*meta.Table, *block.Block)) error) (*bepb.LoadReply, error)
}

// Lease describes a transaction of the Store.
type Lease struct {
	// Read are the tables that are read, Blind those that are only written.
	Read, Blind []*meta.Table
	Label       string
	// Deletes apply to the rows that were stored before.
	Deletes []Delete
	// Adds has the ids of the tables that may get other rows than those which Deletes spare.
	Adds map[int64]bool
	// Earlier bounds the wait for earlier rows, which then fails as doriserr.Blocked, and
	// Visible that for these to become visible.
	Earlier, Visible time.Duration
	Claim            Claim
}

// Claim is the tokens that a commit takes. The commit fails if another transaction has one of them.
type Claim struct {
	// Table is the one that the tokens belong to, or nil if there are none.
	Table  *meta.Table
	Tokens []txn.Token
	// BeginBy is that of meta.State.CheckToken.
	BeginBy int64
}

// Request is steps that take effect together or not at all.
type Request struct {
	Steps  []*Step
	Checks []Check
	Claim  Claim
	// Label, which may be empty, is that of Lease.
	Label string
	// Visible bounds all waits for earlier rows together, and that for its own.
	Visible time.Duration
}

// A batch takes no further request once it has this many keys or bytes.
const (
	batchKeys  = 16 << 10
	batchBytes = 16 << 20
)

// batchWait is how long a batch waits for earlier rows, such as those in the WAL of a backend
// that is silent. Its members then keep waiting alone, where they hold up nobody.
const batchWait = 500 * time.Millisecond

// After a batch, the next one waits for the clients that were just answered, for a small share of the time that the
// batch took. Otherwise they would miss it, a frontend's clients would split into two groups that take turns, and each
// statement would wait for twice as many leases. A wait below minLinger is not worth a timer.
const (
	lingerShare          = 16
	minLinger, maxLinger = 500 * time.Microsecond, 20 * time.Millisecond
)

// Batcher commits the requests that wait for the same tables together. A request waits for
// nothing but the batch before it, and briefly for that batch's clients. It is safe for concurrent use.
type Batcher struct {
	store Store
	wg    sync.WaitGroup
	// ctx is the parent of all batches.
	ctx  context.Context
	stop context.CancelFunc

	mu      sync.Mutex
	waiting []*member
	// running has the batch that is working on each table, by the table's id.
	running map[int64]*batch
}

// NewBatcher returns a Batcher, which must be closed.
func NewBatcher(store Store) *Batcher {
	ctx, stop := context.WithCancel(context.Background())
	return &Batcher{store: store, ctx: ctx, stop: stop, running: map[int64]*batch{}}
}

// Close ends the running batches and waits for them.
func (b *Batcher) Close() {
	b.mu.Lock()
	b.stop()
	b.mu.Unlock()
	b.wg.Wait()
}

// Commit runs a request and returns when its rows are stored. ctx must have a deadline.
// After any error but doriserr.Unknown nothing is stored.
func (b *Batcher) Commit(ctx context.Context, r Request) (Counts, *bepb.LoadReply, error) {
	earlier := max(r.Visible, 2*batchWait)
	if r.Label == "" && len(r.Checks) == 0 && r.Claim.Table == nil {
		start, m := time.Now(), newMember(ctx, r)
		if !b.enter(m) {
			return Counts{}, nil, doriserr.New(doriserr.Stopping, "the frontend is stopping")
		}
		select {
		case <-m.done:
		case <-ctx.Done():
			return Counts{}, nil, b.leave(m)
		}
		if !m.again() {
			return m.result()
		}
		// Only so much of the time in the queue can have been a wait for earlier rows.
		earlier = max(earlier-min(time.Since(start), 2*batchWait), batchWait/2)
	}
	m := newMember(ctx, r)
	own := newBatch(m)
	own.alone, own.earlier = true, earlier
	own.run(ctx, b.store)
	return m.result()
}

func (b *Batcher) enter(m *member) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ctx.Err() != nil {
		return false
	}
	b.waiting = append(b.waiting, m)
	for id := range m.tables {
		if before := b.running[id]; before != nil {
			before.noteArrival()
			return true
		}
	}
	b.schedule()
	return true
}

// leave takes out a member whose context has ended, and says what became of it.
func (b *Batcher) leave(m *member) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if m.batch == nil {
		b.waiting = slices.DeleteFunc(b.waiting, func(o *member) bool { return o == m })
		b.schedule()
	} else if m.batch.left++; m.batch.left == len(m.batch.members) {
		m.batch.cancel()
	}
	if m.state.CompareAndSwap(undecided, withdrawn) {
		return fmt.Errorf("nothing was changed: %w", m.ctx.Err())
	}
	return doriserr.New(doriserr.Unknown, "the outcome is unknown: the statement ended while its rows were being committed (%s); read them to find out", m.ctx.Err())
}

// schedule starts a batch for each member that can have its tables. None overtakes a member
// that waits for one of them, or a request for several tables could wait for ever.
func (b *Batcher) schedule() {
	taken := make(map[int64]bool, len(b.running))
	for id := range b.running {
		taken[id] = true
	}
	for i, m := range b.waiting {
		if m.batch != nil {
			continue
		}
		tables := m.tables
		if !uses(m, taken) {
			next := newBatch(m)
			next.fill(b.waiting[i+1:], taken)
			b.start(next)
			tables = next.tables
		}
		for id := range tables {
			taken[id] = true
		}
	}
	b.waiting = slices.DeleteFunc(b.waiting, func(m *member) bool { return m.batch != nil })
}

func (b *Batcher) start(next *batch) {
	ctx, cancel := context.WithDeadline(b.ctx, next.deadline)
	next.cancel = cancel
	for id := range next.tables {
		b.running[id] = next
	}
	b.wg.Go(func() {
		defer cancel()
		began := time.Now()
		next.run(ctx, b.store)
		b.answer(next, min(time.Since(began)/lingerShare, maxLinger))
		b.mu.Lock()
		defer b.mu.Unlock()
		for id := range next.tables {
			delete(b.running, id)
		}
		b.schedule()
	})
}

// answer releases the members of a batch, and waits up to linger until as many new requests have come for its tables.
func (b *Batcher) answer(done *batch, linger time.Duration) {
	b.mu.Lock()
	shared := len(done.members) > 1 || slices.ContainsFunc(b.waiting, func(m *member) bool { return uses(m, done.tables) })
	waits := shared && done.err == nil && linger >= minLinger
	if waits {
		done.awaited, done.returned = len(done.members), make(chan struct{})
	}
	b.mu.Unlock()
	for _, m := range done.members {
		close(m.done)
	}
	if waits {
		select {
		case <-done.returned:
		case <-time.After(linger):
		}
	}
}

// uses reports whether m needs one of the tables.
func uses[T any](m *member, tables map[int64]T) bool {
	for id := range m.tables {
		if _, ok := tables[id]; ok {
			return true
		}
	}
	return false
}
