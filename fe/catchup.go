package fe

import (
	"context"
	"time"

	"dorisgo/raftfsm"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// askLeader is the ReadIndex of the FE that leads.
func (n *Node) askLeader(ctx context.Context, strong bool) (raftfsm.Committed, error) {
	r, err := peer.Ask(ctx, n.changer.toLeader(), fepb.FrontendClient.ReadIndex, &fepb.ReadIndexRequest{Strong: strong})
	return raftfsm.Committed{Index: r.GetIndex(), Term: r.GetTerm()}, err
}

func (n *Node) askLease(ctx context.Context) (_ raftfsm.Committed, granted bool) {
	r, err := peer.Ask(ctx, n.changer.toLeader(), fepb.FrontendClient.ReadIndex, &fepb.ReadIndexRequest{Lease: true})
	return raftfsm.Committed{Index: r.GetIndex(), Term: r.GetTerm()}, err == nil && r.Leased
}

// Without a leader, a frontend asks backendsAsked backends for their catalog, and waits up to backendsWait for one that has a lease.
const (
	backendsAsked = 3
	backendsWait  = 500 * time.Millisecond
)

// askBackends is raftfsm.Config.AskBackends. One backend with a lease is enough, since DDL waits for all of those.
func (n *Node) askBackends(ctx context.Context) (newest uint64, leased bool) {
	ctx, cancel := context.WithTimeout(ctx, backendsWait)
	defer cancel()
	replies, asked := make(chan *bepb.StatusReply, backendsAsked), 0
	for _, b := range n.catalog.LiveBackends() {
		if n.router.Pinged()[b.ID] >= fepb.Suspicion_SILENT {
			continue
		}
		asked++
		go func() { // ends with ctx
			reply, _ := n.Backends.Dial(b).Status(ctx, &bepb.StatusRequest{Ping: true})
			replies <- reply
		}()
		if asked == backendsAsked {
			break
		}
	}
	for ; asked > 0 && !leased; asked-- {
		reply := <-replies
		newest, leased = max(newest, reply.GetCatalogIndex()), reply.GetCatalogLeased()
	}
	return newest, leased
}
