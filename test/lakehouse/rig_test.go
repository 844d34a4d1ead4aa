package lakehouse

import (
	"database/sql"
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
)

var binary = flag.String("dorisgo", "../../bin/dorisgo", "the binary to test")

// maxWait bounds every wait for a state.
const maxWait = time.Minute

func TestMain(m *testing.M) {
	// The AWS SDK must know nothing but what the catalog tells it.
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "AWS_") {
			os.Unsetenv(name)
		}
	}
	os.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	os.Setenv("AWS_CONFIG_FILE", os.DevNull)
	os.Setenv("AWS_SHARED_CREDENTIALS_FILE", os.DevNull)
	m.Run()
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t testing.TB, try func() error) {
	t.Helper()
	for end := time.Now().Add(maxWait); ; time.Sleep(50 * time.Millisecond) {
		if err := try(); err == nil || time.Now().After(end) {
			check(t, err)
			return
		}
	}
}

// node is a process, which ends with its test.
type node struct {
	*exec.Cmd
	// url is that of its HTTP port, and flight the address of its Flight port.
	url, flight string
	// mysql is the address of a frontend's MySQL port.
	mysql string
	// exited is closed when the process has ended.
	exited chan struct{}
}

// cluster has a client of its leader's MySQL port, logged in as root without a password.
type cluster struct {
	leader, follower node
	backends         []node
	db               *sql.DB
}

const clusterToken = "the-token-of-the-lakehouse-test"

// noFaults is the setting for tests that kill no node: no backend counts as dead, however busy the machine is.
const noFaults = "max_backend_heartbeat_failure_tolerance_count=1000"

// startCluster starts a leader, a frontend that never leads, and three backends. Each of keys,
// such as "time_zone=UTC", goes into the configuration of all.
func startCluster(t testing.TB, keys ...string) *cluster {
	c, p := &cluster{}, freePorts(t, 27)
	common := fmt.Sprintf("listen_host=127.0.0.1\nadvertise_host=127.0.0.1\ncluster_token=%s\nfrontends=127.0.0.1:%d\n%s\n", clusterToken, p[3], strings.Join(keys, "\n"))
	const fe = "http_port=%d\narrow_flight_sql_port=%d\nquery_port=%d\nrpc_port=%d\nedit_log_port=%d\nfe_gossip_port=%d\nmeta_dir=meta\n"
	const be = "webserver_port=%d\narrow_flight_sql_port=%d\nbe_port=%d\nbe_gossip_port=%d\nheartbeat_service_port=%d\nstorage_root_path=storage\nstorage_ballast_bytes=-1\n"
	role := func(name, own string, ports []any) node {
		return start(t, ports, fmt.Sprintf(own, ports...)+common, name, "start", "--conf", "node.conf")
	}
	c.leader, c.follower = role("fe", fe, p[:6]), role("fe", fe+"fe_role=observer\n", p[6:12])
	for i := range 3 {
		c.backends = append(c.backends, role("be", be, p[12+5*i:][:5]))
	}
	c.connect(t, append([]node{c.leader, c.follower}, c.backends...)...)
	return c
}

// startStandalone starts a cluster of one process, which is its leader, with keys as for startCluster.
func startStandalone(t testing.TB, keys ...string) *cluster {
	return startStandaloneIn(t, "data", keys)
}

// startRelease starts a standalone on what a release has stored, which is in the database db.
func startRelease(t testing.TB, release string) *cluster {
	dir := t.TempDir()
	check(t, exec.Command("tar", "--no-same-owner", "-xzf", filepath.Join("../e2e/testdata/releases", release, "data.tar.gz"), "-C", dir).Run())
	return startStandaloneIn(t, filepath.Join(dir, "data"), nil)
}

func startStandaloneIn(t testing.TB, dataDir string, keys []string) *cluster {
	c, p := &cluster{}, freePorts(t, 4)
	args := strings.Fields(fmt.Sprintf("standalone --fe-http-port %d --set arrow_flight_sql_port=%d --mysql-port %d --be-http-port %d --set storage_ballast_bytes=-1", p...))
	args = append(args, "--data-dir", dataDir, "--set", noFaults)
	for _, key := range keys {
		args = append(args, "--set", key)
	}
	c.leader = start(t, p, "", args...)
	c.connect(t, c.leader)
	return c
}

func (c *cluster) connect(t testing.TB, nodes ...node) {
	for _, n := range nodes {
		eventually(t, func() error {
			select {
			case <-n.exited: // perhaps another program has its port, and must not be asked
				t.Fatalf("the node at %s ended: %v", n.url, n.ProcessState)
			default:
			}
			reply, err := http.Get(n.url + "/api/health/ready")
			if err != nil {
				return err
			}
			defer reply.Body.Close()
			if reply.StatusCode != http.StatusOK {
				return fmt.Errorf("%s: %s", n.url, reply.Status)
			}
			return nil
		})
	}
	c.db = c.leader.open(t, "")
	// A frontend is ready before its backends can take tablets.
	c.exec(t, "CREATE DATABASE probe")
	eventually(t, func() error {
		_, err := c.db.Exec(fmt.Sprintf(`CREATE TABLE probe.t (k INT) DISTRIBUTED BY RANDOM BUCKETS 1 PROPERTIES ("replication_num" = "%d")`, max(len(c.backends), 1)))
		return err
	})
	c.exec(t, "DROP DATABASE probe FORCE")
}

// open returns root's client of a frontend's MySQL port, in a database unless that is "".
func (n node) open(t testing.TB, database string) *sql.DB {
	db, err := sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/%s?multiStatements=true", n.mysql, database))
	check(t, err)
	t.Cleanup(func() { db.Close() })
	return db
}

// exec runs statements as root.
func (c *cluster) exec(t testing.TB, statements string) {
	t.Helper()
	run(t, c.db, statements)
}

func run(t testing.TB, db *sql.DB, statements string) {
	t.Helper()
	if _, err := db.Exec(statements); err != nil {
		t.Fatalf("%.300s: %v", statements, err)
	}
}

// takenPorts are those given to any test, whose node may not listen yet.
var takenPorts sync.Map

// freePorts lie below those that the kernel hands out: an outgoing connection could take one
// of these before its node listens.
func freePorts(t testing.TB, n int) (ports []any) {
	for _, i := range rand.Perm(20000) {
		if _, taken := takenPorts.LoadOrStore(i, true); taken {
			continue
		}
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", 12000+i)); err == nil {
			l.Close()
			if ports = append(ports, 12000+i); len(ports) == n {
				return ports
			}
		}
	}
	t.Fatal("too few free ports")
	return nil
}

// start runs the binary. Its first ports are those of HTTP, Flight and, on a frontend, MySQL.
func start(t testing.TB, ports []any, conf string, args ...string) node {
	path, err := filepath.Abs(*binary)
	check(t, err)
	var log strings.Builder
	cmd := exec.CommandContext(t.Context(), path, args...)
	cmd.Dir, cmd.Stderr = t.TempDir(), &log
	check(t, os.WriteFile(filepath.Join(cmd.Dir, "node.conf"), []byte(conf), 0o600))
	check(t, cmd.Start())
	exited := make(chan struct{})
	go func() { cmd.Wait(); close(exited) }()
	t.Cleanup(func() {
		<-exited
		if t.Failed() {
			t.Logf("the end of the log of a %s:\n%s", args[0], log.String()[max(0, log.Len()-1000):])
		}
	})
	address := func(i int) string { return fmt.Sprint("127.0.0.1:", ports[i]) }
	return node{Cmd: cmd, url: "http://" + address(0), flight: address(1), mysql: address(2), exited: exited}
}
