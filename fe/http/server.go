package fehttp

import (
	"log/slog"
	"net/http"
	"time"

	"dorisgo/direct"
	"dorisgo/fe/mysql"
	"dorisgo/internal/audit"
	"dorisgo/internal/route"
	"dorisgo/internal/s3serve"
)

// Options are what a Server is made of.
type Options struct {
	Frontend Frontend
	// Sessions runs statements, and counts them among its connections.
	Sessions *mysql.Server
	// NoSQL, unless empty, is why /api/query and PromQL are refused.
	NoSQL string
	// Host is the name that this frontend advertises.
	Host string
	// HTTPSPort, unless it is 0, is where clients of plain HTTP are sent, unless they ask for what everybody may know.
	HTTPSPort int
	// Authority is what GET /api/ca.pem answers; nil is Not Found.
	Authority func() ([]byte, error)
	// DialBackend connects to the backend that a load is passed on to.
	DialBackend route.DialFunc
	// Metrics answers GET /metrics for whoever may see all names, and NamelessMetrics for the others; nil is Not Found.
	Metrics, NamelessMetrics http.Handler
	// Profiles answers GET /debug/pprof/; nil is Not Found.
	Profiles http.Handler
	// Page answers GET / and the paths below /ui/; nil is Not Found.
	Page http.Handler
	// S3 answers the paths below /dorisgo; nil is Not Found. BackendRoutes are the addresses of
	// all backends, by id.
	S3            *s3serve.Server
	BackendRoutes func() map[int64]Route
	// Iceberg answers the paths below /iceberg/; nil is Not Found.
	Iceberg http.Handler
	// PromQL answers Prometheus' query API in the session that open gives it; nil is Not Found.
	PromQL func(w http.ResponseWriter, r *http.Request, open func() (*mysql.Local, error))
	// Direct serves the routes of direct writes; nil is Not Found.
	Direct *direct.Node
	// Limits is asked at every load; nil is DefaultLimits.
	Limits func() Limits
	// Audit may be nil.
	Audit  *audit.Events
	Logger *slog.Logger
}

// Limits are the keys that redirects depend on. They may change between requests.
type Limits struct {
	// RedirectPolicy is streamload_redirect_policy.
	RedirectPolicy string
	// ToFollowers is enable_forward_group_commit_stream_load_to_follower, BEForward is
	// enable_group_commit_streamload_be_forward.
	ToFollowers, BEForward bool
	// NoTickets is the opposite of enable_redirect_ticket.
	NoTickets bool
	// DrainBytes is stream_load_redirect_bounded_drain_max_bytes, 0 for none.
	// DrainIdle is …_max_idle_time_ms; DrainTime bounds the whole.
	DrainBytes           int64
	DrainIdle, DrainTime time.Duration
}

// DefaultLimits are Doris' defaults.
func DefaultLimits() Limits {
	return Limits{DrainBytes: 1 << 30, DrainIdle: time.Second, DrainTime: 30 * time.Second}
}

// Server is a frontend's HTTP handler.
type Server struct {
	o         Options
	mux       *http.ServeMux
	transport *http.Transport
}

// New makes a server.
func New(o Options) *Server {
	if o.Limits == nil {
		o.Limits = DefaultLimits
	}
	s := &Server{o: o, transport: route.NewTransport(o.DialBackend)}
	s.mux = s.routes()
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
