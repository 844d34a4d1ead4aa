package behttp

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strconv"
	"strings"
)

// notFound answers paths that are not ours.
func (s *Server) notFound(w http.ResponseWriter, _ *http.Request) {
	writeText(w, http.StatusNotFound, "Not Found")
}

func writeText(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Content-Length", strconv.Itoa(len(text)))
	w.WriteHeader(status)
	// A client that is gone needs no answer.
	_, _ = io.WriteString(w, text)
}

// errorLog answers GET and HEAD /api/_load_error_log?file=…: what an ErrorURL
// names. The name cannot be guessed, so there is no login.
func (s *Server) errorLog(w http.ResponseWriter, r *http.Request) {
	f, size, err := s.o.Errors.Open(r.URL.Query().Get("file"))
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			s.o.Logger.Warn("cannot read an error log", "err", err)
		}
		writeText(w, http.StatusNotFound, "Not Found")
		return
	}
	defer func() { _ = f.Close() }() // it was only read
	note := ""
	if limit := s.o.Limits().ErrorLogBytes; size > limit {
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

// errorRowsBytes bounds what ErrorRows returns.
const errorRowsBytes = 512 << 10

// ErrorRows reads the beginning of what an ErrorURL of this server names.
func (s *Server) ErrorRows(url string) (string, error) {
	_, name, _ := strings.Cut(url, "?file=")
	f, size, err := s.o.Errors.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	rows, err := io.ReadAll(io.LimitReader(f, errorRowsBytes))
	if size > errorRowsBytes {
		rows = append(rows, "\nthe rest is at "+url...)
	}
	return string(rows), err
}

// health answers GET /api/health, always with status 200, as Doris does.
func (s *Server) health(w http.ResponseWriter, _ *http.Request) {
	body := `{"status": "OK","msg": "OK"}`
	switch ready, stopping := s.o.Health(); {
	case stopping:
		body = `{"status": "Server is not available","msg": "Server is shutting down"}`
	case !ready:
		body = `{"status": "Server is not available","msg": "Server is not ready"}`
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

func (s *Server) metrics(w http.ResponseWriter, r *http.Request) {
	if s.o.Metrics == nil {
		s.notFound(w, r)
		return
	}
	s.o.Metrics.ServeHTTP(w, r)
}
