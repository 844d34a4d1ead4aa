package sink

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"dorisgo/be/catalog"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// Writer stores rowsets on a backend, this one or another, durably.
type Writer interface {
	WriteRowsets(ctx context.Context, backendID int64, r *bepb.WriteRowsetsRequest) (*bepb.WriteRowsetsReply, error)
}

// Identity names one incarnation of a BE.
type Identity struct {
	BackendID int64
	BootEpoch uint64
	// Name is the BE in SHOW TRANSACTION: "BE: host".
	Name string
}

// A transaction and its decision are the same for a group as for a load of its own.
type (
	Txn     = groupcommit.Txn
	Outcome = groupcommit.Outcome
)

// Sink writes and commits. It is safe for concurrent use.
type Sink struct {
	id     Identity
	leader peer.Caller
	writer Writer
	log    *slog.Logger
	// streams bounds the blocks of streamed loads that are being written.
	streams     *semaphore.Weighted
	streamBytes int64
	// builds bounds those that are sorted and encoded at the same time, so that
	// small groups find a processor.
	builds *semaphore.Weighted
	// Catalog is needed for groups and partitioned tables.
	Catalog *catalog.Catalog
	// Files says how rowsets become files here, once the feature level allows it.
	Files Files
	level atomic.Uint32
	// VisibleWait is how long a commit waits for VISIBLE before it is reported
	// as committed.
	VisibleWait time.Duration
	// Observe hears how long the steps of loads take: build (sort and encode the
	// rowsets), write (until enough replicas have them), commit (the FE's answer,
	// VISIBLE included if it is waited for). It may be nil.
	Observe func(step string, took time.Duration)
	// Slow reports whether the leader has found a backend slow, which then holds up no write that has a majority. It may be nil.
	Slow func(backendID int64) bool
	// NoteMark is given the mark in the answer to each commit. It may be nil.
	NoteMark func(*fepb.LogMark)
	late     *lateWrites
	drafts   drafts
	// paces maps a table's id to its Pace, unless that is 0.
	paces       sync.Map
	lastColumns atomic.Pointer[tableColumns]
}

// New returns the sink of one incarnation of a BE.
func New(id Identity, leader peer.Caller, writer Writer, log *slog.Logger) *Sink {
	s := &Sink{id: id, leader: leader, writer: writer, log: log, streams: semaphore.NewWeighted(streamBytes), streamBytes: streamBytes,
		builds: semaphore.NewWeighted(int64(max(1, runtime.GOMAXPROCS(0)-1))), VisibleWait: 60 * time.Second, late: newLateWrites()}
	s.drafts.lastID.Store(txn.RandomDraftID())
	return s
}

// Close ends the writes that continue although their loads do not wait for them. Every Write fails then.
func (s *Sink) Close() { s.late.close() }

func (s *Sink) observe(step string, start time.Time) {
	if s.Observe != nil {
		s.Observe(step, time.Since(start))
	}
}

func (s *Sink) owner(epoch uint64) *fepb.Owner {
	return &fepb.Owner{BackendId: s.id.BackendID, BootEpoch: s.id.BootEpoch, OwnerEpoch: epoch}
}

// Begin opens a transaction. Repeating a request id gets the same one. A label
// that another transaction has is a *txn.LabelUsed.
func (s *Sink) Begin(ctx context.Context, r *fepb.BeginRequest) (Txn, error) {
	r.Owner = s.owner(0)
	r.Coordinator = cmp.Or(r.Coordinator, s.id.Name)
	var reply *fepb.BeginReply
	unanswered := false
	err := s.leader.Call(ctx, func(ctx context.Context, c fepb.FrontendClient) (err error) {
		if reply, err = c.Begin(ctx, r); err != nil {
			unanswered = unanswered || mayTakeEffect(doriserr.FromStatus(err))
		}
		return err
	})
	if doriserr.Decided(err) && unanswered && r.Async {
		return Txn{}, fmt.Errorf("%w (%w)", err, groupcommit.ErrUnanswered)
	}
	if err != nil {
		return Txn{}, err
	}
	if reply.ExistingState != 0 {
		return Txn{}, &txn.LabelUsed{Label: reply.Label, TxnID: reply.TxnId, State: txn.State(reply.ExistingState)}
	}
	return Txn{
		ID: reply.TxnId, Label: reply.Label, OwnerEpoch: reply.OwnerEpoch, TableIndex: reply.TableIndex, TableEpoch: r.TableEpoch, BeginFSM: reply.BeginFsm,
		Committed: reply.Committed, ForgottenBefore: reply.ForgottenBefore, AutoFence: reply.AutoFence,
	}, nil
}

// BeginPlanned is Begin for rows that are decoded already. If the table has changed since they were planned, it updates r
// and begins again. The rows keep their columns, as they do if the schema changes a moment later.
func (s *Sink) BeginPlanned(ctx context.Context, r *fepb.BeginRequest) (Txn, error) {
	for {
		tx, err := s.Begin(ctx, r)
		if caughtUp := doriserr.Is(err, doriserr.SchemaChanged) && s.catchUp(ctx); !caughtUp {
			return tx, err
		}
		now, ok := s.Catalog.TableByID(r.TableId)
		if !ok || now.Epoch <= r.TableEpoch && now.SchemaVersion <= r.SchemaVersion {
			return tx, err
		}
		r.TableEpoch, r.SchemaVersion = now.Epoch, now.SchemaVersion
	}
}

func mayTakeEffect(err error) bool {
	return !doriserr.Decided(err) && !doriserr.Is(err, doriserr.NotLeader) && !doriserr.Is(err, doriserr.NotAdmitted)
}

// Commit asks for the decision until it has one or ctx ends. VISIBLE, or
// COMMITTED if visibility is late, is success. An Unknown error means that the
// decision is not known: the caller asks again and deletes nothing. Tokens that other
// transactions have are a *groupcommit.TokensTaken.
func (s *Sink) Commit(ctx context.Context, tx Txn, w *Written, filtered int64, wait time.Duration) (Outcome, error) {
	r := &fepb.CommitRequest{
		TxnId: tx.ID, Owner: s.owner(tx.OwnerEpoch), Partitions: w.Partitions,
		LoadedRows: w.Rows, FilteredRows: filtered, WaitVisibleMs: wait.Milliseconds(), Lost: tx.Lost, Bytes: w.Bytes, Copied: w.Copied, Bases: w.Bases,
		Partial: w.partial, Deletions: w.Deletions,
	}
	if c := tx.Claim; c != nil {
		r.Tokens, r.Derived, r.Repeats, r.Holders = c.Tokens, c.Derived, c.Repeats, c.Holders
		r.RemovalStamp = c.Stamp
	}
	r.Progress = w.Progress
	defer s.observe("commit", time.Now())
	reply, err := s.decide(ctx, r, w)
	if err != nil {
		return Outcome{}, undecided(ctx, err, "the outcome of transaction %d is unknown", tx.ID)
	}
	if len(reply.Taken) > 0 {
		return Outcome{}, tokensTaken(reply)
	}
	return Outcome{State: txn.State(reply.State), Index: reply.Index}, nil
}

// Abort ends a transaction that cannot be committed.
func (s *Sink) Abort(ctx context.Context, tx Txn, reason string) error {
	_, err := peer.Ask(ctx, s.leader, fepb.FrontendClient.Abort, &fepb.AbortRequest{TxnId: tx.ID, Owner: s.owner(tx.OwnerEpoch), Reason: reason})
	return err
}

// Release reports that the WALs of groups are gone.
func (s *Sink) Release(ctx context.Context, txnIDs []int64) error {
	_, err := peer.Ask(ctx, s.leader, fepb.FrontendClient.Release, &fepb.ReleaseRequest{BackendId: s.id.BackendID, BootEpoch: s.id.BootEpoch, TxnIds: txnIDs})
	return err
}

// TakeIDs asks the leader for automatic ids.
func (s *Sink) TakeIDs(ctx context.Context, r *fepb.TakeIDsRequest) (*fepb.TakeIDsReply, error) {
	return peer.Ask(ctx, s.leader, fepb.FrontendClient.TakeIDs, r)
}
