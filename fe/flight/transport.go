package flight

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"sync"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/stats"

	"dorisgo/internal/tcp"
)

// transport takes connections with and without TLS on one port, as the MySQL port does.
type transport struct {
	credentials.TransportCredentials
}

func newTransport(c *tls.Config) credentials.TransportCredentials {
	if c == nil {
		return insecure.NewCredentials()
	}
	return transport{credentials.NewTLS(c)}
}

// ServerHandshake implements credentials.TransportCredentials. gRPC has set a deadline.
func (t transport) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	c := &tcp.Begun{Conn: raw, Head: make([]byte, 1)}
	if _, err := io.ReadFull(raw, c.Head); err != nil {
		return nil, nil, err
	}
	if c.Head[0] == tcp.TLSHandshake { // HTTP/2 begins with "PRI"
		return t.TransportCredentials.ServerHandshake(c)
	}
	return insecure.NewCredentials().ServerHandshake(c)
}

// link is a client's network connection.
type link struct {
	// gone is guarded by Server.mu.
	gone bool

	// mu is held while a session is opened, so that concurrent first calls share it.
	mu sync.Mutex
	// sessions are those of the users who send their password with every call.
	sessions map[string]*session
	// staleCookie named a session that the client knows has ended.
	staleCookie string
}

type linkKey struct{}

// links implements stats.Handler, which is how gRPC reports connections.
type links struct{ srv *Server }

// TagConn implements stats.Handler.
func (links) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context {
	return context.WithValue(ctx, linkKey{}, &link{sessions: map[string]*session{}})
}

// HandleConn implements stats.Handler.
func (h links) HandleConn(ctx context.Context, event stats.ConnStats) {
	if _, ended := event.(*stats.ConnEnd); ended {
		h.srv.disconnected(ctx.Value(linkKey{}).(*link))
	}
}

// TagRPC implements stats.Handler.
func (links) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }

// HandleRPC implements stats.Handler.
func (links) HandleRPC(context.Context, stats.RPCStats) {}
