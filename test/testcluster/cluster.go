package testcluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sync/errgroup"

	"dorisgo/be"
	"dorisgo/fe"
	"dorisgo/fe/admin"
	"dorisgo/fe/tabletsched"
	"dorisgo/groupcommit"
	"dorisgo/query/duck"
	"dorisgo/raftfsm"
	"dorisgo/rpc/peer"
	"dorisgo/storage"
)

// Options are what a cluster is made of.
type Options struct {
	// Dir takes the backends' directories.
	Dir       string
	Frontends int
	Backends  int
	// Roots is how many storage roots a backend has, 1 by default; FS is their
	// disk, by default the real one.
	Roots         int
	FS            func(backend int) vfs.FS
	Logger        *slog.Logger // nil discards
	GroupCommit   groupcommit.Options
	DefaultLimits admin.Limits
	// Faults gives the cluster timers that notice a silent node within seconds. A test must set it
	// to stop, kill or freeze a node. Without it no timer runs out, however busy the machine is.
	Faults bool
	// NoToken leaves the cluster without a cluster_token.
	NoToken bool
	// TuneFrontend and TuneBackend, if set, change a node's configuration before it starts.
	TuneFrontend func(*fe.Config)
	TuneBackend  func(*be.Config)
}

// Cluster is a running cluster. Its methods are for one goroutine.
type Cluster struct {
	opts  Options
	pipes peer.Pipes
	pools []*peer.Pool
	// FEs are the frontends; the first one founds the cluster and leads at first.
	FEs []*Frontend
	// BEs are the backends in the order of their ids.
	BEs []*Backend
	// port is the last one that was given to a pipe.
	port int
}

// Frontend is a frontend; Node is nil while it is stopped.
type Frontend struct {
	Node *fe.Node
	// MySQL is the address for clients, RPC that for nodes.
	MySQL, RPC string
}

// Backend is a backend; Node is nil while it is stopped.
type Backend struct {
	Node *be.Node
	// Roots are the storage roots to start with, AcceptLoss the UUIDs of those
	// whose loss is accepted.
	Roots      []string
	AcceptLoss []string

	dir  string
	beat int
	rpc  *freezer
}

// host is the name of every node; only MySQL listens on it.
const host = "127.0.0.1"

// heartbeat is the pause between a backend's heartbeats.
const heartbeat = 50 * time.Millisecond

// timers are the silence after which the leader is replaced, and that after which a backend counts as dead.
func (c *Cluster) timers() (electAfter, deadAfter time.Duration) {
	if c.opts.Faults {
		return 1500 * time.Millisecond, 10 * time.Second
	}
	return time.Hour, time.Hour
}

// schedulerLimits are those of a cluster whose times are short.
func schedulerLimits() tabletsched.Limits {
	l := tabletsched.DefaultLimits()
	l.HoleDelayMs, l.RepairDelayMs = 100, 2000
	return l
}

// Start starts a cluster. ctx bounds the start. On an error nothing stays.
func Start(ctx context.Context, o Options) (*Cluster, error) {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.DefaultLimits == (admin.Limits{}) {
		o.DefaultLimits = admin.Limits{ReplicationNum: 1, IntervalMs: 100, DataBytes: 64 << 20, MaxBuckets: 768, MaxRoutineLoads: 100}
	}
	c := &Cluster{opts: o, port: 20000}
	c.pipes.BufferBytes = 64 << 10 // a cluster has dozens of connections, and most carry little
	if err := c.start(ctx); err != nil {
		return nil, errors.Join(err, c.Stop(context.WithoutCancel(ctx)))
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context) error {
	if err := c.startFrontends(ctx); err != nil {
		return err
	}
	for range c.opts.Backends {
		if err := c.addBackend(ctx); err != nil {
			return err
		}
	}
	return nil
}

// pool makes the pool of one incarnation of a node.
func (c *Cluster) pool() *peer.Pool {
	token := "token"
	if c.opts.NoToken {
		token = ""
	}
	p := peer.NewPool(peer.NewSelf(token), &c.pipes)
	c.pools = append(c.pools, p)
	return p
}

func listen(ctx context.Context) (net.Listener, error) {
	return (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort(host, "0"))
}

// pipe makes an in-process address that was never used.
func (c *Cluster) pipe() (l net.Listener, port int) {
	c.port++
	return c.pipes.Listen(net.JoinHostPort(host, strconv.Itoa(c.port))), c.port
}

// startFrontends has the first frontend found the cluster alone, since only a single voter is elected
// without waiting for a timer. The others join, and get their votes at once instead of after some polls.
func (c *Cluster) startFrontends(ctx context.Context) error {
	c.FEs = make([]*Frontend, c.opts.Frontends)
	starts := make([]func() error, len(c.FEs))
	for i := range c.FEs {
		rpc, port := c.pipe()
		pool := c.pool()
		c.FEs[i] = &Frontend{RPC: net.JoinHostPort(host, strconv.Itoa(port))}
		starts[i] = func() error { return c.startFrontend(ctx, i, rpc, port, pool) }
	}
	if err := starts[0](); err != nil {
		return err
	}
	var g errgroup.Group
	for _, start := range starts[1:] {
		g.Go(start)
	}
	if err := g.Wait(); err != nil {
		return err
	}
	for _, f := range c.FEs[1:] {
		if err := c.FEs[0].Node.Raft.AddVoter(ctx, f.Node.Raft.ID()); err != nil {
			return fmt.Errorf("frontend %s gets no vote: %w", f.RPC, err)
		}
	}
	return nil
}

func (c *Cluster) startFrontend(ctx context.Context, i int, rpc net.Listener, port int, pool *peer.Pool) error {
	raft, err := listen(ctx)
	if err != nil {
		return err
	}
	mysql, err := listen(ctx)
	if err != nil {
		return errors.Join(err, raft.Close())
	}
	electAfter, deadAfter := c.timers()
	var rc raftfsm.Config
	rc.InMemory, rc.ServerID, rc.Listener = true, "fe"+strconv.Itoa(i), raft
	rc.HeartbeatTimeout, rc.ElectionTimeout, rc.LeaderLease = electAfter, electAfter, electAfter
	cfg := fe.Config{
		Raft: rc, Seeds: []string{c.FEs[0].RPC}, Expected: 1, Place: fe.Place{
			RaftAddr: raft.Addr().String(), Host: host, RPC: rpc, RPCPort: port, MySQL: mysql, Pool: pool, Version: "test", Logger: c.opts.Logger.With("node", rc.ServerID),
		},
		Settings: noSettings{}, Limits: func() admin.Limits { return c.opts.DefaultLimits },
		Heartbeat: heartbeat, DeadAfter: deadAfter, PollEvery: heartbeat, Scheduler: schedulerLimits, CompareEvery: 200 * time.Millisecond,
	}
	if c.opts.TuneFrontend != nil {
		c.opts.TuneFrontend(&cfg)
	}
	n, err := fe.Start(ctx, cfg)
	if err != nil {
		return fmt.Errorf("frontend %d: %w", i, err)
	}
	c.FEs[i].Node, c.FEs[i].MySQL = n, mysql.Addr().String()
	return nil
}

func (c *Cluster) addBackend(ctx context.Context) error {
	b := &Backend{dir: filepath.Join(c.opts.Dir, "be"+strconv.Itoa(len(c.BEs))), beat: 9050 + len(c.BEs)}
	for i := range max(c.opts.Roots, 1) {
		root := "storage"
		if i > 0 {
			root += strconv.Itoa(i + 1)
		}
		b.Roots = append(b.Roots, filepath.Join(b.dir, root))
	}
	for _, d := range append([]string{filepath.Join(b.dir, "wal")}, b.Roots...) {
		if err := os.MkdirAll(d, 0o755); err != nil {
			return err
		}
	}
	c.BEs = append(c.BEs, b)
	return c.StartBackend(ctx, len(c.BEs)-1)
}

// StartBackend starts a stopped backend on its directories.
func (c *Cluster) StartBackend(ctx context.Context, i int) (err error) {
	b := c.BEs[i]
	var fes []string // one: it names the others
	for _, f := range c.FEs {
		if f.Node != nil && len(fes) == 0 {
			fes = append(fes, f.RPC)
		}
	}
	rpc, port := c.pipe()
	b.rpc = &freezer{Listener: rpc}
	var fs vfs.FS
	if c.opts.FS != nil {
		fs = c.opts.FS(i)
	}
	pool := c.pool()
	cfg := be.Config{
		Place: be.Place{
			Host: host, HeartbeatPort: b.beat, RPC: b.rpc, RPCPort: port, Leader: peer.NewLeader(pool, fes), Pool: pool,
			AcceptLoss: b.AcceptLoss, Version: "test", Logger: c.opts.Logger.With("node", "be"+strconv.Itoa(i)),
		},
		FS: fs, Roots: b.Roots, WALDirs: []string{filepath.Join(b.dir, "wal")}, Groups: c.opts.GroupCommit, Heartbeat: heartbeat,
		Storage: storage.Options{MinFreeBytes: -1},
		Duck:    duck.Options{Dirs: b.Roots, TempDir: filepath.Join(b.dir, "tmp"), MemoryLimitBytes: 256 << 20, Threads: 1},
	}
	if c.opts.TuneBackend != nil {
		c.opts.TuneBackend(&cfg)
	}
	if b.Node, err = be.Start(ctx, cfg); err != nil {
		return fmt.Errorf("backend %d: %w", i, err)
	}
	return nil
}

// needFaults keeps a test from waiting an hour for the cluster to notice its fault.
func (c *Cluster) needFaults() {
	if !c.opts.Faults {
		panic("testcluster: a test that stops, kills or freezes a node must set Options.Faults")
	}
}

// StopBackend stops a backend gracefully; ctx bounds it.
func (c *Cluster) StopBackend(ctx context.Context, i int) error {
	c.needFaults()
	return c.stopBackend(ctx, i)
}

func (c *Cluster) stopBackend(ctx context.Context, i int) error {
	b := c.BEs[i]
	if b.Node == nil {
		return nil
	}
	n := b.Node
	b.Node = nil
	return n.Stop(ctx)
}

// KillBackend ends a backend without committing anything: open groups stay in
// their WALs.
func (c *Cluster) KillBackend(i int) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = c.StopBackend(ctx, i) // it says that something is left, as it should
}

// FreezeBackend makes a backend answer no one any more, or again. It continues to
// send heartbeats.
func (c *Cluster) FreezeBackend(i int, frozen bool) {
	c.needFaults()
	if frozen {
		c.BEs[i].rpc.freeze()
	} else {
		c.BEs[i].rpc.unfreeze()
	}
}

// StopFrontend stops a frontend for good; ctx bounds it.
func (c *Cluster) StopFrontend(ctx context.Context, i int) error {
	c.needFaults()
	return c.stopFrontend(ctx, i)
}

func (c *Cluster) stopFrontend(ctx context.Context, i int) error {
	f := c.FEs[i]
	if f.Node == nil {
		return nil
	}
	n := f.Node
	f.Node = nil
	return n.Stop(ctx)
}

// KillFrontend ends a frontend for good, without a word to the others.
func (c *Cluster) KillFrontend(i int) {
	c.needFaults()
	n := c.FEs[i].Node
	c.FEs[i].Node = nil
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	_ = n.Raft.Close(ctx)
	cancel()
	_ = n.Stop(ctx)
}

// Stop stops every node, backends first; ctx bounds each.
func (c *Cluster) Stop(ctx context.Context) error {
	var errs []error
	for i := range c.BEs {
		errs = append(errs, c.stopBackend(ctx, i))
	}
	for i := len(c.FEs) - 1; i >= 0; i-- {
		// A leader would hand over to a frontend that has just stopped, and wait for the election timer.
		if n := c.FEs[i].Node; n != nil && len(c.FEs) > 1 && n.Raft.IsLeader() {
			errs = append(errs, n.Raft.Close(ctx))
		}
		errs = append(errs, c.stopFrontend(ctx, i))
	}
	for _, p := range c.pools {
		p.Close()
	}
	return errors.Join(errs...)
}

// noSettings are an FE's configuration keys: none.
type noSettings struct{}

// List implements admin.Settings.
func (noSettings) List() [][2]string { return nil }

// Set implements admin.Settings.
func (noSettings) Set(key, _ string) error { return fmt.Errorf("unknown configuration key %q", key) }
