package fe

import (
	"cmp"
	"context"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/fe/fitness"
	"dorisgo/internal/probe"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

func (n *Node) newFitness() *fitness.Monitor {
	disk := &probe.Disk{FS: vfs.Default, Dir: n.cfg.Raft.Dir}
	if n.cfg.Raft.InMemory {
		disk = &probe.Disk{FS: cmp.Or[vfs.FS](n.cfg.ProbedFS, vfs.NewMem())}
	}
	return &fitness.Monitor{
		Node: n.Raft, Reach: n.health.Reach, Notices: n.refusals.Notices, Disk: disk, Logger: n.log, AskLarge: n.cfg.Pool.PingFrontendLarge,
		Ask: func(ctx context.Context, to peer.Node) (*fepb.FrontendHealth, error) {
			reply, err := n.cfg.Pool.PingFrontend(ctx, to, &fepb.StatusRequest{ServerId: n.Raft.ID(), Health: n.reportedHealth()})
			return reply.GetHealth(), err
		},
	}
}

// reportedHealth is nil once this frontend stops, so that no other one gives way to it.
func (n *Node) reportedHealth() *fepb.FrontendHealth {
	if n.readiness.stopping.Load() {
		return nil
	}
	return n.fitness.Health()
}

func (n *Node) exchangeHealth(r *fepb.StatusRequest) *fepb.FrontendHealth {
	n.fitness.Hear(r.ServerId, r.Health)
	return n.reportedHealth()
}
