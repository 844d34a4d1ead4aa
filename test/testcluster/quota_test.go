package testcluster

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	behttp "dorisgo/be/http"
)

const overQuota = "data size exceeds quota"

func TestQuotaStatements(t *testing.T) {
	t.Parallel()
	runScript(t, "testdata/quota.txt")
}

// fill gives a database that has rows the least quota, and returns when all backends refuse its loads.
func (s *session) fill(db string) {
	s.t.Helper()
	reported := poll(s.t, time.Minute, func() bool {
		s.exec("ALTER DATABASE " + db + " SET DATA QUOTA 1")
		return strings.Contains(s.outcome("SHOW WARNINGS"), "takes no new rows")
	})
	if !reported {
		s.t.Fatal("no size is reported")
	}
}

func TestDataQuota(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	s, w := connect(t, c, 0), toFrontend(t, c, 0)
	replicaQuota(s, w)
	created(s, "d", "k INT", `DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("group_commit_interval_ms" = "3600000")`)
	s.script(`CREATE TABLE u (k INT, v INT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1
		INSERT INTO u VALUES (1, 1), (2, 2), (3, 3), (4, 4)
		INSERT INTO t VALUES (0)
		SET group_commit = async_mode
		INSERT INTO t VALUES (1)`)
	w.want("/write?db=d", "m v=1i", 204, "")
	c.streamLoader(t, 0)(strings.NewReader("2"), "label", "half", "two_phase_commit", "true")
	s.fill("d")

	load := func(method, path, body string, headers ...string) string {
		r := httptest.NewRequestWithContext(t.Context(), method, "/api/d/"+path, strings.NewReader(body))
		r.SetBasicAuth("root", "")
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
		reply := httptest.NewRecorder()
		c.BEs[0].Node.Handler(behttp.Options{}).ServeHTTP(reply, r)
		return reply.Body.String()
	}
	for _, mode := range []string{"async_mode", "sync_mode", "off_mode"} {
		s.exec("SET group_commit = " + mode)
		s.refused("INSERT INTO t VALUES (9)", overQuota)
		if got := load(http.MethodPut, "t/_stream_load", "9", "group_commit", mode); !strings.Contains(got, "[EXCEEDED_LIMIT]") || !strings.Contains(got, overQuota) {
			t.Errorf("a Stream Load in %s: %s", mode, got)
		}
		w.want("/write?db=d", "m v=9i", 503, overQuota, "group_commit", mode)
	}
	w.want("/elasticsearch/d/_bulk", `{"create":{"_index":"docs","_id":"1"}}`+"\n{\"a\":1}\n", 503, overQuota)
	for _, statement := range []string{"INSERT INTO t SELECT k FROM u", "INSERT OVERWRITE TABLE u SELECT 9, 9", "UPDATE u SET v = 9 WHERE k = 1", "UPDATE u SET v = 9 WHERE v = 1"} {
		s.refused(statement, overQuota)
	}
	s.exec("CREATE DATABASE other")
	w.want("/write?db=other", "m v=1i", 204, "")

	// What was acknowledged is stored, and what frees space works.
	if got := load(http.MethodPut, "t/_stream_load_2pc", "", "label", "half", "txn_operation", "commit"); !strings.Contains(got, "Success") {
		t.Errorf("the second phase: %s", got)
	}
	c.seal(c.table(t, "d", "t"))
	s.eventually(time.Minute, "SELECT k FROM t ORDER BY k", "0", "1", "2")
	s.script(`DELETE FROM u WHERE k = 2
		DELETE FROM u WHERE v = 3
		DELETE FROM t WHERE k = 0`)
	if got := load(http.MethodPut, "u/_stream_load", "4\t4", "merge_type", "DELETE"); !strings.Contains(got, "Success") {
		t.Errorf("a load of deletes: %s", got)
	}
	s.want("SELECT * FROM u", "1,1")
	s.want("SELECT v FROM m", "1")

	// The leader follows the size in both directions.
	s.exec("DROP TABLE t, u, m, docs")
	s.exec("CREATE TABLE t (k INT) DISTRIBUTED BY HASH(k) BUCKETS 1")
	for _, refused := range []bool{false, true} {
		followed := poll(t, time.Minute, func() bool {
			c.FEs[0].Node.Admin.KeepQuotas(t.Context(), true)
			return strings.Contains(s.outcome("INSERT INTO t VALUES (1)"), overQuota) == refused
		})
		if !followed {
			t.Fatalf("refused is never %v", refused)
		}
	}
}

// replicaQuota: the rows that wait for a partition are neither filtered, nor make a retry repeat those of other tables.
func replicaQuota(s *session, w sender) {
	const columns = "(time DATETIME(6), v BIGINT) DUPLICATE KEY(time) PARTITION BY RANGE(time) () DISTRIBUTED BY HASH(time) BUCKETS 1"
	point := func(table string, days int) string {
		return fmt.Sprintf("%s v=1i %d\n", table, time.Now().AddDate(0, 0, days).UnixNano())
	}
	write := func(body string, status int, answer string) {
		s.t.Helper()
		w.want("/write?db=replicas", body, status, answer, "group_commit", "sync_mode")
	}
	write(point("a", -2)+point("b", -4), 204, "")
	s.script(`USE replicas
		CREATE TABLE dyn ` + columns + ` PROPERTIES ("dynamic_partition.time_unit" = "DAY", "dynamic_partition.end" = "1", "dynamic_partition.prefix" = "p")
		ALTER DATABASE replicas SET REPLICA QUOTA 1
		ALTER TABLE dyn SET ("dynamic_partition.end" = "5")`)
	write(point("dyn", 9), 400, "no partition")
	write(point("dyn", -9), 400, "no partition")
	write(point("dyn", 3), 503, "REPLICA QUOTA")
	write(point("a", -2)+point("dyn", 3), 503, "REPLICA QUOTA")
	write(point("a", -2)+point("b", -2), 503, "REPLICA QUOTA")
	s.want("SELECT count(*) FROM a", "1")
	write(point("dyn", 1), 204, "")
	s.exec("INSERT OVERWRITE TABLE dyn PARTITION (*) SELECT * FROM dyn")
	s.exec("ALTER DATABASE replicas SET REPLICA QUOTA 1073741824")
	write(point("a", -2)+point("b", -2)+point("dyn", 3), 204, "")
}

// routineQuota: a job waits at the quota, and skips no message.
func routineQuota(_ *testing.T, f *feed) {
	f.produce(0, "1\ta")
	f.exec(f.statement("", ""))
	f.has("1,a")
	f.fill("quota")
	f.produce(0, "2\tb")
	f.shows("OtherMsg", overQuota)
	f.exec("ALTER DATABASE quota SET DATA QUOTA 1G")
	f.has("1,a", "2,b")
}
