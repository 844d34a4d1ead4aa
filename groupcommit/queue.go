package groupcommit

import (
	"errors"
	"fmt"
	"math"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/internal/buffer"
)

// queue is a group that takes loads. table.mu guards it, its batch included: that is
// what the loads are gathered in.
type queue struct {
	// part is where enqueue cuts out rows.
	part *block.Block
	*batch
	key    key
	closes time.Time // see opening
	// interval and maxBytes are those of the load that opened it.
	interval time.Duration
	maxBytes int64
	// next is when the group after this one should begin.
	next time.Time
	// lastLoad is when its newest load came.
	lastLoad time.Time
	// work is that of its loads, if it is async.
	work int64
	// overdue says that its interval has ended, and it waits for a commit to end.
	overdue bool
	// timer seals it: at the end of its lifetime or, once it has a load, of its interval.
	timer *time.Timer
	early
}

// leadTime is the least time that the next group has to begin, if the interval is as
// long: it needs a file, and a decision of the FSM.
const leadTime = 100 * time.Millisecond

// addSpare keeps a group that has begun until the one before it is sealed. t.mu is held.
func (t *table) addSpare(k key, b *batch, closes time.Time) {
	q := &queue{batch: b, key: k, closes: closes}
	q.timer = time.AfterFunc(time.Until(q.closes), func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if q.loads == 0 {
			q.seal(SealIdle)
		} else {
			q.sealWhenDue()
		}
	})
	t.spare[k] = q
}

// maxCommitting is how many async groups of a table are committed at a time before the next one stays open beyond
// its interval. If a commit takes longer than the interval, groups would otherwise queue up without end.
const maxCommitting = 2

// sealWhenDue is called once q's interval has ended, and again after each commit. t.mu is held.
func (q *queue) sealWhenDue() {
	left := time.Until(q.closes)
	q.overdue = q.async && q.t.open[q.key] == q && q.t.asyncLane.committing >= maxCommitting && left > 0
	if q.overdue {
		q.timer.Reset(left)
	} else {
		q.seal(SealInterval)
	}
}

// behindLarger reports whether q is async and follows groups that are about to free half of all memory. If it were sealed
// for its memory, each load until then would become a rowset of its own, and compaction would fall behind. t.mu is held.
func (q *queue) behindLarger() bool {
	return q.async && q.t.asyncLane.committing >= maxCommitting && q.t.held.Load()-q.bytes > q.t.m.mem.limit.Load()/2
}

// seal ends the collecting: the batch is committed. t.mu is held.
func (q *queue) seal(reason SealReason) {
	switch t := q.t; q {
	case t.open[q.key]:
		delete(t.open, q.key)
	case t.spare[q.key]:
		delete(t.spare, q.key)
	default:
		return // it is sealed
	}
	q.timer.Stop()
	q.reason, q.sealedAt = reason, time.Now()
	q.enterLane()
	q.t.m.wg.Go(func() {
		q.run()
		q.leaveLane()
	})
}

// append gives the load its place in the block and the WAL. t.mu is held. On error
// the load has left no trace.
func (q *queue) append(l *Load, now time.Time) (*wal.Pending, error) {
	if q.blk == nil {
		q.blk, q.room = q.t.m.blockPool.take(q.tbl)
	}
	before := q.blk.Rows()
	err := q.copyRows(q.t.m, l)
	var p *wal.Pending
	if err == nil && q.log != nil {
		p, err = q.enqueue(l, before)
	}
	if err != nil {
		q.blk.Truncate(before)
		switch {
		case errors.Is(err, wal.ErrNoSpace):
		case errors.Is(err, wal.ErrDead), errors.Is(err, block.ErrFull) && before > 0:
			q.seal(SealWAL)
		default:
			err = doriserr.Wrap(doriserr.Corrupt, err, "cannot read the load's rows")
		}
		return nil, err
	}
	q.seen.put(l.id(), q.number, l.Rows)
	q.tokens.add(l.Token, before, l.Rows)
	q.tokens.addParts(l.Parts, before)
	q.rows += int64(l.Rows)
	q.grow(q.t.m, l.bytes())
	q.lastLoad = now
	if q.loads++; q.loads == 1 {
		interval := min(q.interval, q.closes.Sub(now))
		q.timer.Reset(interval)
		q.first, q.due = now, now.Add(interval)
		q.next = now.Add(interval - max(interval/2, leadTime))
	}
	// A group that takes half of the memory of all queues is committed while the
	// other half fills: if it had all of it, loads would have to wait for the commit.
	share := q.t.m.mem.limit.Load() / 2
	maxWork := int64(math.MaxInt64)
	if q.async {
		q.work += l.work()
		maxWork = q.t.throttle.groupLimit(q.t.asyncLane.committing)
	}
	filling := q.bytes >= min(q.maxBytes, share)/2 || len(q.tokens.loads) >= maxTokens/2 || q.work >= maxWork/4
	switch {
	case q.bytes >= q.maxBytes:
		q.seal(SealBytes)
	case len(q.tokens.loads) >= maxTokens:
		q.seal(SealTokens)
	case q.bytes >= share, q.t.m.mem.pressed() && !q.t.light(0) && !q.behindLarger():
		q.seal(SealMemory)
	case q.work >= maxWork:
		q.seal(SealBacklog)
	case q.loads > 1 && !q.prompt() && (!now.Before(q.next) || filling) && q.t.spare[q.key] == nil && q.t.opening[q.key] == nil:
		q.t.launch(q.tbl, q.key)
	case q.loads == 1:
		q.started()
	case !q.async && q.loads == q.t.syncLane.expected, q.hasHalf():
		q.sealEarly()
	}
	return p, nil
}

// enqueue logs a load whose rows are in the block from row first on. Each part gets a record under its own token, so
// that a replay can leave it out.
func (q *queue) enqueue(l *Load, first int) (*wal.Pending, error) {
	switch len(l.Parts) {
	case 0:
		return q.log.Enqueue(l.id(), l.Rows, l.Encoded)
	case 1:
		return q.log.Enqueue(l.Parts[0].Token.RequestID(), l.Rows, l.Encoded)
	}
	if q.part == nil {
		q.part = block.New(q.blk.Types())
	}
	records, room := make([]wal.Record, len(l.Parts)), buffer.Get(2*int(l.bytes()))
	defer room.Release()
	rest := room.B
	for i, p := range l.Parts {
		q.part.Reset()
		q.part.AppendRange(q.blk, first, first+p.Rows)
		encoded := block.AppendEncoded(rest, q.part)
		records[i] = wal.Record{RequestID: p.Token.RequestID(), Rows: p.Rows, Encoded: encoded}
		rest, first = encoded[len(encoded):], first+p.Rows
	}
	return q.log.EnqueueAll(records...)
}

// copyRows adds a load's rows to the block; after an error some may be there.
func (h *held) copyRows(m *Manager, l *Load) (err error) {
	defer doriserr.Catch(m.log, &err)
	before := h.blk.Rows()
	var rest []byte
	if l.Block == nil {
		rest, err = block.DecodeAppend(h.blk, l.Encoded)
	} else {
		err = h.copyBlock(l)
	}
	if err == nil && (len(rest) != 0 || h.blk.Rows()-before != l.Rows) {
		err = fmt.Errorf("%d rows and %d more bytes where %d rows were promised", h.blk.Rows()-before, len(rest), l.Rows)
	}
	return err
}

func (h *held) copyBlock(l *Load) error {
	if l.Block.NumCols() != h.blk.NumCols() {
		return fmt.Errorf("%d columns where the group has %d", l.Block.NumCols(), h.blk.NumCols())
	}
	for i := range h.blk.NumCols() {
		if c, got := h.blk.Col(i), l.Block.Col(i).Type(); got != c.Type() {
			return fmt.Errorf("column %d is a %s where the group has a %s", i, got, c.Type())
		} else if !c.Fits(int(l.bytes())) {
			return block.ErrFull
		}
	}
	h.blk.AppendBlock(l.Block)
	return nil
}
