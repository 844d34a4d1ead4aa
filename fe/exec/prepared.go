package exec

import (
	"context"
	"errors"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
	"dorisgo/query/point"
	"dorisgo/sql/insert"
	"dorisgo/sql/token"
)

// Prepare implements mysql.Session.
func (s *Session) Prepare(ctx context.Context, sent []byte) (_ mysql.Statement, err error) {
	defer func() {
		if err != nil {
			s.Refused(sent, err)
		}
	}()
	if err := s.checkExpired(nil); err != nil {
		return nil, err
	}
	defer s.endHints()
	sql, warning, err := s.normalize(sent)
	if err != nil {
		return nil, err
	}
	sql, err = s.preview(sql) // as in MySQL, || keeps the meaning that it has now
	if err != nil {
		return nil, err
	}
	noBackslash := s.vars.NoBackslashEscapes()
	if token.Classify(sql) == token.Insert {
		rest, key, err := insert.CutToken(sql, noBackslash)
		if err != nil {
			return nil, err
		}
		p, err := insert.Prepare(rest, noBackslash)
		if err != nil {
			return nil, err
		}
		c, err := s.inserts.plan(ctx, p.Header, false)
		if err != nil {
			return nil, err
		}
		if p.Header.Select || p.Upsert {
			return &preparedText{session: s, sql: slices.Clone(sql), params: p.Params, hints: s.hints, warning: warning}, nil
		}
		if err := p.Check(c.target); err != nil {
			return nil, err
		}
		return &preparedInsert{session: s, Prepared: p, token: key, hints: s.hints, warning: warning}, nil
	}
	n, err := insert.CountParams(sql, noBackslash)
	if err != nil {
		return nil, err
	}
	p := &preparedText{session: s, sql: slices.Clone(sql), params: n, hints: s.hints, warning: warning}
	if token.Classify(sql) == token.Query {
		p.columns, _ = s.selects.describe(ctx, sql, false) // an error may depend on the parameters, so EXECUTE reports it
	}
	return p, nil
}

// Describe gives the columns of a query without running it. Parameters count as NULL. It gives none for INTO OUTFILE.
func (s *Session) Describe(ctx context.Context, sql []byte) (_ []result.Column, err error) {
	defer s.endHints()
	sql, err = s.preview(sql)
	if err != nil {
		return nil, err
	}
	ctx, finish := s.queryContext(ctx)
	defer finish(&err)
	cols, err := s.selects.describe(ctx, sql, true)
	if cols == nil {
		return nil, err
	}
	return cols, ctx.Err()
}

// preparedInsert runs an INSERT INTO … VALUES, whose parameters go straight from the packet into block vectors.
type preparedInsert struct {
	session *Session
	*insert.Prepared
	params insert.Params
	// running is the current execution.
	running statement
	plan    insertPlan
	ran     bool
	// token is the key of the token in the statement's comment, or 0.
	token uint64
	hints []token.Hint
	// warning is about an ambiguous "--". Each execution repeats it.
	warning string
}

// Params implements mysql.Statement.
func (p *preparedInsert) Params() int { return p.Prepared.Params }

// Columns implements mysql.Statement: an INSERT has no result.
func (p *preparedInsert) Columns() []result.Column { return nil }

// Execute implements mysql.Statement.
func (p *preparedInsert) Execute(ctx context.Context, args *mysql.ExecuteArgs, to *mysql.ResultWriter) error {
	s, w, start := p.session, p.session.out.reset(to), time.Now()
	args.Bind(&p.params)
	defer s.endHints()
	if err := s.beginStatement(p.hints, p.warning); err != nil {
		s.Refused(p.SQL, err)
		return err
	}
	s.warnOfTimeLimit()
	rows, err := s.inserts.runPrepared(ctx, p, w)
	s.audit(start, p.running.id, p.SQL, rows, true, err)
	return s.endStatement(start, err)
}

// ChecksValues implements mysql.CheckingStatement: no row is stored before all were decoded.
func (p *preparedInsert) ChecksValues() {}

// preparedText runs any other prepared statement. It writes the parameters into the text, except for a read of one key.
type preparedText struct {
	session *Session
	sql     []byte
	params  int
	hints   []token.Hint
	columns []result.Column
	keyed   keyedRead
	// warning is about an ambiguous "--". Each execution repeats it.
	warning string
}

// Params implements mysql.Statement.
func (p *preparedText) Params() int { return p.params }

// Columns implements mysql.Statement.
func (p *preparedText) Columns() []result.Column { return p.columns }

// Execute implements mysql.Statement.
func (p *preparedText) Execute(ctx context.Context, args *mysql.ExecuteArgs, w *mysql.ResultWriter) error {
	s := p.session
	defer s.endHints()
	if err := s.beginStatement(p.hints, p.warning); err != nil {
		s.Refused(p.sql, err)
		return err
	}
	points := s.selects.points
	q, ok := points.bind(&p.keyed, args, w)
	if ok {
		return p.read(ctx, q, args, s.out.reset(w))
	}
	text, err := p.Text(args)
	if err != nil {
		s.Refused(p.sql, err)
		return err
	}
	points.answered = nil
	err = s.run(ctx, text, w)
	p.learn(points.answered)
	return err
}

// Text implements mysql.TextStatement.
func (p *preparedText) Text(args *mysql.ExecuteArgs) ([]byte, error) {
	return args.Substitute(make([]byte, 0, len(p.sql)+2*len(args.Values)), p.sql, p.session.vars.NoBackslashEscapes())
}

// keyedRead keeps the plan that last answered a prepared SELECT by key.
type keyedRead struct {
	plan *pointPlan
	// db is the database that the session used when the plan answered.
	db string
	// Keyed is nil unless the statement reads exactly one key.
	*point.Keyed
}

// learn notes the plan that has just answered the statement's text, if there was one.
func (p *preparedText) learn(plan *pointPlan) {
	if db := p.session.vars.DB; plan != nil && (plan != p.keyed.plan || db != p.keyed.db) {
		p.keyed = keyedRead{plan, db, plan.Keyed(p.sql, p.params)}
	}
}

var errInexact = errors.New("a parameter is not a value of its column")

// bind makes the query of an execution from its parameters, without a text. It declines
// statements that arrive together, since reading them together needs their texts.
func (pr *pointReader) bind(k *keyedRead, args *mysql.ExecuteArgs, w *mysql.ResultWriter) (q pointQuery, ok bool) {
	if k.Keyed == nil || k.db != pr.vars.DB || len(pr.ahead) > 0 || w.Followed() ||
		!pr.mayShortCircuit() || pr.isOutdated(k.plan) || pr.txns.hasWritten(k.plan.Table) {
		return q, false
	}
	err := args.Literals(false, func(i int, literal []byte) error {
		if exact := k.Set(i, literal, pr.vars.Location()); !exact {
			return errInexact
		}
		return nil
	})
	if err != nil {
		return q, false
	}
	return pointQuery{Query: k.Bind(pr.vars.Int("sql_select_limit")), plan: k.plan}, true
}

// read runs a query that bind has made, in place of Session.run.
func (p *preparedText) read(ctx context.Context, q pointQuery, args *mysql.ExecuteArgs, w *output) error {
	s, start, id, sql := p.session, time.Now(), p.session.newID(), p.sql
	limit, _ := s.vars.SelectTimeout()
	points, rows := s.selects.points, int64(0)
	bounded := points.deadline.of(ctx, limit, start)
	found, err := points.readPoints(bounded, q, nil)
	if found {
		rows, found, err = points.sendPoints(bounded, q, w)
	}
	again := !found && (err == nil || doriserr.Is(err, doriserr.SchemaChanged))
	if again || s.srv.Audit != nil {
		sql, _ = p.Text(args) // bind has already read the parameters without an error
	}
	if again {
		rows, err = s.selects.run(ctx, id, sql, w)
	} else {
		err = s.explainTimeout(err, start.Add(limit))
	}
	s.translator.foundRows, s.translator.rowCount = rows, w.affected
	s.noteSlow(start, id, sql, rows, err)
	s.audit(start, id, sql, rows, false, err)
	return err
}
