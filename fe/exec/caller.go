package exec

import (
	"context"
	crand "crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"math/rand/v2"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/cluster"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/session"
	"dorisgo/internal/audit"
	slots "dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/function"
	"dorisgo/sql/token"
)

// caller describes the user for whom statements run: the user of a session, or the frontend itself for a background
// job. All kinds of statements share the caller, which belongs to one goroutine.
type caller struct {
	srv  *Server
	user *access.User
	// vars is user.Vars.
	vars *session.Session
	// hints has the hints of the current statement, which are in force in vars.
	hints []token.Hint
	// noBackslash is the SQL mode in which the current statement came. The statement may change the mode.
	noBackslash bool
	// unread says that the current statement is a command that does not parse.
	unread bool
	rand   *rand.ChaCha8
	// toldNoGroup has the reasons that warnOfNoGroup has given. It outlives a reset, which a pool may send before each statement.
	toldNoGroup []noGroup
	// toldInterval is the same for load.IntervalWarning.
	toldInterval bool
	// visits are those of the current statement, and asked is its cost once that is known. audit clears both.
	visits dispatch.Visits
	asked  *bepb.QueryCost
}

func (s *Server) newCaller(name, host string) *caller {
	var seed [32]byte
	_, _ = crand.Read(seed[:]) // never fails
	user := s.Catalog.NewUser(name, host)
	return &caller{srv: s, user: user, vars: user.Vars, rand: rand.NewChaCha8(seed)}
}

// newID draws the id of a request or query.
func (cl *caller) newID() (id [16]byte) {
	binary.LittleEndian.PutUint64(id[:8], cl.rand.Uint64())
	binary.LittleEndian.PutUint64(id[8:], cl.rand.Uint64())
	return id
}

// queryID formats an id as Doris prints it.
func queryID(id [16]byte) string { return string(appendQueryID(make([]byte, 0, 33), id)) }

func appendQueryID(dst []byte, id [16]byte) []byte {
	return hex.AppendEncode(append(hex.AppendEncode(dst, id[:8]), '-'), id[8:])
}

// queryContext returns a context that ends at a query's time limit. finish releases the context, and applies explainTimeout.
func (cl *caller) queryContext(ctx context.Context) (_ context.Context, finish func(*error)) {
	limit, _ := cl.vars.SelectTimeout()
	deadline := time.Now().Add(limit)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	return ctx, func(err *error) {
		cancel()
		*err = cl.explainTimeout(*err, deadline)
	}
}

// asUser returns a context whose work takes the frontend's slots in the user's name.
func (cl *caller) asUser(ctx context.Context) context.Context {
	return slots.WithUser(ctx, cl.vars.User)
}

// explainTimeout replaces an error that came after the deadline with one that names the time limit.
func (cl *caller) explainTimeout(err error, deadline time.Time) error {
	if err != nil && doriserr.KindOf(err) != doriserr.Unknown && !time.Now().Before(deadline) {
		limit, variable := cl.vars.SelectTimeout()
		return doriserr.New(doriserr.Timeout, "query timeout after %s: see %s", limit, variable)
	}
	return err
}

func (cl *caller) visibleWait() time.Duration {
	return time.Duration(cl.vars.Int("insert_visible_timeout_ms")) * time.Millisecond
}

// awaitAcknowledged waits until the acknowledged rows of all clients are visible in the tables. A statement
// that stores what it reads calls it after catching up, whatever read_own_writes says.
func (cl *caller) awaitAcknowledged(ctx context.Context, tables ...*meta.Table) error {
	return cl.srv.Dispatch.AwaitAcknowledged(ctx, cl.visibleWait(), tables...)
}

// warnShortYear tells the user how a date such as 03/09/24 was read. An empty date gives no warning.
func (cl *caller) warnShortYear(date string) {
	if date != "" {
		cl.user.WarnOnce(function.ShortYearWarning(date))
	}
}

// cost is that of the statement that has just ended, or nil if it has run no query on backends.
func (cl *caller) cost() *bepb.QueryCost {
	if cl.asked == nil {
		cl.asked = cl.srv.Dispatch.Cost(&cl.visits)
	}
	return cl.asked
}

// noteSlow adds a statement that has just ended to the slow queries, if it took long.
func (cl *caller) noteSlow(start time.Time, id [16]byte, sql []byte, rows int64, err error) {
	took := time.Since(start)
	if took < cl.vars.LongQueryTime() {
		return
	}
	sql, err = (&AuditEntry{Statement: sql, Err: err, NoBackslash: cl.noBackslash, Unread: cl.unread}).WithoutSecrets(cluster.SlowTextBytes)
	cost := cl.cost()
	cl.srv.Cluster.Slow.Add(&fepb.SlowQuery{
		Id: queryID(id), User: cl.vars.User, Host: cl.vars.RemoteHost, Db: cl.vars.DB, Frontend: cl.srv.Cluster.Host,
		StartMs: start.UnixMilli(), Ms: took.Milliseconds(), Rows: rows, Hidden: cl.visits.Hidden,
		ScanRows: cost.GetRows(), ScanBytes: cost.GetBytes(), CpuMs: cost.GetCpuNs() / 1e6, PeakBytes: cost.GetPeakBytes(), QueueMs: cost.GetQueuedNs() / 1e6,
	}, sql, err)
}

// audit counts and logs a statement that has run.
func (cl *caller) audit(start time.Time, id [16]byte, sql []byte, rows int64, prepared bool, err error) {
	cl.countQuery(start, sql, err)
	if cl.srv.Audit != nil && (!prepared || cl.auditsPrepared()) {
		cl.record(id, &AuditEntry{Time: start, Statement: sql, Rows: rows, Prepared: prepared, Err: err, Unread: cl.unread})
	}
	cl.visits = dispatch.Visits{}
	cl.asked = nil
}

func (cl *caller) countQuery(start time.Time, sql []byte, err error) {
	if cl.srv.Queried != nil && token.Classify(sql) == token.Query {
		cl.srv.Queried(time.Since(start), err)
	}
}

// record completes an entry and passes it to the audit log, if there is one.
func (cl *caller) record(id [16]byte, e *AuditEntry) {
	if cl.srv.Audit == nil {
		return
	}
	e.User, e.DB = cl.vars.User, cl.vars.DB
	e.ConnID, e.RemoteHost = cl.vars.ConnID, cl.vars.RemoteHost
	e.QueryID, e.Elapsed = queryID(id), time.Since(e.Time)
	e.NoBackslash = cl.noBackslash
	e.Cost = cl.cost()
	audit.Record(cl.srv.Audit, e)
}

// auditsPrepared reports whether prepared INSERTs are logged. A session cannot turn off what an administrator has turned on.
func (cl *caller) auditsPrepared() bool {
	global, _ := cl.srv.Catalog.Globals().Get("enable_prepared_stmt_audit_log") // the variable exists
	return global.Int != 0 || cl.vars.Bool("enable_prepared_stmt_audit_log")
}
