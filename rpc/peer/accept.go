package peer

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
)

// RaftService is that of the port for raft.
const RaftService = "raft"

// maxHandshakes is how many connections may wait for their proof. Who has no token can take
// those places, and not all of the process' descriptors; one more sends away the
// connection that has waited longest, or peers that say nothing would keep everybody out.
const maxHandshakes = 512

// acceptor lets in connections whose hello was proved, and knows those that are with
// nobody else yet.
type acceptor struct {
	self *Self

	mu sync.Mutex
	// open are the accepted connections, with their messages once they have a
	// handler.
	open map[net.Conn]*Messages
	// waiting are those that have not proved themselves, the oldest first.
	waiting []net.Conn
	// stopping ends with end, under mu.
	stopping context.Context
	stop     context.CancelFunc
	wg       sync.WaitGroup
}

func newAcceptor(self *Self) *acceptor {
	d := &acceptor{self: self, open: map[net.Conn]*Messages{}}
	d.stopping, d.stop = context.WithCancel(context.Background())
	return d
}

// serviceSet is what an acceptor hands its connections to, by name. Each function returns when its connection is over,
// or somebody else's: kept.
type serviceSet map[string]func(net.Conn) (kept bool)

func (s serviceSet) has(service string) bool { return s[service] != nil }

// watch accepts connections on a goroutine of its own until l ends, whose errors
// in gets as well; false after the end.
func (d *acceptor) watch(l net.Listener, in *connQueue, to serviceSet) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.stopping.Err() == nil { // otherwise nobody would wait for accept
		d.wg.Go(func() { d.accept(l, in, to) })
	}
	return d.stopping.Err() == nil
}

func (d *acceptor) accept(l net.Listener, in *connQueue, to serviceSet) {
	for {
		conn, err := l.Accept()
		if err != nil {
			// Who listens tells passing errors from others, and pauses.
			if !in.put(nil, err) || errors.Is(err, net.ErrClosed) {
				return
			}
			continue
		}
		if !d.track(conn, nil) {
			conn.Close()
			continue
		}
		d.await(conn)
		d.wg.Go(func() {
			heard, service, err := d.self.serverHandshake(conn, to.has) // which tells the other end, or the log, why not
			d.heard(conn)
			if err != nil || !to[service](heard) {
				conn.Close()
			}
			d.mu.Lock()
			delete(d.open, conn)
			d.mu.Unlock()
		})
	}
}

// await gives a connection one of the slots for handshakes.
func (d *acceptor) await(conn net.Conn) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.waiting) == maxHandshakes {
		d.waiting[0].Close()
		d.waiting = slices.Delete(d.waiting, 0, 1)
	}
	d.waiting = append(d.waiting, conn)
}

// heard gives its slot back.
func (d *acceptor) heard(conn net.Conn) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if i := slices.Index(d.waiting, conn); i >= 0 {
		d.waiting = slices.Delete(d.waiting, i, i+1)
	}
}

// track notes a connection; false after the end.
func (d *acceptor) track(conn net.Conn, m *Messages) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.stopping.Err() == nil {
		d.open[conn] = m
	}
	return d.stopping.Err() == nil
}

// end lets nobody in any more.
func (d *acceptor) end() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stop()
	for c, m := range d.open {
		if m == nil {
			c.Close()
		}
	}
}

// connQueue is the listener of connections that an acceptor has let in.
type connQueue struct {
	net.Listener
	conns chan accepted
	once  sync.Once
	done  chan struct{}
}

type accepted struct {
	conn net.Conn
	err  error
}

func newConnQueue(l net.Listener) *connQueue {
	return &connQueue{Listener: l, conns: make(chan accepted), done: make(chan struct{})}
}

// put hands a connection or an error to Accept; false after Close.
func (p *connQueue) put(conn net.Conn, err error) bool {
	select {
	case p.conns <- accepted{conn, err}:
		return true
	case <-p.done:
		return false
	}
}

// keep is the queue's function in a serviceSet.
func (p *connQueue) keep(conn net.Conn) bool { return p.put(conn, nil) }

// Accept implements net.Listener.
func (p *connQueue) Accept() (net.Conn, error) {
	select {
	case a := <-p.conns:
		return a.conn, a.err
	case <-p.done:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (p *connQueue) Close() error {
	p.once.Do(func() { close(p.done) })
	return p.Listener.Close()
}

// Listen returns a listener of those connections to l that members of the cluster
// opened to a service.
func Listen(l net.Listener, self *Self, service string) net.Listener {
	g := &serviceListener{newConnQueue(l), newAcceptor(self)}
	g.watch(l, g.connQueue, serviceSet{service: g.keep})
	return g
}

// serviceListener is a listener with an acceptor of its own, for one service.
type serviceListener struct {
	*connQueue
	*acceptor
}

// Close implements net.Listener.
func (g *serviceListener) Close() error {
	err := g.connQueue.Close()
	g.end()
	g.wg.Wait()
	return err
}
