package peer

import (
	"context"
	"net"

	"dorisgo/internal/trust"
)

// httpsService carries the requests that came by HTTPS and are passed on to a backend. The cluster token proves who is
// there, so the names, the authority and the renewals of the clients' certificate do not matter.
const httpsService = "https"

// ListenHTTPS returns the listener of the connections that Pool.DialHTTPS opens to port. Call it before Serve.
func (s *Server) ListenHTTPS(port net.Listener) net.Listener {
	s.https = newConnQueue(sharedListener{port})
	return s.https
}

// sharedListener is closed by its other user.
type sharedListener struct{ net.Listener }

// Close implements net.Listener.
func (sharedListener) Close() error { return nil }

// DialHTTPS opens an encrypted connection to a backend's HTTP server, whatever peer_tls says. A backend of this process, or
// of 0.6.0 and earlier, is reached at public, its address for clients. own is what this node shows to clients.
func (p *Pool) DialHTTPS(ctx context.Context, n Node, public string, own *trust.Certs) (net.Conn, error) {
	if p.pipes.find(n.Addr) == nil && p.self.keys.Certs != nil {
		conn, _, err := p.self.dial(ctx, service{n, httpsService}, p.self.connectTLS)
		if !lacksService(err, httpsService) {
			return conn, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, dialTime+openTime)
	defer cancel()
	conn, err := p.self.Network(ctx, "tcp", public)
	if err != nil {
		return nil, err
	}
	host, _, _ := net.SplitHostPort(public)
	return trust.Handshake(ctx, conn, public, own.Sibling(host))
}
