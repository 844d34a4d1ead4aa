package directwrite

import (
	"context"
	"slices"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/internal/batch"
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

// batchKey is what the parts of a batch have in common. A table gets a new *meta.Table when it changes.
type batchKey struct {
	table              *meta.Table
	db, user, protocol string
	mode               meta.CommitMode
}

// sharedLoad is a batch of parts. The goroutine of the first one runs it.
type sharedLoad struct {
	members []ingest.Member
	// parts has the Source of each member, and requests its context.
	parts    []*partSource
	requests []context.Context
	bytes    int
	// handled and err are the results of ingest.RunShared.
	handled bool
	err     error
}

func newBatches() *batch.Batcher[batchKey, sharedLoad] {
	return batch.New[batchKey](batch.Options[sharedLoad]{Run: (*sharedLoad).run, Enough: enoughParts, MaxTurn: maxTurn, RefuseIfFull: true})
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

// runShared stores a part that may share, with others or alone.
func (d *partSource) runShared(ctx context.Context, mode meta.CommitMode) error {
	size, limit := d.convertedBytes(), min(maxBatchBytes, int(d.stored.Props.GroupCommitDataBytes)/2)
	b, first := d.s.batches.Join(batchKey{d.stored, d.head.Db, d.head.User, d.head.Protocol, mode}, func(l *sharedLoad) bool {
		if len(l.parts) > 0 && l.bytes+size > limit {
			return false
		}
		l.members = append(l.members, ingest.Member{Load: &d.load, Source: d})
		l.parts = append(l.parts, d)
		l.requests = append(l.requests, ctx)
		l.bytes += size
		return true
	})
	if b == nil {
		return d.runAlone(ctx)
	}
	if first {
		b.Run()
	}
	<-b.Done() // even after ctx has ended, since the batch reads the request's memory
	if b.Value.handled {
		return b.Value.err
	}
	return d.runAlone(ctx)
}

func (l *sharedLoad) run() {
	first := l.parts[0]
	if len(l.parts) == 1 {
		l.handled, l.err = true, first.runAlone(l.requests[0])
		return
	}
	ctx, cancel := untilAllEnd(l.requests[0], l.requests)
	defer cancel()
	defer first.borrowMapping()()
	l.handled, l.err = ingest.RunShared(ctx, first.stored, l.members)
	if !l.handled {
		// If each part did this for itself, a late one could forget a key that an earlier one has stored by then.
		for _, part := range slices.Backward(l.parts) {
			part.rewind()
		}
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
