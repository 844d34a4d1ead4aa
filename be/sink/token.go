package sink

import (
	"context"
	"errors"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// CheckToken is meta.State.CheckToken on the leader. Without an answer in time it returns zeros, which
// leaves the decision to the commit.
func (s *Sink) CheckToken(ctx context.Context, tableID int64, t txn.Token, wait time.Duration) (stored *txn.Holder, beginBy int64, _ error) {
	ctx, cancel := context.WithTimeout(ctx, wait)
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
	out, err := s.commitWhole(ctx, tx, w, filtered, wait)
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

// commitWhole is Commit for one load whose rows cannot be divided. A repeat is stored again if a removal has reached one of its partitions.
func (s *Sink) commitWhole(ctx context.Context, tx Txn, w *Written, filtered int64, wait time.Duration) (Outcome, error) {
	out, err := s.Commit(ctx, tx, w, filtered, wait)
	taken, ok := errors.AsType[*groupcommit.TokensTaken](err)
	if !ok {
		return out, err
	}
	h := &taken.Holders[0]
	if !slices.ContainsFunc(taken.Removals, func(r *txn.Removal) bool { return r.Follows(h.Stamp, h.TableEpoch) && s.reaches(r, w) }) {
		taken.Removals = nil
		return out, taken
	}
	tx.Claim = new(*tx.Claim)
	tx.Claim.Restore(h, taken.Removals)
	return s.commitWhole(ctx, tx, w, filtered, wait)
}

// reaches reports whether a removal may concern one of the partitions that were written.
func (s *Sink) reaches(r *txn.Removal, w *Written) bool {
	t, known := s.Catalog.TableByID(w.TableID)
	return !known || len(r.Spans) == 0 || slices.ContainsFunc(w.Partitions, func(written *fepb.PartitionWrite) bool {
		p := t.PartitionByID(written.PartitionId)
		return p == nil || slices.ContainsFunc(r.Spans, func(s txn.Span) bool { return p.Meets(meta.Span{From: string(s.From), To: string(s.To)}) })
	})
}

func tokensTaken(reply *fepb.CommitReply) error {
	taken := &groupcommit.TokensTaken{}
	for _, h := range reply.Taken {
		taken.Holders = append(taken.Holders, *holder(h))
	}
	for _, encoded := range reply.Removals {
		r, err := meta.DecodeRemoval(encoded)
		if err != nil {
			return err
		}
		taken.Removals = append(taken.Removals, r)
	}
	return taken
}

func holder(h *fepb.TokenHolder) *txn.Holder {
	if h == nil {
		return nil
	}
	return &txn.Holder{Key: h.Key, TxnID: h.TxnId, Label: h.Label, Match: txn.Match(h.Match), Stamp: h.Stamp, TableEpoch: h.TableEpoch, SchemaVersion: h.SchemaVersion}
}
