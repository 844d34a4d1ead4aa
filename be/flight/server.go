// Package flight serves the parts of plain scans to clients of Arrow Flight SQL, which have
// their tickets from a frontend (query/scan).
//
// The ticket alone decides what a client gets. Drivers send the token of their session with the
// frontend along, or their password, and both are ignored. A ticket for another backend, which
// a load balancer may deliver here, is read on that backend and relayed.
package flight

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow/flight"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	pb "github.com/apache/arrow-go/v18/arrow/flight/gen/flight"
	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"dorisgo/block/arrow"
	"dorisgo/doriserr"
	"dorisgo/internal/audit"
	"dorisgo/internal/share"
	"dorisgo/query/exec"
	"dorisgo/query/plan"
	"dorisgo/query/scan"
	"dorisgo/rpc/outside"
)

const (
	// maxTicket bounds a request in bytes. A tablet takes about 20 of a ticket.
	maxTicket = 4 << 20
	// maxArriving bounds the unfinished requests of all connections, in bytes. Anybody may send them.
	maxArriving = 64 << 20
	// idleTime is how long a connection stays open without a call.
	idleTime = 5 * time.Minute
)

// Config is what the service works with.
type Config struct {
	Exec *exec.Executor
	// Keys are peer.Self.ScanKeys.
	Keys func() [][]byte
	// Catalog returns the catalog, as current as possible.
	Catalog func(context.Context) scan.Catalog
	// TLS is nil for none.
	TLS *tls.Config
	// Audit may be nil.
	Audit  *audit.Events
	Logger *slog.Logger
}

// New returns a backend's Flight service, which is started and stopped like any gRPC server.
func New(cfg Config) *outside.Server {
	options := []grpc.ServerOption{
		grpc.MaxConcurrentStreams(scan.MaxSends),
		grpc.KeepaliveParams(keepalive.ServerParameters{MaxConnectionIdle: idleTime, Time: time.Minute}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second, PermitWithoutStream: true}),
	}
	if cfg.TLS != nil {
		options = append(options, grpc.Creds(credentials.NewTLS(cfg.TLS)))
	}
	s := outside.NewServer(budget{semaphore.NewWeighted(maxArriving)}, maxTicket, options...)
	s.RegisterService(&pb.FlightService_ServiceDesc, &service{cfg: cfg, slots: share.NewLimit(scan.MaxSends)})
	return s
}

// budget implements outside.Budget.
type budget struct{ bytes *semaphore.Weighted }

// Take implements outside.Budget.
func (b budget) Take(n int) error {
	if !b.bytes.TryAcquire(int64(n)) {
		return status.Errorf(codes.ResourceExhausted, "this backend is already receiving %d MiB of requests, which is its limit: try again later", maxArriving>>20)
	}
	return nil
}

// Give implements outside.Budget.
func (b budget) Give(n int) { b.bytes.Release(int64(n)) }

type service struct {
	flight.BaseFlightServer
	cfg   Config
	slots *share.Queue
}

// Handshake lets everybody in. Drivers expect a token back and may use it in place of the
// frontend's, so theirs is echoed.
func (s *service) Handshake(stream flight.FlightService_HandshakeServer) error {
	token := "Bearer unused"
	if sent := metadata.ValueFromIncomingContext(stream.Context(), "authorization"); len(sent) > 0 && strings.HasPrefix(sent[0], "Bearer ") {
		token = sent[0]
	}
	if err := stream.SendHeader(metadata.Pairs("authorization", token)); err != nil {
		return err
	}
	// The C++ client fails if the call ends before it has closed its side.
	if _, err := stream.Recv(); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}

// GetFlightInfo tells a client that it has come to the wrong port.
func (s *service) GetFlightInfo(context.Context, *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	return nil, errNoStatements
}

// DoAction does the same for drivers that prepare their statements.
func (s *service) DoAction(*flight.Action, flight.FlightService_DoActionServer) error {
	return errNoStatements
}

var errNoStatements = status.Error(codes.Unimplemented, "this is a backend, which only serves tickets: send statements to the arrow_flight_sql_port of a frontend")

// DoGet sends the rows of a ticket.
func (s *service) DoGet(ticket *flight.Ticket, stream flight.FlightService_DoGetServer) error {
	statement, err := flightsql.GetStatementQueryTicket(ticket)
	if err != nil {
		const malformed = "Malformed ticket: not a Flight SQL statement ticket"
		s.cfg.Audit.Login("flight", remoteHost(stream.Context()), "", errors.New(malformed))
		return status.Error(codes.InvalidArgument, malformed)
	}
	if err := s.send(stream, statement.GetStatementHandle()); err != nil {
		return outside.Status(outside.Code(err), err.Error())
	}
	return nil
}

func (s *service) send(stream flight.FlightService_DoGetServer, handle []byte) (err error) {
	defer doriserr.Catch(s.cfg.Logger, &err)
	ctx := stream.Context()
	t, err := scan.Open(s.cfg.Keys(), handle, time.Now())
	if err != nil {
		s.cfg.Audit.Login("flight", remoteHost(ctx), "", err)
		return err
	}
	if err := t.Check(s.cfg.Catalog(ctx), remoteHost(ctx)); err != nil {
		s.cfg.Audit.Login("flight", remoteHost(ctx), t.Query.User, err)
		return err
	}
	return t.Send(ctx, s.slots, stream, func(ctx context.Context, w *arrow.Writer) error {
		return s.cfg.Exec.Scan(ctx, plan.Request(t.Query, s.cfg.Exec.Self), w.Write)
	})
}

func remoteHost(ctx context.Context) (host string) {
	if p, ok := peer.FromContext(ctx); ok {
		host, _, _ = net.SplitHostPort(p.Addr.String()) // a pipe has none
	}
	return host
}
