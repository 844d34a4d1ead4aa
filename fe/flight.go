package fe

import (
	"github.com/prometheus/client_golang/prometheus"

	"dorisgo/fe/flight"
)

// newFlight makes the server of Arrow Flight SQL, if it has a listener.
func (n *Node) newFlight() *flight.Server {
	if n.cfg.Flight == nil {
		return nil
	}
	config := n.cfg.Protocol.TLS
	if n.cfg.Protocol.PlainLoopback { // this port cannot offer TLS without demanding it
		config = nil
	}
	return flight.New(flight.Options{
		Sessions: n.MySQL, MaxConnections: n.cfg.Protocol.MaxConnections, TLS: config,
		Authenticate: n.logIn, User: n.currentUser,
		Relay: n.dispatch.Relay, RedirectPolicy: n.cfg.RedirectPolicy,
		Show: n.show, Version: n.cfg.Version, Audit: n.audit, Logger: n.log,
	})
}

func (n *Node) collectFlight(ch chan<- prometheus.Metric) {
	if n.Flight == nil {
		return
	}
	stats := n.Flight.Stats()
	flightSessions.Send(ch, float64(stats.Sessions))
	flightBytes.Send(ch, float64(stats.SentBytes))
	for code, calls := range stats.Calls {
		flightCalls.Send(ch, float64(calls), code)
	}
}
