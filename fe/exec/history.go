package exec

import (
	"cmp"
	"context"
	"net"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/admin"
	"dorisgo/fe/mysql"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
	"dorisgo/sql/insert"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// addHistory gives a materialized view, which is not in the catalog, a history.
func (s *Session) addHistory(ctx context.Context, db string, v *meta.Table, ttl string) error {
	h, partial, err := translate.NewHistory(v, ttl)
	if err := cmp.Or(prop.CheckDated(v.Base), err); err != nil {
		return err
	}
	if h.Columns, err = s.viewColumns(ctx, partial); err != nil {
		return err
	}
	for i, c := range h.Columns {
		if c.Type.Kind == value.Char || c.Type.Kind == value.VarChar { // an ALTER may lengthen the table's texts
			h.Columns[i].Type = value.Type{Kind: value.String}
		}
	}
	v.View = new(*v.View)
	v.View.Materialized = new(*v.View.Materialized)
	v.View.Materialized.History = h
	_, _, err = translate.BindView(db, v, s.env())
	return err
}

// setViewTTL runs ALTER MATERIALIZED VIEW.
func (s *Session) setViewTTL(ctx context.Context, st *ddl.SetViewTTL) error {
	ctx, cancel := context.WithTimeout(ctx, admin.ChangeTimeout)
	defer cancel()
	db, err := s.user.DatabaseOf(st.Name)
	if err := cmp.Or(err, s.user.CatchUp(ctx)); err != nil {
		return err
	}
	v, _ := s.srv.Catalog.Table(db, st.Name.Table)
	if err := ddl.CheckMaterialized(v, st.Name.Table, ""); err != nil {
		return err
	}
	// A history keeps what the table's owner has told retention to remove.
	if err := s.user.Check("ALTER TABLE", meta.Scope{DB: db, Table: v.Base.Name}); err != nil {
		return err
	}
	c := &meta.SetHistory{TableID: v.Base.ID, ViewID: v.ID, History: meta.History{TTL: st.TTL}, SchemaVersion: v.Base.SchemaVersion}
	if v.History() == nil {
		if err := s.addHistory(ctx, db, v, st.TTL); err != nil {
			return err
		}
		c.History = *v.History()
	}
	_, err = s.srv.Admin.Change(ctx, c)
	return err
}

// LoadHistory is an admin.HistoryLoader. ctx must have a deadline.
func (s *Server) LoadHistory(ctx context.Context, j *admin.HistoryJob) error {
	tr, errQuery := translate.HistoryCopy(j.View, j.History, j.Number, j.From)
	target, errTarget := insert.NewTarget(j.History, nil, time.Now(), time.UTC, true)
	if err := cmp.Or(errQuery, errTarget); err != nil {
		return err
	}
	session := s.newSession(&mysql.ConnInfo{RemoteAddr: &net.TCPAddr{}, Budget: new(mysql.Budget)})
	defer session.Close()
	in := &backendInsert{session: session, now: time.Now(), target: &cachedTarget{
		header: &insert.Header{Partitions: []string{j.Temporary}, Temporary: true}, table: j.History, target: target,
	}}
	ctx, cancel := context.WithCancel(ctx) // ends the stream, which aborts a load that is not committed
	defer cancel()
	if err := in.write(ctx, session.newID(), tr); err != nil {
		return err
	}
	if in.result.Filtered+in.result.Unconverted > 0 {
		return doriserr.New(doriserr.DataQuality, "a row cannot be stored: %s", cmp.Or(in.result.FirstError, in.result.FirstUnconverted))
	}
	_, err := in.exchange(&bepb.InsertRequest{Commit: true})
	return err
}
