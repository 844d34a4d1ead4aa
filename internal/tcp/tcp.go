// Package tcp opens the ports of a node.
package tcp

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// Listeners are ports that are opened one after the other, and closed together. The zero value has none.
type Listeners struct {
	All []net.Listener
	// Err is why a port could not be opened. No further port is tried then.
	Err error
}

// Open opens a port, or returns nil if Err is set afterwards. what names the port in that error.
func (s *Listeners) Open(ctx context.Context, what, host string, port int) net.Listener {
	if s.Err != nil {
		return nil
	}
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
	if err != nil {
		s.Err = fmt.Errorf("cannot open the %s port %d on %s (choose another one, or 0 for any free one): %w", what, port, host, err)
		return nil
	}
	s.All = append(s.All, l)
	return l
}

// Close closes all of them. Their servers may have done so already.
func (s *Listeners) Close() {
	for _, l := range s.All {
		l.Close()
	}
}

// Port is that of a listener, or 0 if it is nil or has none.
func Port(l net.Listener) int {
	if l == nil {
		return 0
	}
	_, port, _ := net.SplitHostPort(l.Addr().String())
	n, _ := strconv.Atoi(port)
	return n
}

// IsLoopback reports whether a host is this machine to itself alone.
func IsLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

// Host is an address, or a Host header, without its port and brackets.
func Host(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return strings.Trim(address, "[]")
}

// Addr is the address in the RemoteAddr of an HTTP request.
func Addr(remote string) net.Addr {
	addr, _ := netip.ParseAddrPort(remote) // package http made it
	return net.TCPAddrFromAddrPort(addr)
}
