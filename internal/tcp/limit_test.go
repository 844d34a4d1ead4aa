package tcp

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

// pipes is a listener in memory.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	if c, open := <-p; open {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (p pipes) Close() error   { close(p); return nil }
func (p pipes) Addr() net.Addr { return &net.TCPAddr{} }

func TestSilentClientsGiveWay(t *testing.T) {
	const served = time.Minute
	for _, c := range []struct {
		name, sent string
		waits      time.Duration
	}{
		{"says nothing", "", silentFor},
		{"idle", "GET / HTTP/1.1\r\nHost: h\r\n\r\n", silentFor},
		{"stalls in its headers", "GET / HTTP/1.1\r\nHo", silentFor},
		{"stalls in its body", "PUT / HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\nx", silentFor},
		{"is being served", "PUT /slow HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\n\r\nx", served + silentFor},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := make(pipes)
			server := &http.Server{ReadTimeout: time.Hour, Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				_, _ = io.Copy(io.Discard, r.Body)
				if r.URL.Path == "/slow" {
					time.Sleep(served)
				}
			})}
			go server.Serve(Limit(l, 1))
			defer server.Close()
			ask := func(text string) net.Conn {
				near, far := net.Pipe()
				l <- far
				if text != "" {
					_, _ = io.WriteString(near, text)
				}
				return near
			}
			go io.Copy(io.Discard, ask(c.sent))
			start := time.Now()
			status, err := bufio.NewReader(ask("GET / HTTP/1.1\r\nHost: h\r\n\r\n")).ReadString('\n')
			if waited := time.Since(start); err != nil || waited < c.waits || waited > c.waits+lookEvery {
				t.Errorf("behind a client that %s: %q, %v after %s", c.name, status, err, waited)
			}
		})
	}
}
