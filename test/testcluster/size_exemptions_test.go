package testcluster

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"dorisgo/test/effort"
)

const (
	sizedColumns = "(at DATE NOT NULL, dev INT NOT NULL, s STRING)"
	sizedDays    = "SELECT DISTINCT day(at) FROM t ORDER BY 1"
	aboveBound   = "above partition.retention_bytes. Nothing is erased for them"
)

// sizedRows selects rows of about 20 bytes on the disk, for a day of January 2020.
func sizedRows(day, from, n int) string {
	return fmt.Sprintf("SELECT '2020-01-%02d', number + %d, md5(number + %[2]d) FROM numbers('number' = '%d')", day, from, n)
}

// fillBound gives t a bound that its rows just fit.
func (w *historyWorld) fillBound() {
	replies, err := w.leader().Reports.Measure(w.t.Context(), w.leader().Backends, w.table("t").Partitions, true)
	must(w.t, err)
	var bytes int64
	for _, r := range replies {
		bytes += r.Bytes
	}
	w.exec(fmt.Sprintf(`ALTER TABLE t SET ("partition.retention_bytes" = "%d")`, bytes+bytes/100))
}

// retainUntil runs rounds of retention.
func (w *historyWorld) retainUntil(what string, done func() bool) {
	w.t.Helper()
	w.await(what, func() bool {
		w.leader().Retention.Round(w.t.Context(), time.Now())
		return done()
	})
}

func (w *historyWorld) reportsExcess() bool {
	return strings.Contains(w.outcome(showProblems)+w.outcome(showNotices), aboveBound)
}

// Each table has the days 3 to 5, and had the days 1 and 2. Whatever makes it larger erases nothing, until rows are loaded.
func TestOnlyLoadsEraseBySize(t *testing.T) {
	t.Parallel()
	const day4, larger = "p20200104000000", 9000
	restore := "RESTORE SNAPSHOT d.s FROM r ON (t PARTITION (p20200101000000, p20200102000000))"
	for name, c := range map[string]struct {
		key  string
		grow func(w *historyWorld)
		// days are there afterwards, and spared ones even after more loads.
		days, spared string
	}{
		"RESTORE": {days: "1 2 3 4 5", spared: "1 2", grow: func(w *historyWorld) { w.job(restore) }},
		"RESTORE with retention": {days: "1 2 3 4 5", grow: func(w *historyWorld) {
			w.job(restore + ` PROPERTIES ("reserve_dynamic_partition_enable" = "true")`)
		}},
		"RECOVER":   {days: "2 3 4 5", spared: "2", grow: func(w *historyWorld) { w.exec("RECOVER PARTITION p20200102000000 FROM t") }},
		"overwrite": {grow: func(w *historyWorld) { w.exec("INSERT OVERWRITE TABLE t PARTITION (*) " + sizedRows(4, 0, larger)) }},
		"overwrite of unique keys": {key: "UNIQUE", grow: func(w *historyWorld) {
			w.exec("INSERT OVERWRITE TABLE t SELECT * FROM t UNION ALL " + sizedRows(4, 5000, larger))
		}},
		"REPLACE PARTITION": {grow: func(w *historyWorld) {
			w.run("ALTER TABLE t ADD TEMPORARY PARTITION x VALUES [('2020-01-04'), ('2020-01-05'))", "INSERT INTO t TEMPORARY PARTITION (x) "+sizedRows(4, 0, larger),
				"ALTER TABLE t REPLACE PARTITION ("+day4+") WITH TEMPORARY PARTITION (x)")
		}},
		"rewrite": {grow: func(w *historyWorld) {
			w.exec("ALTER TABLE t DISTRIBUTED BY HASH(dev) BUCKETS 8")
			w.await("the table is rewritten", func() bool { return w.table("t").Rewrite == nil })
		}},
		"BUILD INDEX": {grow: func(w *historyWorld) {
			w.run(`CREATE INDEX words ON t (s) USING INVERTED PROPERTIES ("parser" = "english")`, "BUILD INDEX words ON t")
			w.await("the index is built", func() bool { return len(w.table("t").RunningBuilds()) == 0 })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "RESTORE" && name != "rewrite" {
				effort.Needs(t, effort.Broad)
			}
			t.Parallel()
			w := newRetentionWorld(t, 1, 0)
			w.exec("CREATE TABLE t " + sizedColumns + " " + cmp.Or(c.key, "DUPLICATE") + " KEY(at, dev)" + byDay + "1")
			for day := 1; day <= 5; day++ {
				w.exec("INSERT INTO t " + sizedRows(day, 0, 3000))
			}
			w.job("BACKUP SNAPSHOT d.s TO r")
			w.run("ALTER TABLE t DROP PARTITION p20200101000000 FORCE", "ALTER TABLE t DROP PARTITION p20200102000000")
			w.fillBound()

			c.grow(w)
			w.retainUntil("the status reports the excess", func() bool { return w.reportsExcess() || w.table("t").PartitionByName("p20200103000000") == nil })
			w.want(sizedDays, strings.Fields(cmp.Or(c.days, "3 4 5"))...)

			w.exec("INSERT INTO t " + sizedRows(4, 100_000, 1000))
			w.retainUntil("a load costs the oldest day", func() bool { return w.table("t").PartitionByName("p20200103000000") == nil })
			w.want(sizedDays, strings.Fields(c.spared+" 4 5")...)

			w.exec(`ALTER TABLE t SET ("partition.retention_bytes" = "1G")`)
			w.retainUntil("the status is clear", func() bool { return !w.reportsExcess() })
		})
	}
}

// The archive is on the disks again until it has cooled.
func TestAnOverwriteKeepsTheColdArchive(t *testing.T) {
	t.Parallel()
	w := startCold(t, 1)
	w.run("USE d", "CREATE TABLE t "+sizedColumns+" DUPLICATE KEY(at, dev)"+byDay+`1 PROPERTIES ("storage_policy" = "now", "partition.retention_bytes" = "1G")`)
	for day := 1; day <= 3; day++ {
		w.exec("INSERT INTO t " + sizedRows(day, 0, 3000))
	}
	w.awaitCold("t")
	w.run(`ALTER STORAGE POLICY now PROPERTIES ("cooldown_ttl" = "100y")`, `ALTER TABLE t SET ("partition.retention_bytes" = "80K")`, "INSERT OVERWRITE TABLE t SELECT * FROM t")
	w.c.retainOnStaleReports(t.Context(), w.leader().Retention.Env)
	w.want(sizedDays, "1", "2", "3")

	// So is that of a restored table.
	w.job("BACKUP SNAPSHOT d.s TO vault")
	w.exec("DROP TABLE t FORCE")
	w.job(`RESTORE SNAPSHOT d.s FROM vault PROPERTIES ("reserve_dynamic_partition_enable" = "true")`)
	w.c.retainOnStaleReports(t.Context(), w.leader().Retention.Env)
	w.want(sizedDays, "1", "2", "3")
}
