package ingest

import (
	"context"
	"errors"
	"fmt"
	"net/textproto"
	"slices"

	"dorisgo/be/sink"
	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/value"
)

// batchHeaders describe the load of a table's part, by its mode. It never fails for its bad rows:
// the client hears of them in its own protocol.
var batchHeaders = func() map[string]textproto.MIMEHeader {
	headers := map[string]textproto.MIMEHeader{}
	for _, mode := range []meta.CommitMode{meta.OffMode, meta.SyncMode, meta.AsyncMode} {
		headers[mode.String()] = textproto.MIMEHeader{"Group_commit": {mode.String()}, "Max_filter_ratio": {"1"}, "Strict_mode": {"true"}}
	}
	return headers
}()

func (p *tablePart) description(h *bepb.DirectHead, mode meta.CommitMode) Description {
	return Description{DB: h.Db, Table: p.table.Name, Header: batchHeaders[mode.String()], Length: max(p.table.Bytes, 1), ClientAddr: h.Client, part: p}
}

// load joins a group unless the request says otherwise: off_mode is only what a table has by default.
func (bs *Batches) load(ctx context.Context, h *bepb.DirectHead, p *tablePart) {
	mode := p.plan.Table.Props.CommitModeOf(h.Mode, false)
	if mode == meta.OffMode && h.Mode == "" {
		mode = meta.AsyncMode
	}
	d := p.description(h, mode)
	d.Cache = bs.setups.Get().(*Cache)
	defer bs.setups.Put(d.Cache)
	err := bs.p.Run(ctx, d, User{Name: h.User}, nil).Err
	if errors.Is(err, write.ErrLateSchema) {
		_ = bs.w.Tables.CatchUp(ctx) // if not, the load fails again
		err = bs.p.Run(ctx, d, User{Name: h.User}, nil).Err
	}
	for err != nil && p.lasts(err) {
		if !p.badKept {
			p.forgetOutcomes()
		} else {
			p.rows, p.badKept = slices.DeleteFunc(slices.Clone(p.rows), func(i int32) bool { return p.batch.Rows[i].Reason != "" }), false
		}
		if !p.narrow(bs.w, err) {
			p.rejectAll(err.Error())
			err = bs.report(ctx, h, p, mode)
			break
		}
		err = bs.p.Run(ctx, d, User{Name: h.User}, nil).Err
	}
	if err != nil && p.table.Good > 0 {
		p.table.Err = passing(p, err)
	}
}

// writePart is Load.write for a direct write.
func (l *Load) writePart(ctx context.Context, d *partDecoder) (err error) {
	if d.readsTable() || d.checksRepeats(l.changeLimit()) {
		err = l.writeChange(ctx, d)
	} else {
		err = l.write(ctx, &l.source)
	}
	if err == nil {
		l.warn(d.tablePart)
	} else if d.collisions != nil {
		d.collisions.Undo()
	}
	return err
}

// passing strips err of its kind, so that the client is told to retry.
func passing(p *tablePart, err error) error {
	return errors.New("cannot write to table " + p.table.Name + ": " + err.Error())
}

// lasts reports whether a load has stored nothing, and would fail in the same way each time.
func (p *tablePart) lasts(err error) bool {
	switch doriserr.KindOf(err) {
	case doriserr.DataQuality, doriserr.OutOfRange:
		return true
	case doriserr.Analysis, doriserr.BadProperty, doriserr.Unsupported:
		return !p.begun // later on, they may stand for a lack of backends
	}
	return errors.As(err, &sink.PartitionLimitError{})
}

// forgetOutcomes lets a retry decide again: a create may have conflicted with a row that was never stored.
func (p *tablePart) forgetOutcomes() {
	for _, i := range p.rows {
		if row := &p.batch.Rows[i]; row.Outcome != 0 {
			row.Outcome, row.Reason = 0, ""
		}
	}
}

// narrow makes the retry filter out the rows that may have caused err. It reports false if nothing is left to try.
func (p *tablePart) narrow(w *write.Writer, err error) bool {
	switch {
	case !p.begun || p.noPartitions != "":
		return false
	case p.checker != nil, errors.As(err, &sink.PartitionLimitError{}):
		p.noPartitions = err.Error()
	}
	p.checker = w
	return true
}

// reportedTables is how many missing tables of a request are reported one by one. Each takes a
// file, and in a body of another format each line may seem to name a table.
const reportedTables = 16

// reportTableless reports the rows that have no table to go to.
func (bs *Batches) reportTableless(ctx context.Context, h *bepb.DirectHead, b *record.Batch, parts []tablePart) {
	rest, reported := b.Nameless, 0
	for i := range parts {
		switch p := &parts[i]; {
		case p.plan != nil:
		case reported < reportedTables:
			reported++
			_ = bs.report(ctx, h, p, meta.AsyncMode) // the answer has the reasons anyway
		default:
			rest = append(rest, p.rows...)
		}
	}
	if len(rest) > 0 {
		_ = bs.report(ctx, h, &tablePart{batch: b, table: &record.Table{}, rows: rest}, meta.AsyncMode) // likewise
	}
}

// report puts bad rows that no load can take where those of a load are found: in the metrics,
// SHOW STREAM LOAD, an error log, and t$rejected if there is one.
func (bs *Batches) report(ctx context.Context, h *bepb.DirectHead, p *tablePart, mode meta.CommitMode) error {
	const shownBytes = 4096
	if len(p.rows) == 0 {
		return nil
	}
	l, err := bs.p.Open(p.description(h, mode))
	if l.user, l.plan = (User{Name: h.User}), p.plan; l.plan == nil {
		l.plan = &write.Plan{}
		bs.p.m.badRows.WithLabelValues("no_table").Add(float64(len(p.rows)))
	}
	if err != nil {
		return l.Finish(err).Err
	}
	l.bad.open(l)
	var scratch []byte
	for n, i := range p.rows {
		row := &p.batch.Rows[i]
		line := p.batch.Line(row, &scratch)
		if l.bad.list != nil {
			l.bad.list.Add(int64(n+1), row.Reason, line)
		}
		line = value.TruncateUTF8(line, shownBytes)
		l.bad.RowError(row.Reason, line)
		if n == 0 {
			l.out.FirstError = fmt.Sprintf("%s. Src line: %s", row.Reason, line)
		}
	}
	l.out.Label, l.out.ErrorURL, l.out.Counts = l.label(), l.bad.errorURL(), load.Counts{Total: int64(len(p.rows)), Filtered: int64(len(p.rows))}
	l.bad.close()
	err = l.bad.keep(ctx, mode == meta.AsyncMode)
	l.Finish(doriserr.New(doriserr.DataQuality, "all rows are bad, the first because: %s", p.batch.Rows[p.rows[0]].Reason))
	return err
}
