package exec

import (
	"context"
	"slices"

	"dorisgo/fe/result"
	"dorisgo/query/duck"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// Describe gives the columns of a query without running it. Parameters count as NULL. It gives
// none for INTO OUTFILE.
func (s *Session) Describe(ctx context.Context, sql []byte) (_ []result.Column, err error) {
	defer s.endHints()
	if sql, err = s.preview(sql); err != nil {
		return nil, err
	}
	ctx, finish := s.queryContext(ctx)
	defer finish(&err)
	env := s.clientEnv()
	env.Params = true
	tr, err := s.translate(ctx, sql, env)
	if err != nil || tr.Outfile != nil {
		return nil, err
	}
	cols := plannedColumns(tr)
	var types []value.Type
	switch {
	case tr.NoTable && tr.Constant != nil:
		types = tr.Constant.Types()
	case slices.ContainsFunc(cols, func(c result.Column) bool { return c.Table == "" || c.Type.Kind == value.Invalid }):
		// What the engine refuses here, it refuses again when the query runs.
		types, _ = s.resultTypes(ctx, tr)
	}
	for i := range min(len(cols), len(types)) {
		cols[i] = column(&tr.Columns[i], types[i])
	}
	return cols, ctx.Err()
}

// resultTypes asks the frontend's engine for the types of a query over empty tables: the
// translator does not know every type. With an error come those that it knows.
func (s *Session) resultTypes(ctx context.Context, tr *translate.Translated) ([]value.Type, error) {
	q := &duck.Query{SQL: "SELECT * FROM (" + tr.SQL + ") LIMIT 0"}
	for _, c := range tr.Columns {
		q.Types = append(q.Types, c.Type)
	}
	for _, ref := range tr.Tables {
		q.Tables = append(q.Tables, duck.TableInput{Name: ref.Name, Columns: ref.Stored()})
	}
	engine, err := s.srv.schema.open(s.srv)
	if err != nil {
		return q.Types, err
	}
	rows, err := engine.Query(ctx, q)
	if err != nil {
		return q.Types, err
	}
	defer rows.Close()
	return value.Types(rows.Columns()), nil
}
