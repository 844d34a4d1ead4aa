// Package httpport has what the HTTP ports of both roles share: HTTPS beside HTTP, the client's origin in each
// request's context, and a bound on the memory that headers take.
package httpport

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"dorisgo/internal/origin"
)

// Port is a listener for a server of NewServer.
type Port struct {
	net.Listener
	// TLS serves the clients that begin with a handshake; nil serves none. OnlyTLS refuses the others.
	TLS     *tls.Config
	OnlyTLS bool
	// Relayed says that the connections are those of other nodes, which have checked the clients' origin.
	Relayed bool

	// headerBytes is what the connections have taken of headerBudget.
	headerBytes atomic.Int64
}

// Accept implements net.Listener.
func (p *Port) Accept() (net.Conn, error) {
	c, err := p.Listener.Accept()
	if err != nil {
		return nil, err
	}
	client := origin.Of(c.RemoteAddr(), c.LocalAddr())
	if p.Relayed {
		client = origin.Relayed(c.RemoteAddr().String())
	}
	return &conn{Conn: c, port: p, client: client, begun: p.Relayed}, nil
}

// Serve runs s, which must come from NewServer, on the port. It returns nil once s is closed.
func (p *Port) Serve(s *http.Server) error {
	if err := s.Serve(p); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

type connKey struct{}

// NewServer returns a server for listeners that are a *Port. Its requests end with ctx. connContext may add to the
// context of each connection, or be nil.
func NewServer(ctx context.Context, h http.Handler, connContext func(context.Context, net.Conn) context.Context, log *slog.Logger) *http.Server {
	return &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if secure := r.Context().Value(connKey{}).(*conn).secure.Load(); secure != nil {
				r.TLS = new(secure.ConnectionState())
			}
			h.ServeHTTP(w, r)
		}),
		BaseContext: func(net.Listener) context.Context { return ctx },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			if connContext != nil {
				ctx = connContext(ctx, c)
			}
			return origin.With(context.WithValue(ctx, connKey{}, c), c.(*conn).client)
		},
		ConnState:         func(c net.Conn, state http.ConnState) { c.(*conn).enter(state) },
		ReadHeaderTimeout: 30 * time.Second, IdleTimeout: 5 * time.Minute, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
}
