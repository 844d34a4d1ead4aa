package flight

import (
	"cmp"
	"context"
	"net"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/arrow/flight"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	"google.golang.org/protobuf/types/known/timestamppb"

	"dorisgo/doriserr"
	"dorisgo/fe/result"
	"dorisgo/internal/tcp"
	"dorisgo/meta"
)

// Parts implements result.Splitter.
func (o *output) Parts(cols []result.Column, parts []result.Part) error {
	o.schema, o.parts = schemaOf(cols), parts
	return nil
}

// scanInfo tells a client where the parts of a scan are.
func (s *Server) scanInfo(ctx context.Context, out *output, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	from := client{host: tcp.Host(header(ctx, ":authority")), encrypted: callerOf(ctx).encrypted, policy: header(ctx, "redirect-policy")}
	if from.policy == "" && s.opt.RedirectPolicy != nil {
		from.policy = s.opt.RedirectPolicy()
	}
	info := &flight.FlightInfo{Schema: out.schema, FlightDescriptor: desc, TotalRecords: -1, TotalBytes: -1}
	for _, p := range out.parts {
		ticket, err := flightsql.CreateStatementQueryTicket(p.Ticket)
		if err != nil {
			return nil, err
		}
		e := &flight.FlightEndpoint{Ticket: &flight.Ticket{Ticket: ticket}, ExpirationTime: timestamppb.New(p.Expires)}
		// Never a second one to fall back on: Java's ADBC driver takes any of them at random, and
		// tries no other once it has begun to connect.
		if uri := from.location(p); uri != "" {
			e.Location = []*flight.Location{{Uri: uri}}
		}
		info.Endpoint = append(info.Endpoint, e)
	}
	return info, nil
}

// client is what decides where a client is sent.
type client struct {
	// host is the name by which it has reached this frontend.
	host      string
	encrypted bool
	// policy is one of those for the redirects of Stream Load.
	policy string
}

// location is the address of a part's backend for this client. It is empty, and this frontend
// relays the part, unless there is reason to think that the client can reach it.
func (c client) location(p result.Part) string {
	policy, port := strings.ToLower(c.policy), p.Port
	if port == nil || port.Tls != c.encrypted || policy == "proxy" {
		return ""
	}
	host, number := p.Backend.Host, port.Port
	// These addresses are for HTTP, and suggest that the backend's own is out of reach.
	tagged := p.Backend.Tag(meta.TagPublicEndpoint) != "" || p.Backend.Tag(meta.TagPrivateEndpoint) != ""
	switch {
	case policy == "direct", policy == "random-be":
	case port.PublicHost != "" || port.ProxyPort > 0:
		host, number = cmp.Or(port.PublicHost, host), cmp.Or(port.ProxyPort, number)
	case policy == "same-host":
		host = c.host
	case policy != "" || tagged:
		return ""
	}
	if ip := net.ParseIP(host); host == "" || ip.IsUnspecified() || tcp.IsLoopback(host) && !tcp.IsLoopback(c.host) {
		return ""
	}
	scheme := "grpc+tcp://"
	if port.Tls {
		scheme = "grpc+tls://"
	}
	return scheme + net.JoinHostPort(host, strconv.Itoa(int(number)))
}

// relay sends a part of a scan, which any frontend may have planned.
func (s *Server) relay(handle []byte, stream flight.FlightService_DoGetServer) error {
	ctx := stream.Context()
	who := callerOf(ctx)
	if n := who.knownSession(); n != nil {
		var done func()
		ctx, done = n.local.Beside(ctx, "sending a part of a scan")
		defer done()
	}
	err := s.opt.Relay(ctx, handle, tcp.Host(who.remote.String()), s.relays, stream)
	if doriserr.Is(err, doriserr.NoPrivilege) {
		s.opt.Audit.Login("flight", who.remote.String(), who.user, err)
	}
	return err
}
