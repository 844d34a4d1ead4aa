package be

import (
	"context"
	"net"
	"slices"
	"strconv"

	"dorisgo/groupcommit/witness"
	"dorisgo/meta"
	"dorisgo/rpc/peer"
)

// witnesses is a node's groupcommit.Cluster.
type witnesses struct{ n *Node }

// Backends implements groupcommit.Cluster. A broken backend counts as dead, since it can neither keep a copy nor commit a group.
func (w witnesses) Backends() []*meta.Backend {
	all := slices.Clone(w.n.Catalog.Backends())
	for i, b := range all {
		if w.n.broken(b.ID) {
			all[i] = new(*b)
			all[i].Alive = false
		}
	}
	return all
}

// Dial implements groupcommit.Cluster.
func (w witnesses) Dial(ctx context.Context, b *meta.Backend) (witness.Conn, error) {
	conn, err := w.n.cfg.Pool.Open(ctx, peer.Node{UUID: b.UUID, Addr: net.JoinHostPort(b.Host, strconv.Itoa(b.RPCPort))}, peer.WitnessService)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// serveCopies is a peer.MessageHandler. The server stops after group commit has, so no copy is
// open then.
func (n *Node) serveCopies(stopping context.Context, conn *peer.Messages) {
	defer context.AfterFunc(stopping, conn.Close)()
	n.Groups.ServeCopies(conn)
}
