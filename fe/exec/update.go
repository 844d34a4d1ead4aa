package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/mysql"
	"dorisgo/meta"
	"dorisgo/query/duck"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
)

// An UPDATE or DELETE that matches this many rows or bytes is left to a backend.
const (
	bulkRows  = 10_000
	bulkBytes = 16 << 20
)

// foundBytes bounds the rows that a statement may find if no backend can write them.
const foundBytes = change.MaxBytes / 2

// updater runs UPDATE and DELETE.
type updater struct {
	*caller
	translator *translator
	reader     *reader
	loader     *loader
	txns       *transactions
	// countsMatched says that the client wants matched rows, not changed rows, reported as affected.
	countsMatched bool
}

// boundUpdate is an UPDATE or DELETE that the user may run.
type boundUpdate struct {
	// Update is nil for a DELETE from a table without a UNIQUE KEY.
	*change.Update
	sql   []byte
	stmt  *syntax.Change
	db    string
	table *meta.Table
	env   *translate.Env
}

// run runs an UPDATE or a DELETE, and returns the number of affected rows.
func (up *updater) run(ctx context.Context, id [16]byte, sql []byte, w *output) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, up.vars.InsertTimeout())
	defer cancel()
	ctx, end := w.UntilGone(ctx)
	defer end()
	return retryOnSchemaChange(func() (int64, error) { return up.runOnce(ctx, id, sql, w) })
}

func (up *updater) runOnce(ctx context.Context, id [16]byte, sql []byte, w *output) (int64, error) {
	u, err := up.bind(ctx, sql)
	if err == nil {
		err = up.txns.checkWritable()
	}
	if err == nil {
		err = up.reader.awaitWrites(ctx, u.table)
	}
	if err != nil {
		return 0, err
	}
	if u.Update == nil {
		return up.deleteWhere(ctx, u, w)
	}
	n, err := up.runUpdate(ctx, id, u)
	if err != nil {
		return 0, err
	}
	up.warnOfUndeletedHistory(ctx, u)
	info := ""
	if !u.stmt.Delete {
		info = fmt.Sprintf("Rows matched: %d  Changed: %d  Warnings: %d", n.Matched, n.Changed, w.warnings())
	}
	return int64(n.Affected), w.OK(uint64(n.Affected), w.warnings(), info)
}

// bind parses a statement, finds its table, and checks that the user may run it.
func (up *updater) bind(ctx context.Context, sql []byte) (*boundUpdate, error) {
	var stmt *syntax.Change
	err := up.translator.withRoom(ctx, sql, func() (err error) {
		stmt, err = change.Parse(string(sql), up.vars.DB, up.vars.NoBackslashEscapes())
		return err
	})
	byLease := err == nil && up.mayBindByLease(stmt)
	if byLease {
		err = up.user.CatchUpToWrite(ctx, true)
	} else if err == nil {
		err = up.user.CatchUp(ctx)
	}
	if err != nil {
		return nil, err
	}
	env := up.changeEnv()
	u := &boundUpdate{sql: sql, stmt: stmt, db: stmt.Target.DB, env: env.SQL}
	scope := meta.Scope{DB: u.db, Table: stmt.Target.Name}
	if err := cmp.Or(up.user.Check(stmt.Verb(), scope), up.user.Check("SELECT", scope)); err != nil {
		return nil, err
	}
	_, u.table, err = up.srv.Catalog.BaseTable(u.db, stmt.Target.Name)
	switch {
	case err != nil:
	case up.vars.Bool("sql_safe_updates") && stmt.Limit == nil && !namesKey(u.table, stmt.Where):
		err = doriserr.New(doriserr.UnsafeUpdate, "You are using safe update mode: name a key column in WHERE, add a LIMIT, or SET sql_safe_updates = 0")
	case u.table.Keys == meta.UniqueKeys:
		err = up.translator.withRoom(ctx, sql, func() (err error) {
			u.Update, err = change.NewUpdate(env, u.table, stmt)
			return err
		})
	case !stmt.Delete:
		err = doriserr.New(doriserr.Analysis, "Only unique table could be updated. UPDATE needs a UNIQUE KEY, which %s lacks", u.table.Name)
	case change.Joins(stmt) || stmt.OrderBy != nil || stmt.Limit != nil:
		err = doriserr.New(doriserr.Unsupported, "DELETE from %s takes no join, ORDER BY or LIMIT: choose its rows in WHERE, with IN or EXISTS and a subquery", modelName(u.table))
	}
	if err == nil && stmt.TooLong && (u.Update == nil || !u.NamesKeys()) {
		err = syntax.ErrTooLong
	}
	if err == nil && byLease && (u.Update == nil || !u.NamesKeys()) {
		err = up.user.CatchUp(ctx) // its query may read other tables, which the table lease does not cover
	}
	return u, err
}

// mayBindByLease reports whether a catalog lease spares a statement the question to the leader. A change by key
// that commits by itself reads only under its table lease, which shows all earlier commits.
func (up *updater) mayBindByLease(stmt *syntax.Change) bool {
	return !up.txns.inTransaction() && stmt.Target.Partitions == nil && !up.vars.Bool("enable_strong_consistency_read") && up.srv.Catalog.HasLease()
}

// translateFor translates a query that finds the rows of u. The query names the table, and after a RENAME
// the name may belong to another table, whose rows must not be written into the table of u.
func (up *updater) translateFor(ctx context.Context, u *boundUpdate, query syntax.Query) (*translate.Translated, error) {
	tr, err := up.translator.translate(ctx, u.sql, query, u.env)
	now, _ := up.srv.Catalog.TableByID(u.table.ID)
	altered := now != nil && now.SchemaVersion != u.table.SchemaVersion // the query may name a column that is gone
	if altered || err == nil && !slices.ContainsFunc(tr.Tables, func(r logical.TableRef) bool {
		return r.Table.ID == u.table.ID && r.Table.Name == u.table.Name && r.Table.SchemaVersion == u.table.SchemaVersion
	}) {
		return nil, doriserr.New(doriserr.SchemaChanged, "table %s was altered or replaced during the statement, try again", u.table.Name)
	}
	return tr, err
}

func (up *updater) changeEnv() change.Env {
	env := up.translator.env()
	env.AnyGrouped, env.Changes = false, true
	env.Strict = up.vars.InsertStrict()
	return change.Env{
		SQL: env, User: up.vars.User, FoundRows: up.countsMatched, Programs: up.srv.assignments,
		Engine: func() (*duck.DB, error) { return up.srv.formulas.open(up.srv) },
		Warn:   up.user.WarnOnce, AwaitIDs: up.srv.IDs.Await,
	}
}

// runUpdate changes a UNIQUE KEY table: by key if the condition names whole keys, and otherwise by a query.
func (up *updater) runUpdate(ctx context.Context, id [16]byte, u *boundUpdate) (n change.Counts, err error) {
	if step := u.ByKey(); step != nil {
		n, err = up.runStep(ctx, u.table, step, "", &tokenLog{})
		switch {
		case !u.Moves(err):
			return n, err
		case u.stmt.TooLong:
			return n, syntax.ErrTooLong
		}
	}
	if joined := up.txns.join(); !joined {
		return up.updateUnderLease(ctx, id, u)
	}
	tr, err := up.translateFor(ctx, u, u.Query(0))
	if err == nil {
		err = up.awaitAcknowledged(ctx, storedTables(tr)...)
	}
	if err != nil {
		return n, err
	}
	step, err := up.findRows(ctx, id, u, tr, up.reader.newBuffer(change.MaxRows, foundBytes), up.txns.open)
	if err != nil {
		return n, err
	}
	return up.txns.open.Do(ctx, step)
}

// runStep adds a change by key to the open transaction, or else commits the change with the tokens of log.
func (up *updater) runStep(ctx context.Context, t *meta.Table, step *change.Step, label string, log *tokenLog) (n change.Counts, err error) {
	defer func() {
		if err == nil { // or else a batch may still be running the step
			up.warnShortYear(step.Converted().ShortYear)
		}
	}()
	if joined := up.txns.join(); !joined {
		n, reply, err := up.commitChange(ctx, change.Request{Steps: []*change.Step{step}, Label: label, Visible: up.visibleWait()}, log)
		up.loader.noteCommit(reply)
		return n, err
	}
	if err := up.awaitAcknowledged(ctx, t); err != nil {
		return n, err
	}
	err = up.txns.open.runWithLabel(label, func() (err error) {
		n, err = up.txns.open.Do(ctx, step)
		return err
	})
	return n, err
}

// updateUnderLease finds and changes rows while no other statement writes to their table.
func (up *updater) updateUnderLease(ctx context.Context, id [16]byte, u *boundUpdate) (n change.Counts, err error) {
	limit, room := bulkRows, up.reader.newBuffer(bulkRows-1, bulkBytes)
	if u.MayMove() {
		limit, room = 0, up.reader.newBuffer(change.MaxRows, foundBytes)
	}
	tr, err := up.translateFor(ctx, u, u.Query(limit))
	if err != nil {
		return n, err
	}
	err = up.withLease(ctx, u, tr, func(ctx context.Context, t *dispatch.Lease) error {
		step, err := up.findRows(ctx, id, u, tr, room, changeStore{up.srv})
		if errors.Is(err, change.ErrTooLarge) && !u.MayMove() {
			n, err = up.updateInBulk(ctx, t, u)
		} else if err == nil {
			rows, counts := step.Found()
			t.Write(u.table, rows)
			n = counts
		}
		return err
	})
	return n, err
}

// withLease commits what compute writes into the table of u. tr is the query that finds the rows.
func (up *updater) withLease(ctx context.Context, u *boundUpdate, tr *translate.Translated, compute func(context.Context, *dispatch.Lease) error) error {
	// These waits come before the lease, under which the table's writers would wait as well. The lease
	// itself follows the acknowledged rows of its table.
	others := slices.DeleteFunc(storedTables(tr), func(t *meta.Table) bool { return t.ID == u.table.ID })
	if err := up.awaitAcknowledged(ctx, others...); err != nil {
		return dispatch.NotStored(err)
	}
	if err := up.reader.awaitWrites(ctx, storedTables(tr)...); err != nil {
		return err
	}
	reply, err := up.srv.Dispatch.WithLease(ctx, dispatch.LeaseRequest{Read: []*meta.Table{u.table}, Visible: up.visibleWait()}, compute)
	up.loader.noteCommit(reply)
	return err
}

// findRows runs tr, the translation of u.Query, and returns the change of the rows that it finds.
func (up *updater) findRows(ctx context.Context, id [16]byte, u *boundUpdate, tr *translate.Translated, out *rowBuffer, from change.Reader) (_ *change.Step, err error) {
	out.Share = mysql.Share{Budget: out.Budget} // a lease may run its work again
	defer out.Release()
	step := up.findInRange(ctx, u)
	if step == nil {
		err = up.reader.read(ctx, id, tr, out.sink())
	}
	if step == nil && err == nil {
		step, err = u.Found(ctx, out.rows, from)
	}
	if err == nil {
		up.warnShortYear(step.Converted().ShortYear)
	}
	return step, err
}

// findInRange is findRows without a query, for a short range of keys. It returns nil if the query must run, which also words all errors.
func (up *updater) findInRange(ctx context.Context, u *boundUpdate) *change.Step {
	read := u.Range()
	if read == nil || up.txns.hasWritten(u.table) {
		return nil
	}
	if err := up.srv.Dispatch.Lookup(ctx, nil, read); err != nil || read.TooLarge {
		return nil
	}
	step, err := u.InRange(ctx, read.Rows)
	if err != nil {
		return nil
	}
	return step
}

// updateInBulk has a backend write every row that matches, and so counts all of them as changed.
func (up *updater) updateInBulk(ctx context.Context, lease *dispatch.Lease, u *boundUpdate) (n change.Counts, err error) {
	columns, query, err := u.Bulk()
	if err != nil {
		return n, err
	}
	tr, err := up.translateFor(ctx, u, query)
	if err != nil {
		return n, err
	}
	b := newBackendInsert(up.caller, u.db, u.table, columns, u.env.Now)
	b.lease = lease
	if err := up.reader.withQuery(ctx, up.newID(), tr, func(r *dispatch.Query) error { return b.write(ctx, r) }); err != nil {
		return n, err
	}
	up.warnShortYear(b.result.ShortYear)
	return change.Counts{Matched: b.result.Loaded, Changed: b.result.Loaded, Affected: b.result.Loaded}, lease.Wrote(b.outcome, b.result.Filtered)
}

// explain shows how an UPDATE or DELETE finds its rows.
func (up *updater) explain(ctx context.Context, id [16]byte, sql []byte) ([]string, error) {
	u, err := up.bind(ctx, sql)
	if err != nil {
		return nil, err
	}
	head := u.stmt.Verb() + " " + u.db + "." + u.table.Name
	var query *syntax.Select
	switch {
	case u.Update == nil && up.storedPredicate(ctx, u) == nil:
		query = rowsOf(u, change.NewCover(u.table, u.stmt.Where).Names(), u.stmt.Where)
	case u.Update == nil:
		where := ""
		if u.stmt.Where != nil {
			where = u.stmt.Where.Source().Text
		}
		return []string{head + " BY STORED PREDICATE", "  " + where}, nil
	case u.NamesKeys():
		return []string{head + " BY KEY"}, nil
	default:
		query = u.Query(0)
	}
	lines, err := up.reader.explain(ctx, id, sql, query, false)
	return append([]string{head + " BY QUERY"}, lines...), err
}
