// Package forward connects a node to the backend that it forwards a load to.
package forward

import (
	"context"
	"fmt"
	"net"
	"strconv"

	"dorisgo/internal/route"
	"dorisgo/meta"
	"dorisgo/rpc/peer"
)

// Dialer returns how to reach the backend whose clients use an address.
func Dialer(p *peer.Pool, backends func() []*meta.Backend) route.DialFunc {
	return func(ctx context.Context, _, public string) (net.Conn, error) {
		var to peer.Node
		for _, b := range backends() {
			if net.JoinHostPort(b.Host, strconv.Itoa(b.HTTPPort)) == public && (b.Alive || to.Addr == "") {
				to = peer.Node{UUID: b.UUID, Addr: net.JoinHostPort(b.Host, strconv.Itoa(b.RPCPort))}
			}
		}
		if to.Addr == "" {
			return nil, fmt.Errorf("%s is no backend of this cluster", public)
		}
		return p.DialRelay(ctx, to, public)
	}
}
