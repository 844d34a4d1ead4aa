package rpc

import (
	"context"
	"sync"

	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/fepb"
)

// failedLogins are the leader's counts of the logins that have failed in a row, on any node. They are kept in memory
// alone, so that wrong passwords write to the log only once for each block.
type failedLogins struct {
	mu   sync.Mutex
	term uint64
	of   map[string]failures
}

// failures holds until the account is changed, which replaces user.
type failures struct {
	user  *meta.User
	count int64
}

// ReportLogin implements fepb.FrontendServer.
func (s *Server) ReportLogin(ctx context.Context, r *fepb.ReportLoginRequest) (*fepb.ReportLoginReply, error) {
	if err := s.lead(); err != nil {
		return nil, err
	}
	if err := s.countLogin(ctx, r); err != nil {
		return nil, s.fail(err)
	}
	return &fepb.ReportLoginReply{CatalogIndex: meta.Read(s.node, (*meta.State).CatalogIndex)}, nil
}

func (s *Server) countLogin(ctx context.Context, r *fepb.ReportLoginRequest) error {
	l := &s.logins
	l.mu.Lock() // also while a block is decided, so that parallel failures propose no second one
	defer l.mu.Unlock()
	if term := s.node.Term(); l.of == nil || l.term != term {
		l.term, l.of = term, map[string]failures{}
	}
	var u *meta.User
	s.node.View(func(st *meta.State) { u = st.User(r.User) })
	if counts := r.Failed && u != nil && u.CountsFailures() && priv.CheckLock(u) == nil; !counts {
		delete(l.of, r.User)
		return nil
	}
	f := l.of[r.User]
	if f.user != u {
		f = failures{user: u}
	}
	f.count++
	l.of[r.User] = f
	if f.count < u.Attempts {
		return nil
	}
	s.log.Warn("failed logins block a user", "user", u.Name, "failures", f.count)
	_, err := s.node.Propose(ctx, &meta.AlterUser{Name: u.Name, Options: []meta.UserOption{{Kind: meta.SetBlocked}}})
	return err
}
