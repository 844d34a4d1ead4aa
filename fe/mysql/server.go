package mysql

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/doriserr"
	"dorisgo/internal/audit"
	"dorisgo/internal/origin"
	"dorisgo/internal/retry"
)

// Options configure a Server. The zero value of each field means its default.
type Options struct {
	// Logger takes what the server has to say. Default: nothing is said.
	Logger *slog.Logger
	// Audit takes failed logins; it may be nil.
	Audit *audit.Events
	// Version is what the greeting tells, asked at each connection. Default "5.7.99".
	Version func() string
	// AuthPlugin is mysql_native_password (default) or caching_sha2_password.
	AuthPlugin string
	// Number is the upper byte of connection ids, so that those of all frontends
	// differ; nil means 0.
	Number func() uint8
	// TLS, if set, lets clients ask for an encrypted connection.
	TLS *tls.Config
	// PlainLoopback does not offer it to clients on a loopback address, since most take it whenever they can.
	PlainLoopback bool
	// RequireTLS refuses the others, asked at each connection. Default: no one is.
	RequireTLS func() bool
	// MaxConnections is how many connections may be logged in, asked at each new
	// one; more are refused with error 1040, but for a reserve and spareConnections. Default: no limit.
	MaxConnections func() int
	// Allowance is what a user may have of them, asked at each login. Default: the zero value.
	Allowance func(user string) Allowance
	// StatementMem is the size of the Budget, in bytes. Default: no limit.
	StatementMem func() int64
	// MaxPreparedStmts bounds the prepared statements of all connections.
	// Default: no limit.
	MaxPreparedStmts int
	// ReadTimeout is how long a client may pause inside a packet, WriteTimeout
	// how long it may leave output unread. Default 60 s each.
	ReadTimeout, WriteTimeout time.Duration
}

// Server serves the MySQL protocol. It is safe for use by many goroutines.
type Server struct {
	opt     Options
	handler Handler
	started time.Time
	// nobody is the credential of users that do not exist. It fits no password.
	nobody Credential
	// endAbandoned is nil without OnFull.
	endAbandoned func(ctx context.Context, user string) bool
	// ctx is the parent of every command's.
	ctx    context.Context
	cancel context.CancelFunc

	stmts  atomic.Int64
	budget Budget
	// userBudgets has a *Budget for each user who has logged in.
	userBudgets sync.Map

	mu        sync.Mutex
	lastID    uint32 // without the upper byte
	conns     map[uint32]*conn
	places    places // of conns
	placesOf  map[string]places
	listeners []net.Listener
	stopping  bool
	// refused counts the connections that were refused since toldRefused, when the log
	// last told of them.
	refused     int
	toldRefused time.Time
	// past is the number of commands of connections that have ended.
	past uint64
	wg   sync.WaitGroup
}

// New makes a server. Serve starts it, Stop ends it.
func New(h Handler, opt Options) *Server {
	if opt.Logger == nil {
		opt.Logger = slog.New(slog.DiscardHandler)
	}
	if opt.Version == nil {
		opt.Version = func() string { return "5.7.99" }
	}
	opt.AuthPlugin = cmp.Or(opt.AuthPlugin, proto.AUTH_NATIVE_PASSWORD)
	opt.ReadTimeout = cmp.Or(opt.ReadTimeout, time.Minute)
	opt.WriteTimeout = cmp.Or(opt.WriteTimeout, time.Minute)
	s := &Server{
		opt: opt, handler: h, started: time.Now(),
		conns: make(map[uint32]*conn), placesOf: make(map[string]places),
		nobody: Credential{Native: make([]byte, 20), SHA2: make([]byte, 32)},
	}
	_, _ = rand.Read(s.nobody.Native)
	_, _ = rand.Read(s.nobody.SHA2)
	s.budget.limit = opt.StatementMem
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// serverCaps are those that the client is offered.
func (c *conn) serverCaps() uint32 {
	if o := &c.server.opt; o.TLS != nil && !(o.PlainLoopback && c.origin.Addr.IsLoopback()) {
		return serverCaps | proto.CLIENT_SSL
	}
	return serverCaps
}

// Serve accepts connections until Stop, which makes it return nil, or until
// the listener fails. It owns l.
func (s *Server) Serve(l net.Listener) error {
	defer l.Close()
	s.mu.Lock()
	s.listeners = append(s.listeners, l)
	s.mu.Unlock()
	backoff := retry.Backoff{Min: 5 * time.Millisecond, Max: time.Second}
	for !s.isStopping() {
		nc, err := l.Accept()
		switch {
		case err == nil:
			backoff.Reset()
			s.add(nc)
		case s.isStopping():
		case errors.Is(err, net.ErrClosed):
			return err
		default:
			// Out of descriptors, most likely: those in use will end.
			pause := backoff.Next()
			s.opt.Logger.Warn("cannot accept a MySQL connection", "err", err, "pause", pause)
			retry.Sleep(s.ctx, pause)
		}
	}
	return nil
}

func (s *Server) isStopping() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stopping
}

// newID is a connection id that is free: of a number and a counter, which begins again
// after 16 million connections. s.mu is held.
func (s *Server) newID() uint32 {
	var number uint32
	if s.opt.Number != nil {
		number = uint32(s.opt.Number()) << 24
	}
	for {
		s.lastID = s.lastID%(1<<24-1) + 1
		if id := number | s.lastID; s.conns[id] == nil {
			return id
		}
	}
}

// newConn is a connection that has not been greeted and has no id yet.
func (s *Server) newConn(nc net.Conn) *conn {
	now := time.Now()
	c := &conn{
		server: s, w: newWire(nc, &s.budget, handshakeTimeout, handshakeTimeout),
		stmts: make(map[uint32]*prepared), active: now, nc: nc, remote: nc.RemoteAddr().String(),
		origin: origin.Of(nc.RemoteAddr(), nc.LocalAddr()), doing: proto.COM_CONNECT, since: now,
	}
	c.rw.c = c
	c.ctx, c.cancel = context.WithCancel(s.ctx)
	return c
}

// add starts the goroutine of a new connection.
func (s *Server) add(nc net.Conn) {
	for !s.makeRoomToLogIn() && retry.Sleep(s.ctx, pendingPoll) {
	}
	c := s.newConn(nc)
	if adopted := s.adopt(c); !adopted {
		c.close()
		return
	}
	go s.serve(c)
}

// adopt gives a connection its id, and has Stop wait until it is removed. It reports false if the server stops.
func (s *Server) adopt(c *conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping {
		return false
	}
	c.id = s.newID()
	s.conns[c.id] = c
	s.wg.Add(1)
	return true
}

const (
	// maxPending is how many connections may be between greeting and login.
	maxPending = 1024
	// pendingGrace is how long one of them is safe from newer ones. When a fleet reconnects, the oldest is the nearest to finishing.
	pendingGrace = 2 * time.Second
	pendingPoll  = 5 * time.Millisecond
)

// makeRoomToLogIn reports whether one more connection may begin to log in. At the limit, it ends the one
// that takes longest, once that has had its time.
func (s *Server) makeRoomToLogIn() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping || len(s.conns)-s.places.limited()-s.places[exempt] < maxPending {
		return true
	}
	var oldest *conn
	for _, c := range s.conns {
		if c.place.tier == pending && !c.closing.Load() && (oldest == nil || c.since.Before(oldest.since)) {
			oldest = c
		}
	}
	if oldest == nil || time.Since(oldest.since) < pendingGrace {
		return false
	}
	oldest.close()
	return true
}

// serve runs a connection from its greeting to its end.
func (s *Server) serve(c *conn) {
	defer func() {
		if p := recover(); p != nil {
			s.opt.Logger.Error("BUG: a MySQL connection panicked", "conn_id", c.id, "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
		}
		s.remove(c)
	}()
	err := c.w.setReadBy(time.Now().Add(handshakeTimeout))
	if err == nil {
		ctx, cancel := context.WithTimeout(c.ctx, handshakeTimeout)
		err = c.handshake(ctx)
		cancel()
		if err == nil {
			c.w.readTimeout, c.w.writeTimeout = s.opt.ReadTimeout, s.opt.WriteTimeout
			c.active = time.Now()
			err = c.loop()
			if why := c.farewell.Load(); why != nil && errors.Is(err, errClosing) {
				c.w.seq = 1 // as if in answer to the next command, where clients look for it
				err = c.finalError(*why)
			}
		}
	}
	s.logEnd(c, err)
}

// logEnd notes why a connection ended, unless the client just left.
func (s *Server) logEnd(c *conn, err error) {
	switch {
	case err == nil, errors.Is(err, io.EOF), errors.Is(err, errClosing), errors.Is(err, net.ErrClosed):
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, errIdle):
		s.opt.Logger.Info("MySQL connection timed out", "conn_id", c.id, "user", c.user, "remote", c.remote, "err", err)
	case doriserr.Is(err, doriserr.Stopping), doriserr.Is(err, doriserr.Outage):
		s.logRefused(c, err)
	default:
		s.opt.Logger.Info("MySQL connection ended", "conn_id", c.id, "user", c.user, "remote", c.remote, "err", err)
	}
}

// refusalsEvery is the least time between two lines of the log about refused connections.
const refusalsEvery = 10 * time.Second

// logRefused tells at times of connections that nobody may have now: clients try again
// and again while a frontend starts.
func (s *Server) logRefused(c *conn, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refused++
	if now := time.Now(); now.Sub(s.toldRefused) >= refusalsEvery {
		s.opt.Logger.Info("MySQL connections are refused", "connections", s.refused, "remote", c.remote, "err", err)
		s.refused, s.toldRefused = 0, now
	}
}

func (s *Server) remove(c *conn) {
	defer s.wg.Done()
	c.closeStatements()
	if c.session != nil {
		c.session.Close()
	}
	c.w.release()
	c.close()
	s.mu.Lock()
	delete(s.conns, c.id)
	s.uncount(c)
	s.past += c.count.Load()
	s.mu.Unlock()
}

func (c *conn) setClosing() {
	if !c.closing.Swap(true) && c.ending != nil {
		c.ending <- struct{}{}
	}
}

// close ends the connection from any goroutine: its command's context ends
// and its reads and writes fail.
func (c *conn) close() {
	c.setClosing()
	c.mu.Lock()
	if c.nc != nil {
		_ = c.nc.Close() // before its command ends by this: nothing more is sent
	}
	c.cancel()
	c.mu.Unlock()
}

// finish ends the connection from any goroutine once its command is answered: it
// wakes it from its wait for the next one.
func (c *conn) finish() {
	c.setClosing()
	c.mu.Lock()
	if c.nc != nil {
		_ = c.nc.SetReadDeadline(time.Unix(1, 0)) // a command at work has its own
	}
	c.mu.Unlock()
}

// Commands is the number of commands so far.
func (s *Server) Commands() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.past
	for _, c := range s.conns {
		n += c.count.Load()
	}
	return n
}

// Dismiss ends the sessions of all clients, each once its command is answered, tells
// them why, and returns how many there were. The server keeps running.
func (s *Server) Dismiss(why error) (sessions int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.conns {
		if c.place.tier != pending && !c.closing.Load() {
			c.farewell.Store(&why)
			c.finish()
			sessions++
		}
	}
	return sessions
}

// forceWait is how long Stop waits for commands whose context has ended.
const forceWait = 5 * time.Second

// Stop ends the server: no connection is accepted any more, idle ones are
// closed, others when their command is answered. When ctx ends first, the
// commands are cancelled and the connections cut. An error says that commands
// did not heed that.
func (s *Server) Stop(ctx context.Context) error {
	s.mu.Lock()
	s.stopping = true
	for _, l := range s.listeners {
		_ = l.Close()
	}
	for _, c := range s.conns {
		c.finish()
	}
	s.mu.Unlock()
	done := make(chan struct{})
	go func() {
		s.wg.Wait()
		close(done)
	}()
	select {
	case <-done:
		s.cancel()
		return nil
	case <-ctx.Done():
	}
	s.cancel()
	s.mu.Lock()
	for _, c := range s.conns {
		c.close()
	}
	s.mu.Unlock()
	select {
	case <-done:
		return nil
	case <-time.After(forceWait):
		return fmt.Errorf("cannot stop the MySQL server: %d connections still run a command: %w", s.Connections(), ctx.Err())
	}
}
