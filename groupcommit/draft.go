package groupcommit

import (
	"cmp"
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// A sync group with an automatic interval takes loads without a transaction, and is committed as a draft
// (docs/internals/protocol/commit.md#drafts).

// LateBeginWait is how long a load whose time is up waits for the begin that shows what became of its draft.
const LateBeginWait = 2 * time.Second

// Drafts commits groups without a begin.
type Drafts interface {
	// MayDraft reports whether a table's next group should be a draft, and returns a past time of the FSM's clock.
	// It must not wait.
	MayDraft(t *meta.Table) (nowFSM int64, ok bool)
	// CommitGroup writes and commits a draft. After any error, the group must begin: see FailedDraft.
	CommitGroup(ctx context.Context, d txn.Draft, t *meta.Table, rows *block.Block, derived txn.Tokens) (Txn, Outcome, error)
	// BeginLate is Sink.Begin for a group that has its rows already. It follows changes of the table.
	BeginLate(ctx context.Context, r BeginRequest) (Txn, error)
}

// FailedDraft is what a load knows of a draft that was not reported committed. The load must begin a transaction under
// its request id. That begin finds the draft if it was committed, and otherwise keeps it from ever being committed.
type FailedDraft struct {
	// Unanswered says that the draft may have been committed, or may still be.
	Unanswered bool
	// MadeFSM is a time of the FSM's clock before the load's request existed.
	MadeFSM int64
}

// DraftFailure describes a draft that ended with err.
func DraftFailure(err error, madeFSM int64) FailedDraft {
	return FailedDraft{Unanswered: errors.Is(err, ErrUnanswered), MadeFSM: madeFSM}
}

// Doubt returns nil if the result of that begin is the truth about the load, and otherwise an Unknown error.
func (f FailedDraft) Doubt(tx Txn, beginErr error) error {
	switch {
	case !f.Unanswered:
		return nil
	case beginErr != nil:
		return doriserr.New(doriserr.Unknown, "the outcome of the load is unknown: its commit got no answer, and then: %s", beginErr)
	case !tx.Committed && f.MadeFSM < tx.ForgottenBefore:
		return doriserr.New(doriserr.Unknown, "the outcome of the load is unknown: its commit got no answer, and labels have been cleaned since")
	}
	return nil
}

// draft is the part of a group that has taken loads without a transaction.
type draft struct {
	txn.Draft
	// The first load whose time is up sets beginning, begins the group, sets late and findable, and closes begun.
	beginning atomic.Bool
	begun     chan struct{}
	late      Txn
	findable  bool
}

// addDraft makes a draft the spare group, if the table and the load allow it. A client's token needs a
// transaction that look-ups by that token find. t.mu is held.
func (t *table) addDraft(l *Load, k key, now time.Time) bool {
	if k.async || l.Token.Key != 0 {
		return false
	}
	madeFSM, ok := t.mayDraft(l.Table)
	if !ok {
		return false
	}
	t.addSpare(k, &batch{group: t.newDraft(l.Table, madeFSM)}, now.Add(minLifetime))
	return true
}

// newDraft is newGroup for a draft. t.mu is held.
func (t *table) newDraft(tb *meta.Table, madeFSM int64) *group {
	d := &draft{Draft: txn.Draft{MadeFSM: madeFSM}, begun: make(chan struct{})}
	_, _ = io.ReadFull(t.m.opts.Rand, d.GroupID[:]) // does not fail, see Options
	g := t.newGroup(tb, false, txn.GroupLabel(d.GroupID))
	g.draft = d
	return g
}

func (t *table) mayDraft(tb *meta.Table) (nowFSM int64, ok bool) {
	if t.m.opts.Drafts == nil || !t.m.opts.Present(tb).AutoInterval() {
		return 0, false
	}
	return t.m.opts.Drafts.MayDraft(tb)
}

func (g *group) beginLate(timeout time.Duration) (Txn, error) {
	ctx, cancel := context.WithTimeout(g.t.m.ctx, timeout)
	defer cancel()
	return g.t.m.opts.Drafts.BeginLate(ctx, BeginRequest{Table: g.tbl, RequestID: g.draft.GroupID, Label: g.label, Lifetime: minLifetime})
}

// beginForLookUp reports whether a look-up by the label of a draft's group tells the truth.
func (g *group) beginForLookUp() bool {
	d := g.draft
	if first := !d.beginning.Swap(true); first {
		tx, err := g.beginLate(LateBeginWait)
		d.late, d.findable = tx, FailedDraft{Unanswered: true, MadeFSM: d.MadeFSM}.Doubt(tx, err) == nil
		close(d.begun)
	}
	<-d.begun
	return d.findable
}

// endDraft ends a group that needs no transaction any more. It aborts one that was begun for a look-up, which the FSM
// grants if it has refused or forgotten the draft.
func (b *batch) endDraft() {
	d := b.draft
	if first := !d.beginning.Swap(true); first {
		close(d.begun)
	}
	<-d.begun
	if d.late.ID != 0 && !d.late.Committed {
		_ = b.abort(d.late, "the group has ended without this transaction") // else it ends with this incarnation
	}
	b.t.m.release(b.group)
}

// unknown is the answer to a sync load whose time is up. It names a label only if a look-up will find that.
func (g *group) unknown() error {
	if found := g.txnID.Load() != 0 || g.draft == nil || g.beginForLookUp(); !found {
		return unknownAsync()
	}
	return unknownSync(g.label)
}

// commitDraft reports whether the group has ended. If it has not, it has an ordinary transaction now, under which
// its rows must be written again. ctx bounds the draft, but not the begin that follows a failure.
func (b *batch) commitDraft(ctx context.Context, awaitVisible bool) (ended bool) {
	m := b.t.m
	tx, out, err := m.opts.Drafts.CommitGroup(ctx, b.draft.Draft, b.tbl, b.blk, cmp.Or(b.tokens.claim(), &txn.Claim{}).Derived)
	if err != nil {
		out.State = txn.Committed
		if tx, err = b.beginAfter(DraftFailure(err, b.draft.MadeFSM)); err != nil {
			b.giveUp(err)
			b.endDraft()
			return true
		}
	}
	b.txn = tx
	b.txnID.Store(tx.ID)
	if !tx.Committed {
		return false
	}
	b.free(b.t)
	if awaitVisible && out.State != txn.Visible { // a repeated commit only waits
		ctx, cancel := context.WithTimeout(m.ctx, m.opts.CommitTimeout)
		defer cancel()
		if later, err := m.sink.Commit(ctx, tx, nil, b.rows); err == nil {
			out = later
		}
	}
	b.committed(out, b.rows, b.reason, b.sealedAt)
	b.endDraft()
	return true
}

// beginAfter asks for the transaction of a failed draft until there is a decision. If the draft surely was not
// committed, its loads wait no longer than for any other begin. An error leaves no transaction open.
func (b *batch) beginAfter(failed FailedDraft) (Txn, error) {
	start := time.Now()
	for pause := newBackoff(); ; {
		tx, err := b.beginLate(callTimeout)
		if err == nil || doriserr.Decided(err) || doriserr.Is(err, doriserr.NotAdmitted) {
			why := cmp.Or(failed.Doubt(tx, err), b.err)
			if why == nil && !tx.Committed {
				why = txn.CheckFence(b.draft.FirstAutoID, tx.AutoFence)
			}
			if err == nil && why != nil {
				_ = b.abort(tx, why.Error()) // else it ends with this incarnation
			}
			if why == nil && err != nil {
				why = notBegun(err)
			}
			return tx, why
		}
		if !failed.Unanswered && time.Since(start) >= joinTimeout {
			b.giveUp(notBegun(err))
		}
		if !pause.Wait(b.t.m.ctx) {
			return Txn{}, cmp.Or(failed.Doubt(tx, errStopping), error(errStopping))
		}
	}
}

// giveUp answers the loads of a draft with err. It may be repeated.
func (b *batch) giveUp(err error) {
	b.free(b.t)
	b.resolve(Outcome{}, err)
	b.leaveLane()
}
