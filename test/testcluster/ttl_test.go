package testcluster

import (
	"fmt"
	"testing"
	"time"
)

// retain runs rounds of retention until one succeeds and leaves a table as it is. A round does nothing
// before the backends' first heartbeats, or if the table changes meanwhile.
func (c *Cluster) retain(t *testing.T, db, table string) {
	t.Helper()
	var err error
	if !poll(t, time.Minute, func() bool {
		leader, before := c.FEs[0].Node, c.table(t, db, table)
		leader.Retention.Round(t.Context(), time.Now())
		err = leader.Retention.Status(before.ID).Drop
		return err == nil && c.table(t, db, table) == before
	}) {
		t.Fatal(err)
	}
}

// insertExpired gets a row into table t, whose ttl of three hours refuses it.
func insertExpired(s *session, row string) {
	s.t.Helper()
	s.refused("INSERT INTO t VALUES "+row, "older than the table's retention")
	s.exec(`ALTER TABLE t SET ("ttl" = "forever")`)
	s.exec("INSERT INTO t VALUES " + row)
	s.exec(`ALTER TABLE t SET ("ttl" = "3h")`)
}

func TestTTLStatements(t *testing.T) {
	t.Parallel()
	runScript(t, "testdata/ttl.txt")
}

func TestTTL(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	s, w := connect(t, c, 0), toFrontend(t, c, 0)
	send := func(table string, ages ...int) {
		for _, days := range ages {
			w.want("/write?db=d&precision=s", fmt.Sprintf("%s v=%di %d", table, days, time.Now().AddDate(0, 0, -days).Unix()), 204, "")
		}
	}
	send("older", 100)
	s.exec(`ALTER DATABASE d SET PROPERTIES ("ttl" = "30d")`)
	s.exec("USE d")
	send("m", 29, 0)
	s.exec(`CREATE MATERIALIZED VIEW seen PROPERTIES ("ttl" = "1y") AS SELECT v FROM m GROUP BY v`)
	send("m", 300, 32)
	c.FEs[0].Node.Retention.Round(t.Context(), time.Now().AddDate(1, 0, 0))
	s.want("SELECT count(*) FROM m", "4")
	c.retain(t, "d", "m")
	s.want("SELECT v FROM m UNION ALL SELECT v FROM older ORDER BY 1", "0", "29", "100")

	s.exec("RECOVER PARTITION " + c.table(t, "d", "m").Dropped[0].Name + " FROM m")
	send("m", 32)
	s.want("SELECT count(*) FROM m", "4")
	c.retain(t, "d", "m")
	s.want("SELECT v FROM m ORDER BY v", "0", "29", "300")
	s.exec(`ALTER TABLE m SET ("ttl" = "1w")`)
	c.retain(t, "d", "m")
	s.want("SELECT v FROM m", "0")

	for i, zone := range []string{"-11:00", "+13:00"} {
		s.exec(fmt.Sprintf("SET GLOBAL time_zone = '%s', SESSION time_zone = '%[1]s'", zone))
		created(s, fmt.Sprint("zone", i), "at DATETIME NOT NULL, v INT", `AUTO PARTITION BY RANGE (date_trunc(at, 'hour')) () PROPERTIES ("ttl" = "3h")`)
		s.exec("INSERT INTO t VALUES (now() - INTERVAL 2 HOUR, 2)")
		insertExpired(s, "(now() - INTERVAL 5 HOUR, 5)")
		c.retain(t, fmt.Sprint("zone", i), "t")
		s.want("SELECT v FROM t", "2")
	}

	// The global zone is +13:00. A session behind it gives the table its own zone, and one further behind is warned.
	const hourly = `AUTO PARTITION BY RANGE (date_trunc(at, 'hour')) () `
	s.exec("SET time_zone = '+01:00'")
	for i, properties := range []string{`PROPERTIES ("ttl" = "3h")`, ""} {
		created(s, fmt.Sprint("west", i), "at DATETIME NOT NULL, v INT", hourly+properties)
		s.exec(`ALTER TABLE t SET ("ttl" = "3h")`)
		s.exec("INSERT INTO t VALUES (now(), 0)")
		s.want("SHOW WARNINGS")
		insertExpired(s, "(now() - INTERVAL 5 HOUR, 5)")
		c.retain(t, fmt.Sprint("west", i), "t")
		s.want("SELECT v FROM t", "0")
	}
	s.exec("SET time_zone = '-10:00'")
	s.refused("INSERT INTO t VALUES (now(), 1)", "older than the table's retention")
	s.exec("INSERT INTO t VALUES (now() + INTERVAL 11 HOUR, 0)")
	s.warned(`expire 11 hours early: use ALTER TABLE ... SET ("partition.time_zone" = "-10:00")`)
	s.exec(`ALTER TABLE t SET ("partition.time_zone" = "-10:00")`)
	s.exec("INSERT INTO t VALUES (now(), 1)")
	c.retain(t, "west1", "t")
	s.want("SELECT v FROM t ORDER BY v", "0", "0", "1")

	created(s, "dynamic", "day INT", `PARTITION BY RANGE (day) () PROPERTIES ("ttl" = "2d", "dynamic_partition.time_unit" = "DAY", "dynamic_partition.prefix" = "p",
		"dynamic_partition.start" = "-9", "dynamic_partition.end" = "1", "dynamic_partition.create_history_partition" = "true")`)
	c.retain(t, "dynamic", "t")
	c.retain(t, "dynamic", "t")
	if n := len(c.table(t, "dynamic", "t").Dropped); n != 7 && n != 8 { // midnight may have passed
		t.Errorf("%d partitions have expired, want each of 7 once", n)
	}
	s.eventually(time.Minute, "SELECT v FROM d.seen$history ORDER BY v", "29", "32", "32", "300")
}
