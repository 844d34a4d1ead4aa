package rpc

import (
	"context"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
	"dorisgo/storage"
	"dorisgo/storage/rowio"
	"dorisgo/storage/salvage"
	"dorisgo/storage/tablet"
)

// CheckTablet implements bepb.BackendServer.
func (s *Server) CheckTablet(ctx context.Context, r *bepb.CheckTabletRequest) (*bepb.CheckTabletReply, error) {
	sum, err := storage.WhenPublished(ctx, s.Engine, storage.PublishWait(false), func() (rowio.ContentSum, error) {
		return s.Engine.Checksum(ctx, r.PartitionId, r.TabletId, r.ReplicaId, r.Version)
	})
	if rowio.IsDamage(err) {
		err = doriserr.New(doriserr.Corrupt, "%v", err)
	}
	return &bepb.CheckTabletReply{Sum: sum.Sum, Rows: sum.Rows, ColdId: sum.ColdID}, err
}

// MeasureTablet implements bepb.BackendServer. It changes no row, so any leader may ask.
func (s *Server) MeasureTablet(ctx context.Context, r *bepb.MeasureTabletRequest) (*bepb.MeasureTabletReply, error) {
	c, err := storage.WhenPublished(ctx, s.Engine, storage.PublishWait(true), func() (tablet.Contents, error) {
		return s.Engine.Measure(ctx, r.PartitionId, r.TabletId, r.Version, r.Shrink)
	})
	return &bepb.MeasureTabletReply{Bytes: c.Bytes, GrownBytes: c.Grown, MostBytes: c.MostBytes, HasRows: c.HasRows, Empty: c.Empty, Local: !c.Cold}, err
}

// DistrustReplica implements bepb.BackendServer.
func (s *Server) DistrustReplica(ctx context.Context, r *bepb.DistrustReplicaRequest) (*bepb.DistrustReplicaReply, error) {
	if err := s.fence.check(r.MetaEpoch, r.Term); err != nil {
		return nil, err
	}
	err := s.Engine.Distrust(ctx, r.PartitionId, storage.TabletReplica{TabletID: r.TabletId, ReplicaID: r.ReplicaId})
	return &bepb.DistrustReplicaReply{}, err
}

// Salvage implements bepb.BackendServer.
func (s *Server) Salvage(ctx context.Context, r *bepb.SalvageRequest) (*bepb.SalvageReply, error) {
	replica, reply := storage.TabletReplica{TabletID: r.TabletId, ReplicaID: r.ReplicaId, FromClone: r.FromClone}, &bepb.SalvageReply{}
	if r.Step == bepb.SalvageRequest_SUPERSEDE {
		return reply, s.Engine.Supersede(r.PartitionId, replica, r.Version, r.SalvageId)
	}
	o := salvage.Options{Accept: r.Step == bepb.SalvageRequest_ACCEPT_LOSS, MaxRows: r.MaxRows, MaxMissing: r.MaxMissing, ID: r.SalvageId}
	res, err := storage.WhenPublished(ctx, s.Engine, storage.PublishWait(false), func() (salvage.Result, error) {
		return s.Engine.Salvage(ctx, r.PartitionId, replica, r.Version, o)
	})
	reply.Superseded, reply.RebuiltIndex = res.Superseded, res.RebuiltIndex
	for _, l := range res.Lost {
		reply.Lost = append(reply.Lost, &bepb.LostRowset{
			Path: strings.ToValidUTF8(l.Path, "?"), KeysPath: strings.ToValidUTF8(l.KeysPath, "?"), Start: l.Start, End: l.End, Rows: l.Rows,
			FirstKey: []byte(l.FirstKey), LastKey: []byte(l.LastKey), Unpublished: l.Unpublished, Missing: l.Missing,
		})
	}
	return reply, err
}
