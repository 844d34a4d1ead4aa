package fe

import (
	"context"

	"dorisgo/doriserr"
	fehttp "dorisgo/fe/http"
	ferpc "dorisgo/fe/rpc"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// server answers other nodes: backends by ferpc.Server, and frontends also what their
// clients ask for.
type server struct {
	*ferpc.Server
	n *Node
}

// Show implements fepb.FrontendServer.
func (s server) Show(ctx context.Context, r *fepb.ShowRequest) (*fepb.ShowReply, error) {
	if _, ready := s.n.Raft.Ready(); !ready {
		return nil, peer.NotLeaderError(s.n.changer.leaderAddr())
	}
	return s.n.Exec.RunForwarded(ctx, r)
}

// MayStop implements fepb.FrontendServer.
func (s server) MayStop(_ context.Context, r *fepb.MayStopRequest) (*fepb.MayStopReply, error) {
	if _, ready := s.n.Raft.Ready(); !ready {
		return nil, peer.NotLeaderError(s.n.changer.leaderAddr())
	}
	beats, health := s.n.Reports.LastBeats(), s.n.router.Health()
	up := func(b *meta.Backend) bool { return health.Answers(b) && !beats[b.ID].Stopping }
	return &fepb.MayStopReply{Awaited: s.n.facts.MayStop(r, up)}, nil
}

// Replaceable implements fepb.FrontendServer.
func (s server) Replaceable(_ context.Context, r *fepb.ReplaceableRequest) (*fepb.ReplaceableReply, error) {
	if _, ready := s.n.Raft.Ready(); !ready {
		return nil, peer.NotLeaderError(s.n.changer.leaderAddr())
	}
	return &fepb.ReplaceableReply{TabletIds: meta.CopyOf(s.n.Raft).Replaceable(r.BackendId)}, nil
}

// Processes implements fepb.FrontendServer.
func (s server) Processes(context.Context, *fepb.ProcessesRequest) (*fepb.ProcessesReply, error) {
	return &fepb.ProcessesReply{Processes: s.n.facts.Processes.ProcessList()}, nil
}

// SlowQueries implements fepb.FrontendServer.
func (s server) SlowQueries(_ context.Context, r *fepb.SlowQueriesRequest) (*fepb.SlowQueriesReply, error) {
	return &fepb.SlowQueriesReply{Queries: s.n.facts.Slow.Latest(r)}, nil
}

// Kill implements fepb.FrontendServer.
func (s server) Kill(_ context.Context, r *fepb.KillRequest) (*fepb.KillReply, error) {
	found, err := s.n.facts.Kill(r)
	return &fepb.KillReply{Found: found}, err
}

// Redirect implements fepb.FrontendServer.
func (s server) Redirect(ctx context.Context, r *fepb.RedirectRequest) (*fepb.RedirectReply, error) {
	if s.n.readiness.ready() != nil {
		return nil, doriserr.New(doriserr.NotAdmitted, "this frontend does not serve HTTP")
	}
	return fehttp.Redirect(ctx, s.n.front, r)
}

// otherFrontends are the other frontends for exec.
type otherFrontends struct{ n *Node }

// clientOf returns a client of another frontend.
func (n *Node) clientOf(f *meta.Frontend) fepb.FrontendClient {
	return n.cfg.Pool.Frontend(peer.Node{UUID: f.ID, Addr: f.RPCAddr})
}

// Show implements cluster.Frontends.
func (c otherFrontends) Show(ctx context.Context, r *fepb.ShowRequest) (*fepb.ShowReply, error) {
	return peer.Ask(ctx, c.n.changer.toLeader(), fepb.FrontendClient.Show, r)
}

// Processes implements cluster.Frontends.
func (c otherFrontends) Processes(ctx context.Context, f *meta.Frontend) ([]*fepb.Process, error) {
	r, err := c.n.clientOf(f).Processes(ctx, &fepb.ProcessesRequest{})
	return r.GetProcesses(), err
}

// SlowQueries implements cluster.Frontends.
func (c otherFrontends) SlowQueries(ctx context.Context, f *meta.Frontend, r *fepb.SlowQueriesRequest) ([]*fepb.SlowQuery, error) {
	reply, err := c.n.clientOf(f).SlowQueries(ctx, r)
	return reply.GetQueries(), err
}

// Kill implements cluster.Frontends.
func (c otherFrontends) Kill(ctx context.Context, f *meta.Frontend, r *fepb.KillRequest) (found bool, err error) {
	reply, err := c.n.clientOf(f).Kill(ctx, r)
	return reply.GetFound(), err
}
