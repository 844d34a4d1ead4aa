package priv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/origin"
	"dorisgo/meta"
)

// refusal is an error for which MySQL has a code of its own.
type refusal struct {
	cause *doriserr.Error
	code  uint16
	// temporary says that the same request may succeed later.
	temporary bool
}

func (r *refusal) Error() string { return r.cause.Msg }
func (r *refusal) Unwrap() error { return r.cause }

// MySQLError gives the MySQL port the code and SQLSTATE.
func (r *refusal) MySQLError() (code uint16, state string) { return r.code, "HY000" }

// The errors of an expired password: for a login, and for a statement of a session that was let in to change it.
var (
	ErrExpired error = &refusal{code: 1862, cause: doriserr.New(doriserr.AccessDenied,
		"Your password has expired. To log in you must change it using a client that supports expired passwords.")}
	ErrMustChange error = &refusal{code: 1820, cause: doriserr.New(doriserr.AccessDenied,
		"You must reset your password using ALTER USER statement before executing this statement.")}
)

// ErrBadToken refuses a login by another cluster's token.
var ErrBadToken error = doriserr.New(doriserr.AccessDenied, "Invalid token: it is not this cluster's")

// IsTemporary reports whether err refuses a login only for a time, so that HTTP clients should keep their rows and retry.
func IsTemporary(err error) bool {
	r, ok := errors.AsType[*refusal](err)
	return ok && r.temporary
}

// CheckAccount refuses a user who is locked or whose password has expired. Every ticket, token and key of the user
// is checked by it, too.
func CheckAccount(u *meta.User) error {
	if err := CheckLock(u); err != nil {
		return err
	}
	if Expired(u) {
		return ErrExpired
	}
	return nil
}

// Expired reports whether a user's password has expired.
func Expired(u *meta.User) bool { return u.ExpiresMs != 0 && time.Now().UnixMilli() >= u.ExpiresMs }

// CheckLock refuses a user whom an administrator has locked, whom failed logins have blocked, or who waits for a rebuild.
func CheckLock(u *meta.User) error {
	switch {
	case u.Locked:
		return &refusal{code: 3118, cause: doriserr.New(doriserr.AccessDenied, "Access denied for user '%s'@'%%'. Account is locked.", u.Name)}
	case u.Held:
		return &refusal{code: 3955, temporary: true, cause: doriserr.New(doriserr.AccessDenied, "Access denied for user '%s'@'%%' until the cluster has been rebuilt from its backup.", u.Name)}
	case u.BlockedMs == 0:
		return nil
	}
	left := u.LockSeconds - max(0, time.Now().UnixMilli()-u.BlockedMs)/1000
	if left <= 0 && u.LockSeconds != meta.Unlimited {
		return nil
	}
	return blocked(u, left)
}

func blocked(u *meta.User, secondsLeft int64) error {
	period := "unlimited time"
	if u.LockSeconds != meta.Unlimited {
		period = fmt.Sprintf("%d second(s) (%d second(s) remaining)", u.LockSeconds, secondsLeft)
	}
	return &refusal{code: 3955, temporary: u.LockSeconds != meta.Unlimited, cause: doriserr.New(doriserr.AccessDenied,
		"Access denied for user '%s'@'%%'. Account is blocked for %s due to %d consecutive failed logins.", u.Name, period, u.Attempts)}
}

const (
	// reportTime bounds a login's wait for the leader.
	reportTime = 3 * time.Second
	// successEvery is the least time between a node's reports of a user's successes, unless a failure came between.
	successEvery = time.Second
	// retryAfter takes the place of successEvery after a report that has failed.
	retryAfter = 15 * time.Second
	// unreportedFor is how long a failure that the leader has not heard of counts on its own node.
	unreportedFor = time.Minute
)

// Guard decides the logins of one node, whatever their port. The leader counts the failures of all nodes. A Guard
// itself counts those that the leader has not confirmed, so that neither parallel guesses nor a lost leader lift the
// limit. It is safe for concurrent use.
type Guard struct {
	// User looks an account up in the node's copy of the catalog.
	User func(name string) *meta.User
	// Report tells the leader of a login, and returns when User shows the block that a failure has caused.
	Report func(ctx context.Context, user string, failed bool) error
	// CatchUp, unless it is nil, updates the copy of the catalog before a login is refused.
	CatchUp func(context.Context) error
	// TicketKeys is nil on a node that takes no tickets.
	TicketKeys func() [][]byte
	// Rules say who may log in without a password, or send one unencrypted.
	Rules origin.Rules
	// Upgrading, unless it is nil, reports that a frontend may be of a release whose redirects lack the ticket that
	// a client without a password needs. Loads are then let in from anywhere.
	Upgrading func() bool
	// ToolFlags lead `dorisgo sql` on this machine to the MySQL port, in the command that a refusal names.
	ToolFlags string
	// Logger may be nil.
	Logger *slog.Logger
	// Failures counts the refused logins.
	Failures atomic.Uint64

	throttle throttle
	// warned is the minute in which the log last told of failures.
	warned atomic.Int64

	mu      sync.Mutex
	tallies map[string]*tally
}

// tally is what a Guard knows of one user's logins.
type tally struct {
	// user is replaced by each change of the account, which begins a new tally.
	user                    *meta.User
	unreported              int64
	lastFailure, nextReport time.Time
}

// Login is what a client presents, on any port.
type Login struct {
	User, Password string
	// Qualified says that User may end in "@cluster", as on the HTTP routes of Doris.
	Qualified bool
	// Purpose is what a ticket in place of the password must be for.
	Purpose Purpose
	// Proved, unless it is nil, is the result of a challenge that has replaced the password.
	Proved *bool
	// Denied, unless it is nil, replaces the error for a wrong user or password.
	Denied error
}

// Account returns the name that a login means, and its user or nil. A name may contain "@" itself, so the longest one that has an account wins.
func (g *Guard) Account(l Login) (string, *meta.User) {
	at := strings.LastIndexByte(l.User, '@')
	if u := g.User(l.User); u != nil || !l.Qualified || at <= 0 {
		return l.User, u
	}
	if u := g.User(l.User[:at]); u != nil {
		return l.User[:at], u
	}
	name, _, _ := strings.Cut(l.User, "@")
	name = cmp.Or(name, l.User) // on the HTTP port, an empty name stands for the cluster token
	return name, g.User(name)
}

// LogIn checks and counts a login of the client that ctx has (origin.With). It returns the results of Account, even
// with an error. The caller must go on under that name.
func (g *Guard) LogIn(ctx context.Context, l Login) (string, *meta.User, error) {
	name, u := g.Account(l)
	if err := g.CheckTransport(ctx); err != nil {
		g.Failures.Add(1)
		return name, u, err
	}
	client := origin.From(ctx)
	from := addressOf(client)
	endTurn, err := g.throttle.awaitTurn(from, name, u)
	if err != nil {
		g.Failures.Add(1)
		return name, u, err
	}
	defer endTurn()
	name, u, err = g.logIn(ctx, l)
	delay := g.throttle.note(from, u, err == nil)
	if err != nil {
		failures, minute := g.Failures.Add(1), time.Now().Unix()/60
		if delay > 0 && g.Logger != nil && g.warned.Swap(minute) != minute {
			g.Logger.Warn("an address keeps failing to log in, and is slowed down (logged once a minute)", "remote", client.Addr, "failed_logins", failures)
		}
	}
	time.Sleep(delay) // ctx would let a client cut it short, by closing its half of the connection
	return name, u, err
}

func (g *Guard) logIn(ctx context.Context, l Login) (string, *meta.User, error) {
	name, u := g.Account(l)
	right, err := g.check(ctx, l, name, u)
	// Only the last answer counts as a login: an old copy of the catalog may lack a new password, or an unlock.
	if caughtUp := err != nil && g.CatchUp != nil && g.CatchUp(ctx) == nil; caughtUp {
		name, u = g.Account(l)
		right, err = g.check(ctx, l, name, u)
	}
	if byTicket := !right && g.TicketKeys != nil && (err == nil || LooksLikeTicket(l.Password)); byTicket {
		return name, u, err
	}
	return name, u, cmp.Or(g.decide(ctx, name, right), err)
}

// check returns nil if a login opens the account of u. right says that the login has the password, and not a ticket.
func (g *Guard) check(ctx context.Context, l Login, name string, u *meta.User) (right bool, err error) {
	if l.Proved != nil {
		right = *l.Proved && u != nil
	} else {
		right = CheckPassword(u, l.Password)
	}
	if right {
		return true, cmp.Or(g.checkOrigin(ctx, u, l.Purpose), CheckAccount(u))
	}
	if g.TicketKeys != nil {
		var valid bool
		if valid, err = CheckTicket(g.TicketKeys(), u, l.Purpose, l.Password, time.Now()); valid {
			return false, CheckAccount(u)
		}
	}
	using := "YES"
	if l.Password == "" {
		using = "NO"
	}
	return false, cmp.Or[error](err, l.Denied, doriserr.New(doriserr.AccessDenied, "Access denied for user '%.128s' (using password: %s)", name, using))
}

// decide takes note of a login whose password is right or not, and returns the error of a lock.
// That error is the same for each password, so that guesses learn nothing.
func (g *Guard) decide(ctx context.Context, name string, right bool) error {
	u := g.User(name)
	if u == nil {
		return nil
	}
	if err := CheckLock(u); err != nil || !u.CountsFailures() {
		return err
	}
	t, err := g.note(name, right)
	if t == nil {
		return err
	}
	// A client that hangs up must not escape the count.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reportTime)
	defer cancel()
	reported := g.Report(ctx, name, !right) == nil
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case reported && !right:
		t.unreported = max(0, t.unreported-1)
	case !reported && right: // or else each load of a client would wait for a leader that is gone
		t.nextReport = time.Now().Add(retryAfter)
	}
	return nil
}

// note adds a login to its user's tally, and returns the tally if the leader must hear of the login.
func (g *Guard) note(name string, right bool) (*tally, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	// Under the lock, since the report of a parallel failure may just have blocked the user and left the tally.
	u, t, now := g.User(name), g.tallies[name], time.Now()
	if u == nil || !u.CountsFailures() {
		return nil, nil
	}
	if err := CheckLock(u); err != nil {
		return nil, err
	}
	if t == nil || t.user != u || t.unreported > 0 && now.Sub(t.lastFailure) >= unreportedFor {
		if g.tallies == nil {
			g.tallies = map[string]*tally{}
		}
		t = &tally{user: u}
		g.tallies[name] = t
	}
	switch {
	case t.unreported >= u.Attempts:
		return nil, blocked(u, u.LockSeconds)
	case !right:
		t.unreported++
		t.lastFailure, t.nextReport = now, time.Time{}
	case now.Before(t.nextReport):
		return nil, nil
	default:
		t.unreported, t.nextReport = 0, now.Add(successEvery)
	}
	return t, nil
}
