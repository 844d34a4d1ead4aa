package txnmgr

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/pace"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// Node is the replicated state, as raftfsm.Node is.
type Node interface {
	Propose(ctx context.Context, c meta.Command) (meta.Result, error)
	View(f func(*meta.State))
}

// Orders sends an FE's orders to a BE.
type Orders interface {
	Publish(ctx context.Context, be *meta.Backend, r *bepb.PublishRequest) (*bepb.PublishReply, error)
}

// Config is what a Manager works with.
type Config struct {
	Node   Node
	Orders Orders
	// ProposeAndBegin is that of raftfsm.Node. If it is nil, each lease begins with an entry of its own.
	ProposeAndBegin func(ctx context.Context, c meta.Command, next *meta.BeginTxn) (meta.Result, error)
	// Seal asks a BE to commit groups early. If it is nil or fails, they take their time.
	Seal   func(ctx context.Context, be *meta.Backend, r *bepb.SealRequest) error
	Logger *slog.Logger
	// Zone is this frontend's. The answer to a small commit does not wait for the backends of other zones.
	Zone string
	// Tick is the time between ticks of the FSM clock, 1 s by default.
	Tick time.Duration
	// Memory is for the transactions that the log still remembers. Commits are paced to fit; 0 is no limit.
	Memory int64
	// Observe hears how long the steps of commits take: log (the commit in the
	// log), publish (an order to a BE), report (its answers in the log), visible
	// (from the log to VISIBLE). It may be nil.
	Observe func(step string, took time.Duration)
}

// Manager drives transactions on the leader. It is safe for concurrent use.
type Manager struct {
	cfg Config
	// kept are the transactions that have ended lately.
	kept *pace.Budget

	mu sync.Mutex
	// publishers are those of the present term, by backend; nil without one.
	publishers map[int64]*publisher
	// rescan asks the present term to look for new BEs.
	rescan chan struct{}
	clock  clock
	// moved is closed to wake the callers that wait for a lease or for groups. It is nil without waiters.
	moved chan struct{}
	// watchers wait for transactions to become visible.
	watchers watchers
	// line is in the order of arrival.
	line []*waiter
	// ended is closed and replaced when a term ends.
	ended chan struct{}
	// newest is by backend.
	newest map[int64]*newestReports
	// unanswered are transactions and drafts that may commit with nobody waiting, with the MadeFSM of a draft.
	// newUnanswered signals one more.
	unanswered    map[int64]int64
	newUnanswered chan struct{}
}

// A transaction that has ended takes about keptTxnItems times keptItemBytes of memory, each member of a shared commit
// keptMemberItems more, and a label that a client has chosen its length. TestCommitsFitIntoMemory checks that.
const keptItemBytes, keptTxnItems, keptMemberItems = 17, 8, 3

// New returns a Manager without duties.
func New(cfg Config) *Manager {
	cfg.Tick = cmp.Or(max(cfg.Tick, 0), time.Second)
	return &Manager{
		cfg: cfg, ended: make(chan struct{}), rescan: make(chan struct{}, 1), clock: clock{ticking: make(chan struct{}, 1)},
		newest: map[int64]*newestReports{}, kept: pace.New(cfg.Memory/keptItemBytes, time.Duration(txn.DefaultLimits().LabelGraceMs)*time.Millisecond),
		unanswered: map[int64]int64{}, newUnanswered: make(chan struct{}, 1),
	}
}

// Outcome is what a commit came to.
type Outcome struct {
	State txn.State
	// Index is a log index at which the state shows it.
	Index uint64
	Txn   *txn.Txn
}

// Commit proposes a commit, publishes it and waits up to wait for VISIBLE. It
// may be repeated: the answer is the transaction's state then. An error is a
// decision of the FSM, NotLeader, or Unknown. A commit of two phases ends
// PRECOMMITTED: nothing is published.
func (m *Manager) Commit(ctx context.Context, c *meta.CommitTxn, wait time.Duration) (Outcome, error) {
	if wait := m.kept.Take(m.keptBy(c)); wait > 0 {
		retry.Sleep(ctx, wait) // if ctx has ended, the proposal finds out
	}
	m.cfg.Node.View(func(s *meta.State) {
		c.LogsFull = m.cfg.Memory > 0 && s.PublishLogBytes() > m.cfg.Memory/4*3 && s.FeatureLevel() >= meta.FullLogsLevel
	})
	if c.Draft != nil {
		m.clock.wanted.Store(true)
	}
	if c.TwoPhase || len(c.Claim.Tokens) > 0 {
		// The time until it or its tokens expire counts from now and not from the last tick.
		if err := m.advance(ctx, 0); err != nil {
			return Outcome{}, err
		}
	}
	return m.decide(ctx, c, c.Small, wait)
}

// keptBy returns the table of a commit, and how many items of memory the commit leaves.
func (m *Manager) keptBy(c *meta.CommitTxn) (tableID int64, items int) {
	m.cfg.Node.View(func(s *meta.State) {
		if d := c.Draft; d != nil {
			tableID, items = d.TableID, keptMemberItems*d.Members.Len()
		} else if t := s.Txn(c.TxnID); t != nil {
			tableID, items = t.TableID, t.ChosenLabelBytes()/keptItemBytes
		}
	})
	return tableID, keptTxnItems + items
}

// Finish is the second phase of a PRECOMMITTED transaction: a commit continues as
// Commit does, an abort is done when it is decided.
func (m *Manager) Finish(ctx context.Context, c *meta.FinishTwoPhase, wait time.Duration) (Outcome, error) {
	return m.decide(ctx, c, false, wait)
}

// decide proposes a command that may commit a transaction. The log does not wait for the publish of
// a small one, but its answer does (docs/internals/protocol/commit.md#small-commits).
func (m *Manager) decide(ctx context.Context, c meta.Command, small bool, wait time.Duration) (Outcome, error) {
	ended := m.termEnd()
	start := time.Now()
	res, err := m.proposeOnceReconciled(ctx, c, ended, wait)
	if doriserr.Is(err, doriserr.Unknown) {
		m.noteUnanswered(c)
	}
	if err != nil {
		return Outcome{}, err
	}
	m.observe("log", start)
	if res.Txn == nil {
		return Outcome{}, doriserr.New(doriserr.Internal, "BUG: %s was answered without a transaction", meta.CommandName(c))
	}
	out := Outcome{State: res.Txn.State, Index: res.Index, Txn: res.Txn}
	if out.State == txn.Visible && (small || len(res.Txn.Awaits) > 0) {
		out.State = txn.Committed // until it is published, and the rows of its repeats are visible too
	}
	if out.State != txn.Committed {
		m.notify()
		return out, nil
	}
	m.publish(res.Txn)
	m.move()
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	defer m.observe("visible", time.Now())
	return m.waitVisible(ctx, out, small, ended)
}

func (m *Manager) observe(step string, start time.Time) {
	if m.cfg.Observe != nil {
		m.cfg.Observe(step, time.Since(start))
	}
}

// waitVisible returns when the transaction is VISIBLE or ctx ends: late
// visibility is not an error. When the term ends, which ended says, somebody else
// publishes: the caller is sent there to ask again.
func (m *Manager) waitVisible(ctx context.Context, out Outcome, small bool, ended <-chan struct{}) (Outcome, error) {
	woken, stop := m.watchers.watch(out.Txn.WrittenAs())
	defer stop()
	for {
		gone := false
		var published progress
		if small {
			published = m.published(out.Txn)
		}
		m.cfg.Node.View(func(s *meta.State) {
			t := s.Txn(out.Txn.WrittenAs())
			gone = t == nil
			if t != nil && s.Unshown(t) == nil && (!small || s.Readable(t, published.in(s, m.cfg.Zone))) {
				out.State, out.Txn = t.State, t
				out.Index = s.Index()
			}
		})
		if gone || out.State == txn.Visible {
			return out, nil
		}
		select {
		case <-ctx.Done():
			return out, nil
		case <-ended:
			return Outcome{}, doriserr.New(doriserr.Unknown, "this frontend is no longer the leader, ask the new one whether transaction %d is visible", out.Txn.ID)
		case <-woken:
		}
	}
}

func (m *Manager) termEnd() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.ended
}

func (m *Manager) nextChange() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.moved == nil {
		m.moved = make(chan struct{})
	}
	return m.moved
}

// notify wakes everybody who waits for VISIBLE or for other transactions.
func (m *Manager) notify() {
	m.move()
	m.watchers.wakeAll()
}

// move wakes those who wait for a lease or for groups.
func (m *Manager) move() {
	m.mu.Lock()
	if m.moved != nil {
		close(m.moved)
		m.moved = nil
	}
	m.mu.Unlock()
}

// publish hands a committed transaction's partitions to the publishers of their backends.
func (m *Manager) publish(t *txn.Txn) {
	holders := func(s *meta.State, pc *txn.PartitionCommit) []int64 { return s.PartitionBackends(pc.PartitionID) }
	for _, p := range m.publishersOf(t, holders) {
		p.dirty(t.Partitions)
	}
}

// publishersOf returns the publishers of the backends that a function names for t's partitions, each once.
func (m *Manager) publishersOf(t *txn.Txn, backends func(*meta.State, *txn.PartitionCommit) []int64) []*publisher {
	var ids []int64
	m.cfg.Node.View(func(s *meta.State) {
		for i := range t.Partitions {
			ids = append(ids, backends(s, &t.Partitions[i])...)
		}
	})
	slices.Sort(ids)
	ids = slices.Compact(ids)
	publishers := make([]*publisher, 0, len(ids))
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, id := range ids {
		if p := m.publishers[id]; p != nil {
			publishers = append(publishers, p)
		}
	}
	return publishers
}

// Lead runs the leader's duties until ctx, which lives as long as the term,
// ends.
func (m *Manager) Lead(ctx context.Context, term uint64) {
	var wg sync.WaitGroup
	m.mu.Lock()
	m.publishers = map[int64]*publisher{}
	m.mu.Unlock()
	defer func() {
		m.mu.Lock()
		m.publishers = nil
		close(m.ended)
		m.ended = make(chan struct{})
		m.mu.Unlock()
		wg.Wait()
	}()
	m.clock.setTerm(term)
	defer m.clock.setTerm(0)
	wg.Go(func() { m.tick(ctx) })
	wg.Go(func() { m.watchUnanswered(ctx) })
	ticks := time.Tick(m.cfg.Tick)
	var catalog catalogSeen
	reports := newReports(m)
	for {
		m.startPublishers(ctx, term, reports, &wg)
		m.rescanAfterDDL(&catalog)
		select {
		case <-ctx.Done():
			return
		case <-ticks:
			m.notify() // a drop makes transactions VISIBLE without a publish
		case <-m.rescan:
		}
	}
}

// Registered tells the manager that a BE has a new incarnation: what it did not
// report durable is sent again.
func (m *Manager) Registered(backendID int64) {
	m.mu.Lock()
	p := m.publishers[backendID]
	m.mu.Unlock()
	if p != nil {
		p.restart()
		return
	}
	signal(m.rescan)
}

// catalogSeen is the catalog that the publishers have been told of.
type catalogSeen struct {
	index, epoch uint64
	reconciling  bool
	tables       meta.Tracker
}

// rescanAfterDDL has the publishers look at the partitions that have changed: a
// BE that had no replica of one may have one now, and has to publish what was
// committed before.
func (m *Manager) rescanAfterDDL(seen *catalogSeen) {
	var tables []*meta.Table
	changed, all := false, false
	m.cfg.Node.View(func(s *meta.State) {
		changed = s.CatalogIndex() != seen.index
		if !changed {
			return
		}
		all = seen.reconciling || seen.epoch != s.MetaEpoch() // reconciling changes a partition's versions, but not the partition
		seen.index, seen.epoch = s.CatalogIndex(), s.MetaEpoch()
		tables, seen.reconciling = s.KeptTables(), len(s.Reconciling()) > 0
	})
	if !changed {
		return
	}
	var parts []*meta.Partition
	seen.tables.Update(tables, func(old, now *meta.Table) {
		_, added := meta.ChangedPartitions(old, now)
		parts = append(parts, added...)
	})
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range m.publishers {
		if all {
			p.rescan()
		} else {
			p.changed(parts)
		}
	}
}

// startPublishers starts a publisher for each BE that has none.
func (m *Manager) startPublishers(ctx context.Context, term uint64, r *reports, wg *sync.WaitGroup) {
	backends := meta.Read(m.cfg.Node, (*meta.State).Backends)
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, b := range backends {
		if m.publishers[b.ID] == nil {
			p := newPublisher(ctx, m, b.ID, term, r, wg)
			m.publishers[b.ID] = p
			wg.Go(p.run)
		}
	}
}
