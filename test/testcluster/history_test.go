package testcluster

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/be"
	"dorisgo/fe"
	"dorisgo/fe/history"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// historyWorld is a cluster in which partitions of d.t expire, and are copied, only when the test says so.
type historyWorld struct {
	*session
	t *testing.T
	c *Cluster
}

func newHistoryWorld(t *testing.T, o Options, replicas int32) *historyWorld {
	dir := t.TempDir()
	o.DefaultLimits = directOptions(1, 1).DefaultLimits
	o.DefaultLimits.ReplicationNum, o.DefaultLimits.IntervalMs, o.DefaultLimits.OutfileToLocal = replicas, 3600_000, true
	o.TuneFrontend = func(c *fe.Config) {
		c.HistoryEvery, c.DeadAfter = time.Hour, time.Hour
		c.Raft.HeartbeatTimeout, c.Raft.ElectionTimeout, c.Raft.LeaderLease = time.Hour, time.Hour, time.Hour
	}
	o.TuneBackend = func(c *be.Config) {
		c.UserFiles, c.EagerSummaries, c.Storage.InlineLimitBytes, c.Storage.CompactMinFiles, c.LoadRecords = dir, true, 500, 2, 10
	}
	c := startWith(t, o)
	w := &historyWorld{connect(t, c, 0), t, c}
	w.run("CREATE DATABASE d", "USE d", "CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://"+dir+"'")
	return w
}

func (w *historyWorld) run(statements ...string) {
	w.t.Helper()
	for _, statement := range statements {
		w.exec(statement)
	}
}

func (w *historyWorld) table(name string) *meta.Table { return w.c.table(w.t, "d", name) }

func (w *historyWorld) await(what string, ok func() bool) {
	w.t.Helper()
	if !poll(w.t, time.Minute, ok) {
		w.t.Fatalf("it is not so that %s; failures: %v", what, w.failures())
	}
}

// failures are those of the copies and merges that are still to be done.
func (w *historyWorld) failures() (failures []error) {
	keeper := w.leader().Histories
	tables := keeper.Tables(0)
	for _, into := range tables {
		for _, from := range tables {
			for _, p := range from.KeptPartitions() {
				if f := keeper.Failure(meta.HistoryCopy{TableID: into.ID, PartitionID: p.ID}); f.Err != nil {
					failures = append(failures, f.Err)
				}
			}
		}
	}
	return failures
}

// expire has retention take all partitions of the past.
func (w *historyWorld) expire() {
	w.t.Helper()
	w.await("old partitions expire", func() bool {
		w.c.FEs[0].Node.Retention.Round(w.t.Context(), time.Now())
		return !slices.ContainsFunc(w.table("t").Partitions, func(p *meta.Partition) bool { return p.Name < "p21" })
	})
}

// round runs all jobs once, as if an hour had passed. after runs between each load and its commit.
func (w *historyWorld) round(frontend int, after func() error) {
	n := w.c.FEs[frontend].Node
	var alone sync.Mutex // the copies of different views may overlap
	n.Histories.Round(w.t.Context(), time.Now().Add(time.Hour), func(ctx context.Context, j *history.Job) error {
		if err := n.Exec.LoadHistory(ctx, j); err != nil || after == nil {
			return err
		}
		alone.Lock()
		defer alone.Unlock()
		return after()
	})
}

func (w *historyWorld) copyAll() {
	w.t.Helper()
	w.await("all is copied", func() bool {
		w.round(0, nil)
		return len(w.failures()) == 0
	})
}

func (w *historyWorld) emptyBin() {
	if t := w.table("t"); slices.ContainsFunc(t.Dropped, func(d *meta.DroppedPartition) bool { return d.InBin() && !d.Erase }) {
		w.exec(fmt.Sprint("DROP CATALOG RECYCLE BIN WHERE 'TableId' = ", t.ID))
	}
}

// rivalLeader has the second frontend do the jobs that the first one is about to commit.
func (w *historyWorld) rivalLeader() {
	lead := func(i int) {
		w.await("the leader changes", func() bool {
			_ = w.c.FEs[1-i].Node.Raft.HandOver(w.t.Context()) // the next line tells
			return w.c.FEs[i].Node.Raft.IsLeader() && len(w.c.FEs[i].Node.Reports.Beats()) > 0
		})
	}
	w.round(0, sync.OnceValue(func() error {
		lead(1)
		w.round(1, nil)
		lead(0)
		return nil
	}))
}

func (w *historyWorld) mentions(query, text string) {
	w.t.Helper()
	if got, err := w.rows(query); !strings.Contains(strings.Join(got, "\n"), text) {
		w.t.Errorf("%s: %q, %v, want %q in it", query, got, err, text)
	}
}

const (
	byDay  = " AUTO PARTITION BY RANGE (date_trunc(at, 'day')) () DISTRIBUTED BY HASH(dev) BUCKETS "
	totals = "SELECT sum(total) FROM v"
)

// fill gives each row a bit of its own, so that totals tells which one is lost or doubled.
func (w *historyWorld) fill() { w.fillWith("") }

func (w *historyWorld) fillWith(key string) {
	w.run("CREATE TABLE t (at DATETIME NOT NULL, dev INT, n INT) "+key+byDay+`1 PROPERTIES ("ttl" = "30d")`,
		`CREATE MATERIALIZED VIEW v PROPERTIES ("ttl" = "199y") AS SELECT date(at) AS day, dev, sum(n) AS total FROM t GROUP BY 1, 2`,
		"INSERT INTO t VALUES ('2020-01-01', 1, 1), ('2020-01-02', 2, 2), ('2200-01-01', 1, 4)")
}

func TestHistory(t *testing.T) {
	t.Parallel()
	shared := newHistoryWorld(t, Options{Frontends: 1, Backends: 1}, 1)
	for name, run := range map[string]func(*historyWorld){
		"by hand": historyByHand, "late rows": historyOfLateRows, "recover": historyRecovered, "own ttl": historyExpires, "failing copy": historyFails,
		"delete": historyDeleted, "backup": historyBackedUp, "statements": historyStatements, "types": historyOfTypes, "instants": historyOfInstants,
		"keys": historyOfKeys, "points": historyOfPoints, "drop": historyDropped, "percentiles": historyOfPercentiles,
		"turns":  slowViewsTakeTurns,
		"reload": historyReloaded, "recover beside late rows": historyRecoveredBesideLateRows,
		"warnings": historyWarns, "warning of a load": historyWarnsALoad, "warning of a direct write": historyWarnsADirectWrite, "recover after a delete": historyRecoveredAfterDelete, "replace": historyReplaced, "late deletes": historyOfLateDeletes,
		"privileges": historyOfAnotherUser, "rename": historyRenamed, "not a number": historyOfNaN, "overflow": historyOverflows,
	} {
		t.Run(name, func(t *testing.T) {
			w := &historyWorld{connect(t, shared.c, 0), t, shared.c}
			w.run("DROP DATABASE d FORCE", "CREATE DATABASE d", "USE d")
			run(w)
		})
	}
}

func historyByHand(w *historyWorld) {
	w.fill()
	w.exec("ALTER TABLE t DROP PARTITION p20200102000000")
	w.expire()
	w.want(totals, "5")
	w.exec("INSERT OVERWRITE TABLE t VALUES ('2200-01-01', 1, 8)")
	w.want(totals, "9")
	w.exec("TRUNCATE TABLE t")
	w.copyAll()
	w.want(totals, "1")
}

func historyOfPercentiles(w *historyWorld) {
	w.run("CREATE TABLE t (at DATETIME NOT NULL, dev INT, n INT)"+byDay+`1 PROPERTIES ("ttl" = "30d")`,
		`CREATE MATERIALIZED VIEW v PROPERTIES ("ttl" = "199y") AS SELECT dev, percentile_approx(n, 0.5) AS p50, percentile_approx(n, 0.99) AS p99 FROM t GROUP BY ALL`,
		"INSERT INTO t VALUES ('2020-01-01', 1, 1), ('2020-01-02', 1, 2), ('2020-01-02', 1, 2), ('2020-01-01', 2, NULL), ('2200-01-01', 1, 4), ('2200-01-01', 1, 104)",
		`INSERT INTO t SELECT if(number % 2, '2020-01-01', '2020-01-02'), 3, number FROM numbers("number" = "10000")`)
	for _, step := range []func(){func() {}, w.expire, w.copyAll, w.emptyBin} {
		step()
		w.want("SELECT dev, p50, round(p99) FROM v WHERE dev < 3 ORDER BY 1", "1,2,100", "2,NULL,NULL")
		w.want("SELECT round(p50, -2), round(p99, -2) FROM v WHERE dev = 3", "5000,9900")
	}
	w.want("SELECT count(*) FROM t", "2")
}

func historyOfLateRows(w *historyWorld) {
	w.fill()
	w.expire()
	w.exec("INSERT INTO t VALUES ('2020-01-01', 1, 8)")
	for _, step := range []func(){func() {}, w.copyAll, w.expire, w.copyAll, w.emptyBin, w.copyAll} {
		step()
		w.want("SELECT * FROM v ORDER BY 1", "2020-01-01,1,9", "2020-01-02,2,2", "2200-01-01,1,4")
		w.want(totals+" WHERE day = '2020-01-01'", "9")
	}
	if n := len(w.table("v$history").Partitions); n != 2 {
		w.t.Errorf("two days have %d partitions", n)
	}
	w.mentions("EXPLAIN "+totals+" WHERE day = '2020-01-02'", "partitions=1/2")
	w.want("SELECT sum(n) FROM t GROUP BY date(at), dev", "4")
	w.run("BEGIN", "INSERT INTO t VALUES ('2200-01-01', 1, 16)")
	w.want(totals, "31")
	w.exec("ROLLBACK")
}

func historyOfKeys(w *historyWorld) {
	const closed = "its period has expired"
	w.fillWith("UNIQUE KEY(at, dev)")
	for _, step := range []func(){w.expire, w.copyAll} {
		step()
		must(w.t, w.c.BEs[0].Node.Catalog.Wait(w.t.Context(), w.table("t").ModIndex))
		for _, mode := range []string{"async_mode", "off_mode"} {
			w.exec("SET group_commit = " + mode)
			w.refused("INSERT INTO t VALUES ('2020-01-01', 1, 8)", closed)
		}
		w.refused("INSERT INTO t SELECT '2020-01-02', 2, n FROM t", closed)
		w.refused("INSERT INTO t VALUES ('2020-01-01', 1, 8) ON DUPLICATE KEY UPDATE n = 8", closed)
		w.want(totals, "7")
	}
	w.run("INSERT INTO t VALUES ('2019-12-31 23:59:59', 1, 8), ('2020-01-03', 1, 16)", "RECOVER PARTITION p20200101000000 FROM t", "INSERT INTO t VALUES ('2020-01-01', 1, 32)")
	w.want(totals, "62")
	w.exec("ALTER TABLE t ADD PARTITION again VALUES [('2020-01-02'), ('2020-01-03'))")
	w.refused("INSERT INTO t VALUES ('2020-01-02', 2, 64)", closed)
	w.mentions("SHOW PARTITIONS FROM v$history", "from20200102_")
	w.run("TRUNCATE TABLE v$history PARTITION ("+w.table("v$history").Partitions[0].Name+")", "INSERT INTO t VALUES ('2020-01-02', 2, 64)")
	w.want(totals, "124")
}

func historyOfPoints(w *historyWorld) {
	w.run("CREATE TABLE t (time DATETIME NOT NULL, dev VARCHAR(9), n BIGINT) UNIQUE KEY(time, dev)"+strings.Replace(byDay, "(at", "(time", 1)+"1",
		"INSERT INTO t VALUES (from_unixtime(1600000000), 'a', 1)")
	w.outlive("SELECT dev, sum(n) AS total FROM t GROUP BY 1")
	must(w.t, w.c.BEs[0].Node.Catalog.Wait(w.t.Context(), w.table("t").ModIndex))
	toFrontend(w.t, w.c, 0).want("/write?db=d&precision=s", "t,dev=a n=2i 1600000000\nt,dev=a n=4i", 400, "1 of 2 points rejected", "group_commit", "off_mode")
	w.eventually(time.Minute, totals+"0", "5")
}

func historyDropped(w *historyWorld) {
	w.fill()
	w.run(`CREATE MATERIALIZED VIEW young PROPERTIES ("ttl" = "1y") AS SELECT dev FROM t GROUP BY dev`, "DROP MATERIALIZED VIEW young")
	for _, step := range []func(){w.expire, w.copyAll} {
		step()
		w.refused("DROP VIEW IF EXISTS v", "would erase its history")
		w.refused("DROP MATERIALIZED VIEW v", "would erase its history")
	}
	w.run("CREATE TABLE saved AS SELECT * FROM v", "DROP MATERIALIZED VIEW v ON t FORCE")
	w.want("SELECT sum(total) FROM saved", "7")
	w.refused("SELECT * FROM v$history", "does not exist")
}

func historyRecovered(w *historyWorld) {
	w.fill()
	w.expire()
	w.exec("RECOVER PARTITION p20200101000000 FROM t")
	w.exec("ALTER TABLE t DISTRIBUTED BY HASH(dev) BUCKETS 2")
	w.await("the table is rewritten", func() bool { return w.table("t").Rewrite == nil })
	w.copyAll()
	w.run("DROP TABLE t", "CREATE VIEW v AS SELECT 1", "RECOVER TABLE t")
	w.want(totals+"_2", "7")
	w.exec("RECOVER PARTITION p20200102000000 FROM t")
	w.want(totals+"_2", "7")
	w.want("SELECT * FROM v_2$history")
}

func historyReloaded(w *historyWorld) {
	for _, key := range []string{"DUPLICATE KEY(at)", "UNIQUE KEY(at, dev)"} {
		w.fillWith(key)
		old := w.table("t").Partitions[:2]
		back := func(p *meta.Partition) string { return fmt.Sprintf("RECOVER PARTITION %s %d FROM t", p.Name, p.ID) }
		w.exec("ALTER TABLE t DROP PARTITION " + old[1].Name)
		w.expire()
		w.copyAll()
		w.run("TRUNCATE TABLE v$history", "INSERT INTO t VALUES ('2020-01-01', 1, 1), ('2020-01-02', 2, 2)")
		for _, step := range []func(){w.expire, w.copyAll} {
			step()
			for _, p := range old {
				w.refused(back(p), "could count its rows twice")
			}
			w.want(totals, "7")
		}
		w.run("RECOVER PARTITION "+old[1].Name+" FROM t", "TRUNCATE TABLE v$history", back(old[0]))
		w.want(totals, "7")
		w.exec("DROP TABLE t FORCE")
	}
}

func historyRecoveredBesideLateRows(w *historyWorld) {
	w.fill()
	w.exec(`CREATE MATERIALIZED VIEW late PROPERTIES ("ttl" = "forever") AS SELECT dev FROM t WHERE n = 8 GROUP BY dev`) // its first copy is empty
	first := w.table("t").Partitions[0]
	w.expire()
	w.exec("INSERT INTO t VALUES ('2020-01-01', 1, 8)")
	w.expire()
	w.copyAll()
	w.exec(fmt.Sprintf("RECOVER PARTITION %s %d FROM t", first.Name, first.ID))
	w.want(totals, "15")
}

func historyExpires(w *historyWorld) {
	w.fill()
	w.exec("INSERT INTO t SELECT now() - INTERVAL 40 DAY, 1, 8")
	w.expire()
	w.copyAll()
	w.run(`ALTER TABLE t SET ("ttl" = "forever")`, `ALTER MATERIALIZED VIEW v SET ("ttl" = "50d")`)
	w.c.retain(w.t, "d", "t")
	w.want(totals, "12")
	w.exec("INSERT INTO t VALUES ('2020-01-01', 1, 1), ('2020-01-02', 2, 2)")
	w.refused("RECOVER PARTITION "+w.table("v$history").Dropped[0].Name+" FROM v$history", "First TRUNCATE partition p202001")
	w.exec("TRUNCATE TABLE t PARTITION (p20200101000000, p20200102000000)")
	for _, d := range w.table("v$history").Dropped {
		w.exec("RECOVER PARTITION " + d.Name + " FROM v$history")
	}
	w.c.retain(w.t, "d", "t")
	w.want(totals, "15")
}

// eraseOldest does what partition.retention_bytes did a while ago.
func (w *historyWorld) eraseOldest() {
	t := w.table("t")
	_, err := w.leader().Admin.Change(w.t.Context(), &meta.DropPartitions{TableID: t.ID, Names: []string{t.Partitions[0].Name}, Force: true, ExpectModIndex: t.ModIndex, WallMs: 1})
	must(w.t, err)
}

// A slow view delays neither the summaries nor the history of another, is listed and reported, and ends with its table.
func slowViewsTakeTurns(w *historyWorld) {
	const jobs = "SHOW BACKGROUND JOBS WHERE State = 'RUNNING' AND ViewName = 'slow' ORDER BY Kind"
	listed := func(s *session) (list []string) {
		rows, err := s.rows(jobs)
		must(w.t, err)
		for _, row := range rows {
			list = append(list, strings.Join(strings.Split(row, ",")[:4], ","))
		}
		return list
	}
	w.run("CREATE TABLE u (at DATETIME NOT NULL, dev INT, n INT)"+byDay+"1",
		"INSERT INTO u SELECT if(number % 2 = 0, '2020-01-01', '2200-01-01'), 1, number FROM numbers('number' = '200000')",
		`CREATE MATERIALIZED VIEW slow PROPERTIES ("ttl" = "199y") AS SELECT dev, max(md5(repeat(concat(n, 'x'), 200000))) AS m FROM u GROUP BY dev`)
	u := w.table("u")
	_, err := w.leader().Admin.Change(w.t.Context(), &meta.DropPartitions{TableID: u.ID, Names: []string{u.Partitions[0].Name}, Force: true, ExpectModIndex: u.ModIndex, WallMs: 1})
	must(w.t, err)
	var copying sync.WaitGroup
	copying.Go(func() { w.round(0, nil) })
	w.await("the work of the slow view is listed", func() bool { return slices.Equal(listed(w.session), []string{"HISTORY,d,u,slow", "SUMMARY,d,u,slow"}) })
	w.mentions("SHOW PROC '/cluster_health/problems'", "view slow: the copy is slow, or waits for its turn")

	w.run("CREATE USER watcher", "GRANT SELECT_PRIV ON d.u TO watcher")
	connectAs(w.t, w.c, 0, "watcher").want(jobs)
	w.run("REVOKE SELECT_PRIV ON d.u FROM watcher", "GRANT SELECT_PRIV ON d.slow TO watcher")
	if got := listed(connectAs(w.t, w.c, 0, "watcher")); !slices.Contains(got, "HISTORY,d,NULL,slow") {
		w.t.Errorf("a reader of the view alone sees %q", got)
	}

	w.fill()
	w.exec("INSERT INTO t SELECT '2200-01-01', 1, 0 FROM numbers('number' = '2000')")
	w.expire()
	w.copyAll()
	w.want("SELECT count(*) FROM v$history", "2")
	w.await("the other view has a summary", func() bool {
		plan, _ := w.rows("EXPLAIN ANALYZE SELECT * FROM v")
		return regexp.MustCompile("Summaries=[1-9]").MatchString(strings.Join(plan, "\n"))
	})

	w.exec("DROP TABLE u")
	copying.Wait()
	w.await("the backend has stopped the work", func() bool { return w.leader().Reports.Beats()[w.c.BEs[0].Node.ID].Findings.GetJobs() == nil })
	w.want("SHOW BACKGROUND JOBS")
}

func historyFails(w *historyWorld) {
	w.fill()
	fail := func() error { return errors.New("out of luck") }
	w.eraseOldest()
	w.expire()
	w.round(0, fail)
	w.want(totals, "7")
	w.mentions("SHOW PROC '/cluster_health/problems'", "into the history of view v: out of luck")
	_, err := w.leader().Admin.Change(w.t.Context(), &meta.AbandonHistory{TableID: w.table("t").ID, PartitionID: w.table("t").Dropped[0].ID}) // as on a full disk
	must(w.t, err)
	w.copyAll()
	w.want(totals, "6")
	w.mentions("SHOW WARNINGS", "last of p20200101000000")
	w.run(`ALTER MATERIALIZED VIEW v SET ("ttl" = "199y")`, totals)
	w.want("SHOW WARNINGS")
	w.want("SHOW TEMPORARY PARTITIONS FROM v$history")
}

func historyDeleted(w *historyWorld) {
	w.fill()
	w.expire()
	w.exec("DELETE FROM t WHERE dev = 1")
	w.want(totals, "3")
	deleted := make(chan error, 1)
	go func() { deleted <- w.try("DELETE FROM v$history WHERE dev = 1") }()
	w.copyAll()
	must(w.t, <-deleted)
	w.want(totals, "2")
	w.exec("TRUNCATE TABLE v$history")
	w.want(totals, "NULL")
}

func historyBackedUp(w *historyWorld) {
	w.fill()
	w.expire()
	w.copyAll()
	w.exec("INSERT INTO t VALUES ('2020-01-01', 1, 8)")
	w.expire()
	w.exec(`ALTER DATABASE d SET PROPERTIES ("ttl" = "8w")`)
	w.job("BACKUP SNAPSHOT d.s TO r ON (t)")
	w.job("RESTORE SNAPSHOT fresh.s FROM r")
	w.mentions("SHOW CREATE DATABASE fresh", `"ttl" = "8w"`)
	w.exec("DROP DATABASE fresh FORCE")
	w.job("RESTORE SNAPSHOT d.s FROM r ON (t AS u)")
	w.want(totals+"_2", "15")
	w.mentions("SHOW CREATE MATERIALIZED VIEW v_2", `"ttl" = "forever"`)
	w.exec("DROP TABLE t FORCE")
	w.job("RESTORE SNAPSHOT d.s FROM r PROPERTIES ('reserve_dynamic_partition_enable' = 'true')")
	w.copyAll()
	w.want(totals+" UNION ALL "+totals+"_2", "15", "15")
	w.mentions("SHOW CREATE MATERIALIZED VIEW v", `"ttl" = "199y"`)
	w.mentions("SHOW CREATE TABLE t", `"ttl" = "30d"`)
}

func historyStatements(w *historyWorld) {
	w.fill()
	const query = " AS SELECT dev, sum(n) AS total FROM t GROUP BY dev"
	w.run("CREATE MATERIALIZED VIEW plain"+query, "CREATE MATERIALIZED VIEW later"+query, `ALTER MATERIALIZED VIEW later SET ("ttl" = "forever")`, "CREATE TABLE flat (k INT)")
	w.expire()
	w.exec("ALTER TABLE t RENAME partials")
	w.copyAll()
	w.want("SELECT (SELECT sum(total) FROM plain), (SELECT sum(total) FROM later)", "4,7")
	w.want("SHOW TABLES LIKE '%history'")
	for _, statement := range []string{
		"INSERT INTO v$history SELECT * FROM v$history", "DROP TABLE v$history", "ALTER TABLE v$history ADD COLUMN c INT", "RENAME TABLE flat TO f, v$history TO x",
		"ALTER TABLE flat REPLACE WITH TABLE v$history", "CREATE MATERIALIZED VIEW x AS SELECT dev FROM v$history GROUP BY dev",
	} {
		w.refused(statement, "is the history of a materialized view")
	}
	w.refused(`CREATE MATERIALIZED VIEW x PROPERTIES ("ttl" = "1y") AS SELECT k FROM flat GROUP BY k`, "partitioned by RANGE")
	w.refused(`ALTER MATERIALIZED VIEW v SET ("ttl" = "soon")`, "Invalid ttl")
	w.refused(`ALTER MATERIALIZED VIEW flat SET ("ttl" = "1y")`, "not a materialized view")
	w.run("CREATE USER IF NOT EXISTS reader", "GRANT SELECT_PRIV, ALTER_PRIV ON d.v TO reader")
	reader := connectAs(w.t, w.c, 0, "reader")
	reader.want("SELECT sum(total) FROM d.v", "7")
	reader.refused("SELECT * FROM d.v$history", "denied")
	reader.refused(`ALTER MATERIALIZED VIEW d.v SET ("ttl" = "1h")`, "denied")
}

// outlive wants a view of each query to keep its rows when they expire.
func (w *historyWorld) outlive(queries ...string) {
	want := make([][]string, len(queries))
	for i, query := range queries {
		var err error
		want[i], err = w.rows(query + " ORDER BY 1, 2")
		must(w.t, err)
		w.exec(fmt.Sprintf(`CREATE MATERIALIZED VIEW v%d PROPERTIES ("ttl" = "forever") AS %s`, i, query))
	}
	w.exec(`ALTER TABLE t SET ("ttl" = "1d")`)
	for _, step := range []func(){w.expire, w.copyAll} {
		step()
		for i := range queries {
			w.want(fmt.Sprintf("SELECT * FROM v%d ORDER BY 1, 2", i), want[i]...)
		}
	}
}

func historyOfTypes(w *historyWorld) {
	w.run("CREATE TABLE t (at DATETIME(3) NOT NULL, dev CHAR(2), b BOOLEAN, i BIGINT, l LARGEINT, m DECIMAL(9, 2), f FLOAT, x DOUBLE, s STRING, j VARIANT, a ARRAY<INT>)"+byDay+"1",
		`INSERT INTO t VALUES ('2020-01-01 01:02:03.456', 'é', 1, 9223372036854775807, 1e30, 9999999.99, 0.1, 'NaN', ' a ', '{"k":"1","n":2}', [1, NULL]),
			('2020-01-01 02:00:00', 'é', 0, 9223372036854775807, 1, 9999999.99, 0.5, 1, '', '{"k":1}', []),
			('2020-01-01 03:00:00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
			('2020-01-02 03:00:00', 'é', 1, -9223372036854775807, 3, 0.03, 0.25, 2, NULL, NULL, NULL), ('2020-01-02', '', 1, 1, 1, 1, 1, 'Infinity', '1', '"1"', [2])`)
	w.outlive(
		"SELECT dev, count(*), count(s), sum(b), max(b), sum(i), sum(l), sum(m), avg(m), min(f), sum(f), max(x), avg(x), min(s), min(at), round(stddev(f), 6), group_bit_xor(i) FROM t GROUP BY dev",
		"SELECT concat(dev, dev, '-') AS k, max_by(s, at), min_by(a, at), min_by(j, at), min_by(j['k'], at), sum(j['n']), max(time(at)), max(at + INTERVAL 1 MICROSECOND), max(m / 7) FROM t GROUP BY 1",
		"SELECT CAST(j['k'] AS STRING), unix_timestamp(at) DIV 60 * 60, b, f, max(m) - min(m), max(if(b, dev, 'longer')), max(hex(dev)) FROM t WHERE at < '2020-01-02' GROUP BY 1, 2, 3, 4, s",
		"SELECT j['k'], s, count(*) FROM t GROUP BY 1, 2")
}

// historyOfInstants has the two hours that Berlin's clocks show as one.
func historyOfInstants(w *historyWorld) {
	w.exec("SET time_zone = 'Europe/Berlin'")
	toFrontend(w.t, w.c, 0).want("/write?db=d&precision=s", "t n=1i 1603582200\nt n=2i 1603585800\nt n=4i 1603589400", 204, "")
	w.outlive("SELECT date_trunc(time, 'hour') AS h, sum(n) AS total FROM t GROUP BY 1", "SELECT date(time) AS day, sum(n) AS total, max_by(n, time), max(time) FROM t GROUP BY 1")
	w.want("SELECT total FROM v1 WHERE day = '2020-10-25'", "7")
	w.exec("SET time_zone = 'UTC'")
	w.want("SELECT hour(h), total FROM v0 WHERE h >= '2020-10-25' ORDER BY h", "0,2", "1,4")
}

func TestHistoryUnderFaults(t *testing.T) {
	t.Parallel()
	w := newHistoryWorld(t, Options{Frontends: 2, Backends: 2, Faults: true}, 2)
	w.fill()
	w.run(`ALTER TABLE t SET ("group_commit_wal_replicas" = "1")`, "SET group_commit = async_mode", "INSERT INTO t VALUES ('2020-01-01', 1, 8)")
	w.await("the backends confirm the time", func() bool { return len(w.c.FEs[0].Node.Reports.Beats()) == 2 })
	id, origin := w.table("t").ID, 0
	w.c.FEs[0].Node.Raft.View(func(st *meta.State) {
		origin = slices.IndexFunc(w.c.BEs, func(b *Backend) bool { return b.Node.ID == st.TableGroups(id)[0].Origin() })
	})
	w.c.KillBackend(1 - origin) // first, so that the group cannot commit at the last moment
	w.c.KillBackend(origin)
	w.expire()
	w.emptyBin()
	w.c.FEs[0].Node.Histories.Round(t.Context(), time.Now(), func(context.Context, *history.Job) error {
		t.Fatal("a copy does not wait for the WAL")
		return nil
	})
	for i := range w.c.BEs {
		must(t, w.c.StartBackend(t.Context(), i))
	}
	w.eventually(time.Minute, totals, "15")
	w.rivalLeader()
	w.copyAll()
	w.want("SELECT count(*) FROM v$history", "2")
	// A new leader erases nothing in its first seconds.
	leader := w.c.FEs[0].Node.Raft
	_, err := leader.Propose(t.Context(), &meta.Tick{DeltaMs: txn.DefaultLimits().TickGraceMs, Term: leader.Term()})
	must(t, err)
	w.await("the bin is empty", func() bool { return !slices.ContainsFunc(w.table("t").Dropped, (*meta.DroppedPartition).InBin) })
	w.want(totals, "15")
}
