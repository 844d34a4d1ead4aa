package e2e

import (
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/test/effort"
)

// TestLoadCommandAfterTruncate: the same command loads what a statement has removed, and no
// row twice, for a user who may only load.
func TestLoadCommandAfterTruncate(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	a := startAlone(t, noFaults)
	s := connect(t, a.address(""))
	s.run("CREATE DATABASE db")
	s.run("CREATE USER loader")
	s.run("GRANT LOAD_PRIV ON db.* TO loader")
	const rows = "\\N\t\\N\n1\t\\N\n1\t2024-01-01\n9007199254740992\t2024-01-31\n9007199254740993\t2024-02-01\n9007199254740993\t\\N\n"
	load := func(user, table string) (int, string) {
		code, out, told := tool(t, rows, "load", "--url", fmt.Sprintf("127.0.0.1:%d", a.feHTTP), "-u", user, "--db", "db", "--table", table, "--max_byte_per_task", "50", "-")
		return code, out + told
	}
	for table, partitions := range map[string]string{
		"plain":  "",
		"ranged": `PARTITION BY RANGE(k, d) (PARTITION a VALUES LESS THAN (1, "2024-01-01"), PARTITION b VALUES LESS THAN (9007199254740993), PARTITION c VALUES LESS THAN (MAXVALUE))`,
		"listed": `PARTITION BY LIST(d) (PARTITION a VALUES IN (NULL), PARTITION b VALUES IN ("2024-01-01", "2024-01-31"), PARTITION c VALUES IN ("2024-02-01"))`,
	} {
		create := "CREATE TABLE db.@ (k BIGINT, d DATE) DUPLICATE KEY(k, d) " + partitions + " DISTRIBUTED BY HASH(k) BUCKETS 1"
		steps := []string{create, "", "TRUNCATE TABLE db.@", "DROP TABLE db.@;" + create}
		if partitions != "" {
			steps = append(steps, "TRUNCATE TABLE db.@ PARTITION (a)", "TRUNCATE TABLE db.@ PARTITION (b)", "TRUNCATE TABLE db.@ PARTITION (a, c)")
		}
		for _, step := range append(steps, "") {
			for stmt := range strings.FieldsFuncSeq(step, func(r rune) bool { return r == ';' }) {
				s.run(strings.ReplaceAll(stmt, "@", table))
			}
			code, said := load("loader", table)
			if got := s.value("SELECT concat(count(*), ' ', count(DISTINCT concat(ifnull(k, 0), ifnull(d, '')))) FROM db." + table); code != 0 || got != "6 6" {
				t.Fatalf("%s after %q: exit code %d, rows and distinct rows %s\n%s", table, step, code, got, said)
			}
		}
	}
	s.run("DELETE FROM db.plain WHERE k > 0")
	s.run("DELETE FROM db.plain WHERE k IS NULL")
	if code, said := load("root", "plain"); code != 1 || !strings.Contains(said, "the table is empty now: give another --label") {
		t.Errorf("after DELETE: exit code %d\n%s", code, said)
	}
}

// awaitRewrites waits for the schema changes of db, since ALTER TABLE returns before its job has converted the rows.
func awaitRewrites(s *session) {
	s.tb.Helper()
	eventually(s.tb, time.Minute, "the schema changes finish", func() (bool, string) {
		states := s.columnOf("SHOW ALTER TABLE COLUMN FROM db", "State")
		return !slices.ContainsFunc(states, func(state string) bool { return state != "FINISHED" }), fmt.Sprint(states)
	})
}

// TestLoadCommandMakesTheTable: a spreadsheet's file needs no header.
func TestLoadCommandMakesTheTable(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	file := filepath.Join(t.TempDir(), "people.csv")
	writeFile(t, file, []byte("People\r\n\r\nid;Full Name;born;price\r\n1;\"Lee; Zo\xeb\";17.05.1990;1.234,50\r\n2;Bob;01.02.2001;n/a\r\n"))
	load := []string{"load", "--url", fmt.Sprintf("127.0.0.1:%d", a.feHTTP), "--db", "db", "--max_byte_per_task", "1", file}
	for _, tt := range []struct {
		args []string
		code int
		want string
	}{
		{load, 1, "--create makes table db.people"},
		{append(load, "--create", "-H", "skip_lines: 0"), 1, "so no table is made"},
		{append(load, "--dry-run"), 0, "`price` DECIMAL(18,4)"},
		{append(load, "--create"), 0, "column price has words such as NA"},
		{[]string{"load", "-P", fmt.Sprint(a.mysql), "--max_byte_per_task", "1", "-H", "encolse:'", file}, 0, "did you mean enclose?"},
	} {
		if code, out, told := tool(t, "", tt.args...); code != tt.code || !strings.Contains(out, tt.want) || strings.Contains(out, "command again") {
			t.Errorf("%q: exit code %d, want %d and %q in\n%s%s", tt.args, code, tt.code, tt.want, out, told)
		}
	}
	if got := fmt.Sprint(connect(t, a.address("db")).run("SELECT `Full Name`, born, ifnull(price, 0) FROM people ORDER BY id")); got != "[[Lee; Zoë 1990-05-17 1234.5000] [Bob 2001-02-01 0.0000]]" {
		t.Errorf("the rows are %s", got)
	}

	later := []string{"load", "--url", fmt.Sprintf("127.0.0.1:%d", a.feHTTP), "--db", "db", "--table", "people", "-"}
	for text, alter := range map[string]string{"id,price\n3,1.23456\n": "`price` DECIMAL(38,18)", "id,born\n4,2026-01-01 10:00:00\n": "`born` DATETIME(6)"} {
		alter = "MODIFY COLUMN " + alter + " COMMENT ''"
		if code, out, told := tool(t, text, later...); code == 0 || !strings.Contains(out, alter) {
			t.Errorf("%q: exit code %d\n%s%s", text, code, out, told)
		}
		s := connect(t, a.address("db"))
		s.run("ALTER TABLE people " + alter)
		awaitRewrites(s)
		if code, out, told := tool(t, text, later...); code != 0 {
			t.Errorf("%q after the ALTER: exit code %d\n%s%s", text, code, out, told)
		}
	}
}

// TestEachLineIsLoadedOnce: the command and the page take turns with files that change, and no label is left of earlier loads.
func TestEachLineIsLoadedOnce(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	s, root, dir := connect(t, a.address("")), visit(t, a.feHTTP, "root"), t.TempDir()
	s.run("CREATE DATABASE db")
	s.run("CREATE TABLE db.doors (id INT, v STRING) UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
	s.run("CREATE TABLE db.days (id INT, v STRING) PARTITION BY LIST(id) (PARTITION a VALUES IN (1), PARTITION b VALUES IN (2, 3)) DISTRIBUTED BY HASH(id) BUCKETS 1")
	const first, second = "2025-01-01 10:00:01 INFO up\n", "2025-01-01 10:00:02 ERROR down\n"
	for _, tt := range []struct {
		// how are more flags, or more of the page's query if they begin with &.
		before, file, text, how string
		said, rows              string
	}{
		{"", "Köln 1.csv", "id,v\n1,a\n", "", "Success", "a"},
		{"", "Köln 1.csv", "id,v\n1,a\n2,b\n", "&", `"already":false`, "a b"},
		{"", "Köln 1.csv", "id,v\n1,a\n2,b\n", "&", `"already":true`, "a b"},
		{"", "Köln 1.csv", "id,v\n1,a\n2,b\n3,c\n", "", "Success", "a b c"},
		{"", "Köln 1.csv", "id,v\n1,x\n", "", "--force", "a b c"},
		{"", "Köln 1.csv", "id,v\n1,x\n", "&", "--force", "a b c"},
		{"", "Köln 1.csv", "id,v\n1,x\n", "&force", "Success", "a b c x"},
		{"", "Köln 1.csv", "id,v\n1,y\n", "--force", "Success", "a b c x y"},
		{"TRUNCATE TABLE db.t", "Köln 1.csv", "id,v\n1,y\n2,z\n", "", "Success", "y z"},
		{"DROP TABLE db.t", "Köln 1.csv", "id,v\n1,y\n2,z\n", "", "Success", "y z"},
		{"", "Köln 1.csv", "id,v\n1,y\n2,z\n2.5,w\n", "", "DECIMAL(38,18)", "y z"},
		{"ALTER TABLE db.t MODIFY COLUMN id DECIMAL(38,18) COMMENT ''", "Köln 1.csv", "id,v\n1,y\n2,z\n2.5,w\n", "", "Success", "w y z"},
		{"", "days", "id,v\n1,a\n2,b\n", "", "Success", "a b"},
		{"TRUNCATE TABLE db.days PARTITION (a)", "days", "id,v\n1,a\n2,b\n3,c\n", "", "Success", "a b c"},
		{"", "days", "id,v\n1,a\n2,b\n3,c\n", "", "Success", "a b c"},
		{"", "doors", "id,v\n1,open\n", "", "Success", "open"},
		{"", "doors", "id,v\n1,closed\n", "", "Success", "closed"},
		{"", "doors", "id,v\n1,open\n2,ajar\n", "", "Success", "ajar open"},
		{"", "app.log", first + second, "-Hformat:log", "Success", "1 2"},
		{"", "app.log", first + second + "\tat a.b\n", "&", "Success", "1 2 2"},
	} {
		table, column := tt.file, "v"
		if strings.HasSuffix(tt.file, ".csv") {
			table = "t"
		} else if strings.HasSuffix(tt.file, ".log") {
			table, column = "app", "second(time)"
		}
		if s.run("CLEAN LABEL FROM db"); tt.before != "" {
			s.run(tt.before)
			awaitRewrites(s)
		}
		var said string
		if strings.HasPrefix(tt.how, "&") {
			said = root.post("import?db=db&table="+table+"&file="+url.QueryEscape(tt.file)+tt.how, strings.NewReader(tt.text))
		} else {
			path := filepath.Join(dir, tt.file)
			writeFile(t, path, []byte(tt.text))
			_, said, _ = tool(t, "", append(strings.Fields("load --db db --create --url "+root.url+" --table "+table+" "+tt.how), path)...)
		}
		if got := fmt.Sprint(s.run("SELECT " + column + " FROM db." + table + " ORDER BY 1")); strings.NewReplacer("[", "", "]", "").Replace(got) != tt.rows || !strings.Contains(said, tt.said) {
			t.Fatalf("%+v: rows %s after\n%s", tt, got, said)
		}
	}
}

func TestExpiredLinesAreNotLoadedAgain(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	s, file := connect(t, a.address("")), filepath.Join(t.TempDir(), "days.csv")
	s.run("CREATE DATABASE db")
	s.run("CREATE TABLE db.days (day DATE NOT NULL, v INT) DUPLICATE KEY(day) AUTO PARTITION BY RANGE (date_trunc(day, 'day')) ()")
	old, today := time.Now().AddDate(0, 0, -30), time.Now().Format(time.DateOnly)
	load := func(text, want string) {
		t.Helper()
		writeFile(t, file, []byte("day,v\n"+old.Format(time.DateOnly)+",1\n"+text))
		code, out, told := tool(t, "", "load", "--url", fmt.Sprint("127.0.0.1:", a.feHTTP), "--db", "db", file)
		if got := fmt.Sprint(s.run("SELECT sum(v) FROM db.days")); code != 0 || got != want {
			t.Fatalf("exit code %d, and the sum %s, want %s\n%s%s", code, got, want, out, told)
		}
	}
	load(today+",10\n", "[[11]]")
	s.run("ALTER TABLE db.days DROP PARTITION p" + old.Format("20060102") + "000000")
	s.run("ALTER TABLE db.days SET ('ttl' = '7d')")
	load(today+",10\n"+today+",100\n", "[[110]]")
}
