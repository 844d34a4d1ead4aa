package testcluster

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

func TestDeleteWhere(t *testing.T) {
	t.Parallel()
	c := start(t, 1, 3)
	s := connect(t, c, 0)
	created(s, "d", "k INT, v VARCHAR(9), day DATE", `DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2
		PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "3600000")`)
	s.exec("DELETE FROM t WHERE k > 0")
	s.exec(oneWALCopy)
	s.exec("INSERT INTO t VALUES (1, 'a', '2024-01-01'), (2, 'b', '2024-01-02'), (3, NULL, '2024-01-03'), (4, 'c', NULL)")
	s.exec("SET group_commit = async_mode")
	s.exec("INSERT INTO t VALUES (5, 'wal', '2024-01-01'), (6, 'wal', '2025-01-01')")
	s.exec("DELETE FROM t WHERE day < ? AND t.v NOT IN ('z', 'b')", "2025-01-01")
	s.exec("INSERT INTO t VALUES (7, 'later', '2024-01-01')")
	s.exec("ALTER TABLE t ADD COLUMN n INT DEFAULT '1'")
	s.exec("DELETE FROM t WHERE n = 1 AND day IS NULL")
	// A new column of the same name is not the one that was tested.
	s.exec("ALTER TABLE t DROP COLUMN day")
	s.exec("ALTER TABLE t ADD COLUMN day DATE")
	s.refused("DELETE FROM t WHERE other = 1", "Unknown column")
	s.exec("BEGIN")
	s.exec("DELETE FROM t WHERE k = 2")
	s.exec("ROLLBACK")
	s.want("SELECT k FROM t ORDER BY k", "2", "3", "6", "7")

	for _, be := range c.BEs {
		for _, tablet := range c.table(t, "d", "t").Partitions[0].Tablets {
			if err := be.Node.Engine.Flush(t.Context(), tablet.ID); err != nil {
				t.Fatal(err)
			}
		}
	}
	s.exec("INSERT INTO t (k) VALUES (NULL)")
	s.exec("DELETE FROM t")
	s.exec("SET group_commit = off_mode")
	s.exec("INSERT INTO t (k) VALUES (8)")
	s.want("SELECT k FROM t", "8")
	s.want("SELECT count(*) FROM t", "1")
}

// The table is never altered: a backend commits its open groups when it learns of an ALTER, which may be late.
func TestDeleteWaitsForAcknowledgedRows(t *testing.T) {
	t.Parallel()
	c := startForFaults(t, 1, 3)
	s := connect(t, c, 0)
	created(s, "d", "k INT", `DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2
		PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "3600000", "group_commit_wal_replicas" = "1")`)
	s.exec("INSERT INTO t VALUES (1)")
	c.awaitHealthy(t, "t", 3)
	s.exec("SET group_commit = async_mode")
	holder := c.holder(t, "d", s.insert("INSERT INTO t VALUES (2)").label)
	c.KillBackend(slices.IndexFunc(c.BEs, func(be *Backend) bool { return be.Node.ID == holder }))
	s.exec("SET insert_visible_timeout_ms = 1000")
	s.refused("DELETE FROM t WHERE k > 0", "has not committed yet")
}

// One tablet begins to move after it has got the predicate, while the other one's disk holds up the commit.
func TestDeleteWhereBesideAMove(t *testing.T) {
	t.Parallel()
	var disks [3]sync.RWMutex
	c := startWith(t, Options{Frontends: 1, Backends: len(disks), FS: func(i int) vfs.FS {
		return errorfs.Wrap(vfs.Default, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileSyncData {
				disks[i].RLock()
				defer disks[i].RUnlock()
			}
			return nil
		}))
	}})
	s, admin := connect(t, c, 0), connect(t, c, 0)
	created(s, "d", "k INT", "DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2")
	s.exec("INSERT INTO t VALUES (1), (2), (3), (4), (5), (6), (7), (8)")
	home := func(bucket int) int {
		id := c.table(t, "d", "t").Partitions[0].Tablets[bucket].Replicas[0].BackendID
		return slices.IndexFunc(c.BEs, func(b *Backend) bool { return b.Node.ID == id })
	}
	old, slow := home(0), &disks[home(1)]
	slow.Lock()
	release := sync.OnceFunc(slow.Unlock)
	defer release()
	done := make(chan error, 1)
	go func() { done <- s.try("DELETE FROM t WHERE k > 1") }()
	if !poll(t, time.Minute, func() bool { return len(c.BEs[old].Node.Engine.PendingTxns()) > 0 }) {
		t.Fatal("the predicate is not written")
	}
	admin.exec(fmt.Sprintf("ALTER SYSTEM DECOMMISSION BACKEND '%d'", c.BEs[old].Node.ID))
	if !poll(t, time.Minute, func() bool { return len(c.table(t, "d", "t").Partitions[0].Tablets[0].Replicas) > 1 }) {
		t.Fatal("the tablet gets no new replica")
	}
	release()
	must(t, <-done)
	if !poll(t, time.Minute, func() bool { return home(0) != old }) {
		t.Fatal("the tablet does not move")
	}
	s.want("SELECT k FROM t", "1")
}

func TestDeleteByQuery(t *testing.T) {
	t.Parallel()
	runScript(t, "testdata/deletes.txt")
}

// Each value is in a row that is deleted, and in one that is stored again. In Berlin, the two instants have the same local time.
func TestDeleteByQueryKeepsOtherRows(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 1), 0)
	s.script("CREATE DATABASE d\nUSE d\nSET time_zone = 'Europe/Berlin'")
	for typ, values := range map[string][]string{
		"BOOLEAN":          {"TRUE", "FALSE"},
		"BIGINT":           {"-9223372036854775808", "9223372036854775807"},
		"LARGEINT":         {"-170141183460469231731687303715884105727", "170141183460469231731687303715884105727", "1"},
		"DECIMAL(38, 10)":  {"-9999999999999999999999999999.9999999999", "0.0000000001"},
		"FLOAT":            {"0.1", "-3.4e38"},
		"DOUBLE":           {"0.1", "1.7976931348623157e308"},
		"DATE":             {"'0001-01-01'", "'9999-12-31'"},
		"DATETIME(6)":      {"'2025-03-30 02:30:00.000001'", "'9999-12-31 23:59:59.999999'"},
		"TIMESTAMP(3)":     {"'2025-10-26 02:30:00.5+02:00'", "'2025-10-26 02:30:00.5+01:00'"},
		"TIMESTAMPTZ":      {"'2025-10-26 02:30:00+02:00'", "'2025-10-26 02:30:00+01:00'"},
		"TIME(6)":          {"'-838:59:59'", "'00:00:00.000001'"},
		"CHAR(4)":          {"''", "'a '", "'A'"},
		"STRING":           {`'a\\b''c"\0'`, "'ß😀'", "'%'"},
		"JSON":             {"'null'", `'"1"'`, `'{"b":1.0,"a":[null]}'`},
		"VARIANT":          {"'null'", `'"1"'`, "'text'", `'{"b":1.0,"a":[null]}'`},
		"ARRAY<STRING>":    {"[]", `['a"', NULL]`},
		"MAP<STRING, INT>": {"map('a', NULL)"},
	} {
		for _, autocommit := range []string{"1", "0"} {
			s.script("DROP TABLE IF EXISTS t FORCE\nCREATE TABLE t (k INT, c " + typ + ", n DOUBLE) DISTRIBUTED BY HASH(k) BUCKETS 1\nSET autocommit = " + autocommit)
			for i, v := range append(values, "NULL") {
				s.exec(fmt.Sprintf("INSERT INTO t VALUES (1, %s, %d), (1, %[1]s, %[2]d.5)", v, i))
			}
			s.exec("COMMIT")
			const all = "SELECT n, c, c IS NULL, CAST(c AS STRING) FROM t "
			for _, where := range []string{"n = 0", fmt.Sprintf("n = floor(n) AND n < %d", len(values)), "n = floor(n)"} {
				want, err := s.rows(all + "WHERE NOT (" + where + ") ORDER BY n")
				must(t, err)
				s.script("DELETE FROM t WHERE " + where + "\nCOMMIT")
				if got, err := s.rows(all + "ORDER BY n"); err != nil || !slices.Equal(got, want) {
					t.Errorf("%s, autocommit = %s, %s: %q, %v, want %q", typ, autocommit, where, got, err, want)
				}
			}
			if strings.HasPrefix(typ, "TIMESTAMP") {
				s.want("SELECT count(DISTINCT unix_timestamp(c)) FROM t", "2")
			}
		}
	}
}

// All rows have the same key, so each predicate covers the whole table, and each DELETE stores the other rows again.
func TestDeleteByQueryBesideLoads(t *testing.T) {
	t.Parallel()
	c := start(t, 1, 3)
	s := connect(t, c, 0)
	created(s, "d", "k INT, n DOUBLE", `DUPLICATE KEY(k) DISTRIBUTED BY RANDOM BUCKETS 2 PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "10")`)
	const loads = 20
	modes := []string{"off_mode", "sync_mode", "async_mode"}
	var writers sync.WaitGroup
	for _, mode := range modes {
		w := connect(t, c, 0)
		w.exec("SET group_commit = " + mode)
		writers.Go(func() {
			for i := range loads {
				if err := w.try(fmt.Sprintf("INSERT INTO d.t VALUES (1, %d), (1, -1)", i)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	deleted := int64(0)
	remove := func() {
		res, err := s.conn.ExecContext(t.Context(), "DELETE FROM t WHERE n < 0")
		must(t, err)
		n, _ := res.RowsAffected()
		deleted += n
	}
	for range loads {
		remove()
	}
	writers.Wait()
	remove()
	all := loads * len(modes)
	s.want("SELECT count(*), sum(n) FROM t", fmt.Sprintf("%d,%d", all, all*(loads-1)/2))
	if deleted != int64(all) {
		t.Errorf("the DELETEs report %d rows, want %d", deleted, all)
	}
}
