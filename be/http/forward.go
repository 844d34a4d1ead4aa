package behttp

import (
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"

	"dorisgo/internal/route"
	"dorisgo/meta/priv"
)

// forward answers PUT …/_stream_load_forward?forward_to=host:port: it passes the load on
// to that backend. Clients behind a load balancer reach any backend, and their loads
// still merge with the others of their table.
func (s *Server) forward(w http.ResponseWriter, r *http.Request) {
	if s.o.Forward == nil || !s.o.Forward() {
		writeText(w, http.StatusForbidden, "Stream load forward is disabled")
		return
	}
	if !s.admitFor(w, r, priv.ToLoad(r.PathValue("db"), r.PathValue("table"))) {
		return
	}
	query := r.URL.Query()
	to := query.Get("forward_to")
	if err := s.checkForward(to); err != "" {
		writeText(w, http.StatusBadRequest, err)
		return
	}
	if route.Unframed(r) {
		w.Header().Set("Connection", "close")
		writeText(w, http.StatusBadRequest, route.NoLength)
		return
	}
	query.Del("forward_to")
	u := *r.URL
	u.Scheme, u.Host, u.RawQuery = "http", to, query.Encode()
	u.Path, u.RawPath = strings.TrimSuffix(u.Path, "_forward"), strings.TrimSuffix(u.RawPath, "_forward")
	route.Pass(s.backends, w, r, &u, func(err error) {
		s.o.Logger.Warn("cannot forward a Stream Load to another backend", "to", to, "err", err)
		writeText(w, http.StatusInternalServerError, "Failed to forward request to target server: "+to)
	})
}

// checkForward says what is wrong with a target, nothing if it is a backend's.
func (s *Server) checkForward(to string) string {
	if to == "" {
		return "Missing required parameter 'forward_to'. Usage: ?forward_to=host:port"
	}
	host, port, err := net.SplitHostPort(to)
	if err != nil || host == "" {
		return fmt.Sprintf("Invalid forward_to parameter: %s. Expected format: host:port", to)
	}
	n, err := strconv.Atoi(port)
	if err != nil || n < 1 || n > 65535 {
		return "Port number must be between 1 and 65535, got: " + port
	}
	if !s.o.IsBackend(host, n) {
		return fmt.Sprintf("Invalid forward_to parameter: %s is no backend of this cluster", to)
	}
	return ""
}
