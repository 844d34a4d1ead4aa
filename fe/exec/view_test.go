package exec

import (
	"fmt"
	"strings"
	"testing"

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
		{"SELECT a" + strings.Repeat(" ", 100<<10) + "FROM $", 2, "256 KB"},
	} {
		_, session := start(t)
		run := session("root")
		must(t, run, "CREATE DATABASE db", "USE db", "CREATE VIEW v0 AS SELECT 1 a")
		over := func(i int) string {
			return fmt.Sprintf("CREATE VIEW v%d AS %s", i+1, strings.ReplaceAll(c.query, "$", fmt.Sprint("v", i)))
		}
		for i := range c.fit {
			must(t, run, over(i))
		}
		if _, err := run(over(c.fit)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("error %v, want %q", err, c.want)
		}
	}
}

// TestACycleMadeByARaceIsAnError: each of two changes is fine when it is checked.
func TestACycleMadeByARaceIsAnError(t *testing.T) {
	w, session := start(t)
	run := session("root")
	must(t, run, "CREATE DATABASE db", "USE db", "CREATE VIEW a AS SELECT 1 k", "CREATE VIEW b AS SELECT k FROM a")
	late := &meta.Table{Name: "a", Columns: []meta.Column{{Name: "k"}}, View: &meta.View{Query: "SELECT k FROM b", Outputs: []string{"k"}}}
	if _, err := w.Change(t.Context(), &meta.PutView{DB: "db", View: late, Mode: meta.AlterView}); err != nil {
		t.Fatal(err)
	}
	if _, err := run("SELECT * FROM a"); err == nil || !strings.Contains(err.Error(), "db.a -> db.b -> db.a") {
		t.Errorf("error %v", err)
	}
}
