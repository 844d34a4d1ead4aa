package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dorisgo/test/effort"
)

// TestExportedDeletes: an export does to a table what the loads in the WAL did, by the command
// that it shows and by the examples of the help.
func TestExportedDeletes(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	a := startAlone(t)
	s := connect(t, a.address(""))
	s.run("CREATE DATABASE db")
	s.run("USE db")
	for i, kind := range []struct{ property, sequence string }{
		{"", "n"},
		{`, "function_column.sequence_col" = "n"`, "n"},
		{`, "function_column.sequence_type" = "int"`, "__DORIS_SEQUENCE_COL__"},
	} {
		insert := func(table, rows string) {
			s.run("INSERT INTO " + table + " (k, " + kind.sequence + ", __DORIS_DELETE_SIGN__, v, d, j, a) VALUES " + rows)
		}
		create := func(name string) string {
			name += fmt.Sprint(i)
			s.run("CREATE TABLE " + name + ` (k INT, n INT, v STRING, d DECIMAL(9,3), j JSON, a ARRAY<STRING>) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1
				PROPERTIES ("group_commit_interval_ms" = "600000"` + kind.property + ")")
			insert(name, "(1, 5, 0, 'old', 0, NULL, NULL), (2, 5, 0, 'old', 0, NULL, NULL), (3, 5, 0, 'old', 0, NULL, NULL)")
			return name
		}
		logged, want := create("logged"), create("want")
		for _, to := range [][2]string{{want, "off_mode"}, {logged, "async_mode"}} {
			s.run("SET group_commit = " + to[1])
			insert(to[0], `(1, 6, 0, 'a,"b"\n', 1.234, '{"x":"y"}', '["p,q",null]'), (2, 4, 0, 'stale', 1, '"1"', '[]'), (4, 1, 0, 'brief', 1, NULL, NULL),
				(3, 6, 1, NULL, NULL, NULL, NULL), (4, 2, 1, NULL, NULL, NULL, NULL), (5, 1, 0, '', 1, 'null', NULL), (6, 1, 0, '\\N', 1, NULL, NULL)`)
		}
		// The group of an ordered table is committed within seconds, whatever its interval.
		a.kill()
		files := a.wals(t) // the newest table has the highest id
		if len(files) == 0 {
			t.Fatal("there is no WAL")
		}
		content, err := os.ReadFile(files[len(files)-1])
		if err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(t.TempDir(), "wal")
		writeFile(t, file, content)
		a.start()
		s = connect(t, a.address("db"))
		rows := func(table string) string {
			return fmt.Sprintf("%q", s.run("SELECT *, v IS NULL, j IS NULL FROM "+table+" ORDER BY k"))
		}
		for _, format := range []string{"csv", "json"} {
			code, export, told := tool(t, "", "wal", "export", "-o", format, file)
			_, shown, ok := strings.Cut(strings.TrimSpace(told), "\n")
			if code != 0 || !ok {
				t.Fatalf("wal export: exit code %d, %s", code, told)
			}
			dir := t.TempDir()
			writeFile(t, filepath.Join(dir, "rows."+format), []byte(export))
			for way, command := range map[string]string{"shown": shown, "help": "dorisgo load --db DB --table TABLE FILE"} {
				table := create(way + format)
				command = strings.NewReplacer("DB", "db", "TABLE", table, "FILE", fmt.Sprintf("--url 127.0.0.1:%d rows.%s", a.feHTTP, format)).Replace(command)
				if out := shell(t, dir, command); rows(table) != rows(want) {
					t.Errorf("%s\n%s%s\nhas  %s\nwant %s", command, out, export, rows(table), rows(want))
				}
			}
		}
	}
}
