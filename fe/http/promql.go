package fehttp

import (
	"context"
	"net/http"

	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
)

// promQL answers Prometheus' query API, which words refusals in its own way. The API only reads, and sends no headers
// for CORS, so a request may have an Origin.
func (s *Server) promQL(w http.ResponseWriter, r *http.Request) {
	if s.o.PromQL == nil {
		s.notFound(w, r)
		return
	}
	s.o.PromQL(w, r, func() (*mysql.Local, error) {
		user, err := s.login(r)
		switch {
		case err != nil:
			return nil, err
		case s.o.NoSQL != "":
			return nil, doriserr.New(doriserr.NoPrivilege, "PromQL is off, like SQL over HTTP: %s", s.o.NoSQL)
		case s.o.Sessions.CheckTransport(r.TLS != nil) != nil:
			return nil, doriserr.New(doriserr.NoPrivilege, "require_secure_transport is true: PromQL is answered only over HTTPS (enable_https)")
		}
		return s.openSession(r.WithContext(context.WithValue(r.Context(), loggedIn{}, user)), "")
	})
}
