package exec

import (
	"context"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/result"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// selector runs SELECT statements, and sends their rows to the client.
type selector struct {
	*caller
	translator *translator
	reader     *reader
	evaluator  *evaluator
	txns       *transactions
	points     *pointReader
}

// run runs a SELECT, and returns the number of rows sent. A change of a table's schema
// fails the query before any part of its result is sent, so the query can run again.
func (sel *selector) run(ctx context.Context, id [16]byte, sql []byte, w *output) (int64, error) {
	return retryOnSchemaChange(func() (int64, error) { return sel.runOnce(ctx, id, sql, w) })
}

// planTries is how often a statement is planned at most, if the schema of its table keeps changing.
const planTries = 3

// retryOnSchemaChange runs a statement, and runs it again if the schema of a table has changed meanwhile.
func retryOnSchemaChange(run func() (int64, error)) (int64, error) {
	for try := 1; ; try++ {
		rows, err := run()
		if !doriserr.Is(err, doriserr.SchemaChanged) || try == planTries {
			return rows, err
		}
	}
}

// runOnce answers a SELECT in the cheapest way: by key, from constants, with tickets for a scan, or by running it.
func (sel *selector) runOnce(ctx context.Context, id [16]byte, sql []byte, w *output) (_ int64, err error) {
	ctx, finish := sel.queryContext(ctx)
	defer finish(&err)
	rows, tree, done, err := sel.points.shortCircuit(ctx, sql, w)
	if done {
		return rows, err
	}
	env := sel.translator.clientEnv()
	tr, err := sel.evaluator.translateLocking(ctx, sql, tree, env)
	lock := err == nil && tr.Locks && sel.txns.join()
	if lock && tr.Outfile != nil {
		err = doriserr.New(doriserr.Unsupported, "FOR UPDATE is not supported with INTO OUTFILE")
	}
	if err == nil {
		err = sleep(ctx, tr.Sleep, w)
	}
	if err != nil {
		return 0, err
	}
	if tr.Outfile != nil {
		return sel.export(ctx, id, tr, w)
	}
	if tr.NoTable && tr.Constant != nil {
		return int64(tr.Constant.Rows()), w.sendBlock(plannedColumns(tr, tr.Constant.Types()), tr.Constant)
	}
	done, err = sel.split(ctx, id, tr, w)
	if done {
		return 0, err
	}
	ctx, end := w.UntilGone(ctx)
	defer end()
	return w.sendRows(tr, func(out dispatch.Sink) error {
		if countSchemaTables(tr) == len(tr.Tables) && !tr.NoTable {
			return sel.reader.querySchema(ctx, tr, out)
		}
		return sel.reader.withQueryForClient(ctx, id, tr, func(r *dispatch.Query) error {
			if lock && !tr.NoTable {
				return sel.readLocking(ctx, r, out)
			}
			return sel.readProfiled(ctx, r, sql, out)
		})
	})
}

// readProfiled runs a client's query, and keeps its profile if the session asks for that.
func (sel *selector) readProfiled(ctx context.Context, r *dispatch.Query, sql []byte, out dispatch.Sink) error {
	start := time.Now()
	r.Profile = sel.vars.Bool("enable_profile") && !r.Statement.Hidden
	r.Sees = sel.user.Sees
	err := sel.srv.Dispatch.Read(ctx, r, out)
	if err == nil && r.Profile {
		sel.srv.Show.AddProfile(sel.user, r.ID, sql, start, r.Explain())
	}
	return err
}

// sleep waits for a statement's calls of sleep(), holding nothing but its connection.
func sleep(ctx context.Context, d time.Duration, w *output) error {
	if d == 0 {
		return nil
	}
	ctx, end := w.UntilGone(ctx)
	defer end()
	retry.Sleep(ctx, d)
	return context.Cause(ctx)
}

// readLocking runs a SELECT ... FOR UPDATE, and has the commit check that the query still gives the same rows.
func (sel *selector) readLocking(ctx context.Context, r *dispatch.Query, out dispatch.Sink) error {
	tables, err := sel.lockedTables(ctx, r.Statement)
	if err != nil {
		return err
	}
	return sel.txns.readAndHold(ctx, r, tables, out, "the result of its SELECT ... FOR UPDATE")
}

// readAndHold runs a query of some tables, and fails the commit if it then gives other rows, which what describes.
func (tx *transactions) readAndHold(ctx context.Context, r *dispatch.Query, tables []*meta.Table, out dispatch.Sink, what string) error {
	size := change.TranslationFactor * len(r.Statement.SQL)
	for _, blocks := range r.Blocks {
		size += len(blocks[0])
	}
	var sum uint64
	first := dispatch.Sink{Columns: out.Columns, Block: func(b *block.Block) error {
		sum += digest(b)
		return out.Block(b)
	}}
	check := change.Check{Tables: tables, Verify: func(ctx context.Context) error {
		left := sum
		again := dispatch.Sink{Block: func(b *block.Block) error {
			left -= digest(b)
			return nil
		}}
		r.ID = queryID(tx.newID())
		if err := tx.srv.Dispatch.Read(ctx, r, again); err != nil || left == 0 {
			return err
		}
		return change.Lost("another one changed %s", what)
	}}
	before := tx.open.Mark()
	if err := tx.open.Require(check, size); err != nil {
		return err
	}
	err := tx.srv.Dispatch.Read(ctx, r, first)
	if err != nil {
		tx.open.Rewind(before)
	}
	return err
}

func (sel *selector) lockedTables(ctx context.Context, tr *translate.Translated) (tables []*meta.Table, err error) {
	for _, ref := range tr.Tables {
		if ref.Files != nil || access.IsSchema(ref.DB) {
			return nil, doriserr.New(doriserr.Unsupported, "FOR UPDATE is not supported on files and %s", meta.InformationSchema)
		}
		if err := sel.txns.mayLock(ctx, ref.DB, ref.Table); err != nil {
			return nil, err
		}
		tables = append(tables, ref.Table)
	}
	return tables, nil
}

// digest hashes rows regardless of their order: the digests of blocks add up.
func digest(b *block.Block) uint64 {
	ids := make([]int32, b.NumCols())
	for i := range ids {
		ids[i] = int32(i)
	}
	return b.SumRows(ids)
}

// describe returns the columns of a query without running it, or none for INTO OUTFILE. Parameters count as NULL.
// With exact, describe asks the engine for the types that the translation does not know.
func (sel *selector) describe(ctx context.Context, sql []byte, exact bool) ([]result.Column, error) {
	env := sel.translator.clientEnv()
	env.Params = true
	tr, err := sel.translator.translate(ctx, sql, nil, env)
	if err != nil || tr.Outfile != nil {
		return nil, err
	}
	var types []value.Type
	switch {
	case !exact:
	case tr.NoTable && tr.Constant != nil:
		types = tr.Constant.Types()
	case slices.ContainsFunc(tr.Columns, func(c translate.Column) bool { return c.Table == "" || c.Type.Kind == value.Invalid }):
		types, _ = sel.translator.resultTypes(ctx, tr) // the engine gives its error again when the query runs
	}
	return plannedColumns(tr, types), nil
}

// explain shows how a SELECT runs: by key, or as a query. With analyze it reads the rows.
func (sel *selector) explain(ctx context.Context, id [16]byte, sql []byte, analyze bool) ([]string, error) {
	var err error
	q, ok := sel.points.recognize(ctx, sql)
	if ok && analyze {
		ok, err = sel.points.readPoints(ctx, q, nil)
	} else if ok {
		err = sel.user.CatchUp(ctx)
		ok = !sel.points.isBarred(q)
	}
	switch {
	case err != nil:
		return nil, err
	case ok:
		return q.Explain(), nil
	}
	return sel.reader.explain(ctx, id, sql, q.tree, analyze)
}
