package groupcommit

import (
	"cmp"
	"context"
	"io"
	"sync"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// AddAlone gives a load a group of its own, in sync mode: for one that is larger
// than its table's DataBytes. The rows are those of l, or the blocks of next if it
// is not nil, whose memory the caller bounds; l.Rows then need not be known. ctx is
// the deadline of the load and of its writing.
func (m *Manager) AddAlone(ctx context.Context, l *Load, next Stream) (Ack, error) {
	t := m.table(l.Table.DBID, l.Table.ID, l.Table.Name)
	if err := t.awaitRecovery(ctx); err != nil {
		return Ack{}, err
	}
	written := func() {}
	if next == nil {
		held := min(l.bytes(), m.mem.limit.Load())
		if err := m.mem.acquire(ctx, held, m.running.Done()); err != nil {
			return Ack{}, err
		}
		written = sync.OnceFunc(func() { m.mem.release(held) })
		defer written()
		rows := l.Block
		if rows == nil {
			rows = block.New(l.Table.Types())
			rest, err := block.DecodeAppend(rows, l.Encoded)
			if err != nil || len(rest) > 0 || rows.Rows() != l.Rows {
				return Ack{}, doriserr.New(doriserr.Corrupt, "cannot read the load's rows: %v, %d rows, %d bytes left", err, rows.Rows(), len(rest))
			}
		}
		next = oneBlock(rows)
	}
	ctx, cancel := context.WithCancel(ctx)
	next, leave := lend(next)
	defer leave()
	defer cancel()
	j, ack, err := t.tryAlone(ctx, l, next, written)
	for err != nil && j.orphaned() {
		j, ack, err = t.tryAlone(ctx, l, next, written)
	}
	if err == nil && !ack.Async {
		ack.Switched = l.Switched
		if l.Async {
			ack.Switched = SyncSize
		}
		m.counters.countSwitch(ack.Switched)
	}
	if err == nil && !j.repeat {
		m.counters.Loads.Add(1)
		m.counters.Rows.Add(int64(ack.Rows))
	}
	return ack, err
}

// tryAlone commits the load, or waits for an earlier try of it without reading next.
func (t *table) tryAlone(ctx context.Context, l *Load, next Stream, written func()) (Joined, Ack, error) {
	j, o, err := t.joinAlone(ctx, l, next, written)
	if o != nil {
		err = o.await(ctx)
	}
	if err != nil {
		return j, Ack{}, err
	}
	ack, err := j.Wait(ctx)
	return j, ack, err
}

// lend gives a stream away until leave is called, which waits for the block that is
// being read: what it is made of is the caller's.
func lend(next Stream) (lent Stream, leave func()) {
	slot := make(chan Stream, 1)
	slot <- next
	lent = func(ctx context.Context) (*block.Block, error) {
		next, ok := <-slot
		if !ok {
			return nil, context.Canceled
		}
		defer func() { slot <- next }()
		return next(ctx)
	}
	return lent, func() {
		<-slot
		close(slot)
	}
}

// joinAlone opens a group for the load, unless that is a repeat.
func (t *table) joinAlone(ctx context.Context, l *Load, next Stream, written func()) (Joined, *opening, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if j, err := t.repeat(l); j.repeat || err != nil {
		return j, nil, err
	}
	if t.m.stopping() {
		return Joined{}, nil, errStopping
	}
	t.sealOthers(key{l.Table.Epoch, l.Table.SchemaVersion, false}, l.Table.Ordered())
	o := t.newOpening(l.Table, false)
	o.waiters, o.loads, o.reason, o.sealedAt = 1, 1, SealBytes, time.Now()
	o.seen.put(l.id(), o.number, 0)
	token, final, parts, beginBy := l.Token, l.Final, l.Parts, l.BeginBy
	firstID := l.FirstAutoID
	t.m.wg.Go(func() {
		o.err = o.begin()
		close(o.ready)
		if o.err != nil {
			o.abandon()
			return
		}
		o.commitStream(ctx, beginBy, firstID, next, written, func() {
			if final != nil {
				token = final()
			}
			o.tokens.add(token, 0, int(o.rows))
			o.tokens.addParts(parts, 0)
		})
	})
	return Joined{g: o.group, key: l.Token.Key}, o, nil
}

// commitStream is run for a batch of one load, whose blocks come from next. It calls written
// when it needs them no more, and addTokens if it has got them all.
func (b *batch) commitStream(ctx context.Context, beginBy, firstID int64, next Stream, written, addTokens func()) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(b.t.m.ctx, cancel)()
	counted := func(ctx context.Context) (*block.Block, error) {
		blk, err := next(ctx)
		if err == nil {
			b.rows += int64(blk.Rows())
		}
		return blk, err
	}
	b.commit(ctx, func(ctx context.Context) (Written, error) {
		defer written()
		if err := cmp.Or(b.txn.Admits(beginBy), txn.CheckFence(firstID, b.txn.AutoFence)); err != nil {
			return nil, err
		}
		w, err := b.t.m.sink.WriteStream(ctx, b.txn, b.tbl, counted)
		if err == nil {
			addTokens()
		}
		return w, err
	})
}

func oneBlock(b *block.Block) Stream {
	return func(context.Context) (*block.Block, error) {
		if b == nil {
			return nil, io.EOF
		}
		out := b
		b = nil
		return out, nil
	}
}
