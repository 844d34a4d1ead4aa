// Package health answers the probes of a node, from when its HTTP port is open:
//
//	GET /api/health/ready   200 if clients should come here, otherwise 503
//	GET /api/health/live    200; a node that hangs does not answer
//
// Both say in one line what the node does or waits for.
package health

import (
	"errors"
	"io"
	"net/http"
	"sync/atomic"
)

// Front stands before the HTTP handler of a node. Whoever asks for something else than
// a probe waits until the handler is there. It is safe for concurrent use.
type Front struct {
	ready  atomic.Pointer[func() error]
	opened chan struct{}
	next   http.Handler
}

// New returns the Front of a node that has just started.
func New() *Front {
	f := &Front{opened: make(chan struct{})}
	f.While("it is starting")
	return f
}

// While says what the node does before it is ready.
func (f *Front) While(doing string) { f.Ask(func() error { return errors.New(doing) }) }

// Ask sets what tells whether the node is ready, and if not, why. It needs the locks that
// every request needs, so that a node that is stuck does not answer.
func (f *Front) Ask(ready func() error) { f.ready.Store(&ready) }

// Open gives all other requests to h. It is called once.
func (f *Front) Open(h http.Handler) {
	f.next = h
	close(f.opened)
}

// ServeHTTP implements http.Handler.
func (f *Front) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	live := r.URL.Path == "/api/health/live"
	if !live && r.URL.Path != "/api/health/ready" {
		select {
		case <-f.opened:
			f.next.ServeHTTP(w, r)
		case <-r.Context().Done():
			// Without a status, the server would answer 200, and a sender would take its rows for stored.
			http.Error(w, "this node has not begun to serve: send the request again", http.StatusServiceUnavailable)
		}
		return
	}
	text, status := "ready", http.StatusOK
	if err := (*f.ready.Load())(); err != nil {
		text = err.Error()
		if !live {
			status = http.StatusServiceUnavailable
		}
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, text+"\n") // a client that is gone needs no answer
}
