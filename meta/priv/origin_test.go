package priv

import (
	"context"
	"net/netip"
	"strings"
	"testing"

	"dorisgo/internal/origin"
	"dorisgo/meta"
)

// guardOf has users with passwords, which may be empty.
func guardOf(passwords map[string]string) *Guard {
	return &Guard{User: func(name string) *meta.User {
		password, ok := passwords[name]
		if !ok {
			return nil
		}
		u := &meta.User{Name: name}
		u.NativeHash, u.SHA2Hash = Hashes(password)
		return u
	}}
}

// comingFrom trusts only 127.0.0.1.
func comingFrom(ctx context.Context, address string, clearText bool) context.Context {
	return origin.With(ctx, &origin.Client{Addr: netip.MustParseAddr(address), ClearText: clearText, Trusted: func() bool { return address == "127.0.0.1" }})
}

func TestWhoGetsInFromWhere(t *testing.T) {
	for _, c := range []struct {
		rootPassword, user, password, from string
		clearText, upgrading, load         bool
		refusal                            string
	}{
		{user: "root", from: "127.0.0.1"},
		{user: "admin", from: "127.0.0.1"},
		{user: "root", from: "10.0.0.2", refusal: `dorisgo sql -e "SET PASSWORD FOR 'root' = PASSWORD('...')"`},
		{user: "admin", from: "10.0.0.2", refusal: "without a password"},
		{user: `x"; ls`, from: "10.0.0.2", refusal: "SET PASSWORD FOR 'NAME'"},
		{user: "root", from: "10.0.0.2", upgrading: true, load: true},
		{user: "root", from: "10.0.0.2", upgrading: true, refusal: "without a password"},
		{user: "root", from: "10.0.0.2", load: true, refusal: "without a password"},
		{rootPassword: "pw", user: "admin", from: "127.0.0.1", refusal: "is closed"},
		{rootPassword: "pw", user: "admin", from: "10.0.0.2", upgrading: true, load: true, refusal: "is closed"},
		{rootPassword: "pw", user: "root", password: "pw", from: "10.0.0.2", clearText: true},
		{rootPassword: "pw", user: "root", password: "pw", from: "198.51.100.1"},
		{rootPassword: "pw", user: "root", password: "pw", from: "198.51.100.1", clearText: true, refusal: "plain_http_from"},
		{rootPassword: "pw", user: "root", password: "guess", from: "198.51.100.1", clearText: true, refusal: "plain_http_from"},
	} {
		g := guardOf(map[string]string{"root": c.rootPassword, "admin": "", `x"; ls`: ""})
		g.Upgrading = func() bool { return c.upgrading }
		login := Login{User: c.user, Password: c.password}
		if c.load {
			login.Purpose = ToLoad("db", "t")
		}
		_, _, err := g.LogIn(comingFrom(t.Context(), c.from, c.clearText), login)
		if (err == nil) != (c.refusal == "") || err != nil && (!strings.Contains(err.Error(), c.refusal) || g.Failures.Load() != 1) {
			t.Errorf("%+v: %v, and %d failures", c, err, g.Failures.Load())
		}
	}
}
