package groupcommit

import (
	"context"
	"errors"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
)

// An async load into a quiet table with an automatic interval would get a group of its own, which is sealed at once.
// Its WAL file and its begin then cost twice as much as its commit, and make the answer no quicker. So the load is
// committed as a draft instead, and takes the usual way only if that fails or is slow
// (docs/internals/protocol/groups.md#loads-without-a-wal).

const (
	// atOnceBytes bounds such a load, since no memory budget counts its rows.
	atOnceBytes = 64 << 10
	// atOnceWait is how long its draft may take, for example while a statement has the table.
	atOnceWait = 250 * time.Millisecond
)

// errNeedsWAL says that a load's draft was not committed, and never will be.
var errNeedsWAL = errors.New("the load could not be committed at once")

// commitAtOnce reports whether it has answered the load. If it has not, nothing of the load is anywhere.
func (t *table) commitAtOnce(ctx context.Context, l *Load) (ack Ack, answered bool, err error) {
	g := t.draftAlone(l)
	if g == nil {
		return Ack{}, false, nil
	}
	j, start := Joined{g: g, rows: l.Rows}, time.Now()
	ack, err = j.Wait(ctx)
	if err != nil && !doriserr.Is(err, doriserr.Unknown) {
		hasNoLeader := !errors.Is(err, errNeedsWAL) && time.Since(start) >= joinTimeout // its group would wait as long again
		return Ack{}, hasNoLeader, err
	}
	t.m.added(l, &j)
	ack.Async, ack.Visible = err == nil, false // the answer does not depend on the way
	return ack, true, err
}

// draftAlone starts a draft with a copy of the load. It returns nil if the load must join a group.
func (t *table) draftAlone(l *Load) *group {
	t.mu.Lock()
	defer t.mu.Unlock()
	madeFSM, ok := t.mayCommitAtOnce(l)
	if !ok {
		return nil
	}
	now := time.Now()
	b := &batch{held: held{blk: block.New(l.Table.Types())}, rows: int64(l.Rows), reason: SealAuto, sealedAt: now}
	if err := b.copyRows(t.m, l); err != nil {
		return nil // its group will refuse it
	}
	b.group = t.newDraft(l.Table, madeFSM)
	b.first = now
	b.draft.AddAutoID(l.FirstAutoID)
	b.seen.put(l.id(), b.number, 0)
	b.tokens.addParts(l.Parts, 0)
	t.commits.spend(now, t.m.autoPause(t.id), SealAuto)
	t.m.wg.Go(b.runAtOnce)
	return b.group
}

// mayCommitAtOnce is mayDraft for an async load. The table must have no async group here, and its share of commits
// must allow one now. t.mu is held.
func (t *table) mayCommitAtOnce(l *Load) (nowFSM int64, ok bool) {
	if !l.Async || l.Token.Key != 0 || l.bytes() > atOnceBytes || t.hasAsyncGroup() {
		return 0, false
	}
	if j, err := t.repeat(l); j.repeat || err != nil || t.m.stopping() {
		return 0, false
	}
	if !t.commits.allows(time.Now()) || t.m.opts.Pace(t.id) > 0 {
		return 0, false
	}
	return t.mayDraft(l.Table)
}

func (t *table) hasAsyncGroup() bool {
	for q := range t.queues() {
		if q.async {
			return true
		}
	}
	return len(t.opening) > 0 || t.asyncLane.committing > 0 || len(t.parked) > 0
}

// runAtOnce is run for a draft whose load would rather have a WAL than wait.
func (b *batch) runAtOnce() {
	m := b.t.m
	ctx, cancel := context.WithTimeout(m.ctx, atOnceWait)
	defer cancel()
	b.blk = b.mergeRepeats(&b.tokens, b.blk)
	if ended := b.commitDraft(ctx, false); !ended {
		b.giveUp(errNeedsWAL)
		_ = b.abort(b.txn, errNeedsWAL.Error()) // else it ends with this incarnation
		m.release(b.group)
	}
}
