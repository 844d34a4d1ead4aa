package mysql

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/doriserr"
	"dorisgo/fe/result"
	"dorisgo/value"
)

// inBubble runs a server with fake time. The server is stopped at the end.
func inBubble(t *testing.T, f *fake, opt Options, test func(t *testing.T, s *Server, p *pipes)) {
	synctest.Test(t, func(t *testing.T) {
		s, p := New(f, opt), newPipes()
		ended := make(chan error, 1)
		go func() { ended <- s.Serve(p) }()
		test(t, s, p)
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if err := s.Stop(ctx); err != nil {
			t.Error(err)
		}
		if err := <-ended; err != nil {
			t.Error(err)
		}
		synctest.Wait()
		if f.sessions != 0 || s.Connections() != 0 || s.stmts.Load() != 0 {
			t.Errorf("%d sessions, %d connections, %d statements are left", f.sessions, s.Connections(), s.stmts.Load())
		}
	})
}

func TestWaitTimeout(t *testing.T) {
	f := newFake()
	f.idle.Store(int64(10 * time.Second))
	inBubble(t, f, Options{}, func(t *testing.T, _ *Server, p *pipes) {
		c := logIn(t, p.dial(t), 0)
		for range 5 {
			time.Sleep(9 * time.Second)
			if a := c.command(proto.COM_PING); a[0] != 0 {
				t.Fatalf("ping: %q", a)
			}
		}
		start := time.Now()
		if _, err := c.tryRead(); !errors.Is(err, io.EOF) {
			t.Fatalf("error %v", err)
		}
		if d := time.Since(start); d != 10*time.Second {
			t.Errorf("closed after %v", d)
		}
	})
}

// TestWaitTimeoutChanges: SET wait_timeout counts at once, also 0 for ever.
func TestWaitTimeoutChanges(t *testing.T) {
	f := newFake()
	inBubble(t, f, Options{}, func(t *testing.T, _ *Server, p *pipes) {
		c := logIn(t, p.dial(t), 0)
		for _, idle := range []time.Duration{0, time.Minute, 0, time.Second} {
			f.idle.Store(int64(idle))
			c.command(proto.COM_PING)
			if idle != time.Second {
				time.Sleep(59 * time.Second)
			}
		}
		start := time.Now()
		if _, err := c.tryRead(); err == nil || time.Since(start) != time.Second {
			t.Errorf("closed after %v, %v", time.Since(start), err)
		}
	})
}

func TestSlowClients(t *testing.T) {
	f := newFake()
	f.queries["much"] = func(ctx context.Context, _ *fakeSession, w *ResultWriter) error {
		if err := w.Columns([]result.Column{{Name: "x", Type: value.Type{Kind: value.String}}}); err != nil {
			return err
		}
		for {
			if err := w.Block(textRow("some text")); err != nil {
				return err
			}
		}
	}
	f.queries["patient"] = func(ctx context.Context, s *fakeSession, w *ResultWriter) error {
		w.SetWriteTimeout(10 * time.Minute)
		return f.queries["much"](ctx, s, w)
	}
	inBubble(t, f, Options{ReadTimeout: 3 * time.Second, WriteTimeout: 20 * time.Second}, func(t *testing.T, s *Server, p *pipes) {
		start := time.Now()
		c := open(t, p.dial(t))
		if _, err := c.tryRead(); err == nil || time.Since(start) != 10*time.Second {
			t.Errorf("no login: closed after %v, %v", time.Since(start), err)
		}
		c = logIn(t, p.dial(t), 0)
		start = time.Now()
		if _, err := c.conn.Write([]byte{9, 0, 0, 0, proto.COM_QUERY, 'x'}); err != nil {
			t.Fatal(err)
		}
		if _, err := c.tryRead(); err == nil || time.Since(start) != 3*time.Second {
			t.Errorf("half a packet: closed after %v, %v", time.Since(start), err)
		}
		for query, timeout := range map[string]time.Duration{"much": 20 * time.Second, "patient": 10 * time.Minute} {
			c = logIn(t, p.dial(t), 0)
			c.send(proto.COM_QUERY, []byte(query))
			start = time.Now()
			for s.Connections() > 0 {
				time.Sleep(time.Second)
			}
			if d := time.Since(start); d < timeout/2 || d > timeout+time.Second {
				t.Errorf("output of %s not read: closed after %v", query, d)
			}
		}
	})
}

func TestConnectionLimit(t *testing.T) {
	f := newFake()
	f.users["admin"] = Credential{}
	var limit atomic.Int64
	limit.Store(2)
	inBubble(t, f, Options{MaxConnections: func() int { return int(limit.Load()) }, Allowance: allowance}, func(t *testing.T, _ *Server, p *pipes) {
		try := func(user string, want int) *raw {
			t.Helper()
			c := open(t, p.dial(t))
			c.write(c.response(rawCaps, user, "", proto.AUTH_NATIVE_PASSWORD, nil))
			if p := c.read(); code(p) != want || want == 1040 && !strings.Contains(string(p), "qe_max_connection") {
				t.Fatalf("%s: %q, want code %d", user, p, want)
			}
			synctest.Wait()
			return c
		}
		leave := func(c *raw) {
			_ = c.conn.Close()
			synctest.Wait()
		}
		one := try("root", 0)
		try("admin", 0)
		try("root", 1040)
		spare := try("admin", 0)
		leave(one)
		try("root", 0) // a spare connection takes nobody's place

		limit.Store(1)
		for range maxPending {
			open(t, p.dial(t))
		}
		time.Sleep(time.Second) // so that those are the oldest
		for range spareConnections - 1 {
			try("admin", 0)
		}
		try("admin", 1040)
		leave(spare)
		spare = try("admin", 0)

		spare.seq = 0
		spare.write(append([]byte{proto.COM_CHANGE_USER}, "root\x00\x00\x00"...))
		spare.read() // the new salt
		spare.write(nil)
		if p := spare.read(); code(p) != 1040 {
			t.Errorf("a spare connection is handed to another user: %q", p)
		}
	})
}

// waitQuery answers when its context ends or after a minute.
func waitQuery(ctx context.Context, _ *fakeSession, w *ResultWriter) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(time.Minute):
		return w.OK(result.OK{Affected: 1, Info: []byte("waited")})
	}
}

func TestKill(t *testing.T) {
	f := newFake()
	f.queries["wait"] = waitQuery
	inBubble(t, f, Options{}, func(t *testing.T, s *Server, p *pipes) {
		c := logIn(t, p.dial(t), 0)
		c.command(proto.COM_INIT_DB, []byte("shop")...)
		id := s.ProcessList()[0].Id
		if !s.Kill(id, true) { // nothing runs: nothing happens
			t.Error("KILL QUERY of an idle connection")
		}
		c.send(proto.COM_QUERY, []byte("wait"))
		time.Sleep(time.Second)
		got := s.ProcessList()[0]
		if got.Command != "Query" || got.Info != "wait" || got.Db != "shop" || got.User != "root" || time.Since(time.UnixMilli(got.SinceMs)) != time.Second {
			t.Errorf("process list has %+v", got)
		}
		s.Kill(id, true)
		if a := c.read(); code(a) != 1317 {
			t.Errorf("killed query: %q", a)
		}
		if a := c.command(proto.COM_QUERY, 'a'); a[0] != 0 {
			t.Errorf("the next query: %q", a)
		}
		if got := s.ProcessList()[0]; got.Command != "Sleep" || got.Info != "" {
			t.Errorf("process list has %+v", got)
		}
		if user, ok := s.User(id); user != "root" || !ok {
			t.Errorf("user %q, %t", user, ok)
		}
		c.send(proto.COM_QUERY, []byte("wait"))
		synctest.Wait()
		s.Kill(id, false)
		if _, err := c.tryRead(); err == nil {
			t.Error("a killed connection answers")
		}
		synctest.Wait()
		if s.Kill(id, false) || s.Connections() != 0 {
			t.Error("a killed connection is there")
		}
	})
}

// TestStop: a running command is answered, an idle connection closed, and
// nobody gets in.
func TestStop(t *testing.T) {
	f := newFake()
	f.queries["wait"] = waitQuery
	inBubble(t, f, Options{}, func(t *testing.T, s *Server, p *pipes) {
		idle, busy := logIn(t, p.dial(t), 0), logIn(t, p.dial(t), 0)
		busy.send(proto.COM_QUERY, []byte("wait"))
		synctest.Wait()
		stopped := make(chan error, 1)
		go func() { stopped <- s.Stop(t.Context()) }()
		if _, err := idle.tryRead(); err == nil {
			t.Error("the idle connection is open")
		}
		if a := busy.read(); a[0] != 0 {
			t.Errorf("running command: %q", a)
		}
		if _, err := busy.tryRead(); err == nil {
			t.Error("the busy connection is open")
		}
		if err := <-stopped; err != nil {
			t.Error(err)
		}
		if err := s.Serve(newPipes()); err != nil {
			t.Errorf("Serve after Stop: %v", err)
		}
	})
}

// TestStopCut: when its time is over, Stop cancels commands; one that does not
// heed that is told of.
func TestStopCut(t *testing.T) {
	f := newFake()
	f.queries["wait"] = waitQuery
	f.queries["deaf"] = func(context.Context, *fakeSession, *ResultWriter) error {
		<-time.After(time.Hour)
		return doriserr.New(doriserr.Internal, "late")
	}
	inBubble(t, f, Options{}, func(t *testing.T, s *Server, p *pipes) {
		for _, q := range []string{"wait", "deaf"} {
			logIn(t, p.dial(t), 0).send(proto.COM_QUERY, []byte(q))
		}
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start := time.Now()
		if err := s.Stop(ctx); err == nil {
			t.Error("no word of the deaf command")
		}
		if d := time.Since(start); d != time.Second+forceWait || s.Connections() != 1 {
			t.Errorf("stopped after %v, %d connections", d, s.Connections())
		}
		time.Sleep(time.Hour)
	})
}

// TestPanic: a panic in a session ends its connection alone.
func TestPanic(t *testing.T) {
	f := newFake()
	f.queries["panic"] = func(context.Context, *fakeSession, *ResultWriter) error { panic("on purpose") }
	inBubble(t, f, Options{}, func(t *testing.T, _ *Server, p *pipes) {
		c, other := logIn(t, p.dial(t), 0), logIn(t, p.dial(t), 0)
		c.send(proto.COM_QUERY, []byte("panic"))
		if _, err := c.tryRead(); err == nil {
			t.Error("it was answered")
		}
		if a := other.command(proto.COM_PING); a[0] != 0 {
			t.Errorf("the other connection: %q", a)
		}
	})
}

// TestConnectionIDs: the frontend's number and a counter that begins again, without ids
// that are in use.
func TestConnectionIDs(t *testing.T) {
	inBubble(t, newFake(), Options{Number: func() uint8 { return 200 }}, func(t *testing.T, s *Server, p *pipes) {
		for _, want := range []uint32{200<<24 | 1, 200<<24 | 2} {
			logIn(t, p.dial(t), 0)
			if list := s.ProcessList(); list[len(list)-1].Id != want {
				t.Errorf("connection %+v, want id %d", list[len(list)-1], want)
			}
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.lastID = 1<<24 - 2
		for _, want := range []uint32{200<<24 | (1<<24 - 1), 200<<24 | 3} {
			if got := s.newID(); got != want {
				t.Errorf("id %d, want %d", got, want)
			}
		}
	})
}

// TestDismiss: clients hear why their sessions end, and others may come.
func TestDismiss(t *testing.T) {
	inBubble(t, newFake(), Options{}, func(t *testing.T, s *Server, p *pipes) {
		c := logIn(t, p.dial(t), 0)
		c.command(proto.COM_PING)
		if n := s.Dismiss(doriserr.New(doriserr.Stopping, "go elsewhere")); n != 1 {
			t.Errorf("%d sessions were dismissed", n)
		}
		c.seq = 1
		if a, err := c.tryRead(); err != nil || code(a) != 1053 || !bytes.HasSuffix(a, []byte("go elsewhere")) {
			t.Errorf("the client reads %q, %v", a, err)
		}
		if _, err := c.tryRead(); !errors.Is(err, io.EOF) {
			t.Errorf("after that: %v", err)
		}
		if a := logIn(t, p.dial(t), 0).command(proto.COM_PING); a[0] != 0 {
			t.Errorf("the next client: %q", a)
		}
	})
}

// TestRefusalsDoNotFloodTheLog: clients try again every second while a frontend lets
// nobody in.
func TestRefusalsDoNotFloodTheLog(t *testing.T) {
	f := newFake()
	f.closed = doriserr.New(doriserr.Stopping, "not yet")
	var log bytes.Buffer
	inBubble(t, f, Options{Logger: slog.New(slog.NewTextHandler(&log, nil))}, func(t *testing.T, _ *Server, p *pipes) {
		for range 21 {
			c := open(t, p.dial(t))
			c.write(c.response(rawCaps, "root", "", proto.AUTH_NATIVE_PASSWORD, nil))
			if got := code(c.read()); got != 1053 {
				t.Errorf("the login ended with %d", got)
			}
			time.Sleep(time.Second)
		}
	})
	for _, n := range []string{"connections=1 ", "connections=10 "} {
		if !strings.Contains(log.String(), n) {
			t.Errorf("the log lacks %s", n)
		}
	}
	if lines := strings.Count(log.String(), "\n"); lines != 3 {
		t.Errorf("%d lines:\n%s", lines, &log)
	}
}
