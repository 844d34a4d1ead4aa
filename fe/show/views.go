package show

import (
	"cmp"
	"context"
	"slices"

	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/sql/token"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// retyped gives a view the column types that it has now. They change with what it reads: a
// dump, for one, creates views over placeholders. An invalid view keeps the stored types.
func (s *request) retyped(db string, t *meta.Table) *meta.Table {
	if t.View == nil {
		return t
	}
	types, _, err := translate.BindView(db, t, s.user.Env())
	if err != nil {
		return t
	}
	v := *t
	v.Columns = slices.Clone(t.Columns)
	for i, typ := range types {
		if typ.Kind != value.Invalid {
			v.Columns[i].Type = typ
		}
	}
	return &v
}

// maySeeQuery refuses a user who may not see how a view is defined.
func (s *request) maySeeQuery(db string, v *meta.Table) error {
	return s.user.Check("SHOW CREATE VIEW", meta.Scope{DB: db, Table: v.Name})
}

func showCreateView(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	v, err := s.shownTable(st.Table)
	if err != nil {
		return nil, err
	}
	db := cmp.Or(st.Table.DB, s.user.Vars.DB)
	if v.View == nil {
		return nil, meta.NotView(db, v.Name)
	}
	if err := s.maySeeQuery(db, v); err != nil {
		return nil, err
	}
	if st.Materialized {
		return createMaterialized(v, st.Name)
	}
	return &Result{
		Columns: []string{"View", "Create View", "character_set_client", "collation_connection"},
		Rows:    [][]string{{v.Name, ddl.CreateViewText(v), session.Charset, session.Collation}},
	}, nil
}

// showView lists the views of a table's database that read the table.
func showView(ctx context.Context, s *request, st *ddl.Show) (*Result, error) {
	t, err := s.user.TableOf(st.Table)
	if err != nil {
		return nil, err
	}
	db, all, err := s.tablesOf(st.Table.DB)
	if err != nil {
		return nil, err
	}
	r := &Result{Columns: []string{"View", "Create View"}}
	for _, v := range all {
		if v.View == nil || s.maySeeQuery(db, v) != nil || ctx.Err() != nil {
			continue
		}
		if _, reads, err := translate.BindView(db, v, s.user.Env()); err == nil && slices.Contains(reads, t.ID) {
			r.Rows = append(r.Rows, []string{v.Name, ddl.CreateViewText(v)})
		}
	}
	return r, ctx.Err()
}

func (r *schemaReader) views(db string, v *meta.Table) {
	if v.View == nil {
		return
	}
	query := ""
	if r.s.maySeeQuery(db, v) == nil {
		query = token.ForClient(v.View.Query)
	}
	r.add(internal, db, v.Name, query, "NONE", "NO", v.View.Definer+"@%", "DEFINER", charset, collation)
}
