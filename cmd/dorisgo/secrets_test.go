package main

import (
	"crypto/tls"
	"crypto/x509"
	"testing"
)

func TestGeneratedCertificateIsTrustedByItsAuthority(t *testing.T) {
	data, err := newTLSSecret([]string{"db-fe", "*.db-be-nodes.shop.svc"})
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(data["tls.crt"], data["tls.key"])
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(data["ca.crt"])
	for host, valid := range map[string]bool{"db-fe": true, "db-be-0.db-be-nodes.shop.svc": true, "other": false} {
		_, err := pair.Leaf.Verify(x509.VerifyOptions{DNSName: host, Roots: roots})
		if (err == nil) != valid {
			t.Errorf("%s: %v", host, err)
		}
	}
}
