package trust

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// shownBy is the certificate that a client gets that has dialled name and verifies by roots.
func shownBy(t *testing.T, a *Authority, name string, roots []byte) ([]byte, error) {
	t.Helper()
	config, err := a.Server(Files{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(roots)
	here, there := net.Pipe()
	defer here.Close()
	_ = here.SetDeadline(time.Now().Add(time.Second)) // a pipe has no buffer for an alert
	go func() {
		defer there.Close()
		_ = tls.Server(there, config).Handshake()
	}()
	client := tls.Client(here, &tls.Config{ServerName: name, RootCAs: pool})
	if err := client.Handshake(); err != nil {
		return nil, err
	}
	return client.ConnectionState().PeerCertificates[0].Raw, nil
}

// TestOneAuthorityForAllNodes: what one node gives out verifies the others for years, by any name.
func TestOneAuthorityForAllNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		frontend, backend := NewAuthority(Token("secret"), "fe"), NewAuthority(Token("secret"), "10.0.0.7")
		roots, err := frontend.PEM()
		if err != nil {
			t.Fatal(err)
		}
		var before []byte
		for range 8 {
			for _, name := range []string{"10.0.0.7", "127.0.0.1", "localhost"} {
				if _, err := shownBy(t, backend, name, roots); err != nil {
					t.Errorf("%s at %s: %v", name, time.Now(), err)
				}
			}
			first, firstErr := shownBy(t, frontend, "balancer.example", roots)
			second, err := shownBy(t, backend, "balancer.example", roots)
			if firstErr != nil || err != nil || !bytes.Equal(first, second) || bytes.Equal(first, before) {
				t.Errorf("at %s the nodes lack one and the same new certificate: %v, %v", time.Now(), firstErr, err)
			}
			before = first
			time.Sleep(2 * renewal)
		}
		if _, err := shownBy(t, NewAuthority(Token("another"), "fe"), "fe", roots); err == nil {
			t.Error("a node of another cluster is verified")
		}
	})
}

func TestOneOfManyCreatesTheToken(t *testing.T) {
	path, log := filepath.Join(t.TempDir(), "token"), slog.New(slog.DiscardHandler)
	awaited := AwaitTokens(path, log)
	if token := awaited.All()[0]; token != "" {
		t.Errorf("without a file, the token is %q", token)
	}
	seen := make([]string, 8)
	var nodes sync.WaitGroup
	for i := range seen {
		nodes.Go(func() {
			if err := CreateToken(path); err != nil {
				t.Error(err)
			}
			seen[i] = AwaitTokens(path, log).All()[0]
		})
	}
	nodes.Wait()
	for _, token := range seen {
		if token != awaited.All()[0] {
			t.Errorf("the nodes have the tokens %q", seen)
		}
	}
	files, _ := filepath.Glob(filepath.Join(filepath.Dir(path), "*"))
	if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 || len(files) != 1 || awaited.CheckSecret() != nil {
		t.Errorf("files %q, %v, %v, %v", files, info, err, awaited.CheckSecret())
	}
}
