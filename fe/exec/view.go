package exec

import (
	"cmp"
	"context"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/admin"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// putView runs CREATE VIEW and ALTER VIEW.
func (s *Session) putView(ctx context.Context, st *ddl.PutView) error {
	db, err := s.user.DatabaseOf(st.Name)
	if err != nil {
		return err
	}
	if access.IsVirtual(db) {
		return doriserr.New(doriserr.NoPrivilege, "no view can be created in database '%s'", db)
	}
	st = new(*st)
	st.Name.DB = db
	s.waitingViews = slices.DeleteFunc(s.waitingViews, func(w waitingView) bool { return w.Name == st.Name })
	v, err := s.buildView(ctx, db, st)
	// The views that follow in a dump should not depend on a function that one of them uses.
	if st.Dump && err != nil && slices.Contains(unfitQuery, doriserr.KindOf(err)) {
		s.leaveOut(st, err)
		return nil
	}
	if err != nil {
		return err
	}
	if err = s.storeView(ctx, st, v); err == nil && st.Dump {
		s.createWaitingViews(ctx)
	}
	return err
}

// storeView puts the view of a statement, whose name has its database, into the catalog.
func (s *Session) storeView(ctx context.Context, st *ddl.PutView, v *meta.Table) error {
	db := st.Name.DB
	c := &meta.PutView{DB: db, Mode: st.Mode, View: v}
	if v.Base != nil {
		c.TableID, c.SchemaVersion = v.Base.ID, v.Base.SchemaVersion
	}
	old, _ := s.srv.Catalog.Table(db, st.Name.Table)
	for _, text := range st.Lost {
		s.user.Warn("view '" + st.Name.Table + "': " + text)
	}
	if denied := s.user.Check("ALTER VIEW", meta.Scope{DB: db, Table: st.Name.Table}); denied != nil && c.Mode == meta.CreateOrReplaceView {
		if old != nil {
			return denied
		}
		c.Mode = meta.CreateView // somebody may create it meanwhile
	}
	if old != nil && (c.Mode == meta.AlterView || c.Mode == meta.CreateOrReplaceView) {
		if err := s.srv.Admin.PinViews(ctx, s.user, old, c.View); err != nil {
			return err
		}
	}
	_, err := s.srv.Admin.Change(ctx, c)
	return err
}

// buildView checks a view's query with the user's privileges, and finds its columns.
func (s *Session) buildView(ctx context.Context, db string, st *ddl.PutView) (*meta.Table, error) {
	if st.On != "" {
		return s.buildMaterialized(ctx, db, st)
	}
	ctx, cancel := context.WithTimeout(ctx, admin.ChangeTimeout)
	defer cancel()
	text, env := st.Query, s.env()
	env.AnyGrouped, env.ShowHidden, env.Files = false, false, refuseFilesInView
	tr, err := s.translateStored(ctx, text, env)
	if err == nil && env.DB != db {
		// The text will be read in the view's database. Without any, a name that stayed
		// bare fails here, and cannot come to mean a table that nobody checked.
		if text, err = translate.Qualify(text, env.DB); err != nil {
			return nil, err
		}
		env.DB = ""
		tr, err = s.translateStored(ctx, text, env)
	}
	if err != nil {
		return nil, err
	}
	columns, err := s.viewColumns(ctx, tr)
	if err != nil {
		return nil, err
	}
	v, err := st.Build(&meta.View{Query: text, Outputs: tr.Outputs(), Definer: s.vars.User}, columns)
	if err != nil {
		return nil, err
	}
	if v, err = translate.PinView(db, v, s.env()); err != nil {
		return nil, err
	}
	_, _, err = translate.BindView(db, v, s.env())
	return v, err
}

// translateStored translates a view's text, in which a backslash is an escape in every SQL mode.
func (s *Session) translateStored(ctx context.Context, text string, env *translate.Env) (*translate.Translated, error) {
	q, err := syntax.ParseQuery(text, false)
	if err != nil {
		return nil, err
	}
	return s.translateTree(ctx, []byte(text), q, env)
}

// viewColumns are the columns of a view with a query.
func (s *Session) viewColumns(ctx context.Context, tr *translate.Translated) ([]meta.Column, error) {
	types, err := s.resultTypes(ctx, tr)
	if doriserr.Is(err, doriserr.Analysis) {
		// Not an error: a dump creates views over placeholders whose columns have no types yet.
		s.user.Warn("the view cannot be read as its tables and views are now: " + err.Error())
	} else if err != nil {
		return nil, err
	}
	columns := make([]meta.Column, len(types))
	for i, typ := range types {
		columns[i] = meta.Column{Name: tr.Columns[i].Name, Type: cmp.Or(typ, value.Type{Kind: value.String}), Nullable: true}
	}
	return columns, nil
}
