package flight

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"time"

	"dorisgo/fe/mysql"
)

const (
	// disconnectedFor is how long a session outlives its client's connection. gRPC clients
	// close idle connections, and come back with their token.
	disconnectedFor = time.Hour
	// expendableAfter is how long the session of a client that is still connected must have
	// been idle to give way. Behind a proxy all clients seem connected.
	expendableAfter = 5 * time.Minute
)

// usage decides when a session ends. Server.mu guards it.
type usage struct {
	// link is the connection of its last call. A session that is tied to it ends with it:
	// its client has never shown the token.
	link *link
	tied bool
	// busy counts the commands that run or wait, cursors the results that are not read yet.
	busy, cursors int
	used          time.Time
	// closed sessions stay known until their results are read.
	closed bool
}

// open opens a session for a caller who has shown a password.
func (s *Server) open(ctx context.Context, who *caller, tied bool) (*session, error) {
	if err := s.makeRoom(ctx); err != nil {
		return nil, err
	}
	life, cancel := context.WithCancel(s.ctx)
	as := mysql.Login{User: who.user, DB: header(ctx, databaseHeader), Remote: who.remote}
	local, err := s.opt.Sessions.Open(life, as)
	if err != nil {
		cancel()
		return nil, err
	}
	n := &session{
		srv: s, token: rand.Text(), login: who.login, local: local, exec: local.Session().(executor), ctx: life, cancel: cancel,
		turn: make(chan struct{}, 1), wanted: make(chan struct{}, 1), changed: make(chan struct{}, 1), closed: make(chan struct{}),
		usage: usage{link: who.link, tied: tied}, prepared: map[string]*prepared{},
	}
	// A first command, after which the process list shows the session asleep.
	if err = n.do(ctx, func(context.Context) error { return nil }); err == nil {
		s.mu.Lock()
		if err = s.spawn(n.watch); err == nil {
			s.sessions[n.token] = n
		}
		s.mu.Unlock()
	}
	if err != nil {
		n.close()
		return nil, err
	}
	return n, nil
}

// find returns the session with a token, or nil.
func (s *Server) find(token string, on *link) *session {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.sessions[token]
	if n != nil {
		n.usage.link, n.usage.tied, n.usage.used = on, false, time.Now()
	}
	return n
}

// liveSessions are those that count as connections. s.mu is held.
func (s *Server) liveSessions() []*session {
	return slices.DeleteFunc(slices.Collect(maps.Values(s.sessions)), func(n *session) bool { return n.usage.closed })
}

// disconnected notes the end of a connection.
func (s *Server) disconnected(l *link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l.gone = true
	for _, n := range s.sessions {
		if n.usage.link == l {
			poke(n.changed)
		}
	}
}

// forget drops the token of a session that has nothing more to give. s.mu is held.
func (s *Server) forget(n *session) {
	if n.usage.closed && n.usage.cursors == 0 {
		delete(s.sessions, n.token)
	}
}

// makeRoom closes an abandoned session if there is one, once Flight SQL has a quarter of the
// connections that are allowed, or none is left.
func (s *Server) makeRoom(ctx context.Context) error {
	if s.opt.MaxConnections == nil {
		return nil
	}
	limit := s.opt.MaxConnections()
	full := s.opt.Sessions.Connections() >= limit
	s.mu.Lock()
	live := len(s.liveSessions())
	s.mu.Unlock()
	if full || live >= limit/4 {
		s.endAbandoned(ctx, "")
	}
	return ctx.Err()
}

// endAbandoned closes an abandoned session of a user, or of anyone if user is empty, and reports whether there was one.
func (s *Server) endAbandoned(ctx context.Context, user string) bool {
	s.mu.Lock()
	victim := mostExpendable(slices.DeleteFunc(s.liveSessions(), func(n *session) bool { return user != "" && n.user != user }))
	if victim != nil {
		victim.cancel() // now, so that concurrent logins take different ones
	}
	s.mu.Unlock()
	return victim != nil && victim.end(ctx) == nil
}

// mostExpendable prefers sessions whose connection is gone, then those of the user who has
// most, then the one that was idle longest. It is nil if all are in use. Server.mu is held.
func mostExpendable(live []*session) (victim *session) {
	count := map[string]int{}
	for _, n := range live {
		count[n.user]++
	}
	before := func(a, b *session) bool {
		switch {
		case a.usage.link.gone != b.usage.link.gone:
			return a.usage.link.gone
		case count[a.user] != count[b.user]:
			return count[a.user] > count[b.user]
		}
		return a.usage.used.Before(b.usage.used)
	}
	for _, n := range live {
		u := &n.usage
		abandoned := u.link.gone || time.Since(u.used) >= expendableAfter && !n.state.Load().InTransaction
		if abandoned && u.busy == 0 && n.ctx.Err() == nil && (victim == nil || before(n, victim)) {
			victim = n
		}
	}
	return victim
}

// expiresIn is how long a session has left if nothing happens.
func (s *session) expiresIn() time.Duration {
	s.srv.mu.Lock()
	defer s.srv.mu.Unlock()
	u, idle := &s.usage, s.state.Load().waitTimeout
	switch {
	case u.link.gone && u.tied:
		return 0
	case u.busy > 0:
		return idle
	case u.link.gone:
		idle = min(idle, disconnectedFor)
	}
	return time.Until(u.used.Add(idle))
}

// watch is the goroutine of a session: it closes the session when it expires.
func (s *session) watch() {
	defer s.close()
	for left := s.expiresIn(); left > 0; left = s.expiresIn() {
		select {
		case <-time.After(left):
		case <-s.changed:
		case <-s.ctx.Done():
			return
		case <-s.local.Ending():
			return
		}
	}
	s.cancel()
}

// poke wakes whoever waits on a channel with room for one.
func poke(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
