package clustertest

import (
	"bufio"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
)

// frontends and backends are the numbers of FEs and BEs.
const frontends, backends = 3, 3

// node is a container of the cluster and the one beside it, which holds its network
// and volume. The others know it by its name.
type node struct {
	name     string
	id, side string
	// builds has a container for each build, the older one first; id is one of them.
	builds []string
	// ip is its address in the network, which may change.
	ip atomic.Pointer[netip.Addr]
}

// cluster is some FEs and BEs in a network of their own, reached by the
// addresses of the containers.
type cluster struct {
	*docker
	// net is the network, last the last address of it that is given away.
	net  string
	last netip.Addr
	// tools is the image of the sidecars.
	tools    string
	fes, bes []*node
	// relay is the container that slow and lossy links go through.
	relay string
	// tool is the newest binary, for an operator's commands.
	tool string
}

// nodes are all of them, the FEs first.
func (c *cluster) nodes() []*node { return slices.Concat(c.fes, c.bes) }

// small is the size of the volumes that can be filled: that of the last FE and BE.
const small = 1 << 30

// newCluster makes the network of a cluster that has no nodes yet.
func newCluster(d *docker) *cluster {
	d.tb.Helper()
	c := &cluster{docker: d}
	tool := filepath.Join(d.tb.TempDir(), "sidecar")
	build := exec.CommandContext(c.ctx, "go", "build", "-o", tool, "./sidecar")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		d.tb.Fatalf("build the sidecar: %s\n%s", err, out)
	}
	c.tools = c.image("sidecar", "", map[string]string{"Dockerfile": "sidecar/Dockerfile", "sidecar": tool})
	var subnet netip.Prefix
	c.net, subnet = c.network()
	c.last = subnet.Addr().Next() // the gateway
	c.relay = c.beside("relay", "").side
	return c
}

// beside starts what holds the network and the volume of a node.
func (c *cluster) beside(name, volume string) *node {
	c.tb.Helper()
	c.last = c.last.Next()
	ip := c.last
	n := &node{name: name}
	n.ip.Store(&ip)
	n.side = c.container(name, c.tools, volume, []string{"hold"}, container.HostConfig{
		NetworkMode: container.NetworkMode(c.net), CapAdd: []string{"NET_ADMIN"}, Sysctls: map[string]string{"net.ipv4.ip_forward": "0"},
	}, &network.NetworkingConfig{EndpointsConfig: map[string]*network.EndpointSettings{c.net: endpoint(name, ip)}})
	c.start(name, n.side)
	return n
}

// startCluster starts the nodes with the first of some binaries; they serve when
// c.await(…, c.healthy) returns.
func startCluster(d *docker, binaries ...string) *cluster {
	d.tb.Helper()
	for _, b := range binaries {
		if _, err := os.Stat(b); err != nil {
			d.tb.Fatalf("build the binaries first (make build next): %s", err)
		}
	}
	c := newCluster(d)
	c.tool = binaries[len(binaries)-1]
	var images []string
	for i, b := range binaries {
		images = append(images, c.image(fmt.Sprintf("build-%d", i+1), "prebuilt", map[string]string{"Dockerfile": "../Dockerfile", "dorisgo": b}))
	}
	add := func(name string, last bool, command ...string) *node {
		size := int64(0)
		if last {
			size = small
		}
		volume := c.volume(name, size)
		n := c.beside(name, volume)
		command = append(command, "--set", "advertise_host="+name, "--set", "frontends="+seeds(), "--set", "cluster_token=a-chaos-token-of-some-length")
		for i, image := range images {
			title := fmt.Sprintf("%s-build-%d", name, i+1)
			id := c.container(title, image, volume, command, container.HostConfig{NetworkMode: container.NetworkMode("container:" + n.side)}, nil)
			c.tb.Cleanup(func() { c.keepLogs(title, id) }) // before the removal
			n.builds = append(n.builds, id)
		}
		n.id = n.builds[0]
		return n
	}
	for i := range frontends {
		c.fes = append(c.fes, add(fmt.Sprintf("fe-%d", i+1), i == frontends-1, "fe", "start", "--set", "meta_dir=/data/meta", "--set", "metadata_compare_interval_second=5",
			"--set", "initial_root_password="+rootPassword, "--set", "feature_level_delay_second=5", "--set", "dynamic_partition_check_interval_seconds=10",
			// Groups of dropped tables keep their WALs until then.
			"--set", "catalog_trash_expire_second=10"))
	}
	for i := range backends {
		c.bes = append(c.bes, add(fmt.Sprintf("be-%d", i+1), i == backends-1,
			"be", "start", "--set", "storage_root_path=/data/storage", "--set", "query_memory_limit=536870912", "--set", "flush_memory_limit=268435456",
			"--set", "storage_flood_stage_left_capacity_bytes="+strconv.Itoa(small/10),
			// Groups that lost a replica are replayed: soon, for a test. Their number is not the subject here.
			"--set", "group_commit_replay_wal_retry_interval_seconds=1", "--set", "group_commit_replay_wal_retry_interval_max_seconds=2",
			"--set", "group_commit_max_wal_num_per_table=1000"))
	}
	for _, n := range c.nodes() {
		c.start(n.name, n.id)
	}
	return c
}

const rootPassword = "of-the-chaos-test"

// seeds are the addresses of all FEs, for frontends.
func seeds() string {
	var addrs []string
	for i := range frontends {
		addrs = append(addrs, fmt.Sprintf("fe-%d:9020", i+1))
	}
	return strings.Join(addrs, ",")
}

// open returns a pool of connections to a node, or to any FE if it is anyFE; params
// are session variables.
func (c *cluster) open(node, db string, params map[string]string) *sql.DB {
	conf := mysql.NewConfig()
	conf.Net, conf.Addr, conf.User, conf.DBName, conf.Params = "tcp", node+":9030", "root", db, params
	conf.Passwd, conf.TLSConfig = rootPassword, "preferred"
	conf.DialFunc, conf.InterpolateParams, conf.Logger = c.dial, true, &mysql.NopLogger{}
	connector, err := mysql.NewConnector(conf)
	if err != nil {
		panic(err) // the configuration is ours
	}
	return sql.OpenDB(connector)
}

// anyFE is a name for any FE that takes the connection.
const anyFE = "fe"

// dial connects to a node by its name.
func (c *cluster) dial(ctx context.Context, network, addr string) (conn net.Conn, err error) {
	name, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	nodes := c.nodes()
	if name == anyFE {
		nodes = slices.Clone(c.fes)
		rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	}
	d := net.Dialer{Timeout: 2 * time.Second}
	err = fmt.Errorf("no node has the name %q", name)
	for _, n := range nodes {
		if n.name == name || name == anyFE {
			if conn, err = d.DialContext(ctx, network, net.JoinHostPort(n.ip.Load().String(), port)); err == nil {
				return conn, nil
			}
		}
	}
	return nil, err
}

// final is an error that no waiting mends.
type final struct{ error }

// running is a final error if a container ended that nobody ended.
func (c *cluster) running(ctx context.Context) error {
	for _, n := range c.nodes() {
		res, err := c.cli.ContainerInspect(ctx, n.id, client.ContainerInspectOptions{})
		if err != nil {
			return fmt.Errorf("inspect %s: %w", n.name, err)
		}
		if st := res.Container.State; !st.Running {
			b, _ := c.logs(ctx, n.id)
			return final{fmt.Errorf("%s ended by itself with code %d:\n%s", n.name, st.ExitCode, lastLines(b, 20))}
		}
	}
	return nil
}

// healthy says whether all nodes are alive in the eyes of every FE.
func (c *cluster) healthy(ctx context.Context) error {
	if err := c.running(ctx); err != nil {
		return err
	}
	for _, fe := range c.fes {
		db := c.open(fe.name, "", nil)
		defer db.Close()
		for what, n := range map[string]int{"BACKENDS": backends, "FRONTENDS": frontends} {
			rows, err := query(ctx, db, "SHOW "+what)
			if err != nil {
				return fmt.Errorf("%s: %w", fe.name, err)
			}
			alive := 0
			for _, r := range rows {
				if r["Alive"] == "true" {
					alive++
				}
			}
			if len(rows) != n || alive != n {
				return fmt.Errorf("%s: %d of %d %s are alive", fe.name, alive, len(rows), strings.ToLower(what))
			}
		}
	}
	return nil
}

// node is the one with a name.
func (c *cluster) node(ctx context.Context, name string) (*node, error) {
	if name == theLeader {
		return c.leader(ctx)
	}
	i := slices.IndexFunc(c.nodes(), func(n *node) bool { return n.name == name })
	if i < 0 {
		return nil, fmt.Errorf("no node has the name %q", name)
	}
	return c.nodes()[i], nil
}

// leader is the FE that leads, in the eyes of one that answers. It waits for one.
func (c *cluster) leader(ctx context.Context) (n *node, err error) {
	err = inTime(ctx, recoverTime, func(ctx context.Context) (err error) {
		n, err = c.leads(ctx)
		return err
	})
	return n, err
}

func (c *cluster) leads(ctx context.Context) (*node, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	db := c.open(anyFE, "", nil)
	defer db.Close()
	rows, err := query(ctx, db, "SHOW FRONTENDS")
	if err != nil {
		return nil, err
	}
	for _, r := range rows {
		for _, fe := range c.fes {
			if r["IsMaster"] == "true" && r["Host"] == fe.name {
				return fe, nil
			}
		}
	}
	return nil, errors.New("no frontend leads")
}

// noWALs says whether every BE reports that no WAL is left.
func (c *cluster) noWALs(ctx context.Context) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+anyFE+":8030/api/get_wal_size", nil)
	if err != nil {
		return err
	}
	req.SetBasicAuth("root", rootPassword)
	client := c.http()
	defer client.CloseIdleConnections()
	res, err := client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil {
		return err
	}
	var m struct {
		Msg  string   `json:"msg"`
		Data []string `json:"data"`
	}
	if err := json.Unmarshal(b, &m); err != nil || m.Msg != "success" || len(m.Data) != backends {
		return fmt.Errorf("get_wal_size: %s", b)
	}
	for _, d := range m.Data {
		if !strings.HasSuffix(d, ":0") {
			return fmt.Errorf("WALs are left: %v", m.Data)
		}
	}
	return nil
}

// metric is the value of a series at a frontend.
func (c *cluster) metric(ctx context.Context, fe *node, series string) (int, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+fe.name+":8030/metrics", nil)
	if err != nil {
		return 0, err
	}
	client := c.http()
	defer client.CloseIdleConnections()
	res, err := client.Do(req)
	if err != nil {
		return 0, err
	}
	defer res.Body.Close()
	lines := bufio.NewScanner(res.Body)
	for lines.Scan() {
		if value, ok := strings.CutPrefix(lines.Text(), series+" "); ok {
			return strconv.Atoi(value)
		}
	}
	return 0, errors.Join(fmt.Errorf("%s has no metric %s", fe.name, series), lines.Err())
}

// query returns rows by column name.
func query(ctx context.Context, db *sql.DB, stmt string) ([]map[string]string, error) {
	rows, err := db.QueryContext(ctx, stmt)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	names, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	var out []map[string]string
	for rows.Next() {
		values, dest := make([]sql.NullString, len(names)), make([]any, len(names))
		for i := range values {
			dest[i] = &values[i]
		}
		if err := rows.Scan(dest...); err != nil {
			return nil, err
		}
		m := make(map[string]string, len(names))
		for i, n := range names {
			m[n] = values[i].String
		}
		out = append(out, m)
	}
	return out, rows.Err()
}

// await ends the test as late unless the answer is nil in time.
func (c *cluster) await(limit time.Duration, what string, ask func(context.Context) error) time.Duration {
	c.tb.Helper()
	start := time.Now()
	if err := inTime(c.ctx, limit, ask); err != nil {
		c.must(fmt.Errorf("%s: %w", what, err))
	}
	return time.Since(start)
}

// until asks until the answer is nil; a question may take ten seconds.
func until(ctx context.Context, limit time.Duration, ask func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	var last error
	for {
		one, cancel := context.WithTimeout(ctx, 10*time.Second)
		err := ask(one)
		cancel()
		if err == nil || ctx.Err() == nil { // one that was cut short says little
			last = err
		}
		if _, ended := errors.AsType[final](err); err == nil || ended {
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return errors.Join(last, ctx.Err())
		}
	}
}
