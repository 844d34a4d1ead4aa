package outside

import (
	"net"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"dorisgo/internal/share"
)

// Beside the budget, a connection may hold freeBytes and gRPC's read buffer, and a call its headers
// and a window: about 100 kB each.
const (
	maxConns       = 4096
	maxCalls       = 4096
	maxHeaderBytes = 32 << 10
	// windowBytes is what a client may send ahead on a call. Left to itself, gRPC raises it to 16 MiB.
	// A message that the call waits for is not held up by it.
	windowBytes = 64 << 10
	// connWindowBytes takes no memory.
	connWindowBytes = 16 << 20
	connectTimeout  = 10 * time.Second
)

// Budget is the memory for the messages that are arriving on all connections.
type Budget interface {
	// Take reserves n bytes, or gives the error for the client.
	Take(n int) error
	Give(n int)
}

// Server is a gRPC server that bounds what its clients can make it buffer, logged in or not.
type Server struct {
	*grpc.Server
	budget          Budget
	maxMessageBytes int
	// conns and calls are shared among the clients' hosts.
	conns, calls *share.Queue
}

// NewServer makes a server. Interceptors among the options must be chained ones.
func NewServer(budget Budget, maxMessageBytes int, options ...grpc.ServerOption) *Server {
	s := &Server{budget: budget, maxMessageBytes: maxMessageBytes, conns: share.NewLimit(maxConns), calls: share.NewLimit(maxCalls)}
	s.Server = grpc.NewServer(append([]grpc.ServerOption{
		grpc.StreamInterceptor(s.admit), grpc.WaitForHandlers(true), grpc.ConnectionTimeout(connectTimeout), grpc.WriteBufferSize(256 << 10),
		grpc.MaxRecvMsgSize(maxMessageBytes), grpc.MaxHeaderListSize(maxHeaderBytes),
		grpc.StaticStreamWindowSize(windowBytes), grpc.StaticConnWindowSize(connWindowBytes),
	}, options...)...)
	return s
}

// Serve accepts connections until the server stops. It owns l.
func (s *Server) Serve(l net.Listener) error { return s.Server.Serve(listener{l, s}) }

// RegisterService declares unary methods as streams, which is the same on the wire. gRPC would read
// their requests before an interceptor could count them or refuse the caller.
func (s *Server) RegisterService(desc *grpc.ServiceDesc, service any) {
	d := *desc
	d.Streams, d.Methods = slices.Clone(d.Streams), nil
	for _, m := range desc.Methods {
		d.Streams = append(d.Streams, grpc.StreamDesc{StreamName: m.MethodName, ServerStreams: true, Handler: func(srv any, stream grpc.ServerStream) error {
			reply, err := m.Handler(srv, stream.Context(), stream.RecvMsg, nil)
			if err != nil {
				return err
			}
			return stream.SendMsg(reply)
		}})
	}
	s.Server.RegisterService(&d, service)
}

// admit surrounds every call.
func (s *Server) admit(srv any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	from, _ := peer.FromContext(stream.Context())
	c := from.LocalAddr.(localAddr).conn
	leave, ok := s.calls.TryEnter(c.host)
	if !ok {
		return status.Errorf(codes.ResourceExhausted, "host %s has no share left of the %d calls that this node serves at a time: try again later", c.host, maxCalls)
	}
	defer leave()
	return handle(srv, call{stream, c})
}

// call is a stream whose messages are bounded in memory and time.
type call struct {
	grpc.ServerStream
	conn *conn
}

// RecvMsg implements grpc.ServerStream. After an error the caller leaves m alone and ends the call.
func (c call) RecvMsg(m any) error {
	return c.conn.receive(func() (int, error) {
		if err := c.ServerStream.RecvMsg(m); err != nil {
			return 0, err
		}
		return proto.Size(m.(proto.Message)), nil
	})
}
