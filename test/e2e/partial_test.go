package e2e

import (
	"fmt"
	"strings"
	"testing"
)

const partialTable = `CREATE TABLE p (id INT, a INT DEFAULT "5", b VARCHAR(8) NOT NULL, c DATETIME DEFAULT CURRENT_TIMESTAMP)
	UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 2 PROPERTIES ("replication_num" = "1", "enable_unique_key_skip_bitmap_column" = "true")`

func TestPartialLoads(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	s := connect(t, a.address(""))
	s.run("CREATE DATABASE db")
	s.run("USE db")
	s.run(partialTable)
	s.run("INSERT INTO p VALUES (1, 1, 'x', '2000-01-01')")
	const flexible, newKeys = "unique_key_update_mode UPDATE_FLEXIBLE_COLUMNS format json read_json_by_line true", " partial_update_new_key_behavior "
	for _, c := range []struct{ headers, body, reply, rows string }{
		{"columns a", "1", "should include all key columns, missing: id", "[1 1 x 1]"},
		{"columns id,a", "1,2\n2,3", "too many filtered rows", "[1 1 x 1]"},
		{"columns id,a max_filter_ratio 0.5 group_commit async_mode", "1,2\n2,3", "Success 1+1", "[1 2 x 1]"},
		{"columns id,b max_filter_ratio 1 strict_mode true", "1,y\n2,y", "Success 1+1", "[1 2 y 1]"},
		{"columns id,b max_filter_ratio 1" + newKeys + "error", "1,z\n2,z", "Row with key=[2] is not in table", "[1 2 y 1]"},
		{"columns id,b strict_mode true" + newKeys + "APPEND", "2,first\n2,z", "Success 2+0", "[1 2 y 1] [2 5 z 0]"},
		{"columns id,n,a=n*2 merge_type MERGE delete n=0", "1,4\n2,0\n7,0", "Success 3+0", "[1 8 y 1]"},
		{flexible + " max_filter_ratio 1", `{"id":1,"a":null} {"id":3,"b":"n"} {"id":1,"b":"f"} {"id":3,"a":6} {"a":1} {"id":4} {"id":1,"b":null}`, "Success 4+3", "[1 <NULL> f 1] [3 6 n 0]"},
		{flexible, `{"id":1,"__DORIS_DELETE_SIGN__":1} {"id":1,"b":"back"} {"id":3,"__DORIS_DELETE_SIGN__":1}`, "Success 3+0", "[1 5 back 0]"},
		// A new key of several rows, of which only the last has the NOT NULL column.
		{flexible, `{"id":1,"a":6} {"id":8,"a":1} {"id":8,"a":2} {"id":8,"b":"late"} {"id":1,"b":"back"}`, "Success 5+0", "[1 6 back 0] [8 2 late 0]"},
	} {
		headers := append(strings.Fields(c.headers), "partial_columns", "true", "column_separator", ",")
		r, err := streamLoad(t.Context(), a.beHTTP, "db", "p", strings.NewReader(c.body), headers...)
		if err != nil || !strings.Contains(fmt.Sprintf("%s %d+%d %s", r.Status, r.Loaded, r.Filtered, r.Message), c.reply) {
			t.Errorf("%s: %+v, %v, want %s", c.headers, r, err, c.reply)
		}
		if got := fmt.Sprint(s.run("SELECT id, a, b, c = '2000-01-01' FROM p ORDER BY id")); got != "["+c.rows+"]" {
			t.Fatalf("%s: %s, want %s", c.headers, got, c.rows)
		}
	}

	// A load in two phases meets the rows and columns of its commit, not those of its first phase.
	s.run("INSERT INTO p (id, b) VALUES (2, 'doomed'), (3, 'old')")
	mustLoad(t, a.feHTTP, "db", "p", strings.NewReader("1\t9\n2\t9\n3\t9"), "columns", "id,a", "partial_columns", "true", "two_phase_commit", "true", "label", "slow")
	s.run("ALTER TABLE p MODIFY COLUMN b VARCHAR(20) NOT NULL")
	s.run("ALTER TABLE p ADD COLUMN d INT DEFAULT '4' AFTER id")
	s.run("INSERT INTO p (id, d, b, __DORIS_DELETE_SIGN__) VALUES (1, 6, 'newer and longer', 0), (2, 6, '', 1)")
	second(t, a.feHTTP, "/api/db/_stream_load_2pc", "Success", "", "label", "slow", "txn_operation", "commit")
	if got := fmt.Sprint(s.run("SELECT id, a, b, d FROM p ORDER BY id")); got != "[[1 9 newer and longer 6] [3 9 old 4] [8 2 late 4]]" {
		t.Errorf("after the second phase: %s", got)
	}
}
