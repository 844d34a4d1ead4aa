package testcluster

import (
	"testing"

	"dorisgo/meta"
)

func TestARestoreSaysWhatItLeavesOut(t *testing.T) {
	t.Parallel()
	w := newRetentionWorld(t, 1, 0)
	const (
		restore = "RESTORE SNAPSHOT d.s FROM r"
		view    = `CREATE MATERIALIZED VIEW v PROPERTIES ("ttl" = "199y") AS SELECT at, count(*) AS total FROM t GROUP BY at`
		today   = "ALTER TABLE t DROP PARTITION p22000101000000 FORCE"
	)
	create := func(columns string) string {
		return "CREATE TABLE t (at DATE NOT NULL, dev INT, " + columns + ") DUPLICATE KEY(at)" + byDay + `1 PROPERTIES ("ttl" = "30d")`
	}
	w.run(create("note STRING"), view, "INSERT INTO t VALUES ('2020-01-01', 1, 'old'), ('2200-01-01', 2, 'new')")
	w.expire()
	w.job("BACKUP SNAPSHOT d.pending TO r")
	w.copyAll()
	w.job("BACKUP SNAPSHOT d.s TO r")
	const drop, history = "DROP TABLE t FORCE", "in table t, the history of materialized view v is not restored"
	for _, c := range []struct {
		before           []string
		restore, warning string
	}{
		{[]string{today}, restore, ""},
		{[]string{drop}, restore, `in table t, retention and dynamic partitions are switched off: set "ttl" = "30d" again`},
		{[]string{drop}, restore, "the ttl 199y of materialized view v is switched off"},
		{[]string{drop}, restore + ` PROPERTIES ("reserve_dynamic_partition_enable" = "true")`, ""},
		{[]string{drop, create("note STRING"), view}, restore, history},
		{[]string{today}, "RESTORE SNAPSHOT d.pending FROM r", history},
		{[]string{drop, create("note STRING")}, restore, history},
		{[]string{today}, restore + " ON (t PARTITION (p22000101000000))", ""},
		{[]string{drop, create("other INT"), "ALTER TABLE t DROP COLUMN other"}, restore, "the saved column note is not restored"},
		{[]string{drop, create(`note STRING, a INT DEFAULT "5"`), `ALTER TABLE t ADD COLUMN b INT DEFAULT "6"`}, restore, "lacks column a, so the restored rows have NULL there"},
		{[]string{today}, restore, `lacks column b, so the restored rows have "6" there`},
	} {
		w.run(c.before...)
		w.warns(c.restore, c.warning)
		w.jobEnds(showJobs(c.restore), "[OK]")
	}

	w.run(drop, create("note STRING"), `ALTER TABLE t SET ("bad_rows_table" = "true")`, "CREATE MATERIALIZED VIEW plain AS SELECT dev, count(*) AS n FROM t GROUP BY dev",
		"INSERT INTO t VALUES ('2200-01-01', 2, 'new')")
	w.job("BACKUP SNAPSHOT d.viewed TO r")
	w.run(drop, create("note STRING"))
	w.warns("RESTORE SNAPSHOT d.viewed FROM r", "materialized view plain is not restored")
	w.jobEnds(showJobs(restore), "[OK]")
}

func TestARestoredPartitionCoolsByItsLastWrite(t *testing.T) {
	t.Parallel()
	w := startCold(t, 1)
	written := func(table string) (ms int64) {
		id := w.table(table).Partitions[0].ID
		w.leader().Raft.View(func(st *meta.State) {
			v, _ := st.PartitionVersion(id)
			ms = v.VisibleTimeMs
		})
		return ms
	}
	w.run("USE d", `CREATE STORAGE POLICY week PROPERTIES ("storage_resource" = "r", "cooldown_ttl" = "7d")`,
		`CREATE TABLE t (k INT, v INT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("storage_policy" = "week")`, "INSERT INTO t VALUES (1, 1)")
	w.want("SELECT v FROM t", "1")
	w.job("BACKUP SNAPSHOT d.s TO vault")
	w.job("RESTORE SNAPSHOT d.s FROM vault ON (t AS back)")
	if got, want := written("back"), written("t"); got != want || got == 0 {
		t.Errorf("the restored partition was written at %d, want %d", got, want)
	}

	w.run("DROP TABLE t FORCE", "DROP TABLE back FORCE", "DROP STORAGE POLICY week")
	w.warns("RESTORE SNAPSHOT d.s FROM vault", "in table t, storage policy week is left out")
	w.jobEnds("SHOW RESTORE FROM d", "[OK]")
}

func TestARebuildKeepsTheHistoryOfAView(t *testing.T) {
	t.Parallel()
	w := newRetentionWorld(t, 1, 0)
	w.run("CREATE TABLE t (at DATE NOT NULL, dev INT) DUPLICATE KEY(at)"+byDay+`1 PROPERTIES ("ttl" = "30d")`,
		`CREATE MATERIALIZED VIEW v PROPERTIES ("ttl" = "199y") AS SELECT at, count(*) AS total FROM t GROUP BY at`, "INSERT INTO t VALUES ('2020-01-01', 1)")
	w.expire()
	w.copyAll()
	w.job("BACKUP SNAPSHOT d.long TO r")
	w.run(`ALTER MATERIALIZED VIEW v SET ("ttl" = "1y")`)
	w.job("BACKUP SNAPSHOT d.short TO r")
	w.run("BACKUP GLOBAL SNAPSHOT g TO r", "DROP TABLE t FORCE", "RESTORE GLOBAL SNAPSHOT g FROM r PROPERTIES ('hold' = 'true')")
	const statement = "ALTER MATERIALIZED VIEW `d`.`v` SET (\"ttl\" = \"1y\")"
	for snapshot, warning := range map[string]string{"long": "", "short": statement} {
		w.warns("RESTORE SNAPSHOT d."+snapshot+" FROM r", warning)
		w.jobEnds("SHOW RESTORE FROM d", "[OK]")
		w.want("SELECT total FROM v", "1")
		w.run(statement, "DROP TABLE t FORCE")
	}
}
