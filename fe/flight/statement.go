package flight

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow-go/v18/arrow/flight"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	pb "github.com/apache/arrow-go/v18/arrow/flight/gen/flight"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"dorisgo/doriserr"
	"dorisgo/query/scan"
)

// request is what a call wants run.
type request struct {
	// script has statements as the client wrote them, unless bound has one with its parameters.
	script string
	bound  *binding
	// txn is the id of its transaction, if it names one.
	txn  []byte
	from *link
}

func (r *request) size() int {
	if r.bound != nil {
		return r.bound.bytes
	}
	return len(r.script)
}

// run calls each for the statements of a request, until one fails. It needs the session's turn.
func (s *session) run(r request, each func(stmt []byte) error) error {
	if err := s.checkSize(r.script); err != nil {
		return err
	}
	if err := s.checkTied(); err != nil {
		return err
	}
	budget := s.budget()
	if err := budget.Take(r.size()); err != nil {
		return err
	}
	defer budget.Give(r.size())
	step := func(stmt []byte) error { return s.within(r.txn, r.from, func() error { return each(stmt) }) }
	if r.bound == nil {
		for stmt := range s.local.Statements(r.script) {
			if err := step(stmt); err != nil {
				return err
			}
		}
		return nil
	}
	for i, stmt := range r.bound.statements {
		if r.bound.noBackslash != s.exec.Status().NoBackslashEscapes {
			return doriserr.New(doriserr.Analysis, "NO_BACKSLASH_ESCAPES has changed since the parameters were bound: bind them again")
		}
		if err := step(stmt); err != nil && i > 0 {
			return fmt.Errorf("row %d of the parameters failed, after those before it were run: %w", i+1, err)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// maxEchoBytes bounds the command that a FlightInfo repeats. A client that refuses the answer
// for its size would take an INSERT that has run for one that has failed.
const maxEchoBytes = 1 << 20

// query runs a request, and tells the client where its result is.
func (s *session) query(ctx context.Context, r request, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	if len(desc.GetCmd()) > maxEchoBytes {
		desc = &flight.FlightDescriptor{Type: desc.Type}
	}
	out := &output{}
	c, err := s.startCursor(func(ctx context.Context, c *cursor) error {
		return s.do(ctx, func(ctx context.Context) error {
			out.ctx, out.cursor = ctx, c
			if err := s.run(r, func(stmt []byte) error {
				if err := out.admit(); err != nil {
					return err
				}
				return s.local.Run(stmt, out)
			}); err != nil {
				return err
			}
			return out.finish()
		})
	})
	if err != nil {
		return nil, err
	}
	whole, err := c.await(ctx)
	if err == nil && out.parts != nil {
		c.close()
		return s.srv.scanInfo(ctx, out, desc)
	}
	var ticket []byte
	if err == nil {
		ticket, err = flightsql.CreateStatementQueryTicket([]byte(c.handle))
	}
	if err != nil {
		c.close()
		return nil, err
	}
	// An endpoint without a location is on this connection, whatever proxies lie between.
	info := &flight.FlightInfo{
		Schema: out.schema, FlightDescriptor: desc, TotalRecords: -1, TotalBytes: -1, Ordered: true,
		Endpoint: []*flight.FlightEndpoint{{Ticket: &flight.Ticket{Ticket: ticket}}},
	}
	if whole {
		info.TotalRecords = out.rows
	}
	return info, nil
}

// update runs a request, and returns how many rows it affected.
func (s *session) update(ctx context.Context, r request) (int64, error) {
	var t tally
	err := s.do(ctx, func(context.Context) error {
		return s.run(r, func(stmt []byte) error { return s.local.Run(stmt, &t) })
	})
	return t.affected, err
}

// GetFlightInfo runs a statement, or answers a catalog call.
func (v *service) GetFlightInfo(ctx context.Context, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	command, _ := unpack(desc.GetCmd()) // Arrow's library says what is wrong with it
	switch c := command.(type) {
	case *pb.CommandStatementQuery:
		s, err := sessionOf(ctx)
		if err != nil {
			return nil, err
		}
		return s.query(ctx, request{script: c.GetQuery(), txn: c.GetTransactionId(), from: callerOf(ctx).link}, desc)
	case *pb.CommandGetCatalogs, *pb.CommandGetDbSchemas, *pb.CommandGetTables, *pb.CommandGetTableTypes, *pb.CommandGetXdbcTypeInfo,
		*pb.CommandGetPrimaryKeys, *pb.CommandGetExportedKeys, *pb.CommandGetImportedKeys, *pb.CommandGetCrossReference:
		return v.listing(ctx, desc)
	}
	return v.FlightServer.GetFlightInfo(ctx, desc)
}

// DoGet sends a result. The tickets of catalog calls are their commands.
func (v *service) DoGet(ticket *flight.Ticket, stream flight.FlightService_DoGetServer) error {
	command, err := unpack(ticket.GetTicket())
	if err != nil {
		return err
	}
	statement, ok := command.(*pb.TicketStatementQuery)
	if !ok {
		return v.FlightServer.DoGet(ticket, stream)
	}
	if handle := statement.GetStatementHandle(); scan.IsTicket(handle) {
		return v.srv.relay(handle, stream)
	}
	c := v.srv.cursorOf(stream.Context(), statement.GetStatementHandle())
	if c == nil {
		return errNoResult
	}
	return c.send(stream.Context(), stream)
}

// CancelFlightInfo implements flightsql.Server.
func (c *commands) CancelFlightInfo(ctx context.Context, r *flight.CancelFlightInfoRequest) (flight.CancelFlightInfoResult, error) {
	status := flight.CancelStatusNotCancellable
	for _, e := range r.GetInfo().GetEndpoint() {
		command, _ := unpack(e.GetTicket().GetTicket()) // a foreign ticket cannot be cancelled
		if statement, ok := command.(*pb.TicketStatementQuery); ok {
			if found := c.srv.cursorOf(ctx, statement.GetStatementHandle()); found != nil {
				found.close()
				status = flight.CancelStatusCancelled
			}
		}
	}
	return flight.CancelFlightInfoResult{Status: status}, nil
}

// DoPut runs an update or binds parameters. Its batches never reach Arrow's reader.
func (v *service) DoPut(stream flight.FlightService_DoPutServer) error {
	ctx := stream.Context()
	s, err := sessionOf(ctx)
	if err != nil {
		return err
	}
	first, err := stream.Recv()
	if err != nil && !errors.Is(err, io.EOF) { // which leaves no command
		return err
	}
	command, err := unpack(first.GetFlightDescriptor().GetCmd())
	if err != nil {
		return err
	}
	r := request{from: callerOf(ctx).link}
	switch c := command.(type) {
	case *pb.CommandStatementUpdate:
		r.script, r.txn = c.GetQuery(), c.GetTransactionId()
		_, err = s.readParameters(&prepared{}, first, stream) // clients expect their messages to be read
	case *pb.CommandPreparedStatementUpdate:
		if err = s.bind(c.GetPreparedStatementHandle(), first, stream); err == nil {
			r, err = s.preparedRequest(ctx, c.GetPreparedStatementHandle())
		}
	case *pb.CommandPreparedStatementQuery:
		if err := s.bind(c.GetPreparedStatementHandle(), first, stream); err != nil {
			return err
		}
		return sendResult(stream, &pb.DoPutPreparedStatementResult{PreparedStatementHandle: c.GetPreparedStatementHandle()})
	default:
		err = doriserr.New(doriserr.Unsupported, "%s is not supported: bind rows to a prepared INSERT, or send them to Stream Load with format arrow", proto.MessageName(c).Name())
	}
	if err != nil {
		return err
	}
	affected, err := s.update(ctx, r)
	if err != nil {
		return err
	}
	return sendResult(stream, &pb.DoPutUpdateResult{RecordCount: affected})
}

func sendResult(stream flight.FlightService_DoPutServer, m proto.Message) error {
	b, err := proto.Marshal(m)
	if err != nil {
		return err
	}
	return stream.Send(&flight.PutResult{AppMetadata: b})
}

// unpack reads a command or a ticket.
func unpack(b []byte) (command proto.Message, err error) {
	var packed anypb.Any
	if err = proto.Unmarshal(b, &packed); err == nil {
		command, err = packed.UnmarshalNew()
	}
	if err != nil {
		return nil, doriserr.New(doriserr.MalformedPacket, "not a Flight SQL command or ticket")
	}
	return command, nil
}
