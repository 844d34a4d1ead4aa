package e2e

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
)

func TestValuesArriveOrAreReported(t *testing.T) {
	t.Parallel()
	a := startAlone(t)
	s := connect(t, a.address(""))
	s.run("CREATE DATABASE db")
	s.run("USE db")
	want := func(query, rows string) {
		t.Helper()
		if got := fmt.Sprint(s.run(query)); !strings.Contains(got, rows) {
			t.Errorf("%s: %s, want %s", query, got, rows)
		}
	}
	defer mysql.DeregisterReaderHandler("values")
	load := func(clauses, text string) string {
		mysql.RegisterReaderHandler("values", func() io.Reader { return strings.NewReader(text) })
		return "LOAD DATA LOCAL INFILE 'Reader::values' INTO TABLE " + clauses
	}

	s.run("CREATE TABLE u (id INT, n INT, s VARCHAR(3)) UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
	s.run(load("u (id, @n, @s) SET n = @n * 100, s = nullif(@s, '-')", "1\t2\t-\n2\t1,5\t-\n3\t\t-\n"))
	want("SHOW WARNINGS", "[[Warning 1105 Column n: the value '1,5' in line 2 could not be converted by its expression and became NULL. Correct the value or the expression.]]")
	s.refused(load("u (@id) SET id = @id + 1", "x\n"), 1105, "NULL in their keys merge")
	s.run("SET enable_insert_strict = false")
	for _, rows := range []string{"VALUES (4, 'x', 'long'), ('y', 'z', '')", "SELECT if(id = 1, '4', 'y'), 'x', 'long' FROM u WHERE id < 3"} {
		s.run("INSERT INTO u " + rows)
		want("SHOW WARNINGS", "were cut: 2, the first: column_name[n], invalid value 'x'")
		want("SELECT count(*), count(id) FROM u", "[[4 4]]")
	}
	s.run("SET enable_insert_strict = true")

	s.run("CREATE TABLE e (id INT, a ENUM('x', 'it''s', '1'), b SET('p', 'q', 'r'))")
	s.run("INSERT INTO e VALUES (1, 2, 5), (2, '1', 0), (3, 1 + 0, TRUE)")
	want("SELECT * FROM e ORDER BY id", "[[1 it's p,r] [2 1 ] [3 x p]]")
	s.refused("INSERT INTO e VALUES (4, 4, 1)", 1264, "column_name[a]")

	s.run(`CREATE TABLE k (id INT NOT NULL, n INT) DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES ("bad_rows_table" = "true")`)
	s.refused("INSERT INTO k VALUES (1, 'warm')", 1105, "column_name[n]")
	want("SELECT line FROM k$rejected", "[[(1, 'warm')]]")

	s.run("CREATE TABLE a (id BIGINT NOT NULL AUTO_INCREMENT, x INT NOT NULL, tags ARRAY<INT>) UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
	s.run(load("a FIELDS ESCAPED BY ''", "null\t1\t[1,\\N,3]\n"))
	s.run("SET enable_unique_key_partial_update = true")
	s.run("INSERT INTO a (x) VALUES (2)")
	want("SELECT id > 0, x, tags FROM a ORDER BY x", "[[1 1 [1, null, 3]] [1 2 ")
}
