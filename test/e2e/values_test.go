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
	a := startAlone(t, noFaults)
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
	const computed, prices = "u (id, @n, @s) SET n = @n * 100, s = nullif(@s, '-')", "1\t2\t-\n2\t1,5\t-\n3\t\t-\n"
	spare := func() *session { // the driver hangs up after an upload that has failed
		s := connect(t, a.address(""))
		s.run("USE db")
		return s
	}
	spare().refused(load(computed, prices), 1105, "cannot convert '1,5'")
	s.run(load(computed+` PROPERTIES ("strict_mode" = "false")`, prices))
	want("SHOW WARNINGS", "[[Warning 1105 Column n: the value '1,5' in line 2 could not be converted by its expression and became NULL. Correct the value or the expression.]]")
	spare().refused(load("u (@id) SET id = @id + 1", "x\n"), 1105, "NULL in their keys merge")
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

// TestUnreadableValuesDestroyNothing sends one row to a table that holds the row 1, 7.
func TestUnreadableValuesDestroyNothing(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	s := connect(t, a.address(""))
	s.run("CREATE DATABASE db")
	s.run("CREATE TABLE db.u (id INT, v INT) UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
	const (
		kept, stored, deleted = "[[1 7]]", "[[1 8]]", "[]"
		merge                 = "columns:id,v,g|merge_type:MERGE|delete:"
		undecided             = "cannot tell whether the row is a delete"
	)
	for _, tt := range []struct{ headers, body, want, refusal string }{
		{merge + "g=true", "1\t8\ttrue", deleted, ""},
		{merge + "g=true", "1\t8\tfalse", stored, ""},
		{merge + "g=true", "1\t8\t\\N", stored, ""},
		{merge + "g=true", "1\t8\t", stored, ""},
		{merge + "g=true", "1\t8\tY", kept, undecided},
		{merge + "g=1", "1\t8\ttrue", kept, undecided},
		{merge + "g=1|format:json", `{"id":1,"v":8,"g":true}`, deleted, ""},
		{merge + "g=1 or g='D'", "1\t8\tD", deleted, ""},
		{merge + "g", "1\t8\tyes", deleted, ""},
		{merge + "g", "1\t8\tD", kept, undecided},
		{"columns:id,v,g,__DORIS_DELETE_SIGN__=if(g,1,0)", "1\t8\tY", kept, undecided},
		{"columns:id,v,g,__DORIS_DELETE_SIGN__=if(g='Y',1,0)", "1\t8\tY", deleted, ""},
		{"columns:id,v,__DORIS_DELETE_SIGN__", "1\t8\ttrue", deleted, ""},
		{"columns:id,v,__DORIS_DELETE_SIGN__|strict_mode:true", "1\t8\tFALSE", stored, ""},
		{"columns:id,v,__DORIS_DELETE_SIGN__", "1\t8\tD", kept, "cannot convert 'D'"},
		{"hidden_columns:__DORIS_DELETE_SIGN__|format:json", `{"id":1,"__DORIS_DELETE_SIGN__":"true"}`, deleted, ""},
		{"columns:id,v,__deleted,__DORIS_DELETE_SIGN__=__deleted|format:json", `{"id":1,"__deleted":"true"}`, deleted, ""},
		{"columns:id,k,v=cast(nullif(k,'') as int)|partial_columns:true", "1\t1,200", kept, "erases the stored value"},
		{"columns:id,k,v=cast(nullif(k,'-') as int)|partial_columns:true", "1\t-", "[[1 <NULL>]]", ""},
		{"columns:k,v,id=if(k='',null,cast(k as int))", "3000000001\t8", kept, "NULL in their keys merge"},
	} {
		s.run("INSERT INTO db.u VALUES (1, 7)")
		var headers []string
		for h := range strings.SplitSeq(tt.headers, "|") {
			headers = append(headers, strings.SplitN(h, ":", 2)...)
		}
		r, err := streamLoad(t.Context(), a.beHTTP, "db", "u", strings.NewReader(tt.body), headers...)
		if err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprint(s.run("SELECT * FROM db.u"))
		if got != tt.want || (r.Status == "Success") != (tt.refusal == "") || !strings.Contains(r.FirstErrorMg, tt.refusal) {
			t.Errorf("%s of %q: %s, %s %s, want %s %q", tt.headers, tt.body, got, r.Message, r.FirstErrorMg, tt.want, tt.refusal)
		}
	}
}
