package behttp

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/buffer"
	"dorisgo/load"
	"dorisgo/load/errlog"
	"dorisgo/meta/txn"
)

// streamLoad answers PUT /api/{db}/{table}/_stream_load.
func (s *Server) streamLoad(w http.ResponseWriter, r *http.Request) {
	slot := slotOf(r)
	kept := slot.take()
	s.serveLoad(w, r, kept, func(r *http.Request, l Limits) (h *head, db, table string, err error) {
		h, err = kept.parseHead(r.Header, l)
		return h, r.PathValue("db"), r.PathValue("table"), err
	})
	slot.put(kept)
}

// serveLoad answers a load; parse reads what its request asks for.
func (s *Server) serveLoad(w http.ResponseWriter, r *http.Request, kept *setup, parse func(*http.Request, Limits) (h *head, db, table string, err error)) {
	l := &request{s: s, r: r, setup: kept, parse: parse, limits: s.o.Limits(), length: r.ContentLength, out: outcome{status: statusSuccess, message: "OK"}}
	if len(r.TransferEncoding) > 0 {
		l.length = -1
	}
	status := http.StatusOK
	l.counted(func() { status = l.run(w) })
	if status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Basic realm="dorisgo"`)
	}
	reply := buffer.Get(replyBytes)
	defer reply.Release()
	l.answer(w, status, l.out.appendJSON(reply.B))
}

// counted calls run if there is room for another load, and records the outcome.
func (l *request) counted(run func()) {
	s, start := l.s, time.Now()
	s.m.requests.Inc()
	rand.Read(l.id[:])
	if !s.enter() {
		l.out.fail(doriserr.New(doriserr.ExceededLimit, "too many open loads on this backend, try again later"))
	} else {
		s.m.current.Inc()
		run()
		s.m.current.Dec()
		s.leave()
	}
	o := &l.out
	o.total = time.Since(start)
	s.m.duration.Observe(float64(o.total.Milliseconds()))
	s.m.bytes.Add(float64(o.received))
	s.m.rows.Add(float64(o.counts.Loaded))
	if o.counts.Unconverted > 0 && o.err == nil && !o.duplicate {
		s.m.unconverted.Add(float64(o.counts.Unconverted))
	}
	s.m.results.WithLabelValues(o.status).Inc()
	l.finished(start)
}

// deadlineSlack is by how much the connection's deadline is later than a load's.
const deadlineSlack = 200 * time.Millisecond

// request is one load from its head to its reply. One goroutine uses it.
type request struct {
	s      *Server
	r      *http.Request
	limits Limits
	id     [16]byte
	length int64 // -1 for a chunked body
	// unframed is a body whose end no one knows: what follows on the connection
	// is not a request.
	unframed bool
	login    login
	admitted bool // its login is good
	parse    func(*http.Request, Limits) (h *head, db, table string, err error)
	head     *head
	setup    *setup
	// db and table are the names that the load is for.
	db, table string
	// setting is load.RowOptions.Setting.
	setting func(header, value string) string
	plan    *Plan
	body    *received
	// input is the body, or what is left of it with what was read before.
	input io.Reader
	// unpack is closed at the end if the input was unpacked before its decoder
	// was made.
	unpack io.Closer
	// errors is nil until a row is filtered.
	errors *errlog.Log
	out    outcome
	// own is the memory of the request's parts, which spares an allocation for each.
	own struct {
		body     received
		source   source
		share    share
		group    GroupLoad
		finished Finished
	}
}

// run does the load and fills in the outcome; it returns the HTTP status.
func (l *request) run(w http.ResponseWriter) int {
	ctx := l.r.Context()
	if err := l.checkHead(); err != nil {
		l.out.fail(err)
		return http.StatusOK
	}
	if err := l.authenticate(ctx); err != nil {
		l.out.fail(err)
		if doriserr.Is(err, doriserr.AccessDenied) {
			return http.StatusUnauthorized
		}
		return http.StatusOK
	}
	l.admitted = true
	ctx, cancel := context.WithTimeout(ctx, l.head.timeout)
	defer cancel()
	// The whole load has one deadline; a body that is slow meets it while it is
	// read.
	deadline, _ := ctx.Deadline()
	// A little later than ctx, since a read that meets its deadline cancels the
	// request's context. Without a connection (tests) ctx alone bounds the load.
	_ = http.NewResponseController(w).SetReadDeadline(deadline.Add(deadlineSlack))
	l.body.w, l.body.idle = w, l.limits.DrainIdle
	l.loadBy(ctx, deadline)
	return http.StatusOK
}

// loadBy runs the load, whose ctx ends at deadline, and notes a failure in the outcome.
func (l *request) loadBy(ctx context.Context, deadline time.Time) {
	if err := l.load(ctx); err != nil {
		switch {
		case doriserr.Is(err, doriserr.Unknown):
			// It may have happened: never Fail, or the client would load it again.
			l.out.fail(err)
			l.out.status = statusUnknown
		case !time.Now().Before(deadline) && (errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)):
			l.out.fail(doriserr.New(doriserr.Timeout, "load timeout: the load took longer than %s, see header timeout", l.head.timeout))
		default:
			l.out.fail(err)
		}
	}
}

// checkHead checks everything that needs neither login nor table.
func (l *request) checkHead() error {
	h, db, table, err := l.parse(l.r, l.limits)
	l.head, l.db, l.table = h, db, table
	l.out.label, l.out.comment, l.out.twoPhase = h.label, h.comment, h.twoPhase
	if err != nil {
		return err
	}
	if l.length == 0 && l.r.Header.Get("Content-Length") == "" {
		l.unframed = true
		return invalid("content_length is empty and transfer-encoding!=chunked, please set content_length or transfer-encoding=chunked")
	}
	key, mb := l.limits.bodyLimit(h)
	if l.length > mb<<20 {
		return tooLargeError(key, l.length, mb)
	}
	l.own.body = received{r: l.r.Body, announced: l.length >= 0, limitKey: key, limitMB: mb}
	l.body, l.input = &l.own.body, &l.own.body
	return nil
}

// errNoLogin begins as Doris' text does.
var errNoLogin error = doriserr.New(doriserr.AccessDenied, "no valid Basic authorization; curl sends it to a backend only with --location-trusted")

func (l *request) authenticate(ctx context.Context) error {
	l.login = loginOf(l.r)
	return l.s.authenticate(ctx, l.login)
}

// load plans, reads and writes.
func (l *request) load(ctx context.Context) (err error) {
	defer doriserr.Catch(l.s.o.Logger, &err)
	planned := time.Now()
	if err := l.s.allowed(l.r, l.login, l.db, l.table); err != nil {
		return err
	}
	p, err := l.s.o.Loader.Plan(ctx, l.db, l.table)
	l.out.plan = time.Since(planned)
	if err != nil {
		return err
	}
	l.plan = p
	if err := checkTable(l.head, p); err != nil {
		return err
	}
	if l.head.parquet && l.s.o.Spool == nil {
		return unsupported("format parquet is not supported by this backend")
	}
	m, err := l.mapping(ctx, planned)
	if l.unpack != nil {
		defer func() { _ = l.unpack.Close() }() // its errors were met by reading
	}
	if err != nil {
		return err
	}
	way := modeOf(l.head, p, l.length)
	defer func() {
		if l.errors != nil {
			l.errors.Close()
		}
	}()
	share := l.own.share.of(l.s.budget)
	defer share.release()
	src, err := l.newSource(ctx, m, share)
	if err != nil {
		return err
	}
	defer src.close()
	if way.group {
		err = l.group(ctx, src, way)
	} else {
		err = l.normal(ctx, src)
	}
	if src.onlyBad && doriserr.Is(err, doriserr.DataQuality) && src.rows.Counts().Total == 1 {
		err = cmp.Or(l.keepBadRows(ctx, src, way.async), err)
	}
	l.out.counts, l.out.warnings = src.rows.Counts(), append(l.head.warnings, src.rows.Warnings()...)
	l.out.received, l.out.read = l.body.bytes, l.body.spent
	l.out.firstError = src.rows.FirstError()
	if l.errors != nil && l.errors.Name() != "" {
		scheme := "http"
		if l.r.TLS != nil || l.s.o.HTTPS {
			scheme = "https"
		}
		l.out.errorURL = fmt.Sprintf("%s://%s/api/_load_error_log?file=%s", scheme, clientsAddr(l.s.o.Advertise, l.r.Host), l.errors.Name())
	}
	return err
}

// label is that of the load's own transaction. A load in a group mostly needs none.
func (l *request) label() string {
	if l.head.label == "" {
		l.head.label = txn.StreamLabel(l.id)
	}
	return l.head.label
}

// RowError implements load.ErrorSink.
func (l *request) RowError(reason string, line []byte) {
	if l.errors == nil {
		l.errors = l.s.o.Errors.New(l.db, l.label(), l.id)
	}
	l.errors.RowError(reason, line)
}

// clientsAddr is the host:port by which a client reaches this server: the
// advertised one, or the one it came by if that names all addresses, as in a
// container, or this machine.
func clientsAddr(advertised, came string) string {
	host, _, err := net.SplitHostPort(advertised)
	if ip := net.ParseIP(host); err == nil && ip != nil && (ip.IsUnspecified() || ip.IsLoopback()) && came != "" {
		return came
	}
	return advertised
}

// mapping is that of the connection's last load if it still holds, or else a new one.
func (l *request) mapping(ctx context.Context, now time.Time) (*load.Mapping, error) {
	key := mappingKey{l.plan.Table, l.plan.Location, l.plan.Rejected != nil}
	if m := l.setup.keptMapping(key, now); m != nil {
		return m, nil
	}
	m, err := l.newMapping(ctx, now)
	if err == nil && l.setup.head != nil {
		l.setup.mapping, l.setup.mappedBy = m, key
	}
	return m, err
}

func (l *request) newMapping(ctx context.Context, now time.Time) (*load.Mapping, error) {
	o := load.MappingOptions{
		Derived: l.head.computed(l.plan.Table), Where: l.head.where, Strict: l.head.strict, Location: l.head.location,
		Now: now, StringLimit: l.limits.StringLimit, Partial: l.head.update != "", Flexible: l.head.update == updateFlexible,
		Lossless: l.plan.Rejected != nil && (l.head.strict || !l.head.strictSet), JSONStrings: l.head.json,
		Compile: func(s *load.ProgramSpec) (*load.Program, error) { return l.s.o.Compile(ctx, s) },
	}
	if o.Location == nil {
		o.Location = l.plan.Location
	}
	if l.head.statement != nil {
		return l.statementMapping(ctx, o)
	}
	var err error
	if o.Columns, err = l.head.fields(l.plan.Table); err != nil {
		return nil, err
	}
	return load.NewMapping(l.plan.Table, o)
}

// normal runs the load as a transaction of its own.
func (l *request) normal(ctx context.Context, src *source) error {
	src.rows.StopEarly(l.head.ratio == 0)
	src.enforce = func(load.Counts) bool { return true }
	src.tooMany = func(string) error { return doriserr.New(doriserr.DataQuality, "too many filtered rows") }
	l.out.label = l.label()
	writing := time.Now()
	res, err := l.s.o.Loader.Normal(ctx, &NormalLoad{
		Plan: l.plan, Label: l.label(), RequestID: l.id, Token: src.token, TwoPhase: l.head.twoPhase, Timeout: l.head.timeout, Blocks: src,
		Counts: func() (loaded, filtered int64) {
			c := src.rows.Counts()
			return c.Loaded, c.Filtered
		},
		ClientAddr: l.r.RemoteAddr, Partial: src.rows.Partial(l.head.newKeys()),
		Written: func() error { return l.keepBadRows(ctx, src, false) },
	})
	l.out.txnID, l.out.begin, l.out.commit = res.TxnID, res.BeginTime, res.CommitTime
	l.out.write = max(0, time.Since(writing)-l.body.spent-res.BeginTime-res.CommitTime)
	if err != nil {
		return err
	}
	if h := res.Repeats; h != nil {
		l.out.label, l.out.txnID, l.out.duplicate = h.Label, h.TxnID, true
	}
	if !res.Visible && !l.head.twoPhase {
		l.out.status, l.out.message = statusPublishTimeout, publishTimeoutText
	}
	return nil
}

// group collects the body and adds it to a group. A load without rows is a
// normal load: there is nothing to merge, and its label is taken as elsewhere.
func (l *request) group(ctx context.Context, src *source, way mode) error {
	l.out.group = true
	memoryRows := l.limits.MemoryRows
	src.enforce = func(c load.Counts) bool { return c.Total <= memoryRows }
	src.tooMany = func(first string) error {
		return doriserr.New(doriserr.DataQuality, "too many filtered rows, %s", first)
	}
	limit := l.limits.groupBytes(int64(l.plan.Table.Props.GroupCommitDataBytes), l.s.budget.total)
	b, whole, err := src.collect(ctx, limit, l.length)
	if err != nil {
		return err
	}
	if whole {
		if err := src.verdict(); err != nil {
			return err
		}
		if b.Rows() == 0 {
			l.out.group = false
			return l.normal(ctx, src)
		}
		if err := l.keepBadRows(ctx, src, way.async); err != nil {
			return err
		}
	}
	g := &l.own.group
	*g = GroupLoad{Plan: l.plan, RequestID: l.id, Token: src.token, Async: way.async, ContentLength: l.length}
	if whole {
		g.Block, g.Admitted = b, func() {
			recycle(src.rows.Block(), l.length)
			src.rows.Start(nil) // no budget counts the block from now on
			src.share.release()
		}
	} else {
		g.Async, g.Own = false, keeping{l, src}
		if way.async && b.Bytes() < limit {
			way.switched = "memory"
		} else if way.async {
			way.switched = "size"
		}
		src.first = b
	}
	writing := time.Now()
	res, err := l.s.o.Loader.GroupCommit(ctx, g)
	l.out.write = time.Since(writing)
	l.out.label, l.out.txnID, l.out.duplicate = res.Label, res.TxnID, res.Duplicate
	if err != nil {
		return err
	}
	l.groupDone(src, res, way)
	return nil
}

func (l *request) groupDone(src *source, res GroupResult, way mode) {
	if c := src.rows.Counts(); c.TooMany(l.head.ratio) {
		l.out.message = fmt.Sprintf("OK, max_filter_ratio was not enforced: the load has more than %d rows (group_commit_memory_rows_for_max_filter_ratio)", l.limits.MemoryRows)
	}
	if res.Elsewhere {
		way.switched = "order"
	} else if way.async && !res.Async && way.switched == "" {
		way.switched = "wal_space"
	}
	if way.switched != "" {
		l.s.m.switched.WithLabelValues(way.switched).Inc()
	}
	if !res.Async && !res.Visible {
		l.out.status, l.out.message = statusPublishTimeout, publishTimeoutText
	}
}

// answer writes the reply so that the client sees it even if it is still
// sending: a small rest of the body is read first, and the connection lives on;
// otherwise the reply goes out at once, the connection is to end, and what the
// client sends meanwhile is drained within bounds. A client that still waits for
// 100 Continue never gets it: package http sends none after the reply.
func (l *request) answer(w http.ResponseWriter, status int, body []byte) {
	if l.unframed {
		w.Header().Set("Connection", "close")
	}
	if l.body != nil && l.body.ended || l.r.Body == http.NoBody {
		writeJSON(w, status, body)
		return
	}
	rc := http.NewResponseController(w)
	waits := l.r.Header.Get("Expect") != "" && (l.body == nil || !l.body.touched)
	if !waits && l.length >= 0 && l.length <= smallBody && drain(l.r.Body, rc, smallBody+1, time.Now().Add(l.limits.DrainIdle), l.limits.DrainIdle) {
		writeJSON(w, status, body)
		return
	}
	duplex := rc.EnableFullDuplex() == nil
	w.Header().Set("Connection", "close")
	writeJSON(w, status, body)
	most := l.limits.DrainBytes
	if !l.admitted && l.authenticate(l.r.Context()) != nil {
		most = min(most, strangerDrain)
	}
	if duplex && rc.Flush() == nil {
		drain(l.r.Body, rc, most, time.Now().Add(l.limits.DrainTime), l.limits.DrainIdle)
	}
}
