package testcluster

import "testing"

// TestRowsWithoutAPartner: DuckDB 2.0.0 made an anti join of a LEFT JOIN, and dropped the right side's own IS NULL.
// Within a correlated UNION ALL, it also lost the aggregate of no rows.
func TestRowsWithoutAPartner(t *testing.T) {
	t.Parallel()
	const byHost = `DISTRIBUTED BY HASH(host) BUCKETS 1 PROPERTIES ("replication_num" = "1")`
	const quiet = `SELECT id FROM t LEFT JOIN (SELECT host FROM alerts GROUP BY host HAVING max(closed) IS NULL) a ON a.host = id WHERE a.host IS NULL`
	s := connect(t, start(t, 1, 1), 0)
	created(s, "d", "id INT", `DISTRIBUTED BY RANDOM BUCKETS 1 PROPERTIES ("replication_num" = "1")`)
	s.script(`
		CREATE TABLE alerts (host INT, closed INT) ` + byHost + `
		CREATE TABLE state (host INT, closed INT MAX) AGGREGATE KEY(host) ` + byHost + `
		CREATE TABLE acks (host INT, at INT) ` + byHost + `
		CREATE TABLE quiet (host INT) ` + byHost + `
		INSERT INTO t VALUES (1), (2), (3)
		INSERT INTO alerts VALUES (1, NULL), (2, 7)
		INSERT INTO state VALUES (1, NULL), (2, NULL)
		INSERT INTO state VALUES (2, 7)
		INSERT INTO acks VALUES (2, 5)
		` + quiet + ` ORDER BY 1 => 2 3
		INSERT INTO quiet ` + quiet + `
		SELECT host FROM quiet ORDER BY 1 => 2 3
		SELECT id FROM t LEFT JOIN state ON host = id AND closed IS NULL WHERE host IS NULL ORDER BY 1 => 2 3
		SELECT id FROM t LEFT JOIN (SELECT host FROM alerts LEFT JOIN acks USING (host) WHERE at IS NULL) a ON host = id WHERE host IS NULL ORDER BY 1 => 2 3
		SELECT (SELECT count(*) FROM (SELECT max(closed) FROM alerts WHERE host = id UNION ALL SELECT 1) x) FROM t => 2 2 2`)
}

// TestOuterRangeJoins: the inequality join of DuckDB 2.0.0 marked the wrong rows as matched.
func TestOuterRangeJoins(t *testing.T) {
	t.Parallel()
	const oneBucket = `DISTRIBUTED BY RANDOM BUCKETS 1 PROPERTIES ("replication_num" = "1")`
	const join = ` JOIN nets ON ip BETWEEN lo AND hi AND day >= since AND (till IS NULL OR day < till)`
	s := connect(t, start(t, 1, 1), 0)
	created(s, "d", "ip INT, day INT", oneBucket)
	s.script(`
		CREATE TABLE nets (lo INT, hi INT, since INT, till INT) ` + oneBucket + `
		INSERT INTO t SELECT number * 10 + 5, number % 7 FROM numbers("number" = "2000")
		INSERT INTO nets SELECT number * 10, number * 10 + 9, number % 5, if(number % 2 = 0, NULL, 5) FROM numbers("number" = "2000")
		SELECT count(*) FROM (SELECT DISTINCT ip FROM t LEFT` + join + `) x => 2000
		SELECT count(*) FROM t LEFT` + join + ` => 2000
		SELECT concat(sum(ip), '/', sum(lo)) FROM t FULL` + join + ` => 20000000/19990000`)
}
