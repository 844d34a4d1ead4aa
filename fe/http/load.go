package fehttp

import (
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/route"
	"dorisgo/internal/tcp"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/sql/insert"
)

// streamLoad answers PUT /api/{db}/{table}/_stream_load with a redirect to a
// backend.
func (s *Server) streamLoad(w http.ResponseWriter, r *http.Request) {
	r = s.beginDrain(w, r)
	refuse := s.redirectTo(w, r, r.PathValue("db"), r.PathValue("table"), false)
	if refuse != nil {
		refuse()
	}
	s.drain(w, r)
}

// post answers POST /api/{db}/{table}/_stream_load. It passes the load on to the backend where the table's loads share commits.
func (s *Server) post(w http.ResponseWriter, r *http.Request) {
	r = s.beginDrain(w, r)
	fail := func(code int, status, text string) {
		writeJSON(w, code, struct{ Status, Message string }{status, text})
	}
	q := RouteRequest{DB: r.PathValue("db"), Table: r.PathValue("table"), Mode: meta.SyncMode}
	var to Route
	user, err := s.login(r)
	if err == nil {
		err = s.allowed(r, user, q.DB, q.Table)
	}
	if err == nil {
		to, err = s.o.Frontend.RouteLoad(r.Context(), q)
	}
	switch {
	case doriserr.Is(err, doriserr.AccessDenied):
		s.refuse(w, err)
	case doriserr.Is(err, doriserr.NoPrivilege), doriserr.Is(err, doriserr.WrongObject):
		fail(http.StatusForbidden, "Fail", err.Error())
	case err != nil:
		fail(http.StatusServiceUnavailable, "Fail", err.Error())
	case route.Unframed(r):
		fail(http.StatusLengthRequired, "Fail", route.NoLength)
	default:
		s.pass(w, r, to.Endpoint, target(r.RequestURI), func(text string) { fail(http.StatusServiceUnavailable, "Unknown", text) })
		return
	}
	s.drain(w, r)
}

// redirectTo writes the redirect, or returns how to refuse the load. The login comes
// first: nobody else learns which tables there are. The other checks have Doris' order
// and texts, which are others for an HTTP stream in sync_mode.
func (s *Server) redirectTo(w http.ResponseWriter, r *http.Request, db, table string, stream bool) (refuse func()) {
	because := func(text string) func() { return func() { failed(w, text) } }
	ctx := r.Context()
	header := r.Header.Get("group_commit")
	mode, ok := meta.ParseCommitMode(header)
	if header != "" && !ok {
		return because("Header `group_commit` can only be `sync_mode`, `async_mode` or `off_mode`.")
	}
	if a, _ := ctx.Value(tried{}).(attempt); a.err == nil { // a follower would count the failure again
		if answered := s.delegate(w, r, db, table); answered {
			return nil
		}
	}
	user, err := s.login(r)
	if err != nil {
		return func() { s.refuse(w, err) }
	}
	switch {
	case strings.TrimSpace(db) == "":
		return because("No database selected.")
	case strings.TrimSpace(table) == "":
		return because("No table selected.")
	}
	if err := s.allowed(r, user, db, table); err != nil {
		return func() { s.refuse(w, err) }
	}
	t, err := s.o.Frontend.Table(ctx, db, table)
	if err != nil {
		return because(err.Error())
	}
	if mode == meta.AsyncMode || stream && mode == meta.SyncMode {
		switch {
		case !t.DatabaseExists:
			return because("database is invalid for dbName: " + db)
		case !t.TableExists:
			return because("table is invalid: " + table)
		}
	}
	if mode != meta.OffMode {
		switch {
		case !t.DatabaseExists:
			return because("Database not found.")
		case !t.TableExists:
			return because("OlapTable not found.")
		}
	}
	if (IsDelegated(ctx) || s.o.Limits().ToFollowers) && t.TableExists && !t.Props.LightSchemaChange && asksForGroup(header, &t.Props) {
		return because(noLightChange)
	}
	// Group loads go where the others of their table go.
	mode = t.Props.CommitModeOf(header, false)
	to, be, err := s.choose(r, RouteRequest{DB: db, Table: table, Mode: mode})
	if doriserr.Is(err, doriserr.NoBackend) {
		w.Header().Set("Retry-After", "1")
	}
	if err != nil {
		return because(err.Error())
	}
	uri := target(r.RequestURI)
	if mode != meta.OffMode && !stream && to != be && s.o.Limits().BEForward {
		uri = forwarded(uri, be)
	}
	if s.policyOf(r) == policyProxy && route.Unframed(r) {
		return because(route.NoLength)
	}
	s.dispatch(w, r, user, to, uri, priv.ToLoad(db, table))
	return nil
}

// dispatch has the backend at an address answer the request: the client goes there, or the
// frontend does in its place.
func (s *Server) dispatch(w http.ResponseWriter, r *http.Request, user string, to Endpoint, uri string, p priv.Purpose) {
	if s.policyOf(r) != policyProxy || IsDelegated(r.Context()) {
		login, uri := s.withTicket(r, user, uri, p)
		redirect(w, r, schemeOf(r), login, to, uri)
		return
	}
	s.pass(w, r, to, uri, func(text string) { failed(w, text) })
}

// pass has the backend at an address answer the request through this frontend.
func (s *Server) pass(w http.ResponseWriter, r *http.Request, to Endpoint, uri string, fail func(text string)) {
	u, err := url.Parse("http://" + to.String() + uri)
	if err != nil {
		fail(err.Error())
		return
	}
	if r.Body != http.NoBody { // the backend bounds how long it may take, but only a read with a deadline gives way on a full port
		if err := http.NewResponseController(w).SetReadDeadline(time.Now().AddDate(1, 0, 0)); err != nil {
			fail(err.Error())
			return
		}
	}
	if !route.Unframed(r) {
		w.Header().Del("Connection") // beginDrain took the body for one that nobody reads
	}
	route.Pass(s.transport, w, r, u, func(err error) {
		s.o.Logger.Warn("cannot pass a load on to its backend", "to", to.String(), "err", err)
		fail("cannot pass the load on to backend " + to.String() + ". It may have taken effect: retry only with the same label or token")
	})
}

// forwarded has whichever backend gets a Stream Load pass it on to be.
func forwarded(uri string, be Endpoint) string {
	path, query, _ := strings.Cut(uri, "?")
	if query != "" {
		query += "&"
	}
	return path + "_forward?" + query + "forward_to=" + be.String()
}

// toHTTPS sends a client to the port that it should have come by.
func (s *Server) toHTTPS(w http.ResponseWriter, r *http.Request) {
	r = s.beginDrain(w, r)
	redirect(w, r, "https", nil, Endpoint{tcp.Host(r.Host), s.o.HTTPSPort}, target(r.RequestURI))
	s.drain(w, r)
}

// schemeOf is how a client came: backends speak what frontends do.
func schemeOf(r *http.Request) string {
	if r.TLS != nil {
		return "https"
	}
	return "http"
}

// redirect answers 307 to a path and query, which are the request's byte for byte. The
// login may be nil.
func redirect(w http.ResponseWriter, r *http.Request, scheme string, login *url.Userinfo, to Endpoint, uri string) {
	authority := to.String()
	if login != nil {
		authority = login.String() + "@" + authority
	}
	var body string
	if strings.HasPrefix(r.UserAgent(), "curl/") {
		body = followRedirect
	}
	w.Header().Set("Location", scheme+"://"+authority+uri)
	w.Header().Set("Content-Type", "text/html;charset=UTF-8")
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(http.StatusTemporaryRedirect)
	_, _ = io.WriteString(w, body) // a client that is gone needs no answer
}

// followRedirect is the body of a redirect for curl, which would otherwise print nothing and exit with 0.
// Other clients get no body: Java 17's HttpClient hangs on one if it was waiting for 100 Continue.
const followRedirect = "Nothing was done yet: follow this redirect. With curl, add --location-trusted.\n"

// target is the path and query of a request line as they were sent, also of the
// absolute form that proxies send.
func target(uri string) string {
	if _, rest, ok := strings.Cut(uri, "://"); ok && !strings.HasPrefix(uri, "/") {
		if i := strings.IndexAny(rest, "/?"); i >= 0 {
			return rest[i:]
		}
	}
	return uri
}

// twoPhase answers the second phase of two-phase commit with a redirect to a
// backend, which checks the privilege and asks the leader. Neither the table nor
// the database needs to exist any more: an abort must always be possible.
func (s *Server) twoPhase(w http.ResponseWriter, r *http.Request) {
	switch {
	case strings.TrimSpace(r.PathValue("db")) == "":
		failed(w, "No database selected.")
		return
	case r.Header.Get("txn_id") == "" && r.Header.Get("label") == "":
		failed(w, "No transaction id or label selected.")
		return
	case r.Header.Get("txn_operation") == "":
		failed(w, "No transaction operation('commit' or 'abort') selected.")
		return
	}
	to, _, err := s.choose(r, RouteRequest{DB: r.PathValue("db"), Table: r.PathValue("table")})
	if err != nil {
		failed(w, err.Error())
		return
	}
	asked := *r // it needs no body, and waits for none
	asked.Body, asked.ContentLength, asked.TransferEncoding = http.NoBody, 0, nil
	p := priv.ToFinish(r.PathValue("db"), r.Header.Get("txn_id"), r.Header.Get("label"), r.Header.Get("txn_operation"))
	s.dispatch(w, &asked, userOf(r), to, target(r.RequestURI), p)
}

// httpStream answers PUT /api/_http_stream, whose table is in header sql, with a
// redirect to a backend.
func (s *Server) httpStream(w http.ResponseWriter, r *http.Request) {
	r = s.beginDrain(w, r)
	sql := r.Header.Get("sql")
	h, err := insert.ParseHeader([]byte(sql))
	if err == nil && h.DB != "" {
		if refuse := s.redirectTo(w, r, h.DB, h.Table, true); refuse != nil {
			refuse()
		}
	} else if _, err := s.login(r); err != nil {
		s.refuse(w, err)
	} else {
		failed(w, "parse db and tb with wrong sql:"+sql)
	}
	s.drain(w, r)
}

func (s *Server) miniLoad(w http.ResponseWriter, r *http.Request) {
	r = s.beginDrain(w, r)
	failed(w, "The mini load operation has been disabled by default, if you need to add disable_mini_load=false in fe.conf.")
	s.drain(w, r)
}
