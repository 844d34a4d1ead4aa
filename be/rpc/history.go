package rpc

import (
	"context"
	"slices"

	"dorisgo/rpc/bepb"
)

// Partitions implements bepb.BackendServer. What it says of publishes is durable: others
// are told to continue from there.
func (s *Server) Partitions(ctx context.Context, r *bepb.PartitionsRequest) (*bepb.PartitionsReply, error) {
	if err := s.fence.check(r.MetaEpoch, r.Term); err != nil {
		return nil, err
	}
	if err := s.Engine.SyncPublished(ctx); err != nil {
		return nil, err
	}
	reply := &bepb.PartitionsReply{}
	for id, version := range r.Known {
		through := s.Engine.PublishedVersion(id)
		after, txns, err := s.Engine.PublishedTxns(id, version)
		if err != nil {
			return nil, err
		}
		published := &bepb.PublishedTxns{Through: through, Txns: &bepb.PartitionTxns{PartitionId: id, After: after}}
		for _, t := range txns {
			published.Txns.TxnIds, published.Groups = append(published.Txns.TxnIds, t.ID), append(published.Groups, t.Group)
			published.CountsAs, published.Forget = append(published.CountsAs, t.CountsAs), append(published.Forget, t.Forget)
		}
		reply.Published = append(reply.Published, published)
	}
	for _, i := range slices.Concat(s.Engine.Replicas(), s.Engine.Removed()) {
		if _, asked := r.Known[i.PartitionID]; asked {
			reply.Replicas = append(reply.Replicas, &bepb.HeldReplica{TabletId: i.TabletID, ReplicaId: i.ReplicaID, Through: i.Through, Hole: i.Hole})
		}
	}
	for _, p := range r.Named {
		written, err := s.Engine.Written(p.PartitionId, p.After, p.TxnIds)
		if err != nil {
			return nil, err
		}
		for _, w := range written {
			out := &bepb.WrittenRowsets{PartitionId: p.PartitionId, TxnId: w.TxnID, TabletId: w.TabletID, OwnerEpoch: w.OwnerEpoch}
			for _, id := range w.Rowsets {
				out.RowsetIds = append(out.RowsetIds, id[:])
			}
			reply.Written = append(reply.Written, out)
		}
	}
	return reply, nil
}
