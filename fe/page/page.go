package page

import (
	"context"
	"embed"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"dorisgo/client"
	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/backends"
	"dorisgo/fe/dispatch"
	fehttp "dorisgo/fe/http"
	"dorisgo/fe/mysql"
	"dorisgo/fe/show"
	"dorisgo/internal/audit"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

//go:embed ui
var files embed.FS

// policy allows the page's own files and nothing else. With Trusted Types the browser
// refuses to parse any string as HTML, should the script ever try.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

const (
	loginBytes  = 4 << 10
	scriptBytes = 1 << 20
	// writeTime is how long a browser may leave an answer or event unread.
	writeTime = 10 * time.Second
)

// Config is what a Page works with.
type Config struct {
	Catalog  *access.Catalog
	Guard    *priv.Guard
	Show     *show.Server
	Dispatch *dispatch.Dispatcher
	Backends *backends.Backends
	// Host is this frontend's own name.
	Host string
	// Sessions runs statements, and counts them among its connections.
	Sessions *mysql.Server
	// API answers what a loader asks about tables and labels.
	API *fehttp.Server
	// Open says why this frontend may not serve clients now.
	Open func() error
	// Outage serves operators meanwhile.
	Outage Outage
	// Sign authenticates a message in a way that only the cluster's nodes can.
	Sign func(message []byte) []byte
	// Change has the leader apply a command.
	Change func(context.Context, meta.Command) (meta.Result, error)
	// Audit may be nil.
	Audit  *audit.Events
	Logger *slog.Logger
}

// Outage is what a frontend that serves no clients tells the users who may see the nodes. Its accounts may be out of date.
type Outage interface {
	// Operator returns nil for any other user.
	Operator(name string) (u *meta.User, clusterID string)
	LogIn(ctx context.Context, l priv.Login) bool
	Refuse(ctx context.Context, why error) client.Refusal
}

// Page is an http.Handler.
type Page struct {
	cfg                       Config
	handler                   http.Handler
	streams, scripts, uploads quota
	past                      past
	// readers has a place for each upload that is being read or loaded.
	readers chan struct{}
	ended   context.Context
	end     context.CancelFunc
}

// New returns a Page.
func New(cfg Config) *Page {
	p := &Page{cfg: cfg, readers: make(chan struct{}, uploadReaders)}
	p.streams = quota{of: "open pages", ofUser: 16, ofAll: 64}
	p.scripts = quota{of: "running statements", ofUser: 16, ofAll: 64}
	p.uploads = quota{of: "uploads", ofUser: 4, ofAll: 8}
	p.ended, p.end = context.WithCancel(context.Background())
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) { http.ServeFileFS(w, r, files, "ui/index.html") })
	mux.Handle("GET /ui/{file}", http.FileServerFS(files))
	mux.Handle("POST /ui/sign-in", handler(p.logIn))
	mux.Handle("POST /ui/sign-out", handler(p.logOut))
	mux.Handle("GET "+eventsPath, p.loggedIn(&p.streams, p.events))
	mux.Handle("POST /ui/sql", p.loggedIn(&p.scripts, p.sql))
	mux.Handle("GET /ui/columns", p.loggedIn(&p.scripts, p.columns))
	mux.Handle("POST /ui/preview", p.loggedIn(&p.uploads, p.withUpload((*upload).preview)))
	mux.Handle("POST /ui/import", p.loggedIn(&p.uploads, p.withUpload((*upload).load)))
	p.handler = http.NewCrossOriginProtection().Handler(mux)
	return p
}

// EndStreams ends the streams of events and the uploads, for which a stopping server would
// wait too long.
func (p *Page) EndStreams() { p.end() }

func (p *Page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	p.handler.ServeHTTP(w, r)
}

// handler answers a request, or returns an error before it has written anything.
type handler func(http.ResponseWriter, *http.Request) error

func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	err := h(w, r)
	if err == nil {
		return
	}
	status := http.StatusBadRequest
	switch doriserr.KindOf(err) {
	case doriserr.AccessDenied:
		status = http.StatusUnauthorized
	case doriserr.ExceededLimit:
		status = http.StatusTooManyRequests
	case doriserr.Stopping:
		status = http.StatusServiceUnavailable
	}
	http.Error(w, err.Error(), status)
}

// loggedIn lets in who has a ticket and a place in the quota.
func (p *Page) loggedIn(q *quota, next func(w http.ResponseWriter, r *http.Request, user string) error) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		c, err := p.bearer(r)
		if err != nil {
			return err
		}
		if err := q.take(c.user); err != nil {
			return err
		}
		defer q.giveBack(c.user)
		return next(w, r, c.user)
	}
}

// readJSON reads the whole body: only then does package http notice a browser that leaves.
func readJSON(w http.ResponseWriter, r *http.Request, limit int64, v any) error {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, limit))
	if err == nil {
		err = json.Unmarshal(body, v)
	}
	if err != nil {
		return doriserr.New(doriserr.Parse, "cannot read the request, which may have %d KB: %v", limit>>10, err)
	}
	return nil
}

func writeJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	// Either fails only if the browser has gone.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTime))
	_ = json.NewEncoder(w).Encode(v)
}

// A quota has places for so many requests of a user, and of all.
type quota struct {
	of            string
	ofUser, ofAll int

	mu    sync.Mutex
	all   int
	users map[string]int
}

func (q *quota) take(user string) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.users[user] == q.ofUser || q.all == q.ofAll {
		return doriserr.New(doriserr.ExceededLimit, "Too many %s: a frontend allows %d for each user and %d in all", q.of, q.ofUser, q.ofAll)
	}
	if q.users == nil {
		q.users = map[string]int{}
	}
	q.all++
	q.users[user]++
	return nil
}

func (q *quota) giveBack(user string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.all--
	if q.users[user]--; q.users[user] == 0 {
		delete(q.users, user)
	}
}
