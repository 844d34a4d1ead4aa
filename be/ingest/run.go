package ingest

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"time"

	"dorisgo/be/write"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/audit"
	"dorisgo/internal/share"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// Open starts the load l, which must be zero. The caller must call Finish.
func (p *Pipeline) Open(l *Load, r Request) {
	l.p, l.Request = p, r
	l.Limits, l.Result = p.Limits(), Result{Protocol: r.Protocol, Status: StatusSuccess, Message: "OK", Start: time.Now()}
	rand.Read(l.id[:])
	p.m.requests.Inc()
	p.m.current.Inc()
}

// Run stores the rows of src, within the load's timeout.
func (l *Load) Run(ctx context.Context, src Source) error {
	leave, admitted := l.p.running.TryEnter(l.User.Name)
	if !admitted {
		return doriserr.New(doriserr.ExceededLimit, "too many open loads on this backend, try again later")
	}
	defer leave()
	ctx = share.WithUser(ctx, l.User.Name)
	l.Timeout = cmp.Or(l.Timeout, l.Limits.Timeout)
	timeout := l.Timeout // which stays the lifetime of a precommitted load
	if own := l.userTimeout(); own > 0 && own < timeout {
		timeout, l.TimeoutHint = own, ", see the user's insert_timeout in SHOW PROPERTY"
	}
	deadline, bounded := ctx.Deadline()
	callerEnds := bounded && time.Until(deadline) <= timeout
	if !callerEnds {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
		deadline, _ = ctx.Deadline()
	}
	err := l.run(ctx, src)
	if err != nil && !doriserr.Is(err, doriserr.Unknown) && !time.Now().Before(deadline) &&
		(errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)) {
		if callerEnds {
			return doriserr.New(doriserr.Timeout, "load timeout: the request reached its time limit%s", l.DeadlineHint)
		}
		return doriserr.New(doriserr.Timeout, "load timeout: the load took longer than %s%s", timeout, l.TimeoutHint)
	}
	return err
}

// userTimeout is the user's property insert_timeout for a load over HTTP, or else 0. LOAD DATA has it from its session,
// and a Routine Load's batch is as long as its job says.
func (l *Load) userTimeout() time.Duration {
	if l.p.Account == nil || l.Protocol.Module != audit.StreamLoad {
		return 0
	}
	if u := l.p.Account(l.User.Name); u != nil {
		return time.Duration(u.InsertTimeout) * time.Second
	}
	return 0
}

// Check refuses a load that would fail before its first row. It reads and stores nothing.
func (p *Pipeline) Check(ctx context.Context, r Request, src Source) error {
	r.Limits = p.Limits()
	_, err := (&Load{p: p, Request: r}).prepare(ctx, src)
	return err
}

// prepare checks the privilege, finds the table, and has src map its fields to the columns.
func (l *Load) prepare(ctx context.Context, src Source) (_ *load.Mapping, err error) {
	l.started = time.Now()
	if err := l.p.Tables.Refresh(ctx, 0); err != nil {
		return nil, err
	}
	if !l.User.Cluster && !l.Authorized {
		host, _, _ := net.SplitHostPort(l.ClientAddr)
		who, on := priv.Who{User: l.User.Name, Host: host}, meta.Scope{DB: l.DB, Table: l.Table}
		if err := l.p.Tables.Authorize(ctx, who, cmp.Or(l.Rule, LoadRule), on); err != nil {
			return nil, err
		}
	}
	l.Plan, err = l.p.Tables.Plan(ctx, l.DB, l.Table)
	l.Result.PlanTime = time.Since(l.started)
	if err != nil {
		return nil, err
	}
	if l.Temporary {
		l.Plan = new(*l.Plan)
		l.Plan.Table, l.Plan.Awaited = l.Plan.Table.Temporaries(), nil
	}
	m, err := src.Map(ctx, l)
	if err != nil {
		return nil, err
	}
	return m, l.planKeyCheck(m)
}

func (l *Load) run(ctx context.Context, src Source) (err error) {
	defer doriserr.Catch(l.p.Logger, &err)
	m, err := l.prepare(ctx, src)
	if err != nil {
		return err
	}
	filter, err := partition.NewFilter(l.Plan.Table, l.Partitions)
	if err != nil {
		return err
	}
	filter.Awaited = l.Plan.Awaited
	filter.RefuseExpired(l.started.Add(-l.Plan.ClockLead), l.Plan.Location)
	l.bad.open(l.p, &l.Request, l.Plan, &l.Result)
	defer l.bad.close()
	dec, o, err := src.Open(ctx, m, load.RowOptions{
		Partitions: filter, Sink: &l.bad, Keep: l.bad.list, Canceled: ctx.Err,
		Evaluate: func(p *load.Program, in *block.Block) (*block.Block, error) { return p.Eval(ctx, in) },
	})
	if err != nil {
		return err
	}
	r, size := &l.reader, l.Limits.BlockBytes
	*r = reader{Request: &l.Request, dec: dec, rows: load.NewRows(m, o), bad: &l.bad, size: size, least: min(firstStep(l.Length), size)}
	r.share.user = l.User.Name
	defer r.share.Init(l.p.Memory).Release()
	err = l.write(ctx)
	l.report(ctx, err == nil)
	return err
}

// report fills the Result with the counts and warnings of a load that has come as far as its rows.
func (l *Load) report(ctx context.Context, stored bool) {
	o, rows := &l.Result, l.reader.rows
	o.Counts, o.Warnings, o.FirstError = rows.Counts(), append(l.Warnings, rows.Warnings()...), rows.FirstError()
	if c := o.Counts; l.NoRowWarning != "" && c.Total > 0 && c.Unselected-c.Expired >= c.Total {
		o.Warnings = append(o.Warnings, l.NoRowWarning)
	}
	if stored {
		if text := l.ReloadWarning(ctx, l.Plan.Table); text != "" {
			o.Warnings = append(o.Warnings, "The "+text)
		}
	}
	o.Bytes, o.ReadTime, o.ErrorURL = l.Received, l.Waited, l.ErrorURL()
}

// Reject takes the place of Run and Finish for a load of n > 0 rows that are all bad. It puts the rows into the error
// log, and into t$rejected if plan has one. It returns an error only if the rows could not be stored there.
func (l *Load) Reject(ctx context.Context, plan *write.Plan, async bool, n int, row func(i int) (reason string, line []byte)) error {
	const shownBytes = 4096
	o, firstReason := &l.Result, ""
	l.bad.open(l.p, &l.Request, plan, o)
	for i := range n {
		reason, line := row(i)
		if l.bad.list != nil {
			l.bad.list.Add(int64(i+1), reason, line)
		}
		line = value.TruncateUTF8(line, shownBytes)
		l.bad.RowError(reason, line)
		if i == 0 {
			firstReason, o.FirstError = reason, fmt.Sprintf("%s. Src line: %s", reason, line)
		}
	}
	o.Label, o.ErrorURL, o.Counts = l.label(), l.ErrorURL(), load.Counts{Total: int64(n), Filtered: int64(n)}
	l.bad.close()
	err := l.bad.keep(ctx, async)
	l.Finish(doriserr.New(doriserr.DataQuality, "all rows are bad, the first because: %s", firstReason))
	return err
}

// Finish ends a load. err is the error of Run, or the caller's reason not to run the load.
func (l *Load) Finish(err error) *Result {
	p, o := l.p, &l.Result
	p.m.current.Dec()
	if err != nil {
		o.fail(err)
	}
	o.Label, o.Comment, o.TwoPhase, o.OnlyForErrorLog = cmp.Or(o.Label, l.Label), l.Comment, l.TwoPhase, l.OnlyForErrorLog
	o.DB, o.Table, o.User, o.ClientAddr, o.LoadTime = l.DB, l.Table, l.User.Name, l.ClientAddr, time.Since(o.Start)
	p.m.count(o)
	if p.Finished != nil && l.User != (User{}) {
		p.Finished(o)
	}
	return o
}
