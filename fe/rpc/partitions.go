package rpc

import (
	"context"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// AddPartitions implements fepb.FrontendServer.
func (s *Server) AddPartitions(ctx context.Context, r *fepb.AddPartitionsRequest) (*fepb.AddPartitionsReply, error) {
	c, err := meta.DecodeCommand(r.Command)
	if err := s.lead(); err != nil {
		return nil, err
	}
	switch c := c.(type) {
	case *meta.AddPartitions:
		err = s.cfg.Partitions.AddAutomatic(ctx, c)
	case *meta.StageOverwrite:
		_, err = s.node.Propose(ctx, c)
	default:
		err = doriserr.New(doriserr.Internal, "the request has no add_partitions: %v", err)
	}
	if err != nil {
		return nil, s.fail(err)
	}
	return &fepb.AddPartitionsReply{Index: meta.Read(s.node, (*meta.State).CatalogIndex)}, nil
}
