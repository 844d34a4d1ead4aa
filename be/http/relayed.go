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

// RelayedLoad is a load that a frontend passes on for a user it has authenticated: a LOAD
// DATA, or a file from the web page.
type RelayedLoad struct {
	DB, Table        string
	User, ClientAddr string
	Header           http.Header
	// Body must fail when the load's context ends.
	Body io.Reader
}

// relay runs a load that did not come over HTTP, with the limits, metrics and
// records of one that did. mysql says that it is a LOAD DATA.
func (s *Server) relay(ctx context.Context, r *RelayedLoad, mysql bool) *outcome {
	req := &http.Request{Pattern: streamLoadPattern, RemoteAddr: r.ClientAddr, Body: io.NopCloser(r.Body)}
	l := &request{
		s: s, r: req.WithContext(ctx), limits: s.o.Limits(), length: -1,
		login: login{user: r.User, ok: true}, admitted: true, out: outcome{status: statusSuccess, message: "OK"},
		setup: &setup{},
		parse: func(_ *http.Request, limits Limits) (*head, string, string, error) {
			h, err := parseHead(r.Header, limits)
			if h.csv.MySQL = mysql; mysql && r.Header.Values("escape") == nil {
				h.csv.Escape = '\\'
			}
			return h, r.DB, r.Table, err
		},
	}
	if mysql {
		l.setting = clauseOf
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
	return &l.out
}

// RelayedStreamLoad runs a Stream Load, and returns the JSON of its answer.
func (s *Server) RelayedStreamLoad(ctx context.Context, r *RelayedLoad) []byte {
	return s.relay(ctx, r, false).appendJSON(nil)
}

// Relayed runs a LOAD DATA.
func (s *Server) Relayed(ctx context.Context, r *RelayedLoad) (counts load.Counts, warnings []string, err error) {
	o := s.relay(ctx, r, true)
	if o.firstError != "" {
		text := "first_error_msg: " + strings.ToValidUTF8(o.firstError, "?")
		if o.errorURL != "" {
			text += " url: " + o.errorURL
		}
		if o.err != nil {
			// The causes come first, since clients cut long messages.
			text = strings.Join(append(o.warnings[:min(len(o.warnings), 2)], text), " ")
			return o.counts, nil, doriserr.New(doriserr.KindOf(o.err), "%s. %s", strings.TrimSuffix(o.err.Error(), "."), text)
		}
		warnings = append(warnings, text)
	}
	warnings = append(warnings, o.warnings...)
	if o.duplicate && o.err == nil {
		warnings = append(warnings, fmt.Sprintf("duplicate: transaction %d has stored these rows under the same token", o.txnID))
	}
	if o.status == statusPublishTimeout {
		warnings = append(warnings, o.message)
	}
	return o.counts, warnings, o.err
}

// clauseOf is how LOAD DATA says what a header does.
func clauseOf(header, value string) string {
	switch header {
	case "column_separator":
		return fmt.Sprintf("FIELDS TERMINATED BY '%s'", strings.ReplaceAll(value, `\x`, `\\x`))
	case "line_delimiter":
		return fmt.Sprintf("LINES TERMINATED BY '%s'", value)
	case "enclose":
		return fmt.Sprintf("ENCLOSED BY '%s'", value)
	case "escape":
		return fmt.Sprintf("ESCAPED BY '%s'", value)
	case "skip_lines":
		return fmt.Sprintf("IGNORE %s LINES", value)
	case "columns":
		return fmt.Sprintf("the column list (%s)", value)
	}
	return fmt.Sprintf("a Stream Load with the header `%s:%s`", header, value)
}
