package trust

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"sync"
	"time"

	"dorisgo/internal/tcp"
)

// machine caches the result of machineAuthorities, and the contents of SSL_CERT_FILE that went into it.
var machine struct {
	sync.Mutex
	contents []byte
	pool     *x509.CertPool
}

// machineAuthorities adds those that SSL_CERT_FILE has now to those that package x509 has read once. A nil pool means the latter alone.
func machineAuthorities() *x509.CertPool {
	contents, err := os.ReadFile(os.Getenv("SSL_CERT_FILE"))
	machine.Lock()
	defer machine.Unlock()
	if err != nil || bytes.Equal(contents, machine.contents) {
		return machine.pool
	}
	if pool, err := x509.SystemCertPool(); err == nil {
		pool.AppendCertsFromPEM(contents)
		machine.contents, machine.pool = contents, pool
	}
	return machine.pool
}

// Handshake starts TLS on a connection to host:port, or closes the connection. A config without authorities gets the
// machine's current ones, so that their renewal needs no restart.
func Handshake(ctx context.Context, conn net.Conn, address string, config *tls.Config) (net.Conn, error) {
	config = config.Clone()
	config.ServerName, _, _ = net.SplitHostPort(address)
	if config.RootCAs == nil {
		config.RootCAs = machineAuthorities()
	}
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, err
	}
	return secure, nil
}

// Dialer opens a connection to host:port.
type Dialer = func(ctx context.Context, network, address string) (net.Conn, error)

// Try wraps a dialer, so that it encrypts wherever the server can: an older node, a proxy or a load balancer may not.
// That stops listeners, but not somebody in the middle.
func Try(dial Dialer) Dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		handshake, cancel := context.WithTimeout(ctx, tryTime)
		defer cancel()
		if secure, err := Handshake(handshake, conn, address, Unverified()); err == nil {
			return secure, nil
		}
		return dial(ctx, network, address)
	}
}

// Prefer is Try, except for loopback.
func Prefer(dial Dialer) Dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if host, _, _ := net.SplitHostPort(address); tcp.IsLoopback(host) {
			return dial(ctx, network, address)
		}
		return Try(dial)(ctx, network, address)
	}
}

// tryTime is how long Try waits for a handshake.
const tryTime = 5 * time.Second

// Unverified is the configuration of a client that was given no authority to verify its server by.
func Unverified() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true} //nolint:gosec // the alternative is clear text
}
