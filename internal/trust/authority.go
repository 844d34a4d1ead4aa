package trust

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"net"
	"os"
	"regexp"
	"sync"
	"time"
)

const (
	// A certificate is replaced every renewal, and is valid for as long again before and after, for wrong clocks.
	renewal = 90 * 24 * time.Hour
	// stretching makes it slow to test guesses of the token against the public key.
	stretching = 100_000
)

// Authority makes the certificates that clients get where the operator has set none. All nodes need the same
// authority, since frontends redirect to backends, and need it before there is a leader to ask. So its key is
// derived from the cluster token, and nothing is stored or sent. Certificates are signed for each handshake, for
// the name that the client asks for, which covers load balancers. The signatures are deterministic, so a browser
// that has accepted a certificate sees the same one on every node, and after restarts, until its renewal.
// An Authority is safe for concurrent use.
type Authority struct {
	tokens *Tokens
	host   string
	// issuers has a func() (*issuer, error) for each token.
	issuers sync.Map
}

// issuer is the authority of one token.
type issuer struct {
	cert *x509.Certificate
	// key signs, and serverKey is that of the nodes' certificates.
	key, serverKey *ecdsa.PrivateKey
}

// NewAuthority returns that of a node that advertises host.
func NewAuthority(tokens *Tokens, host string) *Authority {
	return &Authority{tokens: tokens, host: host}
}

// Server is the configuration of a port for clients. It has the certificate of files, or else one that a makes.
func (a *Authority) Server(files Files, log *slog.Logger) (*tls.Config, error) {
	if files.Cert == "" {
		return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: a.certificate}, nil
	}
	certs, err := Open(files, log)
	if err != nil {
		return nil, err
	}
	if a.host != "" && certs.get().leaf.VerifyHostname(a.host) != nil {
		log.Warn("the certificate does not name this node, so clients that verify it will fail, also after a redirect: add "+a.host+" to its names", "file", files.Cert)
	}
	return certs.Server(), nil
}

// PEM is what clients verify the certificates by: an authority for each token, so that they can follow a change of it.
func (a *Authority) PEM() (text []byte, _ error) {
	for _, token := range a.tokens.All() {
		i, err := a.issuer(token)
		if err != nil {
			return nil, err
		}
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: i.cert.Raw})...)
	}
	return text, nil
}

func (a *Authority) issuer(token string) (*issuer, error) {
	derive, _ := a.issuers.LoadOrStore(token, sync.OnceValues(func() (*issuer, error) { return newIssuer(token) }))
	return derive.(func() (*issuer, error))()
}

func newIssuer(token string) (*issuer, error) {
	secret, err := pbkdf2.Key(sha256.New, token, []byte("dorisgo authority"), stretching, 64)
	if err != nil {
		return nil, err
	}
	secret[0], secret[32] = secret[0]>>1, secret[32]>>1 // below the order of the curve
	key, keyErr := ecdsa.ParseRawPrivateKey(elliptic.P256(), secret[:32])
	serverKey, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), secret[32:])
	if keyErr != nil || err != nil {
		return nil, errors.Join(keyErr, err)
	}
	id := sha256.Sum256(secret) // tells the authorities of two clusters apart
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: fmt.Sprintf("dorisgo cluster %x", id[:4])},
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(nil, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	cert, err := x509.ParseCertificate(der)
	return &issuer{cert, key, serverKey}, err
}

// certificate is tls.Config.GetCertificate.
func (a *Authority) certificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	i, err := a.issuer(a.tokens.All()[0])
	if err != nil {
		return nil, err
	}
	names := []string{hello.ServerName}
	if hello.ServerName == "" { // a client that dials an address, or one of MySQL's, which often do not say
		address, _, _ := net.SplitHostPort(hello.Conn.LocalAddr().String())
		machine, _ := os.Hostname()
		names = []string{a.host, machine, address, "localhost", "127.0.0.1", "::1"}
	}
	period := time.Now().Truncate(renewal)
	serial := sha256.Sum256(fmt.Append(nil, names, period.Unix()))
	template := &x509.Certificate{
		SerialNumber: new(big.Int).SetBytes(serial[:16]), Subject: pkix.Name{CommonName: "dorisgo"},
		NotBefore: period.Add(-renewal), NotAfter: period.Add(2 * renewal),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	for _, name := range names {
		if ip := net.ParseIP(name); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else if hostName.MatchString(name) {
			template.DNSNames = append(template.DNSNames, name)
		}
	}
	der, err := x509.CreateCertificate(nil, template, i.cert, i.serverKey.Public(), i.key)
	return &tls.Certificate{Certificate: [][]byte{der, i.cert.Raw}, PrivateKey: i.serverKey}, err
}

// hostName is what a certificate can hold.
var hostName = regexp.MustCompile(`^[\w.-]{1,253}$`)
