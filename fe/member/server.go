package member

import (
	"context"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// Server answers other frontends.
type Server struct {
	fepb.UnimplementedMembershipServer
	m *Members
}

// Offer makes a server offer the service.
func (m *Members) Offer(srv *peer.Server) {
	s := &Server{m: m}
	fepb.RegisterMembershipServer(srv, s)
	peer.HandleCalls(srv, peer.FrontendPingService, s.Status)
}

// Status implements fepb.MembershipServer.
func (s *Server) Status(_ context.Context, r *fepb.StatusRequest) (*fepb.StatusReply, error) {
	cfg := &s.m.cfg
	is := cfg.Node.Membership()
	reply := s.m.self()
	reply.ClusterId, reply.Founder, reply.Member, reply.Expected = is.Cluster, is.Founder, is.Member, int32(cfg.Expected)
	reply.Leader, reply.LeaderAddr, reply.Term, reply.Dropped = cfg.Node.Leader(), s.m.LeaderAddr(), cfg.Node.Term(), s.m.dropped(r.ServerId)
	var recorded *meta.Frontend
	cfg.Node.View(func(st *meta.State) { recorded, reply.FeatureLevel = st.Frontend(r.ServerId), st.FeatureLevel() })
	if recorded != nil {
		reply.BootEpoch = recorded.BootEpoch
		s.m.calledFrom(recorded, r.RpcAddr)
	}
	if r.ServerId != cfg.Node.ID() {
		caller, _ := s.m.Seen(r.ServerId)
		reply.CallerTerm, reply.CallerApplied = caller.Term, caller.Applied
	}
	if cfg.Health != nil && r.ServerId != "" {
		reply.Health = cfg.Health(r)
	}
	return reply, nil
}

// Promise implements fepb.MembershipServer.
func (s *Server) Promise(_ context.Context, r *fepb.PromiseRequest) (*fepb.PromiseReply, error) {
	if r.ClusterId == "" || r.Founder == "" {
		return nil, doriserr.New(doriserr.Internal, "a promise needs a cluster and its founder")
	}
	return &fepb.PromiseReply{}, s.m.cfg.Node.Promise(r.ClusterId, r.Founder)
}

// Join implements fepb.MembershipServer. The frontend's address is in the log before
// raft looks for it.
func (s *Server) Join(ctx context.Context, r *fepb.JoinRequest) (*fepb.JoinReply, error) {
	node := s.m.cfg.Node
	f, err := meta.DecodeFrontend(r.Frontend)
	if err != nil {
		return nil, doriserr.Wrap(doriserr.Internal, err, "cannot read who joins")
	}
	if is := node.Membership(); is.Cluster != r.ClusterId {
		return nil, doriserr.New(doriserr.Conflict, "this is cluster %s, not %s", is.Cluster, r.ClusterId)
	}
	if _, ready := node.Ready(); !ready {
		return nil, peer.NotLeaderError(s.m.LeaderAddr())
	}
	var known *meta.Frontend
	node.View(func(st *meta.State) { known = st.Frontend(f.ID) })
	if known == nil || known.RaftAddr != f.RaftAddr {
		if _, err := node.Propose(ctx, &meta.RegisterFrontend{Frontend: *f}); err != nil {
			return nil, err
		}
	}
	for _, m := range node.Members() {
		if m.ID == f.ID {
			return &fepb.JoinReply{}, nil
		}
	}
	return &fepb.JoinReply{}, node.AddNonvoter(ctx, f.ID)
}
