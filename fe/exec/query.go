package exec

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/result"
	"dorisgo/fe/show"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/query/plan"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// replanningQuery is query, again if a table changed on the way. That refusal comes before any
// part of a result.
func (s *Session) replanningQuery(ctx context.Context, id [16]byte, sql []byte, w *output) (rows int64, err error) {
	for range planTries {
		if rows, err = s.query(ctx, id, sql, w); !doriserr.Is(err, doriserr.SchemaChanged) {
			break
		}
	}
	return rows, err
}

// query runs a SELECT. It returns the rows sent.
func (s *Session) query(ctx context.Context, id [16]byte, sql []byte, w *output) (_ int64, err error) {
	ctx, finish := s.queryContext(ctx)
	defer finish(&err)
	rows, tree, done, err := s.shortCircuit(ctx, sql, w)
	if done {
		return rows, err
	}
	env := s.clientEnv()
	env.Client.Splits = w.isFlight()
	tr, err := s.translateLocking(ctx, sql, tree, env)
	lock := err == nil && tr.Locks && s.joinTransaction()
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
		return s.export(ctx, id, tr, w)
	}
	if tr.NoTable && tr.Constant != nil {
		cols := make([]result.Column, len(tr.Columns))
		for i := range cols {
			cols[i] = column(&tr.Columns[i], tr.Constant.Col(i).Type())
		}
		return int64(tr.Constant.Rows()), s.sendBlock(w, cols, tr.Constant)
	}
	if done, err := s.split(ctx, id, tr, w); done {
		return 0, err
	}
	ctx, end := w.UntilGone(ctx)
	defer end()
	return s.sendRows(w, tr, func(out dispatch.Sink) error {
		if overSchema(tr) == len(tr.Tables) && !tr.NoTable {
			return s.querySchema(ctx, tr, out)
		}
		return s.withQuery(ctx, id, tr, func(r *dispatch.Query) error {
			if lock && !tr.NoTable {
				return s.readLocking(ctx, r, out)
			}
			return s.readProfiled(ctx, r, sql, out)
		})
	})
}

// queryContext ends at a query's time limit. finish releases it, and names the timeout in place
// of whatever failed because of it.
func (s *Session) queryContext(ctx context.Context) (_ context.Context, finish func(*error)) {
	limit, _ := s.vars.SelectTimeout()
	deadline := time.Now().Add(limit)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	return ctx, func(err *error) {
		cancel()
		*err = s.timedOut(*err, deadline)
	}
}

// timedOut names the time limit in place of an error that came after its deadline.
func (s *Session) timedOut(err error, deadline time.Time) error {
	if err != nil && doriserr.KindOf(err) != doriserr.Unknown && !time.Now().Before(deadline) {
		limit, variable := s.vars.SelectTimeout()
		return doriserr.New(doriserr.Timeout, "query timeout after %s: see %s", limit, variable)
	}
	return err
}

// withQuery prepares a query for backends, once the writes that it must see are visible.
// It is valid until use returns.
func (s *Session) withQuery(ctx context.Context, id [16]byte, tr *translate.Translated, use func(*dispatch.Query) error) error {
	if err := s.awaitWritesFor(ctx, tr); err != nil {
		return err
	}
	return s.withQueryNow(ctx, id, tr, use)
}

// withQueryNow is withQuery without the wait.
func (s *Session) withQueryNow(ctx context.Context, id [16]byte, tr *translate.Translated, use func(*dispatch.Query) error) (err error) {
	counts := sync.OnceValue(func() map[int64]int64 { return s.srv.Dispatch.ReportedRows(ctx, tr) })
	r := &dispatch.Query{Query: plan.Query{
		ID: queryID(id), Statement: tr, User: s.vars.User, GatherLimit: s.vars.Int("query_gather_limit_bytes"),
		Rows: func(table int64) int64 { return counts()[table] },
	}}
	size := 0
	defer func() { s.info.Budget.Give(size) }()
	if r.Blocks, err = s.schemaBlocks(ctx, tr, &size); err != nil {
		return err
	}
	if err := s.addUncommitted(ctx, r, &size); err != nil {
		return err
	}
	err = use(r)
	s.warnShortYear(r.ShortYear)
	return err
}

// longQuery is the size from which queries wait for a slot to be translated, which
// takes up to a hundred times the memory of the text.
const longQuery = 16 << 10

// translating calls f when there is room to translate sql.
func (s *Session) translating(ctx context.Context, sql []byte, f func() error) error {
	if len(sql) >= longQuery {
		select {
		case s.srv.long <- struct{}{}:
			defer func() { <-s.srv.long }()
		case <-ctx.Done():
			return fmt.Errorf("the query waited for long ones to be translated: %w", ctx.Err())
		}
	}
	return f()
}

// translate parses and translates a query with the user's privileges.
func (s *Session) translate(ctx context.Context, sql []byte, env *translate.Env) (*translate.Translated, error) {
	return s.translateTree(ctx, sql, nil, env)
}

// translateTree is translate for a tree that was made of sql. If it is nil, sql is parsed.
func (s *Session) translateTree(ctx context.Context, sql []byte, q syntax.Query, env *translate.Env) (tr *translate.Translated, err error) {
	tables := &readable{user: s.user, catchUp: sync.OnceValue(func() error { return s.user.CatchUp(ctx) })}
	env.Catalog = tables
	if env.Files == nil {
		env.Files = func(call *logical.FileCall) error { return s.bindFiles(ctx, call) }
	}
	err = s.translating(ctx, sql, func() (err error) {
		env := *env // a transaction keeps the original beyond this statement
		env.Ended = ctx.Err
		if !env.Params {
			env.Fold = func(sql string) (*block.Block, error) { return s.fold(ctx, sql) }
		}
		if q == nil {
			if q, err = syntax.ParseQuery(string(sql), s.vars.NoBackslashEscapes()); err != nil {
				return err
			}
		}
		tr, err = translate.Query(q, &env)
		return err
	})
	if tables.refused != nil {
		return nil, tables.refused
	}
	if err == nil && !env.Params {
		for _, w := range tr.Warnings {
			s.user.WarnOnce(w)
		}
	}
	return tr, err
}

// readable is the catalog as a query sees it: with the tables that the user may read. Of
// others not even the columns show, in errors.
type readable struct {
	user *access.User
	// catchUp is the session's, once: a query without tables does not wait.
	catchUp func() error
	// refused is why the first table that was refused cannot be read.
	refused error
}

// Table implements translate.Catalog.
func (r *readable) Table(db, name string) (t *meta.Table, database bool) {
	if !show.NeedsCatalog(db, name) {
		return show.SchemaTable(db, name), true
	}
	err := r.catchUp()
	if err == nil {
		err = r.user.Check("SELECT", meta.Scope{DB: db, Table: name})
	}
	if err != nil {
		r.refused = cmp.Or(r.refused, err)
		return nil, true
	}
	return r.user.Catalog.Table(db, name)
}

// plannedColumns are the columns of a result as the translation knows them.
func plannedColumns(tr *translate.Translated) []result.Column {
	cols := make([]result.Column, len(tr.Columns))
	for i := range cols {
		cols[i] = column(&tr.Columns[i], tr.Columns[i].Type)
	}
	return cols
}

// column is a column of a result whose type is known.
func column(c *translate.Column, typ value.Type) result.Column {
	if typ.Kind == value.LargeInt && c.Computed {
		// A LARGEINT travels as a string, which clients do not take for a number. Its digits
		// are those of a DECIMAL, as which MySQL sends a sum.
		typ = value.Type{Kind: value.Decimal, Precision: value.MaxDecimalPrecision + 1}
	}
	return result.Column{
		Name: c.Name, Type: typ, Schema: c.DB, Table: c.Table, OrgName: c.OrgName,
		OrgTable: c.Stored.Table, NotNull: c.Stored.NotNull, Key: c.Stored.Key, AutoIncrement: c.Stored.AutoIncrement,
	}
}

// sendRows writes to the client what read gives its sink, and returns the number of rows.
func (s *Session) sendRows(w *output, tr *translate.Translated, read func(dispatch.Sink) error) (rows int64, err error) {
	err = read(dispatch.Sink{
		Columns: func(given []value.Column) error { return s.beginRows(w, resultColumns(tr, given)) },
		Block: func(b *block.Block) error {
			rows += int64(b.Rows())
			return s.writeBlock(w, b)
		},
	})
	if err == nil {
		err = w.to.End(uint64(len(s.user.Warnings)))
	}
	return rows, err
}

// readProfiled runs a client's query, and keeps its profile if the session asks for that.
func (s *Session) readProfiled(ctx context.Context, r *dispatch.Query, sql []byte, out dispatch.Sink) error {
	start := time.Now()
	r.Profile = s.vars.Bool("enable_profile") && s.seesPlan(r.Statement)
	r.Sees = s.user.Sees
	err := s.srv.Dispatch.Read(ctx, r, out)
	if err == nil && r.Profile {
		s.srv.Show.AddProfile(s.user, r.ID, sql, start, r.Explain())
	}
	return err
}

// resultColumns are the columns by what the engine gave, with the names and
// parameters that the translation knows.
func resultColumns(tr *translate.Translated, given []value.Column) []result.Column {
	cols := make([]result.Column, len(given))
	for i, c := range given {
		cols[i] = result.Column{Name: c.Name, Type: c.Type}
		if i < len(tr.Columns) {
			cols[i] = column(&tr.Columns[i], c.Type)
		}
	}
	return cols
}

// env is what a statement of this session depends on besides its text.
func (s *Session) env() *translate.Env {
	env := s.user.Env()
	env.FoundRows, env.RowCount, env.Changed = s.foundRows, s.rowCount, s.hasWritten
	return env
}

// clientEnv is env for a statement whose rows go to the client.
func (s *Session) clientEnv() *translate.Env {
	env := s.env()
	env.TopLevel, env.Client = true, &translate.Client{SelectLimit: s.vars.Int("sql_select_limit")}
	return env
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
