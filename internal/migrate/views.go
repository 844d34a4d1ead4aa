package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/translate"
)

// A new column of a table could change the meaning of a view that is stored as it was written. So such a view gets the
// text that CREATE VIEW would store today. One that is invalid stays as it is, until a later start finds it valid.

// Views pins the views of a catalog. env must be that of a user who may read all tables. done is false if one is left
// for a later call.
func Views(ctx context.Context, catalog meta.Viewer, env *translate.Env, change func(context.Context, meta.Command) (meta.Result, error)) (done bool, failed error) {
	var views []*meta.PutView
	catalog.View(func(st *meta.State) {
		for _, v := range st.Relations(0) {
			views = append(views, &meta.PutView{DB: st.Database(v.DBID).Name, View: v, Mode: meta.AlterView})
		}
	})
	done = true
	for _, c := range views {
		v := c.View
		next, valid := pinned(c.DB, v, env)
		done = done && valid
		c.View = next
		if c.View == v {
			continue
		}
		_, err := change(ctx, c)
		// Whoever has replaced the view meanwhile has pinned it too.
		if err != nil && !doriserr.Is(err, doriserr.Conflict) && !doriserr.Is(err, doriserr.UnknownTable) {
			failed = errors.Join(failed, fmt.Errorf("view %s.%s: %w", c.DB, v.Name, err))
		}
	}
	return done && failed == nil, failed
}

// SavedViews is Views for the tables and views of a backup, which are about to be restored into a database.
func SavedViews(db string, saved []*meta.Table, env *translate.Env) (done bool) {
	env.ViewCatalog = afterRestore{env.ViewCatalog, db, saved}
	done = true
	for _, v := range saved {
		next, valid := pinned(db, v, env)
		done = done && valid
		v.View = next.View
	}
	return done
}

// pinned returns v itself if there is nothing to change.
func pinned(db string, v *meta.Table, env *translate.Env) (_ *meta.Table, valid bool) {
	if v.View == nil {
		return v, true
	}
	next, invalid := translate.PinView(db, v, env)
	if invalid != nil || next.View.Query == v.View.Query {
		return v, invalid == nil
	}
	return next, true
}

// afterRestore is a catalog with more tables in one database.
type afterRestore struct {
	translate.Catalog
	db     string
	tables []*meta.Table
}

// Table implements translate.Catalog.
func (c afterRestore) Table(db, name string) (t *meta.Table, database bool) {
	if i := slices.IndexFunc(c.tables, func(t *meta.Table) bool { return t.Name == name }); i >= 0 && db == c.db {
		return c.tables[i], true
	}
	return c.Catalog.Table(db, name)
}
