package mysql

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"

	driver "github.com/go-sql-driver/mysql"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/internal/trust"
	"dorisgo/internal/trust/trusttest"
)

// TestLogin leads clients of all sorts through the login.
func TestLogin(t *testing.T) {
	const native, sha2 = proto.AUTH_NATIVE_PASSWORD, proto.AUTH_CACHING_SHA2_PASSWORD
	for _, tt := range []struct {
		name           string
		server         string // the server's plugin
		user, password string
		plugin, db     string // the client's
		switched       string // plugin that the client is asked to switch to
		code           int
	}{
		{"native, right", native, "ann", "secret", native, "", "", 0},
		{"native, wrong", native, "ann", "guess", native, "", "", 1045},
		{"native, none", native, "ann", "", native, "", "", 1045},
		{"no password", native, "root", "", native, "", "", 0},
		{"no password, one sent", native, "root", "x", native, "", "", 1045},
		{"nobody", native, "nobody", "secret", native, "", "", 1045},
		{"nobody, no password", native, "nobody", "", native, "", "", 1045},
		{"newer client, right", native, "ann", "secret", sha2, "", "", 0},
		{"newer client, wrong", native, "ann", "guess", sha2, "", "", 1045},
		{"newer client, nobody", native, "nobody", "guess", sha2, "", "", 1045},
		{"newer client, only a native hash", native, "old", "secret", sha2, "", native, 0},
		{"MySQL 9, right", native, "ann", "secret", sha2, "", sha2, 0},
		{"MySQL 9, wrong", native, "ann", "guess", sha2, "", sha2, 1045},
		{"MySQL 9, none", native, "ann", "", sha2, "", sha2, 1045},
		{"MySQL 9, nobody", native, "nobody", "guess", sha2, "", sha2, 1045},
		{"MySQL 9, no password", native, "root", "", sha2, "", sha2, 0},
		{"MySQL 9, no password, one sent", native, "root", "x", sha2, "", sha2, 1045},
		{"odd plugin", native, "ann", "secret", "dialog", "", native, 0},
		{"database", native, "ann", "secret", native, "shop", "", 0},
		{"unknown database", native, "ann", "secret", native, "nosuch", "", 1049},
		{"unknown database, wrong password", native, "ann", "guess", native, "nosuch", "", 1045},
		{"sha2, right", sha2, "ann", "secret", sha2, "", "", 0},
		{"sha2, wrong", sha2, "ann", "guess", sha2, "", "", 1045},
		{"sha2, no password", sha2, "root", "", sha2, "", "", 0},
		{"sha2, nobody", sha2, "nobody", "guess", sha2, "", "", 1045},
		{"sha2, native client", sha2, "ann", "secret", native, "", sha2, 0},
		{"sha2, only a native hash", sha2, "old", "secret", sha2, "", native, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, p := serve(t, newFake(), Options{AuthPlugin: tt.server})
			c := open(t, p.dial(t))
			if !bytes.Contains(c.greeting, []byte(tt.server)) {
				t.Error("the greeting does not offer the server's plugin")
			}
			caps := rawCaps
			if tt.db != "" {
				caps |= proto.CLIENT_CONNECT_WITH_DB
			}
			first := scramble(tt.plugin, tt.password, c.salt)
			if tt.switched == tt.plugin { // it waits for a salt that is meant for its plugin
				first = nil
			}
			c.write(c.response(caps, tt.user, tt.db, tt.plugin, first))
			answer := c.read()
			plugin := tt.plugin
			if tt.switched != "" {
				name, salt, _ := bytes.Cut(answer[1:], []byte{0})
				if answer[0] != 0xfe || string(name) != tt.switched {
					t.Fatalf("answer %q, want a switch to %s", answer, tt.switched)
				}
				plugin = tt.switched
				c.write(scramble(tt.switched, tt.password, salt[:20]))
				answer = c.read()
			}
			if plugin == sha2 && tt.password != "" && (tt.code == 0 || tt.code == 1049) {
				if !bytes.Equal(answer, []byte{1, 3}) {
					t.Fatalf("answer %q, want the sign of fast login", answer)
				}
				answer = c.read()
			}
			if code(answer) != tt.code || tt.code == 0 && answer[0] != 0 {
				t.Fatalf("answer %q, want code %d", answer, tt.code)
			}
			if tt.code == 0 {
				if p := c.command(proto.COM_PING); p[0] != 0 {
					t.Errorf("ping: %q", p)
				}
			} else if _, err := c.tryRead(); err == nil {
				t.Error("the connection stayed open")
			}
			if tt.code == 1045 {
				using := "YES"
				if tt.password == "" {
					using = "NO"
				}
				if !strings.Contains(string(answer), "Access denied for user '"+tt.user+"@pipe' (using password: "+using+")") {
					t.Errorf("text %q", answer)
				}
			}
		})
	}
}

// TestAnUnknownUserIsDecidedToo: Decide counts and delays failures, so its absence would show which users exist.
func TestAnUnknownUserIsDecidedToo(t *testing.T) {
	f := newFake()
	f.unknown.Decide = func(_ context.Context, right, _ bool) error {
		return fmt.Errorf("decided, and right is %t", right)
	}
	_, p := serve(t, f, Options{})
	for _, password := range []string{"", "guess"} {
		c := open(t, p.dial(t))
		c.write(c.response(rawCaps, "nobody", "", proto.AUTH_NATIVE_PASSWORD, scramble(proto.AUTH_NATIVE_PASSWORD, password, c.salt)))
		if answer := c.read(); !bytes.Contains(answer, []byte("decided, and right is false")) {
			t.Errorf("password %q gets %q", password, answer)
		}
	}
}

// TestOddHandshakes sends what no client should.
func TestOddHandshakes(t *testing.T) {
	good := (&raw{}).response(rawCaps|proto.CLIENT_CONNECT_ATTRS|proto.CLIENT_PLUGIN_AUTH_LENENC_CLIENT_DATA, "root", "", proto.AUTH_NATIVE_PASSWORD, nil)
	packets := map[string][]byte{
		"empty": {}, "old client": {5, 0, 0, 0, 1, 'r', 0}, "wish for TLS": append([]byte{0, 0x0a, 0, 0}, make([]byte, 28)...),
		"too long": make([]byte, handshakeLimit+1), "no end of name": append(bytes.Clone(good[:32]), "root"...),
		"attributes cut": append(bytes.Clone(good), 10, 200, 'x'), "pair cut": append(bytes.Clone(good), 2, 1, 'x'),
	}
	for i := range good[:32] {
		packets["cut"+string(rune('a'+i))] = good[:i]
	}
	for name, packet := range packets {
		// With fake time: where both sides write, only the timeout of the login ends it.
		inBubble(t, newFake(), Options{}, func(t *testing.T, _ *Server, p *pipes) {
			c := open(t, p.dial(t))
			if err := c.tryWrite(packet); err != nil {
				return // refused before all of it was sent
			}
			answer, err := c.tryRead()
			if err == nil && answer[0] != 0xff {
				t.Errorf("%s: answer %q", name, answer)
			}
		})
	}
	_, p := serve(t, newFake(), Options{})
	c := open(t, p.dial(t))
	c.write(append(bytes.Clone(good), 8, 1, 'a', 1, 'b', 1, 'c', 1, 'd'))
	if answer := c.read(); answer[0] != 0 {
		t.Errorf("login with attributes: %q", answer)
	}
}

// TestTLS: clients log in and query through TLS, whatever hash of their password is
// known, and others are refused if the server says so.
func TestTLS(t *testing.T) {
	authority := trusttest.NewAuthority(t)
	files := authority.Write(t, t.TempDir())
	files.CA = ""
	certs, err := trust.Open(files, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	f := newFake()
	f.queries["SELECT all"] = serveTypes
	for _, c := range []struct {
		plugin, user, password string
		plain                  bool
		code                   uint16
	}{
		{proto.AUTH_NATIVE_PASSWORD, "ann", "secret", false, 0},
		{proto.AUTH_CACHING_SHA2_PASSWORD, "ann", "secret", false, 0},
		{proto.AUTH_CACHING_SHA2_PASSWORD, "old", "secret", false, 0}, // in full
		{proto.AUTH_CACHING_SHA2_PASSWORD, "old", "guess", false, 1045},
		{proto.AUTH_CACHING_SHA2_PASSWORD, "nobody", "guess", false, 1045},
		{proto.AUTH_NATIVE_PASSWORD, "ann", "secret", true, 3159},
	} {
		t.Run(c.plugin+" "+c.user+" "+c.password, func(t *testing.T) {
			s := New(f, Options{TLS: certs.Server(), AuthPlugin: c.plugin, RequireTLS: func() bool { return true }})
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			ended := make(chan error, 1)
			go func() { ended <- s.Serve(l) }()
			defer func() {
				if err := s.Stop(t.Context()); err != nil {
					t.Error(err)
				}
				<-ended
			}()
			db := connect(t, nil, func(d *driver.Config) {
				d.Addr, d.DialFunc = l.Addr().String(), nil
				d.User, d.Passwd = c.user, c.password
				if !c.plain {
					d.TLS = authority.Client()
				}
			})
			defer db.Close()
			rows, err := db.Query("SELECT all")
			if c.code != 0 {
				if e, ok := errors.AsType[*driver.MySQLError](err); !ok || e.Number != c.code {
					t.Errorf("%v, want error %d", err, c.code)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			n := 0
			for rows.Next() {
				n++
			}
			if err := rows.Close(); err != nil || n != 3 {
				t.Errorf("%d rows, %v", n, err)
			}
		})
	}
}
