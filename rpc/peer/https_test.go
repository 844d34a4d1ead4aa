package peer

import (
	"context"
	"log/slog"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"dorisgo/internal/trust"
	"dorisgo/internal/trust/trusttest"
)

// TestHTTPSToAnOlderBackend: a backend without httpsService is verified by its certificate for clients.
func TestHTTPSToAnOlderBackend(t *testing.T) {
	open := func(f trust.Files) *trust.Certs {
		certs, err := trust.Open(trust.Files{Cert: f.Cert, Key: f.Key}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		return certs
	}
	dir := t.TempDir()
	files := trusttest.NewAuthority(t).Write(t, dir)
	same, other := open(files), open(trusttest.NewAuthority(t).Write(t, t.TempDir()))
	public := httptest.NewUnstartedServer(nil)
	public.TLS = open(files).Server()
	public.StartTLS()
	defer public.Close()
	backend := Node{Addr: serveTCP(t, with(Keys{Certs: selfMade(t)}))}
	pool := NewPool(with(Keys{Certs: selfMade(t)}), nil)
	defer pool.Close()
	pool.self.Network = func(_ context.Context, network, addr string) (net.Conn, error) {
		if addr != backend.Addr {
			addr = public.Listener.Addr().String()
		}
		return net.Dial(network, addr)
	}
	want := func(what, host string, own *trust.Certs, accepted bool) {
		t.Helper()
		conn, err := pool.DialHTTPS(t.Context(), backend, host+":8040", own)
		if err == nil {
			conn.Close()
		}
		if (err == nil) != accepted {
			t.Errorf("%s: %v, want accepted = %t", what, err, accepted)
		}
	}
	want("an unknown authority", "localhost", other, false)
	t.Setenv("SSL_CERT_FILE", files.CA)
	for range 2 {
		trusttest.NewAuthority(t).Write(t, dir)
		want("the same certificate", "pod", same, true)
		want("a renewed authority", "localhost", other, true)
		want("another name", "pod", other, false)
	}

	// The backend keeps its certificate, while the dialer's is renewed.
	ahead := t.TempDir()
	if err := os.CopyFS(ahead, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	renewed := open(trust.Files{Cert: filepath.Join(ahead, "cert.pem"), Key: filepath.Join(ahead, "key.pem")})
	for _, accepted := range []bool{true, false} {
		trusttest.NewAuthority(t).Write(t, ahead)
		want("an earlier certificate", "pod", renewed, accepted)
	}
}
