package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"dorisgo/client"
)

// cluster is one FE and some BEs, each a process of its own on loopback, with
// ports that stay over restarts.
type cluster struct {
	fe            *process
	mysql, feHTTP int
	// rpc is the FE's gRPC port, gossip that of its gossip.
	rpc, gossip int
	be          []*backend
}

type backend struct {
	*process
	// root is the storage directory; the WALs are in its wal.
	root string
	http int
	// beat is the port that operators name it by.
	beat int
}

// tokenLine is the line that all nodes of a cluster share.
const tokenLine = "cluster_token = a-token-of-the-tests"

// noFaults is the setting of an FE or a standalone in a test that kills and pauses no node: no BE
// counts as dead, however busy the machine is. A single FE needs no longer election timer.
const noFaults = "max_backend_heartbeat_failure_tolerance_count=1000"

// startCluster makes a cluster that serves; sets are lines of every node's
// configuration.
func startCluster(tb testing.TB, backends int, beSets ...string) *cluster {
	tb.Helper()
	return startClusterWith(tb, nil, backends, beSets...)
}

// startClusterWith is startCluster with more lines for fe.conf.
func startClusterWith(tb testing.TB, feSets []string, backends int, beSets ...string) *cluster {
	tb.Helper()
	base := tb.TempDir()
	c := newFrontend(tb, base, feSets...)
	c.fe.start()
	for i := range backends {
		c.be = append(c.be, startBackend(tb, base, "be"+strconv.Itoa(i+1), c.rpc, beSets...))
	}
	return c
}

// newFrontend makes a cluster without backends, whose FE is not started.
func newFrontend(tb testing.TB, base string, feSets ...string) *cluster {
	tb.Helper()
	c := &cluster{mysql: freePort(tb), feHTTP: freePort(tb), rpc: freePort(tb), gossip: freePort(tb)}
	c.fe = newProcess(tb, "fe", base, "fe", "start", "--conf", writeConf(tb, base, "fe.conf",
		"listen_host = 127.0.0.1", "advertise_host = 127.0.0.1", tokenLine, "meta_dir = "+filepath.Join(base, "meta"),
		"default_replication_num = 1", fmt.Sprintf("query_port = %d", c.mysql), fmt.Sprintf("http_port = %d", c.feHTTP), fmt.Sprintf("rpc_port = %d", c.rpc),
		fmt.Sprintf("edit_log_port = %d", freePort(tb)), fmt.Sprintf("fe_gossip_port = %d", c.gossip), strings.Join(feSets, "\n")))
	return c
}

// startBackend starts a BE of the FE with the gRPC port.
func startBackend(tb testing.TB, base, name string, feRPC int, sets ...string) *backend {
	tb.Helper()
	b := newBackend(tb, base, name, filepath.Join(base, name), feRPC, sets...)
	b.start()
	return b
}

func newBackend(tb testing.TB, base, name, root string, feRPC int, sets ...string) *backend {
	tb.Helper()
	b := &backend{root: root, http: freePort(tb), beat: freePort(tb)}
	lines := append([]string{
		"listen_host = 127.0.0.1", "advertise_host = 127.0.0.1", tokenLine, "storage_root_path = " + b.root, fmt.Sprintf("frontends = 127.0.0.1:%d", feRPC),
		fmt.Sprintf("webserver_port = %d", b.http), fmt.Sprintf("be_port = %d", freePort(tb)), fmt.Sprintf("be_gossip_port = %d", freePort(tb)),
		fmt.Sprintf("heartbeat_service_port = %d", b.beat),
	}, sets...)
	b.process = newProcess(tb, name, base, "be", "start", "--conf", writeConf(tb, base, name+".conf", lines...))
	return b
}

func writeConf(tb testing.TB, dir, name string, lines ...string) string {
	tb.Helper()
	path := filepath.Join(dir, name)
	var b []byte
	for _, l := range lines {
		b = append(append(b, l...), '\n')
	}
	if err := os.WriteFile(path, b, 0o644); err != nil {
		tb.Fatal(err)
	}
	return path
}

func (c *cluster) address(db string) client.Address {
	return client.Address{Host: "127.0.0.1", Port: c.mysql, User: "root", DB: db}
}

// quarantined are the WALs of all BEs that a person must look at.
func (c *cluster) quarantined(tb testing.TB) []string {
	tb.Helper()
	var out []string
	for _, b := range c.be {
		out = append(out, quarantinedFiles(tb, filepath.Join(b.root, "wal"))...)
	}
	return out
}

// wals are the WALs of all BEs.
func (c *cluster) wals(tb testing.TB) []string {
	tb.Helper()
	var out []string
	for _, b := range c.be {
		out = append(out, walFiles(tb, filepath.Join(b.root, "wal"))...)
	}
	return out
}
