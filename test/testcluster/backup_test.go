package testcluster

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/be"
	"dorisgo/fe"
	"dorisgo/fe/admin"
	"dorisgo/internal/filestore/s3test"
	"dorisgo/test/effort"
)

// startForBackups starts a cluster that may use a directory, with a session on it.
func startForBackups(t *testing.T, o Options, dir string) (*Cluster, *session) {
	o.DefaultLimits = admin.Limits{ReplicationNum: int32(o.Backends), IntervalMs: 3600_000, DataBytes: 64 << 20, MaxBuckets: 8, OutfileToLocal: dir != ""}
	o.TuneFrontend = func(c *fe.Config) { c.DeadAfter = max(c.DeadAfter, time.Minute) }
	o.TuneBackend = func(c *be.Config) { c.UserFiles, c.Storage.InlineLimitBytes = dir, 1000 }
	c := startWith(t, o)
	return c, connect(t, c, 0)
}

// jobEnds waits for the last job that a SHOW lists, and wants a text in its status.
func (s *session) jobEnds(show, want string) {
	s.t.Helper()
	var last string
	ended := poll(s.t, 2*time.Minute, func() bool {
		rows, _ := s.rows(show + " ORDER BY JobId DESC LIMIT 1")
		last = fmt.Sprint(rows)
		return strings.Contains(last, ",FINISHED,") || strings.Contains(last, ",CANCELLED,")
	})
	if !ended || !strings.Contains(last, want) {
		s.t.Fatalf("%s: %s, want %s", show, last, want)
	}
}

// job runs BACKUP or RESTORE SNAPSHOT db.name to its end.
func (s *session) job(statement string) {
	s.t.Helper()
	s.exec(statement)
	s.jobEnds(showJobs(statement), "[OK]")
}

func showJobs(statement string) string {
	words := strings.Fields(strings.ReplaceAll(statement, ".", " "))
	return "SHOW " + words[0] + " FROM " + words[2]
}

// long is a value whose rowset becomes a file.
var long = "'" + strings.Repeat("a", 2000) + "'"

var everyKindOfTable = `CREATE DATABASE d
USE d
CREATE TABLE seq (k INT, s INT, v STRING) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2 PROPERTIES ("function_column.sequence_col" = "s", "store_row_column" = "true")
INSERT INTO seq VALUES (1, 1, ` + long + `), (2, 9, 'b'), (3, 1, 'c')
INSERT INTO seq VALUES (1, 2, 'new')
DELETE FROM seq WHERE k = 2
CREATE TABLE dup (k INT, v INT, gone STRING) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 4
INSERT INTO dup VALUES (1, 1, ` + long + `), (1, 2, '')
DELETE FROM dup WHERE v = 1
ALTER TABLE dup DROP COLUMN gone, ADD COLUMN added INT DEFAULT "7"
INSERT INTO dup VALUES (1, 1, 8)
CREATE TABLE ids (id BIGINT AUTO_INCREMENT PRIMARY KEY, v INT)
INSERT INTO ids (v) VALUES (1), (2)
DELETE FROM ids WHERE v = 2
CREATE TABLE unused (k INT) DISTRIBUTED BY HASH(k) BUCKETS 1
CREATE TABLE ranges (k INT) PARTITION BY RANGE(k) (PARTITION a VALUES LESS THAN (10), PARTITION b VALUES LESS THAN (20)) DISTRIBUTED BY HASH(k) BUCKETS 1
ALTER TABLE ranges ADD PARTITION c VALUES LESS THAN (30) DISTRIBUTED BY HASH(k) BUCKETS 2
INSERT INTO ranges VALUES (1), (11), (21)
ALTER TABLE ranges DROP PARTITION b
ALTER TABLE ranges ADD TEMPORARY PARTITION tp VALUES LESS THAN (10)
INSERT INTO ranges TEMPORARY PARTITION (tp) VALUES (2)
CREATE TABLE lists (k INT NOT NULL) AUTO PARTITION BY LIST(k) () DISTRIBUTED BY HASH(k) BUCKETS 1
CREATE TABLE days (d DATE NOT NULL) PARTITION BY RANGE(d) () DISTRIBUTED BY HASH(d) BUCKETS 1 PROPERTIES ("dynamic_partition.time_unit" = "DAY", "dynamic_partition.end" = "1", "dynamic_partition.prefix" = "p")
CREATE VIEW total AS SELECT sum(added) s FROM dup
CREATE TABLE events (n INT) DISTRIBUTED BY HASH(n) BUCKETS 2
CREATE TABLE latest (k INT, n INT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2
SET group_commit = async_mode
INSERT INTO dup VALUES (2, 3, 9)`

// TestBackupUnderLoad restores into an empty cluster what was saved while transactions wrote
// two tables.
func TestBackupUnderLoad(t *testing.T) {
	dir := t.TempDir()
	repository := "REPOSITORY r WITH LOCAL ON LOCATION 'file://" + dir + "/vault'"
	c, s := startForBackups(t, Options{Frontends: 1, Backends: 1}, dir)
	for statement := range strings.Lines(everyKindOfTable) {
		s.exec(statement)
	}
	s.exec("CREATE " + repository)
	var committed atomic.Int64
	var stop atomic.Bool
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop.Store(true)
	writer := connect(t, c, 0)
	wg.Go(func() {
		for n := int64(1); !stop.Load(); n++ {
			for statement := range strings.Lines(fmt.Sprintf("BEGIN\nINSERT INTO d.events VALUES (%d)\nINSERT INTO d.latest VALUES (1, %[1]d), (2, %[1]d), (3, %[1]d)\nCOMMIT", n)) {
				if err := writer.try(statement); err != nil {
					t.Errorf("%s: %v", statement, err)
					return
				}
			}
			committed.Store(n)
		}
	})
	poll(t, time.Minute, func() bool { return committed.Load() >= 3 })
	before := committed.Load()
	s.job("BACKUP SNAPSHOT d.s TO r")
	stop.Store(true)
	wg.Wait()

	other, o := startForBackups(t, Options{Frontends: 1, Backends: 2, Faults: true}, dir)
	o.exec("CREATE READ ONLY " + repository)
	o.job("RESTORE SNAPSHOT e.s FROM r PROPERTIES ('replication_num' = '2')")
	o.exec("USE e")
	o.refused("BACKUP SNAPSHOT x TO r", "read only")
	o.refused("DROP SNAPSHOT s ON r", "read only")
	n := other.version(t, "e", "events") - 1
	if n < before {
		t.Errorf("%d transactions were saved, and %d committed before", n, before)
	}
	o.want("SELECT count(*), count(DISTINCT n), max(n) FROM events", fmt.Sprintf("%d,%[1]d,%[1]d", n))
	o.want("SELECT n, count(*) FROM latest GROUP BY n", fmt.Sprint(n, ",3"))
	o.want("SELECT n FROM latest WHERE k = 2", fmt.Sprint(n))
	o.want("SELECT * FROM dup ORDER BY v", "1,1,8", "1,2,7", "2,3,9")
	o.want("SELECT * FROM total", "24")
	o.want("SELECT v FROM seq WHERE k = 1", "new")
	o.exec("INSERT INTO seq VALUES (2, 5, 'too late'), (3, 2, 'next')")
	o.want("SELECT k, v FROM seq ORDER BY k", "1,new", "3,next")
	o.exec("INSERT INTO ids (v) VALUES (3)")
	o.want("SELECT v, id > 2 FROM ids ORDER BY v", "1,0", "3,1")
	o.exec("INSERT INTO ranges VALUES (22)")
	o.want("SELECT * FROM ranges ORDER BY k", "1", "21", "22")
	o.want("SHOW CATALOG RECYCLE BIN")
	o.want("SHOW TEMPORARY PARTITIONS FROM ranges")
	o.job("RESTORE SNAPSHOT e.s FROM r ON (ranges PARTITION (c) AS piece, days AS rolling) PROPERTIES ('reserve_dynamic_partition_enable' = 'true')")
	o.want("SELECT * FROM piece", "21")
	if other.table(t, "e", "days").Props.Dynamic.Enable || !other.table(t, "e", "rolling").Props.Dynamic.Enable {
		t.Error("dynamic partitions must stay enabled on request only")
	}
	o.exec("INSERT INTO lists VALUES (1)")
	o.exec("INSERT INTO unused VALUES (1)")
	o.want("SELECT * FROM unused", "1")
	o.exec("INSERT INTO dup (k) VALUES (3), (4), (5), (6), (7), (8)")
	other.KillBackend(0)
	o.want("SELECT count(*) FROM dup", "9")
}

func TestBackupStatements(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	objects := func() []string {
		names, _ := filepath.Glob(dir + "/objects/*")
		return names
	}
	c, s := startForBackups(t, Options{Frontends: 1, Backends: 1}, dir)
	created(s, "d", "k INT, v STRING", "DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1")
	s.exec("INSERT INTO t VALUES (1, " + long + ")")
	s.exec("CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://" + dir + "'")
	s.job("BACKUP SNAPSHOT d.one TO r")
	s.exec("INSERT INTO t VALUES (2, '')")
	s.job("BACKUP SNAPSHOT d.two TO r ON (t) PROPERTIES ('type' = 'full')")
	if got := objects(); len(got) != 4 {
		t.Errorf("got %v, want two plans and two rowsets", got)
	}
	if err := os.Symlink(t.TempDir(), dir+"/link"); err != nil {
		t.Fatal(err)
	}
	for _, refusal := range [][2]string{
		{"CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://" + dir + "'", "already exist"},
		{"CREATE REPOSITORY q WITH LOCAL ON LOCATION 'file://" + dir + "x'", "outside user_files_secure_path"},
		{"CREATE REPOSITORY q WITH LOCAL ON LOCATION 'file://" + dir + "/link'", "escapes"},
		{"CREATE REPOSITORY q WITH HDFS ON LOCATION 'hdfs://a'", "HDFS is not supported"},
		{"BACKUP SNAPSHOT one TO r", "already exist"},
		{"BACKUP SNAPSHOT `../x` TO r", "invalid name"},
		{"BACKUP SNAPSHOT x TO q", "does not exist"},
		{"BACKUP SNAPSHOT x TO r ON (u)", "Unknown table"},
		{"BACKUP SNAPSHOT x TO r ON (t PARTITION (p))", "partition p does not exist"},
		{"BACKUP SNAPSHOT x TO r EXCLUDE (t)", "no table"},
		{"BACKUP SNAPSHOT x TO r PROPERTIES ('content' = 'metadata_only')", "does not support"},
		{"RESTORE SNAPSHOT x FROM r", "does not exist"},
		{"RESTORE SNAPSHOT one FROM r", "already exists"},
		{"RESTORE SNAPSHOT information_schema.one FROM r", "no table can be created"},
		{"RESTORE SNAPSHOT e.one FROM r PROPERTIES ('backup_timestamp' = '2020')", "has the timestamp"},
		{"RESTORE SNAPSHOT e.one FROM r PROPERTIES ('replication_num' = '3')", "needs 3 backends"},
		{"DROP SNAPSHOT `../link` ON r", "does not exist"},
		{"CANCEL RESTORE", "No restore job"},
	} {
		s.refused(refusal[0], refusal[1])
	}
	s.exec("CREATE USER u")
	s.exec("GRANT ALL ON e.* TO u")
	user := connectAs(t, c, 0, "u")
	for _, statement := range []string{"BACKUP SNAPSHOT d.x TO r", "RESTORE SNAPSHOT e.one FROM r", "DROP SNAPSHOT one ON r", "SHOW SNAPSHOT ON r", "CANCEL BACKUP FROM d"} {
		user.refused(statement, "Access denied")
	}

	s.exec("DROP SNAPSHOT one ON r")
	at, _ := s.column("SHOW SNAPSHOT ON r WHERE SNAPSHOT = 'two'", "Timestamp")
	s.job("RESTORE SNAPSHOT d.two FROM r ON (t AS u) PROPERTIES ('backup_timestamp' = '" + at + "')")
	s.want("SELECT k FROM u ORDER BY k", "1", "2")
	definition, _ := s.column("SHOW CREATE TABLE t", "Create Table")
	s.want("SHOW CREATE TABLE u", "u,"+strings.Replace(definition, "`t`", "`u`", 1))

	damaged := objects()[0]
	if err := os.Truncate(damaged, 3); err != nil {
		t.Fatal(err)
	}
	s.exec("RESTORE SNAPSHOT e.two FROM r")
	s.jobEnds("SHOW RESTORE FROM e", "damaged")
	s.refused("USE e", "Unknown database")

	// The next backup replaces that object. It does not save the job, which a load holds up.
	c.streamLoader(t, 0)(strings.NewReader("3\tc"), "two_phase_commit", "true")
	s.exec("ALTER TABLE t DISTRIBUTED BY HASH(k) BUCKETS 2")
	s.job("BACKUP SNAPSHOT d.three TO r ON (t)")
	s.job("RESTORE SNAPSHOT e.three FROM r")
	s.want("SELECT k FROM e.t ORDER BY k", "1", "2")
	s.want("SHOW ALTER TABLE COLUMN FROM e")
	s.exec("DROP SNAPSHOT three ON r")
	s.exec("DROP SNAPSHOT two ON r")
	if left := objects(); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
	s.exec("DROP REPOSITORY r")
	s.want("SHOW REPOSITORIES")
}

// The oldest table of the group has no partition to follow.
func TestRestoreJoinsItsColocation(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c, s := startForBackups(t, Options{Frontends: 1, Backends: 2}, dir)
	const layout = ` DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("replication_num" = "1", "colocate_with" = "g")`
	created(s, "d", "k INT NOT NULL", "AUTO PARTITION BY LIST(k) ()"+layout)
	s.exec("CREATE TABLE u (k INT NOT NULL)" + layout)
	s.exec("CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://" + dir + "'")
	s.job("BACKUP SNAPSHOT d.s TO r")
	s.refused("RESTORE SNAPSHOT d.s FROM r ON (u AS v)", "2 should be 1, as in group")
	s.job(`RESTORE SNAPSHOT d.s FROM r ON (u AS v) PROPERTIES ("reserve_replica" = "true")`)
	home := func(name string) int64 { return c.table(t, "d", name).Partitions[0].Tablets[0].Replicas[0].BackendID }
	if home("u") != home("v") {
		t.Errorf("the bucket is on backend %d, want %d", home("v"), home("u"))
	}
}

// trap holds up the next request to S3 that matches, and then fails it.
type trap struct {
	request          *regexp.Regexp
	sprung, released chan struct{}
}

// TestBackupJobsStartOver interrupts jobs at each of their steps.
func TestBackupJobsStartOver(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	var armed atomic.Pointer[trap]
	bucket := s3test.Start(t, func(w http.ResponseWriter, r *http.Request) bool {
		p := armed.Load()
		if p == nil || !p.request.MatchString(r.Method+" "+r.URL.String()) || !armed.CompareAndSwap(p, nil) {
			return false
		}
		io.Copy(io.Discard, r.Body)
		close(p.sprung)
		<-p.released
		w.WriteHeader(http.StatusForbidden)
		return true
	})
	c, s := startForBackups(t, Options{Frontends: 3, Backends: 1, Faults: true}, "")
	created(s, "d", "k INT, v INT", "UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2")
	s.refused("CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file:///a'", "user_files_secure_path")
	s.exec(`CREATE REPOSITORY r WITH S3 ON LOCATION "s3://lake/vault" PROPERTIES ("s3.endpoint" = "http://` + bucket.Endpoint +
		`", "s3.region" = "x", "s3.access_key" = "hush", "AWS_SECRET_KEY" = "hush", "s3.session_token" = "hush")`)
	if text, _ := s.column("SHOW CREATE REPOSITORY FOR r", "CreateStmt"); strings.Count(text, `"***"`) != 3 || strings.Contains(text, "hush") {
		t.Errorf("the keys are not masked: %s", text)
	}
	s.refused("BACKUP GLOBAL SNAPSHOT g TO r", "give root a password")
	interrupt := func(statement, request string, meanwhile func()) {
		p := &trap{regexp.MustCompile(request), make(chan struct{}), make(chan struct{})}
		defer close(p.released)
		armed.Store(p)
		s.exec(statement)
		if strings.HasPrefix(statement, "BACKUP SNAPSHOT d.x") {
			s.want("SHOW BACKUP FROM d WHERE State = 'PENDING'")
		}
		select {
		case <-p.sprung:
			meanwhile()
		case <-time.After(time.Minute):
			t.Fatalf("%s sends no %s", statement, request)
		}
	}
	leader := func() (i int) {
		poll(t, time.Minute, func() bool {
			i = slices.IndexFunc(c.FEs, func(f *Frontend) bool { return f.Node != nil && f.Node.Raft.IsLeader() })
			return i >= 0
		})
		return i
	}
	handOver := func() {
		poll(t, time.Minute, func() bool { return c.FEs[leader()].Node.Raft.HandOver(t.Context()) == nil })
	}
	killLeader := func() {
		i := leader()
		s = connect(t, c, (i+1)%3)
		c.KillFrontend(i)
	}
	killBackend := func() {
		c.KillBackend(0)
		if err := c.StartBackend(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
	}
	s.exec("CREATE TABLE parts (k INT) PARTITION BY LIST(k) (PARTITION a VALUES IN (1), PARTITION b VALUES IN (2)) DISTRIBUTED BY HASH(k) BUCKETS 1")
	s.exec("INSERT INTO parts VALUES (1), (2)")
	s.job("BACKUP SNAPSHOT d.parts TO r")
	s.exec("ALTER TABLE parts DROP PARTITION a")
	interrupt("RESTORE SNAPSHOT d.parts FROM r ON (parts PARTITION (a))", "GET .*/objects/", handOver)
	s.jobEnds("SHOW RESTORE FROM d", "[OK]")
	s.eventually(time.Minute, "SELECT k FROM parts ORDER BY k", "1", "2")
	for i, step := range []struct {
		request         string
		backup, restore func()
	}{
		{"PUT .*/objects/", killBackend, handOver},
		{"PUT .*/objects/", handOver, killBackend},
		{"PUT .*/snapshots/", killBackend, func() {}},
		{"DELETE .*/leases/", handOver, killLeader}, // the manifest is there
	} {
		n := strconv.Itoa(i)
		poll(t, time.Minute, func() bool { return s.try("INSERT INTO d.t VALUES (1, "+n+"), (2, "+n+"), (3, "+n+")") == nil })
		interrupt("BACKUP SNAPSHOT d.s"+n+" TO r", step.request, step.backup)
		s.jobEnds("SHOW BACKUP FROM d", "[OK]")
		interrupt("RESTORE SNAPSHOT d.s"+n+" FROM r ON (t AS t"+n+")", "GET .*/objects/", step.restore)
		s.jobEnds("SHOW RESTORE FROM d", "[OK]")
		s.eventually(time.Minute, "SELECT v, count(*) FROM d.t"+n+" GROUP BY v", n+",3")
	}

	// The statement returns after the moment on any frontend. No later moment may lack a partition.
	for i, f := range c.FEs {
		if f.Node == nil {
			continue
		}
		s = connect(t, c, i)
		interrupt(fmt.Sprintf("BACKUP SNAPSHOT d.x%d TO r ON (t%[1]d)", i), "PUT .*/snapshots/", func() {
			s.exec(fmt.Sprint("TRUNCATE TABLE d.t", i))
		})
		s.jobEnds("SHOW BACKUP FROM d", "truncated or replaced before it was saved")
	}
}

func TestCancelledBackupJobsLeaveNothing(t *testing.T) {
	t.Parallel()
	var stalling, stalled atomic.Bool
	var waiting atomic.Int32
	resumed := make(chan struct{})
	bucket := s3test.Start(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if !stalling.Load() || r.Method != http.MethodHead || !strings.HasPrefix(r.URL.Path, "/lake/objects/") {
			return false
		}
		waiting.Add(1)
		defer waiting.Add(-1)
		stalled.Store(true)
		select {
		case <-r.Context().Done():
			return true
		case <-resumed:
			return false
		}
	})
	c, s := startForBackups(t, Options{Frontends: 1, Backends: 1}, "")
	hasTime := func(series string) func(string, bool) {
		return func(when string, want bool) {
			t.Helper()
			w := httptest.NewRecorder()
			c.FEs[0].Node.Metrics(true).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
			if got := strings.Contains(w.Body.String(), "\ndorisgo_fe_"+series+" 1"); got != want {
				t.Errorf("%s, %s has a time: %t", when, series, got)
			}
		}
	}
	alerts := hasTime(`backup_failure_timestamp_seconds{db="d"}`)
	succeeded, dropFailed := hasTime("backup_success_timestamp_seconds"), hasTime("drop_snapshot_failure_timestamp_seconds")
	created(s, "d", "k INT", "DISTRIBUTED BY HASH(k) BUCKETS 1")
	s.exec("INSERT INTO t VALUES (1)")
	s.refused("BACKUP SNAPSHOT d.s TO r", "does not exist")
	alerts("after a refusal", true)
	succeeded("before the first backup", false)
	s.exec(`CREATE REPOSITORY r WITH S3 ON LOCATION "s3://lake" PROPERTIES ("s3.region" = "x", "s3.endpoint" = "http://` + bucket.Endpoint + `")`)
	misspelled := hasTime(`backup_failure_timestamp_seconds{db="(unknown)"}`)
	s.refused("BACKUP SNAPSHOT dd.s TO r", "dd")
	misspelled("after a refusal", true)
	s.job("BACKUP SNAPSHOT d.s TO r")
	misspelled("after a backup", false)
	stalling.Store(true)
	for _, statement := range []string{"BACKUP SNAPSHOT d.x TO r", "RESTORE SNAPSHOT d.s FROM r ON (t AS x)"} {
		stalled.Store(false)
		s.exec(statement)
		poll(t, time.Minute, stalled.Load)
		s.refused("DROP SNAPSHOT s ON r", "uses repository")
		if got := s.text("SHOW BACKGROUND JOBS"); !strings.Contains(got, strings.Fields(statement)[0]+",d,NULL,NULL,RUNNING") {
			t.Errorf("%s is not listed: %s", statement, got)
		}
		s.exec("CANCEL " + strings.Fields(statement)[0])
		s.jobEnds(showJobs(statement), "user cancelled")
		if !poll(t, 25*time.Second, func() bool { return waiting.Load() == 0 }) {
			t.Errorf("%s continues", statement)
		}
	}
	alerts("after a backup and a cancelled one", false)
	s.refused("BACKUP SNAPSHOT d.s TO r", "already exist")
	alerts("after a later refusal", true)
	stalling.Store(false)
	s.job("BACKUP SNAPSHOT d.s2 TO r")
	alerts("after the next backup", false)
	stalling.Store(true)
	s.exec("RESTORE SNAPSHOT d.s FROM r ON (t AS x)")
	s.refused("BACKUP SNAPSHOT d.s3 TO r", "job")
	alerts("after a backup beside a restore", true)
	s.exec("CANCEL RESTORE")
	s.jobEnds("SHOW RESTORE", "user cancelled")
	stalling.Store(false)
	s.job("BACKUP SNAPSHOT d.s3 TO r")
	alerts("after that backup was repeated", false)
	succeeded("after backups", true)
	dropFailed("after a refused DROP SNAPSHOT", true)
	s.exec("DROP SNAPSHOT s2 ON r")
	dropFailed("after the next DROP SNAPSHOT", false)
	stalling.Store(true)
	s.exec("BACKUP SNAPSHOT x TO r PROPERTIES ('timeout' = '1')")
	s.jobEnds("SHOW BACKUP", "timeout after 1 s")
	s.want("SHOW SNAPSHOT ON r LIKE 'x'")
	s.want("SHOW TABLES", "t")
	alerts("after a failed job", true)

	// Four backups take all of the backend's slots, and go on after their databases are dropped.
	s.exec(`CREATE REPOSITORY quick WITH S3 ON LOCATION "s3://lake/quick" PROPERTIES ("s3.region" = "x", "s3.endpoint" = "http://` + bucket.Endpoint + `")`)
	for _, db := range []string{"a", "b", "c", "e"} {
		created(s, db, "k INT", "DISTRIBUTED BY HASH(k) BUCKETS 8")
		s.exec("INSERT INTO t SELECT number FROM numbers('number' = '100')")
		s.exec("BACKUP SNAPSHOT " + db + " TO r")
	}
	if !poll(t, time.Minute, func() bool { return waiting.Load() == 16 }) {
		t.Fatalf("%d tablets are being saved, want 16", waiting.Load())
	}
	s.exec("DROP DATABASE a FORCE")
	s.exec("DROP DATABASE b FORCE")
	s.job("BACKUP SNAPSHOT d.s TO quick")
	s.exec("CANCEL BACKUP FROM a")
	s.jobEnds("SHOW BACKUP FROM a", "user cancelled")
	close(resumed)
	s.jobEnds("SHOW BACKUP FROM b", "[OK]")
	s.job("RESTORE SNAPSHOT d.b FROM r ON (t AS dropped)")
	s.want("SELECT count(*) FROM d.dropped", "100")

	s.exec("DROP DATABASE d FORCE")
	alerts("without the database", false)
}
