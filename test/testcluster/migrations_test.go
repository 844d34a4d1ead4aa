package testcluster

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/meta"
)

// TestWhatMigrationToolsNeed has the parts of Flyway, Liquibase and Django that need a cluster.
func TestWhatMigrationToolsNeed(t *testing.T) {
	t.Parallel()
	c := startForFaults(t, 3, 1)
	connect(t, c, 0).exec("CREATE DATABASE d")
	for _, test := range []func(*testing.T, *Cluster){lockFunctions, lockWaits, writableVersion, dependentColumns, toolsOwnTables, locksOutliveTheLeader} {
		test(t, c)
	}
}

func (s *session) id() string {
	s.t.Helper()
	id, err := s.column("SELECT connection_id() AS id", "id")
	if err != nil {
		s.t.Fatal(err)
	}
	return id
}

func lockFunctions(t *testing.T, c *Cluster) {
	a, b := connect(t, c, 0), connect(t, c, 1)
	var got int
	if err := a.conn.QueryRowContext(t.Context(), "SELECT GET_LOCK(?, ?)", "Flyway-1306733384", 10).Scan(&got); err != nil || got != 1 {
		t.Errorf("a prepared GET_LOCK: %d, %v", got, err)
	}
	b.want("SELECT get_lock('flyway-1306733384', 0), get_lock('Flyway-1306733384', 0.01), release_lock('Flyway-1306733384'), is_free_lock('Flyway-1306733384')", "0,0,0,0")
	b.want("SELECT id FROM information_schema.processlist WHERE id = is_used_lock(concat('Flyway-', 1306733384))", a.id())
	a.want("SELECT release_lock('Flyway-1306733384'), release_lock('Flyway-1306733384')", "1,NULL")
	b.want("SELECT is_free_lock('Flyway-1306733384'), is_used_lock('Flyway-1306733384')", "1,NULL")

	a.want("SELECT coalesce(get_lock(sha1('x'), NULL), 0) AS x, get_lock(7, -1) + get_lock('7', '1') FROM dual ORDER BY x LIMIT 1", "1,2")
	a.exec("SET @one = get_lock('a', 0), @two = crc32(get_lock('b', 0)) > 0")
	a.exec("DO release_lock('a'), 1")
	a.exec("BEGIN")
	a.exec("ROLLBACK")
	for query, refusal := range map[string]string{
		"SELECT get_lock('a', 0), get_lock(NULL, 0)":                            "3057",
		"SELECT is_free_lock(repeat('a', 65))":                                  "3057",
		"SELECT get_lock('a', 'soon')":                                          "a number of seconds",
		"SELECT get_lock('a')":                                                  "arity",
		"SELECT get_lock('a', 0), nothing":                                      "Unknown column",
		"SELECT if(false, get_lock('a', 0), 0)":                                 "under a condition",
		"SELECT false AND release_all_locks()":                                  "under a condition",
		"SELECT get_lock('a', 0) LIMIT 0":                                       "under a condition",
		"SELECT get_lock('a', 0) FROM information_schema.engines":               "with a table",
		"SELECT is_free_lock(engine) FROM information_schema.engines":           "cannot depend on a row",
		"SELECT is_free_lock(get_lock('a', 0))":                                 "in the arguments",
		"CREATE VIEW d.v AS SELECT get_lock('a', 0)":                            "outside SELECT",
		"SELECT (SELECT get_lock('a', 0) FROM information_schema.engines) AS x": "in a subquery",
	} {
		a.refused(query, refusal)
	}
	a.want("SELECT @one, @two, is_free_lock('a'), release_all_locks(), release_all_locks()", "1,1,1,4,0")
}

// awaitRequests waits until n connections hold or wait for a lock.
func awaitRequests(t *testing.T, c *Cluster, n int) {
	t.Helper()
	if !poll(t, time.Minute, func() (ok bool) {
		c.FEs[0].Node.Raft.View(func(st *meta.State) { ok = len(st.NamedLocks().Requests) == n })
		return ok
	}) {
		t.Fatalf("there are not %d requests for locks", n)
	}
}

func lockWaits(t *testing.T, c *Cluster) {
	holder, waiter, admin := connect(t, c, 0), connect(t, c, 1), connect(t, c, 2)
	holderID, waiterID, ended := holder.id(), waiter.id(), make(chan error)
	wait := func() {
		go func() { ended <- waiter.try("SELECT get_lock('x', -1)") }()
		awaitRequests(t, c, 2)
	}
	holder.want("SELECT get_lock('x', 0)", "1")
	waiter.refused("SELECT /*+ MAX_EXECUTION_TIME(50) */ get_lock('x', -1)", "timeout")
	awaitRequests(t, c, 1)
	wait()
	admin.exec("KILL QUERY " + waiterID)
	if err := <-ended; err == nil || !strings.Contains(err.Error(), "1317") {
		t.Errorf("a wait that is killed: %v", err)
	}
	awaitRequests(t, c, 1)
	wait()
	admin.exec("KILL " + holderID)
	if err := <-ended; err != nil {
		t.Errorf("a wait for a connection that is killed: %v", err)
	}
	admin.want("SELECT is_used_lock('x')", waiterID)
	waiter.exec("DO release_lock('x')")
}

// locksOutliveTheLeader comes last, since it stops a frontend.
func locksOutliveTheLeader(t *testing.T, c *Cluster) {
	leader := slices.IndexFunc(c.FEs, func(f *Frontend) bool { return f.Node.Raft.IsLeader() })
	leader = max(leader, 0) // an election may be under way
	holder, rival := connect(t, c, (leader+1)%3), connect(t, c, (leader+2)%3)
	holder.want("SELECT get_lock('kept', 0)", "1")
	connect(t, c, leader).want("SELECT get_lock('freed', 0)", "1")
	if err := c.StopFrontend(t.Context(), leader); err != nil {
		t.Fatal(err)
	}
	rival.eventually(time.Minute, "SELECT get_lock('kept', 0), get_lock('freed', 0)", "0,1")
	holder.want("SELECT release_lock('kept')", "1")
}

func writableVersion(t *testing.T, c *Cluster) {
	s := connect(t, c, 0)
	greets := func(want string) bool {
		conn, err := net.Dial("tcp", c.FEs[1].MySQL)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		greeting := make([]byte, 64)
		n, _ := conn.Read(greeting)
		return strings.Contains(string(greeting[:n]), want+"\x00")
	}
	for _, set := range [][2]string{{"'8.0.33'", "8.0.33"}, {"DEFAULT", "5.7.99"}} {
		s.exec("SET GLOBAL version = " + set[0])
		connect(t, c, 1).want("SELECT version(), @@version", set[1]+","+set[1])
		if !greets(set[1]) {
			t.Errorf("the greeting lacks version %s", set[1])
		}
	}
}

func dependentColumns(t *testing.T, c *Cluster) {
	s := connect(t, c, 0)
	for _, statement := range []string{
		"USE d",
		"CREATE TABLE c (id BIGINT PRIMARY KEY, name VARCHAR(9), doc VARIANT)",
		"CREATE TABLE p (shop INT, id INT, c BIGINT, code VARCHAR(9), PRIMARY KEY (shop, id))",
		"CREATE TABLE n (k INT, v INT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2",
		"CREATE TABLE log (k INT, v INT) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1",
		`INSERT INTO c VALUES (1, 'Ann', '{"a": 5}'), (2, 'bob', NULL)`,
		"INSERT INTO p VALUES (1, 1, 1, '1'), (2, 1, 1, '01')",
		"CREATE VIEW counts AS SELECT c.name, count(p.id) AS n FROM c LEFT JOIN p ON c.id = p.c GROUP BY c.id",
	} {
		s.exec(statement)
	}
	const refused = "must appear in the GROUP BY"
	for query, want := range map[string]string{
		"SELECT c.id, c.name, COUNT(p.id) FROM c LEFT OUTER JOIN p ON (c.id = p.c) GROUP BY c.id ORDER BY c.id": "1,Ann,2;2,bob,0",
		"SELECT * FROM counts ORDER BY n":                                                      "bob,0;Ann,2",
		"SELECT p.*, count(*) FROM p GROUP BY 1, 2 ORDER BY code":                              "2,1,1,01,1;1,1,1,1,1",
		"SELECT CAST(doc['a'] AS INT), count(*) FROM c GROUP BY id HAVING upper(name) = 'ANN'": "5,1",
		"SELECT (SELECT count(*) FROM c WHERE c.id = p.c) FROM p GROUP BY shop, id":            "1;1",
		"SELECT name FROM p JOIN c ON p.c = c.id GROUP BY p.c":                                 "Ann",
		"SELECT name FROM p LEFT JOIN c ON p.c = c.id WHERE shop = 2 GROUP BY p.id":            "Ann",
		"SELECT v FROM n GROUP BY k":                                                           "",

		"SELECT code FROM p GROUP BY id":                                       refused,
		"SELECT v FROM log GROUP BY k":                                         refused,
		"SELECT name FROM c GROUP BY id + 0":                                   refused,
		"SELECT name FROM c GROUP BY id WITH ROLLUP":                           refused,
		"SELECT v FROM c LEFT JOIN n ON v = id GROUP BY k":                     refused,
		"SELECT code FROM p JOIN c ON p.code = c.id GROUP BY c.id":             refused,
		"SELECT name FROM p LEFT JOIN c ON p.c = c.id AND shop = 1 GROUP BY c": refused,
		"SELECT p.c FROM p LEFT JOIN c ON p.c = c.id GROUP BY c.id":            refused,
	} {
		rows, err := s.rows(query)
		if got := strings.Join(rows, ";"); (err != nil || got != want) && (want != refused || !strings.Contains(fmt.Sprint(err), refused)) {
			t.Errorf("%s: %s, %v; want %s", query, got, err, want)
		}
	}
	s.refused("CREATE MATERIALIZED VIEW m AS SELECT id, name, count(*) AS n FROM c GROUP BY id", refused)
	s.exec("BEGIN")
	s.exec("INSERT INTO c VALUES (3, 'Cy', NULL)")
	s.want("SELECT name, count(*) FROM c GROUP BY id ORDER BY id DESC LIMIT 1", "Cy,1")
	s.exec("ROLLBACK")
}

// toolsOwnTables runs Flyway's baseline and Liquibase's tag.
func toolsOwnTables(t *testing.T, c *Cluster) {
	s := connect(t, c, 0)
	s.exec("CREATE TABLE d.history (`rank` INT NOT NULL, n INT DEFAULT 7, version VARCHAR(50), CONSTRAINT pk PRIMARY KEY (`rank`)) ENGINE=InnoDB" +
		` AS SELECT 1 as "rank", '4' as "version", TRUE as "success"`)
	s.want("SELECT * FROM d.history", "7,1,4,1")
	s.exec("CREATE TABLE d.DATABASECHANGELOG (ID VARCHAR(255) NOT NULL, AUTHOR VARCHAR(255) NOT NULL, FILENAME VARCHAR(255) NOT NULL, " +
		"DATEEXECUTED datetime NOT NULL, ORDEREXECUTED INT NOT NULL, EXECTYPE VARCHAR(10) NOT NULL, MD5SUM VARCHAR(35) NULL, TAG VARCHAR(255) NULL)")
	s.exec("INSERT INTO d.DATABASECHANGELOG VALUES ('a', 'me', 'f', now(), 1, 'EXECUTED', '', NULL), ('b', 'me', 'f', now(), 2, 'EXECUTED', '', NULL)")
	s.exec("UPDATE d.DATABASECHANGELOG AS C INNER JOIN (SELECT ORDEREXECUTED, DATEEXECUTED FROM d.DATABASECHANGELOG order by DATEEXECUTED desc, ORDEREXECUTED desc limit 1) AS D " +
		"ON C.ORDEREXECUTED = D.ORDEREXECUTED SET C.TAG = 'first'")
	s.want("SELECT ID, TAG FROM d.DATABASECHANGELOG ORDER BY 1", "a,NULL", "b,first")
}
