package peer

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"dorisgo/internal/trust"
	"dorisgo/internal/trust/trusttest"
	"dorisgo/rpc/bepb"
)

// with is a member with keys; without a token it has "secret".
func with(k Keys) *Self {
	if k.Tokens == nil {
		k.Tokens = trust.Token("secret")
	}
	s := NewSelfWith(k)
	s.Become(member("").Identity)
	return s
}

func selfMade(t testing.TB) *trust.Certs {
	t.Helper()
	c, err := trust.SelfMade()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// serveTCP serves both kinds of services on a TCP port, and returns its address.
func serveTCP(t *testing.T, s *Self) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	srv := NewServer(s)
	HandleCalls(srv, echo, func(context.Context, *bepb.LoadItem) (proto.Message, error) { return nil, nil })
	bepb.RegisterBackendServer(srv, bepb.UnimplementedBackendServer{})
	done := make(chan error, 1)
	go func() { done <- srv.Serve(l) }()
	t.Cleanup(func() {
		srv.Stop()
		<-done
	})
	return l.Addr().String()
}

// speak calls both kinds of services.
func speak(t *testing.T, s *Self, addr string) error {
	t.Helper()
	pool := NewPool(s, nil)
	defer pool.Close()
	if err := pool.Calls(Node{Addr: addr}, echo).Call(t.Context(), &bepb.LoadItem{}, nil); err != nil {
		return err
	}
	be := pool.Backend(Node{Addr: addr})
	if _, err := be.Status(t.Context(), &bepb.StatusRequest{}); !strings.Contains(err.Error(), "not implemented") {
		return err
	}
	return nil
}

// TestTLS: which nodes speak to each other, during an upgrade and with certificates.
func TestTLS(t *testing.T) {
	a, other := trusttest.NewAuthority(t), trusttest.NewAuthority(t)
	issued := func(by *trusttest.Authority, verifies bool) *trust.Certs {
		f := by.Write(t, t.TempDir())
		if !verifies {
			f.CA = ""
		}
		c, err := trust.Open(f, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	old, usual := Keys{}, Keys{Certs: selfMade(t)}
	shows, verifies := Keys{Certs: issued(a, false)}, Keys{Certs: issued(a, true)}
	for _, c := range []struct {
		name           string
		dialer, server Keys
		upgrading      bool
		refused        string
	}{
		{"nothing set", usual, usual, false, ""},
		{"clear text during an upgrade", old, usual, true, ""},
		{"clear text after it", old, usual, false, noTLS},
		{"one has a certificate", shows, usual, false, ""},
		{"the other has one", usual, shows, false, ""},
		{"one verifies", verifies, shows, false, ""},
		{"the other verifies", shows, verifies, false, ""},
		{"both verify", verifies, verifies, false, ""},
		{"one has no certificate", usual, verifies, false, "certificate"},
		{"the other has none", verifies, usual, false, "certificate"},
		{"a certificate of others", Keys{Certs: issued(other, false)}, verifies, false, "certificate"},
		{"another token", Keys{Certs: selfMade(t), Tokens: trust.Token("guess")}, usual, false, noAnswer},
	} {
		t.Run(c.name, func(t *testing.T) {
			server := with(c.server)
			if !c.upgrading {
				server.RequireTLS()
			}
			err := speak(t, with(c.dialer), serveTCP(t, server))
			if (err == nil) != (c.refused == "") || err != nil && !strings.Contains(err.Error(), c.refused) {
				t.Errorf("%v, want %q", err, c.refused)
			}
		})
	}
}

// TestNobodyInTheMiddle: who has two TLS connections cannot pass the proofs of one on to
// the other, although nobody verifies certificates.
func TestNobodyInTheMiddle(t *testing.T) {
	keys := Keys{Certs: selfMade(t)}
	there := serveTCP(t, with(keys))
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for name, dial := range map[string]func() (net.Conn, error){
		"with TLS to the node":    func() (net.Conn, error) { return tls.Dial("tcp", there, selfMade(t).Peer()) },
		"without TLS to the node": func() (net.Conn, error) { return net.Dial("tcp", there) },
	} {
		go func() {
			in, err := l.Accept()
			if err != nil {
				return
			}
			in = tls.Server(in, selfMade(t).Peer())
			defer in.Close()
			out, err := dial()
			if err != nil {
				t.Error(err)
				return
			}
			defer out.Close()
			go io.Copy(out, in)
			io.Copy(in, out)
		}()
		if _, err := with(keys).Dial(t.Context(), Node{Addr: l.Addr().String()}, echo); err == nil || !strings.Contains(err.Error(), noAnswer) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestTokensChange: a token is replaced in three steps without a restart, and what was
// opened with the old one ends with it.
func TestTokensChange(t *testing.T) {
	type node struct {
		*Self
		addr, file string
	}
	write := func(n node, text string) {
		if err := os.WriteFile(n.file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		n.review()
	}
	open := func() node {
		n := node{file: filepath.Join(t.TempDir(), "tokens")}
		if err := os.WriteFile(n.file, []byte("old"), 0o600); err != nil {
			t.Fatal(err)
		}
		tokens, err := trust.OpenTokens("", n.file, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		n.Self = with(Keys{Tokens: tokens})
		n.addr = serveTCP(t, n.Self)
		return n
	}
	a, b := open(), open()
	first, err := a.Dial(t.Context(), Node{Addr: b.addr}, echo)
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	var last net.Conn
	for _, text := range []string{"old\nnew\n", "new\nold\n", "new\n"} {
		if ended(proved{conn: first}) {
			t.Errorf("before %q: a connection with the old token has ended", text)
		}
		for _, n := range []node{a, b} {
			write(n, text)
			for _, ends := range [][2]node{{a, b}, {b, a}} {
				if err := speak(t, ends[0].Self, ends[1].addr); err != nil {
					t.Errorf("%q: %v", text, err)
				}
			}
		}
		if last == nil && strings.HasPrefix(text, "new") {
			if last, err = a.Dial(t.Context(), Node{Addr: b.addr}, echo); err != nil {
				t.Fatal(err)
			}
			defer last.Close()
		}
	}
	if !ended(proved{conn: first}) || ended(proved{conn: last}) {
		t.Error("other connections have ended than those with the old token")
	}
}

// TestUnauthenticatedPeersGetNoReply: whoever has no token gets no byte, and is logged.
func TestUnauthenticatedPeersGetNoReply(t *testing.T) {
	for _, said := range []string{"GET / HTTP/1.1\r\n\r\n", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", magic + "\x02\x00{}" + strings.Repeat("x", proofBytes)} {
		var log bytes.Buffer
		heard := make(chan struct{})
		addr := serveTCP(t, with(Keys{RejectedPeers: trust.NewRejectedPeers(slog.New(slog.NewTextHandler(writer(func(b []byte) (int, error) {
			defer close(heard)
			return log.Write(b)
		}), nil)))}))
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if _, err := io.WriteString(conn, said); err != nil {
			t.Fatal(err)
		}
		if answer, _ := io.ReadAll(conn); len(answer) > 0 {
			t.Errorf("%q is answered by %q", said, answer)
		}
		<-heard
		if !strings.Contains(log.String(), "remote="+conn.LocalAddr().String()) {
			t.Errorf("the log: %s", &log)
		}
	}
}

type writer func([]byte) (int, error)

func (f writer) Write(b []byte) (int, error) { return f(b) }
