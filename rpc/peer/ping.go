package peer

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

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

// olderFor is how long a peer of release 0.7.0 or earlier, which takes pings only by gRPC, is assumed to stay so.
const olderFor = time.Minute

// Ping asks a backend for its vitals, which releases up to 0.6.0 leave out.
func (p *Pool) Ping(ctx context.Context, n Node) (*bepb.Vitals, error) {
	reply := &bepb.StatusReply{}
	if err := p.ping(ctx, n, BackendPingService, &bepb.StatusRequest{Ping: true}, reply); err != nil {
		return nil, err
	}
	return reply.Vitals, nil
}

// PingLarge sends a backend some padding, on a connection that nothing else waits for.
func (p *Pool) PingLarge(ctx context.Context, n Node, padding []byte) error {
	return p.ping(ctx, n, BackendPingService+largePings, &bepb.StatusRequest{Ping: true, Padding: padding}, &bepb.StatusReply{})
}

// PingFrontend asks a frontend for its status.
func (p *Pool) PingFrontend(ctx context.Context, n Node, r *fepb.StatusRequest) (*fepb.StatusReply, error) {
	reply := &fepb.StatusReply{}
	if err := p.ping(ctx, n, FrontendPingService, r, reply); err != nil {
		return nil, err
	}
	return reply, nil
}

// PingFrontendLarge is PingLarge for a frontend.
func (p *Pool) PingFrontendLarge(ctx context.Context, n Node, padding []byte) error {
	return p.ping(ctx, n, FrontendPingService+largePings, &fepb.StatusRequest{Padding: padding}, &fepb.StatusReply{})
}

func (p *Pool) ping(ctx context.Context, n Node, name string, request, reply proto.Message) error {
	method, isLarge := strings.CutSuffix(name, largePings)
	if !p.isOlder(n) {
		err := p.Calls(n, name).Call(ctx, request, reply)
		if !lacksService(err, method) {
			return err
		}
		p.noteOlder(n)
	}
	grpcService, _, _ := strings.Cut(method[1:], "/")
	if isLarge {
		grpcService += largePings
	}
	c, err := p.conn(service{n, grpcService})
	if err != nil {
		return err
	}
	return c.Invoke(ctx, method, request, reply)
}

// lacksService reports whether a dial has failed because the peer does not offer a service.
func lacksService(err error, name string) bool {
	return err != nil && strings.Contains(err.Error(), fmt.Sprintf(noService, name))
}

func (p *Pool) isOlder(n Node) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Now().Before(p.older[n])
}

func (p *Pool) noteOlder(n Node) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(p.older, func(_ Node, until time.Time) bool { return now.After(until) })
	p.older[n] = now.Add(olderFor)
}
