package flight

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow-go/v18/arrow/flight"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	pb "github.com/apache/arrow-go/v18/arrow/flight/gen/flight"
	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/fe/show"
	"dorisgo/internal/audit"
	"dorisgo/internal/retry"
	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/query/scan"
	"dorisgo/rpc/outside"
)

// Limits of the transport.
const (
	maxMessageBytes = 64 << 20
	// freeBytes is the size of messages that the budget does not count: with it used up, results
	// must still be read and sessions closed.
	freeBytes = 16 << 10
	// maxCalls is for one connection; further ones wait in the client.
	maxCalls = 256
	// pingAfter is the silence after which a client has to show that it is still there.
	pingAfter = 2 * time.Minute
	// stopGrace is how long Stop waits for a client to come for its result.
	stopGrace = 2 * time.Second
)

// Options are what a Server works with.
type Options struct {
	// Sessions opens the sessions, and MaxConnections is its limit; nil is none.
	Sessions       *mysql.Server
	MaxConnections func() int
	// Authenticate returns the user whose password it is, or refuses the login.
	Authenticate func(ctx context.Context, user, password string) (*meta.User, error)
	// User returns a user as the cluster has it now, nil if there is none.
	User func(ctx context.Context, name string) (*meta.User, error)
	// TLS, if set, lets clients encrypt. Sessions says whether they must.
	TLS *tls.Config
	// Relay sends the rows of a scan's ticket. RedirectPolicy is streamload_redirect_policy; nil is none.
	Relay          func(ctx context.Context, ticket []byte, remoteHost string, slots *share.Queue, to flight.DataStreamWriter) error
	RedirectPolicy func() string
	// Show lists what a user sees of the catalog.
	Show    *show.Server
	Version string
	// Audit may be nil.
	Audit  *audit.Events
	Logger *slog.Logger
}

// Server serves Arrow Flight SQL. It is safe for concurrent use.
type Server struct {
	opt  Options
	grpc *outside.Server
	// ctx is the parent of every session's, and wg has the goroutines of sessions and statements.
	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup
	sent   atomic.Int64
	relays *share.Queue

	mu sync.Mutex
	// sessions are by token, cursors by the handle in their ticket.
	sessions map[string]*session
	cursors  map[string]*cursor
	calls    map[string]int64
	stopping bool
}

// New makes a server. Serve starts it, Stop ends it.
func New(opt Options) *Server {
	s := &Server{opt: opt, relays: share.NewLimit(scan.MaxSends), sessions: map[string]*session{}, cursors: map[string]*cursor{}, calls: map[string]int64{}}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	opt.Sessions.OnFull(s.endAbandoned)
	s.grpc = outside.NewServer(opt.Sessions.Budget(), maxMessageBytes,
		grpc.Creds(newTransport(opt.TLS)), grpc.StatsHandler(links{s}), grpc.ChainStreamInterceptor(s.intercept), grpc.MaxConcurrentStreams(maxCalls),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: pingAfter, Timeout: time.Minute}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: time.Second, PermitWithoutStream: true}),
	)
	s.grpc.RegisterService(&pb.FlightService_ServiceDesc, &service{flightsql.NewFlightServer(newCommands(s)), s})
	return s
}

// service has the calls that need their streams, or treat several commands alike. Arrow's library dispatches the others to commands.
type service struct {
	flight.FlightServer
	srv *Server
}

// commands implements flightsql.Server. What it leaves to BaseServer is answered Unimplemented.
type commands struct {
	flightsql.BaseServer
	srv *Server
	// info has the ids that GetSqlInfo reports.
	info []uint32
}

// intercept surrounds every call.
func (s *Server) intercept(srv any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	err := toStatus(s.serveCall(srv, stream, handle))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls[status.Code(err).String()]++
	return err
}

func (s *Server) serveCall(srv any, stream grpc.ServerStream, handle grpc.StreamHandler) (err error) {
	defer doriserr.Catch(s.opt.Logger, &err)
	who, err := s.identify(stream.Context())
	if err != nil {
		return err
	}
	c := &call{ServerStream: stream, ctx: context.WithValue(stream.Context(), callerKey{}, who), srv: s, last: mysql.Share{Budget: s.opt.Sessions.Budget()}}
	defer c.last.Release()
	return handle(srv, c)
}

// call is the stream of a known caller.
type call struct {
	grpc.ServerStream
	ctx context.Context
	srv *Server
	// last is the memory of its last message.
	last mysql.Share
}

// Context implements grpc.ServerStream.
func (c *call) Context() context.Context { return c.ctx }

// RecvMsg implements grpc.ServerStream.
func (c *call) RecvMsg(m any) error {
	c.last.Release()
	if err := c.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	if size := proto.Size(m.(proto.Message)); size > freeBytes {
		return c.last.Take(size)
	}
	return nil
}

// SendMsg implements grpc.ServerStream.
func (c *call) SendMsg(m any) error {
	if data, ok := m.(*flight.FlightData); ok {
		c.srv.sent.Add(int64(sizeOf(data)))
	}
	return c.ServerStream.SendMsg(m)
}

// Serve accepts connections until Stop, which makes it return nil, or until the listener
// fails. It owns l.
func (s *Server) Serve(l net.Listener) error {
	if err := s.grpc.Serve(l); !errors.Is(err, grpc.ErrServerStopped) {
		return err
	}
	return nil
}

var errStopping = doriserr.New(doriserr.Stopping, "this frontend is stopping")

// spawn runs f in a goroutine that Stop waits for, unless the server stops. s.mu is held.
func (s *Server) spawn(f func()) error {
	if s.stopping {
		return errStopping
	}
	s.wg.Go(f)
	return nil
}

// Stop refuses new sessions and queries, lets clients read the results that have begun, and
// closes everything. When ctx ends first, statements are cancelled and connections cut.
func (s *Server) Stop(ctx context.Context) {
	s.mu.Lock()
	s.stopping = true
	s.mu.Unlock()
	// A result takes two calls, and gRPC admits no new call once it drains.
	for slices.ContainsFunc(s.openCursors(), (*cursor).expectsReader) && retry.Sleep(ctx, 10*time.Millisecond) {
	}
	defer context.AfterFunc(ctx, func() {
		s.cancel()
		s.grpc.Stop()
	})()
	s.grpc.GracefulStop()
	s.cancel()
	s.wg.Wait()
	for _, c := range s.openCursors() {
		c.close()
	}
}

func (s *Server) openCursors() []*cursor {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.cursors))
}

// Stats are a Server's metrics.
type Stats struct {
	Sessions  int
	SentBytes int64
	// Calls are by the name of their status code.
	Calls map[string]int64
}

// Stats returns the metrics.
func (s *Server) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Stats{Sessions: len(s.liveSessions()), SentBytes: s.sent.Load(), Calls: maps.Clone(s.calls)}
}
