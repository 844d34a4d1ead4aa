package trust

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"sync"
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

// Sibling is the configuration of a connection to another node's port for clients. That node's certificate must be valid
// for host, or else be c's own, whatever names it has. c's previous one also counts, since a renewal reaches nodes one by one.
func (c *Certs) Sibling(host string) *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS12,
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection does it
		VerifyConnection: func(s tls.ConnectionState) error {
			own, shown := c.get(), s.PeerCertificates[0]
			if shown.Equal(own.leaf) || shown.Equal(own.previous) {
				return nil
			}
			return verifyChain(s.PeerCertificates, x509.VerifyOptions{Roots: machineAuthorities(), DNSName: host})
		},
	}
}
