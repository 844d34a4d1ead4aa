package exec

import (
	"context"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
)

// checkDistinct fails if some of the rows that CREATE TABLE ... AS has loaded have replaced others.
func (in *inserter) checkDistinct(ctx context.Context, db string, t *meta.Table, loaded int) error {
	n, err := in.countRows(ctx, db, t)
	if err == nil && n < int64(loaded) {
		return doriserr.New(doriserr.DuplicateEntry, "Duplicate entry for key 'PRIMARY': the query has %d rows, but only %d different keys", loaded, n)
	}
	return err
}

// countRows needs no privilege, since a user who may only load gets this check too.
func (in *inserter) countRows(ctx context.Context, db string, t *meta.Table) (int64, error) {
	query := selectOf(&syntax.Call{Name: "count", Star: true})
	query.From = []syntax.Table{&syntax.TableName{DB: db, Name: t.Name}}
	env := in.translator.env()
	env.Catalog = translate.Tables{t.Name: t}
	tr, err := translate.Query(query, env)
	if err != nil {
		return 0, err
	}
	out := in.reader.newBuffer(1, 1<<10)
	defer out.Release()
	if err := in.reader.readForWrite(ctx, in.newID(), tr, out.sink()); err != nil {
		return 0, err
	}
	return out.rows.Col(0).Int64(0), nil
}
