package flight

import (
	"context"
	"slices"

	"github.com/apache/arrow-go/v18/arrow/flight"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"

	"dorisgo/doriserr"
	"dorisgo/fe/result"
	"dorisgo/sql/token"
)

// shows reports whether a statement has rows without being a query.
func shows(stmt []byte) bool {
	return isAnyWord(stmt, (&token.Lexer{Src: stmt}).Next(), "SHOW", "DESC", "DESCRIBE", "EXPLAIN")
}

// lastStatement is the one that may have rows; alone says that the script has no other. It needs the session's turn.
func (s *session) lastStatement(script string) (last []byte, alone bool) {
	n := 0
	for last = range s.local.Statements(script) {
		n++
	}
	return last, n == 1
}

func (s *session) isQuery(stmt []byte) bool {
	return token.ClassifyMode(stmt, s.exec.Status().NoBackslashEscapes) == token.Query
}

// schema is that of a request's result. Only SHOW and its like are run to find it.
func (s *session) schema(ctx context.Context, r request) (*flight.SchemaResult, error) {
	var t tally
	err := s.do(ctx, func(ctx context.Context) (err error) {
		stmt, alone := s.lastStatement(r.script)
		if r.bound != nil && len(r.bound.statements) > 0 && r.bound.noBackslash == s.exec.Status().NoBackslashEscapes {
			stmt = r.bound.statements[0]
		}
		switch {
		case !s.isQuery(stmt) && !shows(stmt):
			t.columns = statusColumns
		case !alone:
			err = doriserr.New(doriserr.Analysis, "the schema of several statements is known only when they run")
		case shows(stmt):
			err = s.local.Run(stmt, &t)
		default:
			if t.columns, err = s.exec.Describe(ctx, stmt); err == nil && t.columns == nil {
				err = doriserr.New(doriserr.Analysis, "the schema of INTO OUTFILE is known only when it runs")
			}
			if err != nil {
				s.exec.Refused(stmt, err)
			}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return &flight.SchemaResult{Schema: schemaOf(t.columns)}, nil
}

// preparedColumns are the columns that a statement is announced with, nil if it has no rows.
// Where only a run can tell, they are statusColumns: JDBC takes a statement without any for an update.
// It needs the session's turn.
func (s *session) preparedColumns(ctx context.Context, p *prepared) ([]result.Column, error) {
	stmt, alone := s.lastStatement(p.script)
	switch {
	case !s.isQuery(stmt) && !shows(stmt):
		return nil, nil
	case !alone || shows(stmt):
		return statusColumns, nil
	}
	cols, err := s.exec.Describe(ctx, stmt)
	// Some functions want constants, which parameters are not yet.
	early := len(p.marks) > 0 && slices.Contains([]doriserr.Kind{doriserr.Analysis, doriserr.Unsupported, doriserr.Parse}, doriserr.KindOf(err))
	if early || err == nil && cols == nil {
		return statusColumns, nil
	}
	if err != nil {
		s.exec.Refused(stmt, err)
	}
	return cols, err
}

// GetSchemaStatement implements flightsql.Server.
func (*commands) GetSchemaStatement(ctx context.Context, q flightsql.StatementQuery, _ *flight.FlightDescriptor) (*flight.SchemaResult, error) {
	s, err := sessionOf(ctx)
	if err == nil {
		err = s.checkSize(q.GetQuery())
	}
	if err != nil {
		return nil, err
	}
	return s.schema(ctx, request{script: q.GetQuery()})
}

// GetSchemaPreparedStatement implements flightsql.Server. Parameters that are not bound count as NULL.
func (*commands) GetSchemaPreparedStatement(ctx context.Context, q flightsql.PreparedStatementQuery, _ *flight.FlightDescriptor) (*flight.SchemaResult, error) {
	s, err := sessionOf(ctx)
	if err != nil {
		return nil, err
	}
	p, bound, err := s.findPrepared(q.GetPreparedStatementHandle())
	if err != nil {
		return nil, err
	}
	return s.schema(ctx, request{script: p.script, bound: bound})
}
