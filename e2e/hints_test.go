package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestFirstExamples: what the README and --hints have newcomers paste works, and
// its sync INSERT does not wait for the default interval of 10 s.
func TestFirstExamples(t *testing.T) {
	t.Parallel()
	readme, err := os.ReadFile(filepath.Join("..", "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	a := newAlone(t)
	a.args = append(a.args, "--hints")
	a.start()
	const last = "SELECT * FROM dt;"
	eventually(t, readyTime, "the hints", func() (bool, string) { return strings.Contains(a.out.text(), last), a.out.text() })
	for name, text := range map[string]string{"README": string(readme), "hints": a.out.text()} {
		_, text, _ = strings.Cut(text, "CREATE DATABASE db;")
		text, _, ok := strings.Cut(text, last)
		if !ok {
			t.Fatalf("%s has no example", name)
		}
		s := connect(t, a.address(""))
		s.run("CREATE DATABASE db")
		for stmt := range strings.SplitSeq(text, ";") {
			if stmt = strings.TrimSpace(stmt); stmt != "" {
				s.run(stmt)
			}
		}
		if rows := s.run(strings.TrimSuffix(last, ";")); len(rows) != 2 {
			t.Errorf("%s: rows %v after the INSERT", name, rows)
		}
		if def := s.column("SHOW CREATE TABLE dt", "Create Table"); !strings.Contains(def, `"group_commit_interval_ms" = "auto"`) {
			t.Errorf("%s: the INSERT waits long: %s", name, def)
		}
		if name == "README" {
			_, text, _ = strings.Cut(string(readme), "## Change rows")
			_, text, _ = strings.Cut(text, "```sql")
			text, _, _ = strings.Cut(text, "```")
			parts := strings.Split(text, ";")
			n := len(parts) - 2 // the SELECT, whose answer follows as a comment
			for _, stmt := range parts[:n] {
				s.run(stmt)
			}
			if got := s.column(parts[n], "n"); "-- "+got != strings.TrimSpace(parts[n+1]) {
				t.Errorf("README: the read by key gives %s", got)
			}
		}
		s.run("DROP DATABASE db FORCE")
	}
}
