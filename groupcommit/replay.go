package groupcommit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta/txn"
	"dorisgo/value"
)

// errGone ends the work on a WAL: it was committed, or quarantined, or needed no replay.
var errGone = errors.New("wal is dealt with")

// parked is an async group that waits for its replay: it could not be committed, or a
// start found its WAL. Its table's replay owns it.
type parked struct {
	*group
	held          // its rows, if its file died
	tokens tokens // of those rows
	path   string
	size   int64
	header wal.Header
	rows   int64
	since  time.Time
	// found says that an earlier incarnation left it.
	found bool
	// origin is the backend for which the file is kept, 0 if it is this one's.
	origin int64
	// unused says that this incarnation made it, and gave it no load.
	unused bool
	// read says that the file was read, or written, by this process: header, rows and
	// request ids are known.
	read bool
	// unsure says that a start found the file, and it is not yet compared with its other copy.
	// warned says that the log has a failure to do so.
	unsure, warned bool
	torn           error
	lost           string // what is known of acknowledged rows that the file lacks
	// unsound and detail are what inspect found of a file that waits for the other holder.
	unsound wal.Reason
	detail  error
	// blockedSince is when it began to wait for that holder.
	blockedSince time.Time
	// owner is the transaction as the last take-over made it, nil once something was
	// written under it: the next attempt must discard that.
	owner *Txn

	// table.mu guards when it is tried again, and whether its table may come back.
	due      time.Time
	attempts int
	recycled bool
	// asking says that the last take-over was neither granted nor refused for good.
	asking bool
	// retried says that Retry was called since the present attempt was chosen.
	retried bool
}

// park hands an async group to the table's replay. Its memory is free if its
// WAL is sound; otherwise the rows are kept.
func (b *batch) park(cause error) {
	t, m := b.t, b.t.m
	b.logger().Warn("cannot commit a group, will retry from its WAL", "err", cause)
	if b.awaitLog() {
		b.free(t)
	}
	p := &parked{
		group: b.group, held: b.held, tokens: b.tokens, path: b.log.Path(), size: b.log.Bytes(), header: *b.log.Header(),
		rows: b.rows, since: b.sealedAt, read: true, due: time.Now().Add(m.retryDelay(0)),
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if b.mirror != nil {
		// If the file is damaged by now, the witness must be told.
		p.witnessed, p.read = true, p.blk != nil
	}
	t.lastErr = cause
	t.addParked(p)
	closeOnce(p.ticket.parked)
}

// addParked puts p in line. t.mu is held.
func (t *table) addParked(p *parked) {
	t.parked = append(t.parked, p)
	if !t.replaying && !t.m.stopping() {
		t.replaying = true
		t.m.wg.Go(t.replay)
	}
	t.hurry()
}

// hurry has the replay look at the line again.
func (t *table) hurry() {
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

// Retry replays at once what waits for its next attempt: what it failed for may be
// over.
func (m *Manager) Retry() {
	m.eachTable(func(t *table) {
		for _, line := range append(t.copyLines(), t) {
			line.retry()
		}
	})
}

func (t *table) retry() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.parked {
		p.attempts, p.due, p.retried = 0, time.Now(), true
	}
	t.hurry()
}

// retryDelay is the pause after a failed attempt: exponential, then the maximum.
func (m *Manager) retryDelay(failures int) time.Duration {
	if failures >= min(m.opts.ReplayRetryNum, 30) {
		return m.opts.ReplayRetryMax
	}
	return min(m.opts.ReplayRetryInterval<<failures, m.opts.ReplayRetryMax)
}

// replay lives while the table has parked groups and tries one at a time.
func (t *table) replay() {
	for !t.m.stopping() {
		p, pause := t.nextParked()
		if p == nil {
			return
		}
		select {
		case <-time.After(pause):
		case <-t.wake:
			if pause > 0 {
				continue
			}
		case <-t.m.running.Done():
			return
		}
		select {
		case t.m.replaySlots <- struct{}{}:
		case <-t.m.running.Done():
			return
		}
		freeSlot := sync.OnceFunc(func() { <-t.m.replaySlots })
		err := p.attempt(freeSlot)
		freeSlot()
		t.attempted(p, err)
	}
}

// nextParked is the group to try next and how long to wait for it: the one due
// first, in an ordered table the oldest or one that only asks. nil ends the replay.
func (t *table) nextParked() (*parked, time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.parked) == 0 {
		t.replaying = false
		return nil, 0
	}
	slices.SortStableFunc(t.parked, func(a, b *parked) int { return cmp.Compare(a.txnID.Load(), b.txnID.Load()) })
	next, behind := t.parked[0], false
	for _, p := range t.parked {
		if (!behind || p.asking) && p.due.Before(next.due) {
			next = p
		}
		behind = behind || p.header.Ordered && !p.recycled && !p.asking
	}
	next.retried = false
	return next, time.Until(next.due)
}

// attempted takes p out of the line if it is dealt with, or says when it is
// tried again.
func (t *table) attempted(p *parked, err error) {
	m := t.m
	if errors.Is(err, errGone) {
		p.free(p.t)
		p.resolve(Outcome{}, unknownAsync()) // unless it was committed
		closeOnce(p.ticket.decided)
		t.mu.Lock()
		t.parked = slices.DeleteFunc(t.parked, func(o *parked) bool { return o == p })
		t.mu.Unlock()
		if next := p.firstCopy(); next != nil {
			next.t.retry()
		}
		return
	}
	if m.ctx.Err() != nil {
		return
	}
	closeOnce(p.ticket.parked)
	t.mu.Lock()
	t.lastErr = err
	if behind := errors.Is(err, errBehind); p.asking || behind {
		if !behind || !p.retried {
			p.due = time.Now().Add(askEvery)
		}
		t.mu.Unlock()
		return
	}
	m.counters.ReplayFailures.Add(1)
	p.attempts++
	p.due = time.Now().Add(m.retryDelay(p.attempts))
	if p.recycled && !p.retried {
		p.due = time.Now().Add(m.opts.ReplayRetryMax)
	}
	due, attempts := p.due, p.attempts
	t.mu.Unlock()
	p.logger().Warn("replay failed, will retry", "path", p.path, "attempts", attempts, "next", due, "err", err)
}

// attempt tries to bring a parked group to its end: errGone if it did. It calls written before
// it asks for the commit, which may wait for other replays or for a statement.
func (p *parked) attempt(written func()) (err error) {
	m := p.t.m
	defer doriserr.Catch(m.log, &err)
	if p.owner == nil {
		if err := p.claim(); err != nil {
			return err
		}
	}
	if p.rows == 0 && p.left == nil {
		if err := p.abort(*p.owner, "the wal holds no rows"); errors.Is(err, errStopping) || err != nil && p.witnessed {
			p.owner = nil
			return err
		}
		return p.drop()
	}
	if first := p.firstCopy(); first != nil && first.txnID.Load() < p.txnID.Load() {
		return errBehind
	}
	if err := m.replayMem.acquire(m.ctx, p.size, m.running.Done()); err != nil {
		return err
	}
	defer m.replayMem.release(p.size)
	rows, tokens, err := p.load()
	if err != nil {
		return err
	}
	for owner := *p.owner; ; {
		owner.Claim = tokens.claim()
		out, n, err := p.commit(owner, rows, written)
		if err == nil {
			m.counters.Replayed.Add(1)
			p.free(p.t)
			p.committed(out, n, SealReplay, p.since)
			return p.drop()
		}
		var ok bool
		if rows, _, ok = p.leaveOut(err, &tokens, rows, rows.Rows()); !ok {
			return err
		}
	}
}

// commit writes rows of the WAL in the table's present schema, and commits the n rows that gives.
func (p *parked) commit(owner Txn, rows *block.Block, written func()) (_ Outcome, n int64, err error) {
	m := p.t.m
	var w Written
	if rows.Rows() > 0 {
		ctx, cancel := context.WithTimeout(m.ctx, m.opts.WriteTimeout)
		defer cancel()
		table, rows, err := m.sink.Convert(ctx, owner, &p.header, rows)
		if err != nil {
			p.owner = nil // the next take-over tells whether the table is gone
			return Outcome{}, 0, fmt.Errorf("cannot convert the rows to the table's schema: %w", err)
		}
		p.owner, n = nil, int64(rows.Rows())
		if w, err = m.sink.Write(ctx, owner, table, rows); err != nil {
			return Outcome{}, 0, writeError(err)
		}
	}
	p.owner = nil
	written()
	out, err := p.askCommit(owner, w, n)
	return out, n, err
}

// load returns the rows: from memory if the WAL died, otherwise from the WAL, a
// request that is there twice once.
func (p *parked) load() (rows *block.Block, k tokens, err error) {
	if p.blk != nil {
		return p.blk, p.tokens, nil
	}
	rows = block.New(value.Types(p.header.Columns))
	seen := map[[16]byte]bool{}
	_, err = p.t.m.eachRecord(p.path, func(rec wal.Record) error {
		if seen[rec.RequestID] {
			return nil
		}
		if rec.RequestID != [16]byte{} {
			seen[rec.RequestID] = true
		}
		k.add(txn.TokenOf(rec.RequestID[:]), rows.Rows(), rec.Rows)
		rest, err := block.DecodeAppend(rows, rec.Encoded)
		if err == nil && len(rest) > 0 {
			err = fmt.Errorf("%d bytes after the rows", len(rest))
		}
		return err
	})
	if err != nil && !errors.Is(err, wal.ErrTorn) {
		return nil, k, err
	}
	return rows, k, nil
}

// eachRecord reads a WAL from its beginning.
func (m *Manager) eachRecord(path string, visit func(wal.Record) error) (wal.Header, error) {
	r, h, err := m.wals.OpenReader(path)
	if err != nil {
		return h, err
	}
	defer r.Close()
	for {
		rec, err := r.Next()
		if errors.Is(err, io.EOF) {
			return h, nil
		}
		if err == nil {
			err = visit(rec)
		}
		if err != nil {
			return h, err
		}
	}
}

// claim makes this incarnation the owner of a parked group and deals with one that
// needs no replay (errGone).
func (p *parked) claim() (err error) {
	m := p.t.m
	defer doriserr.Catch(m.log, &err)
	unsound, detail, err := p.examine()
	if err != nil {
		return err
	}
	tx, state, err := p.ask(unsound)
	if p.asking {
		p.unsound, p.detail = unsound, detail
	}
	if err != nil {
		return fmt.Errorf("cannot take the group over: %w", err)
	}
	p.txnID.CompareAndSwap(0, tx.ID)
	p.t.mu.Lock()
	p.recycled = state == StateRecycled
	p.t.mu.Unlock()
	switch {
	case p.witnessed && (state == StateCommitted || state == StateVisible || state == StateAborted):
		return p.settle(tx.Incomplete && p.copyState(unsound) != CopyEmpty)
	case state == StateCommitted || state == StateVisible:
		out := Outcome{State: txn.Committed}
		if state == StateVisible {
			out.State = txn.Visible
		}
		p.resolve(out, nil)
		return p.drop()
	case state == StateUnknown && p.rows == 0 && p.torn == nil && unsound != wal.Damaged:
		// It did not begin: the crash came after the file was made, or before.
		p.dismissWitness()
		p.removeLog()
		p.t.forget(p.group)
		return errGone
	case state == StateUnknown:
		return p.lose(wal.Unknown, errors.New("the cluster knows no such group"))
	case state == StateAborted && unsound == wal.Empty && !tx.Incomplete:
		return p.drop()
	case unsound != "":
		// Its group record stays, so that nobody takes the rows for stored.
		return p.lose(unsound, detail)
	case state == StateAborted && p.rows == 0:
		return p.drop()
	case state == StateAborted:
		return p.lose(wal.Aborted, errors.New("the group was aborted"))
	case state == StateErased:
		if err := p.quarantine(wal.Erased, errors.New("the table was erased")); err != nil {
			return err
		}
		// Only a decided group is released.
		if err := p.abort(tx, "the table was erased"); !errors.Is(err, errStopping) {
			m.release(p.group)
		}
		return errGone
	case state == StateRecycled:
		return errors.New("the table is in the recycle bin")
	}
	tx.Replay, tx.Lost = true, p.lost
	p.owner = &tx
	return nil
}

// examine inspects the file if that is still to do, and compares it with its other copy.
func (p *parked) examine() (unsound wal.Reason, detail, err error) {
	unsound, detail = p.unsound, p.detail
	if !p.read && unsound == "" {
		unsound, detail, err = p.inspect()
	}
	if state := p.copyState(unsound); err != nil || !p.unsure || state != CopySound && state != CopyEmpty {
		return unsound, detail, err
	}
	changed := p.catchUp()
	if !changed {
		return "", nil, nil
	}
	p.read, p.torn = false, nil
	return p.inspect()
}

// inspect reads a WAL that a recovery found: its header, its request ids, its
// end. unsound says that it cannot be replayed as it is.
func (p *parked) inspect() (unsound wal.Reason, detail, err error) {
	seen := map[[16]byte]int{}
	var rows int64
	h, err := p.t.m.eachRecord(p.path, func(rec wal.Record) error {
		seen[rec.RequestID] = rec.Rows
		rows += int64(rec.Rows)
		return nil
	})
	torn, isTorn := errors.AsType[*wal.TornError](err)
	switch {
	case errors.Is(err, wal.ErrNoHeader), isTorn && torn.Cut && rows == 0:
		return wal.Empty, err, nil
	case errors.Is(err, wal.ErrDamaged):
		unsound, detail = wal.Damaged, err
	case isTorn:
		p.noteTorn(torn)
	case err != nil:
		return "", nil, err
	}
	if h.Label == "" { // a damaged header: the file's name says what it is
		return unsound, detail, nil
	}
	if h.Label != p.label || h.TableID != p.t.id {
		return "", nil, p.lose(wal.Unknown, fmt.Errorf("its header names group %s of table %d", h.Label, h.TableID))
	}
	if rows < p.rows && unsound == "" {
		p.lost = cmp.Or(p.lost, fmt.Sprintf("the WAL has %d of the %d rows that were written to it", rows, p.rows))
	}
	p.t.mu.Lock()
	defer p.t.mu.Unlock()
	p.header, p.rows, p.epoch, p.witnessed = h, rows, h.TableEpoch, h.Witness() != 0
	for id, n := range seen {
		p.seen.put(id, place{p.number, n})
	}
	p.lost = cmp.Or(p.lost, h.Lost())
	// A file that is quarantined as damaged is inspected again if that fails.
	p.read = unsound == ""
	return unsound, detail, nil
}

// noteTorn keeps what is wrong with the end of a file whose other frames are
// replayed.
func (p *parked) noteTorn(torn *wal.TornError) {
	p.torn = torn
	if torn.Cut {
		p.lost = fmt.Sprintf("the WAL was cut off behind byte %d", torn.Offset)
		p.logger().Error("a WAL file was cut off: rows acknowledged from its end are LOST, replaying everything before it", "path", p.path, "err", torn)
	} else {
		p.logger().Warn("WAL file ends in an unfinished frame, replaying everything before it", "path", p.path, "err", torn)
	}
}

// removeLog removes the WAL, or quarantines one with a torn tail; false if the process
// stops first.
func (p *parked) removeLog() bool {
	return p.removeFile(p.path, func() error {
		if p.torn != nil {
			return p.quarantine(wal.Torn, p.torn)
		}
		return p.t.m.wals.Remove(p.path)
	})
}

// drop removes the WAL of a group that is decided and releases the group.
func (p *parked) drop() error {
	if p.dismissWitness(); !p.removeLog() {
		return p.t.m.ctx.Err()
	}
	p.t.m.release(p.group)
	return errGone
}

// lose quarantines a WAL that cannot be replayed; the group is not released.
func (p *parked) lose(reason wal.Reason, detail error) error {
	if err := p.quarantine(reason, detail); err != nil {
		return err
	}
	p.t.forget(p.group)
	return errGone
}

// quarantineText says what became of the rows of a WAL that was quarantined.
func quarantineText(reason wal.Reason) string {
	switch reason {
	case wal.Damaged:
		return "damaged WAL file quarantined: run dorisgo wal salvage to see what is lost and commit the rest"
	case wal.Torn:
		return "WAL file with an unfinished frame quarantined: the rows before that frame are in the table; it was never acknowledged, unless the disk has lost writes after their fsync"
	case wal.Incomplete:
		return "WAL file quarantined: its group lost rows that it may have, which dorisgo wal export shows"
	default:
		return "WAL file quarantined: its rows are not in the table"
	}
}

// quarantine moves a WAL to tmp and says so; it does not come back by itself.
func (p *parked) quarantine(reason wal.Reason, detail error) error {
	to, err := p.t.m.wals.Quarantine(p.path, reason)
	if err != nil {
		return err
	}
	p.t.m.counters.Quarantined.Add(1)
	p.logger().Error(quarantineText(reason), "path", to, "reason", reason, "err", detail)
	return nil
}
