package exec

import (
	"context"
	"slices"
	"time"

	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
	"dorisgo/meta/txn"
	"dorisgo/sql/insert"
	"dorisgo/sql/token"
)

// Prepare implements mysql.Session.
func (s *Session) Prepare(ctx context.Context, sql []byte) (mysql.Statement, error) {
	defer s.endHints()
	sql, err := s.preview(sql) // as in MySQL, || keeps the meaning that it has now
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
		c, err := s.plan(ctx, p.Header)
		if err != nil {
			return nil, err
		}
		if p.Header.Select || p.Upsert {
			return &preparedText{session: s, sql: slices.Clone(sql), params: p.Params, hints: s.hints}, nil
		}
		if err := p.Check(c.target); err != nil {
			return nil, err
		}
		return &preparedInsert{session: s, Prepared: p, token: key, hints: s.hints}, nil
	}
	n, err := insert.CountParams(sql, noBackslash)
	if err != nil {
		return nil, err
	}
	return &preparedText{session: s, sql: slices.Clone(sql), params: n, hints: s.hints, columns: s.resultOf(ctx, sql)}, nil
}

// resultOf gives the columns of a SELECT that is to be prepared, or nil: they may
// depend on the parameters, and errors are EXECUTE's.
func (s *Session) resultOf(ctx context.Context, sql []byte) []result.Column {
	if token.Classify(sql) != token.Query {
		return nil
	}
	env := s.clientEnv()
	env.Params = true
	tr, err := s.translate(ctx, sql, env)
	if err != nil || tr.Outfile != nil {
		return nil
	}
	return plannedColumns(tr)
}

// preparedInsert is an INSERT INTO … VALUES whose parameters go straight from
// the packet into block vectors.
type preparedInsert struct {
	session *Session
	*insert.Prepared
	binding
	// running is the present execution.
	running statement
	target  cachedTarget
	ran     bool
	// token is the key of the one in its comment, or 0.
	token uint64
	hints []token.Hint
}

// Params implements mysql.Statement.
func (p *preparedInsert) Params() int { return p.Prepared.Params }

// Columns implements mysql.Statement: an INSERT has no result.
func (p *preparedInsert) Columns() []result.Column { return nil }

// Execute implements mysql.Statement. The plan (target) follows the table and
// the session: a cached one is used while both are as they were.
func (p *preparedInsert) Execute(ctx context.Context, args *mysql.ExecuteArgs, to *mysql.ResultWriter) error {
	s, w, start := p.session, p.session.out.reset(to), time.Now()
	p.bind(args)
	defer s.endHints()
	if err := s.beginStatement(p.hints); err != nil {
		return err
	}
	s.warnOfTimeLimit()
	st := &p.running
	*st = statement{id: s.newID(), text: p.SQL, prepared: p, params: &p.params, token: txn.Token{Key: s.tokenKey(p.token)}}
	s.target, p.target = p.target, s.target
	st.reused = p.ran && s.target.target != nil
	rows, err := s.load(ctx, p.Header, st, w)
	s.target, p.target = p.target, s.target
	p.ran, s.rowCount = err == nil, w.affected
	s.audit(start, st.id, p.SQL, rows, true, err)
	return s.answerRiders(ctx, start, err)
}

// ChecksValues implements mysql.CheckingStatement: no row is stored before all were decoded.
func (p *preparedInsert) ChecksValues() {}

// binding has the parameters of an execution.
type binding struct {
	params insert.Params
	// types are sent in package insert's terms.
	sent  []mysql.ParamType
	types []insert.ParamType
}

func (p *binding) bind(args *mysql.ExecuteArgs) {
	if len(args.Types) > 0 && (p.sent == nil || &p.sent[0] != &args.Types[0]) {
		p.sent, p.types = args.Types, p.types[:0]
		for _, t := range args.Types {
			p.types = append(p.types, insert.ParamType{Type: t.Type, Unsigned: t.Unsigned})
		}
	}
	var long [][]byte
	if len(args.LongData) > 0 {
		long = make([][]byte, len(args.Types))
		for i, b := range args.LongData {
			if b == nil {
				b = []byte{}
			}
			long[i] = b
		}
	}
	p.params.Bind(p.types, args.NullBitmap, args.Values, long)
}

// Close implements mysql.Statement.
func (p *preparedInsert) Close() {}

// preparedText is any other statement: the parameters are written into its
// text, unless it is a read of one key.
type preparedText struct {
	session *Session
	sql     []byte
	params  int
	hints   []token.Hint
	columns []result.Column
	keyed   keyedRead
}

// Params implements mysql.Statement.
func (p *preparedText) Params() int { return p.params }

// Columns implements mysql.Statement.
func (p *preparedText) Columns() []result.Column { return p.columns }

// Execute implements mysql.Statement.
func (p *preparedText) Execute(ctx context.Context, args *mysql.ExecuteArgs, w *mysql.ResultWriter) error {
	s := p.session
	defer s.endHints()
	if err := s.beginStatement(p.hints); err != nil {
		return err
	}
	if q, ok := p.bind(args, w); ok {
		return p.read(ctx, q, args, s.out.reset(w))
	}
	text, err := p.Text(args)
	if err != nil {
		return err
	}
	s.points.answered = nil
	err = s.run(ctx, text, w)
	p.learn(s.points.answered)
	return err
}

// Text implements mysql.TextStatement.
func (p *preparedText) Text(args *mysql.ExecuteArgs) ([]byte, error) {
	return args.Substitute(make([]byte, 0, len(p.sql)+2*len(args.Values)), p.sql, p.session.vars.NoBackslashEscapes())
}

// Close implements mysql.Statement.
func (p *preparedText) Close() {}
