package behttp

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/be/sink"
	"dorisgo/direct"
	"dorisgo/internal/audit"
	"dorisgo/internal/route"
	"dorisgo/load/errlog"
	"dorisgo/meta/txn"
)

// Options are what a Server is made of.
type Options struct {
	Pipeline *ingest.Pipeline
	Accounts Accounts
	Settings Settings
	Orphans  Orphans
	// Host is the name that this backend advertises.
	Host string
	// FinishTwoPhase commits or aborts what a load with two_phase_commit left, wherever it ran.
	// An Unknown error means that it may have been decided.
	FinishTwoPhase func(context.Context, sink.TwoPhase) (txn.State, error)
	// Forward is enable_group_commit_streamload_be_forward, false if nil. IsBackend reports
	// whether a backend of the cluster takes HTTP at an address.
	Forward   func() bool
	IsBackend func(host string, port int) bool
	// DialBackend connects to the backend that a load is forwarded to.
	DialBackend route.DialFunc
	// Stopping reports whether the node has begun to stop.
	Stopping func() bool
	// ErrorLogBytes is load_error_log_limit_bytes.
	ErrorLogBytes func() int64
	// Audit may be nil.
	Audit  *audit.Events
	Logger *slog.Logger

	// Each of these may be nil: then its routes are Not Found.
	ErrorLogs *errlog.Store
	// Metrics are for whoever may see the paths of disks, and NamelessMetrics for the others.
	Metrics, NamelessMetrics, Profiles http.Handler
	S3                                 http.Handler
	Direct                             *direct.Node
}

// Server answers a backend's HTTP requests. The http.Server around it should have ConnContext.
type Server struct {
	o        Options
	mux      *http.ServeMux
	backends *http.Transport
	// drainIdle is how long a sender may pause while the rest of its body is drained.
	drainIdle time.Duration
}

// New makes a server.
func New(o Options) *Server {
	s := &Server{o: o, backends: route.NewTransport(o.DialBackend), mux: http.NewServeMux(), drainIdle: time.Second}
	for _, p := range paths {
		s.mux.HandleFunc(p.Pattern, func(w http.ResponseWriter, r *http.Request) { p.handle(s, w, r) })
	}
	if o.Direct != nil {
		for _, r := range direct.Routes {
			s.mux.Handle(r.Pattern, r.Handler(o.Direct))
		}
	}
	return s
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if h := s.o.Direct.Unsupported(r); h != nil {
		h.ServeHTTP(w, r)
		return
	}
	s.mux.ServeHTTP(w, r)
}
