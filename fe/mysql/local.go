package mysql

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net"
	"slices"
	"time"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/doriserr"
	"dorisgo/fe/result"
	"dorisgo/sql/token"
)

// Login is a user who has authenticated over another protocol.
type Login struct {
	User, DB string
	Remote   net.Addr
	// Unlimited is for the frontend's own work on the user's behalf, which no limit on connections may stop.
	Unlimited bool
}

// Local is a session for a caller in this process. It has no socket, but is otherwise a
// connection like any other: it counts towards the limit, is in the process list and can be
// killed. It belongs to one goroutine at a time.
type Local struct {
	c *conn
	// ctx is that of all its statements, and stop detaches it from the caller's.
	ctx  context.Context
	stop func() bool
	// held is what it has taken from the budget.
	held Share
}

// CheckTransport refuses a transport that is weaker than what MySQL clients must use.
func (s *Server) CheckTransport(encrypted bool) error {
	if !encrypted && s.opt.RequireTLS != nil && s.opt.RequireTLS() {
		return errOnlyTLS
	}
	return nil
}

// Run opens a session, runs the statements of sql until one fails, and closes it.
func (s *Server) Run(ctx context.Context, who Login, sql string, w result.Writer) error {
	l, err := s.Open(ctx, who)
	if err != nil {
		return err
	}
	defer l.Close()
	for stmt := range l.Statements(sql) {
		if err := l.Run(stmt, w); err != nil {
			return err
		}
	}
	return nil
}

// Open opens a session whose statements end with ctx. The caller closes it.
func (s *Server) Open(ctx context.Context, who Login) (*Local, error) {
	c := &conn{server: s, w: &wire{budget: s.BudgetOf(who.User)}, remote: who.Remote.String(), running: true, doing: proto.COM_QUERY, since: time.Now()}
	c.ending = make(chan struct{}, 1)
	c.ctx, c.cancel = context.WithCancel(s.ctx)
	c.loggedIn(&login{user: who.User, db: who.DB})
	c.count.Add(1)
	if !s.adopt(c) {
		c.cancel()
		return nil, doriserr.New(doriserr.Stopping, "this frontend is stopping")
	}
	l := &Local{c: c, ctx: c.ctx, stop: context.AfterFunc(ctx, c.close), held: Share{Budget: c.w.budget}}
	if err := l.logIn(ctx, who); err != nil {
		l.Close()
		return nil, err
	}
	return l, nil
}

func (l *Local) logIn(ctx context.Context, who Login) (err error) {
	c, s := l.c, l.c.server
	defer doriserr.Catch(s.opt.Logger, &err)
	if err := s.seat(ctx, c, who.User, who.Unlimited); err != nil {
		return err
	}
	session, err := s.handler.Connect(ctx, &ConnInfo{ID: c.id, RemoteAddr: who.Remote, Charset: charset, Budget: c.w.budget})
	if err != nil {
		return err
	}
	c.session = session
	return session.SetUser(ctx, who.User, who.DB)
}

// Command calls f as one command of a session that outlasts its caller's requests: the process
// list shows the session asleep afterwards, and KILL QUERY ends this command alone. Its
// statements end with ctx, as does the context that f gets.
func (l *Local) Command(ctx context.Context, f func(context.Context) error) (err error) {
	defer doriserr.Catch(l.c.server.opt.Logger, &err)
	killed, err := l.c.enter(proto.COM_QUERY)
	if err != nil {
		return doriserr.New(doriserr.Canceled, "the session is being closed")
	}
	defer l.c.leave()
	l.c.count.Add(1)
	var cancel context.CancelFunc
	l.ctx, cancel = context.WithCancel(killed)
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	return f(l.ctx)
}

// sideWork is what Beside has begun.
type sideWork struct {
	info   string
	since  time.Time
	cancel context.CancelFunc
}

// Beside records work outside a command, until done is called. The process list shows it between
// commands. KILL ends its context, but the session's end does not. Any goroutine may call it.
func (l *Local) Beside(ctx context.Context, info string) (_ context.Context, done func()) {
	c, w := l.c, &sideWork{info: info, since: time.Now()}
	ctx, w.cancel = context.WithCancel(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.beside = append(c.beside, w)
	return ctx, func() {
		w.cancel()
		c.mu.Lock()
		defer c.mu.Unlock()
		c.beside = slices.DeleteFunc(c.beside, func(other *sideWork) bool { return other == w })
	}
}

func (c *conn) cancelBeside() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, w := range c.beside {
		w.cancel()
	}
}

// Ending gets a value when KILL, Dismiss or Stop want the session closed, once its statement has ended.
// Any goroutine may call it.
func (l *Local) Ending() <-chan struct{} { return l.c.ending }

// Closing reports whether the session runs no more statements. Any goroutine may call it.
func (l *Local) Closing() bool { return l.c.closing.Load() }

// Session is what the Handler has made.
func (l *Local) Session() Session { return l.c.session }

// Budget is the memory of all statements, for callers that hold results or texts beyond a command.
func (s *Server) Budget() *Budget { return &s.budget }

// Statements splits a script into statements and their offsets. Each is cut by the sql_mode that those before it left.
func (l *Local) Statements(script string) iter.Seq2[[]byte, int] {
	return func(yield func([]byte, int) bool) {
		sql := uncomment([]byte(script), l.c.session.Status().NoBackslashEscapes)
		whole := cap(sql) // each statement is a slice of it
		for {
			var stmt []byte
			noBackslash := l.c.session.Status().NoBackslashEscapes
			stmt, sql = nextStatement(sql, noBackslash)
			if !yield(token.NormalizeUndoubted(stmt, noBackslash), whole-cap(stmt)) || sql == nil {
				return
			}
		}
	}
}

// Run runs one statement.
func (l *Local) Run(stmt []byte, w result.Writer) (err error) {
	defer doriserr.Catch(l.c.server.opt.Logger, &err)
	if l.c.closing.Load() {
		return fmt.Errorf("the remaining statements were not run: %w", errClosing)
	}
	return l.c.query(l.ctx, stmt, w)
}

// RunAlone runs the only statement of a session. It commits by itself whatever the global
// autocommit says, since no COMMIT can follow.
func (l *Local) RunAlone(sql string, w result.Writer) error {
	text := uncomment([]byte(sql), l.c.session.Status().NoBackslashEscapes)
	stmt, err := l.c.single(text)
	if err == nil && !l.c.session.Status().Autocommit {
		err = l.Run([]byte("SET autocommit = 1"), okOnly{})
	}
	if err == nil {
		err = l.Run(stmt, w)
	}
	if err == nil && l.InTransaction() {
		return doriserr.New(doriserr.TxnState, "a transaction needs a connection to the MySQL port: here each statement commits by itself")
	}
	return err
}

// okOnly drops the outcome of a statement that has no rows.
type okOnly struct{ result.Writer }

// OK implements result.Writer.
func (okOnly) OK(result.OK) error { return nil }

// Budget is the user's part of the memory of all statements, for a caller that gives memory back before Close.
func (l *Local) Budget() *Budget { return l.c.w.budget }

// Hold counts n bytes against the memory of all statements, until Close.
func (l *Local) Hold(n int) error { return l.held.Take(n) }

// ReadPacket reads a request to its end, within the limits of a command on the wire.
func (l *Local) ReadPacket(r io.Reader) ([]byte, error) {
	const step = 64 << 10
	var packet bytes.Buffer
	for {
		n, err := io.CopyN(&packet, r, step)
		if limit := l.c.session.MaxAllowedPacket(); packet.Len() > limit {
			return nil, doriserr.New(doriserr.PacketTooLarge, "Got a request bigger than 'max_allowed_packet' bytes (%d)", limit)
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, fmt.Errorf("cannot read the request: %w", err)
		}
		if err := l.Hold(int(n)); err != nil || n < step {
			return packet.Bytes(), err
		}
	}
}

// User is the name under which the session was opened.
func (l *Local) User() string { return l.c.user }

// DB is the current database.
func (l *Local) DB() string { return l.c.session.DB() }

// InTransaction reports whether Close would roll a transaction back.
func (l *Local) InTransaction() bool { return l.c.session.Status().InTransaction }

// Close ends the session.
func (l *Local) Close() {
	l.stop()
	l.held.Release()
	l.c.server.remove(l.c)
}
