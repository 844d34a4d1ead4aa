package be

import (
	"context"
	"time"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// Load runs one load for an FE in the same process, on the caller's goroutine. ctx
// carries the load's deadline.
func (n *Node) Load(ctx context.Context, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	if !n.inflight.admit() {
		return nil, errStopping
	}
	start := time.Now()
	reply, err := n.loads.load(ctx, item)
	n.loads.done(item.TableId, start, item.Rows, err)
	return reply, err
}

// Lookup reads rows by key for an FE in the same process, on the caller's goroutine.
func (n *Node) Lookup(ctx context.Context, r *bepb.LookupRequest) (*bepb.LookupReply, error) {
	if !n.inflight.admit() {
		return nil, doriserr.New(doriserr.Stopping, "the backend is stopping")
	}
	defer n.inflight.leave()
	return n.executor.Lookup(ctx, r)
}
