package trust

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"os"
	"sync/atomic"
	"time"

	"software.sslmate.com/src/go-pkcs12"
)

// Files are the paths of certificates, each as PEM or PKCS #12.
type Files struct {
	// Cert has the certificate and what leads from it to its authority, Key its private
	// key; an empty Key says that Cert has that too.
	Cert, Key string
	// CA has the authorities that the certificate of the other end has to come from;
	// empty asks for none.
	CA string
	// CertPassword and CAPassword open PKCS #12.
	CertPassword, CAPassword string
}

// Certs are the certificates of one end. They are safe for concurrent use.
type Certs struct{ get func() *certs }

// certs are Certs at one time.
type certs struct {
	server, peer *tls.Config
	// authorities are nil if any certificate will do.
	authorities *x509.CertPool
	// leaf is the own certificate.
	leaf *x509.Certificate
}

// expiresSoon is how long before the end of a certificate the log warns of it, once a day.
const expiresSoon = 14 * 24 * time.Hour

// Open reads certificates from files, which may change later.
func Open(f Files, log *slog.Logger) (*Certs, error) {
	var told atomic.Int64 // the day of the last warning
	files, err := follow("certificates", log, []string{f.Cert, f.Key, f.CA}, func(b [][]byte) (*certs, error) {
		var authorities *x509.CertPool
		own, err := readPair(b[0], b[1], f.CertPassword)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Cert, err)
		}
		if f.CA != "" {
			if authorities, err = readAuthorities(b[2], f.CAPassword); err != nil {
				return nil, fmt.Errorf("%s: %w", f.CA, err)
			}
		}
		c := newCerts(own, authorities)
		c.leaf = own.Leaf
		return c, nil
	})
	if err != nil {
		return nil, err
	}
	return &Certs{func() *certs {
		now := files.get()
		today := time.Now().Unix() / (24 * 60 * 60)
		if left := time.Until(now.leaf.NotAfter); left < expiresSoon && told.Swap(today) != today {
			log.Warn("a certificate expires soon: write a new one into its file, which needs no restart", "file", f.Cert, "expires", now.leaf.NotAfter)
		}
		return now
	}}, nil
}

// SelfMade are certificates that nobody can verify, for connections whose ends prove
// in another way who they are.
func SelfMade() (*Certs, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("cannot make a key: %w", err)
	}
	// Nobody looks at the dates.
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return nil, fmt.Errorf("cannot make a certificate: %w", err)
	}
	now := newCerts(&tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil)
	return &Certs{func() *certs { return now }}, nil
}

func newCerts(own *tls.Certificate, authorities *x509.CertPool) *certs {
	c := &certs{authorities: authorities}
	c.server = &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{*own}}
	c.peer = &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{*own},
		DynamicRecordSizingDisabled: true, // for throughput: nobody waits for the first bytes of a message
		InsecureSkipVerify:          true, //nolint:gosec // VerifyConnection does it, at both ends
		VerifyConnection:            func(s tls.ConnectionState) error { return c.verify(s.PeerCertificates, time.Now()) },
	}
	if authorities != nil {
		c.server.ClientAuth, c.server.ClientCAs = tls.RequireAndVerifyClientCert, authorities
		c.peer.ClientAuth = tls.RequireAnyClientCert
		// A ticket would outlive the authority.
		c.server.SessionTicketsDisabled, c.peer.SessionTicketsDisabled = true, true
	}
	return c
}

// verify checks that a certificate comes from one of the authorities. Its name does not
// matter: whoever uses Peer proves by other means who is there.
func (c *certs) verify(chain []*x509.Certificate, at time.Time) error {
	if c.authorities == nil {
		return nil
	}
	if len(chain) == 0 {
		return errors.New("there is no certificate")
	}
	o := x509.VerifyOptions{Roots: c.authorities, Intermediates: x509.NewCertPool(), CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	for _, between := range chain[1:] {
		o.Intermediates.AddCert(between)
	}
	_, err := chain[0].Verify(o)
	return err
}

// Server is the configuration of a port for clients: TLS 1.2 or later, and a
// certificate of the client if there are authorities. Each handshake uses what the
// files say then.
func (c *Certs) Server() *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS12,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return c.get().server, nil },
	}
}

// Client is the configuration of a client that verifies servers by the authorities in a
// file, or by those of the machine if it is empty.
func Client(ca string) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca == "" {
		return c, nil
	}
	b, err := os.ReadFile(ca)
	if err == nil {
		c.RootCAs, err = readAuthorities(b, "")
	}
	if err != nil {
		return nil, fmt.Errorf("cannot use the certificates of authorities in %s: %w", ca, err)
	}
	return c, nil
}

// Peer is the configuration of both ends of a connection between nodes that is opened
// now: TLS 1.3, and if there are authorities each end verifies the other's certificate,
// whatever name is in it.
func (c *Certs) Peer() *tls.Config { return c.get().peer }

// Trusts reports whether the authorities of now would have let a connection in that was
// opened at a time.
func (c *Certs) Trusts(conn *tls.Conn, opened time.Time) bool {
	return c.get().verify(conn.ConnectionState().PeerCertificates, opened) == nil
}

func isPEM(b []byte) bool { return bytes.Contains(b, []byte("-----BEGIN ")) }

// readPair reads a certificate with its chain and its key.
func readPair(cert, key []byte, password string) (*tls.Certificate, error) {
	if isPEM(cert) {
		if len(key) == 0 {
			key = cert
		}
		pair, err := tls.X509KeyPair(cert, key)
		return &pair, err
	}
	private, leaf, chain, err := pkcs12.DecodeChain(cert, password)
	if err != nil {
		return nil, fmt.Errorf("neither PEM nor PKCS #12 under this password: %w", err)
	}
	pair := &tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: private, Leaf: leaf}
	for _, c := range chain {
		pair.Certificate = append(pair.Certificate, c.Raw)
	}
	return pair, nil
}

// readAuthorities reads certificates; PKCS #12 may have the key of the first, as
// openssl's -export wants one.
func readAuthorities(b []byte, password string) (*x509.CertPool, error) {
	var found []*x509.Certificate
	if isPEM(b) {
		for block, rest := pem.Decode(b); block != nil; block, rest = pem.Decode(rest) {
			if block.Type != "CERTIFICATE" {
				continue
			}
			c, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return nil, err
			}
			found = append(found, c)
		}
	} else if _, first, others, err := pkcs12.DecodeChain(b, password); err == nil {
		found = append(others, first)
	} else if found, err = pkcs12.DecodeTrustStore(b, password); err != nil {
		return nil, fmt.Errorf("neither PEM nor PKCS #12 under this password: %w", err)
	}
	if len(found) == 0 {
		return nil, errors.New("there is no certificate in it")
	}
	pool := x509.NewCertPool()
	for _, c := range found {
		pool.AddCert(c)
	}
	return pool, nil
}
