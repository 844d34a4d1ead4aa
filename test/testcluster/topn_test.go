package testcluster

import "testing"

// TestTopNOverOuterJoins: the engine's top-N filters the scan of its first key, even on the side that
// a join pads. The partners of the dropped rows got NULLs and came first. It takes several chunks of rows.
func TestTopNOverOuterJoins(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 1), 0)
	created(s, "d", "k INT, v INT", `DISTRIBUTED BY HASH(k) BUCKETS 3 PROPERTIES ("replication_num" = "1")`)
	s.script(`
		INSERT INTO t SELECT number, number FROM numbers("number" = "400000")
		SELECT a.v FROM t a FULL JOIN t b ON a.k = b.k ORDER BY 1 LIMIT 2 => 0 1
		SELECT b.v FROM (SELECT k FROM t WHERE k % 2 = 0) a LEFT JOIN t b ON a.k = b.k ORDER BY b.v LIMIT 2 => 0 2
		SELECT b.v FROM t b RIGHT JOIN (SELECT k FROM t WHERE k % 2 = 0) a ON a.k = b.k ORDER BY b.v LIMIT 1, 2 => 2 4
		SELECT * FROM (SELECT a.v FROM t a FULL JOIN t b ON a.k = b.k) x ORDER BY v LIMIT 2 => 0 1
		SELECT (SELECT a.v FROM t a FULL JOIN t b ON a.k = b.k ORDER BY 1 LIMIT 1) => 0
		SELECT a.v FROM t a FULL JOIN t b ON a.k = b.k UNION ALL SELECT 7 ORDER BY 1 LIMIT 2 => 0 1
		SELECT a.v FROM t a FULL JOIN t b ON a.k = b.k ORDER BY 1 DESC LIMIT 2 => 399999 399998
		SELECT v FROM (SELECT a.v, row_number() OVER (ORDER BY a.v) n FROM t a FULL JOIN t b ON a.k = b.k) x WHERE n = 1 => 0
		SELECT * FROM (SELECT b.v FROM t a LEFT JOIN t b ON a.k = b.k ORDER BY 1) x LIMIT 2 => 0 1
		SET sql_select_limit = 2
		SELECT b.v FROM t a LEFT JOIN t b ON a.k = b.k ORDER BY 1 => 0 1`)
}

// TestTopNOverMixedIntegers: the engine's top-N filters each scan of a UNION by its bound, which it
// cuts to the width of that scan's integers. 4294967297 became 1, and the narrow rows were dropped.
func TestTopNOverMixedIntegers(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 1), 0)
	created(s, "d", "k INT, wide BIGINT, narrow INT", `DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("replication_num" = "1")`)
	s.script(`
		INSERT INTO t SELECT number, 4294967297, 2000000000 FROM numbers("number" = "200000")
		SELECT wide FROM t UNION ALL SELECT narrow FROM t ORDER BY 1 LIMIT 1 => 2000000000
		SELECT wide FROM t UNION ALL SELECT CAST(narrow AS BIGINT) FROM t ORDER BY 1 LIMIT 1 => 2000000000
		SELECT wide FROM t UNION ALL SELECT p FROM (SELECT CAST(narrow AS BIGINT) p FROM t) x ORDER BY 1 LIMIT 1 => 2000000000
		SELECT wide FROM t UNION ALL (SELECT narrow FROM t UNION ALL SELECT narrow FROM t) ORDER BY 1 LIMIT 1 => 2000000000
		SELECT wide FROM (SELECT wide FROM t UNION ALL SELECT narrow FROM t) x ORDER BY wide LIMIT 1 => 2000000000
		WITH x AS (SELECT 'w' s, wide FROM t UNION ALL SELECT 'n', narrow FROM t) SELECT s FROM x ORDER BY wide LIMIT 1 => n
		SELECT * FROM (SELECT wide FROM t UNION ALL SELECT narrow FROM t ORDER BY 1) x LIMIT 1 => 2000000000
		SET sql_select_limit = 1
		SELECT wide FROM t UNION ALL SELECT narrow FROM t ORDER BY 1 => 2000000000`)
}
