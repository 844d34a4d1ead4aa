package rpc

import (
	"context"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// GroupTable implements fepb.FrontendServer.
func (s *Server) GroupTable(ctx context.Context, r *fepb.GroupTableRequest) (*fepb.GroupTableReply, error) {
	if err := s.lead(); err != nil {
		return nil, err
	}
	var t *meta.Table
	if s.node.View(func(st *meta.State) { t = st.GroupTable(r.TableId) }); t == nil {
		return nil, s.refuse(ctx, doriserr.New(doriserr.UnknownTable, "table %d does not exist", r.TableId))
	}
	encoded, err := meta.EncodeTable(t)
	if err != nil {
		return nil, s.fail(err)
	}
	return &fepb.GroupTableReply{Table: encoded}, nil
}
