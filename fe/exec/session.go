package exec

import (
	"context"
	crand "crypto/rand"
	"encoding/hex"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/locks"
	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/insert"
	"dorisgo/sql/token"
)

// Session is one connection's executor. It belongs to the connection's
// goroutine.
type Session struct {
	srv  *Server
	info *mysql.ConnInfo
	user *access.User
	// vars is user.Vars.
	vars  *session.Session
	rand  *rand.ChaCha8
	txn   *transaction
	locks locks.Owner

	headers insert.Headers
	decoder insert.Decoder
	target  cachedTarget
	rows    *block.Block
	rowsOf  *meta.Table
	out     output
	spare   *spareItem
	points  points
	riders  riders
	// written outlives a reset: the next user of a pooled connection may be the same.
	written *dispatch.OwnWrites
	// hints are those of the current statement, and in force in vars.
	hints []token.Hint
	// foundRows is how many rows the last SELECT returned.
	foundRows int64
	// rowCount is how many the last statement affected.
	rowCount int64
	// insertDeadline bounds INSERTs into groups, readDeadline prepared reads by key.
	insertDeadline, readDeadline sharedDeadline
	// waitingViews are those of a dump that could not be created yet.
	waitingViews []waitingView
}

// Connect implements mysql.Handler.
func (s *Server) Connect(_ context.Context, info *mysql.ConnInfo) (mysql.Session, error) {
	return s.newSession(info), nil
}

func (s *Server) newSession(info *mysql.ConnInfo) *Session {
	var seed [32]byte
	_, _ = crand.Read(seed[:])                                // never fails
	host, _, _ := net.SplitHostPort(info.RemoteAddr.String()) // a pipe has none
	user := s.Catalog.NewUser("", host)
	user.Vars.ConnID = info.ID
	user.Vars.SetLoginCollation(info.Charset)
	return &Session{srv: s, info: info, user: user, vars: user.Vars, written: s.Dispatch.NewOwnWrites(user), rand: rand.NewChaCha8(seed), locks: s.Locks.NewOwner(info.ID)}
}

// newID is a new request or query id.
func (s *Session) newID() (id [16]byte) {
	for i := 0; i < len(id); i += 8 {
		v := s.rand.Uint64()
		for j := range 8 {
			id[i+j] = byte(v >> (8 * j))
		}
	}
	return id
}

// queryID is an id as Doris prints it.
func queryID(id [16]byte) string { return string(appendQueryID(make([]byte, 0, 33), id)) }

func appendQueryID(dst []byte, id [16]byte) []byte {
	return hex.AppendEncode(append(hex.AppendEncode(dst, id[:8]), '-'), id[8:])
}

// SetUser implements mysql.Session.
func (s *Session) SetUser(_ context.Context, user, db string) error {
	s.vars.User, s.vars.DB = user, ""
	if db == "" {
		return nil
	}
	return s.use(db) // as current as the credential
}

// UseDB implements mysql.Session.
func (s *Session) UseDB(ctx context.Context, db string) error {
	if err := s.user.CatchUp(ctx); err != nil {
		return err
	}
	return s.use(db)
}

func (s *Session) use(db string) error {
	db = strings.TrimPrefix(db, "internal.") // as the login and COM_INIT_DB may name it
	if err := s.user.Check("USE", meta.Scope{DB: db}); err != nil {
		return err
	}
	if _, err := s.srv.Catalog.Database(db); err != nil {
		return err
	}
	s.vars.DB = db
	return nil
}

// FieldList implements mysql.Session.
func (s *Session) FieldList(ctx context.Context, table string) ([]result.Column, error) {
	return s.srv.Show.FieldList(ctx, s.user, table)
}

// Reset implements mysql.Session.
func (s *Session) Reset(context.Context) error {
	s.endTransaction()
	s.locks.ReleaseAll()
	s.foundRows, s.rowCount, s.waitingViews = 0, 0, nil
	s.vars.Reset(s.srv.Catalog.Globals())
	return nil
}

// Status implements mysql.Session.
func (s *Session) Status() mysql.Status {
	return mysql.Status{
		Autocommit: s.vars.Autocommit(), InTransaction: s.txn != nil, NoBackslashEscapes: s.vars.NoBackslashEscapes(),
		ForeignCharset: s.vars.ForeignCharset(),
	}
}

// User is the session's user, with its variables.
func (s *Session) User() *access.User { return s.user }

// DB implements mysql.Session.
func (s *Session) DB() string { return s.vars.DB }

// MaxAllowedPacket implements mysql.Session.
func (s *Session) MaxAllowedPacket() int { return s.vars.MaxAllowedPacket() }

// WaitTimeout implements mysql.Session.
func (s *Session) WaitTimeout() time.Duration { return s.vars.WaitTimeout() }

// Close implements mysql.Session.
func (s *Session) Close() {
	s.endTransaction()
	s.locks.ReleaseAll()
	s.insertDeadline.drop()
	s.readDeadline.drop()
}

// Query implements mysql.Session.
func (s *Session) Query(ctx context.Context, sql []byte, to result.Writer) error {
	defer s.endHints()
	var plain []byte
	err := s.beginStatement(hintsOf(sql, s.vars.NoBackslashEscapes()))
	if err == nil {
		plain, err = s.plainText(sql)
	}
	if err != nil {
		return s.refuse(sql, err)
	}
	return s.run(ctx, plain, to)
}

// refuse ends a statement that cannot run under its settings, like any other that fails.
func (s *Session) refuse(sql []byte, err error) error {
	if token.ClassifyMode(sql, s.vars.NoBackslashEscapes()) == token.Insert && !s.hasTokenComment(sql) {
		s.vars.NextToken() // the INSERTs behind it keep their numbers when it is corrected
	}
	s.rowCount = -1
	s.audit(time.Now(), s.newID(), token.WithoutSecrets(sql), 0, false, err)
	return err
}

// run runs the plainText of a statement that has begun.
func (s *Session) run(ctx context.Context, sql []byte, to result.Writer) (err error) {
	start, w := time.Now(), s.out.reset(to)
	id := s.newID()
	rows := int64(0)
	s.noticeDbt(sql)
	class := token.ClassifyMode(sql, s.vars.NoBackslashEscapes())
	switch class {
	case token.Empty:
		return doriserr.New(doriserr.Parse, "Query was empty")
	case token.Insert:
		s.warnOfTimeLimit()
		rows, err = s.insert(ctx, id, sql, w)
	case token.Query:
		rows, err = s.replanningQuery(ctx, id, sql, w)
		s.foundRows = rows
	case token.Update, token.Delete:
		s.warnOfTimeLimit()
		s.warnOfDivision(sql)
		if err = s.refuseToken(sql); err == nil {
			rows, err = s.update(ctx, id, sql, w)
		}
	default:
		err = s.command(ctx, id, sql, w)
		sql = token.WithoutSecrets(sql)
	}
	if class != token.Insert { // one with VALUES waits for its group on purpose, and insertSelect notes the others
		s.noteSlow(start, id, sql, rows, err)
	}
	s.rowCount = w.affected
	s.audit(start, id, sql, rows, false, err)
	return s.answerRiders(ctx, start, err)
}

// noteSlow keeps a statement that has just ended, if it took long.
func (s *Session) noteSlow(start time.Time, id [16]byte, sql []byte, rows int64, err error) {
	took := time.Since(start)
	if took < s.vars.LongQueryTime() {
		return
	}
	s.srv.Cluster.Slow.Add(&fepb.SlowQuery{
		Id: queryID(id), User: s.vars.User, Host: s.vars.RemoteHost, Db: s.vars.DB, Frontend: s.srv.Cluster.Host,
		StartMs: start.UnixMilli(), Ms: took.Milliseconds(), Rows: rows,
	}, sql, err)
}

func (s *Session) audit(start time.Time, id [16]byte, sql []byte, rows int64, prepared bool, err error) {
	if s.srv.Queried != nil && token.Classify(sql) == token.Query {
		s.srv.Queried(time.Since(start), err)
	}
	if s.srv.Audit == nil || prepared && !s.vars.Bool("enable_prepared_stmt_audit_log") {
		return
	}
	s.srv.Audit.Statement(&AuditEntry{
		Time: start, ConnID: s.info.ID, User: s.vars.User, DB: s.vars.DB, RemoteHost: s.vars.RemoteHost, QueryID: queryID(id),
		Statement: sql, Elapsed: time.Since(start), Rows: rows, Prepared: prepared, Err: err,
	})
}
