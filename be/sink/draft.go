package sink

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// A draft is written first, and then begun and committed by one command (docs/internals/protocol/commit.md#drafts).

const (
	// draftWait bounds the write of a draft, and then the request for its commit. Half of that is for the wait for VISIBLE.
	draftWait = 10 * time.Second
	// draftPause is how long a table's loads begin first after one of its drafts has failed, since the next draft
	// would probably be written in vain too.
	draftPause = time.Second
)

// drafts is what a Sink keeps for its drafts.
type drafts struct {
	lastID atomic.Int64
	// clock is the FSM's, as of the last heartbeat.
	clock atomic.Int64
	// paused has the ids of the tables that wait for draftPause to end.
	paused sync.Map
}

// NoteClock records a time that the FSM's clock has reached.
func (s *Sink) NoteClock(fsmMs int64) { s.drafts.clock.Store(fsmMs) }

// MayDraft reports whether rows that were planned on t should be tried as a draft, and returns a past time of the FSM's clock.
func (s *Sink) MayDraft(t *meta.Table) (nowFSM int64, ok bool) {
	_, paused := s.drafts.paused.Load(t.ID)
	return s.drafts.clock.Load(), t.Rewrite == nil && !paused && !s.Catalog.Decommissioned(s.id.BackendID)
}

// AwaitBegun is AwaitEarlier for a draft. It waits for the table's async groups that have begun so far.
func (s *Sink) AwaitBegun(ctx context.Context, tableID int64, wait time.Duration) (versions map[int64]int64, barrier int64, _ error) {
	r, err := peer.Ask(ctx, s.leader, fepb.FrontendClient.AwaitEarlier, &fepb.AwaitEarlierRequest{TableId: tableID, WaitMs: wait.Milliseconds()})
	return r.GetCommitted(), r.GetBarrier(), err
}

// CommitDraft writes rows that were planned on t, and asks for their commit. It fills in what d says of the
// backend and the table. The transaction is that of the first member.
//
// After any error, each load must begin a transaction under its request id. That begin finds the draft if it was
// committed, and otherwise keeps it from ever being committed: see groupcommit.FailedDraft.
func (s *Sink) CommitDraft(ctx context.Context, d txn.Draft, t *meta.Table, rows *block.Block, derived txn.Tokens, wait time.Duration) (Txn, Outcome, error) {
	now, _ := s.Catalog.TableByID(t.ID)
	if now == nil || now.Epoch != t.Epoch || now.SchemaVersion != t.SchemaVersion {
		return Txn{}, Outcome{}, doriserr.New(doriserr.SchemaChanged, "table %s has changed", t.Name)
	}
	if _, ok := s.MayDraft(now); !ok {
		return Txn{}, Outcome{}, doriserr.New(doriserr.Blocked, "table %s takes no drafts at the moment", t.Name)
	}
	d.ID, d.TableID, d.TableIndex, d.Coordinator = s.drafts.lastID.Add(1), now.ID, now.ModIndex, s.id.Name
	tx := Txn{ID: d.ID, OwnerEpoch: 1, TableEpoch: now.Epoch}
	if len(d.Members) == 0 {
		tx.Label = txn.GroupLabel(d.GroupID)
	}
	var reply *fepb.CommitReply
	writing, cancel := context.WithTimeout(ctx, draftWait)
	defer cancel()
	w, err := s.Write(writing, tx, now, rows, false)
	if err == nil {
		s.notePace(now.ID, w)
		reply, err = s.askForDraft(ctx, &d, w, derived, min(wait, draftWait/2))
	}
	if err != nil {
		s.draftFailed(&d, err)
		return Txn{}, Outcome{}, err
	}
	tx.ID, tx.Committed = reply.TxnId, true
	return tx, Outcome{State: txn.State(reply.State), Index: reply.Index}, nil
}

func (s *Sink) askForDraft(ctx context.Context, d *txn.Draft, w *Written, derived txn.Tokens, wait time.Duration) (reply *fepb.CommitReply, _ error) {
	defer s.observe("commit", time.Now())
	ctx, cancel := context.WithTimeout(ctx, draftWait)
	defer cancel()
	r := &fepb.CommitRequest{
		Owner: s.owner(1), Partitions: w.Partitions, LoadedRows: w.Rows, Bytes: w.Bytes, WaitVisibleMs: wait.Milliseconds(), Partial: w.partial, Derived: derived,
		Draft: &fepb.Draft{
			Id: d.ID, MadeFsm: d.MadeFSM, TableId: d.TableID, TableIndex: d.TableIndex,
			Members: d.Members, GroupId: d.GroupID[:], TimeoutMs: d.TimeoutMs, Coordinator: d.Coordinator, Barrier: d.Barrier, FirstAutoId: d.FirstAutoID,
		},
	}
	unanswered := false
	err := s.leader.Call(ctx, func(ctx context.Context, c fepb.FrontendClient) (err error) {
		if reply, err = c.Commit(ctx, r); err != nil {
			unanswered = unanswered || mayTakeEffect(doriserr.FromStatus(err)) && !peer.NotSent(err)
		}
		return err
	})
	switch {
	case err != nil && unanswered:
		return nil, fmt.Errorf("%w (%w)", err, groupcommit.ErrUnanswered)
	case err == nil && s.NoteMark != nil:
		s.NoteMark(reply.LogMark)
	}
	return reply, err
}

// draftFailed pauses the drafts of a table, unless the cause concerns only this draft: a change of the
// table, or a load that has a transaction already.
func (s *Sink) draftFailed(d *txn.Draft, err error) {
	s.log.Debug("a draft has failed, so its loads begin transactions", "table_id", d.TableID, "draft_id", d.ID, "err", err)
	if doriserr.Is(err, doriserr.SchemaChanged) || doriserr.Is(err, doriserr.Conflict) && !errors.Is(err, groupcommit.ErrUnanswered) {
		return
	}
	table := d.TableID
	if _, paused := s.drafts.paused.LoadOrStore(table, true); !paused {
		time.AfterFunc(draftPause, func() { s.drafts.paused.Delete(table) })
	}
}
