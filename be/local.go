package be

import (
	"context"

	"dorisgo/be/inflight"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// Load runs one load for an FE in the same process, on the caller's goroutine. ctx
// carries the load's deadline.
func (n *Node) Load(ctx context.Context, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	return n.loads.Load(ctx, item)
}

// Lookup reads rows by key for an FE in the same process, on the caller's goroutine.
func (n *Node) Lookup(ctx context.Context, r *bepb.LookupRequest) (*bepb.LookupReply, error) {
	if !n.inflight.Enter() {
		return nil, doriserr.New(doriserr.Stopping, "the backend is stopping")
	}
	defer n.inflight.Leave()
	return n.executor.Lookup(ctx, r)
}

// Scan reads a plain scan for an FE in the same process, on the caller's goroutine.
func (n *Node) Scan(ctx context.Context, r *bepb.QueryRequest, take func(*block.Block) error) error {
	return n.whileRunning(ctx, &n.inflight, func(ctx context.Context) error { return n.executor.Scan(ctx, r, take) })
}

// Query runs a query without picks or an outfile for an FE in the same process. It may change r.
func (n *Node) Query(ctx context.Context, r *bepb.QueryRequest, chunks chan<- *bepb.QueryChunk) error {
	return n.whileRunning(ctx, &n.localQueries, func(ctx context.Context) error {
		return n.executor.Query(ctx, r, func(c *bepb.QueryChunk) error {
			select {
			case chunks <- c:
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		})
	})
}

// whileRunning calls read with a context that also ends with the node, which waits for it.
func (n *Node) whileRunning(ctx context.Context, running *inflight.Counter, read func(context.Context) error) error {
	if entered := running.Enter(); !entered {
		return doriserr.New(doriserr.Stopping, "the backend is stopping")
	}
	defer running.Leave()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(n.ctx, cancel)()
	return read(ctx)
}
