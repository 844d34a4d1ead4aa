package sink

import (
	"context"

	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// EnsureTable has the leader create a table or add columns, and waits until the copy of the
// catalog has them. The reply says if the leader will not.
func (s *Sink) EnsureTable(ctx context.Context, r *fepb.EnsureTableRequest) (*fepb.EnsureTableReply, error) {
	ctx, cancel := context.WithTimeout(ctx, coverWait)
	defer cancel()
	reply, err := peer.Ask(ctx, s.leader, fepb.FrontendClient.EnsureTable, r)
	if err != nil {
		return nil, err
	}
	return reply, s.Catalog.Wait(ctx, reply.Index)
}
