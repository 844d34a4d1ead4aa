package exec

import (
	"cmp"
	"context"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/admin"
	"dorisgo/fe/mysql"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// viewEditor creates and alters views, plain and materialized.
type viewEditor struct {
	*caller
	translator *translator
	// waiting are the views of a dump that could not be created yet.
	waiting []waitingView
	// memory has room for the texts in waiting.
	memory mysql.Share
}

// put runs CREATE VIEW and ALTER VIEW.
func (ve *viewEditor) put(ctx context.Context, st *ddl.PutView) error {
	db, err := ve.user.DatabaseOf(st.Name)
	if err != nil {
		return err
	}
	if access.IsVirtual(db) {
		return doriserr.New(doriserr.NoPrivilege, "no view can be created in database '%s'", db)
	}
	st = new(*st)
	st.Name.DB = db
	ve.waiting = slices.DeleteFunc(ve.waiting, func(w waitingView) bool { return w.Name == st.Name })
	v, err := ve.build(ctx, db, st)
	if ordinary := st.AsOrdinary(err); ordinary != nil {
		if err := ve.user.CheckStatement(ordinary); err != nil { // it may be in another database
			return err
		}
		return ve.put(ctx, ordinary)
	}
	// The views that follow in a dump should not depend on a function that one of them uses.
	if st.Dump && err != nil && slices.Contains(unfitQuery, doriserr.KindOf(err)) {
		ve.leaveOut(st, err)
		return nil
	}
	if err != nil {
		return err
	}
	err = ve.store(ctx, st, v)
	if err == nil && st.Dump {
		ve.createWaiting(ctx)
	}
	return err
}

// store puts a view into the catalog. The name in st must have its database.
func (ve *viewEditor) store(ctx context.Context, st *ddl.PutView, v *meta.Table) error {
	db := st.Name.DB
	c := &meta.PutView{DB: db, Mode: st.Mode, View: v}
	if v.Base != nil {
		c.TableID, c.SchemaVersion = v.Base.ID, v.Base.SchemaVersion
	}
	old, _ := ve.srv.Catalog.Table(db, st.Name.Table)
	for _, text := range st.Lost {
		ve.user.Warn("view '" + st.Name.Table + "': " + text)
	}
	if denied := ve.user.Check("ALTER VIEW", meta.Scope{DB: db, Table: st.Name.Table}); denied != nil && c.Mode == meta.CreateOrReplaceView {
		if old != nil {
			return denied
		}
		c.Mode = meta.CreateView // somebody may create it meanwhile
	}
	if v.History() != nil { // loads may now store rows that the table's ttl has passed
		return ve.srv.Admin.ChangeForLoads(ctx, ve.user, c)
	}
	_, err := ve.srv.Admin.Change(ctx, c)
	return err
}

// build checks a view's query with the user's privileges, and finds its columns.
func (ve *viewEditor) build(ctx context.Context, db string, st *ddl.PutView) (*meta.Table, error) {
	ctx, cancel := context.WithTimeout(ctx, admin.ChangeTimeout)
	defer cancel()
	if st.On != "" {
		return ve.buildMaterialized(ctx, db, st)
	}
	text, env := st.Query, ve.translator.env()
	env.AnyGrouped, env.ShowHidden, env.Files = false, false, refuseFilesInView
	tr, err := ve.translateStored(ctx, text, env)
	if err == nil && env.DB != db {
		// The text will be read in the view's database. Without any, a name that stayed
		// bare fails here, and cannot come to mean a table that nobody checked.
		if text, err = translate.Qualify(text, env.DB); err != nil {
			return nil, err
		}
		env.DB = ""
		tr, err = ve.translateStored(ctx, text, env)
	}
	if err != nil {
		return nil, err
	}
	columns, err := ve.columnsOf(ctx, tr)
	if err != nil {
		return nil, err
	}
	v, err := st.Build(&meta.View{Query: text, Outputs: tr.Outputs(), Definer: ve.vars.User}, columns)
	if err != nil {
		return nil, err
	}
	v, err = translate.PinView(db, v, ve.translator.env())
	if err != nil {
		return nil, err
	}
	_, _, err = translate.BindView(db, v, ve.translator.env())
	return v, err
}

// translateStored translates a view's text, in which a backslash is an escape in every SQL mode.
func (ve *viewEditor) translateStored(ctx context.Context, text string, env *translate.Env) (*translate.Translated, error) {
	q, err := syntax.ParseQuery(text, false)
	if err != nil {
		return nil, err
	}
	return ve.translator.translate(ctx, []byte(text), q, env)
}

// columnsOf returns the columns of a view whose query is tr.
func (ve *viewEditor) columnsOf(ctx context.Context, tr *translate.Translated) ([]meta.Column, error) {
	types, err := ve.translator.resultTypes(ctx, tr)
	if doriserr.Is(err, doriserr.Analysis) {
		// Not an error: a dump creates views over placeholders whose columns have no types yet.
		ve.user.Warn("the view cannot be read as its tables and views are now: " + err.Error())
	} else if err != nil {
		return nil, err
	}
	columns := make([]meta.Column, len(types))
	for i, typ := range types {
		columns[i] = meta.Column{Name: tr.Columns[i].Name, Type: cmp.Or(typ, value.Type{Kind: value.String}), Nullable: true}
	}
	return columns, nil
}

// A dump creates its views in the order of their names, over placeholders for the later ones. A
// placeholder's columns have no types, so a view that needs an ARRAY or a STRUCT has to wait.

// The limits on the views that wait in one session.
const (
	maxWaitingViews     = 256
	maxWaitingViewBytes = 4 << 20
)

// waitingView holds a statement of a dump, and the session's database at the time of the statement.
type waitingView struct {
	*ddl.PutView
	sessionDB string
}

// unfitQuery lists the kinds of errors after which a dump goes on without the view.
var unfitQuery = []doriserr.Kind{doriserr.Unsupported, doriserr.Parse, doriserr.Analysis, doriserr.UnknownTable, doriserr.UnknownColumn, doriserr.InvalidView}

// leaveOut warns of a view that cannot be created now, and keeps it for another try.
func (ve *viewEditor) leaveOut(st *ddl.PutView, why error) {
	ve.user.Warn("view '" + st.Name.Table + "' is left out: " + why.Error())
	size := len(st.Query)
	for _, w := range ve.waiting {
		size += len(w.Query)
	}
	if st.Mode != meta.CreateView || len(ve.waiting) >= maxWaitingViews || size > maxWaitingViewBytes {
		return
	}
	if err := ve.memory.Resize(size); err == nil {
		ve.waiting = append(ve.waiting, waitingView{st, ve.vars.DB})
	}
}

// createWaiting tries again to create the waiting views. It runs after each view that a dump creates.
func (ve *viewEditor) createWaiting(ctx context.Context) {
	defer func(db string) { ve.vars.DB = db }(ve.vars.DB)
	for before := 0; len(ve.waiting) != before; {
		before = len(ve.waiting)
		ve.waiting = slices.DeleteFunc(ve.waiting, func(w waitingView) bool {
			ve.vars.DB = w.sessionDB
			v, err := ve.build(ctx, w.Name.DB, w.PutView)
			if stored := err == nil && ve.user.CheckStatement(w.PutView) == nil && ve.store(ctx, w.PutView, v) == nil; !stored {
				return false // the warning that it is left out still holds
			}
			ve.user.Warn("view '" + w.Name.Table + "' was left out, and has been created now")
			return true
		})
	}
}

// buildMaterialized checks the query of a materialized view, and finds its columns. The result has its Base.
func (ve *viewEditor) buildMaterialized(ctx context.Context, db string, st *ddl.PutView) (*meta.Table, error) {
	on := meta.Scope{DB: db, Table: st.On}
	if err := cmp.Or(ve.user.CatchUp(ctx), ve.user.Check("SELECT", on), ve.user.Check("ALTER TABLE", on), meta.CheckNotRejected(st.On)); err != nil {
		return nil, err
	}
	t, _ := ve.srv.Catalog.Table(db, st.On)
	if t == nil {
		return nil, doriserr.New(doriserr.UnknownTable, "Table [%s] does not exist in database [%s].", st.On, db)
	}
	zone, err := value.ParseZone(cmp.Or(st.Zone, ve.vars.Location().String()))
	if err != nil {
		return nil, doriserr.Wrap(doriserr.Analysis, err, "the property time_zone")
	}
	def, err := translate.Materialize(t, st.Query, zone.String(), ve.srv.Catalog.FeatureLevel)
	if err != nil {
		return nil, err
	}
	def.Definer = ve.vars.User
	env := ve.translator.env()
	env.DB, env.Now = db, env.Now.In(zone)
	tr, err := ve.translateStored(ctx, def.Query, env)
	if err != nil {
		return nil, err
	}
	if _, err := ve.translator.resultTypes(ctx, tr); err != nil { // columnsOf would only warn of this error
		return nil, err
	}
	columns, err := ve.columnsOf(ctx, tr)
	if err != nil {
		return nil, err
	}
	v, err := st.Build(def, columns)
	if err != nil {
		return nil, err
	}
	v.Base = t
	if st.TTL != nil {
		err = ve.addHistory(ctx, db, v, *st.TTL)
	}
	return v, err
}

// refresh runs REFRESH MATERIALIZED VIEW.
func (ve *viewEditor) refresh(st *ddl.RefreshView) error {
	db, err := ve.user.DatabaseOf(st.Name)
	if err != nil {
		return err
	}
	v, _ := ve.srv.Catalog.Table(db, st.Name.Table)
	ve.user.Warn("REFRESH has no effect: a materialized view is always current")
	return ddl.CheckMaterialized(v, st.Name.Table, "")
}
