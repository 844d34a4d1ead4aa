package testcluster

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"dorisgo/fe/admin"
)

// Each load finds a table with the row (1, Ann).
func TestLoadsObeyThePrimaryKey(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	s := connect(t, c, 0)
	s.script("CREATE DATABASE d\nUSE d")
	const (
		plain   = "(id INT PRIMARY KEY, name VARCHAR(9))"
		ranges  = plain + " PARTITION BY RANGE(id) (PARTITION p VALUES LESS THAN (9))"
		stored  = `"Success"`
		ann     = "1,Ann"
		bob     = "1,Bob"
		refused = "Duplicate entry '1' for key 'PRIMARY'"
	)
	for i, tt := range []struct{ table, headers, body, reply, rows string }{
		{plain, "", "2\tCy\n3\tDi", stored, "1,Ann 2,Cy 3,Di"},
		{plain, "where:id>5", "1\tBob", stored, ann},
		{plain, "", "2\tCy\n1\tBob", refused, ann},
		{plain, "", "2\tCy\n2\tDi", "Duplicate entry '2'", ann},
		{plain, "max_filter_ratio:1", "x\tCy\n2\tDi", `"NumberFilteredRows": 1`, "1,Ann 2,Di"},
		{plain, "max_filter_ratio:1;strict_mode:false", "1\tBob", refused, ann},
		{plain, "group_commit:async_mode", "1\tBob", refused, ann},
		{plain, "group_commit:sync_mode;format:json", `{"id":2}`, stored, "1,Ann 2,NULL"},
		{plain + ` PROPERTIES ("group_commit_mode" = "async_mode")`, "", "1\tBob", refused, ann},
		{ranges, "partitions:p", "1\tBob", refused, ann},
		{plain + " AUTO PARTITION BY LIST (id) ()", "", "2\tCy", stored, "1,Ann 2,Cy"},
		{plain, "two_phase_commit:true", "2\tCy", "merge_type", ann},
		{plain, "group_commit_token:a", "2\tCy", "merge_type", ann},
		{"(id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(9))", "", "1\tBob", refused, ann},
		{"(id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(9))", "columns:name;group_commit:sync_mode", "Bob", "group_commit_", ""},

		{plain, "merge_type:APPEND", "1\tBob", stored, bob},
		{plain, "merge_type:MERGE;delete:name='x'", "1\tBob", stored, bob},
		{plain, "hidden_columns:__DORIS_DELETE_SIGN__", "1\tBob\t0", stored, bob},
		{plain, "columns:id,name,__DORIS_DELETE_SIGN__", "1\tBob\t0", stored, bob},
		{plain, "partial_columns:true;columns:id,name", "1\tBob", stored, bob},
		{plain, "format:debezium_json", `{"op":"c","after":{"id":1,"name":"Bob"}}`, stored, bob},
		{plain + ` PROPERTIES ("on_duplicate_key" = "replace")`, "", "1\tBob", stored, bob},

		// A line of names counts as the header columns.
		{plain, "format:csv_with_names", "id\tname\t__DORIS_DELETE_SIGN__\n1\t\t1\n2\tCy\t0", stored, "2,Cy"},
		{plain, "format:csv_with_names", "id\t__DORIS_DELETE_SIGN__\n1\t0", "lacks some columns", ann},
	} {
		name := fmt.Sprint("t", i)
		s.exec("CREATE TABLE " + name + " " + tt.table)
		s.exec("INSERT INTO " + name + " VALUES (1, 'Ann')")
		if reply := put(t, c, "d/"+name, tt.headers, tt.body); !strings.Contains(reply, tt.reply) {
			t.Errorf("%+v: %s", tt, reply)
		}
		if tt.rows != "" {
			s.want("SELECT * FROM "+name+" ORDER BY id", strings.Fields(tt.rows)...)
		}
	}

	for name, text := range map[string]string{"pk_new": "2\tCy\n", "pk_twice": "3\tDi\n3\tEd\n"} {
		mysql.RegisterReaderHandler(name, func() io.Reader { return strings.NewReader(text) })
		defer mysql.DeregisterReaderHandler(name)
	}
	s.exec("CREATE TABLE t " + ranges)
	fails := func(file string) { // on a connection of its own, since the driver then hangs up
		connect(t, c, 0).refused("LOAD DATA LOCAL INFILE 'Reader::"+file+"' INTO TABLE d.t", "Error 1062")
	}
	fails("pk_twice")
	s.exec("INSERT INTO t VALUES (1, 'Ann')")
	s.exec("LOAD DATA LOCAL INFILE 'Reader::pk_new' INTO TABLE t")
	fails("pk_new")
	s.script(`LOAD DATA LOCAL INFILE 'Reader::pk_twice' REPLACE INTO TABLE t
		INSERT OVERWRITE TABLE t VALUES (1, 'Bob'), (1, 'Cy') !! Error 1062
		INSERT OVERWRITE TABLE t SELECT 1, name FROM t !! Error 1062
		SELECT * FROM t ORDER BY id => 1,Ann 2,Cy 3,Ed
		INSERT OVERWRITE TABLE t SELECT id, 'Bob' FROM t WHERE id = 1
		SELECT * FROM t => 1,Bob
		ALTER TABLE t ADD TEMPORARY PARTITION tp VALUES LESS THAN (9)
		INSERT INTO t TEMPORARY PARTITION (tp) VALUES (1, 'Ann') !! cannot check the PRIMARY KEY
		LOAD DATA LOCAL INFILE 'Reader::pk_new' INTO TABLE t TEMPORARY PARTITION (tp) !! cannot check the PRIMARY KEY
		CREATE TABLE numbered (id INT AUTO_INCREMENT PRIMARY KEY, n INT)
		INSERT OVERWRITE TABLE numbered (n) VALUES (1), (1)
		INSERT OVERWRITE TABLE numbered (n) SELECT n FROM numbered
		SELECT count(*) FROM numbered => 2`)

	if reply := put(t, c, "d/t", "label:once", "1\tCy") + put(t, c, "d/t", "label:once", "2\tCy"); !strings.Contains(reply, refused) || !strings.Contains(reply, stored) {
		t.Errorf("a failed load keeps its label: %s", reply)
	}
	if reply := put(t, c, "d/t", "label:once", "2\tCy"); !strings.Contains(reply, "Label Already Exists") {
		t.Errorf("a repeat gets %s", reply)
	}
}

func TestAJobMustAskToReplaceRowsOfAPrimaryKey(t *testing.T) {
	t.Parallel()
	c := startWith(t, Options{Frontends: 1, Backends: 1, DefaultLimits: admin.Limits{ReplicationNum: 1, IntervalMs: 10, DataBytes: 64 << 20, MaxBuckets: 8, MaxRoutineLoads: 100}})
	f := newFeed(t, c, startBroker(t), "keyed", "(id INT PRIMARY KEY, name VARCHAR(9))")
	f.refused(f.statement("", ""), "WITH APPEND")
	f.exec("INSERT INTO t VALUES (1, 'Ann')")
	f.produce(0, "1\tBob")
	f.exec(f.statement(`WITH APPEND PROPERTIES ("max_batch_interval" = "1")`, ""))
	f.eventually(time.Minute, "SELECT * FROM t", "1,Bob")
}

func TestOnlyOneOfRivalLoadsGetsAKey(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	s := connect(t, c, 0)
	s.script("CREATE DATABASE d\nCREATE TABLE d.t (id INT PRIMARY KEY, n INT)")
	replies := make([]string, 6)
	var loads sync.WaitGroup
	for i := range replies {
		loads.Go(func() { replies[i] = put(t, c, "d/t", "", fmt.Sprintf("%d\t0\n0\t0", i+1)) })
	}
	loads.Wait()
	if all := strings.Join(replies, ""); strings.Count(all, `"Success"`) != 1 || strings.Count(all, "Duplicate entry '0'") != len(replies)-1 {
		t.Error(all)
	}
	s.want("SELECT count(*) FROM d.t", "2")
}

func TestDirectWritesObeyThePrimaryKey(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	s, w := connect(t, c, 0), toFrontend(t, c, 0)
	s.script(`CREATE DATABASE d
		USE d
		CREATE TABLE m (host VARCHAR(9), time DATETIME(6), v DOUBLE, PRIMARY KEY (host, time))
		CREATE TABLE numbered (id BIGINT AUTO_INCREMENT PRIMARY KEY, v DOUBLE)`)
	const write = "/write?db=d&precision=s"
	w.want(write, "m,host=a v=1 1767258000", 204, "")
	w.want(write, "m,host=a v=2 1767258000", 400, "Duplicate entry")
	w.want(write, "m,host=b v=3 1767258000\nm,host=b v=4 1767258000", 400, "Duplicate entry")
	s.want("SELECT host, v FROM m ORDER BY host", "a,1", "b,3")

	w.want(write, "numbered id=900i,v=1\nnumbered v=2\nnumbered v=3", 204, "")
	w.want(write, "numbered id=900i,v=4", 400, "Duplicate entry '900'")
	s.want("SELECT v FROM numbered ORDER BY v", "1", "2", "3")
}

func TestADeleteInATransactionErasesOnlyRowsThatItSaw(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	s, rival := connect(t, c, 0), connect(t, c, 0)
	s.script(`CREATE DATABASE d
		CREATE TABLE d.t (k INT, n INT, v VARIANT, a ARRAY<INT>, f DOUBLE) DUPLICATE KEY(k)
		INSERT INTO d.t VALUES (1, 1, '{"a": 1}', [1], 0.5)
		CREATE TABLE d.sets (k INT, b BITMAP BITMAP_UNION) AGGREGATE KEY(k) DISTRIBUTED BY HASH(k)
		INSERT INTO d.sets VALUES (1, to_bitmap(1))
		BEGIN
		DELETE FROM d.t WHERE k = 1`)
	rival.script("DELETE FROM d.t WHERE k = 1\nINSERT INTO d.t VALUES (1, 2, '{\"a\": 1}', [1], 0.5)")
	s.script(`COMMIT !! Error 1213
		SELECT n FROM d.t => 2
		BEGIN
		DELETE FROM d.sets WHERE k = 1`)
	rival.exec("INSERT INTO d.sets VALUES (1, to_bitmap(2))")
	s.script(`COMMIT !! Error 1213
		BEGIN
		DELETE FROM d.t WHERE k = 1`)
	rival.exec("INSERT INTO d.t (k, n) VALUES (2, 3)")
	s.script("COMMIT\nSELECT n FROM d.t => 3")
}
