package priv

import (
	"context"
	"fmt"
	"regexp"

	"dorisgo/doriserr"
	"dorisgo/internal/origin"
	"dorisgo/meta"
)

// plainName needs no quoting, in SQL or in a shell.
var plainName = regexp.MustCompile(`^[\w.@-]+$`)

// HasPassword reports whether an account needs a password.
func HasPassword(u *meta.User) bool { return len(u.NativeHash) > 0 || len(u.SHA2Hash) > 0 }

// CheckOrigin refuses an account without a password to the client of ctx, unless the node trusts that client.
// LogIn calls it. So does whoever takes a token that can stand for a login for hours.
func (g *Guard) CheckOrigin(ctx context.Context, u *meta.User) error {
	return g.checkOrigin(ctx, u, Purpose{})
}

func (g *Guard) checkOrigin(ctx context.Context, u *meta.User, p Purpose) error {
	if HasPassword(u) {
		return nil
	}
	name := "NAME"
	if plainName.MatchString(u.Name) {
		name = u.Name
	}
	setPassword := fmt.Sprintf(`dorisgo sql%s -e "SET PASSWORD FOR '%s' = PASSWORD('...')"`, g.ToolFlags, name)
	if root := g.User(Root); u.Name == "admin" && root != nil && HasPassword(root) {
		return doriserr.New(doriserr.AccessDenied, "Access denied for user 'admin': it has no password, and is closed since root has one. To open it, run as root: %s", setPassword)
	}
	mayBeRedirected := p != (Purpose{}) && g.Upgrading != nil && g.Upgrading()
	if c := origin.From(ctx); !mayBeRedirected && !g.Rules.AllowPasswordless(c) {
		return doriserr.New(doriserr.AccessDenied, "Access denied for user '%s' from %s: an account without a password works only on the node's own machine, "+
			"for root and the user who runs the node. As one of them, run on a frontend's machine: %s. Or give root a password by the key initial_root_password",
			u.Name, c.Addr, setPassword)
	}
	return nil
}

// CheckTransport refuses a secret that the client of ctx has sent unencrypted over the internet, whether it is right or not.
func (g *Guard) CheckTransport(ctx context.Context) error {
	if c := origin.From(ctx); !g.Rules.AllowTransport(c) {
		return doriserr.New(doriserr.AccessDenied, "Access denied: %s is a public address, and this connection is not encrypted. "+
			"Use TLS (https:// with the same port), or list the address in the nodes' key plain_http_from", c.Addr)
	}
	return nil
}
