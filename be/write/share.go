package write

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/groupcommit"
	"dorisgo/internal/pace"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// The small loads that wait for a table at the same time become the members of one draft, and so share
// a commit and a version (docs/internals/protocol/commit.md#members).

const (
	// maxDraftBytes bounds the rows of the members of a draft.
	maxDraftBytes = 4 * txn.MaxMemberBytes
	// idleLineLife is how often the lines without members are removed.
	idleLineLife = time.Minute
)

// sharer gathers members and commits their drafts. It is safe for concurrent use.
type sharer struct {
	sink *sink.Sink
	// ctx ends when the backend stops.
	ctx     context.Context //nolint:containedctx // a draft outlives the loads that leave it
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu    sync.Mutex
	lines map[lineKey]*line
}

// lineKey is what the members of a draft were planned on.
type lineKey struct {
	tableID int64
	epoch   uint64
	schema  int32
}

// line has one draft under way at a time, so the size of the next draft follows the load. A lone client never waits.
type line struct {
	gatherer pace.Gatherer
	// sharer.mu guards waiting, and busy, which says that a goroutine serves the line.
	waiting []*member
	busy    bool
}

// member is a load on its way through a line.
type member struct {
	txn.Member
	table *meta.Table
	rows  *block.Block
	// madeFSM is a time of the FSM's clock before the load's request existed.
	madeFSM int64
	// wait is how long the load would wait for VISIBLE.
	wait time.Duration
	// claimed is set by a draft that takes the member, or by a load that leaves before.
	claimed atomic.Bool

	// done is closed when result is known.
	done   chan struct{}
	result shared
}

// shared is what has become of a member. Unless tx is committed, the load must begin a transaction.
type shared struct {
	tx     sink.Txn
	out    sink.Outcome
	failed groupcommit.FailedDraft
}

func newSharer(s *sink.Sink) *sharer {
	ctx, cancel := context.WithCancel(context.Background())
	return &sharer{sink: s, ctx: ctx, cancel: cancel, lines: map[lineKey]*line{}}
}

// run removes idle lines until ctx ends, and then ends all drafts.
func (s *sharer) run(ctx context.Context) {
	for range retry.Every(ctx, idleLineLife) {
		s.mu.Lock()
		for key, l := range s.lines {
			if !l.busy {
				delete(s.lines, key)
			}
		}
		s.mu.Unlock()
	}
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.running.Wait()
}

// commit puts a load in line, and waits for the outcome of its draft or the end of ctx. In the second
// case, the draft may still read the rows.
func (s *sharer) commit(ctx context.Context, m *member) shared {
	m.done = make(chan struct{})
	if joined := s.join(m); !joined {
		return shared{}
	}
	select {
	case <-m.done:
		return m.result
	case <-ctx.Done():
		inDraft := m.claimed.Swap(true)
		return shared{failed: groupcommit.FailedDraft{Unanswered: inDraft, MadeFSM: m.madeFSM}}
	}
}

func (s *sharer) join(m *member) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return false
	}
	key := lineKey{m.table.ID, m.table.Epoch, m.table.SchemaVersion}
	l := s.lines[key]
	if l == nil {
		l = &line{gatherer: pace.Gatherer{Enough: txn.MaxMembers}}
		s.lines[key] = l
	}
	l.waiting = append(l.waiting, m)
	l.gatherer.Arrive()
	if !l.busy {
		l.busy = true
		s.running.Go(func() { s.serve(l) })
	}
	return true
}

// serve commits the drafts of a line until no member waits.
func (s *sharer) serve(l *line) {
	for more := true; more; {
		l.gatherer.Await()
		members, passed := s.take(l)
		s.commitDraft(members)
		l.gatherer.Done(passed)
		for _, m := range members {
			close(m.done)
		}
		s.mu.Lock()
		more = len(l.waiting) > 0
		l.busy = more
		s.mu.Unlock()
	}
}

// take removes the members of the next draft from a line. passed also counts the loads that have left.
func (s *sharer) take(l *line) (members []*member, passed int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	members = make([]*member, 0, min(len(l.waiting), txn.MaxMembers))
	for size := 0; passed < len(l.waiting) && len(members) < txn.MaxMembers && size < maxDraftBytes; passed++ {
		m := l.waiting[passed]
		if left := m.claimed.Swap(true); !left {
			members, size = append(members, m), size+m.rows.Bytes()
		}
	}
	clear(l.waiting[:passed])
	l.waiting = l.waiting[passed:]
	return members, passed
}

// commitDraft gives each member its result. The rows keep the order of the members, so of two rows with one key,
// the row of the later transaction wins.
func (s *sharer) commitDraft(members []*member) {
	if len(members) == 0 {
		return
	}
	first := members[0]
	d, rows, wait := txn.Draft{MadeFSM: first.madeFSM}, first.rows, first.wait
	if len(members) > 1 {
		rows = block.New(first.table.Types())
	}
	for _, m := range members {
		d.Members, d.MadeFSM, wait = d.Members.Append(m.Member), min(d.MadeFSM, m.madeFSM), min(wait, m.wait)
		if len(members) > 1 {
			rows.AppendBlock(m.rows)
		}
	}
	tx, out, err := s.sink.CommitDraft(s.ctx, d, first.table, rows, wait)
	for _, m := range members {
		if err != nil {
			m.result.failed = groupcommit.DraftFailure(err, m.madeFSM)
			continue
		}
		m.result.tx, m.result.out = tx, out
		tx.ID++
	}
}
