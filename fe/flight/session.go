package flight

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
)

// executor is the session of package exec.
type executor interface {
	mysql.Session
	Describe(ctx context.Context, sql []byte) ([]result.Column, error)
	User() *access.User
}

// session is a client's session. Any call may use it.
type session struct {
	login
	srv   *Server
	token string
	// ctx ends its statements for good.
	ctx    context.Context
	cancel context.CancelFunc

	// turn has a value while a command runs, which alone uses local, exec and txn.
	turn  chan struct{}
	local *mysql.Local
	exec  executor
	txn   *transaction
	// waiting counts the queued commands, and wanted notifies the running one of them.
	waiting atomic.Int32
	wanted  chan struct{}
	state   atomic.Pointer[state]

	// changed wakes watch when usage has changed.
	usage   usage
	changed chan struct{}
	closed  chan struct{}

	// mu guards prepared, which is nil once the session is closed, and its statements.
	mu       sync.Mutex
	prepared map[string]*prepared
}

// state is what the last command has left, for calls that need no turn.
type state struct {
	mysql.Status
	zone      *time.Location
	maxPacket int
	// waitTimeout, writeTimeout and queryTimeout are the variables wait_timeout, net_write_timeout and query_timeout.
	waitTimeout, writeTimeout, queryTimeout time.Duration
}

func (s *session) noteState() {
	vars := s.exec.User().Vars
	s.state.Store(&state{
		Status: s.exec.Status(), zone: vars.Location(), maxPacket: vars.MaxAllowedPacket(),
		waitTimeout: vars.WaitTimeout(), writeTimeout: time.Duration(vars.Int("net_write_timeout")) * time.Second, queryTimeout: vars.QueryTimeout(),
	})
}

// do runs f as a command when it is its turn. The context that f gets also ends with KILL.
func (s *session) do(ctx context.Context, f func(context.Context) error) error {
	s.addBusy(1)
	defer s.addBusy(-1)
	if err := s.takeTurn(ctx); err != nil {
		return err
	}
	defer func() { <-s.turn }()
	if s.local.Closing() || s.ctx.Err() != nil {
		return s.whyEnded()
	}
	defer s.noteState()
	return s.local.Command(ctx, f)
}

func (s *session) addBusy(n int) {
	s.srv.mu.Lock()
	defer s.srv.mu.Unlock()
	s.usage.busy, s.usage.used = s.usage.busy+n, time.Now()
	if s.usage.busy == 0 {
		poke(s.changed)
	}
}

func (s *session) takeTurn(ctx context.Context) error {
	select {
	case s.turn <- struct{}{}:
		return nil
	default:
	}
	s.waiting.Add(1)
	defer s.waiting.Add(-1)
	poke(s.wanted)
	limit := s.state.Load().queryTimeout
	select {
	case s.turn <- struct{}{}:
		return nil
	case <-s.closed:
		return s.whyEnded()
	case <-time.After(limit):
		return doriserr.New(doriserr.Timeout, "the statement waited %s (query_timeout) for other statements in its session, which runs one at a time", limit)
	case <-ctx.Done():
		return fmt.Errorf("the statement waited for other statements in its session: %w", ctx.Err())
	}
}

func (s *session) whyEnded() error {
	s.srv.mu.Lock()
	defer s.srv.mu.Unlock()
	if s.srv.stopping {
		return errStopping
	}
	return errEnded
}

// end cancels what the session runs, and waits until it is closed.
func (s *session) end(ctx context.Context) error {
	s.cancel()
	select {
	case <-s.closed:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// close waits for the command that runs, and keeps the turn forever.
func (s *session) close() {
	s.turn <- struct{}{}
	s.local.Close()
	s.cancel()
	s.closePrepared()
	s.srv.mu.Lock()
	s.usage.closed = true
	s.srv.forget(s)
	s.srv.mu.Unlock()
	close(s.closed)
}

// checkSize refuses a text that the MySQL port would refuse.
func (s *session) checkSize(text string) error {
	if limit := s.state.Load().maxPacket; len(text) > limit {
		return doriserr.New(doriserr.PacketTooLarge, "Got a statement bigger than 'max_allowed_packet' bytes (%d)", limit)
	}
	return nil
}

// budget is the user's part of the memory for statements.
func (s *session) budget() *mysql.Budget { return s.srv.opt.Sessions.BudgetOf(s.user) }
