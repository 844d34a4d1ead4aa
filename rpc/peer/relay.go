package peer

import (
	"context"
	"errors"
	"net"
)

// relayService carries the HTTP requests that a node passes on to a backend, which therefore are encrypted and
// known to come from a node.
const relayService = "https"

// ListenRelayed returns the listener of the connections that Pool.DialRelay opens to port. Call it before Serve.
func (s *Server) ListenRelayed(port net.Listener) net.Listener {
	relayed := newConnQueue(sharedListener{port})
	s.services[relayService] = relayed.keep
	return relayed
}

// sharedListener is closed by its other user.
type sharedListener struct{ net.Listener }

// Close implements net.Listener.
func (sharedListener) Close() error { return nil }

// DialRelay opens a connection to a backend's HTTP server. A backend of 0.8.0 without enable_https is reached at
// public, its address for clients.
func (p *Pool) DialRelay(ctx context.Context, n Node, public string) (net.Conn, error) {
	conn, _, err := p.self.dial(ctx, service{n, relayService}, p.connector(n))
	if !errors.Is(err, noServiceError(relayService)) {
		return conn, err
	}
	ctx, cancel := context.WithTimeout(ctx, dialTime)
	defer cancel()
	return p.self.Network(ctx, "tcp", public)
}
