package exec

import (
	"fmt"
	"strings"
	"testing"

	"dorisgo/internal/migrate"
	"dorisgo/meta"
)

func TestViews(t *testing.T) { runScript(t, "testdata/views.txt") }

func TestViewsHaveLimits(t *testing.T) {
	for _, c := range []struct {
		query string
		fit   int
		want  string
	}{
		{"SELECT a FROM $", 31, "nests more than 32 views"},
		{"SELECT a FROM $ UNION ALL SELECT a FROM $", 7, "more than 256 uses"},
		{"SELECT a" + strings.Repeat(" ", 400<<10) + "FROM $", 2, "1024 KB"},
	} {
		_, run := startAsRoot(t)
		must(t, run, "CREATE DATABASE db", "USE db", "CREATE VIEW v0 AS SELECT 1 a")
		over := func(i int) string {
			return fmt.Sprintf("CREATE VIEW v%d AS %s", i+1, strings.ReplaceAll(c.query, "$", fmt.Sprint("v", i)))
		}
		for i := range c.fit {
			must(t, run, over(i))
		}
		mustFail(t, run, over(c.fit), c.want)
	}
}

// TestACycleMadeByARaceIsAnError: each of two changes is fine when it is checked.
func TestACycleMadeByARaceIsAnError(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", "CREATE VIEW a AS SELECT 1 k", "CREATE VIEW b AS SELECT k FROM a")
	late := &meta.Table{Name: "a", Columns: []meta.Column{{Name: "k"}}, View: &meta.View{Query: "SELECT k FROM b", Outputs: []string{"k"}}}
	w.do(t, &meta.PutView{DB: "db", View: late, Mode: meta.AlterView})
	mustFail(t, run, "SELECT * FROM a", "db.a -> db.b -> db.a")
}

// TestViewsOfEarlierReleasesArePinned: they were stored as they were written.
func TestViewsOfEarlierReleasesArePinned(t *testing.T) {
	for _, c := range []struct{ query, outputs, change, want string }{
		{"SELECT n FROM t, u", "n", "ALTER TABLE u ADD COLUMN n INT", "SELECT `t`.`n` FROM t, u"},
		{"SELECT n FROM t, u", "n", "ALTER TABLE u RENAME COLUMN m n", "SELECT `t`.`n` FROM t, u"},
		{"SELECT n FROM t, base", "n", "ALTER VIEW base AS SELECT 1 n", "SELECT `t`.`n` FROM t, base"},
		{"SELECT k FROM (SELECT * FROM t) x", "k", "ALTER TABLE t RENAME COLUMN n o", "SELECT k FROM (SELECT `k` FROM t) x"},
		{"SELECT k FROM (SELECT DISTINCT * FROM t) x", "k", "ALTER TABLE t ADD COLUMN o INT", "SELECT k FROM (SELECT DISTINCT `k`, `n` FROM t) x"},
		{"SELECT * FROM missing", "k", "SELECT 1", "SELECT * FROM missing"},
		// These have seen n added.
		{"SELECT *, 1 one FROM t", "k one", "SELECT 1", "SELECT `k`, 1 AS `one` FROM t"},
		{"SELECT DISTINCT * FROM t", "k", "SELECT 1", "SELECT c0 AS `k` FROM (SELECT DISTINCT `k`, `n` FROM t) AS q (c0, c1)"},
	} {
		w, run := startAsRoot(t)
		must(t, run, "CREATE DATABASE db", "USE db", "CREATE TABLE t (k INT PRIMARY KEY, n INT)", "CREATE TABLE u (j INT PRIMARY KEY, m INT)", "CREATE VIEW base AS SELECT 1 b")
		old := &meta.Table{Name: "v", View: &meta.View{Query: c.query, Outputs: strings.Fields(c.outputs)}}
		for _, name := range old.View.Outputs {
			old.Columns = append(old.Columns, meta.Column{Name: name})
		}
		w.do(t, &meta.PutView{DB: "db", View: old})
		done, err := migrate.Views(t.Context(), w, w.server.Catalog.NewUser("root", "").Env(), w.Change)
		if valid := !strings.Contains(c.query, "missing"); err != nil || done != valid {
			t.Fatalf("%s: done is %t: %v", c.query, done, err)
		}
		must(t, run, c.change)
		shown := must(t, run, "SHOW CREATE VIEW v")
		if got := *shown.Rows[0][1]; got != "CREATE VIEW `v` AS "+c.want {
			t.Errorf("%s, after %s: %s", c.query, c.change, got)
		}
	}
}

// A restored view reads the tables that come with it, and those that are there already.
func TestViewsInOldBackupsArePinned(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "CREATE DATABASE saved", "CREATE TABLE saved.t (k INT, n INT)", "CREATE TABLE db.u (j INT)")
	table, _ := w.server.Catalog.Table("saved", "t")
	view := &meta.Table{Name: "v", Columns: []meta.Column{{Name: "n"}, {Name: "j"}}, View: &meta.View{Query: "SELECT n, j FROM t, u", Outputs: []string{"n", "j"}}}
	done := migrate.SavedViews("db", []*meta.Table{new(*table), view}, w.server.Catalog.NewUser("root", "").Env())
	if got := view.View.Query; !done || got != "SELECT `t`.`n`, `u`.`j` FROM t, u" {
		t.Error(done, got)
	}
}
