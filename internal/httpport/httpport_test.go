package httpport

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc/test/bufconn"

	"dorisgo/internal/origin"
	"dorisgo/internal/trust"
)

// serve answers how each request has come, and returns how to connect.
func serve(t *testing.T, p *Port) (dial func() net.Conn) {
	log, pipe := slog.New(slog.DiscardHandler), bufconn.Listen(2<<20)
	p.Listener = pipe
	server := NewServer(t.Context(), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "TLS %t, clear text %t", r.TLS != nil, origin.From(r.Context()).ClearText)
	}), nil, log)
	go func() { _ = server.Serve(p) }()
	t.Cleanup(func() { _ = server.Shutdown(context.Background()) })
	return func() net.Conn {
		c, err := pipe.Dial()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		return c
	}
}

// get sends a request with a header of some size, and returns the answer's status and body.
func get(c net.Conn, headerBytes int) string {
	synctest.Wait() // until the server is idle: a deadline that it has just lifted may still strike a bufconn
	fmt.Fprintf(c, "GET / HTTP/1.1\r\nHost: db1\r\nColumns: %s\r\n\r\n", strings.Repeat("c", headerBytes))
	reply, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return err.Error()
	}
	defer reply.Body.Close()
	body, _ := io.ReadAll(reply.Body)
	return fmt.Sprint(reply.StatusCode, " ", string(body))
}

func TestHTTPSBesideHTTP(t *testing.T) {
	config, err := trust.NewAuthority(trust.Token("secret"), "db1").Server(trust.Files{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		port    *Port
		encrypt bool
		want    string
	}{
		{&Port{TLS: config}, false, "200 TLS false, clear text true"},
		{&Port{TLS: config}, true, "200 TLS true, clear text false"},
		{&Port{TLS: config, OnlyTLS: true}, false, "400 This port speaks only HTTPS.\n"},
		{&Port{TLS: config, OnlyTLS: true}, true, "200 TLS true, clear text false"},
		{&Port{Relayed: true}, false, "200 TLS false, clear text false"},
	} {
		synctest.Test(t, func(t *testing.T) {
			dial := serve(t, c.port)
			dial() // a silent client holds nobody up
			conn := dial()
			if c.encrypt {
				conn = tls.Client(conn, trust.Unverified())
			}
			if got := get(conn, 10); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestLargeHeadersShareABudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		port := &Port{}
		dial := serve(t, port)
		steady := dial()
		for range 2 * headerBudget / 500_000 {
			if got := get(steady, 500_000); !strings.HasPrefix(got, "200") {
				t.Fatalf("one client after the other: %s", got)
			}
		}
		var unfinished []net.Conn
		for range 40 {
			unfinished = append(unfinished, dial())
			fmt.Fprintf(unfinished[len(unfinished)-1], "GET / HTTP/1.1\r\nCookie: %s", strings.Repeat("c", 1_000_000))
			synctest.Wait()
		}
		if small, large := get(dial(), 8000), get(dial(), 900_000); !strings.HasPrefix(small, "200") || !strings.HasPrefix(large, "503") {
			t.Errorf("beside unfinished headers, a small request gets %q and a large one %q", small, large)
		}
		port.headerBytes.Add(headerBudget)
		load := dial()
		fmt.Fprint(load, "PUT / HTTP/1.1\r\nHost: db1\r\nContent-Length: 2000\r\n\r\n", strings.Repeat("1\n", 1000))
		if status, _ := bufio.NewReader(load).ReadString('\n'); !strings.Contains(status, "200") {
			t.Errorf("with the budget used up, a body of many lines gets %q", status)
		}
		port.headerBytes.Add(-headerBudget)
		for _, c := range unfinished {
			c.Close()
		}
		synctest.Wait()
		if left := port.headerBytes.Load(); left != 0 {
			t.Errorf("%d bytes were not given back", left)
		}
	})
}
