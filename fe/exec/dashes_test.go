package exec

import (
	"net"
	"strings"
	"testing"

	"dorisgo/fe/mysql"
	"dorisgo/meta"
)

func TestDashesInStatements(t *testing.T) {
	_, run := startAsRoot(t)
	must(t, run, "--it's Q1;\nCREATE DATABASE db; --done", "--nothing", "USE db", "CREATE TABLE t (k INT PRIMARY KEY, --- the meter\n v INT)")
	for _, c := range []struct {
		sql, want string
		warnings  int
	}{
		{"SELECT 5--1", "6", 0},
		{"SELECT 5 --1\n", "6", 1},
		{"SELECT 5 --don't; ask\n + 2", "7", 0},
		{"--it's kept\nSELECT '/*!a*/'", "/*!a*/", 0},
	} {
		got := line(must(t, run, c.sql).Rows[0])
		if warnings := len(must(t, run, "SHOW WARNINGS").Rows); got != c.want || warnings != c.warnings {
			t.Errorf("%q: %s with %d warnings", c.sql, got, warnings)
		}
	}
	mustFail(t, run, "DELETE FROM t WHERE k = 1 --2\n", "end of line 1")
	mustFail(t, run, "DELETE FROM t\nWHERE k = 1 --2\r\n;", "end of line 2")
}

func TestOnlyAShellMayHaveTrimmedALineBreak(t *testing.T) {
	w, _ := start(t)
	var log auditor
	w.server.Audit = &log
	for program, refused := range map[string]bool{"mysql": true, "": false} {
		s, err := w.server.Connect(t.Context(), &mysql.ConnInfo{RemoteAddr: &net.TCPAddr{}, Attrs: map[string]string{"program_name": program}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Close)
		if _, err := s.Prepare(t.Context(), []byte("DELETE FROM t WHERE k = 1 --2")); (err != nil) != refused {
			t.Errorf("program %q: %v", program, err)
		}
	}
	if len(log) != 1 || !strings.HasPrefix(log[0], "DELETE FROM t") {
		t.Errorf("the audit log lacks the refused statement: %q", log)
	}
}

func TestStoredDashesKeepTheirMeaning(t *testing.T) {
	const query = "SELECT price --tax\nAS n FROM t"
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", "CREATE TABLE t (price INT PRIMARY KEY, tax INT)", "CREATE VIEW typed AS "+query,
		"/*!50001 CREATE VIEW dumped AS "+query+" */", "CREATE VIEW gap AS SELECT price--/* c */tax AS n FROM t")
	w.do(t, &meta.PutView{DB: "db", View: &meta.Table{Name: "earlier", Columns: []meta.Column{{Name: "n"}}, View: &meta.View{Query: query, Outputs: []string{"n"}}}})
	for view, computes := range map[string]bool{"typed": false, "dumped": true, "gap": true, "earlier": true} {
		for range 2 { // the second time, the view is made of what was shown
			shown := *must(t, run, "SHOW CREATE VIEW "+view).Rows[0][1]
			if strings.Contains(shown, "tax") != computes || strings.Contains(shown, "--") {
				t.Error(shown)
			}
			must(t, run, "DROP VIEW "+view, shown)
		}
	}
}
