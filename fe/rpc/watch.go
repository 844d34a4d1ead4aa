package rpc

import (
	"context"
	"time"

	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// WatchCatalog implements fepb.FrontendServer: what changed since the index that the BE
// has reached, or a snapshot, then what changes. Any FE that has caught up answers.
func (s *Server) WatchCatalog(r *fepb.WatchCatalogRequest, stream fepb.Frontend_WatchCatalogServer) error {
	if err := s.node.CatchUp(stream.Context(), false); err != nil {
		return s.fail(err)
	}
	ticks := time.Tick(time.Second)
	at := r.From
	sent := sentTables{}
	for first := true; ; first = false {
		changed := s.node.CatalogChanged()
		ev, err := s.feed.since(at, sent, s.node.View)
		if err != nil {
			return s.fail(err)
		}
		if ev != nil || first {
			if ev == nil {
				ev = &fepb.CatalogEvent{Index: at}
			}
			ev.LogMark = s.mark()
			if err := stream.Send(ev); err != nil {
				return err
			}
			at = ev.Index
		}
		select {
		case <-stream.Context().Done():
			return stream.Context().Err()
		case <-changed:
		case <-ticks:
			// A sick or leaderless FE may be cut off from the log, so the BE should get its
			// catalog elsewhere. A sound FE sends an empty event as a heartbeat.
			if s.node.Leader() == "" || s.cfg.Unfit != nil && s.cfg.Unfit() != nil {
				return peer.NotLeaderError("")
			}
			if err := stream.Send(&fepb.CatalogEvent{Index: at}); err != nil {
				return err
			}
		}
	}
}

// KeepFeed follows the catalog until ctx ends, so that this FE knows what changed when
// BEs come that followed another one.
func (s *Server) KeepFeed(ctx context.Context) {
	for {
		changed := s.node.CatalogChanged()
		if err := s.feed.keep(s.node.View); err != nil {
			s.log.Error("cannot encode the catalog for backends", "err", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}
