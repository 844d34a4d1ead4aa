package testcluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// script runs one statement for each line. After " => " come its rows, separated by
// blanks, and after " !! " a part of its error.
func (s *session) script(lines string) {
	s.t.Helper()
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		line = strings.TrimSpace(line)
		if query, rows, ok := strings.Cut(line, " => "); ok {
			s.want(query, strings.Fields(rows)...)
		} else if query, text, ok := strings.Cut(line, " !! "); ok {
			s.refused(query, text)
		} else {
			s.exec(line)
		}
	}
}

var writeScripts = map[string]string{
	"forms": `
		INSERT INTO t SELECT * FROM src.t
		INSERT INTO t SELECT * FROM t
		INSERT INTO t SELECT * FROM t WHERE id > 9
		SELECT count(*), sum(id), sum(n) FROM t => 6,12,12.00
		TRUNCATE TABLE t
		INSERT INTO t (s, id) WITH c AS (SELECT max(id) m FROM src.t) SELECT m, m FROM c
		INSERT INTO t (id) (SELECT id FROM src.t ORDER BY id LIMIT 1) UNION ALL (SELECT 7)
		INSERT INTO t (id) SELECT count(*) + 7 FROM information_schema.tables WHERE table_schema = 'src'
		INSERT INTO t SET n = 1 + 1, id = 9
		SELECT * FROM t ORDER BY id => 1,d,NULL 3,3,NULL 7,d,NULL 8,d,NULL 9,d,2.00
		INSERT INTO t SELECT id FROM src.t !! Error 1136
		INSERT INTO t (s) SELECT s FROM src.t !! Column has no default value`,
	"with": `
		WITH c AS (SELECT max(id) m FROM src.t) INSERT INTO t (id) SELECT m FROM c
		WITH c AS (SELECT 4 m) INSERT INTO t WITH LABEL w (id) WITH d AS (SELECT m + 1 m FROM c) SELECT m FROM c UNION SELECT m FROM d
		WITH RECURSIVE r (n) AS (SELECT max(id) FROM t UNION ALL SELECT n + 1 FROM r WHERE n < 7) INSERT INTO t (id) SELECT n FROM r WHERE n > 5
		EXPLAIN WITH c AS (SELECT id FROM src.t) INSERT INTO t (id) SELECT id FROM c
		WITH c AS (SELECT 1) INSERT INTO t (id) VALUES (1) !! needs a query
		WITH c AS (SELECT 1) INSERT INTO t (id) WITH RECURSIVE d AS (SELECT 1) SELECT * FROM d !! merge them
		WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) INSERT INTO t (id) SELECT n FROM r !! aborted after 1001 iterations
		SELECT id FROM t ORDER BY id => 3 4 5 6 7`,
	"labels": `
		INSERT INTO t WITH LABEL l (id) SELECT s FROM src.t WHERE id < 3 !! invalid value 'x'
		INSERT INTO t WITH LABEL l SELECT * FROM src.t
		INSERT INTO t WITH LABEL l SELECT * FROM src.t !! Label [l] has already been used
		SELECT count(*) FROM t => 3`,
	"conversions": `
		INSERT INTO t (id) SELECT NULL FROM src.t !! Error 1048
		INSERT INTO t (id) SELECT id + 3000000000 FROM src.t !! Error 1264
		INSERT INTO t (id, s) SELECT id, concat(s, 'long') FROM src.t !! too long
		SET enable_insert_strict = false, insert_max_filter_ratio = 0.5
		INSERT INTO t WITH LABEL l (id) SELECT s FROM src.t !! too many filtered data 2/3
		SET insert_max_filter_ratio = 0.7
		INSERT INTO t WITH LABEL l SELECT s, concat(s, 'long'), 'x' FROM src.t
		SELECT * FROM t => 10,10lo,NULL
		SET time_zone = '+08:00'
		CREATE TABLE z (at DATETIME, made DATETIME DEFAULT CURRENT_TIMESTAMP, said DATETIME)
		INSERT INTO z (at, said) SELECT '2024-01-01T00:00:00Z', now() FROM t
		SELECT hour(at), made = said FROM z => 8,1`,
	"transactions": `
		BEGIN
		INSERT INTO t SELECT * FROM src.t
		ROLLBACK
		SET autocommit = 0
		INSERT INTO t SELECT * FROM src.t
		INSERT INTO t (id) SELECT s FROM src.t ORDER BY id !! invalid value 'x'
		SAVEPOINT p
		INSERT INTO t SELECT * FROM src.t
		ROLLBACK TO p
		INSERT INTO t (id) VALUES (4)
		SELECT count(*) FROM t => 4
		COMMIT
		SELECT id FROM t ORDER BY id => 1 2 3 4`,
	"views": `
		CREATE VIEW v AS SELECT id FROM src.t WHERE id > 1
		CREATE TABLE j AS SELECT x.id, x.s FROM v JOIN src.t x ON v.id = x.id
		INSERT INTO j (id) SELECT * FROM v
		EXPLAIN INSERT INTO j (id) SELECT * FROM v
		SELECT count(*), sum(id) FROM j => 4,10
		INSERT INTO v SELECT id FROM j !! Error 1347
		CREATE TABLE c LIKE v !! Error 1347`,
	"ctas": `
		SET autocommit = 0
		CREATE TABLE a AS SELECT *, id / 2 AS half, NULL AS nothing FROM src.t;
		ROLLBACK
		CREATE TABLE IF NOT EXISTS a AS SELECT * FROM a
		CREATE TABLE a AS SELECT 1 !! Error 1050
		SELECT * FROM a ORDER BY id => 1,10,1.50,0.5,NULL 2,x,4.50,1,NULL 3,NULL,NULL,1.5,NULL
		SELECT column_type FROM information_schema.columns WHERE table_name = 'a' AND column_name IN ('s', 'half') ORDER BY 1 => double varchar(4)
		CREATE TABLE b (x, y) AS SELECT avg(id), count(*) FROM src.t
		SELECT x, y FROM b => 2,3
		CREATE TABLE c (x) AS SELECT 1, 2 !! Error 1136
		CREATE TABLE c AS SELECT id, id FROM src.t !! Duplicate column name
		CREATE TABLE c AS SELECT repeat(s, 40000) AS s FROM src.t !! too long
		CREATE TABLE c LIKE missing !! Unknown table
		CREATE TABLE IF NOT EXISTS t LIKE a
		SHOW TABLES => a b t`,
}

func TestStatementsThatWriteResults(t *testing.T) {
	t.Parallel()
	c := start(t, 1, 2)
	root := connect(t, c, 0)
	created(root, "src", "id INT NOT NULL, s VARCHAR(4) DEFAULT 'd' COMMENT 'c', n DECIMAL(5,2)",
		`DISTRIBUTED BY HASH(id) BUCKETS 3 PROPERTIES ("group_commit_interval_ms" = "10")`)
	root.exec("INSERT INTO t VALUES (1, '10', 1.5), (2, 'x', 4.5), (3, NULL, NULL)")
	run := func(db string, f func(*testing.T, *session)) {
		t.Run(db, func(t *testing.T) {
			s := connect(t, c, 0)
			s.script("CREATE DATABASE " + db + "\nUSE " + db + "\nCREATE TABLE t LIKE src.t")
			f(t, s)
		})
	}
	for db, lines := range writeScripts {
		run(db, func(_ *testing.T, s *session) { s.script(lines) })
	}
	run("copied", func(t *testing.T, s *session) {
		want, err := s.rows("SHOW CREATE TABLE src.t")
		if err != nil {
			t.Fatal(err)
		}
		s.want("SHOW CREATE TABLE t", want...)
	})
	run("prepared", func(t *testing.T, s *session) {
		s.exec("SET group_commit = sync_mode")
		for query, grouped := range map[string]bool{
			"INSERT INTO t (id) SELECT ?":                          true,
			"INSERT INTO t (id) SELECT ? UNION ALL SELECT 1":       true,
			"INSERT INTO t SET id = ?":                             true,
			"INSERT INTO t (id) SELECT id FROM src.t WHERE id = ?": false,
		} {
			if got := s.insert(query, 2); got.group != grouped {
				t.Errorf("%s: %+v", query, got)
			}
		}
		s.want("SELECT count(*), sum(id) FROM t", "5,9")
	})
	run("rights", func(t *testing.T, s *session) {
		s.script(`
			CREATE USER u
			GRANT CREATE_PRIV, SELECT_PRIV ON rights.* TO u
			GRANT LOAD_PRIV ON rights.t TO u`)
		connectAs(t, c, 0, "u").script(`
			USE rights
			INSERT INTO t SELECT * FROM src.t !! SELECT command denied
			INSERT INTO src.t SELECT * FROM t !! LOAD command denied
			LOAD DATA LOCAL INFILE 'f' INTO TABLE src.t !! LOAD command denied
			CREATE TABLE c LIKE src.t !! SELECT command denied
			CREATE TABLE src.c LIKE t !! CREATE command denied
			CREATE TABLE src.c AS SELECT 1 !! CREATE command denied
			CREATE TABLE c AS SELECT * FROM t !! LOAD command denied
			SHOW TABLES => t`)
	})
}

// TestInsertSelectIsInterrupted: a statement that is killed, or loses its coordinator,
// while it writes stores nothing, and its label is good for a second run.
func TestInsertSelectIsInterrupted(t *testing.T) {
	t.Parallel()
	c := startForFaults(t, 1, 2)
	s, other := connect(t, c, 0), connect(t, c, 0)
	created(s, "d", "id INT", "DISTRIBUTED BY HASH(id) BUCKETS 1")
	s.exec(`CREATE TABLE copy (id INT) DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES ("replication_num" = "2")`)
	s.exec("INSERT INTO t VALUES (1), (2), (3)")
	conn, err := s.rows("SELECT connection_id()")
	if err != nil {
		t.Fatal(err)
	}
	source := c.table(t, "d", "t")
	coordinator := slices.IndexFunc(c.BEs, func(b *Backend) bool { return b.Node.ID == source.Partitions[0].Tablets[0].Replicas[0].BackendID })
	await := func(want txn.State) {
		t.Helper()
		if !poll(t, time.Minute, func() (ok bool) {
			c.FEs[0].Node.Raft.View(func(st *meta.State) {
				tx := st.TxnByLabel(source.DBID, "l")
				ok = tx != nil && tx.State == want
			})
			return ok
		}) {
			t.Fatalf("the transaction never became %s", want)
		}
	}
	const statement = "INSERT INTO copy WITH LABEL l SELECT * FROM t"
	interrupted := func(by func()) {
		t.Helper()
		c.FreezeBackend(1-coordinator, true) // the write cannot reach a majority
		defer c.FreezeBackend(1-coordinator, false)
		done := make(chan error, 1)
		go func() { done <- s.try(statement) }()
		await(txn.Prepare)
		by()
		if err := <-done; err == nil || strings.Contains(err.Error(), "SHOW TRANSACTION") {
			t.Errorf("error %v, want a definite failure", err)
		}
	}
	interrupted(func() { other.exec("KILL QUERY " + conn[0]) })
	await(txn.Aborted)
	interrupted(func() { c.KillBackend(coordinator) })
	if err := c.StartBackend(t.Context(), coordinator); err != nil {
		t.Fatal(err)
	}
	await(txn.Aborted)
	// The backends may need a moment to find each other again.
	if !poll(t, time.Minute, func() bool { err = s.try(statement); return err == nil }) {
		t.Fatal(err)
	}
	s.eventually(time.Minute, "SELECT count(*), sum(id) FROM copy", "3,6")
}
