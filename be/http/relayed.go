package behttp

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/load"
)

// RelayedLoad is a Stream Load that a frontend passes on for a user it has authenticated.
type RelayedLoad struct {
	DB, Table        string
	User, ClientAddr string
	Header           http.Header
	// Body must fail when the load's context ends.
	Body io.Reader
}

// Relayed runs a load that did not come over HTTP, with the limits, metrics and
// records of one that did.
func (s *Server) Relayed(ctx context.Context, r *RelayedLoad) (counts load.Counts, warnings []string, err error) {
	req := &http.Request{Pattern: streamLoadPattern, RemoteAddr: r.ClientAddr, Body: io.NopCloser(r.Body)}
	l := &request{
		s: s, r: req.WithContext(ctx), limits: s.o.Limits(), length: -1,
		login: login{user: r.User, ok: true}, admitted: true, out: outcome{status: statusSuccess, message: "OK"},
		parse: func(_ *http.Request, limits Limits) (*head, string, string, error) {
			h, err := parseHead(r.Header, limits)
			return h, r.DB, r.Table, err
		},
	}
	l.counted(func() {
		if err := l.checkHead(); err != nil {
			l.out.fail(err)
			return
		}
		ctx, cancel := context.WithTimeout(ctx, l.head.timeout)
		defer cancel()
		deadline, _ := ctx.Deadline()
		l.loadBy(ctx, deadline)
	})
	o := &l.out
	if o.firstError != "" {
		text := "first_error_msg: " + strings.ToValidUTF8(o.firstError, "?")
		if o.errorURL != "" {
			text += " url: " + o.errorURL
		}
		if o.err != nil {
			return o.counts, nil, doriserr.New(doriserr.KindOf(o.err), "%s. %s", strings.TrimSuffix(o.err.Error(), "."), text)
		}
		warnings = append(warnings, text)
	}
	if o.duplicate && o.err == nil {
		warnings = append(warnings, fmt.Sprintf("duplicate: transaction %d has stored these rows under the same token", o.txnID))
	}
	if o.status == statusPublishTimeout {
		warnings = append(warnings, o.message)
	}
	return o.counts, warnings, o.err
}
