package peer

import (
	"bytes"
	"context"
	"crypto/hmac"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// member is a node of the cluster that all tests share.
func member(token string) *Self { return being(token, Identity{UUID: "n", Cluster: "c", MetaEpoch: 1}) }

func being(token string, id Identity) *Self {
	s := NewSelf(token)
	s.Become(func() Identity { return id })
	return s
}

// TestWhoMaySpeakToWhom: both ends belong to one history of one cluster, and the
// one who answers is the one who was meant.
func TestWhoMaySpeakToWhom(t *testing.T) {
	const publish = PublishService
	at := func(cluster string, epoch uint64) Identity {
		return Identity{UUID: "d", Cluster: cluster, MetaEpoch: epoch}
	}
	for name, c := range map[string]struct {
		dialer       Identity
		service      string
		target       string
		there        Identity
		refused      string
		otherCluster bool
	}{
		"the one who is meant":                {at("c", 1), publish, "be-1", Identity{"be-1", "c", 1}, "", false},
		"anybody of the cluster":              {at("c", 1), publish, "", Identity{"be-1", "c", 1}, "", false},
		"somebody else":                       {at("c", 1), publish, "be-1", Identity{"be-2", "c", 1}, "node be-2 is there, not be-1", false},
		"another cluster":                     {at("c", 1), publish, "", Identity{"fe", "other", 1}, "belongs to cluster other, this one to cluster c", true},
		"another cluster's BE registers":      {at("c", 1), RegisterService, "", Identity{"fe", "other", 1}, "belongs to cluster other", true},
		"a new BE registers":                  {at("", 0), RegisterService, "", Identity{"fe", "c", 3}, "", false},
		"a new BE does anything else":         {at("", 0), publish, "", Identity{"fe", "c", 3}, "this node belongs to no cluster yet", false},
		"an FE that knows no cluster yet":     {at("c", 1), publish, "", Identity{UUID: "fe"}, "belongs to no cluster yet", false},
		"a new BE at such an FE":              {at("", 0), RegisterService, "", Identity{UUID: "fe"}, "belongs to no cluster yet", false},
		"older metadata there":                {at("c", 2), publish, "", Identity{"fe", "c", 1}, "restart that node if it is a backend", false},
		"older metadata there, to register":   {at("c", 2), RegisterService, "", Identity{"fe", "c", 1}, "restart that node if it is a backend", false},
		"an FE that has restarted alone":      {at("c", 1), RegisterService, "", Identity{"fe", "c", 0}, "start the other frontends", false},
		"older metadata here":                 {at("c", 1), publish, "", Identity{"fe", "c", 2}, "so that it registers", false},
		"older metadata here, to register":    {at("c", 1), RegisterService, "", Identity{"fe", "c", 2}, "", false},
		"raft of a cluster":                   {at("c", 1), RaftService, "", Identity{"fe", "c", 1}, "", false},
		"raft to an FE without metadata":      {at("c", 1), RaftService, "", Identity{"fe", "c", 0}, "", false},
		"raft of an FE without metadata":      {at("c", 0), RaftService, "", Identity{"fe", "c", 1}, "", false},
		"raft of the majority that was lost":  {at("c", 1), RaftService, "", Identity{"fe", "c", 2}, "so that it registers", false},
		"the same, before its first snapshot": {at("c", 0), RaftService, "", Identity{"fe", "c", 2}, "so that it registers", false},
		"raft of a recovered FE to a new one": {at("c", 2), RaftService, "", Identity{"fe", "c", 0}, "", false},
		"raft of nobody":                      {at("", 0), RaftService, "", Identity{"fe", "c", 1}, "belongs to no cluster yet", false},
		"raft to nobody":                      {at("c", 1), RaftService, "", Identity{UUID: "fe"}, "belongs to no cluster yet", false},
		"a blank FE at a blank one":           {at("", 0), membership, "", Identity{UUID: "fe"}, "", false},
		"a blank FE at a member":              {at("", 0), membership, "", Identity{"fe", "c", 3}, "", false},
		"a member at a blank FE":              {at("c", 3), membership, "", Identity{UUID: "fe"}, "", false},
		"a member at one far behind":          {at("c", 3), membership, "", Identity{"fe", "c", 1}, "", false},
		"a member at another cluster's":       {at("c", 3), membership, "", Identity{"fe", "other", 3}, "belongs to cluster other", true},
		"a service that is elsewhere":         {at("c", 1), "other", "", Identity{"fe", "c", 1}, `no service "other"`, false},
	} {
		t.Run(name, func(t *testing.T) {
			serves := func(s string) bool { return s != "other" }
			h := &hello{Version: helloVersion, Service: c.service, Target: c.target, Identity: c.dialer}
			w := h.answer(c.there, serves)
			if (w.Refused == "") != (c.refused == "") || !strings.Contains(w.Refused, c.refused) || w.OtherCluster != c.otherCluster {
				t.Errorf("%+v, want %q", w, c.refused)
			}
			h.Version++
			if w := h.answer(c.there, serves); !strings.Contains(w.Refused, "version") {
				t.Errorf("another version: %+v", w)
			}
		})
	}
}

// TestNobodyButTheTarget: what is meant for one node reaches no other one, although
// its address leads there, and the connection to the right one is made once the
// address leads to it.
func TestNobodyButTheTarget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pipes, got := &Pipes{}, map[string]int{}
		var servers []*Server
		serve := func(addr, uuid string) {
			srv := NewServer(being("", Identity{UUID: uuid, Cluster: "c", MetaEpoch: 1}))
			HandleCalls(srv, PublishService, func(context.Context, *bepb.PublishRequest) (proto.Message, error) {
				got[uuid]++
				return &bepb.PublishReply{}, nil
			})
			bepb.RegisterBackendServer(srv, bepb.UnimplementedBackendServer{})
			l := pipes.Listen(addr)
			go srv.Serve(l)
			servers = append(servers, srv)
		}
		serve("a:1", "be-2") // they have swapped their addresses
		serve("b:1", "be-1")
		pool := NewPool(member(""), pipes)
		order := func() error {
			return pool.Calls(Node{"be-1", "a:1"}, PublishService).Call(t.Context(), &bepb.PublishRequest{}, nil)
		}
		if err := order(); !doriserr.Is(err, doriserr.NoBackend) || !strings.Contains(err.Error(), "node be-2 is there, not be-1") {
			t.Errorf("an order for another node: %v", err)
		}
		be := pool.Backend(Node{"be-1", "a:1"})
		if _, err := be.Status(t.Context(), &bepb.StatusRequest{}); err == nil || !strings.Contains(err.Error(), "node be-2 is there") {
			t.Errorf("a call for another node: %v", err)
		}
		serve("a:1", "be-1")
		time.Sleep(time.Minute)
		if err := order(); err != nil {
			t.Errorf("the right node: %v", err)
		}
		if _, err := be.Status(t.Context(), &bepb.StatusRequest{}); err == nil || !strings.Contains(err.Error(), "not implemented") {
			t.Errorf("a call for the right node: %v", err)
		}
		pool.Close()
		for _, s := range servers {
			s.Stop()
		}
		if got["be-2"] != 0 || got["be-1"] != 1 {
			t.Errorf("orders arrived: %v", got)
		}
	})
}

// heard runs the acceptor's part on one end of a connection.
func heard(t *testing.T, s *Self) (net.Conn, <-chan error) {
	t.Helper()
	a, b := pair(t)
	done := make(chan error, 1)
	go func() {
		_, _, err := s.serverHandshake(b, func(string) bool { return true })
		if err != nil {
			b.Close()
		}
		done <- err
	}()
	return a, done
}

func TestOnlyATokenSharesSignatures(t *testing.T) {
	for token, want := range map[string]bool{"secret": true, "": false} {
		a, b := member(token), member(token)
		signed := a.Sign(nil)
		if same := bytes.Equal(signed, b.Sign(nil)); same != want || !bytes.Equal(signed, a.Sign(nil)) {
			t.Errorf("token %q: another node signs alike: %v", token, same)
		}
	}
}

// TestAProofCannotBeMade: without the token no service sees a connection,
// whatever was overheard, and who answers without it is not believed.
func TestAProofCannotBeMade(t *testing.T) {
	t.Run("a recorded hello", func(t *testing.T) {
		conn, done := heard(t, member("secret"))
		tape := &tape{Conn: conn}
		if _, err := member("secret").clientHandshake(tape, service{name: echo}); err != nil {
			t.Fatal(err)
		}
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		if bytes.Contains(tape.sent.Bytes(), []byte("secret")) {
			t.Error("the token travels")
		}
		conn, done = heard(t, member("secret"))
		if _, err := conn.Write(tape.sent.Bytes()); err != nil {
			t.Fatal(err)
		}
		if err := <-done; err == nil {
			t.Error("it is believed again")
		}
	})
	t.Run("the acceptor's proof", func(t *testing.T) {
		conn, done := heard(t, member("secret"))
		b, _, err := framed(magic, &hello{Version: helloVersion, Service: echo, Identity: member("").Identity()})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := conn.Write(b); err != nil {
			t.Fatal(err)
		}
		if _, err := conn.Write(proof("secret", "opening", nil, b[len(magic)+2:], nil)); err != nil { // as overheard
			t.Fatal(err)
		}
		if _, err := readFramed(conn, "", &welcome{}); err != nil {
			t.Fatal(err)
		}
		if _, err := io.CopyN(conn, conn, proofBytes); err != nil { // sent back as the dialer's
			t.Fatal(err)
		}
		if err := <-done; err == nil {
			t.Error("it is taken for the dialer's")
		}
	})
	for _, token := range []string{"", "guess"} {
		conn, done := heard(t, member("secret"))
		if _, err := member(token).clientHandshake(conn, service{name: echo}); !doriserr.Is(err, doriserr.NoBackend) || !strings.Contains(err.Error(), "cluster_token") {
			t.Errorf("token %q: %v", token, err)
		}
		conn.Close()
		if err := <-done; err == nil {
			t.Errorf("token %q is accepted", token)
		}
	}
}

// tape is a connection that keeps what is sent.
type tape struct {
	net.Conn
	sent bytes.Buffer
}

func (t *tape) Write(p []byte) (int, error) {
	t.sent.Write(p)
	return t.Conn.Write(p)
}

// TestBeforeTheProof: until then a connection has little time and little room.
func TestBeforeTheProof(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		_, done := heard(t, member("secret"))
		if err := <-done; !isTimeout(err) || time.Since(start) != openTime {
			t.Errorf("one that says nothing: %v after %s", err, time.Since(start))
		}
	})
	for name, b := range map[string]string{
		"another protocol": "PRI * HTTP/2.0\r\n\r\n",
		"a long hello":     magic + "\x01\x10",
		"no JSON":          magic + "\x02\x00xx",
	} {
		conn, done := heard(t, member("secret"))
		if _, err := conn.Write([]byte(b)); err != nil {
			t.Fatal(err)
		}
		if err := <-done; err == nil || !strings.Contains(err.Error(), rightPort) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestSilentPeersKeepNobodyOut: those who say nothing keep nobody out, and cost the
// node no more than their places.
func TestSilentPeersKeepNobodyOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pipes := &Pipes{}
		srv := NewServer(member(""))
		HandleCalls(srv, echo, func(context.Context, *bepb.LoadItem) (proto.Message, error) { return nil, nil })
		l := pipes.Listen("be:9060")
		go srv.Serve(l)
		pool := NewPool(member(""), pipes)
		known := pool.Calls(Node{Addr: "be:9060"}, echo)
		call := func(c *Calls) error { return c.Call(t.Context(), &bepb.LoadItem{}, nil) }
		if err := call(known); err != nil {
			t.Fatal(err)
		}
		for range 2 * maxHandshakes {
			conn, err := l.(*pipe).Dial()
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
		}
		synctest.Wait()
		srv.mu.Lock()
		if n := len(srv.waiting); n != maxHandshakes {
			t.Errorf("%d silent peers wait", n)
		}
		srv.mu.Unlock()
		late := NewPool(member(""), pipes)
		if err := call(late.Calls(Node{Addr: "be:9060"}, echo)); err != nil {
			t.Errorf("one more: %v", err)
		}
		if err := call(known); err != nil {
			t.Errorf("one that was let in before: %v", err)
		}
		time.Sleep(openTime)
		synctest.Wait()
		srv.mu.Lock()
		if n := len(srv.waiting); n != 0 {
			t.Errorf("%d silent peers still wait after %s", n, openTime)
		}
		srv.mu.Unlock()
		pool.Close()
		late.Close()
		srv.Stop()
	})
}

// TestListen: the listener of a service gives connections of members, as they are
// after the hello.
func TestListen(t *testing.T) {
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := Listen(tcp, member("secret"), RaftService)
	at := Node{Addr: tcp.Addr().String()}
	if c, err := member("").Dial(t.Context(), at, RaftService); !doriserr.Is(err, doriserr.NoBackend) || !strings.Contains(err.Error(), noAnswer) {
		t.Errorf("no token: %v, %v", c, err)
	}
	if c, err := being("secret", Identity{UUID: "x", Cluster: "x", MetaEpoch: 1}).Dial(t.Context(), at, RaftService); !doriserr.Is(err, doriserr.NoPrivilege) {
		t.Errorf("another cluster: %v, %v", c, err)
	}
	if c, err := member("secret").Dial(t.Context(), at, echo); !doriserr.Is(err, doriserr.NoBackend) {
		t.Errorf("another service: %v, %v", c, err)
	}
	out, err := member("secret").Dial(t.Context(), at, RaftService)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	if _, err := out.Write([]byte("x")); err != nil {
		t.Fatal(err)
	}
	in, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	if _, ok := in.(*net.TCPConn); !ok {
		t.Errorf("the connection is a %T and no longer the kernel's", in)
	}
	b := make([]byte, 1)
	if _, err := io.ReadFull(in, b); err != nil || string(b) != "x" {
		t.Errorf("read %q, %v", b, err)
	}
	if err := l.Close(); err != nil {
		t.Error(err)
	}
	if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}

// FuzzHello: whatever comes, nobody is let in without the token.
func FuzzHello(f *testing.F) {
	b, _, err := framed(magic, &hello{Version: helloVersion, Service: echo, Identity: member("").Identity()})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(append(b, make([]byte, proofBytes)...))
	f.Add([]byte(magic))
	f.Add([]byte(magic + "\x02\x00{}"))
	f.Fuzz(func(t *testing.T, in []byte) {
		if len(in) > 32<<10 {
			return // more than a pipe holds
		}
		conn, done := heard(t, member("secret"))
		if _, err := conn.Write(in); err != nil {
			t.Fatal(err)
		}
		if half, ok := conn.(interface{ CloseWrite() error }); ok {
			_ = half.CloseWrite()
		} else {
			conn.Close()
		}
		if err := <-done; err == nil {
			t.Errorf("%q is let in", in)
		}
	})
}

// TestProofsAreOfAllThatWasSaid: parts that run into each other are told apart.
func TestProofsAreOfAllThatWasSaid(t *testing.T) {
	if hmac.Equal(proof("secret", "dialer", nil, []byte("ab"), []byte("c")), proof("secret", "dialer", nil, []byte("a"), []byte("bc"))) {
		t.Error("two hellos have one proof")
	}
}

// leaving is a connection that fails at the moment when no one waits for it any more.
type leaving struct {
	net.Conn
	leave func()
}

func (c leaving) SetDeadline(time.Time) error {
	c.leave()
	return errors.New("gone")
}

// TestDialGivenUp: a caller may go at any moment, also when the other end just failed.
func TestDialGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for range 100 {
			ctx, cancel := context.WithCancel(t.Context())
			near, far := net.Pipe()
			_, _, err := member("t").dial(ctx, service{Node{Addr: "there"}, PublishService}, func(context.Context, string, string) (net.Conn, error) {
				return leaving{near, cancel}, nil
			})
			if err == nil {
				t.Fatal("a connection that failed is open")
			}
			synctest.Wait()
			far.Close()
		}
	})
}
