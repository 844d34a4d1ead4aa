package fe

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync/atomic"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/exec"
	"dorisgo/fe/mysql"
	"dorisgo/internal/retry"
)

const (
	// unreadyAfter is how long without a leader a frontend is ready for new clients,
	// closedAfter how long it serves those that it has.
	unreadyAfter = 5 * time.Second
	closedAfter  = 30 * time.Second
)

// readiness is whether a frontend may serve clients. One that hears from no leader may
// be cut off, or dropped from its cluster: it does not learn who has lost his rights.
// It is safe for concurrent use.
type readiness struct {
	// leaderless is how long no leader was heard from.
	leaderless func() time.Duration
	// waits is what this frontend waits for before it joins its cluster.
	waits func() string
	// missing names the frontends to start, if too few answer for one to lead.
	missing func() string
	// unfit is why a link or the disk keeps this frontend from serving, or nil.
	unfit func() error
	// joined says that it knows its cluster and has caught up with it.
	joined, stopping atomic.Bool
	// awaitsBackend is set while a new standalone could not create a table.
	awaitsBackend atomic.Bool
}

var errAwaitsBackend = doriserr.New(doriserr.Stopping, "this standalone is still starting its backend: try again in a moment")

// BackendStarted lets in the clients that Place.AwaitsBackend has kept out.
func (n *Node) BackendStarted() { n.readiness.awaitsBackend.Store(false) }

// ready is nil if new clients should come here.
func (s *readiness) ready() error {
	switch t := s.leaderless(); {
	case s.stopping.Load():
		return doriserr.New(doriserr.Stopping, "this frontend is stopping")
	case !s.joined.Load():
		return doriserr.New(doriserr.Stopping, "this frontend has not joined its cluster yet: %s", s.waits())
	case s.awaitsBackend.Load():
		return errAwaitsBackend
	case t >= unreadyAfter:
		return doriserr.New(doriserr.Stopping, "this frontend has not heard from the leader for %s: %s", t.Truncate(time.Second), s.leaderlessFix())
	}
	return s.unfit()
}

// waits is what this frontend waits for before it joins its cluster.
func (n *Node) waits() string {
	if why := n.belowFloor.Load(); why != nil {
		return *why
	}
	text := n.members.Load().Waits()
	if applied, last := n.Raft.AppliedIndex(), n.Raft.LastIndex(); applied < last {
		text += fmt.Sprintf(" (%d of %d log entries)", applied, last)
	}
	return text
}

// open is nil if clients are served.
func (s *readiness) open() error {
	if !s.joined.Load() {
		return doriserr.New(doriserr.Stopping, "this frontend has not joined its cluster yet: connect to another frontend, or try again: %s", s.waits())
	}
	if s.awaitsBackend.Load() {
		return errAwaitsBackend
	}
	if t := s.leaderless(); t >= closedAfter {
		return doriserr.New(doriserr.Stopping,
			"this frontend has not heard from the leader for %s, and takes no reads or writes: %s", t.Truncate(time.Second), s.leaderlessFix())
	}
	return nil
}

func (s *readiness) leaderlessFix() string {
	if missing := s.missing(); missing != "" {
		return missing + ". If they run, connect to another frontend"
	}
	return "connect to another frontend, or wait for an election"
}

// loginGate lets clients log in while the frontend may serve them.
type loginGate struct {
	*exec.Server
	readiness *readiness
	outage    *outage
}

// Credential implements mysql.Handler.
func (g loginGate) Credential(ctx context.Context, user string, remote net.Addr) (c mysql.Credential, found bool, err error) {
	if err := g.readiness.open(); err != nil {
		return c, false, &mysql.Closed{Why: err, ForOutage: func() mysql.Credential { return g.outage.credential(user, err) }}
	}
	return g.Server.Credential(ctx, user, remote)
}

// watch has dismiss close the clients' sessions when they may not be served any more.
func (s *readiness) watch(ctx context.Context, dismiss func(why error) (sessions int), log *slog.Logger) {
	for range retry.Every(ctx, time.Second) {
		if err := s.open(); err != nil && dismiss(err) > 0 {
			log.Warn("the sessions of MySQL clients were closed", "err", err)
		}
	}
}
