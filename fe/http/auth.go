package fehttp

import (
	"cmp"
	"context"
	"io"
	"net"
	"net/http"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/internal/audit"
	"dorisgo/internal/route"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// needLogin is the data of a reply to a request without a login.
const needLogin = "Need auth information."

// loggedIn is the key of the user whom admit has let in, or whom AnswerFor vouches for.
type loggedIn struct{}

// tried is the key of a request's attempt, so that a wrong password counts as one failed login.
type tried struct{}

// attempt is what checkLogin has returned.
type attempt struct {
	user string
	err  error
}

// AnswerFor answers a request of this process on behalf of a user who has logged in
// elsewhere. It takes the same privileges as over the network. The answer must be small.
func (s *Server) AnswerFor(user string, r *http.Request) *http.Response {
	w := responseBuffer{header: http.Header{}, status: http.StatusOK}
	s.ServeHTTP(&w, r.WithContext(context.WithValue(r.Context(), loggedIn{}, user)))
	return &http.Response{StatusCode: w.status, Header: w.header, Body: io.NopCloser(&w.body), Request: r}
}

// login authenticates a request and returns its user, empty for the cluster
// token, which may do everything. No secret is ever logged.
func (s *Server) login(r *http.Request) (user string, err error) {
	user, err = s.checkLogin(r)
	if err != nil {
		s.o.Audit.HTTPLogin("http", r, cmp.Or(user, credentials(r).User), err)
	}
	return user, err
}

// checkLogin is login without a line in the audit log.
func (s *Server) checkLogin(r *http.Request) (user string, err error) {
	if user := userOf(r); user != "" {
		return user, nil
	}
	if a, ok := r.Context().Value(tried{}).(attempt); ok {
		return a.user, a.err
	}
	c := credentials(r)
	c.ForLoad = strings.HasSuffix(r.Pattern, "/_stream_load")
	if c.Token != "" {
		return s.o.Frontend.Authenticate(r.Context(), c)
	}
	if c.User == "" {
		return "", doriserr.New(doriserr.AccessDenied, needLogin)
	}
	if route.Rebound(r, c.Password, s.o.Host) {
		return "", doriserr.New(doriserr.AccessDenied, route.ForeignName)
	}
	return s.o.Frontend.Authenticate(r.Context(), c)
}

// credentials are what a request claims: the token, or else a login. Only login says which user that is.
func credentials(r *http.Request) Credentials {
	c := Credentials{Token: r.Header.Get("token")}
	if c.Token == "" {
		c.User, c.Password, _ = r.BasicAuth()
	}
	return c
}

// userOf is the user of a request that was let in. It is empty for the cluster token.
func userOf(r *http.Request) string {
	user, _ := r.Context().Value(loggedIn{}).(string)
	return user
}

// ruleOf is who may send a request: the row of its route.
func ruleOf(r *http.Request) *priv.Rule { return priv.For("FE " + r.Pattern) }

// allowed checks the privilege of a user that login returned.
func (s *Server) allowed(r *http.Request, user, db, table string) error {
	if user == "" {
		return nil
	}
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	err := s.o.Frontend.Authorize(r.Context(), priv.Who{User: user, Host: host}, ruleOf(r), meta.Scope{DB: db, Table: table})
	if _, via, isLoad := strings.Cut(r.Pattern, "/_"); err != nil && isLoad && (r.Method == http.MethodPut || via == "stream_load") { // no backend will see this load
		s.o.Audit.Load(audit.Load{
			Module: audit.StreamLoad, Via: via, Client: host, User: user, DB: db, Table: table, Label: r.Header.Get("label"), Status: "Fail", Err: err,
		})
	}
	return err
}

// admit passes a request on to handle, or refuses it.
func (s *Server) admit(w http.ResponseWriter, r *http.Request, handle func(*Server, http.ResponseWriter, *http.Request)) {
	user, err := s.login(r)
	if err == nil {
		err = s.allowed(r, user, r.PathValue("db"), r.PathValue("table"))
	}
	if err != nil {
		s.refuse(w, err)
		return
	}
	handle(s, w, r.WithContext(context.WithValue(r.Context(), loggedIn{}, user)))
}

// refuse answers a request whose login or privilege was not good enough: in the
// body with code 401, and by the HTTP status if it was the login
// (docs/compatibility.md).
func (s *Server) refuse(w http.ResponseWriter, err error) {
	if priv.IsTemporary(err) {
		retryLater(w, err)
		return
	}
	if !doriserr.Is(err, doriserr.AccessDenied) {
		fail(w, err)
		return
	}
	w.Header().Set("WWW-Authenticate", `Basic realm="dorisgo"`)
	answer(w, http.StatusUnauthorized, codeUnauthorized, err.Error())
}
