package peer

import (
	"context"

	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// Each node pings each other one, so pings are most of what an idle cluster does. As Calls, they cost a fraction
// of what they cost by gRPC. The services are named after the methods that answer them.
const (
	BackendPingService  = bepb.Backend_Status_FullMethodName
	FrontendPingService = fepb.Membership_Status_FullMethodName
)

// largePings ends the name of a service in the pool, to give it a second connection.
const largePings = " for large pings"

// Ping asks a backend for its vitals.
func (p *Pool) Ping(ctx context.Context, n Node) (*bepb.Vitals, error) {
	reply, err := Call[bepb.StatusReply](ctx, p.Calls(n, BackendPingService), &bepb.StatusRequest{Ping: true})
	return reply.GetVitals(), err
}

// PingLarge sends a backend some padding, on a connection that nothing else waits for.
func (p *Pool) PingLarge(ctx context.Context, n Node, padding []byte) error {
	return p.Calls(n, BackendPingService+largePings).Call(ctx, &bepb.StatusRequest{Ping: true, Padding: padding}, &bepb.StatusReply{})
}

// PingFrontend asks a frontend for its status.
func (p *Pool) PingFrontend(ctx context.Context, n Node, r *fepb.StatusRequest) (*fepb.StatusReply, error) {
	return Call[fepb.StatusReply](ctx, p.Calls(n, FrontendPingService), r)
}

// PingFrontendLarge is PingLarge for a frontend.
func (p *Pool) PingFrontendLarge(ctx context.Context, n Node, padding []byte) error {
	return p.Calls(n, FrontendPingService+largePings).Call(ctx, &fepb.StatusRequest{Padding: padding}, &fepb.StatusReply{})
}
