package exec

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"dorisgo/block"
	"dorisgo/fe/access"
	"dorisgo/fe/show"
	"dorisgo/meta"
	"dorisgo/query/duck"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// translator parses and translates queries with the caller's privileges and variables.
type translator struct {
	*caller
	// foundRows and rowCount are the values of found_rows() and row_count(). The session sets them.
	foundRows, rowCount int64
	// changes is translate.Env.Changed.
	changes func(*meta.Table) (bool, []block.Predicate)
}

// env returns what a statement depends on besides its text.
func (tl *translator) env() *translate.Env {
	env := tl.user.Env()
	env.FoundRows, env.RowCount, env.Changed = tl.foundRows, tl.rowCount, tl.changes
	return env
}

// clientEnv returns the env of a statement whose rows go to the client.
func (tl *translator) clientEnv() *translate.Env {
	env := tl.env()
	env.TopLevel, env.Client = true, &translate.Client{SelectLimit: tl.vars.Int("sql_select_limit")}
	return env
}

// longQuery is the size from which queries wait for a slot to be translated, which
// takes up to a hundred times the memory of the text.
const longQuery = 16 << 10

// maxLongQueries is the number of those slots.
const maxLongQueries = 2

// withRoom calls f when the frontend has room to translate sql.
func (tl *translator) withRoom(ctx context.Context, sql []byte, f func() error) error {
	if len(sql) >= longQuery {
		leave, err := tl.srv.long.Enter(tl.asUser(ctx))
		if err != nil {
			return fmt.Errorf("the query waited for long ones to be translated: %w", ctx.Err())
		}
		defer leave()
	}
	return f()
}

// translate translates the query q, which was parsed from sql. If q is nil, translate parses sql itself.
func (tl *translator) translate(ctx context.Context, sql []byte, q syntax.Query, env *translate.Env) (tr *translate.Translated, err error) {
	tables := &readableCatalog{user: tl.user, catchUp: sync.OnceValue(func() error { return tl.user.CatchUp(ctx) })}
	env.Catalog = tables
	if env.Files == nil {
		env.Files = func(call *logical.FileCall) error { return tl.bindFiles(tl.asUser(ctx), call) }
	}
	err = tl.withRoom(ctx, sql, func() (err error) {
		env := *env // a transaction keeps the original beyond this statement
		env.Ended = ctx.Err
		if !env.Params {
			env.Fold = func(sql string) (*block.Block, error) { return tl.fold(ctx, sql) }
		}
		if q == nil {
			q, err = syntax.ParseQuery(string(sql), tl.vars.NoBackslashEscapes())
			if err != nil {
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
			tl.user.WarnOnce(w)
		}
	}
	return tr, err
}

// resultTypes asks the frontend's engine for the types of a query over empty tables, since the translation
// does not know every type. With an error, resultTypes returns the types that the translation knows.
func (tl *translator) resultTypes(ctx context.Context, tr *translate.Translated) ([]value.Type, error) {
	q := localQuery("SELECT * FROM ("+tr.SQL+") LIMIT 0", tr)
	for _, ref := range tr.Tables {
		q.Tables = append(q.Tables, duck.TableInput{Name: ref.Name, Columns: ref.Stored()})
	}
	engine, err := tl.srv.schema.open(tl.srv)
	if err != nil {
		return q.Types, err
	}
	rows, err := engine.Query(tl.asUser(ctx), q)
	if err != nil {
		return q.Types, err
	}
	defer rows.Close()
	return value.Types(rows.Columns()), nil
}

// readableCatalog shows a query only the tables that the user may read, so that no error names the columns of other tables.
type readableCatalog struct {
	user *access.User
	// catchUp waits for the catalog at the first table, so that a query without tables does not wait.
	catchUp func() error
	// refused holds the error for the first table that the user may not read.
	refused error
}

// Table implements translate.Catalog.
func (r *readableCatalog) Table(db, name string) (t *meta.Table, database bool) {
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
