package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/query/duck"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/insert"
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

func (s *Session) bindUpdate(ctx context.Context, sql []byte) (*boundUpdate, error) {
	var stmt *syntax.Change
	err := s.translating(ctx, sql, func() (err error) {
		stmt, err = change.Parse(string(sql), s.vars.DB, s.vars.NoBackslashEscapes())
		return err
	})
	if err == nil {
		err = s.user.CatchUp(ctx)
	}
	if err := cmp.Or(s.checkModes(sql, nil), err); err != nil {
		return nil, err
	}
	env := s.changeEnv()
	u := &boundUpdate{sql: sql, stmt: stmt, db: stmt.Target.DB, env: env.SQL}
	scope := meta.Scope{DB: u.db, Table: stmt.Target.Name}
	if err := cmp.Or(s.user.Check(stmt.Verb(), scope), s.user.Check("SELECT", scope)); err != nil {
		return nil, err
	}
	switch _, u.table, err = s.srv.Catalog.BaseTable(u.db, stmt.Target.Name); {
	case err != nil:
	case s.vars.Bool("sql_safe_updates") && stmt.Limit == nil && !namesKey(u.table, stmt.Where):
		err = doriserr.New(doriserr.UnsafeUpdate, "You are using safe update mode: name a key column in WHERE, add a LIMIT, or SET sql_safe_updates = 0")
	case u.table.Keys == meta.UniqueKeys:
		err = s.translating(ctx, sql, func() (err error) {
			u.Update, err = change.NewUpdate(env, u.table, stmt)
			return err
		})
	case !stmt.Delete:
		err = doriserr.New(doriserr.Analysis, "Only unique table could be updated. UPDATE needs a UNIQUE KEY, which %s lacks", u.table.Name)
	case !change.OneTable(stmt) || stmt.OrderBy != nil || stmt.Limit != nil:
		err = doriserr.New(doriserr.Unsupported, "DELETE from %s takes PARTITION and WHERE, and no other clause", modelName(u.table))
	}
	if err == nil && stmt.TooLong && (u.Update == nil || u.ByKey() == nil) {
		err = syntax.ErrTooLong
	}
	return u, err
}

// translateFor translates a query of u. That names its table, and after a RENAME the name
// may belong to another one, whose rows must not be written into u's.
func (s *Session) translateFor(ctx context.Context, u *boundUpdate, query syntax.Query) (*translate.Translated, error) {
	tr, err := s.translateTree(ctx, u.sql, query, u.env)
	if err == nil && !slices.ContainsFunc(tr.Tables, func(r logical.TableRef) bool {
		return r.Table.ID == u.table.ID && r.Table.Name == u.table.Name && r.Table.SchemaVersion == u.table.SchemaVersion
	}) {
		return nil, doriserr.New(doriserr.SchemaChanged, "table %s was altered or replaced during the statement, try again", u.table.Name)
	}
	return tr, err
}

func (s *Session) changeEnv() change.Env {
	env := s.env()
	env.AnyGrouped, env.Changes = false, true
	return change.Env{
		SQL: env, FoundRows: s.info.FoundRows(),
		Engine: func() (*duck.DB, error) { return s.srv.formulas.open(s.srv) },
		Warn:   func(text string) { s.user.WarnOnce(text) },
	}
}

// update runs an UPDATE or a DELETE, and returns the affected rows.
func (s *Session) update(ctx context.Context, id [16]byte, sql []byte, w *output) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, s.vars.InsertTimeout())
	defer cancel()
	ctx, end := w.UntilGone(ctx)
	defer end()
	for try := 1; ; try++ {
		u, err := s.bindUpdate(ctx, sql)
		if err == nil {
			err = s.checkWritable()
		}
		if err == nil {
			err = s.awaitWrites(ctx, u.table)
		}
		if err != nil {
			return 0, err
		}
		if u.Update == nil {
			if err := s.deleteWhere(ctx, u, w); !doriserr.Is(err, doriserr.SchemaChanged) || try == planTries {
				return 0, err
			}
			continue
		}
		n, err := s.runUpdate(ctx, id, u)
		if doriserr.Is(err, doriserr.SchemaChanged) && try < planTries {
			continue
		}
		if err != nil {
			return 0, err
		}
		s.warnOfUndeletedHistory(ctx, u)
		info := ""
		if !u.stmt.Delete {
			info = fmt.Sprintf("Rows matched: %d  Changed: %d  Warnings: %d", n.Matched, n.Changed, len(s.user.Warnings))
		}
		return int64(n.Affected), w.OK(uint64(n.Affected), uint64(len(s.user.Warnings)), info)
	}
}

func (s *Session) runUpdate(ctx context.Context, id [16]byte, u *boundUpdate) (n change.Counts, err error) {
	if step := u.ByKey(); step != nil {
		n, err = s.runStep(ctx, u.table, step, "")
		switch {
		case !u.Moves(err):
			return n, err
		case u.stmt.TooLong:
			return n, syntax.ErrTooLong
		}
	}
	if !s.joinTransaction() {
		return s.updateUnderLease(ctx, id, u)
	}
	tr, err := s.translateFor(ctx, u, u.Query(0))
	if err == nil {
		err = s.awaitAcknowledged(ctx, storedTables(tr)...)
	}
	if err != nil {
		return n, err
	}
	step, err := s.findRows(ctx, id, u, tr, rowBuffer{maxRows: change.MaxRows, maxBytes: foundBytes}, s.txn)
	if err != nil {
		return n, err
	}
	return s.txn.Do(ctx, step)
}

// runStep adds a step to the open transaction, or commits it.
func (s *Session) runStep(ctx context.Context, t *meta.Table, step *change.Step, label string) (n change.Counts, err error) {
	defer func() {
		if err == nil { // or else a batch may still be running the step
			s.warnShortYear(step.ShortYear())
		}
	}()
	if !s.joinTransaction() {
		n, reply, err := s.srv.changes.Commit(ctx, change.Request{Steps: []*change.Step{step}, Label: label, Visible: s.visibleWait()})
		s.warnInvisible(reply)
		return n, err
	}
	if err := s.awaitAcknowledged(ctx, t); err != nil {
		return n, err
	}
	err = s.txn.labeled(label, func() (err error) {
		n, err = s.txn.Do(ctx, step)
		return err
	})
	return n, err
}

// updateUnderLease finds and changes rows while no other statement writes to their table.
func (s *Session) updateUnderLease(ctx context.Context, id [16]byte, u *boundUpdate) (n change.Counts, err error) {
	limit, room := bulkRows, rowBuffer{maxRows: bulkRows - 1, maxBytes: bulkBytes}
	if u.MayMove() {
		limit, room = 0, rowBuffer{maxRows: change.MaxRows, maxBytes: foundBytes}
	}
	tr, err := s.translateFor(ctx, u, u.Query(limit))
	// These waits come before the lease, under which the table's writers would wait as well. The lease
	// itself follows the acknowledged rows of its table.
	if err == nil {
		others := slices.DeleteFunc(storedTables(tr), func(t *meta.Table) bool { return t.ID == u.table.ID })
		err = dispatch.NotStored(s.awaitAcknowledged(ctx, others...))
	}
	if err == nil {
		err = s.awaitWritesFor(ctx, tr)
	}
	if err != nil {
		return n, err
	}
	reply, err := s.srv.Dispatch.WithLease(ctx, dispatch.LeaseRequest{Read: []*meta.Table{u.table}, Visible: s.visibleWait()}, func(ctx context.Context, t *dispatch.Lease) error {
		step, err := s.findRows(ctx, id, u, tr, room, changeStore{s.srv})
		if errors.Is(err, change.ErrTooLarge) && !u.MayMove() {
			n, err = s.updateInBulk(ctx, t, u)
		} else if err == nil {
			rows, counts := step.Found()
			t.Write(u.table, rows)
			n = counts
		}
		return err
	})
	s.warnInvisible(reply)
	return n, err
}

// findRows runs the translation of u.Query.
func (s *Session) findRows(ctx context.Context, id [16]byte, u *boundUpdate, tr *translate.Translated, out rowBuffer, from change.Reader) (*change.Step, error) {
	out.budget = s.info.Budget
	defer func() { out.budget.Give(out.taken) }()
	if err := s.withQuery(ctx, id, tr, func(r *dispatch.Query) error { return s.srv.Dispatch.Read(ctx, r, out.sink()) }); err != nil {
		return nil, err
	}
	step, err := u.Found(ctx, out.rows, from)
	if err == nil {
		s.warnShortYear(step.ShortYear())
	}
	return step, err
}

// updateInBulk writes every row that matches, and so counts all as changed.
func (s *Session) updateInBulk(ctx context.Context, t *dispatch.Lease, u *boundUpdate) (n change.Counts, err error) {
	columns, query, err := u.Bulk()
	if err != nil {
		return n, err
	}
	tr, err := s.translateFor(ctx, u, query)
	if err != nil {
		return n, err
	}
	c := &cachedTarget{header: &insert.Header{Columns: columns}, db: u.db, table: u.table}
	if c.target, err = insert.NewTarget(u.table, columns, u.env.Now, s.vars.Location(), true); err != nil {
		return n, err
	}
	res, err := s.insertInLease(ctx, t, c, s.newID(), u.env.Now, tr)
	s.warnShortYear(res.ShortYear)
	return change.Counts{Matched: res.Loaded, Changed: res.Loaded, Affected: res.Loaded}, err
}

func (s *Session) visibleWait() time.Duration {
	return time.Duration(s.vars.Int("insert_visible_timeout_ms")) * time.Millisecond
}

func (s *Session) warnInvisible(reply *bepb.LoadReply) {
	s.written.Add(reply)
	if reply != nil && txn.State(reply.State) != txn.Visible {
		s.user.Warn(fmt.Sprintf("transaction %d is committed, and its rows will be visible later", reply.TxnId))
	}
}

func (s *Session) explainUpdate(ctx context.Context, id [16]byte, sql []byte) ([]string, error) {
	u, err := s.bindUpdate(ctx, sql)
	if err != nil {
		return nil, err
	}
	head := u.stmt.Verb() + " " + u.db + "." + u.table.Name
	switch {
	case u.Update == nil:
		where := ""
		if u.stmt.Where != nil {
			where = u.stmt.Where.Source().Text
		}
		return []string{head + " BY STORED PREDICATE", "  " + where}, nil
	case u.ByKey() != nil:
		return []string{head + " BY KEY"}, nil
	}
	lines, err := s.explainQuery(ctx, id, sql, u.Query(0), false)
	return append([]string{head + " BY QUERY"}, lines...), err
}
