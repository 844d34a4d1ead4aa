package testcluster

import (
	"strings"
	"testing"
)

func TestRestoreAddsPartitions(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c, s := startForBackups(t, Options{Frontends: 1, Backends: 2}, dir)
	w := &historyWorld{s, t, c}
	const create = `CREATE TABLE t (at DATE NOT NULL, id BIGINT NOT NULL AUTO_INCREMENT, n INT, small INT, gone STRING) UNIQUE KEY(at, id) ` +
		`AUTO PARTITION BY RANGE (date_trunc(at, 'day')) () DISTRIBUTED BY HASH(id) BUCKETS 2 PROPERTIES ("bad_rows_table" = "true")`
	restore := func(day, table string) string {
		return "RESTORE SNAPSHOT d.s FROM r ON (t PARTITION (p2020010" + day + "000000) AS " + table + ")"
	}
	w.run("CREATE DATABASE d", "USE d", "CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://"+dir+"'", create,
		"INSERT INTO t (at) VALUES ('2020-01-02')", "TRUNCATE TABLE t", // which gives the partition an epoch
		"INSERT INTO t VALUES ('2020-01-01', 1, 1, 1, ''), ('2020-01-02', 2, 2, 2, "+long+"), ('2020-01-03', 500, 4, 3, '')",
		`CREATE MATERIALIZED VIEW v PROPERTIES ("ttl" = "199y") AS SELECT at, sum(n) AS total FROM t GROUP BY at`)
	w.job("BACKUP SNAPSHOT d.s TO r")
	w.mentions("SHOW SNAPSHOT ON r WHERE Snapshot = 's'", `"t":["p20200101000000",`)
	w.refused(restore("1", "t"), "drop that partition first")

	// The table comes back in parts, and changes meanwhile.
	w.exec("DROP TABLE t FORCE")
	w.job(restore("3", "t"))
	w.want(totals, "4")
	w.run("INSERT INTO t (at, n) VALUES ('2020-01-04', 8)", `ALTER TABLE t DROP COLUMN gone, ADD COLUMN added INT DEFAULT "7", MODIFY COLUMN small BIGINT`)
	w.job(restore("2", "t"))
	w.job(restore("1", "t") + ` PROPERTIES ("reserve_dynamic_partition_enable" = "true")`)
	w.want("SELECT n, small, added FROM t ORDER BY at", "1,1,7", "2,2,7", "4,3,7", "8,NULL,7")
	w.want(totals, "15")
	w.want("SHOW TABLES", "t", "v")
	if parts := w.table("t").Partitions; parts[0].Kept || !parts[1].Kept {
		t.Error("retention must spare the added partitions, except on request")
	}

	// Another table has its own replicas, epoch and counter.
	w.run(strings.NewReplacer(" t ", " u ", `"bad_rows_table" = "true"`, `"replication_num" = "1"`).Replace(create), "INSERT INTO u (at, n) VALUES ('2020-01-04', 8)")
	w.job("RESTORE SNAPSHOT d.s FROM r ON (t AS u)")
	w.run("INSERT INTO u (at, n) VALUES ('2020-01-02', 16)", "INSERT INTO u (at, id, n) VALUES ('2020-01-02', 2, 32)")
	w.want("SELECT n, id > 500 FROM u ORDER BY n", "1,0", "4,0", "8,0", "16,1", "32,0")

	for _, tt := range [][3]string{
		{"n INT, small INT", "small INT, n INT", "column small"}, {"HASH(id)", "HASH(at)", "DISTRIBUTED BY"}, {"'day'", "'month'", "PARTITION BY"},
	} {
		w.run("DROP TABLE u FORCE", strings.NewReplacer(" t ", " u ", tt[0], tt[1]).Replace(create))
		w.refused(restore("1", "u"), tt[2])
	}
}
