package sink

import (
	"context"

	"dorisgo/doriserr"
	"dorisgo/meta/priv"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// Precommit asks for PRECOMMITTED until it has the decision or ctx ends: the
// rows stay pending on every replica until the client's second phase, or until
// the cluster's time for that is over. Errors are those of Commit.
func (s *Sink) Precommit(ctx context.Context, tx Txn, w *Written, filtered int64) error {
	r := &fepb.CommitRequest{
		TxnId: tx.ID, Owner: s.owner(tx.OwnerEpoch), Partitions: w.Partitions,
		LoadedRows: w.Rows, FilteredRows: filtered, TwoPhase: true, Partial: w.partial,
	}
	_, err := s.decide(ctx, r, w)
	return undecided(ctx, err, "the outcome of transaction %d is unknown", tx.ID)
}

// TwoPhase is a client's second phase. Either TxnID or Label may be zero.
type TwoPhase struct {
	RequestID [16]byte
	Who       priv.Who
	DB        string
	TxnID     int64
	Label     string
	Commit    bool
}

// FinishTwoPhase asks for the decision of a second phase. A commit waits for
// VISIBLE; COMMITTED, if visibility is late, is success.
func (s *Sink) FinishTwoPhase(ctx context.Context, t TwoPhase) (txn.State, error) {
	r := &fepb.FinishTwoPhaseRequest{
		RequestId: t.RequestID[:], Db: t.DB, TxnId: t.TxnID, Label: t.Label, Commit: t.Commit, WaitVisibleMs: s.VisibleWait.Milliseconds(),
		User: t.Who.User, Host: t.Who.Host,
	}
	reply, err := peer.Ask(ctx, s.leader, fepb.FrontendClient.FinishTwoPhase, r)
	if err != nil {
		return 0, undecided(ctx, err, "the outcome of the second phase is unknown")
	}
	return txn.State(reply.State), nil
}

// undecided makes the error of a question that ended before its answer Unknown.
func undecided(ctx context.Context, err error, format string, args ...any) error {
	if err != nil && ctx.Err() != nil && !doriserr.Is(err, doriserr.Unknown) {
		return doriserr.Wrap(doriserr.Unknown, err, format, args...)
	}
	return err
}
