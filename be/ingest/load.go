package ingest

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"net/textproto"
	"time"

	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/meta/txn"
	"dorisgo/sql/partition"
)

// Kind is the interface by which a client loads.
type Kind uint8

const (
	// StreamLoad is described by its headers alone.
	StreamLoad Kind = iota
	// HTTPStream has an INSERT statement in header sql, which also names the table.
	HTTPStream
	// LoadData has the clauses of LOAD DATA as headers, and MySQL's rules for CSV.
	LoadData
)

// loadRules say who may load. The frontend has checked a LOAD DATA by its own rule as well.
var loadRules = [...]*priv.Rule{
	StreamLoad: priv.For("BE PUT /api/{db}/{table}/_stream_load"),
	HTTPStream: priv.For("BE PUT /api/_http_stream"),
	LoadData:   priv.For("BE PUT /api/{db}/{table}/_stream_load"),
}

// Description is what a client asks for.
type Description struct {
	Kind      Kind
	DB, Table string
	// Header has the options by the names of Stream Load's headers. Others are ignored.
	Header textproto.MIMEHeader
	// Length is the size of the body in bytes, -1 if it is not known.
	Length int64
	// ClientAddr is the client's host:port, Host the one by which it reached this backend, if it did.
	ClientAddr, Host string
	// Cache is that of the client's connection, or nil.
	Cache *Cache

	// Messages is nil unless the load is a batch of a Routine Load.
	Messages *Messages
	// part takes the place of the body in a direct write.
	part *tablePart
}

// User is who sends a load. The caller has authenticated them.
type User struct {
	Name string
	// Cluster is set instead of Name for the cluster token, which may load into every table.
	Cluster bool
}

// Load is one load from Open to Finish. One goroutine uses it. It holds its parts by value,
// which spares an allocation for each.
type Load struct {
	p      *Pipeline
	d      Description
	user   User
	id     [16]byte
	limits Limits
	// admitted says that the load counts against Options.MaxOpenLoads.
	admitted bool

	setup *setup
	spec  *spec
	plan  *write.Plan
	body  body
	// input is the body, behind the decompressor and the bytes that peekNames has read, if it did.
	input        io.Reader
	decompressor io.Closer
	source       source
	bad          badRows
	group        write.GroupLoad
	out          Result
}

// Open starts a load, and checks everything that needs neither user nor table. The caller must
// call Finish, also after an error.
func (p *Pipeline) Open(d Description) (*Load, error) {
	l := &Load{p: p, d: d, limits: p.o.Limits(), setup: d.Cache.take()}
	l.out = Result{Status: StatusSuccess, Message: "OK", Start: time.Now()}
	rand.Read(l.id[:])
	p.m.requests.Inc()
	if p.open.Add(1) > p.o.MaxOpenLoads {
		p.open.Add(-1)
		return l, doriserr.New(doriserr.ExceededLimit, "too many open loads on this backend, try again later")
	}
	l.admitted = true
	p.m.current.Inc()
	err := l.parse()
	l.out.Label, l.out.Comment, l.out.TwoPhase = l.spec.label, l.spec.comment, l.spec.twoPhase
	if err != nil {
		return l, err
	}
	l.body.announced = d.Length >= 0
	l.body.limitKey, l.body.limitMB = l.limits.bodyLimit(l.spec)
	return l, l.body.checkSize(d.Length)
}

// Purpose is what a ticket for this load must be good for.
func (l *Load) Purpose() priv.Purpose { return priv.ToLoad(l.d.DB, l.d.Table) }

// parse sets l.spec, after an error to what was understood until then.
func (l *Load) parse() (err error) {
	switch l.d.Kind {
	case HTTPStream:
		if l.spec, err = parseStatement(l.d.Header, l.limits); l.spec.statement != nil {
			l.d.DB, l.d.Table = l.spec.statement.DB, l.spec.statement.Table
		}
	case LoadData:
		l.spec, err = parseSpec(l.d.Header, l.limits)
		if l.spec.csv.MySQL = true; l.d.Header.Values("escape") == nil {
			l.spec.csv.Escape = '\\'
		}
	default:
		parse := l.setup.parse
		if l.d.part != nil {
			parse = l.setup.parseBatch
		}
		l.spec, err = parse(l.d.Header, l.limits)
	}
	return err
}

// Run reads the body and stores its rows, within the load's timeout. A Read that blocks must
// fail when ctx ends, or else body must have the method SetReadDeadline of a net.Conn.
func (l *Load) Run(ctx context.Context, u User, body io.Reader) error {
	deadline, bounded := ctx.Deadline()
	callerEnds := bounded && time.Until(deadline) <= l.spec.timeout
	if l.d.part == nil || !callerEnds { // a direct write has a timer of its own
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, l.spec.timeout)
		defer cancel()
		deadline, _ = ctx.Deadline()
	}
	l.user, l.body.r, l.input = u, body, &l.body
	l.body.setDeadline(deadline.Add(deadlineSlack))
	err := l.run(ctx)
	if err != nil && !doriserr.Is(err, doriserr.Unknown) && !time.Now().Before(deadline) &&
		(errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)) {
		if callerEnds {
			return doriserr.New(doriserr.Timeout, "load timeout: the request reached its time limit, which is a minute for a direct write")
		}
		return doriserr.New(doriserr.Timeout, "load timeout: the load took longer than %s, see header timeout", l.spec.timeout)
	}
	return err
}

func (l *Load) run(ctx context.Context) (err error) {
	defer doriserr.Catch(l.p.o.Logger, &err)
	start := time.Now()
	if err := l.resolve(ctx, start); err != nil {
		return err
	}
	m, err := l.mapping(ctx, start)
	if l.decompressor != nil {
		defer func() { _ = l.decompressor.Close() }() // reading has reported its errors
	}
	if err != nil {
		return err
	}
	l.bad.open(l)
	defer l.bad.close()
	src, err := l.openSource(ctx, m)
	if err != nil {
		return err
	}
	defer src.close()
	if d, ok := src.dec.(*partDecoder); ok {
		err = l.writePart(ctx, d)
	} else {
		err = l.write(ctx, src)
	}
	o := &l.out
	o.Counts, o.Warnings, o.FirstError = src.rows.Counts(), append(l.spec.warnings, src.rows.Warnings()...), src.rows.FirstError()
	o.Warnings = append(o.Warnings, l.feedWarnings(o.Counts)...)
	if err == nil {
		o.Warnings = append(o.Warnings, l.reloadWarnings(ctx)...)
	}
	if zone := cmp.Or(l.spec.location, l.plan.Location); l.spec.temporary && partition.Splits(l.plan.Table, l.spec.partitions, zone) != nil {
		o.Warnings = append(o.Warnings, partition.ZoneWarning(l.plan.Table, zone))
	}
	o.Bytes, o.ReadTime, o.ErrorURL = l.body.bytes, l.body.spent, l.bad.errorURL()
	return err
}

// resolve finds the table, and checks the user and the headers against it.
func (l *Load) resolve(ctx context.Context, start time.Time) (err error) {
	if !l.user.Cluster && l.d.part == nil { // Batches.prepare has checked the user of a part
		host, _, _ := net.SplitHostPort(l.d.ClientAddr)
		who, on := priv.Who{User: l.user.Name, Host: host}, meta.Scope{DB: l.d.DB, Table: l.d.Table}
		if err := l.p.o.Tables.Authorize(ctx, who, loadRules[l.d.Kind], on); err != nil {
			return err
		}
	}
	l.plan, err = l.p.o.Tables.Plan(ctx, l.d.DB, l.d.Table)
	l.out.PlanTime = time.Since(start)
	if err == nil && l.spec.temporary {
		l.plan = new(*l.plan)
		l.plan.Table = l.plan.Table.Temporaries()
	}
	if err == nil {
		err = l.spec.checkTable(l.plan.Table)
	}
	if err == nil && l.plan.Table.Keys == meta.UniqueKeys {
		l.resolvePartial()
	}
	if err == nil {
		err = l.checkFeed()
	}
	if err == nil && l.spec.parquet && l.p.o.Spool == nil {
		return unsupported("format parquet is not supported by this backend")
	}
	return err
}

// label is that of the load's own transaction. A load in a group mostly needs none.
func (l *Load) label() string {
	if l.spec.label == "" {
		l.spec.label = txn.StreamLabel(l.id)
	}
	return l.spec.label
}

// Finish ends a load. err is that of Open or Run, or the caller's reason not to run it.
func (l *Load) Finish(err error) *Result {
	p, o := l.p, &l.out
	if l.admitted {
		p.m.current.Dec()
		p.open.Add(-1)
	}
	l.d.Cache.put(l.setup)
	if err != nil {
		o.fail(err)
	}
	o.Routine = l.d.Messages != nil
	o.DB, o.Table, o.User, o.ClientAddr, o.LoadTime = l.d.DB, l.d.Table, l.user.Name, l.d.ClientAddr, time.Since(o.Start)
	p.m.count(o)
	if p.o.Finished != nil && l.user != (User{}) {
		p.o.Finished(o)
	}
	return o
}
