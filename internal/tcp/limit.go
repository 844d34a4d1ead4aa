package tcp

import (
	"cmp"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// silentFor is how long a client must have kept its server waiting before it can lose its place.
	silentFor = 2 * time.Second
	// perByte is how much of that time each byte makes up for, so a client that trickles counts as silent.
	perByte = time.Millisecond
	// lookEvery is the pause between the searches for such a client.
	lookEvery = 100 * time.Millisecond
)

// Limit returns a listener that has at most n connections open. A further client takes the place of one that is idle,
// has stalled or trickles, or else waits.
//
// A connection counts as such while a Read with a deadline waits for the client. Package http sets deadlines for what a
// client owes, and none for the Read that watches a connection while its request is being served.
func Limit(l net.Listener, n int) net.Listener {
	return &limiter{Listener: l, places: make(chan struct{}, n), closed: make(chan struct{}), conns: map[*limitedConn]struct{}{}, ofHost: map[string]int{}}
}

type limiter struct {
	net.Listener
	places, closed chan struct{}
	closing        sync.Once

	mu     sync.Mutex
	conns  map[*limitedConn]struct{}
	ofHost map[string]int
}

// Accept implements net.Listener.
func (l *limiter) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	for {
		if len(l.places) == cap(l.places) {
			l.closeSilent()
		}
		select {
		case l.places <- struct{}{}:
			return l.add(nc), nil
		case <-l.closed:
			_ = nc.Close() // nothing was sent on it
			return nil, net.ErrClosed
		case <-time.After(lookEvery):
		}
	}
}

func (l *limiter) add(nc net.Conn) *limitedConn {
	c := &limitedConn{Conn: nc, l: l}
	c.host, _, _ = net.SplitHostPort(nc.RemoteAddr().String())
	l.mu.Lock()
	defer l.mu.Unlock()
	l.conns[c] = struct{}{}
	l.ofHost[c.host]++
	return c
}

// closeSilent closes one silent connection, if there is any: of the host that has the most connections, the one that
// has been silent for longest.
func (l *limiter) closeSilent() {
	var victim *limitedConn
	var victimSince int64
	latest := time.Now().Add(-silentFor).UnixNano()
	l.mu.Lock()
	for c := range l.conns {
		since := c.waitingSince.Load()
		if since != 0 && since <= latest && (victim == nil || cmp.Or(l.ofHost[c.host]-l.ofHost[victim.host], cmp.Compare(victimSince, since)) > 0) {
			victim, victimSince = c, since
		}
	}
	l.mu.Unlock()
	if victim != nil {
		_ = victim.Close() // its server hears of it from Read
	}
}

// Close implements net.Listener.
func (l *limiter) Close() error {
	l.closing.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

type limitedConn struct {
	net.Conn
	l           *limiter
	host        string
	hasDeadline atomic.Bool
	// waitingSince is when the present Read with a deadline began, less lag, in Unix nanoseconds; 0 if there is none.
	waitingSince atomic.Int64
	// lag is the time of earlier waits that the client's bytes have not made up for, in nanoseconds.
	lag atomic.Int64
}

// SetReadDeadline implements net.Conn.
func (c *limitedConn) SetReadDeadline(t time.Time) error {
	c.hasDeadline.Store(!t.IsZero())
	return c.Conn.SetReadDeadline(t)
}

// Read implements net.Conn.
func (c *limitedConn) Read(p []byte) (int, error) {
	if !c.hasDeadline.Load() {
		return c.Conn.Read(p)
	}
	start, lag := time.Now(), c.lag.Load()
	c.waitingSince.Store(start.UnixNano() - lag)
	n, err := c.Conn.Read(p)
	c.waitingSince.Store(0)
	if waited := time.Since(start); waited < silentFor {
		c.lag.Store(max(0, lag+int64(waited-time.Duration(n)*perByte)))
	} else { // nobody needed the place during the pause, and the next request should not suffer for it
		c.lag.Store(0)
	}
	return n, err
}

// Close implements net.Conn.
func (c *limitedConn) Close() error {
	err, l := c.Conn.Close(), c.l
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, open := l.conns[c]; open {
		delete(l.conns, c)
		l.ofHost[c.host]--
		if l.ofHost[c.host] == 0 {
			delete(l.ofHost, c.host)
		}
		<-l.places
	}
	return err
}
