package testcluster

import (
	"database/sql"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	behttp "dorisgo/be/http"
	"dorisgo/fe"
	"dorisgo/fe/capacity"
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
	var metadataLimit atomic.Int64
	o := directOptions(1, 1)
	o.TuneFrontend = func(cfg *fe.Config) { cfg.MetadataLimit = func(int64) int64 { return metadataLimit.Load() } }
	c := startWith(t, o)
	s, w := connect(t, c, 0), toFrontend(t, c, 0)
	replicaQuota(s, w, &metadataLimit, c.FEs[0].Node.Admin.Cluster.Metadata)
	pipelinedAtQuota(s, c)
	created(s, "d", "k INT", `DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("group_commit_interval_ms" = "3600000")`)
	s.script(`CREATE TABLE u (k INT, v INT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1
		INSERT INTO u VALUES (1, 1), (2, 2), (3, 3), (4, 4)
		INSERT INTO t VALUES (0)
		CREATE TABLE spared (k INT, n DOUBLE) DISTRIBUTED BY HASH(k) BUCKETS 1
		INSERT INTO spared VALUES (1, 1), (1, 2), (1, 3)
		SET group_commit = async_mode
		INSERT /* group_commit_token='insert' */ INTO t VALUES (1)`)
	c.streamLoader(t, 0)(strings.NewReader("3"), "group_commit_token", "load")
	w.want("/write?db=d", "m v=1i", 204, "")
	c.streamLoader(t, 0)(strings.NewReader("2"), "label", "half", "two_phase_commit", "true")
	s.fill("d")

	for _, mode := range []string{"async_mode", "sync_mode", "off_mode"} {
		s.exec("SET group_commit = " + mode)
		// The first of these repeats finds its rows in an open group.
		s.exec("INSERT /* group_commit_token='insert' */ INTO t VALUES (1)")
		if got := c.askLoadAPI(t, "t/_stream_load", "3", "group_commit", mode, "group_commit_token", "load"); !strings.Contains(got, `"Duplicate": true`) {
			t.Errorf("a repeat in %s: %s", mode, got)
		}
		if got := c.askLoadAPI(t, "t/_stream_load", "9", "group_commit", mode, "group_commit_token", "new"); !strings.Contains(got, overQuota) {
			t.Errorf("a new token in %s: %s", mode, got)
		}
		s.refused("INSERT /* group_commit_token='new' */ INTO t VALUES (9)", overQuota)
		s.refused("INSERT INTO t VALUES (9)", overQuota)
		if got := c.askLoadAPI(t, "t/_stream_load", "9", "group_commit", mode); !strings.Contains(got, "[EXCEEDED_LIMIT]") || !strings.Contains(got, overQuota) {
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
	if got := c.askLoadAPI(t, "t/_stream_load_2pc", "", "label", "half", "txn_operation", "commit"); !strings.Contains(got, "Success") {
		t.Errorf("the second phase: %s", got)
	}
	c.seal(c.table(t, "d", "t"))
	s.eventually(time.Minute, "SELECT k FROM t ORDER BY k", "0", "1", "2", "3")
	s.script(`DELETE FROM u WHERE k = 2
		DELETE FROM u WHERE v = 3
		DELETE FROM t WHERE k = 0
		BEGIN
		DELETE FROM spared WHERE n + 1 = 2
		INSERT INTO spared VALUES (1, 9)`)
	s.refused("COMMIT", overQuota)
	s.script(`DELETE FROM spared WHERE n + 1 = 2
		BEGIN
		DELETE FROM spared WHERE n + 1 = 3
		COMMIT`)
	s.want("SELECT n FROM spared", "3")
	if got := c.askLoadAPI(t, "u/_stream_load", "4\t4", "merge_type", "DELETE"); !strings.Contains(got, "Success") {
		t.Errorf("a load of deletes: %s", got)
	}
	s.want("SELECT * FROM u", "1,1")
	s.want("SELECT v FROM m", "1")

	// The leader follows the size in both directions.
	s.exec("DROP TABLE t, u, m, docs, spared")
	s.exec("CREATE TABLE t (k INT) DISTRIBUTED BY HASH(k) BUCKETS 1")
	for _, refused := range []bool{false, true} {
		followed := poll(t, time.Minute, func() bool {
			c.FEs[0].Node.Quotas.Mark(t.Context(), true)
			return strings.Contains(s.outcome("INSERT INTO t VALUES (1)"), overQuota) == refused
		})
		if !followed {
			t.Fatalf("refused is never %v", refused)
		}
	}
}

// replicaQuota: the rows that wait for a partition are neither filtered, nor make a retry repeat those of other tables.
func replicaQuota(s *session, w sender, metadataLimit *atomic.Int64, usage func() capacity.Usage) {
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
		CREATE TABLE hosts (time DATETIME(6), host VARCHAR(9) NOT NULL, v BIGINT) DUPLICATE KEY(time) AUTO PARTITION BY LIST(host) () DISTRIBUTED BY HASH(time) BUCKETS 1
		INSERT INTO hosts VALUES (now(), 'old', 0)
		ALTER DATABASE replicas SET REPLICA QUOTA 1
		ALTER TABLE dyn SET ("dynamic_partition.end" = "5")`)
	write(point("dyn", 9), 400, "no partition")
	write(point("dyn", -9), 400, "no partition")
	write(point("dyn", 3), 503, "REPLICA QUOTA")
	write(point("a", -2)+point("dyn", 3), 503, "REPLICA QUOTA")
	write(point("a", -2)+point("b", -2), 503, "REPLICA QUOTA")
	write(point("a", -2)+point("hosts,host=old", 0)+point("hosts,host=new", 0), 503, "REPLICA QUOTA")
	s.want("SELECT count(*) FROM a", "1")
	write(point("a", -2)+point("hosts,host=old", 0), 204, "")
	s.exec("SET enable_insert_strict = false")
	for _, mode := range []string{"async_mode", "sync_mode", "off_mode"} {
		s.exec("SET group_commit = " + mode)
		s.refused("INSERT INTO dyn VALUES (now(), 1), (now() + INTERVAL 3 DAY, 1)", "REPLICA QUOTA")
	}
	s.refused("INSERT INTO dyn SELECT now() + INTERVAL 3 DAY, v FROM hosts", "REPLICA QUOTA")
	s.refused("INSERT OVERWRITE TABLE dyn SELECT now() + INTERVAL 3 DAY, v FROM hosts", "REPLICA QUOTA")
	s.exec("INSERT INTO dyn VALUES (now() + INTERVAL 9 DAY, 1)")
	s.want("SELECT count(*) FROM dyn", "0")
	s.exec("SET enable_insert_strict = true")
	write(point("dyn", 1), 204, "")
	s.exec("INSERT OVERWRITE TABLE dyn PARTITION (*) SELECT * FROM dyn")

	// The quota has held the partitions of late back for two days.
	s.script(`ALTER DATABASE replicas SET REPLICA QUOTA 1000
		CREATE TABLE late ` + strings.Replace(columns, "()", "(PARTITION old VALUES LESS THAN ('"+time.Now().AddDate(0, 0, -3).Format(time.DateOnly)+"'))", 1) + `
		ALTER DATABASE replicas SET REPLICA QUOTA 1
		ALTER TABLE late SET ("dynamic_partition.enable" = "true", "dynamic_partition.time_unit" = "DAY", "dynamic_partition.end" = "1", "dynamic_partition.prefix" = "p")`)
	write(point("late", -2), 503, "REPLICA QUOTA")
	s.exec("ALTER DATABASE replicas SET REPLICA QUOTA 1073741824")
	write(point("a", -2)+point("b", -2)+point("dyn", 3)+point("late", -2), 204, "")

	// Replicas cost more once they have rows.
	s.exec("CREATE TABLE wide (k INT) DISTRIBUTED BY HASH(k) BUCKETS 2")
	empty := usage().Used
	s.exec("INSERT INTO wide VALUES (1)")
	if used := usage().Used; used <= empty {
		s.t.Errorf("the metadata takes %d bytes with rows, and %d without", used, empty)
	}

	// The limit of the metadata refuses partitions too.
	metadataLimit.Store(1)
	write(point("a", -2)+point("b", 0)+point("b", -1)+point("b", -3)+point("b", -5)+point("b", -6), 503, "metadata_memory_limit")
	s.want("SELECT count(*) FROM a", "3")
	metadataLimit.Store(0)
}

// Rows wait for the dynamic partitions that metadata_memory_limit refuses, though their loads may filter bad rows.
func TestRowsWaitAtTheMetadataLimit(t *testing.T) {
	t.Parallel()
	const refusal = "metadata_memory_limit"
	var limit atomic.Int64
	o := directOptions(1, 1)
	o.TuneFrontend = func(cfg *fe.Config) { cfg.MetadataLimit = func(int64) int64 { return limit.Load() } }
	c := startWith(t, o)
	s, w := connect(t, c, 0), toFrontend(t, c, 0)
	day := func(n int) time.Time { return time.Now().AddDate(0, 0, n) }
	created(s, "d", "time DATETIME(6), v BIGINT", "DUPLICATE KEY(time) PARTITION BY RANGE(time) (PARTITION old VALUES LESS THAN ('"+
		day(-20).Format(time.DateOnly)+"')) DISTRIBUTED BY HASH(time) BUCKETS 1")
	s.exec("SET enable_insert_strict = false")
	insert := func(n int) string { return "INSERT INTO t VALUES ('" + day(n).Format(time.DateTime) + "', 1)" }
	refused := func(n int) {
		t.Helper()
		for _, mode := range []string{"async_mode", "sync_mode", "off_mode"} {
			s.exec("SET group_commit = " + mode)
			s.refused(insert(n), refusal)
			w.want("/write?db=d", fmt.Sprint("t v=1i ", day(n).UnixNano()), 503, refusal, "group_commit", mode)
			got := c.askLoadAPI(t, "t/_stream_load", day(n).Format(time.DateTime)+"\t1", "group_commit", mode, "max_filter_ratio", "1")
			if !strings.Contains(got, "[EXCEEDED_LIMIT]") || !strings.Contains(got, refusal) {
				t.Errorf("a Stream Load in %s: %s", mode, got)
			}
		}
		for _, verb := range []string{"INSERT INTO", "INSERT OVERWRITE TABLE"} {
			s.refused(fmt.Sprintf("%s t SELECT now() + INTERVAL %d DAY, number FROM numbers('number' = '2')", verb, n), refusal)
		}
	}
	makeRoom := func() {
		limit.Store(0)
		c.FEs[0].Node.Retention.Round(t.Context(), time.Now())
		if c.table(t, "d", "t").HeldBack {
			t.Error("the table is still held back")
		}
		s.exec("ALTER DATABASE d SET DATA QUOTA 1T") // waits for the backend's catalog
	}
	const dynamic = `ALTER TABLE t SET ("dynamic_partition.enable" = "true", "dynamic_partition.time_unit" = "DAY", "dynamic_partition.prefix" = "p", "dynamic_partition.end" = "9"`
	limit.Store(1)
	s.exec(dynamic + ")")
	refused(6)
	s.exec(insert(0))
	s.exec(insert(30)) // no partition is due for this row
	s.want("SELECT count(*) FROM t", "1")
	makeRoom()
	s.exec(insert(6))

	limit.Store(1)
	s.exec(dynamic + `, "dynamic_partition.start" = "-10", "dynamic_partition.create_history_partition" = "true")`)
	refused(-4)
	makeRoom()
	s.exec(insert(-4))
	s.want("SELECT count(*) FROM t", "3")
}

// askLoadAPI returns the first backend's answer to a request about database d.
func (c *Cluster) askLoadAPI(t *testing.T, path, body string, headers ...string) string {
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPut, "/api/d/"+path, strings.NewReader(body))
	r.SetBasicAuth("root", "")
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	reply := httptest.NewRecorder()
	locally(c.BEs[0].Node.Handler(behttp.Options{})).ServeHTTP(reply, r)
	return reply.Body.String()
}

// pipelinedAtQuota: of INSERTs that travel together, only the one that lacks its partition fails.
func pipelinedAtQuota(s *session, c *Cluster) {
	s.script(`TRUNCATE TABLE dyn
		ALTER DATABASE replicas SET REPLICA QUOTA 1
		ALTER TABLE dyn SET ("dynamic_partition.end" = "9")`)
	db, err := sql.Open("mysql", "root@tcp("+c.FEs[0].MySQL+")/replicas?multiStatements=true&group_commit=sync_mode&enable_insert_strict=false")
	if err != nil {
		s.t.Fatal(err)
	}
	defer db.Close()
	insert := func(days int) string {
		return fmt.Sprintf("INSERT INTO dyn VALUES ('%s', %d);", time.Now().AddDate(0, 0, days).Format(time.DateTime), days)
	}
	if _, err := db.ExecContext(s.t.Context(), insert(1)+insert(2)+insert(8)+insert(3)); err == nil || !strings.Contains(err.Error(), "REPLICA QUOTA") {
		s.t.Errorf("pipelined INSERTs: %v", err)
	}
	s.want("SELECT v FROM dyn ORDER BY v", "1", "2")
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

const dynamicTable = `(k DATE NOT NULL, v STRING) DUPLICATE KEY(k) PARTITION BY RANGE(k) () DISTRIBUTED BY HASH(k) BUCKETS 1
	PROPERTIES ("dynamic_partition.time_unit" = "DAY", "dynamic_partition.end" = "1", "dynamic_partition.prefix" = "p")`

// routineHeldBack: a job waits for a partition that a quota holds back, though it may skip bad rows.
func routineHeldBack(_ *testing.T, f *feed) {
	day := time.Now().AddDate(0, 0, 3).Format(time.DateOnly)
	f.script(`ALTER DATABASE held_back SET REPLICA QUOTA 1
		ALTER TABLE t SET ("dynamic_partition.end" = "5")`)
	f.produce(0, day+"\ta")
	f.exec(f.statement(`PROPERTIES ("max_error_number" = "100")`, ""))
	f.shows("OtherMsg", "REPLICA QUOTA")
	f.exec("ALTER DATABASE held_back SET REPLICA QUOTA 1000")
	f.has(day + ",a")
}
