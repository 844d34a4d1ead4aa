package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/sql/translate"
)

// PinViews precedes the change of a table or view from old to next. Releases up to 0.4.0 stored
// views as they were written, so a new column could change their meaning. Those that may read old
// get the text that they would get today, which means the same whether or not the change follows.
func (s *Server) PinViews(ctx context.Context, user *access.User, old, next *meta.Table) error {
	names := map[string]bool{}
	for _, c := range old.Columns {
		names[c.Name] = true
	}
	if !slices.ContainsFunc(next.Columns, func(c meta.Column) bool { return !names[c.Name] }) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, ChangeTimeout)
	defer cancel()
	before, after := user.Env(), user.Env()
	before.Ended, after.Ended, after.ViewCatalog = ctx.Err, ctx.Err, changedCatalog{s.Catalog, old.ID, next}
	for _, c := range s.viewsNaming(old.Name) {
		v, invalid := translate.PinView(c.DB, c.View, before)
		if invalid != nil || v.View.Query == c.View.View.Query {
			continue
		}
		// The change may also take away a column that the view has under a star and does not need.
		if _, _, invalid = translate.BindView(c.DB, v, after); invalid != nil {
			continue
		}
		c.View = v
		// Whoever has replaced the view meanwhile has pinned it too.
		if _, err := s.Changer.Change(ctx, c); err != nil && !doriserr.Is(err, doriserr.Conflict) && !doriserr.Is(err, doriserr.UnknownTable) {
			return fmt.Errorf("cannot keep the new columns out of the views that read '%s': %w", old.Name, err)
		}
	}
	return ctx.Err()
}

// viewsNaming has a command that stores a view again for each view whose text contains a name.
func (s *Server) viewsNaming(name string) (views []*meta.PutView) {
	name = strings.ReplaceAll(name, "`", "``")
	s.Catalog.View(func(st *meta.State) {
		for _, v := range st.Relations(0) {
			if v.View != nil && v.Base == nil && strings.Contains(v.View.Query, name) {
				views = append(views, &meta.PutView{DB: st.Database(v.DBID).Name, View: v, Mode: meta.AlterView})
			}
		}
	})
	return views
}

// changedCatalog has next in the place of the table or view with an id.
type changedCatalog struct {
	translate.Catalog
	id   int64
	next *meta.Table
}

// Table implements translate.Catalog.
func (c changedCatalog) Table(db, name string) (t *meta.Table, database bool) {
	if t, database = c.Catalog.Table(db, name); t != nil && t.ID == c.id {
		t = c.next
	}
	return t, database
}
