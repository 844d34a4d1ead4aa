package testcluster

import "testing"

// TestRecursion walks a tree whose rows lie on three backends: each iteration reads all of them.
func TestRecursion(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 3), 0)
	created(s, "d", "id INT, parent INT", `DISTRIBUTED BY HASH(id) BUCKETS 6 PROPERTIES ("replication_num" = "1")`)
	s.script(`
		INSERT INTO t SELECT number + 1, (number + 1) DIV 2 FROM numbers("number" = "8191")
		CREATE VIEW levels AS WITH RECURSIVE r AS (SELECT id, 0 n FROM t WHERE parent = 0 UNION ALL SELECT t.id, n + 1 FROM t JOIN r ON parent = r.id) SELECT * FROM r
		SELECT count(*), max(n) FROM levels => 8191,12
		SELECT n, count(*), max(parent) FROM levels JOIN t USING (id) WHERE n > 10 GROUP BY n ORDER BY n => 11,2048,2047 12,4096,4095
		WITH RECURSIVE r AS (SELECT id FROM t WHERE id = 77 UNION SELECT if(t.id = r.id, parent, t.id) FROM r JOIN t ON r.id IN (t.id, parent) WHERE t.id < 100) SELECT count(*) FROM r => 100
		SELECT count(*) FROM t WHERE id > ALL (SELECT parent FROM t) => 4096
		SET cte_max_recursion_depth = 11
		SELECT count(*) FROM levels !! Recursive query aborted after 12 iterations
		SET cte_max_recursion_depth = 12
		SELECT count(*) FROM levels => 8191`)
	s.exec("WITH c AS (SELECT ? n) INSERT INTO t SELECT n, ? FROM c", -1, -2)
	s.want("SELECT * FROM t WHERE id < 0", "-1,-2")
}
