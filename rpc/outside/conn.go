package outside

import (
	"net"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// receiveTimeout is how long a client has for one message, or for ending its side of a call.
	receiveTimeout = 2 * time.Minute
	// freeBytes of a connection's unfinished messages do not count: with the budget used up, small
	// requests must still pass.
	freeBytes = 64 << 10
	// hangUpGrace lets an error reach the client before its connection closes.
	hangUpGrace = time.Second
)

// listener closes the connections that are beyond their host's share.
type listener struct {
	net.Listener
	srv *Server
}

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		host, _, _ := net.SplitHostPort(c.RemoteAddr().String()) // a pipe has none
		if leave, ok := l.srv.conns.TryEnter(host); ok {
			return &conn{Conn: c, srv: l.srv, host: host, leave: leave, failed: make(chan struct{}), closed: make(chan struct{})}, nil
		}
		_ = c.Close() // nothing was written
	}
}

// conn counts unfinished messages against the budget. gRPC tells nothing of a message until it is
// whole, but takes more than a window of it only while a call waits for it. So what counts is all
// that arrives while calls wait, less the messages that they get.
type conn struct {
	net.Conn
	srv  *Server
	host string
	// leave gives back the connection's slot.
	leave func()
	// failed is closed once err is set. Nothing is read from then on.
	failed  chan struct{}
	closed  chan struct{}
	closing sync.Once

	mu  sync.Mutex
	err error
	// waiting counts calls, unfinished bytes, and taken is what those have of the budget.
	waiting, unfinished, taken int
}

// localAddr leads from a call to its connection, through TLS too.
type localAddr struct {
	net.Addr
	conn *conn
}

// LocalAddr implements net.Conn.
func (c *conn) LocalAddr() net.Addr { return localAddr{c.Conn.LocalAddr(), c} }

// Read implements net.Conn.
func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if !c.arrived(n) {
		<-c.closed
		return 0, net.ErrClosed
	}
	return n, err
}

// Close implements net.Conn.
func (c *conn) Close() error {
	c.closing.Do(func() {
		close(c.closed)
		c.leave()
	})
	return c.Conn.Close()
}

// arrived reports whether gRPC may have n more bytes.
func (c *conn) arrived(n int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.waiting > 0 && c.err == nil {
		c.unfinished += n
		if more := c.unfinished - freeBytes - c.taken; more > 0 {
			if err := c.srv.budget.Take(more); err != nil {
				c.fail(err)
			} else {
				c.taken += more
			}
		}
	}
	return c.err == nil
}

// fail ends the calls that wait for a message, and then the connection, since gRPC would buffer the
// rest of a message for a client that does not take the call's error. c.mu is held.
func (c *conn) fail(err error) {
	if c.err == nil {
		c.err = err
		close(c.failed)
		time.AfterFunc(hangUpGrace, func() { _ = c.Close() }) // gRPC reports the connection's end
	}
}

// receive waits for read, which returns the size of its message. After an error the caller ends the
// call, which ends a read that was given up.
func (c *conn) receive(read func() (int, error)) error {
	type result struct {
		size int
		err  error
	}
	c.mu.Lock()
	c.waiting++
	c.mu.Unlock()
	received := make(chan result, 1)
	go func() {
		size, err := read()
		received <- result{size, err}
	}()
	var r result
	whole := false
	select {
	case r = <-received:
		whole = true
	case <-c.failed:
	case <-time.After(receiveTimeout):
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if !whole {
		c.fail(status.Errorf(codes.DeadlineExceeded, "no complete message arrived within %s: send smaller batches, without long pauses", receiveTimeout))
		r.err = c.err
	}
	// Headers and cancelled messages were counted too. A call waits for two messages at most, since
	// gRPC looks for a second one where only one is allowed.
	c.waiting--
	c.unfinished = min(max(c.unfinished-r.size, 0), 2*c.waiting*c.srv.maxMessageBytes)
	spare := max(c.taken-max(c.unfinished-freeBytes, 0), 0)
	c.taken -= spare
	c.srv.budget.Give(spare)
	return r.err
}
