// Package nodes starts dorisgo's processes for the tests in test/browser and test/lakehouse. It is a
// module without dependencies, so that those modules can import it without importing the product's.
package nodes

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/test/nodes/launch"
)

var binary = flag.String("dorisgo", "../../bin/dorisgo", "the binary to test")

const (
	// MaxWait bounds every wait for a state.
	MaxWait = time.Minute
	// ClusterToken is the cluster_token of every cluster.
	ClusterToken = "the-token-of-the-test-cluster"
	// NoFaults is the setting for tests that kill no node: no backend counts as dead, however busy the machine is.
	NoFaults = "max_backend_heartbeat_failure_tolerance_count=1000"
)

// Node is a process, which is killed when its test ends.
type Node struct {
	*exec.Cmd
	// URL leads to the HTTP port. Flight and MySQL are the addresses of those ports, and only a frontend has the latter.
	URL, Flight, MySQL string
	run                *launch.Process
}

// Eventually repeats try until it succeeds, and fails the test after MaxWait.
func Eventually(t testing.TB, try func() error) {
	t.Helper()
	end := time.Now().Add(MaxWait)
	for err := try(); err != nil; err = try() {
		if time.Now().After(end) {
			t.Fatal(err)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// StartCluster starts a leader, a frontend that never leads, and three backends, and waits until all are ready.
// Every node gets the settings, such as "time_zone=UTC".
func StartCluster(t testing.TB, settings ...string) (leader, follower Node, backends []Node) {
	const fe = "http_port=%d arrow_flight_sql_port=%d query_port=%d rpc_port=%d edit_log_port=%d fe_gossip_port=%d meta_dir=meta"
	const be = "webserver_port=%d arrow_flight_sql_port=%d be_port=%d be_gossip_port=%d heartbeat_service_port=%d storage_root_path=storage storage_ballast_bytes=-1"
	p := freePorts(t, 27)
	common := []string{"listen_host=127.0.0.1", "advertise_host=127.0.0.1", "cluster_token=" + ClusterToken, fmt.Sprint("frontends=127.0.0.1:", p[3])}
	startAs := func(role, own string, ports []any) Node {
		conf := slices.Concat(strings.Fields(fmt.Sprintf(own, ports...)), common, settings) // a file may have the other role's keys
		return start(t, ports, strings.Join(conf, "\n"), role, "start", "--conf", "node.conf")
	}
	leader, follower = startAs("fe", fe, p[:6]), startAs("fe", fe+" fe_role=observer", p[6:12])
	for i := range 3 {
		backends = append(backends, startAs("be", be, p[12+5*i:][:5]))
	}
	for _, n := range append([]Node{leader, follower}, backends...) {
		n.awaitReady(t)
	}
	return leader, follower, backends
}

// StartStandalone starts a standalone with NoFaults, and waits until it is ready. A relative dataDir is in a temporary directory.
func StartStandalone(t testing.TB, dataDir string, settings ...string) Node {
	p := freePorts(t, 4)
	args := strings.Fields(fmt.Sprintf("standalone --fe-http-port %d --set arrow_flight_sql_port=%d --mysql-port %d --be-http-port %d", p...))
	for _, setting := range append([]string{"storage_ballast_bytes=-1", NoFaults}, settings...) {
		args = append(args, "--set", setting)
	}
	n := start(t, p, "", append(args, "--data-dir", dataDir)...)
	n.awaitReady(t)
	return n
}

// start runs the binary in a temporary directory, whose file node.conf has conf.
// The first ports are those of HTTP, Flight and, on a frontend, MySQL.
func start(t testing.TB, ports []any, conf string, args ...string) Node {
	path, err := filepath.Abs(*binary)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), path, args...)
	cmd.Dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(cmd.Dir, "node.conf"), []byte(conf), 0o600); err != nil {
		t.Fatal(err)
	}
	run, err := launch.Start(cmd, filepath.Join(cmd.Dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		<-run.Ended()
		if t.Failed() {
			t.Logf("the end of the log of a %s:\n%s", args[0], run.Tail(10))
		}
	})
	address := func(i int) string { return fmt.Sprint("127.0.0.1:", ports[i]) }
	return Node{Cmd: cmd, URL: "http://" + address(0), Flight: address(1), MySQL: address(2), run: run}
}

func (n Node) awaitReady(t testing.TB) {
	Eventually(t, func() error {
		if !n.run.Runs() { // another program may have the port, and must not be asked
			t.Fatalf("the node at %s ended: %v", n.URL, n.ProcessState)
		}
		reply, err := http.Get(n.URL + "/api/health/ready") //nolint:noctx // the node's end closes the connection
		if err != nil {
			return err
		}
		defer reply.Body.Close()
		if reply.StatusCode != http.StatusOK {
			return fmt.Errorf("%s: %s", n.URL, reply.Status)
		}
		return nil
	})
}

func freePorts(t testing.TB, n int) (ports []any) {
	for range n {
		port, err := launch.FreePort(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		ports = append(ports, port)
	}
	return ports
}
