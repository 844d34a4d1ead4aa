package testcluster

import (
	"fmt"
	"strings"
	"testing"

	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// readingWrites find (1, 0) in t, and the row (1, 7) in an open group of src. want is t afterwards.
var readingWrites = []struct{ statements, want string }{
	{"DELETE FROM t WHERE k NOT IN (SELECT k FROM src)", "1,0"},
	{"DELETE FROM t WHERE k = 1 AND NOT EXISTS (SELECT 1 FROM outer_view)", "1,0"},
	{"DELETE FROM t USING src WHERE t.k = src.k", ""},
	{"UPDATE t SET v = (SELECT sum(v) FROM src) WHERE k = 1", "1,7"},
	{"UPDATE t JOIN outer_view o ON t.k = o.k SET t.v = o.v", "1,7"},
	{"WITH c AS (SELECT * FROM src) UPDATE t SET v = c.v FROM c WHERE t.k = c.k", "1,7"},
	{"INSERT INTO t SELECT * FROM src WHERE k < 5; DELETE FROM src WHERE k < 5", "1,7"},
	{"INSERT INTO t VALUES (1, (SELECT max(v) FROM src))", "1,7"},
	{"INSERT INTO t SELECT 1, (SELECT max(v) FROM src)", "1,7"},
	{"INSERT INTO t SELECT * FROM src ON DUPLICATE KEY UPDATE v = VALUES(v) + 1", "1,8"},
	{"REPLACE INTO t SELECT * FROM outer_view", "1,7"},
	{"INSERT OVERWRITE TABLE t SELECT * FROM src", "1,7"},
	{"CREATE TABLE copied AS SELECT * FROM src; INSERT INTO t SELECT * FROM copied; DROP TABLE copied", "1,7"},
	{"BEGIN; INSERT INTO t SELECT * FROM src; COMMIT", "1,7"},
	{"BEGIN; UPDATE t SET v = (SELECT sum(v) FROM src); COMMIT", "1,7"},
}

func TestAWriteSeesAcknowledgedRows(t *testing.T) {
	t.Parallel()
	c := start(t, 2, 1)
	s, other := connect(t, c, 0), connect(t, c, 1)
	const rest = `DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("group_commit_interval_ms" = "3600000")`
	created(s, "d", "k INT, v INT", "UNIQUE KEY(k) "+rest)
	s.exec("CREATE TABLE src (k INT, v INT) " + rest)
	s.exec("CREATE VIEW inner_view AS SELECT * FROM src")
	s.exec("CREATE VIEW outer_view AS SELECT * FROM inner_view")
	other.exec("SET group_commit = async_mode")
	for _, tc := range readingWrites {
		s.exec("DELETE FROM src WHERE k = 1")
		s.exec("INSERT INTO t VALUES (1, 0)")
		other.exec("INSERT INTO d.src VALUES (1, 7)")
		for q := range strings.SplitSeq(tc.statements, ";") {
			s.exec(q)
		}
		if got, err := s.rows("SELECT * FROM t"); strings.Join(got, " ") != tc.want || err != nil {
			t.Errorf("%s: %v, %v, want %s", tc.statements, got, err, tc.want)
		}
	}

	// Each statement of a transaction waits anew, a prepared one too.
	s.exec("BEGIN")
	for k := 2; k < 4; k++ {
		other.exec(fmt.Sprintf("INSERT INTO d.t VALUES (%d, 0)", k))
		s.exec("UPDATE t SET v = v + 1 WHERE k > ?", 1)
	}
	s.exec("COMMIT")
	s.want("SELECT v FROM t ORDER BY k", "7", "2", "1")

	// No backend has this group, so it is never committed.
	src, be := c.table(t, "d", "src"), c.BEs[0].Node
	if _, err := c.FEs[0].Node.Raft.Propose(t.Context(), &meta.BeginTxn{
		DBID: src.DBID, TableID: src.ID, TableEpoch: src.Epoch, SchemaVersion: src.SchemaVersion, Label: "group_commit_stuck", TimeoutMs: 600_000,
		Owner: txn.Owner{BackendID: be.ID, BootEpoch: be.Epoch}, Group: &txn.GroupRecord{Async: true, LifeMs: 1},
	}); err != nil {
		t.Fatal(err)
	}
	s.exec("SET insert_visible_timeout_ms = 1000")
	s.refused("CREATE TABLE copied AS SELECT * FROM src", "group_commit_stuck")
	s.want("SHOW TABLES LIKE 'copied'")
	s.want("SELECT * FROM src", "1,7")
}
