package peer

import (
	"context"
	"maps"
	"net"
	"time"

	"google.golang.org/grpc"
)

// drainTime is how long a server that has sent its last message waits for the
// other end to read it.
const drainTime = time.Second

// MessageHandler serves one connection for messages. stopping ends when the
// server wants no more work: the handler answers what it has read, and returns.
// The connection is closed after it.
type MessageHandler func(stopping context.Context, m *Messages)

// Server is where a node's peers come in: gRPC, and connections for messages, on
// one port. Services are registered before Serve.
type Server struct {
	*grpc.Server
	*acceptor
	// services are those that do not speak gRPC.
	services serviceSet
	direct   *directCalls
}

// NewServer returns the server of a node.
func NewServer(self *Self) *Server {
	return &Server{Server: newGRPC(), acceptor: newAcceptor(self), services: serviceSet{}, direct: newDirectCalls()}
}

// HandleMessages makes h serve the connections that Pool.Open opens to service.
func (s *Server) HandleMessages(service string, h MessageHandler) {
	s.services[service] = func(conn net.Conn) (kept bool) {
		m := newMessages(conn)
		if !s.track(belowTLS(conn), m) {
			m.Close()
			return false
		}
		h(s.stopping, m)
		m.finish(drainTime)
		return false
	}
}

// Serve serves what l accepts until the server is stopped. It closes l.
func (s *Server) Serve(l net.Listener) error {
	if p, ok := l.(*pipe); ok && p.allowsDirect {
		p.direct.Store(s.direct)
	}
	in, all := newConnQueue(l), maps.Clone(s.services)
	for name := range s.GetServiceInfo() {
		all[name] = in.keep
	}
	if !s.watch(l, in, all) {
		l.Close()
		return grpc.ErrServerStopped
	}
	return s.Server.Serve(in)
}

// GracefulStop takes nothing new and returns when what is under way is answered.
func (s *Server) GracefulStop() {
	s.end()
	s.Server.GracefulStop()
	s.direct.stop(true)
	s.wg.Wait()
}

// Stop cuts every connection and returns when the handlers have ended.
func (s *Server) Stop() {
	s.end()
	s.mu.Lock()
	for c, m := range s.open {
		if m != nil {
			m.Close()
		}
		c.Close()
	}
	s.mu.Unlock()
	s.direct.stop(false)
	s.Server.Stop()
	s.wg.Wait()
}
