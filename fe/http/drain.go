package fehttp

import (
	"context"
	"net/http"
	"time"

	"dorisgo/internal/route"
)

// beginDrain says before the answer whether the connection can live on: not if a
// body may follow that no one will read to its end. It returns the request to go on with.
func (s *Server) beginDrain(w http.ResponseWriter, r *http.Request) *http.Request {
	if r.Body != http.NoBody && s.o.Limits().DrainBytes > anonymousDrain { // drainLimits needs the login too
		user, err := s.checkLogin(r)
		r = r.WithContext(context.WithValue(r.Context(), tried{}, attempt{user, err}))
	}
	if route.Unframed(r) || r.Body != http.NoBody && !drains(r, s.drainLimits(r)) {
		w.Header().Set("Connection", "close")
	}
	return r
}

// anonymousDrain is what is drained at most of a client that has not logged in.
const anonymousDrain = 64 << 20

// drainLimits are the limits for a request's body.
func (s *Server) drainLimits(r *http.Request) Limits {
	l := s.o.Limits()
	if l.DrainBytes > anonymousDrain {
		if _, err := s.checkLogin(r); err != nil {
			l.DrainBytes = anonymousDrain
		}
	}
	return l
}

func drains(r *http.Request, l Limits) bool {
	return l.DrainBytes > 0 && r.ContentLength <= l.DrainBytes
}

// drain reads and drops what a client sends although its load was answered, so
// that it sees the answer and no broken connection. The answer must be written
// before, beginDrain called before that. A client that waits for 100 Continue never
// gets it: package http sends none after the answer was begun. Bounds are
// stream_load_redirect_bounded_drain_max_bytes and …_max_idle_time_ms.
func (s *Server) drain(w http.ResponseWriter, r *http.Request) {
	if r.Body == http.NoBody {
		return
	}
	l := s.drainLimits(r)
	rc := http.NewResponseController(w)
	if !drains(r, l) {
		// Package http reads some of the body by itself; not for ever.
		_ = rc.SetReadDeadline(time.Now().Add(l.DrainIdle)) // without a connection there is no body either
		return
	}
	// An empty write stands for the answer's beginning if it has no body.
	if _, err := w.Write(nil); err != nil || rc.EnableFullDuplex() != nil || rc.Flush() != nil {
		return
	}
	if route.Drain(rc, r.Body, l.DrainBytes, l.DrainTime, l.DrainIdle) {
		return
	}
	// The rest of the body may still come, and must not be taken for a request.
	if c, _, err := rc.Hijack(); err == nil {
		c.Close()
	}
}
