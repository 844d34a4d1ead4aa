package feiceberg

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"dorisgo/internal/audit"
	"dorisgo/internal/iceberg"
	"dorisgo/internal/tcp"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

const (
	root = "/iceberg"
	// maxBody leaves room for the names of columns beside the largest filter.
	maxBody = 2 * iceberg.MaxFilterBytes
	// requestTime bounds a request, of which most goes to backends that write files.
	requestTime = 5 * time.Minute

	namespacePath = "/namespaces/{namespace}"
	tablePath     = namespacePath + "/tables/{table}"
)

// endpoint is an operation of the specification.
type endpoint struct {
	method, path string
	handle       func(*Catalog, *call) (reply, error)
	// audit, unless empty, is what the audit log calls it.
	audit string
}

// offered are the endpoints that clients are told of.
var offered = []endpoint{
	{"GET", "/namespaces", (*Catalog).listNamespaces, ""},
	{"GET", namespacePath, (*Catalog).loadNamespace, ""},
	{"HEAD", namespacePath, (*Catalog).namespaceExists, ""},
	{"GET", namespacePath + "/tables", (*Catalog).listTables, ""},
	{"GET", tablePath, (*Catalog).loadTable, "ICEBERG LOAD"},
	{"HEAD", tablePath, (*Catalog).tableExists, ""},
	{"GET", tablePath + "/credentials", (*Catalog).loadCredentials, "ICEBERG CREDENTIALS"},
	{"POST", tablePath + "/metrics", (*Catalog).reportMetrics, ""},
	{"POST", tablePath + "/plan", (*Catalog).planScan, "ICEBERG PLAN"},
	{"GET", tablePath + "/plan/{plan-id}", (*Catalog).fetchPlan, "ICEBERG FETCH PLAN"},
	{"DELETE", tablePath + "/plan/{plan-id}", (*Catalog).cancelPlan, ""},
	{"POST", tablePath + "/tasks", (*Catalog).fetchTasks, ""},
}

// unlisted are the others. Clients that do not heed the list look for views before tables.
var unlisted = []endpoint{
	{"GET", "/config", (*Catalog).config, ""},
	{"GET", namespacePath + "/views", (*Catalog).listViews, ""},
	{"GET", namespacePath + "/views/{view}", (*Catalog).loadView, ""},
	{"POST", "/", (*Catalog).write, ""},
	{"DELETE", "/", (*Catalog).write, ""},
}

func (c *Catalog) routes() (mux *http.ServeMux, listed []string) {
	mux = http.NewServeMux()
	for i, e := range slices.Concat(offered, unlisted) {
		path := strings.Replace(e.path, "{plan-id}", "{plan}", 1) // a wildcard's name has no dash
		mux.HandleFunc(e.method+" "+root+"/v1"+path, func(w http.ResponseWriter, r *http.Request) { c.serve(w, r, e) })
		if i < len(offered) {
			listed = append(listed, e.method+" /v1/{prefix}"+e.path)
		}
	}
	mux.HandleFunc("POST "+root+"/v1/oauth/tokens", func(w http.ResponseWriter, r *http.Request) { c.send(w, c.issueToken(r)) })
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { c.serve(w, r, endpoint{handle: (*Catalog).unknown}) })
	return mux, listed
}

// ServeHTTP implements http.Handler.
func (c *Catalog) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), requestTime)
	defer cancel()
	r = r.WithContext(ctx)
	if r.Body != http.NoBody {
		r.Body = http.MaxBytesReader(w, r.Body, maxBody)
	}
	c.mux.ServeHTTP(w, r)
}

// call is a request of a user who has logged in.
type call struct {
	*http.Request
	user   *meta.User
	rights priv.Rights
}

func (c *Catalog) serve(w http.ResponseWriter, r *http.Request, e endpoint) {
	start := time.Now()
	user, err := c.login(r)
	if err != nil {
		c.cfg.Logins.HTTPLogin("iceberg", r, c.claimedUser(r), err)
		c.send(w, c.failure(r, err))
		return
	}
	answer, err := e.handle(c, &call{r, user, priv.Of(c.cfg.Catalog.Snapshot(), user.Name)})
	if e.audit != "" && c.cfg.Audit != nil && !c.cfg.FromOther(r.Context()) {
		db := r.PathValue("namespace")
		c.cfg.Audit.Statement(&audit.Entry{
			Time: start, User: user.Name, DB: db, RemoteHost: tcp.Host(r.RemoteAddr),
			Statement: []byte(e.audit + " " + db + "." + r.PathValue("table")), Elapsed: time.Since(start), Err: err,
		})
	}
	if err != nil {
		answer = c.failure(r, err)
	}
	c.send(w, answer)
}

// config takes any warehouse: there is one, and some clients insist on naming it.
func (c *Catalog) config(*call) (reply, error) {
	return ok(object{"defaults": object{}, "overrides": object{}, "endpoints": c.endpoints}), nil
}

// write answers with the one refusal that the specification has for every change.
func (c *Catalog) write(*call) (reply, error) {
	return reply{}, forbidden.because("dorisgo's Iceberg catalog is read-only: change tables with SQL on the MySQL port, and write rows with INSERT or Stream Load")
}

func (c *Catalog) unknown(q *call) (reply, error) {
	return reply{}, noEndpoint.because("the catalog has no endpoint %s %.200s. Its uri ends in %s, and it takes no prefix", q.Method, q.URL.Path, root)
}

// elsewhere has another frontend answer a request for something that this one does not have.
// The error is the answer if none does.
func (c *Catalog) elsewhere(q *call, body []byte, missing error) (reply, error) {
	if c.cfg.FromOther(q.Context()) {
		return reply{}, missing
	}
	answer := c.cfg.AskOthers(q.Request, body)
	if answer == nil {
		return reply{}, missing
	}
	return reply{status: int(answer.Status), body: encoded(answer.Body)}, nil
}
