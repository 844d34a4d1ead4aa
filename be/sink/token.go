package sink

import (
	"context"
	"errors"
	"time"

	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// checkTokenWait is how long a load waits to learn whether its token is known. Async loads continue
// without a leader.
const checkTokenWait = 500 * time.Millisecond

// CheckToken is meta.State.CheckToken on the leader. Without an answer it returns zeros, which
// leaves the decision to the commit.
func (s *Sink) CheckToken(ctx context.Context, tableID int64, t txn.Token) (stored *txn.Holder, beginBy int64, _ error) {
	ctx, cancel := context.WithTimeout(ctx, checkTokenWait)
	defer cancel()
	reply, err := peer.Ask(ctx, s.leader, fepb.FrontendClient.CheckToken, &fepb.CheckTokenRequest{TableId: tableID, Key: t.Key, Sum: t.Sum})
	if doriserr.Is(err, doriserr.TokenUsed) || doriserr.Is(err, doriserr.ExceededLimit) {
		return nil, 0, err
	}
	return holder(reply.GetStored()), reply.GetBeginBy(), nil
}

// CommitLoad is Commit for a transaction of one load, which may have a token. A repeat
// is committed without its rows, and the outcome names who has them.
func (s *Sink) CommitLoad(ctx context.Context, tx Txn, token txn.Token, w *Written, filtered int64, wait time.Duration) (Outcome, error) {
	if token.Key != 0 {
		tx.Claim = &txn.Claim{}
		tx.Claim.Add(token)
	}
	out, err := s.Commit(ctx, tx, w, filtered, wait)
	taken, ok := errors.AsType[*groupcommit.TokensTaken](err)
	if !ok {
		return out, err
	}
	h := &taken.Holders[0]
	if err := h.Err(); err != nil {
		return Outcome{}, err
	}
	tx.Claim = &txn.Claim{}
	tx.Claim.LeaveOut(h)
	out, err = s.Commit(ctx, tx, &Written{}, 0, wait)
	out.Repeats = h
	return out, err
}

func holder(h *fepb.TokenHolder) *txn.Holder {
	if h == nil {
		return nil
	}
	return &txn.Holder{Key: h.Key, TxnID: h.TxnId, Label: h.Label, Match: txn.Match(h.Match)}
}
