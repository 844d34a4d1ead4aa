package flight

import (
	"context"
	"encoding/base64"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/apache/arrow-go/v18/arrow/flight"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"dorisgo/doriserr"
	"dorisgo/internal/origin"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

const (
	// cookieName is the one that Flight's specification suggests.
	cookieName = "arrow_flight_session_id"
	// databaseHeader names the database in which a new session begins.
	databaseHeader = "database"
)

var (
	errNoLogin = doriserr.New(doriserr.AccessDenied, "Access denied: send a user and password, or the token of a Handshake, in the authorization header")
	errEnded   = doriserr.New(doriserr.AccessDenied,
		"the session has ended: it was closed, killed, idle for too long, or belongs to another frontend. Log in again")
	errVoid = doriserr.New(doriserr.AccessDenied, "the session has ended: its user was dropped, or the password has changed. Log in again")
)

// login is a user with one password. A session, its token and its results belong to one login.
type login struct{ user, stamp string }

// loginOf is zero for nil.
func loginOf(u *meta.User) login {
	if u == nil {
		return login{}
	}
	return login{u.Name, u.Stamp()}
}

// caller is the client that makes a call.
type caller struct {
	login
	srv       *Server
	remote    net.Addr
	encrypted bool
	link      *link
	// bearer is the session whose token came; nil if a password did.
	bearer *session
}

type callerKey struct{}

func callerOf(ctx context.Context) *caller { return ctx.Value(callerKey{}).(*caller) }

// header is the last value of a call's header: clients append their token to their password.
func header(ctx context.Context, name string) string {
	if values := metadata.ValueFromIncomingContext(ctx, name); len(values) > 0 {
		return values[len(values)-1]
	}
	return ""
}

// identify checks the transport and the credentials of a call.
func (s *Server) identify(ctx context.Context) (_ *caller, err error) {
	from, _ := peer.FromContext(ctx)
	var claimed string
	defer func() {
		if err != nil && header(ctx, "authorization") != "" {
			s.opt.Audit.Login("flight", from.Addr.String(), claimed, err)
		}
	}()
	who := &caller{srv: s, remote: from.Addr, link: ctx.Value(linkKey{}).(*link)}
	_, who.encrypted = from.AuthInfo.(credentials.TLSInfo)
	if err := s.opt.Sessions.CheckTransport(who.encrypted); err != nil {
		return nil, err
	}
	scheme, secret, _ := strings.Cut(header(ctx, "authorization"), " ")
	switch strings.ToLower(scheme) {
	case "bearer":
		if who.bearer = s.find(secret, who.link); who.bearer == nil {
			return nil, errEnded
		}
		claimed = who.bearer.user
		u, err := s.opt.User(ctx, who.bearer.user)
		if err != nil {
			return nil, err
		}
		who.login = loginOf(u)
		if who.login != who.bearer.login {
			who.bearer.cancel()
			return nil, errVoid
		}
		if err := priv.CheckAccount(u); err != nil {
			return nil, err
		}
		return who, nil
	case "basic":
		// arrow-go leaves the padding out.
		pair, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(secret, "="))
		user, password, found := strings.Cut(string(pair), ":")
		if err != nil || !found {
			return nil, errNoLogin
		}
		claimed = user
		client := origin.Of(from.Addr, from.LocalAddr)
		client.ClearText = !who.encrypted
		u, err := s.opt.Authenticate(origin.With(ctx, client), user, password)
		if err != nil {
			return nil, err
		}
		who.login = loginOf(u)
		return who, nil
	}
	return nil, errNoLogin
}

// Handshake opens a session for a user and password, and answers with its token.
func (v *service) Handshake(stream flight.FlightService_HandshakeServer) (err error) {
	ctx := stream.Context()
	who := callerOf(ctx)
	s := who.bearer
	if s != nil && s.local.Closing() {
		return s.whyEnded()
	}
	if s == nil {
		if s, err = v.srv.open(ctx, who, false); err != nil {
			return err
		}
	}
	if err := stream.SendHeader(metadata.Pairs("authorization", "Bearer "+s.token, "set-cookie", cookieName+"="+s.token)); err != nil {
		return err
	}
	// The C++ client fails if the call ends before it has closed its side.
	if _, err := stream.Recv(); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}

// cookie is the token in a call's cookies, if there is one.
func cookie(ctx context.Context) string {
	r := http.Request{Header: http.Header{"Cookie": metadata.ValueFromIncomingContext(ctx, "cookie")}}
	if c, err := r.Cookie(cookieName); err == nil {
		return c.Value
	}
	return ""
}

// knownSession is that of the caller's token or connection; nil if there is none yet.
func (c *caller) knownSession() *session {
	if c.bearer != nil {
		return c.bearer
	}
	c.link.mu.Lock()
	defer c.link.mu.Unlock()
	return c.link.sessions[c.user]
}

// sessionOf is the session of a call. With a password it is the one that a cookie names, or
// else that of the connection, which is opened now if there is none.
func sessionOf(ctx context.Context) (*session, error) {
	who := callerOf(ctx)
	if who.bearer != nil {
		return who.bearer, nil
	}
	token, l := cookie(ctx), who.link
	if s := who.srv.find(token, l); s != nil && s.login == who.login && !s.local.Closing() {
		return s, nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.sessions[who.user]
	void := s != nil && s.login != who.login
	if void {
		s.cancel()
	}
	if void || s != nil && s.local.Closing() || token != "" && token != l.staleCookie {
		// Once, so that the client does not go on as if it had its variables and its transaction.
		delete(l.sessions, who.user)
		l.staleCookie = token
		return nil, errEnded
	}
	if s != nil {
		return s, nil
	}
	s, err := who.srv.open(ctx, who, true)
	if err != nil {
		return nil, err
	}
	l.sessions[who.user] = s
	return s, grpc.SetHeader(ctx, metadata.Pairs("set-cookie", cookieName+"="+s.token))
}

// CloseSession implements flightsql.Server. It rolls an open transaction back.
func (*commands) CloseSession(ctx context.Context, _ *flight.CloseSessionRequest) (*flight.CloseSessionResult, error) {
	s, err := sessionOf(ctx)
	if err != nil {
		return nil, err
	}
	l := callerOf(ctx).link
	l.mu.Lock()
	if l.staleCookie = s.token; l.sessions[s.user] == s {
		delete(l.sessions, s.user)
	}
	l.mu.Unlock()
	if err := s.end(ctx); err != nil {
		return nil, err
	}
	return &flight.CloseSessionResult{Status: flight.CloseSessionResultClosed}, grpc.SetHeader(ctx, metadata.Pairs("set-cookie", cookieName+"=; Max-Age=0"))
}
