package direct

import (
	"net/http"
	"slices"

	"dorisgo/internal/route"
	"dorisgo/load/record"
	"dorisgo/rpc/bepb"
)

// Route is a path of a protocol. Who may use it is a row of package priv.
type Route struct {
	route.Doc
	protocol *Protocol
	// A route either writes, and describe takes the database and the option from its request, or
	// it is a probe, which stores nothing.
	describe func(*http.Request, *bepb.DirectHead) error
	probe    func(n *Node, user string, r *http.Request) *bepb.DirectReply
}

// Routes are the paths of all protocols.
var Routes = slices.Concat(influxRoutes, otlpRoutes, bulkRoutes, prometheusRoutes)

// Protocol is how one product's clients write, and what they expect to hear.
type Protocol struct {
	name string
	// headers are in every answer.
	headers http.Header
	// Decode reads the body of a batch. A bad row is no error.
	Decode func(*bepb.DirectHead, *record.Batch) error
	// answer words what has become of the rows of a batch, none of whose loads has failed.
	answer func(*bepb.DirectHead, *record.Batch) *bepb.DirectReply
	// failure words an error.
	failure func(h *bepb.DirectHead, status int, text string) *bepb.DirectReply
	// shorten, unless it is nil, cuts an answer down to what the client can read.
	shorten func(r *http.Request, answer []byte) []byte
}

// ProtocolOf is the protocol of a request. It is nil if a frontend of a later release knows more of them.
func ProtocolOf(h *bepb.DirectHead) *Protocol {
	for i := range Routes {
		if p := Routes[i].protocol; p.name == h.GetProtocol() {
			return p
		}
	}
	return nil
}
