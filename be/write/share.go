package write

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/groupcommit"
	"dorisgo/internal/pace"
	"dorisgo/internal/pulse"
	"dorisgo/internal/retry"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/value"
)

// The small loads that wait for a table at the same time become the members of one draft, and so share
// a commit and a version (docs/internals/protocol/commit.md#members).

const (
	// maxDraftBytes bounds the rows of the members of a draft.
	maxDraftBytes = 4 * txn.MaxMemberBytes
	// maxReturnWait bounds the wait for the clients of the last draft, who come back through a frontend.
	maxReturnWait = 5 * time.Millisecond
	// draftPatience is how long a draft may hold up the next one, whose rows may be for other tablets.
	draftPatience = 100 * time.Millisecond
	// idleLineLife is how often the lines without members are removed, and the workers without a line end.
	idleLineLife = 10 * time.Second
	// quietSpareBytes is the largest block that a line keeps for a lone client, since there may be thousands of such lines.
	quietSpareBytes = 8 << 10
)

// sharer gathers members and commits their drafts. It is safe for concurrent use.
type sharer struct {
	send  sendDraft
	pulse *pulse.Tables
	// ctx ends when the backend stops.
	ctx     context.Context //nolint:containedctx // a draft outlives the loads that leave it
	cancel  context.CancelFunc
	running sync.WaitGroup
	// idle gives a waiting worker its next line, or nil to end the worker.
	idle chan *line

	mu    sync.Mutex
	lines map[lineKey]*line
}

// sendDraft writes and commits a draft of rows that were planned on t.
type sendDraft func(ctx context.Context, t *meta.Table, d *draft) (sink.Txn, sink.Outcome, error)

// lineKey is what the members of a draft were planned on.
type lineKey struct {
	tableID int64
	epoch   uint64
	schema  int32
	// partial keeps partial updates apart: their rows have one more column, and their publish is slower.
	partial bool
}

// line sends one draft after the other, so the size of the next draft follows the load. A lone client never waits.
type line struct {
	table    *meta.Table
	gatherer pace.Gatherer

	mu sync.Mutex
	// waiting are the drafts that are not under way yet. The last one takes members.
	waiting []*draft
	// busy says that a goroutine serves the line.
	busy bool
	// spare is an empty block, or nil.
	spare *block.Block
}

// draft has the rows of its members in their order. So of two rows with one key, that of the later transaction wins.
type draft struct {
	txn.Draft
	rows   *block.Block
	opened time.Time
	// wait is the shortest time that a member would wait for VISIBLE.
	wait time.Duration
	// joined counts the members, with those that are left out later.
	joined int
	// updates are the members, if they are partial updates.
	updates []*member

	// done is closed when the rest is known.
	done chan struct{}
	tx   sink.Txn
	out  sink.Outcome
	err  error
}

// member is a load that asks for a place in a draft.
type member struct {
	txn.Member
	table *meta.Table
	// The rows are in rows, or else in encoded.
	rows    *block.Block
	encoded []byte
	// partial is nil unless the load is a partial update. Its rows then end with rowset.GivenColumn when it joins,
	// and toCheck are those whose keys must be in the table.
	partial *load.Partial
	toCheck []int32
	// place is the member's among those of its draft, or leftOut. It is final once the draft is done.
	place int
	// madeFSM is a time of the FSM's clock before the load's request existed.
	madeFSM int64
	// firstAutoID is the first automatic id in the rows, or 0.
	firstAutoID int64
	// wait is how long the load would wait for VISIBLE.
	wait time.Duration
}

func newSharer(send sendDraft, p *pulse.Tables) *sharer {
	ctx, cancel := context.WithCancel(context.Background())
	return &sharer{send: send, pulse: p, ctx: ctx, cancel: cancel, idle: make(chan *line), lines: map[lineKey]*line{}}
}

// run removes idle lines and workers until ctx ends, and then ends all drafts.
func (s *sharer) run(ctx context.Context) {
	for range retry.Every(ctx, idleLineLife) {
		s.mu.Lock()
		maps.DeleteFunc(s.lines, func(_ lineKey, l *line) bool { return l.idle() })
		s.mu.Unlock()
		for more := true; more; {
			more = s.offer(nil)
		}
	}
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.running.Wait()
}

// commit adds a load to a draft, and waits for the outcome or the end of ctx. Unless the transaction is
// Committed, the load must begin one of its own.
func (s *sharer) commit(ctx context.Context, m *member) (sink.Txn, sink.Outcome, groupcommit.FailedDraft) {
	l := s.lineOf(m)
	d, first := l.add(m)
	if first {
		s.start(l)
	}
	if d == nil {
		return sink.Txn{}, sink.Outcome{}, groupcommit.FailedDraft{}
	}
	select {
	case <-d.done:
	case <-ctx.Done():
		return sink.Txn{}, sink.Outcome{}, groupcommit.FailedDraft{Unanswered: true, MadeFSM: m.madeFSM}
	}
	if m.place == leftOut {
		return sink.Txn{}, sink.Outcome{}, groupcommit.FailedDraft{}
	}
	if d.err != nil {
		return sink.Txn{}, sink.Outcome{}, groupcommit.DraftFailure(d.err, m.madeFSM)
	}
	tx := d.tx
	tx.ID += int64(m.place)
	return tx, d.out, groupcommit.FailedDraft{}
}

func (s *sharer) lineOf(m *member) *line {
	t := m.table
	s.mu.Lock()
	defer s.mu.Unlock()
	key := lineKey{t.ID, t.Epoch, t.SchemaVersion, m.partial != nil}
	l := s.lines[key]
	if l == nil {
		l = &line{table: t, gatherer: pace.Gatherer{Enough: txn.MaxMembers, MaxWait: maxReturnWait}}
		s.lines[key] = l
	}
	return l
}

// start has a worker serve a line. A member cannot do that itself, because it could then not leave a disk that hangs.
// Once the backend has stopped, drafts fail at once and need no worker.
func (s *sharer) start(l *line) {
	if taken := s.offer(l); taken {
		return
	}
	s.mu.Lock()
	stopped := s.ctx.Err() != nil
	if !stopped {
		s.running.Go(func() { s.work(l) })
	}
	s.mu.Unlock()
	if stopped {
		s.serve(l)
	}
}

// offer gives l to an idle worker, if there is one.
func (s *sharer) offer(l *line) (taken bool) {
	select {
	case s.idle <- l:
		return true
	default:
		return false
	}
}

// work serves one line after another. A new goroutine for each draft would have to grow its stack several times.
func (s *sharer) work(l *line) {
	for l != nil {
		s.serve(l)
		select {
		case l = <-s.idle:
		case <-s.ctx.Done():
			return
		}
	}
}

// serve commits the drafts of a line until none waits. If a draft is slow, another goroutine takes over the line.
func (s *sharer) serve(l *line) {
	for more := true; more; {
		l.gatherer.Await()
		d := l.next()
		slow := time.AfterFunc(draftPatience, func() {
			if waiting := l.pass(d); waiting {
				s.start(l)
			}
		})
		d.tx, d.out, d.err = s.send(s.ctx, l.table, d)
		if d.err == nil {
			s.pulse.AddCommit(l.table.ID, d.opened)
		}
		l.recycle(d)
		more = slow.Stop() && l.pass(d)
		close(d.done)
	}
}

// add copies the rows of a member into the line's last draft. The draft is nil if the rows cannot be read.
// If first is true, the caller must have the line served.
func (l *line) add(m *member) (_ *draft, first bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	d, isNew := l.open(m)
	if ok := m.appendTo(d.rows); !ok {
		return nil, false
	}
	if isNew {
		l.waiting = append(l.waiting, d)
	}
	d.Members, d.MadeFSM, d.wait = d.Members.Append(m.Member), min(d.MadeFSM, m.madeFSM), min(d.wait, m.wait)
	d.AddAutoID(m.firstAutoID)
	if m.partial != nil {
		d.updates = append(d.updates, m)
	}
	m.place = d.joined
	d.joined++
	l.gatherer.Arrive()
	first, l.busy = !l.busy, true
	return d, first
}

// open returns the draft that has room for m, or a new one that is not in line yet. l.mu is held.
func (l *line) open(m *member) (_ *draft, isNew bool) {
	if n := len(l.waiting); n > 0 {
		if d := l.waiting[n-1]; d.joined < txn.MaxMembers && d.rows.Bytes() < maxDraftBytes {
			return d, false
		}
	}
	d := &draft{Draft: txn.Draft{MadeFSM: m.madeFSM}, rows: l.spare, opened: time.Now(), wait: m.wait, done: make(chan struct{})}
	if l.spare = nil; d.rows == nil {
		d.rows = block.New(m.types())
	}
	return d, true
}

func (m *member) types() []value.Type {
	if m.rows != nil {
		return m.rows.Types()
	}
	return m.table.Types()
}

// appendTo adds all rows of the member to a block, or none.
func (m *member) appendTo(b *block.Block) bool {
	if m.rows != nil {
		b.AppendBlock(m.rows)
		return true
	}
	before := b.Rows()
	rest, err := block.DecodeAppend(b, m.encoded)
	ok := err == nil && len(rest) == 0 && b.Rows()-before == int(m.LoadedRows)
	if !ok {
		b.Truncate(before)
	}
	return ok
}

func (l *line) next() *draft {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := l.waiting[0]
	l.waiting = slices.Delete(l.waiting, 0, 1)
	return d
}

// pass ends the turn of a draft. If another draft waits, the caller must have the line served.
func (l *line) pass(d *draft) (waiting bool) {
	l.gatherer.Done(d.joined)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.busy = len(l.waiting) > 0
	return l.busy
}

// recycle keeps the block of a draft for a later one.
func (l *line) recycle(d *draft) {
	if d.joined > 1 || d.rows.MemSize() <= quietSpareBytes {
		d.rows.Reset()
		l.mu.Lock()
		defer l.mu.Unlock()
		l.spare = d.rows
	}
}

func (l *line) idle() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.busy
}
