package browsertest

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
)

var binary = flag.String("dorisgo", "../../bin/dorisgo", "the binary to test")

// maxWait bounds every wait for a state.
const maxWait = time.Minute

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, try func() error) {
	t.Helper()
	for end := time.Now().Add(maxWait); try() != nil; time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			check(t, try())
			return
		}
	}
}

type node struct {
	*exec.Cmd
	url string
}

// cluster is a leader, a follower, and three backends.
type cluster struct {
	t                *testing.T
	leader, follower node
	backends         []node
	db               *sql.DB
}

func startCluster(t *testing.T) *cluster {
	c, p := &cluster{t: t}, freePorts(t, 22)
	start := func(role string, ports []any, keys string) node {
		keys += fmt.Sprintf("listen_host=127.0.0.1\nadvertise_host=127.0.0.1\ncluster_token=the-token-of-the-browser-test\nfrontends=127.0.0.1:%d\n", p[2])
		return node{c.start(fmt.Sprintf(keys, ports...), role, "start", "--conf", "node.conf"), fmt.Sprint("http://127.0.0.1:", ports[0])}
	}
	const fe = "http_port=%d\nquery_port=%d\nrpc_port=%d\nedit_log_port=%d\nfe_gossip_port=%d\nmeta_dir=meta\n"
	const be = "webserver_port=%d\nbe_port=%d\nbe_gossip_port=%d\nheartbeat_service_port=%d\nstorage_root_path=storage\nstorage_ballast_bytes=-1\n"
	c.leader, c.follower = start("fe", p[:5], fe), start("fe", p[5:10], fe+"fe_role=observer\n")
	for i := range 3 {
		c.backends = append(c.backends, start("be", p[10+4*i:][:4], be))
	}
	c.connect(p[1], append([]node{c.leader, c.follower}, c.backends...)...)
	return c
}

// noFaults is the setting for tests that kill no node: no backend counts as dead, however busy the machine is.
const noFaults = "max_backend_heartbeat_failure_tolerance_count=1000"

// startStandalone is a cluster of one process, which is its leader.
func startStandalone(t *testing.T) *cluster {
	c, p := &cluster{t: t}, freePorts(t, 3)
	args := strings.Fields(fmt.Sprintf("standalone --data-dir data --fe-http-port %d --mysql-port %d --be-http-port %d --set storage_ballast_bytes=-1", p...))
	c.leader = node{c.start("", append(args, "--set", noFaults)...), fmt.Sprint("http://127.0.0.1:", p[0])}
	c.connect(p[1], c.leader)
	return c
}

// connect waits for nodes, and opens the MySQL port of the leader.
func (c *cluster) connect(port any, nodes ...node) {
	t := c.t
	for _, n := range nodes {
		eventually(t, func() error {
			_, err := ask(t.Context(), "GET", n.url+"/api/health/ready", "")
			return err
		})
	}
	var err error
	c.db, err = sql.Open("mysql", fmt.Sprintf("root@tcp(127.0.0.1:%d)/?multiStatements=true", port))
	check(t, err)
	t.Cleanup(func() { c.db.Close() })
}

// freePorts lie below those that the kernel hands out: an outgoing connection could take one
// of these before its node listens.
func freePorts(t *testing.T, n int) (ports []any) {
	for _, i := range rand.Perm(20000) {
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

func (c *cluster) start(keys string, args ...string) *exec.Cmd {
	path, err := filepath.Abs(*binary)
	check(c.t, err)
	var log strings.Builder
	cmd := exec.CommandContext(c.t.Context(), path, args...)
	cmd.Dir, cmd.Stderr = c.t.TempDir(), &log
	check(c.t, os.WriteFile(filepath.Join(cmd.Dir, "node.conf"), []byte(keys), 0o600))
	check(c.t, cmd.Start())
	c.t.Cleanup(func() {
		cmd.Wait()
		if c.t.Failed() {
			c.t.Logf("the end of the log of a %s:\n%s", args[0], log.String()[max(0, log.Len()-600):])
		}
	})
	return cmd
}

func (c *cluster) exec(statements string) {
	c.t.Helper()
	_, err := c.db.Exec(statements)
	check(c.t, err)
}

// load sends a Stream Load of CSV into a table of shop.
func (c *cluster) load(ctx context.Context, table, rows string, headers ...string) error {
	_, err := ask(ctx, "PUT", c.leader.url+"/api/shop/"+table+"/_stream_load", rows, append(headers, "column_separator:,")...)
	return err
}

func ask(ctx context.Context, method, url, body string, headers ...string) (string, error) {
	r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	r.SetBasicAuth("root", "")
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ":")
		r.Header.Set(name, value)
	}
	reply, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", err
	}
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	if reply.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", url, reply.Status, text)
	}
	return string(text), err
}
