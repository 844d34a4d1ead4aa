package testcluster

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	behttp "dorisgo/be/http"
)

// streamLoad sends a Stream Load for d.t, which has to succeed.
type streamLoad func(body io.Reader, headers ...string)

func (c *Cluster) streamLoader(t testing.TB, backend int) streamLoad {
	server := locally(c.BEs[backend].Node.Handler(behttp.Options{}))
	return func(body io.Reader, headers ...string) {
		t.Helper()
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPut, "/api/d/t/_stream_load", body)
		r.SetBasicAuth("root", "")
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
		reply := httptest.NewRecorder()
		if server.ServeHTTP(reply, r); !strings.Contains(reply.Body.String(), `"Success"`) {
			t.Errorf("Stream Load with %q: %s", headers, reply.Body)
		}
	}
}

// insertID checks the id in the OK packet of a statement.
func (s *session) insertID(want int64, query string, args ...any) {
	s.t.Helper()
	r, err := s.conn.ExecContext(s.t.Context(), query, args...)
	if err != nil {
		s.t.Fatalf("%s: %v", query, err)
	}
	if got, _ := r.LastInsertId(); got != want {
		s.t.Errorf("%s: insert id %d, want %d", query, got, want)
	}
}

func TestAutoIncrement(t *testing.T) {
	t.Parallel()
	c := start(t, 1, 1)
	s, load := connect(t, c, 0), c.streamLoader(t, 0)
	created(s, "d", "v CHAR(2), id INT AUTO_INCREMENT PRIMARY KEY", `AUTO_INCREMENT=3 PROPERTIES ("replication_num" = "1", "group_commit_interval_ms" = "5")`)
	s.insertID(3, "INSERT INTO t VALUES ('가나', 0), ('a', NULL), ('a', DEFAULT)")
	s.insertID(7, "INSERT INTO t VALUES ('b', 7)")
	s.want("SELECT LAST_INSERT_ID()", "3")
	s.insertID(8, "INSERT INTO t VALUES (?, ?)", "c", nil)
	s.insertID(9, "INSERT INTO t (v) VALUES (LAST_INSERT_ID())")
	s.insertID(10, "INSERT INTO t SELECT v, 0 FROM t WHERE id = 7")
	s.exec("BEGIN")
	s.insertID(11, "INSERT INTO t (v) VALUES ('d')")
	s.exec("COMMIT")
	load(strings.NewReader("e\n"), "columns", "v")
	load(strings.NewReader("f\t20\ng\t\\N\n"), "group_commit", "sync_mode")
	load(strings.NewReader(`{"v": "h"}`), "format", "json")
	s.exec("SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO'")
	s.insertID(0, "INSERT INTO t VALUES ('z', 0)")
	s.exec("ALTER TABLE t AUTO_INCREMENT = 30")
	s.insertID(30, "INSERT INTO t SET v = 'i'")
	s.want("SELECT concat(id, v) FROM t ORDER BY id", strings.Fields("0z 3가나 4a 5a 7b 8c 98 10b 11d 12e 20f 21g 22h 30i")...)

	s.exec(`CREATE TABLE u (k INT, id BIGINT NOT NULL AUTO_INCREMENT(100)) DUPLICATE KEY(k) PROPERTIES ("replication_num" = "1")`)
	connect(t, c, 0).insertID(100, "INSERT INTO d.u VALUES (1, 0), (2, NULL)")
	s.want("SELECT id FROM u ORDER BY k", "0", "100")
}

// TestAutomaticIDsReplaceNoRow: each explicit id is the one that another node would take next.
func TestAutomaticIDsReplaceNoRow(t *testing.T) {
	t.Parallel()
	c := startForFaults(t, 3, 1)
	s, other, load := connect(t, c, 1), connect(t, c, 2), c.streamLoader(t, 0)
	created(s, "d", "id BIGINT AUTO_INCREMENT PRIMARY KEY, v INT", `PROPERTIES ("replication_num" = "1")`)
	for round := range 3 {
		if round == 2 {
			if err := c.StopFrontend(t.Context(), 0); err != nil {
				t.Fatal(err)
			}
		}
		s.exec("INSERT INTO t (v) VALUES (1)")
		other.exec("INSERT INTO d.t SELECT max(id) + 1, 2 FROM d.t")
		load(strings.NewReader("3\n"), "columns", "v")
		next, _ := s.column("SELECT max(id) + 1 AS n FROM t", "n")
		other.exec(fmt.Sprintf("INSERT INTO d.t VALUES (%s, 4)", next))
	}
	s.want("SELECT v FROM t ORDER BY id", strings.Fields(strings.Repeat("1 2 3 4 ", 3))...)
}

func TestKeyAmongOtherColumns(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 1), 0)
	created(s, "d", "v INT, a INT, w INT, b VARCHAR(3), PRIMARY KEY (a, b)", `DISTRIBUTED BY HASH(a) BUCKETS 4 PROPERTIES ("replication_num" = "1", "on_duplicate_key" = "replace")`)
	s.exec("INSERT INTO t VALUES (9, 1, 0, 'x'), (8, 2, 0, 'x'), (7, 1, 0, 'y'), (2, 1, 0, 'x')")
	s.exec("INSERT INTO t VALUES (1, 2, 0, 'x')")
	s.want("SELECT sum(v + w) FROM t", "10")
	s.want("SELECT * FROM t WHERE b = 'x' AND a IN (1, 2) ORDER BY a", "2,1,0,x", "1,2,0,x")
	s.want("SELECT v FROM t WHERE a = 1 AND b > 'x'", "7")
	s.want("SELECT a FROM t WHERE v = 1", "2")
	s.want("SELECT v FROM t ORDER BY a, b LIMIT 2", "2", "7")
}
