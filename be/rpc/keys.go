package rpc

import (
	"context"

	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
	"dorisgo/rpc/schema"
	"dorisgo/storage"
)

// HasKeys implements bepb.BackendServer.
func (s *Server) HasKeys(ctx context.Context, r *bepb.HasKeysRequest) (*bepb.HasKeysReply, error) {
	return hasKeys(ctx, s.Engine, r)
}

// HasKeys asks a backend which keys have a row.
func (p *Peers) HasKeys(ctx context.Context, id int64, r *bepb.HasKeysRequest) (*bepb.HasKeysReply, error) {
	if id == p.Self {
		return hasKeys(ctx, p.Engine, r)
	}
	to, err := p.liveNode(id)
	if err != nil {
		return nil, err
	}
	return p.Pool.Backend(to).HasKeys(ctx, r)
}

// Lookup reads rows by key from another backend.
func (p *Peers) Lookup(ctx context.Context, id int64, r *bepb.LookupRequest) (*bepb.LookupReply, error) {
	to, err := p.liveNode(id)
	if err != nil {
		return nil, err
	}
	return peer.Call[bepb.LookupReply](ctx, p.Pool.Calls(to, peer.LookupService), r)
}

func hasKeys(ctx context.Context, e *storage.Engine, r *bepb.HasKeysRequest) (*bepb.HasKeysReply, error) {
	if err := e.WaitPublished(ctx, r.PartitionId, r.LeastVersion); err != nil {
		return nil, err
	}
	found, err := e.HasKeys(ctx, r.PartitionId, r.TabletId, r.Keys)
	reply := &bepb.HasKeysReply{Found: found}
	if err != nil || len(r.Measure) == 0 {
		return reply, err
	}
	l := storage.Lookup{PartitionID: r.PartitionId, TabletID: r.TabletId, Version: e.PublishedVersion(r.PartitionId), Columns: schema.FromPB(r.Measure)}
	rows, _, err := e.RowsByKey(ctx, l, r.Keys)
	for i := 0; err == nil && rows.Rows() > 0 && i < rows.NumCols(); i++ {
		reply.Sizes = append(reply.Sizes, int64(len(rows.Col(i).Raw(0))))
	}
	return reply, err
}
