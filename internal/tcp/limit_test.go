package tcp

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"net/http"
	"sync"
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
	const served, upload = time.Minute, "PUT / HTTP/1.1\r\nHost: h\r\nContent-Length: 999999\r\n\r\nx"
	for _, c := range []struct {
		name, sent string
		// perSecond bytes follow, until the time of served.
		perSecond int
		waits     time.Duration
	}{
		{"says nothing", "", 0, silentFor},
		{"idle", "GET / HTTP/1.1\r\nHost: h\r\n\r\n", 0, silentFor},
		{"stalls in its headers", "GET / HTTP/1.1\r\nHo", 0, silentFor},
		{"stalls in its body", upload, 0, silentFor},
		{"trickles its headers", "GET / HTTP/1.1\r\nHo", 1, silentFor},
		{"trickles its body", upload, 1, silentFor},
		{"sends its body steadily", upload, 2000, served + silentFor},
		{"is being served", "PUT /slow HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\n\r\nx", 0, served + silentFor},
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
			first := ask(c.sent)
			go io.Copy(io.Discard, first)
			var sender sync.WaitGroup
			defer time.Sleep(time.Second) // package http lingers after it has refused a request
			defer sender.Wait()
			sender.Go(func() {
				for range min(c.perSecond, 1) * int(served/time.Second) {
					time.Sleep(time.Second)
					_, _ = first.Write(bytes.Repeat([]byte("x"), c.perSecond))
				}
			})
			start := time.Now()
			status, err := bufio.NewReader(ask("GET / HTTP/1.1\r\nHost: h\r\n\r\n")).ReadString('\n')
			if waited := time.Since(start); err != nil || waited < c.waits || waited > c.waits+lookEvery {
				t.Errorf("behind a client that %s: %q, %v after %s", c.name, status, err, waited)
			}
		})
	}
}
