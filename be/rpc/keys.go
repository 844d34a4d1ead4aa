package rpc

import (
	"context"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
	"dorisgo/storage"
)

// HasKeys implements bepb.BackendServer.
func (s *Server) HasKeys(ctx context.Context, r *bepb.HasKeysRequest) (*bepb.HasKeysReply, error) {
	found, err := hasKeys(ctx, s.Engine, r)
	return &bepb.HasKeysReply{Found: found}, doriserr.ToStatus(err)
}

// HasKeys asks a backend which keys have a row.
func (p *Peers) HasKeys(ctx context.Context, id int64, r *bepb.HasKeysRequest) ([]bool, error) {
	if id == p.Self {
		return hasKeys(ctx, p.Engine, r)
	}
	if b, ok := p.Catalog.Backend(id); ok && !b.Alive {
		return nil, doriserr.New(doriserr.NoBackend, "it is not alive")
	}
	c, err := p.client(id)
	if err != nil {
		return nil, err
	}
	reply, err := c.HasKeys(ctx, r)
	return reply.GetFound(), doriserr.FromStatus(err)
}

func hasKeys(ctx context.Context, e *storage.Engine, r *bepb.HasKeysRequest) ([]bool, error) {
	if err := e.WaitPublished(ctx, r.PartitionId, r.LeastVersion); err != nil {
		return nil, err
	}
	return e.HasKeys(ctx, r.PartitionId, r.TabletId, r.Keys)
}
