package testcluster

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"dorisgo/be"
	"dorisgo/client"
	"dorisgo/client/admin"
	feadmin "dorisgo/fe/admin"
	"dorisgo/internal/filestore/s3test"
	"dorisgo/meta/priv"
)

// logIn opens a session as the commands do.
func logIn(t *testing.T, c *Cluster, user, password string) (*client.Conn, error) {
	host, port, _ := net.SplitHostPort(c.FEs[0].MySQL)
	address := client.Address{Host: host, User: user, Password: password}
	address.Port, _ = strconv.Atoi(port)
	conn, err := client.Connect(t.Context(), []client.Address{address})
	if err == nil {
		t.Cleanup(func() { conn.Close() })
	}
	return conn, err
}

// startWithVault starts a cluster with the repository r in a directory.
func startWithVault(t *testing.T, dir string) (*Cluster, *session) {
	c := startWith(t, Options{
		Frontends: 1, Backends: 1, TuneBackend: func(c *be.Config) { c.UserFiles = dir },
		DefaultLimits: feadmin.Limits{ReplicationNum: 1, IntervalMs: 100, DataBytes: 64 << 20, MaxBuckets: 8, MaxRoutineLoads: 10, MaxAutoPartitions: 100},
	})
	s := connect(t, c, 0)
	s.exec("CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://" + dir + "/r'")
	return c, s
}

func TestARebuildBringsBackTheWholeCluster(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	bucket := s3test.Start(t, nil)
	lost, old := startWithVault(t, dir)
	const daily = " (at DATE NOT NULL) DUPLICATE KEY(at) AUTO PARTITION BY RANGE (date_trunc(at, 'day')) () DISTRIBUTED BY RANDOM BUCKETS 1"
	for statement := range strings.Lines(`CREATE RESOURCE archive PROPERTIES ("type" = "s3", "s3.endpoint" = "http://` + bucket.Endpoint + `", "s3.bucket" = "lake", "s3.root.path" = "cold", "s3.access_key" = "key", "s3.secret_key" = "bucket-secret")
CREATE STORAGE POLICY week PROPERTIES ("storage_resource" = "archive", "cooldown_ttl" = "7d")
CREATE DATABASE unused PROPERTIES ("ttl" = "8w", "storage_policy" = "week")
CREATE DATABASE d
CREATE TABLE d.fresh` + daily + ` PROPERTIES ("ttl" = "90d", "storage_policy" = "week")
INSERT INTO d.fresh VALUES (curdate())
CREATE TABLE d.aged` + daily + ` PROPERTIES ("partition.retention_count" = "1", "partition.retention_bytes" = "1G")
INSERT INTO d.aged VALUES ('2020-01-01'), ('2020-01-02')
ALTER TABLE d.aged SET ("ttl" = "30d")
CREATE TABLE d.days (at DATE NOT NULL) PARTITION BY RANGE(at) (PARTITION old VALUES [('2020-01-01'), ('2020-01-02'))) DISTRIBUTED BY RANDOM BUCKETS 1
INSERT INTO d.days VALUES ('2020-01-01')
ALTER TABLE d.days SET ("dynamic_partition.enable" = "true", "dynamic_partition.time_unit" = "DAY", "dynamic_partition.start" = "-3", "dynamic_partition.end" = "1", "dynamic_partition.prefix" = "p")
ALTER DATABASE d SET REPLICA QUOTA 1
CREATE ROLE reader
GRANT SELECT_PRIV ON d.* TO ROLE reader
CREATE USER ann IDENTIFIED BY 'hush' COMMENT 'billing'
GRANT 'reader' TO ann
SET PROPERTY FOR ann 'query_timeout' = '60'
CREATE USER gone ACCOUNT_LOCK
SET GLOBAL read_own_writes = 'all'`) {
		old.exec(statement)
	}
	broker := startBroker(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "kafka", "broker-secret"))
	must(t, broker.CreateTopic("fed", 1, nil))
	f := &feed{session: old, broker: broker, topic: "fed"}
	f.producer = f.newProducer(kgo.SASL(plain.Auth{User: "kafka", Pass: "broker-secret"}.AsMechanism()))
	created(old, "fed", "k INT", "")
	old.exec("USE fed")
	old.exec(f.statement(`PROPERTIES ("max_batch_interval" = "1")`, `, "property.security.protocol" = "SASL_PLAINTEXT", "property.sasl.mechanism" = "PLAIN", "property.sasl.username" = "kafka", "property.sasl.password" = "broker-secret"`))
	f.produce(0, "1")
	old.eventually(time.Minute, "SELECT k FROM fed.t", "1")
	old.exec("SET PASSWORD = PASSWORD('first')")
	root, err := logIn(t, lost, "root", "first")
	must(t, err)
	_, err = root.Run(t.Context(), "SET sql_select_limit = 1")
	must(t, err)
	_, err = (&admin.Rotation{Repository: "r", Prefix: "p", Keep: 1, Timeout: time.Hour}).Run(t.Context(), root, io.Discard)
	must(t, err)

	native, sha2 := priv.Hashes("hush")
	manifests, _ := filepath.Glob(dir + "/r/snapshots/*")
	for _, path := range manifests {
		data, err := os.ReadFile(path)
		must(t, err)
		for _, secret := range [][]byte{native, sha2, []byte("bucket-secret"), []byte("broker-secret")} {
			if bytes.Contains(data, secret) {
				t.Errorf("%s has the secret %q", path, secret)
			}
		}
	}
	if len(manifests) != 3 {
		t.Fatalf("the snapshots are %v", manifests)
	}

	c, s := startWithVault(t, dir)
	root, err = logIn(t, c, "root", "")
	must(t, err)
	var told strings.Builder
	rebuild := func(replicas int, want string) {
		t.Helper()
		_, err := admin.Rebuild(t.Context(), root, admin.BackupOrder{Restore: true, Repository: "r", Replicas: replicas, Timeout: time.Hour}, &told)
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Fatalf("the rebuild gives %v, want %s", err, want)
		}
	}
	rebuild(0, "opens only while root has the password")
	s.exec("SET PASSWORD = PASSWORD('first')")
	rebuild(2, "needs 2 backends")
	if _, err := logIn(t, c, "ann", "hush"); !strings.Contains(fmt.Sprint(err), "until the cluster has been rebuilt") {
		t.Errorf("a login during the rebuild gives %v", err)
	}
	if kinds, _ := s.column("SHOW PROC '/cluster_health/problems' WHERE Kind = 'rebuild'", "Kind"); kinds != "rebuild" {
		t.Error("the status does not know of the unfinished rebuild")
	}
	s.refused("BACKUP GLOBAL SNAPSHOT half TO r", "has not ended")
	created(s, "other", "k INT", "")
	s.exec("CREATE TABLE fed.t LIKE other.t") // as a sender that logs in as root might
	rebuild(0, "cannot restore database fed")
	s.exec("DROP TABLE fed.t FORCE")
	rebuild(0, "<nil>")
	s.exec("DROP DATABASE other FORCE")
	rebuild(0, "only a new cluster can be rebuilt")

	s.want("SELECT (SELECT count(*) FROM d.aged), (SELECT count(*) FROM d.days), (SELECT count(*) FROM d.fresh)", "2,1,1")
	if d := c.table(t, "d", "days").Props.Dynamic; !d.Enable || d.Start != 0 {
		t.Errorf("a table with an expired partition has %+v", d)
	}
	if d := c.table(t, "d", "aged").Props.Dynamic; d.TTL != "" || d.RetentionCount != 0 || d.RetentionBytes == 0 {
		t.Errorf("a table with expired partitions has %+v", d)
	}
	statements := regexp.MustCompile("ALTER .*").FindAllString(told.String(), -1)
	if len(statements) != 3 {
		t.Errorf("the rebuild has told:\n%s", &told)
	}
	for _, statement := range statements {
		s.exec(statement)
	}
	for _, table := range []string{"fresh", "aged", "days"} {
		if got, want := c.table(t, "d", table).Props, lost.table(t, "d", table).Props; fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("table %s has %+v, want %+v", table, got, want)
		}
	}
	for _, show := range []string{"SHOW ALL GRANTS", "SHOW ROLES", "SHOW PROPERTY FOR ann", "SHOW PROPERTY FOR gone", "SHOW CREATE DATABASE unused", "SHOW RESOURCES", "SELECT @@global.read_own_writes"} {
		want, err := old.rows(show)
		must(t, err)
		s.want(show, want...)
	}
	s.refused("CREATE TABLE d.more (k INT)", "exceeds quota")
	_, err = logIn(t, c, "ann", "hush")
	must(t, err)
	f.produce(0, "2")
	s.eventually(time.Minute, "SELECT k FROM fed.t ORDER BY k", "1", "2")
}

func TestWhoMayUseAGlobalSnapshot(t *testing.T) {
	t.Parallel()
	c, root := startWithVault(t, t.TempDir())
	for user, privileges := range map[string]string{"loader": "LOAD_PRIV, GRANT_PRIV", "chief": "ADMIN_PRIV", "both": "ADMIN_PRIV, NODE_PRIV"} {
		root.exec("CREATE USER " + user)
		root.exec("GRANT " + privileges + " ON *.* TO " + user)
	}
	chief := connectAs(t, c, 0, "chief")
	chief.refused("BACKUP GLOBAL SNAPSHOT g TO r", "root has no password")
	root.exec("SET PASSWORD = PASSWORD('first')")
	connectAs(t, c, 0, "loader").refused("BACKUP GLOBAL SNAPSHOT g TO r", "Access denied")
	chief.exec("BACKUP GLOBAL SNAPSHOT g TO r")
	chief.refused("BACKUP GLOBAL SNAPSHOT g TO r", "has taken the name")
	chief.refused("BACKUP GLOBAL SNAPSHOT h TO r PROPERTIES ('backup_privilege' = 'false')", "saved and restored whole")
	chief.refused("RESTORE SNAPSHOT d.g FROM r", "is global")
	chief.refused("RESTORE GLOBAL SNAPSHOT g FROM r", "Access denied")
	connectAs(t, c, 0, "both").refused("RESTORE GLOBAL SNAPSHOT g FROM r", "only root")
	root.refused("RESTORE GLOBAL SNAPSHOT g FROM r", "only a new cluster")
}
