package s3serve

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dorisgo/internal/metric"
	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// Metrics is what docs/metrics.md says of the metrics of a Server.
var Metrics metric.List

var (
	requests  = Metrics.Counter("dorisgo_s3_requests_total", "requests", "Requests from Iceberg readers, by result: `OK`, `Cut` (the reply was broken off midway) or S3's error code.", "result")
	sentBytes = Metrics.Counter("dorisgo_s3_sent_bytes_total", "bytes", "Bytes sent to Iceberg readers. A frontend counts what it relays.")
)

const (
	resultOK  = "OK"
	resultCut = "Cut"
	// stopGrace is how long downloads may go on after Stop.
	stopGrace = 2 * time.Second
	// bodyWait is how long package http may wait for a body that nobody wants.
	bodyWait = time.Second
)

// Catalog is a node's knowledge of accounts and tables.
type Catalog interface {
	priv.Accounts
	// TableName is the present name of a table; ok is false if it was dropped.
	TableName(id int64) (name meta.Scope, ok bool)
	// CatchUp waits, within a bound, until it has what the leader has now.
	CatchUp(ctx context.Context) error
}

// Options are what a Server is made of.
type Options struct {
	Store   Store
	Catalog Catalog
	// Secrets is peer.Self.TicketKeys.
	Secrets func() [][]byte
	// Refused, unless it is nil, hears of each key that is not accepted. It is audit.Events.Login.
	Refused func(via, client, user string, err error)
	Logger  *slog.Logger
}

// Server answers the requests for /dorisgo and the paths below it. It is a prometheus.Collector.
type Server struct {
	o Options
	// downloads are shared among users.
	downloads *share.Queue
	stopped   context.Context //nolint:containedctx // ends stopGrace after Stop
	stop      context.CancelFunc

	requests, sentBytes *prometheus.CounterVec
}

// New makes a server.
func New(o Options) *Server {
	s := &Server{o: o, downloads: share.NewLimit(maxDownloads), requests: requests.CounterVec(), sentBytes: sentBytes.CounterVec()}
	s.stopped, s.stop = context.WithCancel(context.Background())
	s.requests.WithLabelValues(resultOK)
	s.sentBytes.WithLabelValues()
	return s
}

// Stop cuts the downloads that do not end within two seconds, so that http.Server.Shutdown need
// not wait for them. It returns at once.
func (s *Server) Stop() { time.AfterFunc(stopGrace, s.stop) }

// NewKey makes a key that every node of the cluster takes.
func (s *Server) NewKey(g Grant) Key { return NewKey(s.o.Secrets()[0], g.User, g.Table, g.Until) }

// Describe implements prometheus.Collector.
func (s *Server) Describe(ch chan<- *prometheus.Desc) {
	s.requests.Describe(ch)
	s.sentBytes.Describe(ch)
}

// Collect implements prometheus.Collector.
func (s *Server) Collect(ch chan<- prometheus.Metric) {
	s.requests.Collect(ch)
	s.sentBytes.Collect(ch)
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength != 0 {
		w.Header().Set("Connection", "close")
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyWait)) // it fails only if there is no connection to wait for
	}
	result := resultOK
	switch cut, no := s.serve(w, r); {
	case no != nil:
		no.write(w)
		result = no.name
	case cut:
		result = resultCut
	}
	s.requests.WithLabelValues(result).Inc()
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) (cut bool, no *refusal) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return false, accessDenied.because("Tables are read-only through Iceberg. Write with INSERT or Stream Load.")
	}
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return false, invalidRequest.because("The query of the URL cannot be read: %v.", err)
	}
	c, no := s.admit(r, query)
	if no != nil {
		if s.o.Refused != nil && no.code != noSuchKey {
			s.o.Refused("s3", r.RemoteAddr, c.user, errors.New(no.name+": "+no.message))
		}
		return false, no
	}
	key := strings.TrimPrefix(strings.TrimPrefix(r.URL.Path, "/"+Bucket), "/")
	if key == "" {
		return false, serveBucket(w, r, query, c.table)
	}
	if no := checkTable(key, c.table); no != nil {
		return false, no
	}
	for name := range query {
		if name != "x-id" && !strings.HasPrefix(strings.ToLower(name), "x-amz-") && !strings.HasPrefix(name, "response-") {
			return false, notImplemented.because("Parameter %.40q is not supported: objects have GET and HEAD only.", name)
		}
	}
	p, ok := parseKey(key)
	if !ok {
		return false, noSuchKey.because("No object has such a key. The table's manifests name its files.")
	}
	return s.serveObject(w, r, c.user, p)
}

// checkTable refuses a key, or a prefix of keys, that is not the table's.
func checkTable(key string, table int64) *refusal {
	first, _, _ := strings.Cut(key, "/")
	if id, ok := parseID(first); !ok || id != table {
		return accessDenied.because("The key is only for %s/. Each table has its own, which comes with the table from the catalog.", Location(table))
	}
	return nil
}

// admit returns who makes a request, and the table that it may read.
func (s *Server) admit(r *http.Request, query url.Values) (c claim, no *refusal) {
	sig, no := parseSignature(r, query)
	if no != nil {
		return c, no
	}
	now := time.Now()
	if no := sig.checkTime(now); no != nil {
		return c, no
	}
	c, ok := parseClaim(sig.keyID)
	if !ok {
		return c, invalidKey.because("The access key was not issued by dorisgo. Let the engine use the key that comes with the table from the catalog (vended credentials).")
	}
	if now.Unix() >= c.until {
		return c, expiredToken.because("The key expired at %s. Load the table again.", time.Unix(c.until, 0).UTC().Format(time.RFC3339))
	}
	// This node may be behind the frontend that made the key.
	if no = s.check(r, sig, c); no != nil && s.o.Catalog.CatchUp(r.Context()) == nil {
		no = s.check(r, sig, c)
	}
	return c, no
}

// check compares a request with the catalog. A user who does not exist looks like a wrong secret.
func (s *Server) check(r *http.Request, sig *signature, c claim) *refusal {
	u := s.o.Catalog.User(c.user)
	if u == nil || !slices.ContainsFunc(s.o.Secrets(), func(secret []byte) bool { return sig.madeWith(c.secret(secret, u)) }) {
		return wrongSignature.because("The signature does not match. If the user's password or the cluster token has changed, load the table again. "+
			"A proxy must pass on the path and the signed headers unchanged; Host arrived as %.300q.", r.Host)
	}
	if err := priv.CheckAccount(u); err != nil {
		return accessDenied.because("%s", err)
	}
	name, ok := s.o.Catalog.TableName(c.table)
	if !ok {
		return noSuchKey.because("The table was dropped or replaced. Load it again.")
	}
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	if priv.For("SELECT").Check(s.o.Catalog, priv.Who{User: c.user, Host: host}, name) != nil {
		// The rule's own text has the table's present name, which this user may not know.
		return accessDenied.because("User %q lacks SELECT_PRIV on the table.", c.user)
	}
	return nil
}
