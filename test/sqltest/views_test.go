package sqltest

import (
	"regexp"
	"slices"
	"strings"

	"dorisgo/meta"
	"dorisgo/sql/translate"
	"dorisgo/sql/translate/translatetest"
	"dorisgo/value"
)

// addViews adds the database of testdata/views.txt.
func addViews(cat translatetest.Catalog) {
	cat["views"] = map[string]*meta.Table{}
	for _, def := range []struct{ name, columns, query string }{
		{"people", "name id", "select * from test.users"}, // as if the table had changed under *
		{"first_two", "id", "select id from people order by id limit 2"},
		{"spent", "user_id total", "with o as (select * from test.orders) select user_id, sum(amount) total from o group by 1"},
		{"respelled", "substr(nick,2) id", "select * from (select substring(nick from 2), id from other.users) t"},
		{"aliased", "score", "select score from test.users asof join test.orders on score > user_id"},
		{"outdated", "gone id+1", "select * from (select id, id + 1 from other.users) t"},
	} {
		v := &meta.Table{Name: def.name, View: &meta.View{Query: def.query, Outputs: strings.Fields(def.columns)}}
		for _, name := range v.View.Outputs {
			v.Columns = append(v.Columns, meta.Column{Name: name})
		}
		cat["views"][v.Name] = v
	}
}

// comparePinned makes a view of a statement. Its text must give the same rows, and must be
// translated in the same way after each table has gained a column for each word in it.
func (r *runner) comparePinned(sql string, tr *translate.Translated, want []string) {
	r.t.Helper()
	env := translatetest.Env(r.cat)
	v, err := translate.PinView(env.DB, &meta.Table{Columns: make([]meta.Column, len(tr.Columns)), View: &meta.View{Query: sql, Outputs: tr.Outputs()}}, env)
	if err != nil {
		r.t.Errorf("%s: as a view: %v", sql, err)
		return
	}
	text, got := v.View.Query, want
	if text != sql {
		got, tr, err = r.run(text, hot)
	}
	if err != nil || !slices.Equal(got, want) {
		r.t.Errorf("%s: pinned as %s: %q, %v, want %q", sql, text, got, err, want)
		return
	}
	env.Catalog = grownCatalog{r.cat, anyWord.FindAllString(text, -1)}
	if again, err := translate.PinView(env.DB, v, env); err != nil || again.View.Query != text {
		r.t.Errorf("%s changes when it is pinned again: %v", text, err)
	}
	// Stars stay in EXISTS, and in the views of addViews.
	stars := strings.Contains(text, "exists (select * ") || strings.Contains(text, "views.")
	if later, err := translate.Select(text, env); err != nil || later.SQL != tr.SQL && !stars {
		r.t.Errorf("%s changes with new columns: %v", text, err)
	}
}

var anyWord = regexp.MustCompile(`\w+`)

// grownCatalog gives each table the columns of some names that it lacks.
type grownCatalog struct {
	translate.Catalog
	names []string
}

func (c grownCatalog) Table(db, name string) (*meta.Table, bool) {
	t, known := c.Catalog.Table(db, name)
	if t == nil || t.View != nil {
		return t, known
	}
	t = new(*t)
	for _, name := range c.names {
		if !slices.ContainsFunc(t.Columns, func(c meta.Column) bool { return strings.EqualFold(c.Name, name) }) {
			t.Columns = append(slices.Clip(t.Columns), meta.Column{Name: name, Type: value.Type{Kind: value.String}})
		}
	}
	return t, known
}
