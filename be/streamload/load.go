// Package streamload gives the pipeline (be/ingest) the loads whose client sends a file: Stream Load, _http_stream
// (httpstream.go) and LOAD DATA (relay.go). It fills Settings by the table in headers.go, checks them against the
// table (settings.go), and decodes the body (load.go, body.go). It reads no byte of a body before all settings are
// checked and the user is authorized. Package be/http has the transport and the answer.
package streamload

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/textproto"
	"slices"
	"strings"

	"dorisgo/be/ingest"
	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/arrow"
	"dorisgo/load/csv"
	"dorisgo/load/json"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/meta/txn"
)

// Kind is the interface by which a client loads.
type Kind uint8

const (
	// StreamLoad is described by its headers alone.
	StreamLoad Kind = iota
	// HTTPStream has an INSERT statement in header sql, which also names the table.
	HTTPStream
	// LoadData has clauses in place of headers, and MySQL's rules for CSV.
	LoadData
)

var httpStreamRule = priv.For("BE PUT /api/_http_stream")

// Request is what a client asks for. The fields without a comment mean the same as in ingest.Request.
type Request struct {
	Kind             Kind
	DB, Table        string
	Length           int64
	ClientAddr, Host string
	// Header has the client's HTTP headers. A LoadData has Clauses instead, by the names of its settings.
	Header  textproto.MIMEHeader
	Clauses map[string]string
	// Cache belongs to the client's connection, and may be nil.
	Cache *Cache
}

// Load is one load from Open to Finish. It implements ingest.Source.
type Load struct {
	p        *ingest.Pipeline
	kind     Kind
	header   textproto.MIMEHeader
	cache    *Cache
	load     ingest.Load
	settings Settings
	setup    *setup
	body     body
	in       *load.Input
	// keeps says that the setup keeps the mapping and its decoder for the connection's next load.
	keeps bool
}

// Open starts a load, and checks all that needs neither user nor table. The caller must call Finish, also after an error.
func Open(p *ingest.Pipeline, r Request) (*Load, error) {
	l := &Load{p: p, kind: r.Kind, header: r.Header, cache: r.Cache, setup: r.Cache.take()}
	h := &l.settings
	err := p.Open(&l.load, ingest.Request{DB: r.DB, Table: r.Table, Length: r.Length, ClientAddr: r.ClientAddr, Host: r.Host, Options: &h.Options})
	if err == nil {
		err = l.parse(&r)
	}
	if err != nil {
		return l, err
	}
	l.body = body{load: &l.load, wholeJSON: h.JSON && !h.JSONForm.ByLine, input: &l.body}
	return l, l.load.Limits.CheckBody(r.Length, l.body.wholeJSON)
}

// parse fills the settings. After an error they have what was understood until then.
func (l *Load) parse(r *Request) (err error) {
	h, limits := &l.settings, l.load.Limits
	switch r.Kind {
	case HTTPStream:
		err = h.parseStatement(r.Header, limits)
		if h.statement != nil {
			l.load.DB, l.load.Table, l.load.Rule = h.statement.DB, h.statement.Table, httpStreamRule
		}
	case LoadData:
		err = h.Parse(r.Clauses, limits)
		h.CSV.MySQL = true
		if _, given := r.Clauses["escape"]; !given {
			h.CSV.Escape = '\\'
		}
	default:
		err = l.setup.parse(h, r.Header, limits)
	}
	return err
}

// Purpose returns what a ticket for this load must be good for.
func (l *Load) Purpose() priv.Purpose { return priv.ToLoad(l.load.DB, l.load.Table) }

// Run reads the body and stores its rows. A Read that blocks must fail when ctx ends, or else body must have the
// method SetReadDeadline of a net.Conn.
func (l *Load) Run(ctx context.Context, u ingest.User, body io.Reader) error {
	l.load.User, l.load.Watcher, l.body.r = u, &l.body, body
	return l.load.Run(ctx, l)
}

// Map implements ingest.Source.
func (l *Load) Map(ctx context.Context, _ *ingest.Load) (*load.Mapping, error) {
	deadline, _ := ctx.Deadline()
	l.body.setDeadline(deadline.Add(deadlineSlack))
	h, t := &l.settings, l.load.Plan.Table
	if t.Keys == meta.UniqueKeys {
		h.resolvePartial(l.header, l.load.Plan)
	}
	if err := h.CheckTable(t); err != nil {
		return nil, err
	}
	if h.parquet && l.p.Spool == nil {
		return nil, unsupported("format parquet is not supported by this backend")
	}
	var kept *ingest.KeptMapping
	l.keeps = l.setup.given != nil && !h.namesFromBody()
	if l.keeps {
		kept = &l.setup.mapping
	}
	return l.load.NewMapping(ctx, kept, func(o load.MappingOptions) (*load.Mapping, error) {
		if h.statement != nil {
			return h.statementMapping(ctx, t, h.mappingOptions(t, o), &l.body)
		}
		if h.namesFromBody() {
			if err := h.readColumns(ctx, t, &l.body); err != nil {
				return nil, err
			}
		}
		return h.NewMapping(t, o)
	})
}

// Open implements ingest.Source.
func (l *Load) Open(ctx context.Context, m *load.Mapping, o load.RowOptions) (load.Decoder, load.RowOptions, error) {
	h, b, hint := &l.settings, &l.body, l.load.Length
	if l.kind == LoadData {
		o.Setting = clauseOf
	}
	if h.compress != "" {
		hint = -1
	}
	if err := b.decompress(h); err != nil {
		return nil, o, err
	}
	if h.token != "" {
		r := &checksumReader{r: b.input, sum: h.headerSum}
		b.input, h.Token = r, write.Token{Key: txn.TokenKey(h.token, cmp.Or(h.tokenNumber, 1)), Sum: func() uint32 { return r.sum }}
	}
	b.ctx = ctx
	if h.parquet {
		d := b.parquetDecoder(ctx, l.p, m)
		b.closer = d
		return d, o, nil
	}
	l.in = load.NewInput(b.input, hint, l.load.Limits.MaxRowBytes)
	switch {
	case h.arrow:
		return arrow.NewDecoder(l.in, m, arrow.Options{MaxBytes: b.limit(), Canceled: ctx.Err}), o, nil
	case h.JSON && l.keeps:
		return l.setup.jsonDecoder(l.in, m, h.JSONForm), o, nil
	case h.JSON:
		return json.NewDecoder(l.in, m, h.JSONForm), o, nil
	case h.Partial:
		h.CSV.Padding = load.Missing
	}
	return csv.NewDecoder(l.in, m.Fields(), h.CSV), o, nil
}

// Finish ends a load. err is the error of Open or Run, or the caller's reason not to run the load.
func (l *Load) Finish(err error) *ingest.Result {
	if l.in != nil {
		l.in.Close()
	}
	if l.body.closer != nil {
		_ = l.body.closer.Close() // reading has reported its errors
	}
	l.cache.put(l.setup)
	return l.load.Finish(err)
}

// Run runs a load from Open to Finish, for a caller that knows the user already.
func Run(ctx context.Context, p *ingest.Pipeline, r Request, u ingest.User, body io.Reader) *ingest.Result {
	l, err := Open(p, r)
	l.load.User = u
	if err == nil {
		err = l.Run(ctx, u, body)
	}
	return l.Finish(err)
}

// clauseOf words a setting as a clause of LOAD DATA.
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

// resolvePartial decides whether a load into a UNIQUE KEY table is a partial update, where the headers do not say
// so plainly. A load that is meant as a partial update and runs as an ordinary one erases columns.
func (h *Settings) resolvePartial(header textproto.MIMEHeader, plan *write.Plan) {
	h.Partial = h.Partial || h.starRocksPartial
	if h.statement != nil {
		h.applyVariables(header, plan)
	}
	if !h.Partial && h.merge != "DELETE" && len(h.Warnings) > 0 { // a misnamed header has left a warning
		h.onOmission = cmp.Or(h.onOmission, refuseMisnamedPartial(header))
	}
}

// namesFromBody reports whether the first line of a CSV may say which columns a partial update gives.
func (h *Settings) namesFromBody() bool {
	return h.Partial && h.namesLines > 0 && h.columns == nil && h.statement == nil
}

// readColumns takes the first line of the body in place of the header columns. It does not if the line has all columns
// in the table's order, and only calls some by other names.
func (h *Settings) readColumns(ctx context.Context, t *meta.Table, b *body) error {
	names, err := b.peekNames(ctx, h)
	if err != nil && (b.load.Received > 0 || !doriserr.Is(err, doriserr.DataQuality)) { // an empty body needs no names
		return err
	}
	var unknown []string
	inPlace := len(names) >= len(t.Visible())
	for i, name := range names {
		at := slices.IndexFunc(t.Columns, func(c meta.Column) bool { return strings.EqualFold(c.Name, name) })
		if at < 0 {
			unknown = append(unknown, name)
		}
		inPlace = inPlace && (at < 0 || at == i)
	}
	if unknown == nil || !inPlace {
		h.columns = names
	}
	if unknown != nil && !inPlace {
		h.Warnings = append(h.Warnings, fmt.Sprintf("The table has no column for these names of the first line: %.1000s.", strings.Join(unknown, ", ")))
	}
	return nil
}
