package standalone

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"
)

// startShared starts a server for the users flooder and other, who each have a database of that name.
func startShared(t testing.TB, settings ...string) *Standalone {
	s := start(t, append(settings, "storage_ballast_bytes=-1"))
	root := dialMySQL(t, s)
	for _, user := range []string{"flooder", "other"} {
		root.query("CREATE DATABASE " + user)
		root.query("CREATE USER " + user)
		root.query(fmt.Sprintf("GRANT ALL ON %s.* TO %[1]s", user))
	}
	root.query("CREATE TABLE other.events (day DATE NOT NULL, n INT) AUTO PARTITION BY RANGE (date_trunc(day, 'day')) () DISTRIBUTED BY HASH(n) BUCKETS 1")
	root.query("INSERT INTO other.events SELECT '2030-01-01', number FROM numbers('number' = '1000')")
	return s
}

// flood has the user flooder take all metadata and connections that it can get, and start that many endless queries.
func flood(t testing.TB, s *Standalone, queries int) {
	root := dialMySQL(t, s)
	c, err := logIn(t, s, "flooder")
	must(t, err)
	n := 0
	untilRefused := func(format string, size any) {
		for err = nil; err == nil && n < 1000; n++ {
			err = c.exchange(statement(fmt.Sprintf(format, n, size)), 0)
		}
		if err == nil || !strings.Contains(err.Error(), "metadata_memory_limit") {
			t.Fatalf("%s: %v", format, err)
		}
	}
	for partitions := 64; partitions > 0; partitions /= 4 {
		untilRefused("CREATE TABLE flooder.t%d (d INT NOT NULL) PARTITION BY RANGE(d) (FROM (0) TO (%d) INTERVAL 1) DISTRIBUTED BY HASH(d) BUCKETS 64", partitions)
	}
	untilRefused("CREATE VIEW flooder.v%d AS SELECT '%s' AS text", strings.Repeat("x", 50_000))
	for range queries {
		c, err := logIn(t, s, "flooder")
		must(t, err)
		_, err = c.w.Write(statement("SELECT max(md5(number)) FROM numbers('number' = '100000000000')"))
		must(t, err)
	}
	for root.rowsWith("SHOW PROCESSLIST", "md5") < queries {
		time.Sleep(time.Millisecond)
	}
	for err = nil; err == nil; {
		_, err = logIn(t, s, "flooder")
	}
}

// rowsWith runs a query, and counts the rows that contain a text.
func (c *client) rowsWith(sql, text string) (n int) {
	_, err := c.w.Write(statement(sql))
	must(c.t, err)
	for eofs := 0; eofs < 2; {
		p, err := c.read()
		must(c.t, err)
		if p[0] == 0xfe {
			eofs++
		} else if eofs == 1 && bytes.Contains(p, []byte(text)) {
			n++
		}
	}
	return n
}

func TestOneUserCannotStopAnother(t *testing.T) {
	s := startShared(t, "query_max_concurrency=2", "qe_max_connection=24", "metadata_memory_limit=8M")
	flood(t, s, 4)
	c, err := logIn(t, s, "other")
	must(t, err)
	for day := 1; day <= 3; day++ {
		c.query(fmt.Sprintf("INSERT INTO other.events VALUES ('2030-01-0%d', -1)", day))
		if got := c.rowsWith("SELECT day, min(n) FROM other.events GROUP BY day", "\x02-1"); got != day {
			t.Errorf("%d days have the new row, want %d", got, day)
		}
	}
	c.query("CREATE TABLE other.small (n INT) DISTRIBUTED BY HASH(n) BUCKETS 4")
	c.query("INSERT INTO other.small SELECT n FROM other.events")
	if got := c.rowsWith("SELECT table_name FROM information_schema.tables WHERE table_schema = 'other'", "small"); got != 1 {
		t.Errorf("information_schema lists the new table %d times", got)
	}
	if got := dialMySQL(t, s).rowsWith("SHOW PROC '/cluster_health/notices'", "database flooder takes the most"); got != 1 {
		t.Errorf("%d notices name the flooder's database", got)
	}
}
