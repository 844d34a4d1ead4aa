package exec

import (
	"bytes"
	"cmp"
	"context"
	"net"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/locks"
	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/sql/token"
)

// Session serves one connection. It puts each statement's hints in force, and passes the statement to the
// type that runs its kind. It belongs to the connection's goroutine.
type Session struct {
	*caller
	addr  net.Addr
	out   output
	locks locks.Owner
	// variables is the memory of the texts in vars.
	variables mysql.Share
	// expired says that the user has logged in with an expired password, and has no new one yet.
	expired bool
	// trimsStatements says that the client removes the line break at the end of a statement.
	trimsStatements bool

	translator *translator
	evaluator  *evaluator
	txns       *transactions
	inserts    *inserter
	selects    *selector
	updates    *updater
	views      *viewEditor
}

// Connect implements mysql.Handler.
func (s *Server) Connect(_ context.Context, info *mysql.ConnInfo) (mysql.Session, error) {
	host, _, _ := net.SplitHostPort(info.RemoteAddr.String()) // a pipe has none
	cl := s.newCaller("", host)
	cl.vars.ConnID = info.ID
	cl.vars.SetLoginCollation(info.Charset)
	se := &Session{caller: cl, addr: info.RemoteAddr, out: output{user: cl.user}, locks: s.Locks.NewOwner(info.ID), variables: mysql.Share{Budget: info.Budget}}
	ld := &loader{caller: cl, written: s.Dispatch.NewOwnWrites()}
	tx := &transactions{caller: cl, loader: ld, budget: info.Budget}
	tl := &translator{caller: cl, changes: tx.changes}
	rd := &reader{caller: cl, translator: tl, txns: tx, written: ld.written, budget: info.Budget}
	ev := &evaluator{caller: cl, translator: tl, reader: rd, locks: &se.locks, untilGone: se.out.UntilGone}
	points := &pointReader{caller: cl, translator: tl, reader: rd, txns: tx}
	se.translator = tl
	se.evaluator = ev
	se.txns = tx
	se.views = &viewEditor{caller: cl, translator: tl, memory: mysql.Share{Budget: info.Budget}}
	se.selects = &selector{caller: cl, translator: tl, reader: rd, evaluator: ev, txns: tx, points: points}
	se.updates = &updater{caller: cl, translator: tl, reader: rd, loader: ld, txns: tx, countsMatched: info.FoundRows}
	se.inserts = &inserter{caller: cl, translator: tl, reader: rd, loader: ld, txns: tx, updates: se.updates, evaluator: ev, addr: info.RemoteAddr}
	se.trimsStatements = info.Attrs["program_name"] == "mysql" || info.Attrs["program_name"] == "mariadb"
	se.inserts.decoder.Dump = cl.vars.LoadsDump
	return se, nil
}

// SetUser implements mysql.Session.
func (s *Session) SetUser(_ context.Context, user, db string) error {
	s.vars.User, s.vars.DB = user, ""
	u := s.user.ApplyLimits()
	s.user.NoteLogin(u)
	s.expired = u != nil && priv.Expired(u)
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
	if err := s.checkExpired(nil); err != nil {
		return nil, err
	}
	return s.srv.Show.FieldList(ctx, s.user, table)
}

// Reset implements mysql.Session.
func (s *Session) Reset(context.Context) error {
	s.txns.end()
	s.locks.ReleaseAll()
	s.translator.foundRows, s.translator.rowCount, s.views.waiting = 0, 0, nil
	s.inserts.batch = splitBatch{}
	s.vars.Reset(s.srv.Catalog.Globals())
	s.variables.Release()
	s.views.memory.Release()
	return nil
}

// Status implements mysql.Session.
func (s *Session) Status() mysql.Status {
	return mysql.Status{
		Autocommit: s.vars.Autocommit(), InTransaction: s.txns.open != nil, NoBackslashEscapes: s.vars.NoBackslashEscapes(),
		ForeignCharset: s.vars.ForeignCharset(),
	}
}

// User returns the session's user, with the user's variables.
func (s *Session) User() *access.User { return s.user }

// DB implements mysql.Session.
func (s *Session) DB() string { return s.vars.DB }

// MaxAllowedPacket implements mysql.Session.
func (s *Session) MaxAllowedPacket() int { return s.vars.MaxAllowedPacket() }

// WaitTimeout implements mysql.Session.
func (s *Session) WaitTimeout() time.Duration { return s.vars.WaitTimeout() }

// QueryTimeout is how long a query may take, within the user's limits.
func (s *Session) QueryTimeout() time.Duration {
	s.user.ApplyLimits()
	limit, _ := s.vars.SelectTimeout()
	return limit
}

// Close implements mysql.Session.
func (s *Session) Close() {
	s.txns.end()
	s.locks.ReleaseAll()
	s.variables.Release()
	s.views.memory.Release()
	s.inserts.deadline.drop()
	s.selects.points.deadline.drop()
}

// Query implements mysql.Session.
func (s *Session) Query(ctx context.Context, sql []byte, to result.Writer) error {
	defer s.endHints()
	var plain []byte
	sql, warning, ambiguous := s.normalize(sql)
	err := cmp.Or(s.beginStatement(hintsOf(sql, s.noBackslash), warning), ambiguous)
	if err == nil {
		err = s.checkExpired(sql)
	}
	if err == nil {
		plain, err = s.plainText(sql)
	}
	if err != nil {
		return s.refuse(sql, err)
	}
	return s.run(ctx, plain, to)
}

// refuse ends a statement whose dashes, hints or SQL mode keep it from running, as run ends a statement that fails.
func (s *Session) refuse(sql []byte, err error) error {
	if token.ClassifyMode(sql, s.vars.NoBackslashEscapes()) == token.Insert && !s.hasTokenComment(sql) {
		s.vars.NextToken() // the INSERTs behind it keep their numbers when it is corrected
	}
	s.translator.rowCount = -1
	s.countQuery(time.Now(), sql, err)
	s.Refused(sql, err)
	return err
}

// Refused implements mysql.Session.
func (s *Session) Refused(sql []byte, err error) {
	sql, _, _ = s.normalize(sql) // the statement has its error already
	s.record(s.newID(), &AuditEntry{Time: time.Now(), Statement: sql, Err: err, Unread: true})
}

// run runs a statement after beginStatement and plainText.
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
		rows, err = s.inserts.run(ctx, id, sql, w)
	case token.Query:
		rows, err = s.selects.run(ctx, id, sql, w)
		s.translator.foundRows = rows
	case token.Update, token.Delete:
		s.warnOfTimeLimit()
		err = s.refuseToken(sql)
		if err == nil {
			rows, err = s.updates.run(ctx, id, sql, w)
		}
	default:
		err = s.command(ctx, id, sql, w)
	}
	if class != token.Insert { // an INSERT of VALUES waits for its group on purpose, and insertSelect calls noteSlow itself
		s.noteSlow(start, id, sql, rows, err)
	}
	s.audit(start, id, sql, rows, false, err)
	return s.endStatement(start, err)
}

// endStatement answers the riders of a statement that has ended with err, and notes the result for row_count().
func (s *Session) endStatement(start time.Time, err error) error {
	err = s.inserts.answerRiders(start, err, &s.out)
	s.translator.rowCount = s.out.affected
	return err
}

// noticeDbt gives a session of dbt the autocommit of Doris. dbt's adapter turns autocommit off and never
// commits, so it would lose its rows without an error. dbt puts this comment before its statements.
func (s *Session) noticeDbt(sql []byte) {
	if !s.vars.Autocommit() && s.txns.open == nil && bytes.HasPrefix(sql, []byte(`/* {"app": "dbt"`)) {
		_ = s.vars.Set(session.ImplicitTransactions, session.Int(0)) // the variable takes this value
	}
}
