package peer

import (
	"net"
	"time"

	"google.golang.org/grpc"
)

// drainTime is how long a server that has sent its last message waits for the
// other end to read it.
const drainTime = time.Second

// MessageHandler serves one connection for messages. stop is closed when the
// server wants no more work: the handler answers what it has read, and returns.
// The connection is closed after it.
type MessageHandler func(m *Messages, stop <-chan struct{})

// Server is where a node's peers come in: gRPC, and connections for messages, on
// one port. Services are registered before Serve.
type Server struct {
	*grpc.Server
	*acceptor
	services map[string]MessageHandler
	direct   *directCalls
	// relayed is nil without ListenRelayed.
	relayed *connQueue
}

// NewServer returns the server of a node.
func NewServer(self *Self) *Server {
	return &Server{Server: newGRPC(), acceptor: newAcceptor(self), services: map[string]MessageHandler{}, direct: newDirectCalls()}
}

// HandleMessages makes h serve the connections that Pool.Open opens to service.
func (s *Server) HandleMessages(service string, h MessageHandler) { s.services[service] = h }

// Serve serves what l accepts until the server is stopped. It closes l.
func (s *Server) Serve(l net.Listener) error {
	if p, ok := l.(*pipe); ok && p.allowsDirect {
		p.direct.Store(s.direct)
	}
	in := newConnQueue(l)
	if !s.watch(l, in, &serverServices{s, in, s.GetServiceInfo()}) {
		l.Close()
		return grpc.ErrServerStopped
	}
	return s.Server.Serve(in)
}

// serverServices are the services of a server: those of gRPC by their full names,
// and those for messages.
type serverServices struct {
	*Server
	grpc  *connQueue
	kinds map[string]grpc.ServiceInfo
}

func (r *serverServices) has(service string) bool {
	_, isGRPC := r.kinds[service]
	return isGRPC || r.services[service] != nil || service == relayService && r.relayed != nil
}

func (r *serverServices) enter(conn net.Conn, service string) (kept bool) {
	if service == relayService {
		return r.relayed.put(conn, nil)
	}
	h := r.services[service]
	if h == nil {
		return r.grpc.put(conn, nil)
	}
	m := newMessages(conn)
	if !r.track(belowTLS(conn), m) {
		m.Close()
		return false
	}
	h(m, r.stop)
	m.finish(drainTime)
	return false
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
