package exec

import (
	"cmp"
	"context"

	"dorisgo/doriserr"
	"dorisgo/fe/admin"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// buildMaterialized is buildView for a materialized view. The result has its Base.
func (s *Session) buildMaterialized(ctx context.Context, db string, st *ddl.PutView) (*meta.Table, error) {
	ctx, cancel := context.WithTimeout(ctx, admin.ChangeTimeout)
	defer cancel()
	on := meta.Scope{DB: db, Table: st.On}
	if err := cmp.Or(s.user.CatchUp(ctx), s.user.Check("SELECT", on), s.user.Check("ALTER TABLE", on), meta.CheckNotRejected(st.On)); err != nil {
		return nil, err
	}
	t, _ := s.srv.Catalog.Table(db, st.On)
	if t == nil {
		return nil, doriserr.New(doriserr.UnknownTable, "Table [%s] does not exist in database [%s].", st.On, db)
	}
	zone, err := value.ParseZone(cmp.Or(st.Zone, s.vars.Location().String()))
	if err != nil {
		return nil, doriserr.Wrap(doriserr.Analysis, err, "the property time_zone")
	}
	def, err := translate.Materialize(t, st.Query, zone.String())
	if err != nil {
		return nil, err
	}
	def.Definer = s.vars.User
	env := s.env()
	env.DB, env.Now = db, env.Now.In(zone)
	tr, err := s.translateStored(ctx, def.Query, env)
	if err != nil {
		return nil, err
	}
	if _, err := s.resultTypes(ctx, tr); err != nil { // of which viewColumns only warns
		return nil, err
	}
	columns, err := s.viewColumns(ctx, tr)
	if err != nil {
		return nil, err
	}
	v, err := st.Build(def, columns)
	if err != nil {
		return nil, err
	}
	v.Base = t
	if st.TTL != nil {
		err = s.addHistory(ctx, db, v, *st.TTL)
	}
	return v, err
}

// refreshView runs REFRESH MATERIALIZED VIEW.
func (s *Session) refreshView(st *ddl.RefreshView) error {
	db, err := s.user.DatabaseOf(st.Name)
	if err != nil {
		return err
	}
	v, _ := s.srv.Catalog.Table(db, st.Name.Table)
	s.user.Warn("REFRESH has no effect: a materialized view is always current")
	return ddl.CheckMaterialized(v, st.Name.Table, "")
}
