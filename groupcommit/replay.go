package groupcommit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta/txn"
	"dorisgo/value"
)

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
	// owner is the transaction as the take-over made it, while the group is owned.
	owner Txn

	// table.mu guards the state, and when it is tried again.
	state    replayState
	due      time.Time
	tried    time.Time // when the last attempt failed
	attempts int
	// retried says that Retry was called since the present attempt was chosen.
	retried bool
}

// lateReplicaPause precedes an extra, early replay of a group whose commit lacked a majority. That happens
// on a healthy cluster too, for a moment, if two busy replicas are late one after the other.
const lateReplicaPause = time.Second

// A replay that fails for lack of a majority pauses for at most fewReplicasPause, since nothing tells it when a clone
// ends. While a statement waits, any replay is tried every wantedPause.
const (
	fewReplicasPause = 10 * time.Second
	wantedPause      = time.Second
)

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
		rows: b.rows, since: b.sealedAt, read: true, state: unclaimed, due: time.Now(), tried: time.Now(),
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if p.header.Ordered && t.replayed.After(b.sealedAt) {
		// It has waited for that replay, and probably failed for the same reason. The pauses must not add up.
		p.due = b.sealedAt
	}
	switch {
	case errors.Is(cause, errEarlier): // it only waits for its turn
	case errors.Is(cause, txn.ErrTokensTaken): // it only needs its rows again, to leave the repeats out
	case doriserr.Is(cause, doriserr.FewReplicas):
		p.due, p.attempts = p.due.Add(min(lateReplicaPause, m.retryDelay(0))), -1 // the usual attempts follow
	default:
		p.due = p.due.Add(m.retryDelay(0))
	}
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
	t.wakeReplay()
}

// wakeReplay has the replay choose its next group again.
func (t *table) wakeReplay() {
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
	t.wakeReplay()
}

// hurry shortens the pauses of a table's parked groups up to a transaction id, for which a statement waits.
// It leaves the open groups to visit, under the table's lock. It does nothing for a table without groups.
func (m *Manager) hurry(tableID, txnID int64, visit func(t *table)) {
	found, ok := m.tables.Load(tableID)
	if !ok {
		return
	}
	t := found.(*table)
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.parked {
		if soon := p.tried.Add(wantedPause); p.txnID.Load() <= txnID && p.state == unclaimed && soon.Before(p.due) {
			p.due = soon
			t.wakeReplay()
		}
	}
	visit(t)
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
		if (!behind || p.state == asking) && p.due.Before(next.due) {
			next = p
		}
		behind = behind || p.holdsUpLater()
	}
	next.retried = false
	return next, time.Until(next.due)
}

// holdsUpLater reports whether the later groups of p's line must wait for it.
func (p *parked) holdsUpLater() bool {
	return p.header.Ordered && p.state != recycled && p.state != asking
}

// isBehind reports whether p has got its turn only to ask. Its commit would keep the line busy while it waits for the earlier group.
func (p *parked) isBehind() bool {
	p.t.mu.Lock()
	defer p.t.mu.Unlock()
	return slices.ContainsFunc(p.t.parked, func(o *parked) bool { return o.holdsUpLater() && o.txnID.Load() < p.txnID.Load() })
}

// attempted takes p out of the line if its replay has ended, or says when it is
// tried again.
func (t *table) attempted(p *parked, err error) {
	m := t.m
	if p.state == ended {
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
	if behind := errors.Is(err, errBehind); p.state == asking || behind {
		if !behind || !p.retried {
			p.due = time.Now().Add(askEvery)
		}
		t.mu.Unlock()
		return
	}
	m.counters.ReplayFailures.Add(1)
	p.attempts++
	pause := m.retryDelay(p.attempts)
	switch doriserr.KindOf(err) {
	case doriserr.FewReplicas:
		pause = min(pause, fewReplicasPause)
	case doriserr.Blocked, doriserr.StaleEpoch: // it waits for another group or holder, and longer pauses would add up along the table's groups
		pause = min(pause, askEvery)
	default:
	}
	p.tried, p.due = time.Now(), time.Now().Add(pause)
	if p.state == recycled && !p.retried {
		p.due = time.Now().Add(m.opts.ReplayRetryMax)
	}
	due, attempts := p.due, p.attempts
	t.mu.Unlock()
	p.logger().Warn("replay failed, will retry", "path", p.path, "attempts", attempts, "next", due, "err", err)
}

// attempt tries to finish a parked group, and returns why it could not. It calls written before
// it asks for the commit, which may wait for other replays or for a statement.
func (p *parked) attempt(written func()) (err error) {
	m := p.t.m
	defer doriserr.Catch(m.log, &err)
	if p.state != owned {
		err := p.claim()
		if err != nil || p.state == ended {
			return err
		}
	}
	if p.rows == 0 && p.left == nil {
		err := p.abort(p.owner, "the wal holds no rows")
		if errors.Is(err, errStopping) || err != nil && p.witnessed {
			p.on(spent)
			return err
		}
		return p.drop()
	}
	if first := p.firstCopy(); first != nil && first.txnID.Load() < p.txnID.Load() || p.isBehind() {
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
	rows = p.mergeRepeats(&tokens, rows)
	for owner := p.owner; ; {
		owner.Claim = tokens.claim()
		out, n, err := p.commit(owner, rows, written)
		if err == nil {
			m.counters.Replayed.Add(1)
			p.t.mu.Lock()
			p.t.replayed = time.Now()
			p.t.mu.Unlock()
			p.free(p.t)
			p.committed(out, n, SealReplay, p.since)
			return p.drop()
		}
		var ok bool
		if rows, _, ok = p.leaveOut(err, &tokens, rows, p.header.Columns, rows.Rows()); !ok {
			return err
		}
	}
}

// commit writes rows of the WAL in the table's present schema, and commits the n rows that gives.
func (p *parked) commit(owner Txn, rows *block.Block, written func()) (_ Outcome, n int64, err error) {
	m := p.t.m
	var w Written
	if rows.Rows() > 0 {
		ctx, cancel := context.WithTimeout(m.ctx, writeTimeout)
		defer cancel()
		table, rows, err := m.sink.Convert(ctx, owner, &p.header, rows)
		if err != nil {
			p.on(spent) // the next take-over tells whether the table is gone
			return Outcome{}, 0, fmt.Errorf("cannot convert the rows to the table's schema: %w", err)
		}
		p.on(spent)
		n = int64(rows.Rows())
		if w, err = m.sink.Write(ctx, owner, table, rows); err != nil {
			return Outcome{}, 0, writeError(err)
		}
	}
	p.on(spent)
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
	var found int64
	_, err = p.t.m.eachRecord(p.path, func(rec wal.Record) error {
		found += int64(rec.Rows)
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
	if errors.Is(err, wal.ErrTorn) {
		err = nil
	}
	if err == nil && found < p.rows {
		// The commit will lack some loads, so it must not answer their repeats.
		p.resolve(Outcome{}, unknownAsync())
		err = fmt.Errorf("the WAL has lost %d rows since it was read", p.rows-found)
	}
	if err != nil { // the next attempt inspects the file, and reports what has become of it
		p.read = false
		p.on(spent)
		return nil, k, err
	}
	return rows, k, nil
}
