package directwrite

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"dorisgo/be/ingest"
	"dorisgo/be/sink"
	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/internal/audit"
	"dorisgo/load/prometheus"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// store loads the part. Rows that are compared with stored ones must fit into memory, so many of them become several loads.
func (p *tablePart) store(ctx context.Context) {
	limit := p.changeLimit() / 4 // a field may be stored twice, and the stored rows may be larger
	if p.convertedBytes() <= limit || !p.comparesRows(p.newGuard()) {
		p.storeRows(ctx)
		return
	}
	for rest := p.rows; len(rest) > 0 && p.table.Err == nil; {
		piece := *p
		piece.rows, p.table.Bytes = nil, 0
		for n := 0; n < len(rest) && piece.convertedBytes() <= limit; n++ {
			piece.rows = rest[:n+1]
			for _, v := range p.records.Values(&p.records.Rows[rest[n]]) {
				p.table.Bytes += int64(len(p.records.Bytes(v.Text)))
			}
		}
		piece.piece = piece.rows
		piece.pieceAt = len(p.rows) - len(rest)
		rest = rest[len(piece.rows):]
		piece.storeRows(ctx)
		p.held = piece.held
	}
}

// storeRows loads the part's rows, and tries again without the rows that fail the load.
func (p *tablePart) storeRows(ctx context.Context) {
	mode := p.commitMode()
	err := p.runLoad(ctx, mode)
	if errors.Is(err, write.ErrLateSchema) {
		_ = p.s.writer.Tables.CatchUp(ctx) // if this fails, so does the load
		err = p.runLoad(ctx, mode)
	}
	for err != nil && !errors.Is(err, errBlocked) && p.isPermanent(err) {
		if !p.badKept {
			p.forgetOutcomes()
		} else {
			p.rows, p.badKept = slices.DeleteFunc(slices.Clone(p.rows), func(i int32) bool { return p.records.Rows[i].Reason != "" }), false
		}
		if retry := p.narrow(err); !retry {
			p.rejectAll(p.outcomeOf(err), err.Error())
			err = errBlocked
			break
		}
		err = p.runLoad(ctx, mode)
	}
	if errors.Is(err, errBlocked) {
		p.held = append(p.held, p.rows...)
	} else {
		p.noteError(err)
	}
}

// commitMode makes the load join a group unless the request itself asks for off_mode, since off_mode is merely the default of tables.
func (p *tablePart) commitMode() meta.CommitMode {
	mode := p.plan.Table.Props.CommitModeOf(p.head.Mode, false)
	if mode == meta.OffMode && p.head.Mode == "" {
		return meta.AsyncMode
	}
	return mode
}

func (p *tablePart) noteError(err error) {
	if err != nil && p.table.Good > 0 {
		p.table.Err = asRetryable(p, err)
	}
}

// isUrgent reports whether a sync load should not wait for the table's interval. Shippers give up before the default interval
// ends, and send their rows again. The interval of Prometheus' tables is meant for async loads.
func (p *tablePart) isUrgent() bool {
	return p.head.Protocol == prometheus.Protocol || p.plan != nil && p.plan.Table.Props.GroupCommitIntervalMs == meta.DefaultIntervalMs
}

// open opens a load of the part. The load never fails for its bad rows, since the protocol's answer reports them.
func (p *tablePart) open(mode meta.CommitMode) (*partSource, error) {
	d := sources.Get().(*partSource)
	d.tablePart, d.options = p, ingest.Options{Mode: mode.String(), Ratio: 1, RatioSet: true, Urgent: p.isUrgent(), Forward: true, SkipEmpty: true}
	d.options.BadRowsToken = p.badRowsToken
	d.options.Replaces = true // a part checks its keys itself, row by row
	p.s.pipeline.Open(&d.load, ingest.Request{
		DB: p.head.Db, Table: p.table.Name, User: ingest.User{Name: p.head.User}, ClientAddr: p.head.Client,
		Protocol:   ingest.Protocol{Module: audit.StreamLoad, Via: p.head.Protocol},
		Authorized: true, Length: max(p.table.Bytes, 1), Options: &d.options, // bind has checked the privilege
		DeadlineHint: ", which is a minute for a direct write", // package direct sets that deadline
	})
	return d, d.load.Limits.CheckBody(d.load.Length, false)
}

// runLoad makes one attempt to store the part's rows.
func (p *tablePart) runLoad(ctx context.Context, mode meta.CommitMode) error {
	d, err := p.open(mode)
	d.options.Token = p.token()
	switch {
	case err != nil:
	case ctx.Err() == nil && p.mayShare(mode):
		err = d.runShared(ctx, mode)
	default:
		err = d.runAlone(ctx)
	}
	p.badKept = p.badKept || d.load.KeptBadRows()
	if err == nil {
		d.warn(ctx)
	} else if d.collisions != nil {
		d.collisions.Undo()
	}
	err = d.load.Finish(err).Err
	d.recycle()
	return err
}

// sources holds empty values of *partSource. With its fields, one has about 3 KB, far more than a request with one row.
var sources = sync.Pool{New: func() any { return &partSource{} }}

// recycle lets a later load use d if d was only a member of a shared load. A group may still refer to a load that has run.
func (d *partSource) recycle() {
	if hasRun := d.kept != nil; !hasRun {
		clear(d.fields)
		*d = partSource{fieldFiller: fieldFiller{fields: d.fields[:0]}}
		sources.Put(d)
	}
}

func (d *partSource) runAlone(ctx context.Context) error {
	defer d.borrowMapping()()
	return d.load.Run(ctx, d)
}

// borrowMapping gives Map a mapping to reuse, until giveBack is called.
func (d *partSource) borrowMapping() (giveBack func()) {
	d.kept = d.s.mappings.Get().(*ingest.KeptMapping)
	return func() { d.s.mappings.Put(d.kept) }
}

// isPermanent reports whether a load has stored nothing, and would fail in the same way each time.
func (p *tablePart) isPermanent(err error) bool {
	switch doriserr.KindOf(err) {
	case doriserr.DataQuality, doriserr.OutOfRange:
		return true
	case doriserr.Analysis, doriserr.BadProperty, doriserr.Unsupported:
		return !p.begun // once the load has begun, these kinds may stand for a lack of backends
	}
	return errors.As(err, &sink.PartitionLimitError{})
}

// forgetOutcomes lets a retry decide again: a create may have conflicted with a row that was never stored.
func (p *tablePart) forgetOutcomes() {
	for _, i := range p.rows {
		if row := &p.records.Rows[i]; row.Outcome != 0 && !row.Blocked() {
			row.Outcome, row.Reason = 0, ""
		}
	}
}

// narrow makes the retry filter out the rows that may have caused err. It reports false if nothing is left to try.
func (p *tablePart) narrow(err error) bool {
	switch {
	case !p.begun || p.noPartitions != "":
		return false
	case p.checksAlone, errors.As(err, &sink.PartitionLimitError{}):
		p.noPartitions, p.partitionLimit = err.Error(), errors.As(err, &sink.PartitionLimitError{})
	}
	p.checksAlone = true
	return true
}

// reportedTables is how many missing tables of a request are reported one by one. Each report takes a file, and in a
// body of the wrong format each line may seem to name a table.
const reportedTables = 16

// reportUnloaded reports the rows that no load has taken, and those that have no table to go to.
func (s *Service) reportUnloaded(ctx context.Context, h *bepb.DirectHead, b *record.Batch, parts []tablePart) {
	rest, reported := b.Nameless, 0
	for i := range parts {
		switch p := &parts[i]; {
		case p.plan != nil:
			p.rows = p.held
			p.noteError(p.report(ctx, p.commitMode()))
		case reported < reportedTables:
			reported++
			_ = p.report(ctx, meta.AsyncMode) // the answer has the reasons even if this fails
		default:
			rest = append(rest, p.rows...)
		}
	}
	if len(rest) > 0 {
		_ = (&tablePart{s: s, head: h, records: b, table: &record.Table{}, rows: rest}).report(ctx, meta.AsyncMode) // likewise
	}
}

// report records bad rows that no load can take. They go where the bad rows of any load go: to the metrics, SHOW
// STREAM LOAD, an error log, and t$rejected if the table has one.
func (p *tablePart) report(ctx context.Context, mode meta.CommitMode) error {
	if len(p.rows) == 0 {
		return nil
	}
	if p.plan == nil {
		p.s.pipeline.CountTableless(len(p.rows))
	}
	d, err := p.open(mode)
	if err != nil {
		return d.load.Finish(err).Err
	}
	return d.load.Reject(ctx, cmp.Or(p.plan, &write.Plan{}), mode == meta.AsyncMode, len(p.rows), func(i int) (string, []byte) {
		row := &p.records.Rows[p.rows[i]]
		return row.Reason, p.records.Line(row, &d.line)
	})
}

// overwriteWarning says how the rows of a stored load may have overwritten different rows, or returns "".
func (d *partSource) overwriteWarning() string {
	if d.collisions != nil && d.collisions.Warning != "" {
		return d.collisions.Warning
	}
	return d.key.Warning
}

// warn adds the warnings of a stored load to its Message, which an operator finds in SHOW STREAM LOAD, and notes
// those of overwriting for the cluster's status. No protocol of direct writes could tell the sender.
func (d *partSource) warn(ctx context.Context) {
	result := &d.load.Result
	if d.rounded {
		result.Message += ", but integers were rounded to a DOUBLE, since the column " + d.table.Layout.Exact + " cannot be added: " + d.refusal
	}
	if d.documents != nil && d.documents.Unsuited != "" {
		result.Message += ", but some fields are only in doc, since they do not suit the column " + d.documents.Unsuited
	}
	add := func(logged *hourlyTables, event, text string) {
		result.Message += ", but " + text
		if isNew := logged.add(d.stored.ID); isNew {
			d.s.pipeline.Logger.Warn(event, "db", d.load.DB, "table", d.load.Table, "reason", text)
		}
	}
	if text := d.overwriteWarning(); text != "" {
		d.s.pipeline.CountOverwrite()
		d.s.warnings.add(d.stored, text)
		add(&d.s.overwrites, "direct writes may overwrite different rows", text)
	}
	// The part's plan is older than the load's, and lacks the partitions that addDistantPartitions has made.
	if text := d.load.ReloadWarning(ctx, d.plan.Table); text != "" {
		add(&d.s.reloads, "direct writes may count twice in a materialized view", "the "+text)
	}
	for _, text := range result.Warnings {
		if about, ok := strings.CutPrefix(text, "Column "); ok {
			result.Message += ", but column " + strings.TrimSuffix(about, ".")
		}
	}
}
