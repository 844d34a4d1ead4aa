package filestore

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"time"

	"dorisgo/internal/trust"
)

// DialFunc opens a connection.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// keptConnections is enough for the concurrent requests of a scan of cold files.
const keptConnections = 64

func newTransport(dial DialFunc) *http.Transport {
	t := &http.Transport{
		Proxy: http.ProxyFromEnvironment,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return watchedConn{c}, nil
		},
		TLSHandshakeTimeout: replyWait, ResponseHeaderTimeout: replyWait, IdleConnTimeout: replyWait, DisableCompression: true,
		MaxIdleConnsPerHost: keptConnections,
	}
	t.DialTLSContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := t.DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(ctx, replyWait)
		defer cancel()
		return trust.Handshake(ctx, c, address, &tls.Config{MinVersion: tls.VersionTLS12})
	}
	return t
}

// watchedConn fails when nothing moves for replyWait. TCP finds a dead peer by itself, but not
// a proxy that hangs. Both directions share the deadline, since the transport waits for the
// reply all through an upload.
type watchedConn struct{ net.Conn }

func (c watchedConn) Read(p []byte) (int, error) {
	c.renew()
	return c.Conn.Read(p)
}

func (c watchedConn) Write(p []byte) (int, error) {
	c.renew()
	return c.Conn.Write(p)
}

func (c watchedConn) renew() {
	_ = c.SetDeadline(time.Now().Add(replyWait)) // fails if it is closed, which the caller learns next
}
