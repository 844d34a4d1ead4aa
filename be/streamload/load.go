// Package streamload gives the pipeline (be/ingest) the loads whose client sends a file: Stream Load, _http_stream
// (httpstream.go) and LOAD DATA (relay.go). It parses Settings by the rules in headers.go, checks them against the
// table (settings.go, partial.go), and decodes the body (load.go, body.go). It reads no byte of a body before the
// settings are checked and the user is authorized. Package be/http has the transport and the answer.
package streamload

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/textproto"
	"net/url"
	"strings"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/be/write"
	"dorisgo/internal/audit"
	"dorisgo/load"
	"dorisgo/load/arrow"
	"dorisgo/load/csv"
	"dorisgo/load/json"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/meta/txn"
)

// Kind names the interface by which a client loads.
type Kind uint8

const (
	// StreamLoad is described by its headers alone.
	StreamLoad Kind = iota
	// HTTPStream has an INSERT statement in header sql, which also names the table.
	HTTPStream
	// LoadData comes from a LOAD DATA statement, and reads CSV by MySQL's rules.
	LoadData
)

var protocols = [...]ingest.Protocol{
	StreamLoad: {Module: audit.StreamLoad, Via: "stream_load"},
	HTTPStream: {Module: audit.StreamLoad, Via: "http_stream"},
	LoadData:   {Module: audit.OtherLoad, Via: "load_data"},
}

var httpStreamRule = priv.For("BE PUT /api/_http_stream")

// Request describes a load. The fields without a comment mean the same as in ingest.Request.
type Request struct {
	Kind             Kind
	DB, Table        string
	Length           int64
	ClientAddr, Host string
	// Header has the client's HTTP headers. A LoadData has none, and gives its Settings by name instead.
	Header   textproto.MIMEHeader
	Settings map[string]string
	// Query has the parameters of the URL. A setting among them is refused.
	Query url.Values
	// Posted marks a Stream Load by POST.
	Posted bool
	// Cache belongs to the client's connection, and may be nil.
	Cache *Cache
}

// Load holds the state of one load from Open to Finish. It implements ingest.Source.
type Load struct {
	p        *ingest.Pipeline
	kind     Kind
	posted   bool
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
	l := &Load{p: p, kind: r.Kind, posted: r.Posted, header: r.Header, cache: r.Cache, setup: r.Cache.take()}
	s := &l.settings
	p.Open(&l.load, ingest.Request{
		DB: r.DB, Table: r.Table, Protocol: protocols[r.Kind], Length: r.Length, ClientAddr: r.ClientAddr, Host: r.Host, Options: &s.Options,
	})
	switch r.Kind {
	case LoadData:
		l.load.ReplaceHint = ", or write REPLACE INTO TABLE"
	case StreamLoad:
		l.load.ReplaceHint = ", or send the header merge_type: APPEND"
		fallthrough
	default:
		l.load.TimeoutHint = ", see header timeout"
	}
	if err := l.parse(&r); err != nil {
		return l, err
	}
	l.body = body{load: &l.load, wholeJSON: s.JSON && !s.JSONForm.ByLine, input: &l.body}
	return l, l.load.Limits.CheckBody(r.Length, l.body.wholeJSON)
}

// Timeout is the time limit of the load, or 0 if its headers could not be read.
func (l *Load) Timeout() time.Duration { return l.settings.Timeout }

// parse fills the settings. After an error, the settings have the values that were parsed until then.
func (l *Load) parse(r *Request) (err error) {
	s, limits := &l.settings, l.load.Limits
	switch r.Kind {
	case HTTPStream:
		err = s.parseStatement(r.Header, limits)
		if s.statement != nil {
			l.load.DB, l.load.Table, l.load.Rule = s.statement.DB, s.statement.Table, httpStreamRule
		}
	case LoadData:
		err = s.Parse(r.Settings, limits)
		s.CSV.MySQL = true
		if _, given := r.Settings["escape"]; !given {
			s.CSV.Escape = '\\'
		}
	default:
		err = l.setup.parse(s, r.Header, limits)
	}
	return cmp.Or(checkNames(r.Header, r.Query), err)
}

// Purpose returns the purpose that a ticket must have to authenticate this load.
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
	s, t := &l.settings, l.load.Plan.Table
	// Missing one of the other ways to ask for a partial update would erase the columns that the sender means to keep.
	s.Partial = s.Partial || s.starRocksPartial && load.ReplacesRows(t)
	if s.statement != nil && load.ReplacesRows(t) {
		if err := s.applyVariables(l.header, l.load.Plan); err != nil {
			return nil, err
		}
	}
	if err := s.CheckTable(t); err != nil {
		return nil, err
	}
	if l.posted {
		// Without a group, only a load of a known length and without a token can share its commit.
		alone := s.Mode == "" && t.Props.CommitModeOf("", false) == meta.OffMode && (s.token != "" || l.load.Length < 0)
		if alone {
			s.Mode = meta.SyncMode.String()
		}
		s.Urgent = alone || t.Props.GroupCommitIntervalMs == meta.DefaultIntervalMs // which is longer than senders wait
		s.Forward = true
	}
	if s.parquet && l.p.Spool == nil {
		return nil, unsupported("format parquet is not supported by this backend")
	}
	l.keeps = l.setup.given != nil
	if s.namesLines > 0 && s.columns == nil && s.statement == nil {
		if err := s.readColumns(ctx, t, &l.body); err != nil {
			return nil, err
		}
		l.keeps = l.keeps && s.columns == nil
	}
	var kept *ingest.KeptMapping
	if l.keeps {
		kept = &l.setup.mapping
	}
	return l.load.NewMapping(ctx, kept, func(o load.MappingOptions) (*load.Mapping, error) {
		if s.statement != nil {
			return s.statementMapping(ctx, t, s.mappingOptions(t, o), &l.body)
		}
		return s.NewMapping(t, o)
	})
}

// Open implements ingest.Source.
func (l *Load) Open(ctx context.Context, m *load.Mapping, o load.RowOptions) (load.Decoder, load.RowOptions, error) {
	s, b, hint := &l.settings, &l.body, l.load.Length
	if l.kind == LoadData {
		o.Setting = describeAsClause
	}
	if s.compress != "" {
		hint = -1
	}
	if err := b.decompress(s); err != nil {
		return nil, o, err
	}
	if s.token != "" {
		r := &checksumReader{r: b.input, sum: s.settingsSum}
		b.input, s.Token = r, write.Token{Key: txn.TokenKey(s.token, cmp.Or(s.tokenNumber, 1)), Sum: func() uint32 { return r.sum }}
	}
	b.ctx = ctx
	if s.parquet {
		d := b.parquetDecoder(ctx, l.p, m)
		b.closer = d
		return d, o, nil
	}
	l.in = load.NewInput(b.input, hint, l.load.Limits.MaxRowBytes)
	switch {
	case s.arrow:
		return arrow.NewDecoder(l.in, m, arrow.Options{MaxBytes: b.limit(), Canceled: ctx.Err}), o, nil
	case s.JSON && l.keeps:
		return l.setup.jsonDecoder(l.in, m, s.JSONForm), o, nil
	case s.JSON:
		return json.NewDecoder(l.in, m, s.JSONForm), o, nil
	case s.Partial:
		s.CSV.Padding = load.Missing
	}
	return csv.NewDecoder(l.in, m.Fields(), s.CSV), o, nil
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

// describeAsClause says how LOAD DATA spells a setting, for the advice in warnings and errors.
func describeAsClause(name, value string) string {
	switch name {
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
	case "strict_mode":
		return fmt.Sprintf("PROPERTIES (%q = %q)", name, value)
	case "columns":
		return fmt.Sprintf("the column list (%s)", value)
	}
	return fmt.Sprintf("a Stream Load with the header `%s:%s`", name, value)
}
