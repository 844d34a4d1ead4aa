package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/query/plan"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
	"dorisgo/sql/insert"
	"dorisgo/sql/translate"
	"dorisgo/value"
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
	env.Instants = p.target.Instants()
	tr, err := in.translator.translate(ctx, st.text, q, env)
	if err == nil {
		err = p.target.CheckWidth(len(tr.Columns))
	}
	if err != nil {
		return 0, err
	}
	if _, looks := in.onDuplicate(p, st); !looks && !tr.NoTable && in.txns.open == nil && (in.vars.Autocommit() || p.commitsAlone()) {
		if err := in.checkQueryPeriods(ctx, p, st.text, q, env, tr); err != nil {
			return 0, err
		}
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
		b, err := in.storeOnBackend(ctx, p, st, tr, env.Now)
		if err != nil {
			return 0, err
		}
		return int64(b.result.Loaded), in.answer(p, st, &b.result, b.outcome, w)
	}
	out := &collector{conv: insert.NewConverter(p.target), rows: block.New(p.table.Types()), share: share{budget: in.reader.budget}}
	if tr.Constant != nil {
		err = out.block(tr.Constant)
	} else {
		err = in.reader.readForWrite(ctx, st.id, tr, dispatch.Sink{Block: out.block})
	}
	out.release() // a transaction takes its own share
	if err != nil {
		return 0, dispatch.NotStored(err)
	}
	if err := in.checkRowPeriods(p, out.rows); err != nil {
		return 0, err
	}
	return in.store(ctx, p, st, in.commitMode(p.table, p.header, !tr.NoTable), out.rows, out.conv.Result(), w)
}

// storeOnBackend has a backend write the result of a query, and orders the commit if the rows pass the checks.
// ctx must have a deadline.
func (in *inserter) storeOnBackend(ctx context.Context, p *insertPlan, st *statement, tr *translate.Translated, now time.Time) (*backendInsert, error) {
	ctx, cancel := context.WithCancel(ctx) // ends the streams
	defer cancel()
	b := newBackendInsert(in.caller, p.db, p.table, p.header.Columns, now)
	b.job.Strict, b.job.NumbersZero = p.target.Strict(), in.numbersZero(p.table)
	in.describeLoad(b.job.Load, p, st)
	err := in.reader.withQueryForWrite(ctx, st.id, tr, func(r *dispatch.Query) error { return b.write(ctx, r) })
	if err != nil {
		return nil, dispatch.NotStored(err)
	}
	err = in.checkFiltered(&b.result)
	if err == nil {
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

// collector converts the result of a query to rows of a table, and keeps them in memory.
type collector struct {
	share
	conv *insert.Converter
	rows *block.Block
}

func (c *collector) block(b *block.Block) error {
	if err := c.conv.Append(c.rows, b); err != nil {
		return err
	}
	size := max(c.rows.Bytes(), c.taken)
	if size > change.MaxBytes {
		return doriserr.New(doriserr.ExceededLimit, "the rows of the query take more than the %d MB that a transaction can hold: "+
			"run INSERT ... SELECT outside BEGIN and with autocommit = 1, and let it replace existing keys", change.MaxBytes>>20)
	}
	return c.take(size - c.taken)
}

// createTableAs creates a table and fills it. If filling fails, it drops the table by id, since the name may have changed hands.
func (in *inserter) createTableAs(ctx context.Context, id [16]byte, st *ddl.CreateTableAs, w *output) error {
	ctx, cancel := context.WithTimeout(ctx, in.vars.InsertTimeout())
	defer cancel()
	db, err := in.user.DatabaseOf(st.Table.Name)
	if err != nil {
		return err
	}
	h := &insert.Header{DB: db, Table: st.Table.Name.Table}
	if err := in.user.Check("INSERT", meta.Scope{DB: db, Table: h.Table}); err != nil {
		return err
	}
	env := in.translator.env()
	tr, err := in.translator.translate(ctx, []byte(st.Query), nil, env)
	if err != nil {
		return err
	}
	def, err := in.tableFor(ctx, id, st, tr)
	if err != nil {
		return err
	}
	if extra := len(def.Columns) - len(tr.Columns); extra > 0 { // those get their defaults
		for _, c := range def.Columns[extra:] {
			h.Columns = append(h.Columns, c.Name)
		}
	}
	create, err := in.srv.Admin.CreateTable(in.user, def)
	if err != nil {
		return err
	}
	// The catalog changes even if the statement is killed or out of time.
	toEnd := context.WithoutCancel(ctx)
	created, err := in.srv.Admin.Change(toEnd, create)
	if err != nil {
		return err
	}
	if created.Existed {
		return w.OK(0, 0, "")
	}
	p, err := in.plan(ctx, h)
	if err == nil && p.table.ID != created.ID {
		err = doriserr.New(doriserr.Conflict, "table %s was replaced before it was filled", h.Table)
	}
	fill, b := &statement{id: id}, (*backendInsert)(nil)
	if err == nil {
		b, err = in.storeOnBackend(ctx, p, fill, tr, env.Now)
	}
	if err == nil {
		return in.answer(p, fill, &b.result, b.outcome, w)
	}
	if _, left := in.srv.Admin.Change(toEnd, &meta.DropTable{DB: db, Name: h.Table, TableID: created.ID, IfExists: true, Force: true}); left != nil {
		return doriserr.New(doriserr.KindOf(err), "%s. Table %s may be left behind, drop it: %s", err, h.Table, left)
	}
	if doriserr.Is(err, doriserr.Unknown) {
		return doriserr.New(doriserr.Internal, "table %s was dropped because the commit of its rows was not confirmed: run the statement again", h.Table)
	}
	return err
}

// tableFor returns the definition of the table for a query. Only the engine knows
// every type of a result, so the query runs once over empty tables.
func (in *inserter) tableFor(ctx context.Context, id [16]byte, st *ddl.CreateTableAs, tr *translate.Translated) (*ddl.CreateTable, error) {
	r := &dispatch.Query{Query: plan.Query{ID: queryID(id), Statement: tr, Blocks: map[int][][]byte{}}}
	for i := range tr.Tables {
		r.Blocks[i] = [][]byte{}
	}
	var cols []ddl.QueryColumn
	err := in.srv.Dispatch.Read(ctx, r, dispatch.Sink{Columns: func(given []value.Column) error {
		for _, c := range resultColumns(tr, given) {
			cols = append(cols, ddl.QueryColumn{Name: c.Name, Type: c.Type, Computed: c.OrgName == ""})
		}
		return nil
	}})
	if err != nil {
		return nil, err
	}
	return st.Define(cols)
}

// backendInsert has the coordinator of a query write the result into a table. Each attempt is a
// transaction of its own, and only the last attempt is ever ordered to commit.
type backendInsert struct {
	*caller
	db string
	// job has what all attempts share. The owner may change it before write.
	job *bepb.InsertJob
	// lease is set if the backend only writes, and the holder of the lease commits.
	lease *dispatch.Lease

	// stream, label, result, outcome and failed describe the latest attempt.
	stream  bepb.Backend_InsertClient
	label   string
	result  insert.Result
	outcome *bepb.LoadReply
	failed  error
}

// newBackendInsert prepares a strict write into the named columns of t, or into all columns.
func newBackendInsert(cl *caller, db string, t *meta.Table, columns []string, now time.Time) *backendInsert {
	return &backendInsert{caller: cl, db: db, job: &bepb.InsertJob{
		Columns: columns, NowUs: now.UnixMicro(), Zone: cl.vars.Location().String(), Strict: true,
		Load: &bepb.LoadItem{TableId: t.ID, SchemaVersion: t.SchemaVersion, VisibleMs: cl.vars.Int("insert_visible_timeout_ms")},
	}}
}

// write runs the query, and returns when the replicas have its rows. ctx must have a deadline.
func (b *backendInsert) write(ctx context.Context, r *dispatch.Query) error {
	deadline, _ := ctx.Deadline()
	return b.srv.Dispatch.Insert(ctx, r, func(stream bepb.Backend_InsertClient, query *bepb.QueryRequest) error {
		b.stream = stream
		return b.attempt(query, deadline)
	})
}

func (b *backendInsert) attempt(query *bepb.QueryRequest, deadline time.Time) error {
	job, id := proto.CloneOf(b.job), b.newID()
	b.label = cmp.Or(job.Load.Label, txn.InsertLabel(id))
	job.Query, job.Load.RequestId, job.Load.Label, job.Load.TimeoutMs = query, id[:], b.label, time.Until(deadline).Milliseconds()
	if b.lease != nil {
		job.Load.Turn = b.lease.NextAttempt()
	}
	reply, err := b.exchange(&bepb.InsertRequest{Job: job})
	if b.failed != nil && doriserr.Is(err, doriserr.LabelExists) {
		// Clients take "already been used" for success, but a lost attempt may hold the label.
		return dispatch.WithLookup(fmt.Errorf("the statement stored no rows, and label [%s] is not free for another attempt (CANCEL LOAD ends a lost one): %s",
			b.label, b.failed.Error()), b.db, b.label)
	}
	b.failed = err
	if err != nil {
		return err
	}
	b.outcome = reply.Outcome
	b.result = insert.Result{
		Loaded: int(reply.Loaded), Filtered: int(reply.Filtered), FirstError: string(reply.FirstError), FirstID: reply.FirstId,
		Unconverted: int(reply.Unconverted), FirstUnconverted: string(reply.FirstUnconverted), ShortYear: reply.ShortYear,
		SkippedDeletes: int(reply.SkippedDeletes),
	}
	return nil
}

func (b *backendInsert) exchange(r *bepb.InsertRequest) (*bepb.InsertReply, error) {
	// After io.EOF, Recv reports why the stream ended.
	if err := b.stream.Send(r); err != nil && !errors.Is(err, io.EOF) {
		return nil, doriserr.FromStatus(err)
	}
	reply, err := b.stream.Recv()
	return reply, doriserr.FromStatus(err)
}
