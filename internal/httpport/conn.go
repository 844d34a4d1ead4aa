package httpport

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"

	"dorisgo/internal/origin"
	"dorisgo/internal/tcp"
)

const (
	// The headers of a request take from the port's headerBudget what they have beyond freeBytes, until the
	// request is answered. Each line counts lineBytes more, for its entry in a map.
	freeBytes    = 16 << 10
	headerBudget = 32 << 20
	lineBytes    = 100
)

// conn learns from its first byte whether it has TLS. Accept cannot wait for that, since one silent client would hold up all.
type conn struct {
	net.Conn
	port   *Port
	client *origin.Client
	secure atomic.Pointer[tls.Conn]

	// The rest belongs to the goroutine that reads.
	begun bool
	// serving says that a request's headers have arrived, and headerBytes how much they count.
	serving     bool
	headerBytes int64
}

// Read implements net.Conn.
func (c *conn) Read(p []byte) (int, error) {
	n, err := c.stream().Read(p)
	if n > 0 && !c.begun {
		c.begun = true
		switch {
		case p[0] == tcp.TLSHandshake && c.port.TLS != nil:
			c.secure.Store(tls.Server(&tcp.Begun{Conn: c.Conn, Head: bytes.Clone(p[:n])}, c.port.TLS))
			return c.Read(p)
		case c.port.OnlyTLS:
			return 0, c.refuse(http.StatusBadRequest, "This port speaks only HTTPS.")
		}
		c.client.ClearText = true
	}
	if c.serving {
		return n, err
	}
	head, _, _ := bytes.Cut(p[:n], []byte("\r\n\r\n")) // the body may follow
	if c.countHeaders(c.headerBytes+int64(len(head)+lineBytes*bytes.Count(head, []byte("\n")))) > headerBudget {
		return 0, c.refuse(http.StatusServiceUnavailable, "Too many requests have more than 16 KB of headers: try again later.")
	}
	return n, err
}

// countHeaders sets headerBytes. It returns what all connections have taken of the budget, or 0 if this one's part is unchanged.
func (c *conn) countHeaders(total int64) int64 {
	more := max(total, freeBytes) - max(c.headerBytes, freeBytes)
	c.headerBytes = total
	if more == 0 {
		return 0
	}
	return c.port.headerBytes.Add(more)
}

// enter is http.Server.ConnState.
func (c *conn) enter(state http.ConnState) {
	c.serving = state == http.StateActive
	if !c.serving {
		c.countHeaders(0)
	}
}

// refuse answers in place of package http, and returns the error that makes it hang up without an answer of its own.
func (c *conn) refuse(status int, text string) error {
	fmt.Fprintf(c, "HTTP/1.1 %d %s\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s\n", status, http.StatusText(status), len(text)+1, text)
	return &net.OpError{Op: "read", Err: io.EOF}
}

func (c *conn) stream() net.Conn {
	if secure := c.secure.Load(); secure != nil {
		return secure
	}
	return c.Conn
}

// Write implements net.Conn.
func (c *conn) Write(p []byte) (int, error) { return c.stream().Write(p) }

// Close implements net.Conn.
func (c *conn) Close() error { return c.stream().Close() }

// CloseWrite lets package http get an answer to a client that is still sending.
func (c *conn) CloseWrite() error {
	if half, ok := c.stream().(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}
