package testcluster

import (
	"fmt"
	"testing"
	"time"
)

func TestSlowQueries(t *testing.T) {
	t.Parallel()
	c := start(t, 2, 1)
	root, other := connect(t, c, 0), connect(t, c, 1)
	root.want("SELECT @@long_query_time", "1")
	root.exec("SET long_query_time = 3600")
	created(root, "d", "k INT", "")
	root.exec("CREATE USER ann")
	other.exec("SET long_query_time = 0")
	other.exec("INSERT INTO d.t VALUES (1), (2)")
	other.exec("INSERT INTO d.t SELECT k FROM d.t")
	other.want("SELECT DISTINCT 7 FROM d.t", "7")
	other.refused("SELECT nothing FROM d.t", "Unknown column")
	other.exec("CREATE USER bob IDENTIFIED BY 'hush'")
	// A frontend that does not answer within a second is left out, with a warning.
	root.eventually(time.Minute, "SELECT user, stmt, return_rows, left(error, 14) FROM information_schema.slow_queries WHERE stmt NOT LIKE 'SET %' ORDER BY stmt",
		"root,CREATE USER bob IDENTIFIED BY '***',0,NULL",
		"root,INSERT INTO d.t SELECT k FROM d.t,2,NULL",
		"root,SELECT DISTINCT 7 FROM d.t,1,NULL",
		"root,SELECT nothing FROM d.t,0,Unknown column")

	ann := connectAs(t, c, 0, "ann")
	ann.exec("SET long_query_time = 0.05")
	ann.exec("SELECT SLEEP(0.06)")
	ann.want("SELECT user, stmt, query_time_ms >= 50 FROM information_schema.slow_queries WHERE stmt NOT LIKE 'SET %'", "ann,SELECT SLEEP(0.06),1")
}

func TestASlowQueryHasItsCost(t *testing.T) {
	t.Parallel()
	c := start(t, 1, 2)
	s := connect(t, c, 0)
	created(s, "d", "k INT, v STRING", "DISTRIBUTED BY HASH(k) BUCKETS 4")
	s.exec(`INSERT INTO d.t SELECT number, md5(number) FROM numbers("number" = "200000")`)
	s.exec("CREATE TABLE d.copy LIKE d.t")
	s.exec("CREATE VIEW d.few AS SELECT v FROM d.t WHERE k % 7 = 0")
	s.exec("CREATE USER ann")
	s.exec("GRANT SELECT_PRIV ON d.few TO ann")
	s.exec("SET long_query_time = 0")
	const mib = "1024 * 1024"
	for _, c := range []struct{ statement, holds string }{
		{"SELECT 1", "scan_rows + scan_bytes + cpu_time_ms + peak_memory_bytes + queue_time_ms = 0"},
		{"SELECT count(DISTINCT v) FROM d.t", "scan_rows = 200000 AND scan_bytes > " + mib + " AND cpu_time_ms > 0 AND peak_memory_bytes > 3 * " + mib},
		{"SELECT sum(k) FROM d.t", "scan_rows = 200000 AND scan_bytes < " + mib + " AND peak_memory_bytes < 3 * " + mib},
		// 200 MB pass through the engine, which holds little of them at a time.
		{"SELECT repeat(v, 32) FROM d.t", "scan_rows = 200000 AND peak_memory_bytes < 50 * " + mib},
		{"INSERT INTO d.copy SELECT * FROM d.t", "scan_rows = 200000"},
	} {
		s.exec(c.statement)
		where := " FROM information_schema.slow_queries WHERE stmt = '" + c.statement + "'"
		if got, err := s.rows("SELECT " + c.holds + ", scan_rows, scan_bytes, cpu_time_ms, peak_memory_bytes" + where); err != nil || len(got) != 1 || got[0][0] != '1' {
			t.Errorf("%s has cost %v (%v), want %s", c.statement, got, err, c.holds)
		}
	}

	// The join can only be killed. It gets more time until it has had the processor.
	for seconds := 1; ; seconds *= 2 {
		s.refused(fmt.Sprintf("SELECT /*+ SET_VAR(query_timeout = %d) */ count(*) FROM d.t a, d.t b WHERE md5(concat(a.v, b.v)) = 'x'", seconds), "timeout")
		got, err := s.rows("SELECT count(*) > 0 FROM information_schema.slow_queries WHERE error LIKE '%timeout%' AND cpu_time_ms > 20 AND scan_rows > 0")
		must(t, err)
		if got[0] == "1" {
			break
		}
		if seconds > 16 {
			t.Fatal("a query that timed out has no cost")
		}
	}

	ann := connectAs(t, c, 0, "ann")
	ann.exec("SET long_query_time = 0")
	ann.exec("SELECT max(v) FROM d.few")
	const throughView = "SELECT scan_rows FROM information_schema.slow_queries WHERE stmt = 'SELECT max(v) FROM d.few'"
	ann.want(throughView, "0")
	s.want(throughView, "200000")
}
