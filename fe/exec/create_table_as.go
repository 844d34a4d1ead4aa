package exec

import (
	"context"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/meta"
	"dorisgo/query/plan"
	"dorisgo/sql/ddl"
	"dorisgo/sql/insert"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// createTableAs creates a table, fills it, and drops it if that fails. It drops by id, since the
// name may be another table's by then.
func (s *Session) createTableAs(ctx context.Context, id [16]byte, st *ddl.CreateTableAs, w *output) error {
	ctx, cancel := context.WithTimeout(ctx, s.vars.InsertTimeout())
	defer cancel()
	db, err := s.user.DatabaseOf(st.Table.Name)
	if err != nil {
		return err
	}
	h := &insert.Header{DB: db, Table: st.Table.Name.Table}
	if err := s.user.Check("INSERT", meta.Scope{DB: db, Table: h.Table}); err != nil {
		return err
	}
	env := s.env()
	tr, err := s.translate(ctx, []byte(st.Query), env)
	if err != nil {
		return err
	}
	def, err := s.tableFor(ctx, id, st, tr)
	if err != nil {
		return err
	}
	if extra := len(def.Columns) - len(tr.Columns); extra > 0 { // those get their defaults
		for _, c := range def.Columns[extra:] {
			h.Columns = append(h.Columns, c.Name)
		}
	}
	create, err := s.srv.Admin.CreateTable(s.user, def)
	if err != nil {
		return err
	}
	// The catalog changes even if the statement is killed or out of time.
	toEnd := context.WithoutCancel(ctx)
	created, err := s.srv.Admin.Change(toEnd, create)
	if err != nil {
		return err
	}
	if created.Existed {
		return w.OK(0, 0, "")
	}
	in, err := s.fill(ctx, id, h, created.ID, tr, env.Now)
	if err == nil {
		return s.answer(in.target, &statement{id: id}, &in.result, in.outcome, w)
	}
	if _, left := s.srv.Admin.Change(toEnd, &meta.DropTable{DB: db, Name: h.Table, TableID: created.ID, IfExists: true, Force: true}); left != nil {
		return doriserr.New(doriserr.KindOf(err), "%s. Table %s may be left behind, drop it: %s", err, h.Table, left)
	}
	if doriserr.Is(err, doriserr.Unknown) {
		return doriserr.New(doriserr.Internal, "table %s was dropped because the commit of its rows was not confirmed: run the statement again", h.Table)
	}
	return err
}

// fill writes the result of a query into the table that was just created.
func (s *Session) fill(ctx context.Context, id [16]byte, h *insert.Header, table int64, tr *translate.Translated, now time.Time) (*backendInsert, error) {
	c, err := s.plan(ctx, h)
	if err != nil {
		return nil, err
	}
	if c.table.ID != table {
		return nil, doriserr.New(doriserr.Conflict, "table %s was replaced before it was filled", h.Table)
	}
	in := &backendInsert{session: s, target: c, now: now}
	return in, in.run(ctx, id, tr)
}

// tableFor returns the definition of the table for a query. Only the engine knows
// every type of a result, so the query runs once over empty tables.
func (s *Session) tableFor(ctx context.Context, id [16]byte, st *ddl.CreateTableAs, tr *translate.Translated) (*ddl.CreateTable, error) {
	r := &dispatch.Query{Query: plan.Query{ID: queryID(id), Statement: tr, Blocks: map[int][][]byte{}}}
	for i := range tr.Tables {
		r.Blocks[i] = [][]byte{}
	}
	var cols []ddl.QueryColumn
	err := s.srv.Dispatch.Read(ctx, r, dispatch.Sink{Columns: func(given []value.Column) error {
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
