package testcluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/storage/replica"
)

func TestRetentionBySizeSparesColdPartitions(t *testing.T) {
	t.Parallel()
	w := startCold(t, 2)
	// A day's rows take about 50 KB.
	load := func(day string, rows, salt int) {
		w.exec(fmt.Sprintf("INSERT INTO t SELECT '%s', number, md5(concat(number, '-%d')) FROM numbers('number' = '%d')", day, salt, rows))
	}
	w.run("USE d", `CREATE TABLE t (at DATE NOT NULL, dev INT, s STRING) UNIQUE KEY(at, dev)`+byDay+`1 PROPERTIES ("storage_policy" = "now", "replication_num" = "2")`)
	load("2020-01-01", 3000, 0)
	for salt := range 3 {
		load("2020-01-02", 3000, salt)
		w.awaitCold("t")
	}
	w.exec(`ALTER STORAGE POLICY now PROPERTIES ("cooldown_ttl" = "100y")`)
	load("2020-01-01", 20_000, 1) // late rows, which exceed every bound below
	load("2020-01-03", 3000, 0)
	load("2020-01-04", 3000, 0)
	load("2200-01-05", 1, 0)

	// Just after a tablet has cooled, only the backends' answers tell of S3.
	leader := w.leader()
	const days = "SELECT DISTINCT day(at) FROM t ORDER BY 1"
	w.exec(`ALTER TABLE t SET ("partition.retention_bytes" = "200K")`)
	w.c.retainOnStaleReports(t.Context(), leader.Retention.Env)
	w.want(days, "1", "2", "3", "4", "5")

	// What cold partitions keep on the disks is reported, and costs no partition.
	w.await("the leader tells of the cold partitions", func() bool {
		leader.Retention.Round(t.Context(), time.Now())
		return strings.Contains(w.outcome("SHOW DYNAMIC PARTITION TABLES"), "erases no cold partition")
	})
	w.want(days, "1", "2", "3", "4", "5")
	w.exec(`ALTER TABLE t SET ("partition.retention_bytes" = "1")`)
	w.await("the local days of the past are erased", func() bool {
		leader.Retention.Round(t.Context(), time.Now())
		return len(w.table("t").Partitions) < 4
	})
	w.want(days, "1", "2", "5")
}

// Each DELETE leaves too few dead rows for an ordinary compaction.
func TestDeleteMakesRoomInAQuota(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		text, properties string
		rows, deleted    int
		// shrinks says that the reports' estimate does not suffice.
		shrinks bool
	}{
		"equal_rows": {text: "sha2(number, 256)", rows: 10_000, deleted: 1500},
		"large_rows": {text: "if(number < 300, concat(sha2(number, 256), sha2(-number, 256), md5(number)), '')", rows: 10_000, deleted: 300, shrinks: true},
		"keys_alone": {text: "''", rows: 100_000, deleted: 15_000, shrinks: true},
		"row_store":  {text: "sha2(number, 256)", properties: ` PROPERTIES ("store_row_column" = "true")`, rows: 10_000, deleted: 1500, shrinks: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := start(t, 1, 1) // another table's flush would add this one's key index to the reports
			leader := c.FEs[0].Node
			w := &historyWorld{connect(t, c, 0), t, c}
			created(w.session, name, "k INT, s STRING", "UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1"+test.properties)
			w.exec(fmt.Sprintf("INSERT INTO t SELECT number, %s FROM numbers('number' = '%d')", test.text, test.rows))
			part, engine := c.table(t, name, "t").Partitions[0], c.BEs[0].Node.Engine
			// A background merge may add a few bytes to the key index after Measure has sized it.
			const slack = 100
			var size int64
			w.await("the leader has the size of the flushed rows", func() bool {
				contents, err := engine.Measure(t.Context(), part.ID, part.Tablets[0].ID, 2, true)
				size = leader.Reports.Size(part).LiveAll
				return err == nil && size <= contents.Bytes+slack && slices.ContainsFunc(engine.Replicas(), func(r replica.Info) bool {
					return r.PartitionID == part.ID && r.Bytes-r.DeadBytes == size
				})
			})
			w.exec(fmt.Sprintf("ALTER DATABASE %s SET DATA QUOTA %d", name, size*95/100))
			w.refused("INSERT INTO t VALUES (-1, '')", overQuota)
			w.exec(fmt.Sprint("DELETE FROM t WHERE k < ", test.deleted))
			w.await("the database takes rows", func() bool {
				if test.shrinks {
					leader.Quotas.Shrink(t.Context())
				}
				leader.Quotas.Mark(t.Context(), true)
				return !strings.Contains(w.outcome("INSERT INTO t VALUES (-1, '')"), overQuota)
			})
			w.want("SELECT count(*) FROM t", fmt.Sprint(test.rows+1-test.deleted))
		})
	}
}

// A quota is often set by the size that a load has left. That size must have the key index, wherever that is kept.
func TestKeyIndexCountsAtOnce(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		key         string
		rows, loads int
	}{
		"run_in_a_file": {"number", 60_000, 1},
		"long_keys":     {"sha2(-number, 256)", 10_000, 1},
		"run_in_pebble": {"number", 20_000, 1},
		"memtable":      {"sha2(-number, 256)", 8000, 4},
	} {
		t.Run(name, func(t *testing.T) {
			c := start(t, 1, 1)
			s, engine := connect(t, c, 0), c.BEs[0].Node.Engine
			created(s, "d", "k VARCHAR(64), s STRING, n INT", "UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1")
			for i := range test.loads {
				s.exec(fmt.Sprintf("INSERT INTO t SELECT %s, sha2(number, 256), number FROM numbers('number' = '%d') WHERE number %% %d = %d", test.key, test.rows, test.loads, i))
			}
			part := c.table(t, "d", "t").Partitions[0]
			live := func() int64 {
				must(t, engine.WaitPublished(t.Context(), part.ID, c.version(t, "d", "t")))
				return engine.Replicas()[0].Bytes - engine.Replicas()[0].DeadBytes
			}
			c.mergeSets(t, 0)
			quota := live() * 97 / 100
			s.exec("DELETE FROM t WHERE n % 8 = 0")
			if size := live(); size >= quota {
				t.Errorf("%d bytes after the DELETE, with a quota of %d", size, quota)
			}
			must(t, engine.Roots()[0].DB.Flush())
			_, err := engine.Measure(t.Context(), part.ID, part.Tablets[0].ID, c.version(t, "d", "t"), true)
			must(t, err)
			if size := live(); size >= quota {
				t.Errorf("%d bytes after the compaction, with a quota of %d", size, quota)
			}
		})
	}
}
