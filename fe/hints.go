package fe

import (
	"context"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

const (
	// hintPause is the pause before the leader is asked for its hints again.
	hintPause = 200 * time.Millisecond
	// hintSilence is how long a leader may be silent, which sends them every second.
	hintSilence = 3 * time.Second
)

// followHints routes by the leader's hints while another frontend leads. What this one
// knows as leader it routes by anyway.
func (n *Node) followHints() {
	for ; n.ctx.Err() == nil; retry.Sleep(n.ctx, hintPause) {
		if addr := n.changer.leaderAddr(); addr != "" && !n.Raft.IsLeader() {
			if err := n.hintsOf(addr); err != nil && n.ctx.Err() == nil {
				n.log.Debug("the leader's hints for routing ended", "leader", addr, "err", err)
			}
		}
	}
}

// hintsOf follows the hints of the frontend at an address as long as it leads.
func (n *Node) hintsOf(addr string) error {
	ctx, cancel := context.WithCancel(n.ctx)
	defer cancel()
	silent := time.AfterFunc(hintSilence, cancel)
	defer silent.Stop()
	stream, err := n.cfg.Pool.Frontend(peer.Node{Addr: addr}).WatchHints(ctx, &fepb.WatchHintsRequest{})
	if err != nil {
		return err
	}
	for {
		h, err := stream.Recv()
		if err != nil {
			return err
		}
		silent.Reset(hintSilence)
		n.router.Hint(h)
	}
}
