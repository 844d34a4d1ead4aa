package peer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// Node is another node as a dialer knows it.
type Node struct {
	// UUID is whom it means: nobody else gets the connection. It is empty for a
	// frontend, which any of the cluster may be.
	UUID string
	// Addr is host:port, looked up at each dial.
	Addr string
}

// Pool holds the connections to peers, one for each service. It is safe for
// concurrent use; Close ends all connections.
type Pool struct {
	self  *Self
	pipes *Pipes

	mu    sync.Mutex
	conns map[service]*grpc.ClientConn
	calls map[service]*Calls
	// dialled has the last connection to each service.
	dialled map[service]net.Conn
	// met are the UUIDs of frontends by the address at which they were last found.
	met  map[string]string
	done bool
}

// service is one that a peer offers.
type service struct {
	Node
	name string
}

// NewPool returns the pool of a node. Addresses that pipes knows are dialled
// in-process; pipes may be nil.
func NewPool(self *Self, pipes *Pipes) *Pool {
	return &Pool{
		self: self, pipes: pipes, conns: map[service]*grpc.ClientConn{}, calls: map[service]*Calls{}, dialled: map[service]net.Conn{},
		met: map[string]string{},
	}
}

// Self is the node whose pool it is.
func (p *Pool) Self() *Self { return p.self }

// Frontend returns a client of a frontend. Calls wait for its connection as their
// contexts allow. The errors of unary calls have their kinds, and those of streams need doriserr.FromStatus.
func (p *Pool) Frontend(n Node) fepb.FrontendClient {
	return fepb.NewFrontendClient(&clientConn{p, service{n, fepb.Frontend_ServiceDesc.ServiceName}})
}

// Membership returns a client of a frontend, whatever cluster this node and that one
// belong to, if any.
func (p *Pool) Membership(n Node) fepb.MembershipClient {
	return fepb.NewMembershipClient(&clientConn{p, service{n, membership}})
}

// Backend is Frontend for a backend.
func (p *Pool) Backend(n Node) bepb.BackendClient {
	return bepb.NewBackendClient(&clientConn{p, service{n, bepb.Backend_ServiceDesc.ServiceName}})
}

// clientConn takes its connection from the pool for each call. It makes the calls of every commit and read as
// messages, and the others by gRPC.
type clientConn struct {
	pool *Pool
	to   service
}

// Invoke implements grpc.ClientConnInterface.
func (c *clientConn) Invoke(ctx context.Context, method string, request, reply any, opts ...grpc.CallOption) error {
	conn, err := c.pool.conn(c.to) // first, so that no call is repeated on a closed pool
	if err != nil {
		return err
	}
	switch method {
	case fepb.Frontend_Begin_FullMethodName, fepb.Frontend_Commit_FullMethodName, fepb.Frontend_ReadIndex_FullMethodName, fepb.Frontend_TakeIDs_FullMethodName,
		fepb.Frontend_CheckToken_FullMethodName:
		err := c.pool.Calls(c.to.Node, method).Call(ctx, request.(proto.Message), reply.(proto.Message))
		if NotSent(err) {
			return doriserr.Wrap(doriserr.Unknown, err, "no frontend there") // ask elsewhere, or again
		}
		return err
	}
	return doriserr.FromStatus(conn.Invoke(ctx, method, request, reply, opts...))
}

// NewStream implements grpc.ClientConnInterface.
func (c *clientConn) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	conn, err := c.pool.conn(c.to)
	if err != nil {
		return nil, err
	}
	return conn.NewStream(ctx, desc, method, opts...)
}

// Restarted ends the pause after failed dials to a backend, in which calls fail at once.
func (p *Pool) Restarted(n Node) {
	to := service{n, bepb.Backend_ServiceDesc.ServiceName}
	p.mu.Lock()
	c := p.conns[to]
	if c == nil || c.GetState() != connectivity.TransientFailure {
		p.mu.Unlock()
		return
	}
	delete(p.conns, to)
	p.mu.Unlock()
	c.Close() // it may wait for a dial, which asks for mu
}

func (p *Pool) conn(to service) (*grpc.ClientConn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.done {
		return nil, fmt.Errorf("cannot dial %q: the node is stopping", to.Addr)
	}
	if c := p.conns[to]; c != nil {
		return c, nil
	}
	opts := []grpc.DialOption{
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
			MinConnectTimeout: 2 * time.Second,
		}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second, PermitWithoutStream: true}),
		grpc.WithInitialWindowSize(4 << 20),
		grpc.WithInitialConnWindowSize(8 << 20),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxMessage), grpc.MaxCallSendMsgSize(maxMessage)),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return p.dial(ctx, to) }),
	}
	// The name is looked up by dial, each time.
	c, err := grpc.NewClient("passthrough:///"+to.Addr, opts...)
	if err != nil {
		return nil, fmt.Errorf("cannot dial %q: %w", to.Addr, err)
	}
	p.conns[to] = c
	return c, nil
}

func (p *Pool) dial(ctx context.Context, to service) (net.Conn, error) {
	conn, there, err := p.self.dial(ctx, service{to.Node, strings.TrimSuffix(to.name, largePings)}, p.connector(to.Node))
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.dialled[to] = conn
	if to.UUID == "" {
		p.met[to.Addr] = there
	}
	return conn, nil
}

// connector is how connections to a node are opened: by a pipe if it is in this process.
func (p *Pool) connector(n Node) func(ctx context.Context, network, addr string) (net.Conn, error) {
	if l := p.pipes.find(n.Addr); l != nil {
		return func(ctx context.Context, _, _ string) (net.Conn, error) { return l.DialContext(ctx) }
	}
	return p.self.connect
}

// HangUp breaks the connections to a backend, as their timeouts would later. The calls and streams on them fail as
// Unknown, and the next call dials again.
func (p *Pool) HangUp(uuid string) {
	p.mu.Lock()
	dialled := maps.Clone(p.dialled)
	p.mu.Unlock()
	for to, conn := range dialled {
		if to.UUID == uuid {
			conn.Close()
		}
	}
}

// at is the UUID of the frontend that was last found at an address.
func (p *Pool) at(addr string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.met[addr]
}

// Open returns a connection for messages to a service of a peer. Errors are
// NoBackend if it cannot be reached now, NoPrivilege if it belongs elsewhere.
func (p *Pool) Open(ctx context.Context, n Node, name string) (*Messages, error) {
	p.mu.Lock()
	done := p.done
	p.mu.Unlock()
	if done {
		return nil, doriserr.New(doriserr.Stopping, "cannot dial %q: the node is stopping", n.Addr)
	}
	conn, err := p.dial(ctx, service{n, name})
	if err != nil {
		return nil, err
	}
	return newMessages(conn), nil
}

// Calls are the calls to a service of a peer (HandleCalls). Close ends them.
func (p *Pool) Calls(n Node, name string) *Calls {
	p.mu.Lock()
	defer p.mu.Unlock()
	key := service{n, name}
	c := p.calls[key]
	if c == nil {
		c = newCalls(func(ctx context.Context) (*Messages, error) { return p.Open(ctx, n, name) })
		c.service, c.pipe = name, p.pipes.find(n.Addr)
		p.calls[key] = c
	}
	return c
}

// Close ends every connection; later calls to Conn fail.
func (p *Pool) Close() {
	p.mu.Lock()
	p.done = true
	for _, c := range p.conns {
		c.Close()
	}
	clear(p.conns)
	calls := p.calls
	p.calls = map[service]*Calls{}
	p.mu.Unlock()
	for _, c := range calls {
		c.Close() // waits for one that dials, which asks for mu
	}
}

// Pipes are the addresses that are served in this process. A nil *Pipes knows
// none.
type Pipes struct {
	// BufferBytes is what a connection holds in each direction; 0 means 1 MiB.
	BufferBytes int
	// Direct lets Calls that have a connection run their handlers themselves.
	Direct bool

	mu    sync.Mutex
	pipes map[string]*pipe
}

// pipe is the listener of an in-process address.
type pipe struct {
	*bufconn.Listener
	allowsDirect bool
	// direct is nil until a server serves.
	direct atomic.Pointer[directCalls]
}

// Listen makes addr an in-process address and returns its listener.
func (p *Pipes) Listen(addr string) net.Listener {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pipes == nil {
		p.pipes = map[string]*pipe{}
	}
	l := &pipe{Listener: bufconn.Listen(cmp.Or(p.BufferBytes, 1<<20)), allowsDirect: p.Direct}
	p.pipes[addr] = l
	return l
}

func (p *Pipes) find(addr string) *pipe {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.pipes[addr]
}
