package behttp

import (
	"net/http"
	"strings"

	"dorisgo/internal/origin"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// notFound answers paths that are not ours.
func (s *Server) notFound(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, "/prometheus/") {
		writeText(w, http.StatusNotFound, "Not Found: backends only take remote writes. Send PromQL to a frontend's HTTP port")
		return
	}
	writeText(w, http.StatusNotFound, "Not Found")
}

// health answers GET /api/health, always with status 200, as Doris does.
func (s *Server) health(w http.ResponseWriter, _ *http.Request) {
	body := `{"status": "OK","msg": "OK"}`
	if s.o.Stopping() {
		body = `{"status": "Server is not available","msg": "Server is shutting down"}`
	}
	writeJSON(w, http.StatusOK, []byte(body))
}

func (s *Server) profiles(w http.ResponseWriter, r *http.Request) {
	if s.o.Profiles == nil {
		s.notFound(w, r)
		return
	}
	if s.admit(w, r) {
		s.o.Profiles.ServeHTTP(w, r)
	}
}

// optional answers with a handler that the node may lack.
func (s *Server) optional(h http.Handler, w http.ResponseWriter, r *http.Request) {
	if h == nil {
		s.notFound(w, r)
		return
	}
	h.ServeHTTP(w, r)
}

func (s *Server) metrics(w http.ResponseWriter, r *http.Request) {
	user, err := s.authenticate(r, priv.Purpose{})
	if err == nil && !user.Cluster {
		err = s.o.Accounts.Authorize(r.Context(), who(r, user), priv.For("SHOW PROC"), meta.Scope{})
	}
	if err == nil || origin.From(r.Context()).Trusted() {
		s.optional(s.o.Metrics, w, r)
	} else {
		s.optional(s.o.NamelessMetrics, w, r)
	}
}

// s3 answers the paths below /dorisgo, whose handler checks the keys itself.
func (s *Server) s3(w http.ResponseWriter, r *http.Request) { s.optional(s.o.S3, w, r) }
