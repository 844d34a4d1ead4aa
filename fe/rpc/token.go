package rpc

import (
	"context"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
)

// CheckToken implements fepb.FrontendServer.
func (s *Server) CheckToken(_ context.Context, r *fepb.CheckTokenRequest) (_ *fepb.CheckTokenReply, err error) {
	if err := s.lead(); err != nil {
		return nil, err
	}
	var stored *txn.Holder
	reply := &fepb.CheckTokenReply{}
	s.node.View(func(st *meta.State) {
		stored, reply.BeginBy, err = st.CheckToken(r.TableId, txn.Token{Key: r.Key, Sum: r.Sum})
	})
	if err != nil {
		return nil, s.fail(err)
	}
	if stored != nil {
		reply.Stored = holderPB(stored)
	}
	return reply, nil
}

// taken answers a commit that the log has refused for its tokens.
func (s *Server) taken(r *fepb.CommitRequest, c *txn.Claim) (*fepb.CommitReply, error) {
	reply := &fepb.CommitReply{State: int32(txn.Prepare)}
	var removals []*txn.Removal
	s.node.View(func(st *meta.State) {
		if t := st.Txn(r.TxnId); t != nil && t.State == txn.Prepare {
			for _, h := range st.TakenTokens(t, c) {
				reply.Taken = append(reply.Taken, holderPB(&h))
			}
			if len(c.Derived) > 0 {
				removals = st.Removals(t.TableID)
			}
		}
	})
	if reply.Taken == nil {
		return nil, s.fail(doriserr.New(doriserr.Unknown, "transaction [%d] changed while its tokens were looked up, ask again", r.TxnId))
	}
	for _, removal := range removals {
		encoded, err := meta.EncodeRemoval(removal)
		if err != nil {
			return nil, s.fail(err)
		}
		reply.Removals = append(reply.Removals, encoded)
	}
	return reply, nil
}

// deletions keeps predicates out of the log if the FSM would not keep them, and masks the others, whose values may be what the DELETE erases.
func deletions(in []*fepb.Deletion) (out []meta.Deletion) {
	size := 0
	for _, d := range in {
		next := meta.Deletion{TableID: d.TableId}
		p, _ := block.DecodePredicate(d.Predicate) // nil after an error, which matches all rows
		masked := block.AppendPredicate(nil, p.Masked())
		size += len(masked)
		if size <= txn.MaxRemovalBytes {
			next.Predicate = masked
		}
		out = append(out, next)
	}
	return out
}

func holderPB(h *txn.Holder) *fepb.TokenHolder {
	return &fepb.TokenHolder{Key: h.Key, TxnId: h.TxnID, Label: h.Label, Match: uint32(h.Match), Stamp: h.Stamp, TableEpoch: h.TableEpoch, SchemaVersion: h.SchemaVersion}
}
