package testcluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dorisgo/fe"
	"dorisgo/fe/upkeep"
	"dorisgo/meta"
)

const (
	showProblems = "SHOW PROC '/cluster_health/problems'"
	showNotices  = "SHOW PROC '/cluster_health/notices'"
)

// newRetentionWorld has rounds of retention run only when the test says so, and reports them as switched on.
func newRetentionWorld(t *testing.T, frontends, maxPartitions int) *historyWorld {
	w := newHistoryWorld(t, Options{Frontends: frontends, Backends: 1}, 1)
	for _, f := range w.c.FEs {
		f.Node.Exec.Show.Limits = func() upkeep.Limits { return upkeep.Limits{KeepPartitions: true, MaxAutoPartitions: maxPartitions} }
	}
	w.await("the backend confirms the time", func() bool { return len(w.leader().Reports.Beats()) == 1 })
	return w
}

func (w *historyWorld) leader() *fe.Node { return w.c.FEs[0].Node }

// logShows makes the leader's clock seem ahead of the log by a gap.
func (w *historyWorld) logShows(gap time.Duration) {
	must(w.t, w.leader().Retention.Clock.Confirm(w.t.Context(), time.Now().Add(-gap)))
}

func TestRetentionPauses(t *testing.T) {
	t.Parallel()
	w := newRetentionWorld(t, 2, 0)
	const dynamic = `"dynamic_partition.time_unit" = "DAY", "dynamic_partition.prefix" = "p", "dynamic_partition.start" = "-2", "dynamic_partition.end" = "1"`
	rules := map[string]string{"age": `"ttl" = "2d"`, "number": `"partition.retention_count" = "1"`, "size": `"partition.retention_bytes" = "1"`, "dynamic": dynamic}
	for name, rule := range rules {
		w.run("CREATE TABLE "+name+" (at DATETIME NOT NULL, dev INT)"+byDay+"1",
			"INSERT INTO "+name+" SELECT now() - INTERVAL 4 DAY, 1 UNION ALL SELECT now() - INTERVAL 5 DAY, 1", "ALTER TABLE "+name+" SET ("+rule+")")
	}
	keeps := func(when string) {
		t.Helper()
		w.leader().Retention.Round(t.Context(), time.Now())
		for name := range rules {
			if got, err := w.rows("SELECT count(*) FROM " + name); err != nil || got[0] != "2" {
				t.Errorf("%s, table %s has %v rows, %v", when, name, got, err)
			}
		}
	}
	w.logShows(365 * 24 * time.Hour)
	keeps("in the wrong year")
	w.mentions(showProblems, "retention is paused, because the leader's clock is 365 days ahead")
	w.mentions(showProblems, "ADMIN CONFIRM CLOCK")
	w.mentions("SHOW DYNAMIC PARTITION TABLES", "retention is paused")
	w.leader().Retention.Round(t.Context(), time.Now().AddDate(0, 0, 9))
	w.mentions("SHOW PARTITIONS FROM dynamic", time.Now().AddDate(0, 0, 9).Format("p20060102"))

	for _, i := range []int{1, 0} {
		n := w.c.FEs[i].Node
		w.await("the next leader pauses too", func() bool {
			_ = w.c.FEs[1-i].Node.Raft.HandOver(t.Context()) // the next line tells
			return n.Raft.IsLeader() && n.Retention.Clock.Judge(time.Now()).Paused() && len(n.Reports.Beats()) == 1
		})
	}
	keeps("under another leader")

	w.exec("CREATE USER app")
	connectAs(t, w.c, 0, "app").refused("ADMIN CONFIRM CLOCK", "(ADMIN) privilege")
	connect(t, w.c, 1).exec("ADMIN CONFIRM CLOCK")
	w.want(showProblems)
	for name, left := range map[string]string{"age": "0", "number": "1", "size": "0", "dynamic": "0"} {
		w.await("retention goes on in table "+name, func() bool {
			w.leader().Retention.Round(t.Context(), time.Now())
			got, _ := w.rows("SELECT count(*) FROM " + name)
			return strings.Join(got, "") == left
		})
	}
}

func TestRetentionStatus(t *testing.T) {
	t.Parallel()
	shared := newRetentionWorld(t, 1, 10)
	for name, run := range map[string]func(*historyWorld){
		"weekend": retentionAfterAWeekend, "failure": retentionKeepsFailing, "wrong year": expiredInTheWrongYear, "longer ttl": expiredByAShorterTTL,
		"limit": partitionsNearTheLimit,
	} {
		t.Run(name, func(t *testing.T) {
			w := &historyWorld{connect(t, shared.c, 0), t, shared.c}
			w.run("DROP DATABASE d FORCE", "CREATE DATABASE d", "USE d", "ADMIN CONFIRM CLOCK")
			run(w)
		})
	}
}

// fillDays creates table t with a ttl of three days, and a row for each age in days.
func (w *historyWorld) fillDays(ages ...int) {
	w.exec("CREATE TABLE t (at DATETIME NOT NULL, dev INT)" + byDay + "1")
	for _, age := range ages {
		w.exec(fmt.Sprintf("INSERT INTO t SELECT now() - INTERVAL %d DAY, %[1]d", age))
	}
	w.exec(`ALTER TABLE t SET ("ttl" = "3d")`)
}

func retentionAfterAWeekend(w *historyWorld) {
	w.fillDays(5, 20)
	w.logShows(3 * 24 * time.Hour)
	w.c.retain(w.t, "d", "t")
	w.want("SELECT dev FROM t", "5")
	w.want(showProblems)
	w.mentions(showNotices, "retention runs 3 days late")
}

func retentionKeepsFailing(w *historyWorld) {
	w.fillDays(20)
	w.run("CREATE TABLE u LIKE t", `ALTER TABLE u SET ("ttl" = "forever")`, "INSERT INTO u SELECT * FROM t", `ALTER TABLE u SET ("ttl" = "3d")`)
	for range 3 {
		w.want(showProblems)
		w.leader().Retention.Round(w.t.Context(), time.Now().Add(10*time.Minute)) // the backend's clock is behind
	}
	w.mentions(showProblems, "cannot run for table d.t and 1 more: nothing is dropped while only 0 of 1 backends confirm the leader's time")
	w.mentions("SHOW DYNAMIC PARTITION TABLES", "check the clocks")
	w.c.retain(w.t, "d", "t")
	w.c.retain(w.t, "d", "u")
	w.want(showProblems)
}

// dropAt has retention drop a table's oldest partition while the clock shows a time.
func (w *historyWorld) dropAt(table string, wall time.Time) string {
	t := w.table(table)
	_, err := w.leader().Admin.Change(w.t.Context(), &meta.DropPartitions{TableID: t.ID, Names: []string{t.Partitions[0].Name}, ExpectModIndex: t.ModIndex, WallMs: wall.UnixMilli()})
	must(w.t, err)
	return t.Partitions[0].Name
}

func expiredInTheWrongYear(w *historyWorld) {
	w.fillDays(20, 1)
	w.exec(`CREATE MATERIALIZED VIEW v PROPERTIES ("ttl" = "90d") AS SELECT dev FROM t GROUP BY dev`)
	nextYear := time.Now().AddDate(1, 0, 0)
	w.dropAt("t", nextYear)
	w.copyAll()
	w.want(showProblems) // it is too old today as well
	inHistory, inTable := w.dropAt("v$history", nextYear), w.dropAt("t", nextYear)
	for _, cure := range []string{"RECOVER PARTITION `" + inTable + "` FROM `d`.`t`", "RECOVER PARTITION `" + inHistory + "` FROM `d`.`v$history`"} {
		w.mentions(showProblems, cure)
		w.exec(cure)
	}
	w.want(showProblems)
	w.want("SELECT dev FROM v ORDER BY 1", "1", "20")
}

func expiredByAShorterTTL(w *historyWorld) {
	w.fillDays(20, 6, 1)
	w.c.retain(w.t, "d", "t")
	w.exec("ALTER TABLE t DROP PARTITION " + w.table("t").Partitions[0].Name)
	w.want(showNotices)
	w.exec(`ALTER TABLE t SET ("ttl" = "8d")`)
	w.mentions(showNotices, "1 partitions of table d.t will be erased from the recycle bin, although retention would keep them now: "+w.table("t").Dropped[1].Name)
	w.exec("ALTER TABLE t ADD PARTITION again VALUES [(" + w.table("t").Dropped[1].Lower.Literals[0] + "), ('2200-01-01'))")
	w.mentions(showNotices, "A newer partition has the range of")
	w.want(showProblems)
}

func partitionsNearTheLimit(w *historyWorld) {
	w.fillDays(1, 2, 3, 4, 5, 6, 7, 8)
	w.exec(`ALTER TABLE t SET ("ttl" = "90d")`)
	w.mentions(showNotices, "in table d.t, ttl keeps up to 92 partitions, but max_auto_partition_num allows 10")
	w.want(showProblems)
	w.exec("INSERT INTO t SELECT now() - INTERVAL 30 DAY, 30")
	w.mentions(showProblems, "table d.t has 9 partitions, and max_auto_partition_num allows 10")
	w.exec(`ALTER TABLE t SET ("ttl" = "8d")`)
	w.want(showProblems)
}

func TestRulesThatCannotWork(t *testing.T) {
	t.Parallel()
	o := directOptions(1, 1)
	o.DefaultLimits.MaxAutoPartitions = 2000
	c := startWith(t, o)
	w := &historyWorld{connect(t, c, 0), t, c}
	const hourly = "CREATE TABLE t (at DATETIME NOT NULL) AUTO PARTITION BY RANGE (date_trunc(at, 'hour')) () "
	for _, step := range [][2]string{
		{`CREATE DATABASE d PROPERTIES ("ttl" = "6y")`, "in the tables that direct writes create, ttl keeps up to 2192 partitions, but max_auto_partition_num allows 2000"},
		{`ALTER DATABASE d SET PROPERTIES ("ttl" = "5y")`},
		{`ALTER DATABASE d SET PROPERTIES ("ttl" = "10y")`, "3652 partitions"},
		{"USE d"},
		{hourly + `PROPERTIES ("ttl" = "90d")`, "in table t, ttl keeps up to 2162 partitions"},
		{`ALTER TABLE t SET ("ttl" = "83d")`},
		{`ALTER TABLE t SET ("ttl" = "84d")`, "raise max_auto_partition_num"},
		{`ALTER TABLE t SET ("partition.retention_count" = "100")`},
		{`ALTER TABLE t SET ("ttl" = "forever")`},
		{`ALTER TABLE t SET ("partition.retention_count" = "2000")`, "partition.retention_count keeps up to 2002 partitions"},
		{`CREATE TABLE wide (at DATETIME) PARTITION BY RANGE (at) () DISTRIBUTED BY RANDOM BUCKETS 16 PROPERTIES ("dynamic_partition.time_unit" = "HOUR",
			"dynamic_partition.prefix" = "p", "dynamic_partition.start" = "-9000", "dynamic_partition.end" = "1")`, "the limit of 131072 tablets allows 8192"},
	} {
		if w.exec(step[0]); step[1] == "" {
			w.want("SHOW WARNINGS")
		} else {
			w.mentions("SHOW WARNINGS", step[1])
		}
	}
	w.mentions(showProblems+" WHERE Intended = 'true'", "cannot run for table d.t and 1 more: dynamic_partition_enable is false")
}

// The rows are a week old by the backend's clock, which is a year ahead of the time that retention goes by.
func TestAWrongClockRefusesNoRows(t *testing.T) {
	t.Parallel()
	w := newRetentionWorld(t, 1, 0)
	w.exec("CREATE TABLE m (time DATETIME(6) NOT NULL) AUTO PARTITION BY RANGE (date_trunc(time, 'day')) () PROPERTIES ('ttl' = '2d', 'group_commit_interval_ms' = '1')")
	line, sender := fmt.Sprint("m v=1 ", time.Now().AddDate(0, 0, -7).UnixNano()), toBackend(t, w.c, 0)
	sender.want("/write?db=d", line, 400, "older than the table's retention")
	w.logShows(365 * 24 * time.Hour)
	w.await("the backend takes the row", func() bool { return sender.post(t.Context(), "/write?db=d", strings.NewReader(line)).Code == 204 })
}

func TestARetryIsKnownAfterAPartitionHasExpired(t *testing.T) {
	t.Parallel()
	w := newRetentionWorld(t, 1, 0)
	w.exec("CREATE TABLE m (time DATETIME(6) NOT NULL) AUTO PARTITION BY RANGE (date_trunc(time, 'day')) () PROPERTIES ('partition.retention_count' = '1', 'group_commit_interval_ms' = '1')")
	sender, now := toBackend(t, w.c, 0), time.Now()
	send := func(daysAgo int) {
		sender.want("/write?db=d", fmt.Sprintf("m v=%d %d", daysAgo, now.AddDate(0, 0, -daysAgo).UnixNano()), 204, "")
	}
	send(5)
	send(3)
	w.leader().Retention.Round(t.Context(), time.Now())
	w.want("SELECT v FROM m", "3")
	send(3)
	w.want("SELECT v FROM m", "3")
}
