package groupcommit

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/groupcommit/wal"
	"dorisgo/groupcommit/witness"
	"dorisgo/meta"
)

// writeTimeout bounds one Write of the Sink, and callTimeout its other calls but Commit.
const writeTimeout, callTimeout = 600 * time.Second, 10 * time.Second

// Options configure a Manager. The zero value of a field means its default.
type Options struct {
	WAL    *wal.Manager // required
	Sink   Sink         // required
	Logger *slog.Logger
	// Committed (may be nil) is told of each group that is COMMITTED or VISIBLE, and
	// how long after its seal. It must return soon.
	Committed func(sealed SealReason, took time.Duration)
	// Count (may be nil) is told the table of each such group, and when its first load came, if that is known.
	Count func(tableID int64, first time.Time)

	// What goes into every WAL's header.
	ClusterID   string
	MetaEpoch   uint64
	BackendUUID string
	BackendID   int64

	// Cluster is nil if no WAL ever has a second copy. BootEpoch is this incarnation's.
	Cluster   Cluster
	BootEpoch uint64
	// Slow reports whether a backend has slow links or a slow disk. It may be nil.
	Slow func(backendID int64) bool

	// MemLimit is group_commit_queue_mem_limit, in bytes; 64 MiB.
	MemLimit int64
	// MaxWALsPerTable is group_commit_max_wal_num_per_table; 10, negative is
	// no limit.
	MaxWALsPerTable int
	// ReplayRetryNum, ReplayRetryInterval and ReplayRetryMax are
	// group_commit_replay_wal_retry_num, …_interval_seconds and
	// …_interval_max_seconds: 10, 5 s, 60 s.
	ReplayRetryNum      int
	ReplayRetryInterval time.Duration
	ReplayRetryMax      time.Duration
	// ReplayThreads is group_commit_relay_wal_threads: 10 tables at once.
	ReplayThreads int
	// CommitTimeout is txn_commit_rpc_timeout_ms, which bounds one Commit of the Sink: 180 s.
	CommitTimeout time.Duration
	// Present is a table as it is now: its interval may have changed since a load was
	// planned. Whoever lowers that calls Seal afterwards. nil means the load's.
	Present func(*meta.Table) *meta.Table
	// Pace (may be nil) is the least time between two groups of a table that are not full.
	Pace func(tableID int64) time.Duration
	// ActiveTables (may be nil) is how many tables of the cluster share its budget of commits.
	ActiveTables func() int
	// Spread (may be nil) is over how many backends a hot table is spread, and 0 for any other.
	Spread func(tableID int64) int
	// Drafts is nil if every group begins before it takes loads.
	Drafts Drafts
	// Rand draws request ids of begins, concurrently, and never fails; nil means
	// crypto/rand.
	Rand io.Reader
}

func (o *Options) setDefaults() {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Rand == nil {
		o.Rand = rand.Reader
	}
	if o.Committed == nil {
		o.Committed = func(SealReason, time.Duration) {}
	}
	if o.Present == nil {
		o.Present = func(t *meta.Table) *meta.Table { return t }
	}
	if o.Pace == nil {
		o.Pace = func(int64) time.Duration { return 0 }
	}
	if o.ActiveTables == nil {
		o.ActiveTables = func() int { return 0 }
	}
	if o.Spread == nil {
		o.Spread = func(int64) int { return 0 }
	}
	o.MemLimit = cmp.Or(o.MemLimit, 64<<20)
	o.MaxWALsPerTable = cmp.Or(o.MaxWALsPerTable, 10)
	o.ReplayRetryNum = cmp.Or(o.ReplayRetryNum, 10)
	o.ReplayRetryInterval = cmp.Or(o.ReplayRetryInterval, 5*time.Second)
	o.ReplayRetryMax = cmp.Or(o.ReplayRetryMax, time.Minute)
	o.ReplayThreads = cmp.Or(o.ReplayThreads, 10)
	o.CommitTimeout = cmp.Or(o.CommitTimeout, 180*time.Second)
}

// Manager is group commit on one backend. All methods may be called
// concurrently.
type Manager struct {
	opts      Options
	sink      Sink
	wals      *wal.Manager
	log       *slog.Logger
	counters  Counters
	mem       budget
	blockPool blockPool
	// replayMem bounds the rows that replays hold.
	replayMem budget
	maxWALs   atomic.Int64
	// busyTables is shared by the throttles.
	busyTables atomic.Int64
	// Readers and automatic intervals each have a rate limit, so that neither holds up the other.
	readerSeals, autoSeals rateLimiter
	commitTime             commitTime

	// ctx ends when Stop's time is up: then everything ends.
	ctx    context.Context
	cancel context.CancelFunc
	// running ends when Stop begins: no new loads, no new attempts.
	running context.Context
	stop    context.CancelFunc
	wg      sync.WaitGroup
	// starting is held while goroutines are started from outside: Stop waits for
	// all of them, or none is started.
	starting sync.Mutex
	// scanned is closed when every table with WALs has its admit channel.
	scanned     chan struct{}
	replaySlots chan struct{}
	releases    releaser
	tables      sync.Map // by id, *table
	witnesses   witnesses
	copies      *witness.Server
}

// New returns a manager that takes loads once Recover has scanned the WAL
// directories. Stop ends it.
func New(opts Options) (*Manager, error) {
	if opts.WAL == nil || opts.Sink == nil {
		return nil, errors.New("groupcommit: WAL and Sink are required")
	}
	opts.setDefaults()
	m := &Manager{
		opts: opts, sink: opts.Sink, wals: opts.WAL, log: opts.Logger,
		scanned:     make(chan struct{}),
		replaySlots: make(chan struct{}, opts.ReplayThreads),
		witnesses:   witnesses{failed: map[witness.Holder]time.Time{}, links: map[witness.Holder]*link{}},
	}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.running, m.stop = context.WithCancel(m.ctx)
	m.copies = witness.NewServer(m.ctx, m.wals, opts.BootEpoch, m.copyClosed)
	m.SetLimits(opts.MemLimit, opts.MaxWALsPerTable)
	m.mem.full, m.replayMem.full = m.sealLargest, func() {}
	return m, nil
}

// SetLimits changes group_commit_queue_mem_limit and
// group_commit_max_wal_num_per_table at run time.
func (m *Manager) SetLimits(memLimit int64, maxWALsPerTable int) {
	m.mem.limit.Store(memLimit)
	m.replayMem.limit.Store(memLimit)
	m.blockPool.limit.Store(memLimit + memLimit/2) // two groups of half the budget, with their room to grow
	m.maxWALs.Store(int64(maxWALsPerTable))
}

func (m *Manager) stopping() bool { return m.running.Err() != nil }

// table returns the table's queues, made at its first load or WAL.
func (m *Manager) table(dbID, id int64, name string) *table {
	t, ok := m.tables.Load(id)
	if !ok {
		t, _ = m.tables.LoadOrStore(id, newTable(m, dbID, id, name))
	}
	return t.(*table)
}

// tableOf is the table of a file, whose name may not be known.
func (m *Manager) tableOf(f wal.FileInfo) *table {
	return m.table(f.DBID, f.TableID, fmt.Sprintf("table %d", f.TableID))
}

// Forget drops what is kept of a table that is gone for good, unless a group of
// it still lives.
func (m *Manager) Forget(tableID int64) {
	if t, ok := m.tables.Load(tableID); ok && t.(*table).groups() == 0 && len(t.(*table).copyLines()) == 0 {
		m.tables.Delete(tableID)
	}
}

func (m *Manager) eachTable(visit func(t *table)) {
	m.tables.Range(func(_, t any) bool {
		visit(t.(*table))
		return true
	})
}

// Seal seals the table's open groups at once: for a truncation or a schema
// change that waits for them, or rows that should not wait for a longer interval.
func (m *Manager) Seal(tableID int64) {
	if t, ok := m.tables.Load(tableID); ok {
		t.(*table).sealAll(SealAsked)
	}
}

// sealLargest seals the largest open queue because a load waits for memory, which would otherwise take
// a whole interval. What is released later calls it again if it was not enough.
func (m *Manager) sealLargest() {
	var largest *queue
	var most int64
	m.eachTable(func(t *table) {
		t.mu.Lock()
		defer t.mu.Unlock()
		for _, q := range t.open {
			if q.bytes > most && !q.behindLarger() {
				most, largest = q.bytes, q
			}
		}
	})
	if largest != nil {
		largest.t.mu.Lock()
		largest.seal(SealMemory)
		largest.t.mu.Unlock()
	}
}

// Stop takes no more loads, seals all groups and commits them. When ctx ends
// first the rest is left: async rows in their WALs, sync waiters with an error.
// Nothing runs when Stop returns. The error says that something was left.
func (m *Manager) Stop(ctx context.Context) error {
	m.starting.Lock()
	m.stop()
	m.starting.Unlock()
	if ctx.Err() != nil {
		m.cancel() // or a quick commit would slip through
	}
	m.eachTable(func(t *table) { t.sealAll(SealStop) })
	done := make(chan struct{})
	go func() {
		m.copies.Stop()
		m.wg.Wait()
		close(done)
	}()
	var err error
	select {
	case <-done:
	case <-ctx.Done():
		err = ctx.Err()
		m.cancel()
		<-done
	}
	m.closeLinks(errStopping, func(witness.Holder) bool { return true })
	m.eachTable((*table).abandon)
	m.blockPool.empty()
	m.flushReleases(ctx)
	m.cancel()
	return err
}
