package e2e

import (
	"fmt"
	"strings"
	"testing"
)

const uniqueTable = `CREATE TABLE %s (k INT, ver INT, v VARCHAR(8)) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2
	PROPERTIES ("replication_num" = "1", "group_commit_interval_ms" = "10" %s)`

// TestUniqueLoads: sequence values and deletes in Stream Loads, in each mode of commit.
func TestUniqueLoads(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	s := connect(t, a.address(""))
	s.run("CREATE DATABASE db")
	s.run("USE db")
	for i := range 6 {
		table, mode := fmt.Sprint("t", i), []string{"off_mode", "sync_mode", "async_mode"}[i/2]
		s.run(fmt.Sprintf(uniqueTable, table, []string{`, "function_column.sequence_col" = "ver"`, `, "function_column.sequence_type" = "int"`}[i%2]))
		load := func(want, body string, headers ...string) {
			t.Helper()
			r, err := streamLoad(t.Context(), a.beHTTP, "db", table, strings.NewReader(body), append(headers, "column_separator", ",", "group_commit", mode)...)
			if err != nil || !strings.Contains(r.Status+r.Message, want) {
				t.Errorf("%s, %q: %+v, %v, want %s", table, headers, r, err, want)
			}
		}
		const seq = "function_column.sequence_col"
		load("Success", "1,3,a\n1,9,b\n1,5,c\n1,9,d\n1,8,e\n2,5,b\n3,5,c\n5,5,e\n6,5,f\n7,5,g\n", seq, "ver")
		load("Success", "6,9,x\n5,4,e\n", seq, "ver", "merge_type", "DELETE")
		load("Success", "2,9,del\n4,1,\\N\n", seq, "ver", "merge_type", "MERGE", "delete", `v="del"`)
		load("Success", "7,3,1\n", seq, "ver", "columns", "k, half, op, ver=half*2", "merge_type", "MERGE", "delete", "op=1")
		load("Success", `{"k":3,"ver":9,"__DORIS_DELETE_SIGN__":1}`, seq, "ver", "format", "json", "hidden_columns", "__DORIS_DELETE_SIGN__")
		load("Success", "1,4,late\n6,8,late\n9,1,last\n", seq, "ver")
		load("need to specify the sequence column", "1,a\n", "columns", "k,v")
		load("has no hidden column v", "1,1,a\n", seq, "ver", "hidden_columns", "v")
		load("Success", "1,1\n9,1\n", seq, "ver", "columns", "k,ver", "partial_columns", "true")
		eventually(t, statementTime, "the winners in "+table, func() (bool, string) {
			got := fmt.Sprint(s.run("SELECT k, ver, ifnull(v, '-') FROM " + table + " ORDER BY k"))
			return got == "[[1 9 d] [4 1 -] [5 5 e] [9 1 last]]", got
		})
	}
}

func TestUniqueStatements(t *testing.T) {
	t.Parallel()
	s := connect(t, startAlone(t, noFaults).address(""))
	for _, step := range []struct{ sql, rows, refused string }{
		{sql: "CREATE DATABASE db"},
		{sql: "USE db"},
		{sql: fmt.Sprintf(uniqueTable, "t", "")},
		{sql: "INSERT INTO t VALUES (1, 1, 'a'), (2, 1, 'b'), (1, 0, 'c'), (3, 1, 'd')"},
		{sql: "INSERT INTO t SET k = 2, ver = 2, v = 'e'"},
		{sql: "INSERT INTO t SELECT k, ver + 10, v FROM t"},
		{sql: "BEGIN"},
		{sql: "INSERT INTO t VALUES (3, 3, 'f')"},
		{sql: "INSERT INTO t (k, __DORIS_DELETE_SIGN__) VALUES (3, 1)"},
		{sql: "COMMIT"},
		{sql: "SELECT * FROM t NATURAL JOIN t b ORDER BY k", rows: "[[1 10 c] [2 12 e]]"},
		{sql: "SELECT count(*) FROM information_schema.columns WHERE table_name = 't'", rows: "[[3]]"},
		{sql: `CREATE TABLE c UNIQUE KEY(one) PROPERTIES ("replication_num" = "1") AS SELECT 1 one FROM t`},
		{sql: "SELECT * FROM c", rows: "[[1]]"},
		{sql: fmt.Sprintf(uniqueTable, "s", `, "function_column.sequence_type" = "DATETIME(3)"`)},
		{sql: "CREATE TABLE l LIKE s"},
		{sql: "INSERT INTO l VALUES (1, 1, 'a')", refused: "need to specify the sequence column"},
		{sql: "INSERT INTO l SELECT * FROM t", refused: "need to specify the sequence column"},
		{sql: "INSERT INTO l (k, ver, v, __DORIS_SEQUENCE_COL__) VALUES (1, 1, 'a', '2024-01-01')"},
		{sql: "SET require_sequence_in_insert = false, show_hidden_columns = true"},
		{sql: "INSERT INTO l VALUES (1, 2, 'b')"},
		{sql: "SELECT * FROM l", rows: "[[1 1 a 0 2024-01-01 00:00:00.000]]"},
		{sql: "DESC c ALL", rows: "[[c UNIQUE_KEYS one int int Yes true <NULL>  true  ] [  __DORIS_DELETE_SIGN__ tinyint tinyint No false 0 NONE false  ]]"},
		{sql: "CREATE VIEW w AS SELECT * FROM t"},
		{sql: "SELECT * FROM w ORDER BY k", rows: "[[1 10 c] [2 12 e]]"},
		{sql: "CREATE TABLE n (k INT, File_Row_Number INT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k)", refused: "reserved"},
		{sql: fmt.Sprintf(uniqueTable, "r", `, "store_row_column" = "true"`)},
	} {
		if step.refused != "" {
			s.refused(step.sql, 0, step.refused)
		} else if got := fmt.Sprint(s.run(step.sql)); step.rows != "" && got != step.rows {
			t.Errorf("%s: %s, want %s", step.sql, got, step.rows)
		}
	}
}
