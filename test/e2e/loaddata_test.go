package e2e

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
)

// pause is a reader without bytes that calls itself when its turn comes.
type pause func()

func (p pause) Read([]byte) (int, error) {
	p()
	return 0, io.EOF
}

func TestLoadData(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	s, other := connect(t, a.address("")), connect(t, a.address(""))
	s.run("CREATE DATABASE db")
	s.run("CREATE TABLE db.t (id INT NOT NULL, s VARCHAR(9), n INT DEFAULT 7) DISTRIBUTED BY HASH(id) BUCKETS 2")
	defer mysql.DeregisterReaderHandler("rows")
	load := func(clauses, text string, more ...io.Reader) string {
		mysql.RegisterReaderHandler("rows", func() io.Reader { return io.MultiReader(strings.NewReader(text), io.MultiReader(more...)) })
		return "LOAD DATA LOCAL INFILE 'Reader::rows' INTO TABLE db.t " + clauses
	}
	want := func(query, rows string) {
		t.Helper()
		if got := fmt.Sprint(s.run(query)); !strings.Contains(got, rows) {
			t.Errorf("%s: %s, want %s", query, got, rows)
		}
	}
	s.run("SET group_commit = async_mode")
	s.run(load("", ""))
	want("SHOW WARNINGS", "group commit is not used, because the statement is a LOAD DATA")
	s.run("SET group_commit = off_mode")
	s.run(load("", "1\ta\t1\n"))
	s.run(load(`FIELDS TERMINATED BY ',' ENCLOSED BY '"' LINES TERMINATED BY '|' IGNORE 1 LINES (@x, s, @x) SET id = @x * 2`, `x,s,id|9,"b,c",1`))
	s.run(load("(id, s) PROPERTIES ('max_filter_ratio' = '0.5')", "3\td\nbad\te\n"))
	want("SHOW WARNINGS", "_load_error_log")

	many := strings.Repeat("4\tmany\t1\n", 100_000)
	spare := func() *session { return connect(t, a.address("")) } // the driver hangs up after an upload that has failed
	spare().refused(load("", "bad\n"+many), 1105, "Column count mismatch", "first_error_msg")
	spare().refused(load("", many+"bad\n"), 1105, "Column count mismatch")
	spare().refused(load("PROPERTIES ('max_filter_ratio' = '2')", many), 1105, "max_filter_ratio")
	killed := spare()
	kill := "KILL QUERY " + killed.value("SELECT connection_id()")
	killed.refused(load("", many, pause(func() { other.run(kill) }), strings.NewReader(many)), 1317)
	s.run("BEGIN")
	s.refused(load("", many), 1235, "cannot be part of a transaction")
	s.run("ROLLBACK")
	want("SELECT * FROM db.t ORDER BY id", "[[1 a 1] [2 b,c 7] [3 d 7]]")

	s.refused("/* group_commit_token='a' */ "+load("", many), 1235, "SET group_commit_token")
	for range 2 {
		s.run("SET group_commit_token = 'a'")
		s.refused(strings.Replace(load("", ""), "db.t", "db.none", 1), 1051)
		want("SELECT @@group_commit_token_number", "[[2]]")
		s.run(load("", "5\tonce\t1\n"))
	}
	want("SHOW WARNINGS", "duplicate")
	s.run("SET group_commit_token = ''")

	s.run("SET autocommit = 0")
	s.run("INSERT INTO db.t VALUES (6, 'undone', 1)")
	s.refused(load("", "bad\n"), 1235, "with autocommit = 1")
	s.run("ROLLBACK")
	s.refused(load("", many), 1235, "with autocommit = 1")
	s.run("SET autocommit = 1")
	s.run(load("", many))
	want("SELECT count(*) FROM db.t", "[[100004]]")
}
