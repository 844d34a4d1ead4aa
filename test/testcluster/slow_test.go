package testcluster

import (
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
