package fehttp

import (
	"cmp"
	"io"
	"net/http"

	"dorisgo/helm"
)

func (s *Server) page(w http.ResponseWriter, r *http.Request) {
	switch {
	case s.o.Page == nil:
		s.notFound(w, r)
	case s.o.HTTPSPort != 0 && r.TLS == nil: // before anybody types a password
		s.toHTTPS(w, r)
	default:
		s.o.Page.ServeHTTP(w, r)
	}
}

func (s *Server) monitoring(w http.ResponseWriter, r *http.Request) {
	text, err := helm.Monitoring(r.PathValue("file"), cmp.Or(r.URL.Query().Get("job"), "dorisgo"))
	if err != nil {
		answer(w, http.StatusNotFound, codeNotFound, err.Error())
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = io.WriteString(w, text) // the client may have gone
}
