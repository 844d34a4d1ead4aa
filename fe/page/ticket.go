package page

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/route"
	"dorisgo/internal/signer"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

const (
	ticketLifetime = 12 * time.Hour
	// logOutTime bounds the wait for a leader.
	logOutTime = 30 * time.Second
)

var errLoggedOut = doriserr.New(doriserr.AccessDenied, "Your session has ended. Log in again.")

var errWrongLogin = doriserr.New(doriserr.AccessDenied, "Access denied: wrong user or password.")

// account is a user as the catalog has it now; User is nil if there is none.
type account struct {
	*meta.User
	clusterID string
	// closed is why the frontend serves no clients. If it is set, the account opens nothing but the list of nodes.
	closed error
}

// account looks a user up, if the MySQL port would talk to this client.
func (p *Page) account(r *http.Request, name string) (a account, err error) {
	if err := p.cfg.Sessions.CheckTransport(r.TLS != nil); err != nil {
		return a, err
	}
	if a.closed = p.cfg.Open(); a.closed != nil {
		a.User, a.clusterID = p.cfg.Outage.Operator(name)
		return a, nil //nolint:nilerr // a.closed has the refusal
	}
	if err := p.cfg.Catalog.TryCatchUp(r.Context()); err != nil {
		return a, err
	}
	p.cfg.Catalog.View(func(st *meta.State) { a = account{User: st.User(name), clusterID: st.ClusterID()} })
	return a, nil
}

// ticket proves a login to every frontend, so that a load balancer may choose any. The
// signature covers the password's hashes: it is void once they change.
func (p *Page) ticket(a account, until int64) string {
	text := fmt.Sprintf("%x.%d.", a.Name, until)
	return fmt.Sprintf("%s%x", text, p.cfg.Sign(fmt.Appendf(nil, "ticket %s %s %s", text, a.clusterID, a.Stamp())))
}

// claim is what a ticket says.
type claim struct {
	user  string
	until int64
}

// bearer is the claim of a request's ticket, which is valid unless there is an error.
func (p *Page) bearer(r *http.Request) (c claim, err error) {
	defer func() { p.cfg.Audit.HTTPLogin("page", r, c.user, err) }()
	ticket := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
	if _, err := fmt.Sscanf(ticket, "%x.%d.", &c.user, &c.until); err != nil || time.Now().Unix() >= c.until {
		return c, errLoggedOut
	}
	a, err := p.account(r, c.user)
	if err != nil {
		return c, err
	}
	valid := a.User != nil && signer.Equal(ticket, p.ticket(a, c.until)) && !a.LoginHasEnded(c.until)
	if a.closed != nil && (!valid || r.URL.Path != eventsPath || priv.CheckAccount(a.User) != nil) {
		return c, a.closed
	}
	if !valid {
		return c, errLoggedOut
	}
	return c, cmp.Or(p.cfg.Guard.CheckOrigin(r.Context(), a.User), priv.CheckAccount(a.User))
}

func (p *Page) logIn(w http.ResponseWriter, r *http.Request) (err error) {
	var q struct{ User, Password string }
	if err := readJSON(w, r, loginBytes, &q); err != nil {
		return err
	}
	defer func() { p.cfg.Audit.Login("page", r.RemoteAddr, q.User, err) }()
	if route.Rebound(r, q.Password, p.cfg.Host) {
		return doriserr.New(doriserr.AccessDenied, route.ForeignName)
	}
	a, err := p.account(r, q.User)
	if err != nil {
		return err
	}
	login := priv.Login{User: q.User, Password: q.Password, Denied: errWrongLogin}
	if a.closed == nil {
		_, a.User, err = p.cfg.Guard.LogIn(r.Context(), login)
	} else if a.User == nil || !p.cfg.Outage.LogIn(r.Context(), login) {
		err = a.closed
	}
	if err != nil {
		return err
	}
	p.cfg.Logger.Info("login to the web page", "user", q.User, "remote", r.RemoteAddr)
	until := time.Now().Add(ticketLifetime).Unix()
	for a.LoginHasEnded(until) { // one that began in the same second
		until++
	}
	writeJSON(w, map[string]string{"user": a.Name, "ticket": p.ticket(a, until)})
	return nil
}

// logOut makes a ticket void at every frontend, wherever it was copied to.
func (p *Page) logOut(_ http.ResponseWriter, r *http.Request) error {
	c, err := p.bearer(r)
	if err != nil {
		return err
	}
	// The browser does not wait for the answer.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), logOutTime)
	defer cancel()
	_, err = p.cfg.Change(ctx, &meta.AlterUser{WallMs: time.Now().UnixMilli(), Name: c.user, Options: []meta.UserOption{{Kind: meta.EndLogin, Value: c.until}}})
	return err
}
