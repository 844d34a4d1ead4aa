// Package origin tells where a client comes from, which decides whether it may log in without a password, or send
// one unencrypted. Each port puts a Client into the context of its logins.
package origin

import (
	"context"
	"net"
	"net/netip"
	"sync"
)

// Client is the other end of one connection. It is safe for concurrent use.
type Client struct {
	// Addr is invalid for a pipe within this process.
	Addr netip.Addr
	// ClearText says that a password has crossed the network unencrypted. The port sets it before the first login.
	ClearText bool
	// Trusted reports whether the client is a process on this machine that the node's own user or root runs, and so
	// could read the node's files anyway. Only Linux tells the user.
	Trusted func() bool
}

// Of returns the client of a connection between two addresses.
func Of(remote, local net.Addr) *Client {
	from, to := addrPort(remote), addrPort(local)
	return &Client{Addr: from.Addr(), Trusted: sync.OnceValue(func() bool {
		// A sidecar such as Istio's passes remote clients on from other loopback addresses, such as 127.0.0.6.
		here := from.Addr() == to.Addr() || from.Addr() == netip.AddrFrom4([4]byte{127, 0, 0, 1})
		return !from.IsValid() || here && ownsSocket(from, to)
	})}
}

// Relayed returns a client at host:port whose request another node passes on, having checked where it comes from.
func Relayed(address string) *Client {
	from, _ := netip.ParseAddrPort(address) // a pipe has none
	return &Client{Addr: from.Addr().Unmap(), Trusted: func() bool { return true }}
}

func addrPort(a net.Addr) netip.AddrPort {
	parsed, _ := netip.ParseAddrPort(a.String()) // a pipe has none
	return netip.AddrPortFrom(parsed.Addr().Unmap(), parsed.Port())
}

type key struct{}

// With returns a context for the logins of c.
func With(ctx context.Context, c *Client) context.Context { return context.WithValue(ctx, key{}, c) }

// From returns the client that With was given. Without one nothing is trusted.
func From(ctx context.Context) *Client {
	if c, ok := ctx.Value(key{}).(*Client); ok {
		return c
	}
	return &Client{Trusted: func() bool { return false }}
}
