package behttp

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"strconv"
	"strings"
)

// ErrorURL returns ingest.Config.ErrorURL for a server that is advertised at a host:port.
func ErrorURL(advertised string, https bool) func(host, file string) string {
	scheme := "http"
	if https {
		scheme = "https"
	}
	return func(host, file string) string {
		return fmt.Sprintf("%s://%s/api/_load_error_log?file=%s", scheme, clientsAddr(advertised, host), file)
	}
}

// clientsAddr is the host:port by which a client reaches this server: the
// advertised one, or the one it came by if that names all addresses, as in a
// container, or this machine.
func clientsAddr(advertised, came string) string {
	host, _, err := net.SplitHostPort(advertised)
	if ip := net.ParseIP(host); err == nil && ip != nil && (ip.IsUnspecified() || ip.IsLoopback()) && came != "" {
		return came
	}
	return advertised
}

// errorLog answers GET and HEAD /api/_load_error_log?file=…: what an ErrorURL
// names. The name cannot be guessed, so there is no login.
func (s *Server) errorLog(w http.ResponseWriter, r *http.Request) {
	if s.o.ErrorLogs == nil {
		s.notFound(w, r)
		return
	}
	f, size, err := s.o.ErrorLogs.Open(r.URL.Query().Get("file"))
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			s.o.Logger.Warn("cannot read an error log", "err", err)
		}
		s.notFound(w, r)
		return
	}
	defer func() { _ = f.Close() }() // it was only read
	note := ""
	if limit := s.o.ErrorLogBytes(); size > limit {
		note = fmt.Sprintf("\nerror log is too long: %d bytes, load_error_log_limit_bytes is %d\n", size, limit)
		size = limit
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Content-Length", strconv.FormatInt(size+int64(len(note)), 10))
	if r.Method == http.MethodHead {
		return
	}
	if _, err := io.Copy(w, io.MultiReader(io.LimitReader(f, size), strings.NewReader(note))); err != nil {
		s.o.Logger.Debug("an error log was not read to its end", "err", err)
	}
}
