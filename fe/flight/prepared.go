package flight

import (
	"context"
	"crypto/rand"
	"strings"

	"github.com/apache/arrow-go/v18/arrow/flight"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"

	blockarrow "dorisgo/block/arrow"
	"dorisgo/doriserr"
	"dorisgo/fe/result"
)

// preparedBytes is about what a prepared statement takes besides its text.
const preparedBytes = 1 << 10

// prepared is a prepared statement. Only bound changes, under session.mu.
type prepared struct {
	script string
	// template is zero without parameters.
	template
	hasRows bool
	bound   *binding
}

// size is what it takes of the budget.
func (p *prepared) size() int {
	n := preparedBytes + len(p.script) + len(p.text) + 9*len(p.marks)
	if p.bound != nil {
		n += p.bound.bytes
	}
	return n
}

var errNoStatement = doriserr.New(doriserr.UnknownStatement, "the prepared statement is closed, or belongs to another session: prepare it again")

// CreatePreparedStatement implements flightsql.Server.
func (*commands) CreatePreparedStatement(ctx context.Context, r flightsql.ActionCreatePreparedStatementRequest) (reply flightsql.ActionCreatePreparedStatementResult, _ error) {
	s, err := sessionOf(ctx)
	if err == nil {
		err = s.checkSize(r.GetQuery())
	}
	if err != nil {
		return reply, err
	}
	p := &prepared{script: r.GetQuery()}
	// Values of any type are taken. Clients in Go send their own if none is announced; JDBC cannot.
	typed := !strings.Contains(header(ctx, "user-agent"), "grpc-go/")
	var cols []result.Column
	if err := s.do(ctx, func(ctx context.Context) (err error) {
		if err := s.checkNamed(r.GetTransactionId()); err != nil {
			return err
		}
		if p.template, err = s.templateOf(p.script); err == nil {
			cols, err = s.preparedColumns(ctx, p)
		}
		if err == nil && typed {
			reply.ParameterSchema, err = s.parameterSchema(ctx, &p.template)
		}
		return err
	}); err != nil {
		return reply, err
	}
	p.hasRows = cols != nil
	reply.Handle, reply.IsUpdate, reply.DatasetSchema = []byte(rand.Text()), new(!p.hasRows), blockarrow.Schema(fieldsOf(cols))
	return reply, s.addPrepared(reply.Handle, p)
}

// templateOf finds the parameters of a script. It needs the session's turn.
func (s *session) templateOf(script string) (template, error) {
	noBackslash := s.exec.Status().NoBackslashEscapes
	var first template
	n, params := 0, 0
	for stmt := range s.local.Statements(script) {
		t, err := newTemplate(stmt, noBackslash)
		if err != nil {
			return template{}, err
		}
		if n, params = n+1, params+len(t.marks); n == 1 {
			first = t
		}
	}
	if n > 1 && params > 0 {
		return template{}, doriserr.New(doriserr.Parse, "a prepared statement with parameters must be a single statement")
	}
	return first, nil
}

func (s *session) addPrepared(handle []byte, p *prepared) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.prepared == nil {
		return errEnded
	}
	if err := s.budget().Take(p.size()); err != nil {
		return err
	}
	s.prepared[string(handle)] = p
	return nil
}

func (s *session) findPrepared(handle []byte) (*prepared, *binding, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.prepared[string(handle)]; p != nil {
		return p, p.bound, nil
	}
	return nil, nil, errNoStatement
}

// bind replaces the parameters of a statement with those of a stream. After an error it has none.
func (s *session) bind(handle []byte, first *flight.FlightData, stream flight.DataStreamReader) error {
	p, _, err := s.findPrepared(handle)
	if err != nil {
		return err
	}
	bound, err := s.readParameters(p, first, stream)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.prepared[string(handle)] != p {
		return errNoStatement
	}
	budget := s.budget()
	if p.bound != nil {
		budget.Give(p.bound.bytes)
		p.bound = nil
	}
	if bound != nil {
		if err = budget.Take(bound.bytes); err == nil {
			p.bound = bound
		}
	}
	return err
}

// preparedRequest is a statement with the parameters that were bound last.
func (s *session) preparedRequest(ctx context.Context, handle []byte) (request, error) {
	p, bound, err := s.findPrepared(handle)
	if err != nil {
		return request{}, err
	}
	if bound == nil && len(p.marks) > 0 {
		return request{}, doriserr.New(doriserr.Analysis, "the statement has %d parameters, but none are bound", len(p.marks))
	}
	return request{script: p.script, bound: bound, from: callerOf(ctx).link}, nil
}

// GetFlightInfoPreparedStatement implements flightsql.Server.
func (*commands) GetFlightInfoPreparedStatement(ctx context.Context, q flightsql.PreparedStatementQuery, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	s, err := sessionOf(ctx)
	if err != nil {
		return nil, err
	}
	r, err := s.preparedRequest(ctx, q.GetPreparedStatementHandle())
	if err != nil {
		return nil, err
	}
	return s.query(ctx, r, desc)
}

// ClosePreparedStatement implements flightsql.Server. It needs no turn: a result may still be read.
func (*commands) ClosePreparedStatement(ctx context.Context, r flightsql.ActionClosePreparedStatementRequest) error {
	s, err := sessionOf(ctx)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	handle := string(r.GetPreparedStatementHandle())
	if p := s.prepared[handle]; p != nil {
		s.budget().Give(p.size())
		delete(s.prepared, handle)
	}
	return nil
}

// closePrepared closes all statements, and admits no more.
func (s *session) closePrepared() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.prepared {
		s.budget().Give(p.size())
	}
	s.prepared = nil
}
