package exec

import (
	"context"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/mysql"
	"dorisgo/fe/series"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/insert"
	"dorisgo/sql/translate"
)

// insertSelect runs INSERT INTO … SELECT, and returns the number of rows loaded. The rows pass through this frontend only
// if they are constants, which may join a group, if they are part of a transaction, or if the INSERT looks for their keys.
func (in *inserter) insertSelect(ctx context.Context, p *insertPlan, st *statement, w *output) (loaded int64, err error) {
	start := time.Now()
	defer func() { in.noteSlow(start, st.id, st.text, loaded, err) }()
	ctx = in.withDeadline(ctx, st, meta.OffMode)
	q, end, err := p.header.Query(st.text, in.vars.NoBackslashEscapes())
	if err == nil {
		err = in.parseUpsert(p, st, end)
	}
	if err == nil {
		err = in.prepareAlone(p, st)
	}
	if err != nil {
		return 0, err
	}
	env := in.translator.env()
	env.Instants, env.Targets = p.target.Instants(), p.target.Kinds()
	env.Strict = p.target.Strict()
	tr, err := in.translator.translate(ctx, st.text, q, env)
	if err == nil {
		err = p.target.CheckWidth(len(tr.Columns))
	}
	if err == nil && p.header.Overwrite {
		err = series.CheckOverwrite(in.srv.Admin.Catalog.View, p.table, tr.Tables)
	}
	if err == nil {
		err = in.checkPeriods(ctx, p, st.text, q, env, tr)
	}
	if err != nil {
		return 0, err
	}
	from := fromTables
	if tr.NoTable {
		from = fromLiterals
	}
	if _, looks := in.onDuplicate(p, st); !looks && !tr.NoTable && in.txns.open == nil && (in.vars.Autocommit() || p.commitsAlone()) {
		return in.insertOnBackend(ctx, p, st, tr, env.Now, w)
	}
	out := &collector{conv: insert.NewConverter(p.target), rows: block.New(p.table.Types()), Share: mysql.Share{Budget: in.reader.budget}}
	if tr.Constant != nil {
		err = out.block(tr.Constant)
	} else {
		err = in.reader.readForWrite(ctx, st.id, tr, dispatch.Sink{Block: out.block})
	}
	out.Release() // a transaction takes its own share
	if err != nil {
		return 0, dispatch.NotStored(err)
	}
	return in.store(ctx, p, st, from, out.rows, out.conv.Result(), w)
}

// insertOnBackend runs an INSERT whose rows do not pass through this frontend.
func (in *inserter) insertOnBackend(ctx context.Context, p *insertPlan, st *statement, tr *translate.Translated, now time.Time, w *output) (int64, error) {
	_, st.noGroup = in.commitMode(p.table, p.header, fromTables)
	stored, err := in.checkToken(p, st, meta.OffMode)
	if err != nil {
		return 0, err
	}
	if stored != nil {
		return 0, in.answer(p, st, &insert.Result{}, stored, w)
	}
	if in.partialUpdate(p) != nil { // a partial update waits for earlier async rows
		var stop context.CancelFunc
		ctx, stop = w.UntilGone(ctx)
		defer stop()
	}
	b, err := in.storeOnBackend(ctx, p, st, tr, now)
	if err == nil && p.header.Overwrite {
		err = in.srv.Admin.AwaitErasure(ctx, in.user, p.table)
	}
	if err != nil {
		return 0, err
	}
	return int64(b.result.Loaded), in.answer(p, st, &b.result, b.outcome, w)
}

// storeOnBackend has a backend write the result of a query, and orders the commit if the rows pass the checks.
// ctx must have a deadline.
func (in *inserter) storeOnBackend(ctx context.Context, p *insertPlan, st *statement, tr *translate.Translated, now time.Time) (*backendInsert, error) {
	ctx, cancel := context.WithCancel(ctx) // ends the streams
	defer cancel()
	b := newBackendInsert(in.caller, p.db, p.table, p.header.Columns, now)
	b.job.Strict, b.job.NumbersZero = p.target.Strict(), in.numbersZero(p.table)
	in.describeLoad(b.job.Load, p, st)
	leased := p.header.Overwrite && p.table.KeepsLabels()
	reads := p.header.Overwrite && !leased && readsTarget(p, tr)
	err := in.reader.withQueryForWrite(ctx, st.id, tr, func(r *dispatch.Query) error {
		if leased {
			return b.writeSeries(ctx, r, p.table)
		}
		if reads {
			if err := in.noteReading(p.table, b.job.Load.Overwrite); err != nil {
				return err
			}
		}
		return b.write(ctx, r)
	})
	if err != nil {
		return nil, dispatch.NotStored(err)
	}
	err = in.checkFiltered(&b.result)
	if err == nil && (leased || reads) { // the query has waited for the earlier groups, and the later ones keep their rows
		err = dispatch.NotStored(in.srv.Admin.PrepareRefill(ctx, p.table))
	} else if err == nil {
		err = in.endGroups(ctx, p)
	}
	if err != nil {
		// Waiting for the abort frees the label for the client's next statement.
		_, _ = b.exchange(&bepb.InsertRequest{Commit: false})
		return nil, err
	}
	reply, err := b.exchange(&bepb.InsertRequest{Commit: true})
	b.outcome = reply.GetOutcome()
	return b, dispatch.CommitError(err, p.db, b.label)
}

// noteReading tells an overwrite at which versions its query is about to read its table.
func (in *inserter) noteReading(t *meta.Table, o *bepb.Overwrite) (err error) {
	in.srv.Admin.Catalog.View(func(st *meta.State) {
		err = st.CheckOverwriteReads()
		o.Read = &bepb.Reading{Versions: st.ReadingOf(t.ID).Versions}
	})
	return err
}

// collector converts the result of a query to rows of a table, and keeps them in memory.
type collector struct {
	mysql.Share
	conv *insert.Converter
	rows *block.Block
}

func (c *collector) block(b *block.Block) error {
	if err := c.conv.Append(c.rows, b); err != nil {
		return err
	}
	size := max(c.rows.Bytes(), c.Taken())
	if size > change.MaxBytes {
		return doriserr.New(doriserr.ExceededLimit, "the rows of the query take more than the %d MB that a transaction can hold: "+
			"run INSERT ... SELECT outside BEGIN and with autocommit = 1, "+
			`and give a table with a PRIMARY KEY the property "on_duplicate_key" = "replace"`, change.MaxBytes>>20)
	}
	return c.Take(size - c.Taken())
}
