package rpc

import (
	"context"
	"time"

	"dorisgo/rpc/fepb"
)

// AwaitEarlier implements fepb.FrontendServer.
func (s *Server) AwaitEarlier(ctx context.Context, r *fepb.AwaitEarlierRequest) (*fepb.AwaitEarlierReply, error) {
	if err := s.lead(); err != nil {
		return nil, err
	}
	versions, err := s.txns.AwaitEarlier(ctx, r.TxnId, time.Duration(r.WaitMs)*time.Millisecond)
	if err != nil {
		return nil, s.fail(err)
	}
	return &fepb.AwaitEarlierReply{Committed: versions}, nil
}
