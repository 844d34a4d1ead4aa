package behttp

import (
	"context"
	"net"
	"net/http"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/be/streamload"
	"dorisgo/doriserr"
	"dorisgo/internal/route"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// Accounts know who may do what. write.Resolver implements it.
type Accounts interface {
	// Refresh returns once the answers of the other methods are current enough for a load. A timeout other than 0 shortens its wait.
	Refresh(ctx context.Context, timeout time.Duration) error
	// Authenticate checks the cluster token if that is not empty, or else the login, whose user it returns as priv.Guard.LogIn does.
	Authenticate(ctx context.Context, l priv.Login, token string) (user string, err error)
	Authorize(ctx context.Context, who priv.Who, rule *priv.Rule, on meta.Scope) error
}

// errNoLogin begins as Doris' text does.
var errNoLogin error = doriserr.New(doriserr.AccessDenied, "no valid Basic authorization; curl sends it to a backend only with --location-trusted")

// authenticate checks the token header, or else Basic authentication.
func (s *Server) authenticate(r *http.Request, p priv.Purpose) (_ ingest.User, err error) {
	var name string
	defer func() { s.o.Audit.HTTPLogin("http", r, name, err) }()
	if token := r.Header.Get("Token"); token != "" {
		_, err = s.o.Accounts.Authenticate(r.Context(), priv.Login{}, token)
		return ingest.User{Cluster: true}, err
	}
	name, password, _ := r.BasicAuth()
	if name == "" {
		return ingest.User{}, errNoLogin
	}
	if password == "" && r.URL.RawQuery != "" {
		password = r.URL.Query().Get(priv.TicketParameter)
	}
	if route.Rebound(r, password, s.o.Host) {
		return ingest.User{}, doriserr.New(doriserr.AccessDenied, route.ForeignName)
	}
	name, err = s.o.Accounts.Authenticate(r.Context(), priv.Login{User: name, Password: password, Qualified: true, Purpose: p}, "")
	return ingest.User{Name: name}, err
}

// authenticateLoad refreshes the accounts first. Requests that store nothing go by the catalog as it is, so that an operator can inspect a backend that is cut off.
func (s *Server) authenticateLoad(r *http.Request, l *streamload.Load) (ingest.User, error) {
	if err := s.o.Accounts.Refresh(r.Context(), l.Timeout()); err != nil {
		return ingest.User{}, err
	}
	return s.authenticate(r, l.Purpose())
}

// challenge asks the client to log in after err, or to wait for the end of a block, and returns the status for that.
func challenge(w http.ResponseWriter, err error) int {
	if priv.IsTemporary(err) {
		w.Header().Set("Retry-After", "1")
		return http.StatusTooManyRequests
	}
	w.Header().Set("WWW-Authenticate", `Basic realm="dorisgo"`)
	return http.StatusUnauthorized
}

// authorize checks the rule of the request's route. The cluster token may do everything.
func (s *Server) authorize(r *http.Request, u ingest.User, db string) error {
	if u.Cluster {
		return nil
	}
	return s.o.Accounts.Authorize(r.Context(), who(r, u), priv.For("BE "+r.Pattern), meta.Scope{DB: db})
}

func who(r *http.Request, u ingest.User) priv.Who {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	return priv.Who{User: u.Name, Host: host}
}

// admit lets a request in that is not a load, or answers it.
func (s *Server) admit(w http.ResponseWriter, r *http.Request) bool {
	return s.admitFor(w, r, priv.Purpose{})
}

// admitFor also lets in who has a ticket for the purpose.
func (s *Server) admitFor(w http.ResponseWriter, r *http.Request, p priv.Purpose) bool {
	user, err := s.authenticate(r, p)
	if err != nil {
		writeText(w, challenge(w, err), err.Error())
	} else if err = s.authorize(r, user, ""); err != nil {
		writeText(w, http.StatusForbidden, err.Error())
	}
	return err == nil
}
