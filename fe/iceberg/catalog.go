package feiceberg

import (
	"context"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"dorisgo/fe/access"
	"dorisgo/fe/dispatch"
	"dorisgo/internal/audit"
	"dorisgo/internal/retry"
	"dorisgo/internal/s3serve"
	"dorisgo/meta/priv"
	"dorisgo/rpc/fepb"
)

// Files pins the files of tables, as dispatch.Dispatcher does.
type Files interface {
	PinFiles(ctx context.Context, user string, tableID int64) (*dispatch.TableFiles, error)
	RenewFiles(ctx context.Context, user string, tableID int64, moment uint64) (time.Time, error)
}

// Config is what a Catalog works with.
type Config struct {
	Catalog *access.Catalog
	Guard   *priv.Guard
	Files   Files
	// Node is this frontend in the paths of objects, Host the name that it advertises.
	Node, Host string
	// Admit returns an error if a request must be refused whoever sends it.
	Admit func(*http.Request) error
	// Secrets are shared by all frontends. The first one signs tokens.
	Secrets func() [][]byte
	// Access tells the client of a request where and how to read a table's objects.
	Access func(*http.Request, s3serve.Grant) (s3serve.Access, error)
	// AskOthers forwards a request to the other frontends in turn, and returns the first reply that
	// is a success, or nil.
	AskOthers func(r *http.Request, body []byte) *fepb.RedirectReply
	// FromOther recognizes such a request, which goes no further and is audited where it came in.
	FromOther func(context.Context) bool
	// Audit is called for each request that gives access to rows; it may be nil.
	Audit audit.Recorder
	// Logins takes failed logins; it may be nil.
	Logins *audit.Events
	Logger *slog.Logger
}

// Catalog answers the requests below /iceberg/, and is the s3serve.Store of the objects that its
// answers name. It is safe for concurrent use.
type Catalog struct {
	cfg       Config
	mux       *http.ServeMux
	endpoints []string
	pageFiles int
	shelf     shelf
	plans     plans
	making    singleflight.Group

	served, refused, failed atomic.Int64
}

// New makes a catalog. Its owner calls Run.
func New(cfg Config) *Catalog {
	c := &Catalog{cfg: cfg, pageFiles: pageFiles}
	c.mux, c.endpoints = c.routes()
	return c
}

// Run forgets snapshots and plans as they expire, until ctx ends.
func (c *Catalog) Run(ctx context.Context) {
	for range retry.Every(ctx, time.Minute) {
		c.shelf.sweep()
		c.plans.sweep()
	}
}

// Stats are a catalog's metrics.
type Stats struct {
	// Served, Refused and Failed count requests by their status: below 400, below 500, and others.
	Served, Refused, Failed int64
	// Bytes is about what snapshots take in memory.
	Bytes int64
}

// Stats returns the current numbers.
func (c *Catalog) Stats() Stats {
	return Stats{Served: c.served.Load(), Refused: c.refused.Load(), Failed: c.failed.Load(), Bytes: c.shelf.size()}
}
