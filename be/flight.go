package be

import (
	"context"
	"time"

	"dorisgo/be/flight"
	"dorisgo/internal/tcp"
	"dorisgo/query/scan"
	"dorisgo/rpc/fepb"
)

// ticketWait is how long a ticket waits for the leader's catalog. Without a leader it is checked
// against the last known one, like a login.
const ticketWait = 2 * time.Second

// serveFlight serves the parts of scans, if there is a port for them.
func (n *Node) serveFlight() {
	if n.cfg.Flight == nil {
		return
	}
	n.flight = flight.New(flight.Config{
		Exec: n.executor, Keys: n.cfg.Pool.Self().ScanKeys, Catalog: n.catalogForTickets, TLS: n.cfg.FlightTLS, Audit: n.audit, Logger: n.log,
	})
	n.run("Arrow Flight", func() error { return n.flight.Serve(n.cfg.Flight) })
}

// flightPort is that port as heartbeats report it.
func (n *Node) flightPort() *fepb.FlightPort {
	if n.cfg.Flight == nil {
		return nil
	}
	return &fepb.FlightPort{Port: int32(tcp.Port(n.cfg.Flight)), Tls: n.cfg.FlightTLS != nil, PublicHost: n.cfg.PublicHost, ProxyPort: int32(n.cfg.FlightProxyPort)}
}

// catalogForTickets catches up first, so that a REVOKE counts at once.
func (n *Node) catalogForTickets(ctx context.Context) scan.Catalog {
	ctx, cancel := context.WithTimeout(ctx, ticketWait)
	defer cancel()
	_ = n.Resolver.CatchUp(ctx) // see ticketWait
	return readersCatalog{n.Catalog, n.Resolver}
}
