package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/internal/launch"
	"dorisgo/test/effort"
)

// TestOrphans: the metadata go back to a copy that lacks partitions. Their rows are named, come back
// from an export as they were, and stay on the backends until they are dropped.
func TestOrphans(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	const (
		two   = ` DISTRIBUTED BY HASH(k) BUCKETS 2 PROPERTIES ("replication_num" = "2"`
		plain = `(k INT NOT NULL, v STRING) DUPLICATE KEY(k)`
		keyed = `(k INT NOT NULL, at INT, v STRING NOT NULL, d DATE NOT NULL, s STRUCT<a:INT> NOT NULL) UNIQUE KEY(k)` + two + `, "function_column.sequence_col" = "at")`
	)
	type table struct {
		name string
		// before and after are relative to the copy; mend prepares the table for its export.
		before, after, mend []string
		problem, listed     string
	}
	// A table that the copy lacks is created again from what the list shows.
	forgotten := func(name, listed string, inserts ...string) table {
		listed = strings.ReplaceAll(listed, "'", "`")
		create := []string{"CREATE TABLE " + name + " " + listed}
		return table{name: name, after: append(create, inserts...), mend: create, problem: "of table db." + name, listed: listed}
	}
	const repeatedHour = ` VALUES ('2026-10-25 00:30:00Z', 1), ('2026-10-25 01:30:00Z', 2)`
	tables := []table{{
		name:    "auto",
		before:  []string{`CREATE TABLE auto ` + plain + ` AUTO PARTITION BY LIST(k) ()` + two + `)`, `INSERT INTO auto VALUES (1, 'known')`},
		after:   []string{`INSERT INTO auto VALUES (1, NULL), (2, 'a,"b"')`, `ALTER TABLE auto ADD COLUMN w INT`, `INSERT INTO auto VALUES (3, '', 1)`},
		mend:    []string{`ALTER TABLE auto ADD COLUMN w INT`},
		problem: "2 rows in 2 partitions of table db.auto",
	}, {
		name:   "truncated",
		before: []string{`CREATE TABLE truncated ` + keyed, `INSERT INTO truncated VALUES (9, 1, 'old', '2026-01-01', '{"a":1}')`},
		after: []string{
			`TRUNCATE TABLE truncated`,
			`INSERT INTO truncated VALUES (1, 1, 'a', '2026-01-01', '{"a":1}'), (2, 1, 'b', '2026-01-02', '{"a":2}'), (3, 1, 'c', '2026-01-03', '{"a":3}')`,
			`INSERT INTO truncated VALUES (1, 2, 'new', '2026-01-04', '{"a":4}')`,
			`INSERT INTO truncated (k, at, v, d, s, __DORIS_DELETE_SIGN__) VALUES (3, 5, '', '2026-01-01', '{"a":0}', 1)`,
		},
		mend:    []string{`TRUNCATE TABLE truncated`},
		problem: "of table db.truncated",
	}}
	tables = append(tables,
		forgotten("instants", `('k' datetime WITH LOCAL TIME ZONE NOT NULL, 'kWh used' int) UNIQUE KEY('k') DISTRIBUTED BY HASH('k') PROPERTIES ("function_column.sequence_col" = "kWh used")`, `INSERT INTO instants`+repeatedHour),
		forgotten("points", `('k' datetime(6) WITH LOCAL TIME ZONE NOT NULL, 'v' int) DUPLICATE KEY('k') PROPERTIES ("merge_points" = "true")`, `INSERT INTO points`+repeatedHour),
		forgotten("versions", `('k' int, 'v' text) UNIQUE KEY('k') DISTRIBUTED BY HASH('k') PROPERTIES ("function_column.sequence_type" = "bigint")`, `INSERT INTO versions (k, v, __DORIS_SEQUENCE_COL__) VALUES (1, 'new', 5), (1, 'old', 3)`),
		forgotten("ranked", `('k' int, 'at' int) UNIQUE KEY('k', 'at') DISTRIBUTED BY HASH('k', 'at') PROPERTIES ("function_column.sequence_col" = "at")`, `INSERT INTO ranked VALUES (1, 1), (1, 2)`),
		forgotten("pairs", `('k' int, 'n' int) AGGREGATE KEY('k', 'n') DISTRIBUTED BY HASH('k', 'n')`, `INSERT INTO pairs VALUES (1, 1), (1, 1)`),
		forgotten("sums", `('k' int NOT NULL, 'n' bigint SUM) AGGREGATE KEY('k') DISTRIBUTED BY HASH('k')`, `INSERT INTO sums VALUES (1, 1), (2, 2)`, `INSERT INTO sums VALUES (1, 10)`))
	c := startCluster(t, 2)
	connect(t, c.address("")).run("SET GLOBAL time_zone = 'Europe/Berlin'")
	connect(t, c.address("")).run("CREATE DATABASE db")
	s := connect(t, c.address("db"))
	runAll := func(statements []string) {
		t.Helper()
		for _, q := range statements {
			s.run(q)
		}
	}
	rows := func(table string) [][]string {
		t.Helper()
		got, err := s.try("SELECT * FROM " + table + " ORDER BY k, 2")
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	ask := func(want int, args ...string) (out, told string) {
		t.Helper()
		code, out, told := tool(t, "", append(args, "-P", fmt.Sprint(c.mysql))...)
		if code != want {
			t.Fatalf("%s: exit code %d, want %d\n%s%s", args, code, want, out, told)
		}
		return out, told
	}
	status := func(what string, ok func(string) bool) {
		t.Helper()
		eventually(t, time.Minute, what, func() (bool, string) {
			_, out, _ := tool(t, "", "cluster", "status", "-P", fmt.Sprint(c.mysql))
			return ok(out), out
		})
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range tables {
		runAll(tt.before)
	}
	conf := c.fe.args[len(c.fe.args)-1]
	meta, old := filepath.Join(filepath.Dir(conf), "meta"), t.TempDir()
	c.fe.stop()
	must(os.CopyFS(old, os.DirFS(meta)))
	c.fe.start()
	s = connect(t, c.address("db"))
	eventually(t, time.Minute, "loads work again", func() (bool, string) {
		_, err := s.try(`INSERT INTO auto VALUES (1, 'again')`)
		return err == nil, fmt.Sprint(err)
	})
	s.run(`ADMIN SET FRONTEND CONFIG ("default_replication_num" = "2")`)
	want := map[string][][]string{}
	for _, tt := range tables {
		runAll(tt.after)
		want[tt.name] = rows(tt.name)
	}
	for _, be := range c.be {
		eventually(t, time.Minute, "the backend has recorded the names", func() (bool, string) {
			names, _ := os.ReadFile(filepath.Join(be.root, "NAMES"))
			return strings.Contains(string(names), `"sums"`), string(names)
		})
		// The copy of the metadata still has that partition.
		eventually(t, time.Minute, "the backend has erased the truncated partition", func() (bool, string) {
			log := launch.Tail(be.log, 1000)
			return strings.Contains(log, "a dropped partition was erased"), log
		})
	}
	c.fe.kill()
	must(os.RemoveAll(meta))
	must(os.CopyFS(meta, os.DirFS(old)))
	if code, out, told := tool(t, "", "fe", "recover", "--conf", conf, "--accept-loss"); code != 0 || !strings.Contains(out, "dorisgo orphans") {
		t.Fatalf("fe recover: exit code %d\n%s%s", code, out, told)
	}
	c.fe.start()
	s = connect(t, c.address("db"))
	for _, tt := range tables {
		status("the rows of "+tt.name+" are named", func(out string) bool { return strings.Contains(out, tt.problem) })
	}
	status("the table whose partition was erased is named, and the other one takes rows", func(out string) bool {
		return strings.Contains(out, "table db.truncated: it has erased") && !strings.Contains(out, "table db.auto takes no rows")
	})
	eventually(t, time.Minute, "all backends list their orphans", func() (bool, string) {
		code, out, told := tool(t, "", "orphans", "list", "-P", fmt.Sprint(c.mysql))
		return code == 0 && !slices.ContainsFunc(tables, func(tt table) bool { return !strings.Contains(out, tt.listed) }), out + told
	})
	for _, tt := range tables {
		ask(2, "orphans", "drop", "db."+tt.name)
		exported, told := ask(0, "orphans", "export", "db."+tt.name)
		runAll(tt.mend)
		dir := t.TempDir()
		must(os.WriteFile(filepath.Join(dir, "rows.csv"), []byte(exported), 0o600))
		_, shown, _ := strings.Cut(told, "To load these rows:\n")
		out := shell(t, dir, strings.NewReplacer("DB", "db", "TABLE", tt.name, "FILE", fmt.Sprintf("--url 127.0.0.1:%d rows.csv", c.feHTTP)).Replace(shown))
		if got := rows(tt.name); !reflect.DeepEqual(got, want[tt.name]) {
			t.Errorf("%s has %q, want %q\n%s%s", tt.name, got, want[tt.name], exported, out)
		}
		ask(0, "orphans", "drop", "db."+tt.name, "--accept-loss")
	}
	s.run(`INSERT INTO truncated VALUES (3, 4, 'late', '2026-01-01', '{"a":1}')`)
	if got := rows("truncated"); !reflect.DeepEqual(got, want["truncated"]) {
		t.Errorf("a row that is older than its delete is back: %q", got)
	}
	status("all is well", func(out string) bool { return strings.Contains(out, "All is well") })
}
