package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestLoadCommandKeepsValues: a new table holds all of its input and some more, and reruns double no row.
func TestLoadCommandKeepsValues(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	a := startAlone(t, noFaults, "enable_outfile_to_local=true", "user_files_secure_path="+dir)
	s := connect(t, a.address(""))
	at := func(name string) string {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		return path
	}
	text := func(name, content string) string {
		writeFile(t, at(name), []byte(content))
		return at(name)
	}
	parquet := func(name, columns string) string {
		s.run("SELECT " + columns + ` INTO OUTFILE "file://` + at(name) + `" FORMAT AS parquet`)
		return filepath.Dir(at(name))
	}
	load := func(table, source, stdin, warning, query, want string) {
		t.Helper()
		code, out, told := tool(t, stdin, "load", "--url", fmt.Sprintf("127.0.0.1:%d", a.feHTTP), "--db", "db", "--table", table, "--create", source)
		if code != 0 || !strings.Contains(out, warning) || strings.Count(out, "warning: ") != min(len(warning), 1) {
			t.Fatalf("%s: exit code %d, want the warning %q\n%s%s", source, code, warning, out, told)
		}
		if got := fmt.Sprint(s.run("SELECT " + query + " FROM db." + table + " ORDER BY 1")); got != want {
			t.Errorf("%s: %s gives %s, want %s", source, query, got, want)
		}
	}
	const head = "price,day\n"
	load("week", text("monday.csv", head+"3.5,2025-10-01\n"), "", "", "price", "[[3.5000]]")
	load("week", text("tuesday.csv", head+"19.99,2025-10-02\n"), "", "", "price", "[[3.5000] [19.9900]]")
	load("week", text("monday.csv", head+"3.5,2025-10-01\n4,2025-10-01\n"), "", "", "price", "[[3.5000] [4.0000] [19.9900]]")
	load("week", at("monday.csv"), "", "", "count(*)", "[[3]]")
	s.run("CREATE TABLE db.chosen (price INT, day DATE)")
	load("chosen", text("more.json", `{"price":1,"day":null,"city":"Ulm"}`), "", "the table has no column city", "count(*)", "[[1]]")

	long := "level,note\n" + strings.Repeat("2.5,"+strings.Repeat("x", 1000)+"\n", 1100) + "1.23456789,x\n"
	load("piped", "-", long, "", "min(level)", "[[1.2345678900]]")

	// The files have the same bytes.
	parquet("sales/day=2025-10-01/city=Bonn/x", "1.5 AS price")
	parquet("sales/day=2025-10-02/city=Bonn/x", "1.5 AS price")
	load("sales", at("sales"), "", "", "day, city", "[[2025-10-01 Bonn] [2025-10-02 Bonn]]")
	load("sales", parquet("sales/day=2025-10-03/x", "1.5 AS price"), "", "lacks the table's column city", "count(*), max(day)", "[[3 2025-10-03]]")

	parquet("months/a", "1.5 AS price")
	load("months", parquet("months/b", "1.2345678 AS price, 'x' AS note"), "", "lacks the table's column note", "price, ifnull(note, '')", "[[1.234567800 x] [1.500000000 ]]")
}
