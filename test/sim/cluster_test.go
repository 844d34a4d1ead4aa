package sim

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"net/netip"
	"os"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
	"dorisgo/test/effort"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400)    // the heap is small, and most of it is garbage
	os.Setenv("NO_PROXY", "*") // the simulated network has none
	effort.OneProcessorIfRaced()
	m.Run()
}

// settings are what a cluster is made with.
type settings struct {
	// seed is for all that is left to chance.
	seed uint64
	// delay is the least time of a message, fsync that of a WAL file's or the raft log's.
	delay, fsync time.Duration
	// commitTimeout is raft's. The real one of 5 ms makes an idle second expensive.
	commitTimeout time.Duration
	// snapshotEvery is in entries of the raft log; 0 leaves the default, which no run reaches.
	snapshotEvery uint64
	// feKeys and beKeys are key=value.
	feKeys, beKeys []string
	// unnamedFrontends is how many of the last frontends the backends' configuration leaves out.
	unnamedFrontends int
	// oldLevel, unless it is 0, is the cluster's feature level until finishUpgrade.
	oldLevel uint32
	// zones has a letter for each backend in the order of their joining, and repeats for later ones. If it
	// is empty, there are three backends and no node has a zone.
	zones string
	// apart is what a message between zones takes in addition.
	apart time.Duration
	// txnMemory is that of the frontends; 0 leaves the default, which no run reaches.
	txnMemory int64
	// locks, unless it is nil, watches the frontends' work while their state is locked.
	locks *lockWatch
	// extraTime is what the run may take in addition to longestRun.
	extraTime time.Duration
	// brief ends the run once the cluster has recovered, at any level of effort.
	brief bool

	// The rest is for the tables.
	interval string
	buckets  int
	// replicas is 3 if it is 0.
	replicas int
	// oneCopy has async rows in the WAL of one backend only.
	oneCopy bool
	// rowStore is for counters.
	rowStore bool
	// features names those of each drawn table of a storm.
	features [][]string
	// onlyDrawn leaves the database d alone, and spends the time on busier drawn tables.
	onlyDrawn bool
	// readsAll adds clients with read_own_writes = all to the workload.
	readsAll bool
}

// tableNames are those that every cluster has, in the database d.
var tableNames = []string{"events", "latest", "counters"}

// defaults have groups that stay open for long enough to do something to them.
var defaults = settings{delay: 200 * time.Microsecond, fsync: time.Millisecond, commitTimeout: 100 * time.Millisecond, interval: "3000", buckets: 2}

// oneCopy are the defaults without witnesses.
var oneCopy = func() settings {
	s := defaults
	s.oneCopy = true
	return s
}()

// cluster is a run. What fails the test at once is for the test's own goroutine.
type cluster struct {
	settings
	t       *testing.T
	dir     string
	net     *network
	history *history
	ledger  ledger
	fe, be  []*node
	// users is the machine of all clients.
	users        *incarnation
	incarnations sync.WaitGroup
	// topic is nil unless a scenario has called feed.
	topic *topic
	// drawn are the tables with features, and s3 has their cold rows. Only a storm has them.
	drawn []*drawnTable
	s3    *objectStore
	// progress is nil unless faults are to last.
	progress *progress
	slow     slowDisks

	mu       sync.Mutex
	triggers []*trigger
	clients  []*client
	streams  map[string]uint64
}

// simulate runs a scenario on a new cluster that has the tables, and then all checks.
func simulate(t *testing.T, s settings, scenario func(*cluster)) {
	t.Helper()
	economize(t, s)
	h, dir, done := &history{}, t.TempDir(), make(chan struct{})
	defer close(done)
	go h.watch(done, longestRun+s.extraTime)
	synctest.Test(t, func(t *testing.T) {
		h.began = time.Now()
		c := &cluster{settings: s, t: t, dir: dir, history: h, streams: map[string]uint64{}}
		ended := make(chan struct{})
		defer close(ended)
		go h.tick(ended)
		defer c.close()
		c.found()
		scenario(c)
		c.check()
	})
}

// random is a new generator for a purpose. What one purpose draws does not shift the others'.
func (c *cluster) random(purpose string) *rand.Rand {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.streams[purpose]++
	h := fnv.New64()
	fmt.Fprint(h, purpose, c.streams[purpose])
	return rand.New(rand.NewPCG(c.seed, h.Sum64()))
}

func (c *cluster) note(who, format string, args ...any) {
	c.history.add(who, fmt.Sprintf(format, args...))
}

// problem fails the test, and lets it continue.
func (c *cluster) problem(format string, args ...any) {
	c.t.Helper()
	c.note("PROBLEM", format, args...)
	c.t.Errorf(format, args...)
}

func (c *cluster) newNode(name string, host int) *node {
	n := &node{c: c, name: name, ip: netip.AddrFrom4([4]byte{192, 0, 2, byte(host)})}
	c.history.name(n)
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	c.net.hosts[n.ip] = n
	return n
}

// addBackend starts one more, with an empty disk.
func (c *cluster) addBackend() *node {
	i := len(c.be) + 1
	n := c.newNode(fmt.Sprint("be", i), 200+i)
	n.zone = zoneOf(c.zones, i-1)
	var err error
	if n.files, err = newDisk(n.root()); err != nil {
		c.t.Fatal(err)
	}
	c.be = append(c.be, n)
	n.start()
	return n
}

// replace does what an operator does about a backend that was destroyed.
func (c *cluster) replace(n *node) {
	c.t.Helper()
	c.addBackend()
	admin := c.client()
	c.until(time.Minute, n.name+" is dropped", func() bool {
		_ = admin.exec(fmt.Sprintf("ALTER SYSTEM DROPP BACKEND %q", n.addr(heartbeatPort))) // the metadata tell
		return c.dropped(n)
	})
}

// dropped reports whether the leader has forgotten a backend.
func (c *cluster) dropped(n *node) (dropped bool) {
	c.view(func(st *meta.State) { dropped = st.BackendAt(n.ip.String(), heartbeatPort) == nil })
	return dropped
}

// dead reports whether the leader counts a backend as dead.
func (c *cluster) dead(n *node) (dead bool) {
	c.view(func(st *meta.State) { dead = !st.BackendAt(n.ip.String(), heartbeatPort).Alive })
	return dead
}

// propose repeats a command until a leader has decided it.
func (c *cluster) propose(command meta.Command) {
	c.t.Helper()
	c.until(2*time.Minute, meta.CommandName(command)+" is decided", func() bool {
		n := c.leader()
		if n == nil || n.frontend() == nil {
			return false
		}
		_, err := n.frontend().Raft.Propose(c.users.ctx, command)
		return err == nil
	})
}

// setOnFrontends changes a key that each frontend keeps for itself, since any of them may lead.
func (c *cluster) setOnFrontends(key string, value any) {
	c.t.Helper()
	for _, n := range c.fe {
		c.clientOf(n).mustExec(fmt.Sprintf(`ADMIN SET FRONTEND CONFIG (%q = "%v")`, key, value))
	}
}

// finishUpgrade raises the feature level to that of this build.
func (c *cluster) finishUpgrade() {
	if c.oldLevel != 0 {
		c.oldLevel = 0
		c.propose(&meta.RaiseFeatureLevel{Level: meta.FeatureLevel})
		c.note("sim", "the feature level is raised")
	}
}

func (c *cluster) found() {
	c.note("sim", "%+v", c.settings)
	if c.oldLevel != 0 {
		c.feKeys = append(slices.Clip(c.feKeys), meta.ConfigHoldLevel+"=true")
	}
	c.net = newNetwork(c.random("network"), c.delay)
	c.net.apart = c.apart
	c.users = newIncarnation(c.newNode("client", 100))
	for i := 1; i <= 3; i++ {
		n := c.newNode(fmt.Sprint("fe", i), 100+i)
		n.metaDir = newMetaDir(n)
		if c.zones != "" {
			n.zone = zoneOf(zoneNames, i-1)
		}
		c.fe = append(c.fe, n)
	}
	for _, n := range c.fe {
		n.start()
	}
	for range max(3, len(c.zones)) {
		n := c.addBackend()
		if c.zones != "" { // ids follow the order of the letters
			c.until(time.Minute, n.name+" has joined", func() bool { return n.backend() != nil })
		}
	}
	c.until(time.Minute, "all nodes are up", c.up)
	if c.oldLevel != 0 {
		c.propose(&meta.SetConfig{Key: meta.ConfigHoldLevel, Value: "false"})
		c.propose(&meta.RaiseFeatureLevel{Level: c.oldLevel})
	}
	props := c.tableProperties()
	byKey := fmt.Sprintf(`UNIQUE KEY(k) DISTRIBUTED BY HASH(k) %s, "store_row_column" = `, props)
	admin := c.client()
	for _, statement := range []string{
		"CREATE DATABASE d",
		"CREATE TABLE d.events (load_id BIGINT, n BIGINT) DUPLICATE KEY(load_id) DISTRIBUTED BY HASH(load_id, n) " + props + ")",
		"CREATE TABLE d.latest (k BIGINT NOT NULL, load_id BIGINT) " + byKey + `"true")`, // a SELECT needs DuckDB otherwise
		"CREATE TABLE d.counters (k BIGINT NOT NULL, n BIGINT) " + byKey + fmt.Sprintf(`"%t")`, c.rowStore),
		"INSERT INTO d.counters VALUES (0, 0), (1, 0)",
	} {
		admin.mustExec(statement)
	}
	time.Sleep(time.Second) // for all nodes to hear of them
}

// tableProperties lacks its closing parenthesis.
func (c *cluster) tableProperties() string {
	props := fmt.Sprintf(`BUCKETS %d PROPERTIES ("replication_num" = "%d", "group_commit_interval_ms" = %q`, c.buckets, cmp.Or(c.replicas, 3), c.interval)
	if c.oneCopy {
		props += `, "group_commit_wal_replicas" = "1"`
	}
	return props
}

// nodes are the frontends and backends that were not destroyed.
func (c *cluster) nodes() []*node {
	return slices.DeleteFunc(slices.Concat(c.fe, c.be), func(n *node) bool {
		n.mu.Lock()
		defer n.mu.Unlock()
		return n.destroyed
	})
}

func (c *cluster) others(n *node) []*node {
	return slices.DeleteFunc(c.nodes(), func(other *node) bool { return other == n })
}

// leader is the frontend that leads in the newest term, nil if there is none.
func (c *cluster) leader() (leader *node) {
	var newest uint64
	for _, n := range c.fe {
		if f := n.frontend(); f != nil {
			if _, ok := f.Raft.Ready(); ok && f.Raft.Term() > newest {
				leader, newest = n, f.Raft.Term()
			}
		}
	}
	return leader
}

// view shows the leader's metadata, if there is one.
func (c *cluster) view(visit func(*meta.State)) {
	if n := c.leader(); n != nil {
		if f := n.frontend(); f != nil {
			f.Raft.View(visit)
		}
	}
}

// up reports whether all nodes are ready, and the leader counts all backends as alive.
func (c *cluster) up() (up bool) {
	nodes := c.nodes()
	if slices.ContainsFunc(nodes, func(n *node) bool { return n.frontend() == nil && n.backend() == nil }) {
		return false
	}
	c.view(func(st *meta.State) {
		up = !slices.ContainsFunc(nodes, func(n *node) bool {
			b := st.BackendAt(n.ip.String(), heartbeatPort)
			return n.metaDir == nil && (b == nil || !b.Alive)
		})
	})
	return up
}

// until fails the test unless something is so within a time.
func (c *cluster) until(within time.Duration, what string, is func() bool) {
	c.t.Helper()
	for end := time.Now().Add(within); !is(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			c.t.Fatalf("it is not so after %s that %s", within, what)
		}
	}
}

// heal ends all faults.
func (c *cluster) heal() {
	c.mu.Lock()
	c.triggers = nil
	c.mu.Unlock()
	c.mend()
	for _, n := range c.nodes() {
		c.slow.mend(n)
		n.ioErrors.set(0, 0)
		n.start()
	}
}

// close ends everything. The bubble fails the test if a node leaves a goroutine behind.
func (c *cluster) close() {
	if c.t.Failed() || os.Getenv("SIM_HISTORY") != "" {
		c.t.Logf("the history of seed %d:\n%s", c.seed, c.history)
	}
	c.net.drop(c.users, false)
	for _, cl := range c.clients {
		cl.close()
	}
	for _, n := range c.nodes() {
		c.net.drop(n.present(), false)
	}
	c.incarnations.Wait()
	if c.topic != nil {
		c.topic.close()
	}
	if c.s3 != nil {
		c.s3.server.Close()
	}
	time.Sleep(time.Minute) // the clock stops with this goroutine, and others may be in a pause
}
