package sim

import (
	"cmp"
	"context"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"sync"
	"syscall"
	"time"

	"dorisgo/internal/retry"
)

// network is TCP in memory: bytes arrive in order, late or never. Writes do not block.
type network struct {
	// mu guards all links, listeners and connections.
	mu    sync.Mutex
	rng   *rand.Rand
	delay time.Duration
	// apart is added between zones, and crossed counts what is sent there.
	apart   time.Duration
	crossed traffic
	hosts   map[netip.Addr]*node
	links   map[[2]*node]*link
	ports   map[netip.AddrPort]*listener
	// conns are the ends that are open, oldest first.
	conns []*conn
	port  uint16
}

type traffic struct{ messages, bytes int }

func newNetwork(rng *rand.Rand, delay time.Duration) *network {
	return &network{rng: rng, delay: delay, hosts: map[netip.Addr]*node{}, links: map[[2]*node]*link{}, ports: map[netip.AddrPort]*listener{}}
}

// link is the way from one host to another, in one direction.
type link struct {
	// What is sent takes between delay and twice that, and stall on top.
	delay, stall time.Duration
	// distance is the fixed time of a link between zones.
	distance time.Duration
	// cut holds back what is sent, since TCP repeats it until the link is mended.
	cut bool
	// narrow is cut from the first write that needs a full packet on.
	narrow bool
	// refuses fails the dials in this direction. Connections that the other host has dialled still work.
	refuses bool
	// allows is a port that refuses leaves open.
	allows uint16
}

func (l *link) admits(port uint16) bool { return !l.refuses || port == l.allows }

// packetBytes is the most that passes a narrow link.
const packetBytes = 1400

func (l *link) holds(s segment) bool { return l.cut || l.narrow && len(s.data) > packetBytes }

func (l *link) mend() { *l = link{delay: l.delay, distance: l.distance} }

// link, like all that follows without a lock of its own, needs mu.
func (n *network) link(from, to *node) *link {
	l := n.links[[2]*node{from, to}]
	if l == nil {
		l = &link{delay: n.delay}
		if n.apart > 0 && from != nil && to != nil && from.zone != "" && to.zone != "" && from.zone != to.zone {
			l.distance = n.apart
		}
		n.links[[2]*node{from, to}] = l
	}
	return l
}

func (n *network) takes(l *link) time.Duration {
	return l.stall + l.distance + l.delay + time.Duration(n.rng.Int64N(int64(l.delay)))
}

// change changes a link, and has the readers behind it look again.
func (n *network) change(from, to *node, f func(*link)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f(n.link(from, to))
	for _, c := range n.conns {
		if c.incarnation.node == to {
			c.wake()
		}
	}
}

// cut stops what from sends to each of to, and leaves the other direction alone.
func (c *cluster) cut(from *node, to ...*node) {
	for _, n := range to {
		c.note("fault", "%s does not reach %s", from.name, n.name)
		c.net.change(from, n, func(l *link) { l.cut = true })
	}
}

// narrow drops the large packets that one node sends to another, as a wrong MTU does.
func (c *cluster) narrow(from, to *node) {
	c.note("fault", "large packets of %s do not reach %s", from.name, to.name)
	c.net.change(from, to, func(l *link) { l.narrow = true })
}

// deafen stops what a node is sent by the other nodes. Clients still reach it.
func (c *cluster) deafen(n *node) {
	for _, other := range c.others(n) {
		c.cut(other, n)
	}
}

// isolate cuts a node off from the other nodes. Clients still reach it.
func (c *cluster) isolate(n *node) {
	c.cut(n, c.others(n)...)
	c.deafen(n)
}

// stall makes what from sends to each of to late, until the links are mended.
func (c *cluster) stall(by time.Duration, from *node, to ...*node) {
	for _, n := range to {
		c.note("fault", "what %s sends to %s is %s late", from.name, n.name, by)
		c.net.change(from, n, func(l *link) { l.stall = by })
	}
}

// refuse has each of to reject the connections that from dials, as a firewall does, and reset the open ones.
func (c *cluster) refuse(from *node, to ...*node) {
	for _, n := range to {
		c.note("fault", "%s refuses the connections of %s", n.name, from.name)
		c.net.change(from, n, func(l *link) {
			l.refuses = true
			for _, end := range c.net.conns {
				if end.from == l && end.sends == reply && !l.admits(end.addr.Port()) {
					end.reset()
				}
			}
		})
	}
}

// mend ends the faults of all links.
func (c *cluster) mend() {
	c.note("fault", "all links work")
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	for _, l := range c.net.links {
		l.mend()
	}
	for _, end := range c.net.conns {
		end.wake()
	}
}

// reset breaks all connections of a node, with what is on its way.
func (c *cluster) reset(n *node) {
	c.note("fault", "the connections of %s are reset", n.name)
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	for _, end := range slices.Clone(c.net.conns) {
		if end.incarnation.node == n {
			end.reset()
		}
	}
}

// drop ends what an incarnation has on the network. Its peers hear of it unless the power failed.
func (n *network) drop(l *incarnation, powerOff bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l.cancel()
	l.node.off = powerOff
	for _, c := range slices.Clone(n.conns) {
		if powerOff && c.peer.incarnation == l && c.from.cut {
			c.queue = nil // nobody repeats it
		}
		if c.incarnation == l {
			c.silent = c.silent || powerOff
			c.close()
		}
	}
	for at, port := range n.ports {
		if port.incarnation == l {
			delete(n.ports, at)
		}
	}
}

// powerOn has a host answer again: it refuses what was sent to its earlier connections.
func (n *network) powerOn(host *node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	host.off = false
	for _, c := range n.conns {
		if c.peer.incarnation.node == host && c.unheard {
			c.receive(segment{end: syscall.ECONNRESET}, 0)
		}
	}
}

// listener is a port of an incarnation.
type listener struct {
	incarnation *incarnation
	addr        netip.AddrPort
	conns       chan *conn
	closed      chan struct{}
	once        sync.Once
}

// backlog is how many connections wait for Accept.
const backlog = 128

func (l *incarnation) listen(port uint16) net.Listener {
	n := l.node.c.net
	ln := &listener{incarnation: l, addr: netip.AddrPortFrom(l.node.ip, port), conns: make(chan *conn, backlog), closed: make(chan struct{})}
	n.mu.Lock()
	defer n.mu.Unlock()
	if !l.over() {
		n.ports[ln.addr] = ln
	}
	return ln
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.addr) }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, failed("accept", net.ErrClosed)
	}
}

func (l *listener) Close() error {
	n := l.incarnation.node.c.net
	n.mu.Lock()
	defer n.mu.Unlock()
	l.once.Do(func() { close(l.closed) })
	if n.ports[l.addr] == l {
		delete(n.ports, l.addr)
	}
	for {
		select {
		case c := <-l.conns:
			c.close()
		default:
			return nil
		}
	}
}

func failed(op string, err error) error { return &net.OpError{Op: op, Net: "tcp", Err: err} }

// dial takes a round trip. Where there is no answer it tries again each second, as TCP does.
func (l *incarnation) dial(ctx context.Context, _, address string) (net.Conn, error) {
	n := l.node.c.net
	addr, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, failed("dial", err)
	}
	n.mu.Lock()
	host := n.hosts[addr.Addr()]
	out, back := n.link(l.node, host), n.link(host, l.node)
	wait := n.takes(out) + n.takes(back)
	n.mu.Unlock()
	for ; retry.Sleep(ctx, wait); wait = time.Second {
		n.mu.Lock()
		answers := host != nil && !host.off && !out.cut && !back.cut
		var c *conn
		if port := n.ports[addr]; answers && out.admits(addr.Port()) && port != nil && len(port.conns) < backlog && !l.over() {
			c = n.connect(l, port)
		}
		n.mu.Unlock()
		switch {
		case c != nil:
			return c, nil
		case answers || l.over():
			return nil, failed("dial", syscall.ECONNREFUSED)
		}
	}
	return nil, failed("dial", ctx.Err())
}

// clientServices are those whose connections do not begin with a hello.
var clientServices = map[uint16]string{mysqlPort: mysqlService, feHTTPPort: httpService, beHTTPPort: httpService, kafkaPort: kafkaService, s3Port: s3Service}

func (n *network) connect(l *incarnation, port *listener) *conn {
	n.port++
	a := &conn{net: n, incarnation: l, addr: netip.AddrPortFrom(l.node.ip, 1<<15|n.port), sends: request}
	b := &conn{net: n, incarnation: port.incarnation, addr: port.addr, sends: reply}
	a.peer, b.peer = b, a
	service := clientServices[port.addr.Port()]
	if service == "" {
		a.greets, b.greets = 2, 1
	}
	for _, c := range []*conn{a, b} {
		c.service, c.from, c.timer = service, n.link(c.peer.incarnation.node, c.incarnation.node), time.NewTimer(0)
		c.broken = make(chan struct{}, 1)
		n.conns = append(n.conns, c)
	}
	port.conns <- b
	return a
}

// conn is one end of a connection.
type conn struct {
	net         *network
	incarnation *incarnation
	addr        netip.AddrPort
	peer        *conn
	sends       kind

	service string
	// greets counts the writes of the hello that are still to come.
	greets int
	// queue is on its way here over from, or has arrived.
	queue []segment
	from  *link
	// timer wakes the reader.
	timer           *time.Timer
	readBy, writeBy time.Time
	// broken wakes it once err is set. The timer would fire only when all goroutines are blocked.
	broken chan struct{}
	// err is the answer to all calls once this end is closed or reset.
	err error
	// silent: what it sends vanishes. unheard: it has sent to a host without power.
	silent, unheard bool
	// lost: it is silent because a message was lost.
	lost bool
}

// segment is a write, or the end of all.
type segment struct {
	at   time.Time
	data []byte
	end  error
}

func (c *conn) receive(s segment, late time.Duration) {
	if c.from.distance > 0 {
		c.net.crossed.messages++
		c.net.crossed.bytes += len(s.data)
	}
	s.at = time.Now().Add(c.net.takes(c.from) + late)
	if c.queue = append(c.queue, s); len(c.queue) == 1 {
		c.wake()
	}
}

// wake sets the timer to when a read has something to return.
func (c *conn) wake() {
	at := c.readBy
	if len(c.queue) > 0 && !c.from.holds(c.queue[0]) && (at.IsZero() || c.queue[0].at.Before(at)) {
		at = c.queue[0].at
	}
	switch {
	case c.err != nil:
		select {
		case c.broken <- struct{}{}:
		default:
		}
	case at.IsZero():
		c.timer.Stop()
	default:
		c.timer.Reset(time.Until(at))
	}
}

func passed(t time.Time) bool { return !t.IsZero() && !t.After(time.Now()) }

func (c *conn) Read(b []byte) (int, error) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	for {
		switch {
		case c.err != nil:
			return 0, failed("read", c.err)
		case passed(c.readBy):
			return 0, failed("read", os.ErrDeadlineExceeded)
		case len(c.queue) > 0 && !c.from.holds(c.queue[0]) && passed(c.queue[0].at):
			return c.take(b)
		}
		c.wake()
		c.net.mu.Unlock()
		select {
		case <-c.timer.C:
		case <-c.broken:
		}
		c.net.mu.Lock()
	}
}

func (c *conn) take(b []byte) (int, error) {
	s := &c.queue[0]
	if s.end == io.EOF { //nolint:errorlint // readers compare it so
		return 0, io.EOF
	}
	if s.end != nil {
		c.err = s.end
		return 0, failed("read", c.err)
	}
	n := copy(b, s.data)
	if s.data = s.data[n:]; len(s.data) == 0 {
		c.queue = c.queue[1:]
	}
	return n, nil
}

var helloService = regexp.MustCompile(`"service":"([^"]*)"`)

// pingMessage is the empty message of a connection that has nothing to say. Between zones it has a frame.
const (
	pingMessage = "\x00\x00\x00\x00"
	framedPing  = "\x04\x00\x00\x00" + pingMessage
)

func (c *conn) Write(b []byte) (int, error) {
	o := c.message(b)
	if o == nil {
		return c.send(b, &op{})
	}
	c.incarnation.raise(o, false)
	n, err := c.send(b, o)
	if err == nil {
		c.incarnation.raise(o, true)
	}
	return n, err
}

// message is the event of a write, nil if that only opens the connection or keeps it open.
func (c *conn) message(b []byte) *op {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	if c.service == "" {
		if m := helloService.FindSubmatch(b); m != nil {
			c.service, c.peer.service = string(m[1]), string(m[1])
		}
	}
	if c.greets > 0 {
		c.greets--
		return nil
	}
	if string(b) == pingMessage || string(b) == framedPing || c.err != nil {
		return nil
	}
	return &op{event: event{c.sends, c.incarnation.node, c.peer.incarnation.node, c.service}}
}

func (c *conn) send(b []byte, o *op) (int, error) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	if o.err != nil {
		c.reset()
	}
	if o.lost {
		c.silent, c.lost = true, true
	}
	switch {
	case c.err != nil:
		return 0, failed("write", c.err)
	case passed(c.writeBy):
		return 0, failed("write", os.ErrDeadlineExceeded)
	case c.silent || len(b) == 0:
	case c.peer.err == nil:
		c.peer.receive(segment{data: slices.Clone(b)}, o.delay)
	case c.peer.incarnation.node.off:
		c.unheard = true
	default:
		c.receive(segment{end: syscall.ECONNRESET}, 0)
	}
	return len(b), nil
}

func (c *conn) reset() {
	for _, end := range []*conn{c, c.peer} {
		end.err = cmp.Or(end.err, error(syscall.ECONNRESET))
		end.wake()
	}
}

func (c *conn) closeWrite() {
	if !c.silent && c.peer.err == nil {
		c.peer.receive(segment{end: io.EOF}, 0)
	}
	c.silent = true
}

// keepAlive is when TCP finds out that the other end is closed, if it has not heard so.
const keepAlive = 30 * time.Second

func (c *conn) close() {
	if c.lost && c.err == nil && c.peer.err == nil {
		c.peer.receive(segment{end: syscall.ECONNRESET}, keepAlive)
	}
	c.closeWrite()
	c.err, c.queue = net.ErrClosed, nil
	c.wake()
	if i := slices.Index(c.net.conns, c); i >= 0 {
		c.net.conns = slices.Delete(c.net.conns, i, i+1)
	}
}

func (c *conn) locked(f func()) error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	f()
	return nil
}

func (c *conn) Close() error         { return c.locked(c.close) }
func (c *conn) CloseWrite() error    { return c.locked(c.closeWrite) }
func (c *conn) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(c.addr) }
func (c *conn) RemoteAddr() net.Addr { return c.peer.LocalAddr() }

func (c *conn) SetDeadline(t time.Time) error {
	return c.locked(func() { c.readBy, c.writeBy = t, t; c.wake() })
}

func (c *conn) SetReadDeadline(t time.Time) error {
	return c.locked(func() { c.readBy = t; c.wake() })
}

func (c *conn) SetWriteDeadline(t time.Time) error { return c.locked(func() { c.writeBy = t }) }
