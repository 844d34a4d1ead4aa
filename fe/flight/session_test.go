package flight

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/apache/arrow-go/v18/arrow/flight"
	pb "github.com/apache/arrow-go/v18/arrow/flight/gen/flight"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"dorisgo/block"
	"dorisgo/fe/access"
	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
	vars "dorisgo/fe/session"
	"dorisgo/internal/share"
	"dorisgo/value"
)

// fake is an executor whose statements are numbers: of the megabytes in their results.
type fake struct {
	executor
	user *access.User
}

func (*fake) Credential(context.Context, string, net.Addr) (mysql.Credential, bool, error) {
	return mysql.Credential{}, false, nil
}

func (*fake) Connect(context.Context, *mysql.ConnInfo) (mysql.Session, error) {
	globals, err := vars.NewGlobals()
	return &fake{user: &access.User{Vars: vars.New(globals)}}, err
}

func (f *fake) User() *access.User                          { return f.user }
func (*fake) SetUser(context.Context, string, string) error { return nil }
func (*fake) Status() mysql.Status                          { return mysql.Status{Autocommit: true} }
func (*fake) Refused([]byte, error)                         {}
func (*fake) DB() string                                    { return "" }
func (*fake) Close()                                        {}

func (*fake) Query(_ context.Context, sql []byte, w result.Writer) error {
	var megabytes int
	fmt.Sscan(string(sql), &megabytes)
	typ := value.Type{Kind: value.String}
	b := block.New([]value.Type{typ})
	b.Col(0).AppendBytes(bytes.Repeat([]byte("x"), 1<<20))
	b.EndRow()
	w.Columns([]result.Column{{Name: "x", Type: typ}})
	for range megabytes {
		if err := w.Block(b); err != nil {
			return err
		}
	}
	return w.End(0)
}

// rig is a server with room for 8 connections and 100 MB, in a bubble of synctest.
type rig struct {
	*Server
	t *testing.T
}

func withRig(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		limit := func() int { return 8 }
		allowance := func(user string) mysql.Allowance { return map[string]mysql.Allowance{"single": {Most: 1}}[user] }
		sessions := mysql.New(&fake{}, mysql.Options{MaxConnections: limit, Allowance: allowance, StatementMem: func() int64 { return 100 << 20 }})
		r := &rig{New(Options{Sessions: sessions, MaxConnections: limit, Logger: slog.New(slog.DiscardHandler)}), t}
		test(r)
		r.Stop(t.Context())
		if held, open := sessions.StatementBytes(), sessions.Connections(); held != 0 || open != 0 {
			t.Errorf("%d bytes and %d sessions are left", held, open)
		}
	})
}

func (r *rig) tryLogin(user string) (*session, error) {
	return r.open(r.t.Context(), &caller{login: login{user: user}, remote: &net.TCPAddr{}, link: &link{}}, false)
}

func (r *rig) login(user string) *session {
	r.t.Helper()
	s, err := r.tryLogin(user)
	if err != nil {
		r.t.Fatal(err)
	}
	return s
}

func (r *rig) wantOpen(s *session, want bool) {
	r.t.Helper()
	if synctest.Wait(); s.local.Closing() == want {
		r.t.Errorf("a session of %s is open: %t, want %t", s.user, !want, want)
	}
}

// start runs a statement, and returns what reads its result with a pause after each message.
func (r *rig) start(s *session, stmt string) func(pause time.Duration) (megabytes int, _ error) {
	r.t.Helper()
	info, err := s.query(r.t.Context(), request{script: stmt}, nil)
	if err != nil {
		r.t.Fatal(err)
	}
	return func(pause time.Duration) (int, error) {
		ticket, _ := unpack(info.Endpoint[0].Ticket.Ticket)
		ctx := context.WithValue(r.t.Context(), callerKey{}, &caller{login: s.login})
		c, to := r.cursorOf(ctx, ticket.(*pb.TicketStatementQuery).StatementHandle), &slowReader{pause: pause}
		if c == nil {
			return 0, errNoResult
		}
		err := c.send(ctx, to)
		return to.bytes >> 20, err
	}
}

type slowReader struct {
	pause time.Duration
	bytes int
}

func (s *slowReader) Send(m *flight.FlightData) error {
	s.bytes += len(m.DataBody)
	time.Sleep(s.pause)
	return nil
}

func TestSessionsExpire(t *testing.T) {
	withRig(t, func(r *rig) {
		idle, gone, back := r.login("idle"), r.login("gone"), r.login("back")
		r.disconnected(gone.usage.link)
		r.disconnected(back.usage.link)
		time.Sleep(disconnectedFor - time.Second)
		r.wantOpen(gone, true)
		r.find(back.token, &link{})
		time.Sleep(time.Second)
		r.wantOpen(gone, false)
		time.Sleep(8*time.Hour - disconnectedFor)
		r.wantOpen(idle, false)
		r.wantOpen(back, true)
		if r.find(idle.token, &link{}) != nil {
			t.Error("the token of a closed session is known")
		}
	})
}

func TestAnAbandonedSessionGivesWayToItsUser(t *testing.T) {
	withRig(t, func(r *rig) {
		first := r.login("single")
		if _, err := r.tryLogin("single"); codeOf(err) != codes.ResourceExhausted {
			t.Errorf("a second session: %v", err)
		}
		r.disconnected(first.usage.link)
		r.login("single")
		r.wantOpen(first, false)
	})
}

func TestAbandonedSessionsGiveWay(t *testing.T) {
	withRig(t, func(r *rig) {
		// A job that never closes its sessions keeps a quarter of the connections, and displaces its own.
		notebook := r.login("ann")
		for range 20 {
			r.disconnected(r.login("job").usage.link)
		}
		if r.wantOpen(notebook, true); r.Stats().Sessions != 2 {
			t.Errorf("%d sessions", r.Stats().Sessions)
		}
		time.Sleep(time.Second)
		first := r.login("pool")
		time.Sleep(time.Second)
		for range 7 { // the last one from the reserve
			r.login("pool")
		}
		if _, err := r.tryLogin("pool"); codeOf(err) != codes.ResourceExhausted {
			t.Errorf("the ninth login of a user: %v", err)
		}
		time.Sleep(expendableAfter)
		r.login("bob")
		r.wantOpen(first, false)
		r.wantOpen(notebook, true)
	})
}

func TestUnreadResults(t *testing.T) {
	for _, c := range []struct {
		name, statement string
		// Before the result is read, time passes or the session runs another statement, which has to wait.
		pass, waits time.Duration
		next        bool
		want        string
	}{
		{name: "a small one waits", statement: "1", pass: 59 * time.Second, want: "1 <nil>"},
		{name: "a small one expires", statement: "1", pass: 61 * time.Second, want: "names no result"},
		{name: "a large one waits", statement: "8", pass: 59 * time.Second, want: "8 <nil>"},
		{name: "a large one times out", statement: "8", pass: 61 * time.Second, want: "not read for 1m0s: see net_write_timeout"},
		{name: "it is buffered for the next statement", statement: "8", next: true, want: "8 <nil>"},
		{name: "it is too large for that", statement: "70", next: true, waits: overflowPatience, want: "another statement waited"},
	} {
		t.Run(c.name, func(t *testing.T) {
			withRig(t, func(r *rig) {
				s := r.login("ann")
				read := r.start(s, c.statement)
				if synctest.Wait(); r.opt.Sessions.StatementBytes() > windowBytes+2<<20 {
					t.Errorf("it holds %d bytes", r.opt.Sessions.StatementBytes())
				}
				if start := time.Now(); c.next {
					if _, err := r.start(s, "0")(0); err != nil || time.Since(start) != c.waits {
						t.Errorf("the next statement took %s: %v", time.Since(start), err)
					}
				}
				time.Sleep(c.pass)
				// A slow reader must not fail the statement.
				if n, err := read(30 * time.Second); !strings.Contains(fmt.Sprint(n, err), c.want) {
					t.Errorf("got %d, %v; want %s", n, err, c.want)
				}
			})
		})
	}
}

func TestKillEndsAPausedResult(t *testing.T) {
	withRig(t, func(r *rig) {
		s := r.login("ann")
		for _, queryOnly := range []bool{true, false} {
			read := r.start(s, "8")
			r.opt.Sessions.Kill(r.opt.Sessions.ProcessList()[0].Id, queryOnly)
			r.wantOpen(s, queryOnly)
			if _, err := read(0); codeOf(err) != codes.Canceled {
				t.Errorf("after KILL: %v", err)
			}
		}
	})
}

func TestAStalledReaderLosesItsResult(t *testing.T) {
	withRig(t, func(r *rig) {
		if _, err := r.start(r.login("ann"), "2")(time.Hour); codeOf(err) != codes.DeadlineExceeded {
			t.Errorf("got %v", err)
		}
	})
}

// silent is the stream of a client that says nothing.
type silent struct {
	flight.FlightService_DoGetServer
	ctx context.Context
}

func (s silent) Context() context.Context { return s.ctx }

func TestKillEndsARelay(t *testing.T) {
	withRig(t, func(r *rig) {
		r.opt.Relay = func(ctx context.Context, _ []byte, _ string, _ *share.Queue, _ flight.DataStreamWriter) error {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(time.Minute):
				return nil
			}
		}
		for _, c := range []struct {
			name string
			end  func(s *session, id uint32)
			want error
		}{
			{"KILL QUERY", func(_ *session, id uint32) { r.opt.Sessions.Kill(id, true) }, context.Canceled},
			{"KILL", func(_ *session, id uint32) { r.opt.Sessions.Kill(id, false) }, context.Canceled},
			{"CloseSession", func(s *session, _ uint32) { s.cancel() }, nil},
		} {
			s, done := r.login("ann"), make(chan error)
			ctx := context.WithValue(r.t.Context(), callerKey{}, &caller{bearer: s, remote: &net.TCPAddr{}})
			go func() { done <- r.relay(nil, silent{ctx: ctx}) }()
			synctest.Wait()
			shown := r.opt.Sessions.ProcessList()[0]
			if c.end(s, shown.Id); shown.Command != "Query" || !strings.Contains(shown.Info, "scan") {
				t.Errorf("the process list has %+v", shown)
			}
			if err := <-done; !errors.Is(err, c.want) {
				t.Errorf("after %s: %v, want %v", c.name, err, c.want)
			}
			_ = s.end(r.t.Context())
		}
	})
}

func TestTheAnswerToALongStatementIsShort(t *testing.T) {
	withRig(t, func(r *rig) {
		desc := &flight.FlightDescriptor{Type: flight.DescriptorCMD, Cmd: make([]byte, 5<<20)}
		info, err := r.login("ann").query(r.t.Context(), request{script: "0"}, desc)
		if size := proto.Size(info); err != nil || size > 4<<20 || info.FlightDescriptor.GetType() != desc.Type {
			t.Errorf("it has %d bytes: %v", size, err)
		}
	})
}

func TestAbandonedSessionsGiveWayToOtherProtocols(t *testing.T) {
	// The user single meets its own limit, and the user many that of the frontend.
	for user, others := range map[string][]string{"single": nil, "many": slices.Repeat([]string{"many"}, 8)} {
		withRig(t, func(r *rig) {
			held := r.login("single")
			for _, other := range others {
				r.login(other)
			}
			who := mysql.Login{User: user, Remote: &net.TCPAddr{}}
			if _, err := r.opt.Sessions.Open(r.t.Context(), who); err == nil {
				r.t.Fatalf("%s has taken the place of a client that is connected", user)
			}
			r.disconnected(held.usage.link)
			local, err := r.opt.Sessions.Open(r.t.Context(), who)
			if err != nil {
				r.t.Fatalf("%s: %v", user, err)
			}
			local.Close()
			r.wantOpen(held, false)
		})
	}
}
