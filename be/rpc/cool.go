package rpc

import (
	"context"
	"errors"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
	"dorisgo/storage"
	"dorisgo/storage/clone"
	"dorisgo/storage/tablet"
)

// CoolTablet implements bepb.BackendServer.
func (s *Server) CoolTablet(ctx context.Context, r *bepb.CoolTabletRequest) (*bepb.CoolTabletReply, error) {
	if err := s.fence.check(r.MetaEpoch, r.Term); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.Stopping, cancel)()
	replica := storage.TabletReplica{TabletID: r.TabletId, ReplicaID: r.ReplicaId}
	var census bepb.Census
	state, err := storage.WhenPublished(ctx, s.Engine, storage.PublishWait(true), func() (_ tablet.ColdState, err error) {
		defer doriserr.Catch(s.Logger, &err)
		switch {
		case r.SourceId != 0:
			err = s.adopt(ctx, r, replica)
		case r.Compact:
			err = s.Engine.CompactCold(ctx, r.PartitionId, replica, r.Version)
		case r.Census:
			census.Live, census.Held, err = s.Engine.ObjectsOf(ctx, r.PartitionId, replica, r.Version)
		}
		if err != nil {
			return tablet.ColdState{}, err
		}
		return s.Engine.Cool(ctx, r.PartitionId, replica, r.Version, r.Location)
	})
	return &bepb.CoolTabletReply{
		Id: state.ID, Through: state.Through, Bytes: state.Bytes, Warm: state.Warm, Weight: state.Weight, Debt: int32(state.Debt), Census: &census,
	}, err
}

func (s *Server) adopt(ctx context.Context, r *bepb.CoolTabletRequest, replica storage.TabletReplica) error {
	target, err := clone.Adopt(ctx, s.Engine, r.PartitionId, replica, r.Version)
	if err != nil {
		return err
	}
	_, err = s.fill(ctx, target, r.SourceId, &bepb.FetchTabletRequest{PartitionId: r.PartitionId, TabletId: r.TabletId, Version: r.Version})
	return errors.Join(err, target.Close())
}
