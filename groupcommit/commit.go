package groupcommit

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/internal/retry"
)

// batch is the contents of a group, which run commits.
type batch struct {
	*group
	txn Txn
	held
	tokens   tokens
	rows     int64
	loads    int
	reason   SealReason
	sealedAt time.Time
}

// held are rows in memory that count in its budget.
type held struct {
	blk   *block.Block
	bytes int64
	// room is what blk still counts for in the pool that it came from.
	room int64
}

// grow notes n more bytes of rows.
func (h *held) grow(m *Manager, n int64) {
	h.bytes += n
	if n = min(n, h.room); n > 0 {
		h.room -= n
		m.blockPool.room.Add(-n)
	}
}

// free gives up the rows. Another group of the table may write into their block at once.
func (h *held) free(t *table) {
	t.m.blockPool.room.Add(-h.room)
	if h.blk != nil {
		t.m.blockPool.put(t.id, h.blk)
	}
	if h.bytes > 0 {
		t.releaseMemory(h.bytes)
	}
	*h = held{}
}

// logDied runs in the WAL's goroutine before its waiters hear of the error: the
// group is sealed at once and committed from memory, which has the only sure copy.
func (b *batch) logDied(err error) {
	if errors.Is(err, wal.ErrMirror) {
		return // mirrorEnded has sealed it
	}
	b.sealFor(SealWAL)
	b.logger().Error("cannot write a WAL file, committing its group from memory", "path", b.log.Path(), "err", err)
}

// sealFor seals the batch's queue, if it has one.
func (b *batch) sealFor(reason SealReason) {
	b.t.mu.Lock()
	defer b.t.mu.Unlock()
	for q := range b.t.queues() {
		if q.batch == b {
			q.seal(reason)
		}
	}
}

// run brings a sealed group to its end. Failures of sync groups are final and told
// to their waiters; async groups are parked for replay.
func (b *batch) run() {
	if b.loads == 0 {
		b.discard()
		return
	}
	if b.log != nil {
		b.log.Seal()
	}
	b.blk = b.mergeRepeats(&b.tokens, b.blk)
	b.rows = int64(b.blk.Rows())
	if ended := b.draft != nil && b.commitDraft(b.t.m.ctx, true); ended {
		return
	}
	b.commit(b.t.m.ctx, func(ctx context.Context) (Written, error) {
		tx := b.txn
		tx.Throttled = b.async
		return b.t.m.sink.Write(ctx, tx, b.tbl, b.blk)
	})
}

// discard ends a group in which there is nothing.
func (b *batch) discard() {
	b.t.m.counters.Discarded.Add(1)
	b.free(b.t)
	b.resolve(Outcome{}, errStopping)
	b.closeLog()
	if b.draft != nil {
		b.t.forget(b.group)
		return
	}
	switch err := b.abort(b.txn, string(b.reason)); {
	case errors.Is(err, errStopping):
	case err != nil && b.mirror != nil:
		b.parkUnused() // the witness has taken it over, and may not have decided it yet
	default:
		b.release()
	}
}

// release removes the WAL and then the group's record.
func (b *batch) release() {
	if b.dismissWitness(); b.removeLog() {
		b.t.m.release(b.group)
	}
}

// removeLog removes the WAL, if there is one; false if the process stops first.
func (b *batch) removeLog() bool {
	return b.log == nil || b.removeFile(b.log.Path(), func() error { return b.t.m.wals.Remove(b.log.Path()) })
}

// commit writes the rows and asks for the commit; ctx is that of the write.
func (b *batch) commit(ctx context.Context, write func(context.Context) (Written, error)) {
	m := b.t.m
	again := retry.Backoff{Min: rewritePause, Max: 4 * rewritePause}
	for rewrites, asked := 0, false; ; asked = true {
		w, err := b.write(ctx, write)
		if err != nil {
			b.failed(writeError(err), asked)
			return
		}
		b.txn.Claim = b.tokens.claim()
		logged := b.log != nil && b.awaitLog()
		if logged && b.txn.Claim == nil {
			// The rows are on the replicas, and in the WAL if they must be written again.
			b.free(b.t)
		}
		keep := func() {}
		if logged || b.log == nil { // a replay of a dead WAL would lack loads that wait for the commit
			keep = b.freeAfter(rewriteTime)
		}
		if err := b.ticket.await(m, replayPatience); err != nil {
			keep()
			b.failed(err, asked)
			return
		}
		out, err := b.askCommit(b.txn, w, b.rows)
		keep()
		if err == nil {
			b.free(b.t)
			b.committed(out, b.rows, b.reason, b.sealedAt)
			b.release()
			return
		}
		if rest, rows, ok := b.leaveOut(err, &b.tokens, b.blk, b.tbl.Stored(), int(b.rows)); ok {
			b.blk, b.rows = rest, int64(rows)
			continue
		}
		// Replicas or partitions changed between the write and the commit: those that are
		// there now get the rows.
		moved := doriserr.Is(err, doriserr.FewReplicas) || doriserr.Is(err, doriserr.SchemaChanged) && b.tbl.Partitioned()
		if !moved || b.blk == nil || rewrites == maxRewrites || !again.Wait(m.running) {
			b.failed(err, true)
			return
		}
		rewrites++
		b.logger().Info("a group is written again", "err", err)
	}
}

// rewritePause is the first pause before a group whose replicas moved is written
// again, maxRewrites how often that is done. A group with a WAL has its replay.
const (
	rewritePause = 100 * time.Millisecond
	maxRewrites  = 3
)

// rewriteTime is how long a group keeps its rows for that while its commit is undecided. It may
// wait for an earlier group, or minutes for a statement that has the table, and all tables share the memory.
const rewriteTime = time.Second

// freeAfter frees the rows after d, unless keep is called first. They must not be used before that call.
// Rows with tokens stay until others need the memory, since repeats are most common while
// decisions are slow.
func (b *batch) freeAfter(d time.Duration) (keep func()) {
	kept, ended := make(chan struct{}), make(chan struct{})
	timer := time.AfterFunc(d, func() {
		defer close(ended)
		for b.txn.Claim != nil && !b.t.m.mem.pressed() {
			select {
			case <-kept:
				return
			case <-time.After(d / 10):
			}
		}
		b.free(b.t)
	})
	return func() {
		if close(kept); !timer.Stop() {
			<-ended
		}
	}
}

func (b *batch) write(ctx context.Context, write func(context.Context) (Written, error)) (w Written, err error) {
	if b.left != nil && b.rows == 0 {
		return nil, nil
	}
	defer doriserr.Catch(b.t.m.log, &err)
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	return write(ctx)
}

// writeError is the error of a Write: never "unknown", since nobody commits what
// was written in part.
func writeError(err error) error {
	if doriserr.Decided(err) || doriserr.Is(err, doriserr.NoBackend) {
		return fmt.Errorf("cannot write the group: %w", err)
	}
	return doriserr.Wrap(doriserr.Internal, err, "cannot write the group")
}

// blockedTimeout is how long a commit that the FSM refuses for now, since a
// group of an earlier incarnation is not decided, is tried before it counts as refused.
const blockedTimeout = 10 * time.Second

// askCommit asks until there is a decision: after any other answer the commit may still take effect.
func (g *group) askCommit(t Txn, w Written, rows int64) (Outcome, error) {
	m := g.t.m
	maybe, begin := false, time.Now() // whether an earlier call may have committed
	for b := newBackoff(); ; {
		ctx, cancel := context.WithTimeout(m.ctx, m.opts.CommitTimeout)
		asked := time.Now()
		out, err := m.sink.Commit(ctx, t, w, rows)
		cancel()
		m.commitTime.add(time.Since(asked))
		if maybe && (doriserr.Is(err, doriserr.StaleEpoch) || doriserr.Is(err, doriserr.TxnNotFound)) {
			// It may have been committed, and taken over or forgotten since.
			return out, doriserr.Wrap(doriserr.Unknown, err, "the outcome is that of label %s", t.Label)
		}
		early := doriserr.Is(err, doriserr.Blocked) && time.Since(begin) < blockedTimeout
		if err == nil || doriserr.Decided(err) && !early {
			return out, err
		}
		maybe = maybe || !notInLog(err) && !early
		m.log.Warn("commit is not decided yet, asking again", "txn_id", t.ID, "label", t.Label, "err", err)
		if !b.Wait(m.ctx) {
			return Outcome{}, doriserr.Wrap(doriserr.Unknown, err, "be is stopping, the outcome is that of label %s", t.Label)
		}
	}
}

// failed ends a sync group and parks an async one. When the process stops, both are
// left as they are. asked says that a commit was asked for.
func (b *batch) failed(err error, asked bool) {
	m := b.t.m
	if b.async {
		// Its replay must not overtake a group that opened before; whether that
		// one is decided or parked by now does not matter.
		_ = b.ticket.await(m, 0)
		if m.ctx.Err() == nil {
			b.park(err)
			return
		}
		b.free(b.t)
		b.resolve(Outcome{}, unknownAsync())
		b.closeLog()
		return
	}
	b.free(b.t)
	switch {
	case doriserr.Is(err, doriserr.Unknown):
		b.resolve(Outcome{}, err)
		closeOnce(b.ticket.decided)
	case m.ctx.Err() != nil:
		// Its transaction ends with this incarnation of the backend.
		b.resolve(Outcome{}, errStopping)
		return
	default:
		if !asked {
			b.resolve(Outcome{}, asClientError(err))
		}
		switch aborted := b.abort(b.txn, err.Error()); {
		case errors.Is(aborted, errStopping):
			b.resolve(Outcome{}, unknownSync(b.label))
			return
		case aborted != nil && asked:
			// A commit that was on its way came after one that was refused.
			b.resolve(Outcome{}, doriserr.Wrap(doriserr.Unknown, aborted, "the outcome is that of label %s", b.label))
		default:
			m.counters.Failed.Add(1)
			b.logger().Warn("group failed, its clients got the error", "loads", b.loads, "err", err)
			b.resolve(Outcome{}, asClientError(err))
		}
	}
	m.release(b.group)
}
