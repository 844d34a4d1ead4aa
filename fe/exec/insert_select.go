package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/mysql"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/insert"
	"dorisgo/sql/translate"
)

// insertSelect runs INSERT INTO … SELECT and returns the rows loaded. The rows come to
// this FE only if they are constants, which may join a group, part of a transaction, or
// depend on the rows that their keys have.
func (s *Session) insertSelect(ctx context.Context, c *cachedTarget, st *statement, w *output) (loaded int64, err error) {
	start := time.Now()
	defer func() { s.noteSlow(start, st.id, st.text, loaded, err) }()
	ctx = s.insertContext(ctx, st, meta.OffMode)
	q, end, err := c.header.Query(st.text, s.vars.NoBackslashEscapes())
	if err == nil {
		err = s.parseUpsert(c, st, end)
	}
	if err == nil {
		err = s.prepareAlone(c, st)
	}
	if err != nil {
		return 0, err
	}
	env := s.env()
	env.Instants = c.target.Instants()
	tr, err := s.translateTree(ctx, st.text, q, env)
	if err != nil {
		return 0, err
	}
	if err := c.target.CheckWidth(len(tr.Columns)); err != nil {
		return 0, err
	}
	if _, looks := s.onDuplicate(c, st); !looks && !tr.NoTable && s.txn == nil && (s.vars.Autocommit() || c.commitsAlone()) {
		if err := s.checkQueryPeriods(ctx, c, st.text, q, env, tr); err != nil {
			return 0, err
		}
		stored, err := s.checkToken(c, st, meta.OffMode)
		if err != nil {
			return 0, err
		}
		if stored != nil {
			return 0, s.answer(c, st, &insert.Result{}, stored, w)
		}
		if s.partialUpdate(c) != nil { // it waits for earlier async rows
			var stop context.CancelFunc
			ctx, stop = w.UntilGone(ctx)
			defer stop()
		}
		in := &backendInsert{session: s, target: c, now: env.Now, token: st.token, beginBy: st.beginBy}
		if err := in.run(ctx, st.id, tr); err != nil {
			return 0, err
		}
		return int64(in.result.Loaded), s.answer(c, st, &in.result, in.outcome, w)
	}
	out := &collector{conv: insert.NewConverter(c.target), rows: block.New(c.table.Types()), budget: s.info.Budget}
	if tr.Constant != nil {
		err = out.block(tr.Constant)
	} else {
		err = s.readForWrite(ctx, st.id, tr, dispatch.Sink{Block: out.block})
	}
	out.budget.Give(out.taken) // a transaction takes its own share
	if err != nil {
		return 0, dispatch.NotStored(err)
	}
	if err := s.checkRowPeriods(c, out.rows); err != nil {
		return 0, err
	}
	return s.store(ctx, c, st, s.mode(c.table, c.header, !tr.NoTable), out.rows, out.conv.Result(), w)
}

// collector keeps a result as rows of a table.
type collector struct {
	conv   *insert.Converter
	rows   *block.Block
	budget *mysql.Budget
	// taken is the rows' share of the budget, which the owner gives back.
	taken int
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
	if err := c.budget.Take(size - c.taken); err != nil {
		return err
	}
	c.taken = size
	return nil
}

// backendInsert has the coordinator of a query write the result into a table. Each
// attempt is a transaction of its own, and only one is ever ordered to commit.
type backendInsert struct {
	session *Session
	target  *cachedTarget
	now     time.Time
	// token and beginBy are the statement's.
	token   txn.Token
	beginBy int64
	// lease is set if the backend only writes.
	lease *dispatch.Lease

	// stream, label and result are those of the latest attempt.
	stream bepb.Backend_InsertClient
	label  string
	result insert.Result
	// failed is why the attempt before it failed.
	failed  error
	outcome *bepb.LoadReply
}

// run writes and commits the rows. ctx must have a deadline.
func (in *backendInsert) run(ctx context.Context, id [16]byte, tr *translate.Translated) error {
	ctx, cancel := context.WithCancel(ctx) // ends the streams
	defer cancel()
	s := in.session
	if err := s.awaitAcknowledged(ctx, storedTables(tr)...); err != nil {
		return dispatch.NotStored(err)
	}
	if err := in.write(ctx, id, tr); err != nil {
		return dispatch.NotStored(err)
	}
	err := s.checkFiltered(&in.result)
	if err == nil {
		err = s.endGroups(ctx, in.target)
	}
	if err != nil {
		// Waiting for the abort frees the label for the client's next statement.
		_, _ = in.exchange(&bepb.InsertRequest{Commit: false})
		return err
	}
	reply, err := in.exchange(&bepb.InsertRequest{Commit: true})
	if err != nil {
		return dispatch.CommitError(err, in.target.db, in.label)
	}
	in.outcome = reply.Outcome
	return nil
}

// insertInLease has a backend write the result of a query, which the lease's holder commits.
func (s *Session) insertInLease(ctx context.Context, l *dispatch.Lease, c *cachedTarget, id [16]byte, now time.Time, tr *translate.Translated) (insert.Result, error) {
	in := &backendInsert{session: s, target: c, now: now, lease: l}
	if err := in.write(ctx, id, tr); err != nil {
		return insert.Result{}, err
	}
	return in.result, l.Wrote(in.outcome, in.result.Filtered)
}

// write returns when the replicas have the rows.
func (in *backendInsert) write(ctx context.Context, id [16]byte, tr *translate.Translated) error {
	return in.session.withQuery(ctx, id, tr, func(r *dispatch.Query) error {
		return in.session.srv.Dispatch.Insert(ctx, r, func(stream bepb.Backend_InsertClient, query *bepb.QueryRequest) error {
			in.stream = stream
			return in.attempt(ctx, query)
		})
	})
}

func (in *backendInsert) attempt(ctx context.Context, query *bepb.QueryRequest) error {
	s, c, id := in.session, in.target, in.session.newID()
	in.label = cmp.Or(c.header.Label, txn.InsertLabel(id))
	deadline, _ := ctx.Deadline()
	job := &bepb.InsertJob{
		Query: query, Columns: c.header.Columns, NumbersZero: in.lease == nil && s.numbersZero(c.table),
		NowUs: in.now.UnixMicro(), Zone: s.vars.Location().String(), Strict: c.target.Strict(),
		Load: &bepb.LoadItem{
			RequestId: id[:], TableId: c.table.ID, SchemaVersion: c.table.SchemaVersion, Label: in.label, Partial: s.partialUpdate(c),
			TimeoutMs: time.Until(deadline).Milliseconds(), VisibleMs: s.vars.Int("insert_visible_timeout_ms"), Partitions: c.header.Partitions,
			Temporary: c.header.Temporary, Overwrite: s.overwriteOf(c.header, c.table),
		},
	}
	if in.lease != nil {
		job.Load.Turn = in.lease.NextAttempt()
	}
	putToken(job.Load, in.token, in.beginBy)
	reply, err := in.exchange(&bepb.InsertRequest{Job: job})
	if in.failed != nil && doriserr.Is(err, doriserr.LabelExists) {
		// Clients take "already been used" for success, but a lost attempt may hold the label.
		return dispatch.WithLookup(fmt.Errorf("the statement stored no rows, and label [%s] is not free for another attempt (CANCEL LOAD ends a lost one): %s",
			in.label, in.failed.Error()), c.db, in.label)
	}
	if in.failed = err; err != nil {
		return err
	}
	in.outcome = reply.Outcome
	in.result = insert.Result{
		Loaded: int(reply.Loaded), Filtered: int(reply.Filtered), FirstError: string(reply.FirstError), FirstID: reply.FirstId,
		Unconverted: int(reply.Unconverted), FirstUnconverted: string(reply.FirstUnconverted), ShortYear: reply.ShortYear,
		SkippedDeletes: int(reply.SkippedDeletes),
	}
	return nil
}

func (in *backendInsert) exchange(r *bepb.InsertRequest) (*bepb.InsertReply, error) {
	// After io.EOF, Recv reports why the stream ended.
	if err := in.stream.Send(r); err != nil && !errors.Is(err, io.EOF) {
		return nil, doriserr.FromStatus(err)
	}
	reply, err := in.stream.Recv()
	return reply, doriserr.FromStatus(err)
}
