package behttp

import (
	"context"
	"net"
	"net/http"
	"strings"

	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// login is what a request says about who sends it. It is never logged.
type login struct {
	user, password, token string
	ok                    bool
}

// loginOf reads Basic authentication or the token header. The user's "@cluster"
// is dropped.
func loginOf(r *http.Request) login {
	if t := r.Header.Get("Token"); t != "" {
		return login{token: t, ok: true}
	}
	user, password, ok := r.BasicAuth()
	user, _, _ = strings.Cut(user, "@")
	return login{user: user, password: password, ok: ok && user != ""}
}

// authenticate checks a login.
func (s *Server) authenticate(ctx context.Context, l login) error {
	if !l.ok {
		return errNoLogin
	}
	return s.o.Loader.Authenticate(ctx, l.user, l.password, l.token)
}

// ruleOf is who may send a request: the row of its route.
func ruleOf(r *http.Request) *priv.Rule {
	if r.Pattern == streamLoadPattern {
		return priv.For("BE " + streamLoadPattern) // a constant
	}
	return priv.For("BE " + r.Pattern)
}

// allowed checks the privilege of a login that is good. The cluster token may do
// everything.
func (s *Server) allowed(r *http.Request, l login, db, table string) error {
	if l.token != "" {
		return nil
	}
	return s.o.Loader.Authorize(r.Context(), l.who(r), ruleOf(r), meta.Scope{DB: db, Table: table})
}

// who is the user of a login, none for the cluster token.
func (l login) who(r *http.Request) priv.Who {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	return priv.Who{User: l.user, Host: host}
}
