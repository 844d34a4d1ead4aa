package sim

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/be"
	"dorisgo/conf"
	"dorisgo/fe"
	"dorisgo/raftfsm"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/storage"
)

const (
	raftPort, feRPCPort, mysqlPort, feHTTPPort = 9010, 9020, 9030, 8030
	heartbeatPort, beRPCPort, beHTTPPort       = 9050, 9060, 8040
)

// The services that events name; peer has more.
const (
	mysqlService  = "mysql"
	httpService   = "http"
	writeService  = "write"
	beginService  = fepb.Frontend_Begin_FullMethodName
	commitService = fepb.Frontend_Commit_FullMethodName
)

// frontendService has all other calls of the leader, over one connection: heartbeats, take-overs,
// aborts, releases and the catalog.
var frontendService = fepb.Frontend_ServiceDesc.ServiceName

// node is a machine. Its methods are safe for concurrent use, and only stop waits.
type node struct {
	c    *cluster
	name string
	ip   netip.Addr
	// zone may change while the process does not run.
	zone string
	// minLevel, unless it is 0, is the floor of the build that it starts next.
	minLevel atomic.Uint32
	// off says that it has no power; the network's mu guards it.
	off bool
	// metaDir is a frontend's, nil on a backend, and holder the incarnation that has it open.
	metaDir *raftfsm.Memory
	holder  atomic.Pointer[incarnation]

	mu sync.Mutex
	// incarnation is the present or last one, and files what the next one of a backend starts with.
	incarnation *incarnation
	files       *vfs.MemFS
	destroyed   bool
	// leaving is set before a backend is dropped while it runs, which is a reason to end.
	leaving atomic.Bool
	// saturated has a backend's processors work all the time.
	saturated atomic.Bool
	// usedPercent is how full a backend's disk says that it is.
	usedPercent atomic.Uint64
	// capacity takes the place of that once it is set.
	capacity capacity
	// ioErrors says which calls of a backend's storage root fail.
	ioErrors ioErrors
}

// incarnation is a process from its start to its end.
type incarnation struct {
	node *node
	zone string
	// ctx ends when the process does. What its goroutines do afterwards reaches nobody.
	ctx    context.Context //nolint:containedctx // the lifetime of the process
	cancel context.CancelFunc
	// term is SIGTERM, and ended is closed when no goroutine is left.
	term, ended chan struct{}
	disk        *disk
	// metIOError excuses a backend that gives up.
	metIOError atomic.Bool
	// One of these is set once the process is ready.
	fe atomic.Pointer[fe.Node]
	be atomic.Pointer[be.Node]
}

func newIncarnation(n *node) *incarnation {
	l := &incarnation{node: n, zone: n.zone, term: make(chan struct{}, 1), ended: make(chan struct{})}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

func (l *incarnation) over() bool { return l.ctx.Err() != nil }

func (n *node) addr(port uint16) string { return netip.AddrPortFrom(n.ip, port).String() }

func (n *node) httpAddr() string {
	if n.metaDir != nil {
		return n.addr(feHTTPPort)
	}
	return n.addr(beHTTPPort)
}

// root is a backend's. The path exists on the real disk too: error logs and spools lie beside it.
func (n *node) root() string { return filepath.Join(n.c.dir, n.name) }

func (n *node) present() *incarnation {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.incarnation
}

// frontend is nil unless the node is a frontend that is ready, and backend likewise.
func (n *node) frontend() *fe.Node {
	if l := n.present(); !l.over() {
		return l.fe.Load()
	}
	return nil
}

func (n *node) backend() *be.Node {
	if l := n.present(); !l.over() {
		return l.be.Load()
	}
	return nil
}

// start starts the process, unless it runs or the machine was destroyed.
func (n *node) start() {
	n.mu.Lock()
	defer n.mu.Unlock()
	last := n.incarnation
	if n.destroyed || last != nil && !last.over() {
		return
	}
	n.c.note("fault", "%s starts", n.name)
	l := newIncarnation(n)
	n.incarnation = l
	n.c.net.powerOn(n)
	if n.metaDir == nil {
		l.disk = &disk{MemFS: n.files, incarnation: l, mounted: time.Now()}
	}
	n.c.incarnations.Go(func() {
		defer close(l.ended)
		if last != nil && n.metaDir != nil {
			<-last.ended
		}
		n.holder.Store(l)
		l.run()
	})
}

// kill is kill -9: connections close, and the disk keeps all that was written.
func (n *node) kill() { n.present().end("is killed", false) }

// powerOff leaves connections open and silent, and loses what was not synced.
func (n *node) powerOff() { n.present().end("loses power", true) }

// destroy ends a machine for good, with its disk.
func (n *node) destroy() {
	n.present().end("is destroyed", true)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.destroyed = true
}

// stop is SIGTERM, and returns when the process has ended.
func (n *node) stop() {
	n.c.note("fault", "%s is told to stop", n.name)
	l := n.present()
	if n.frontend() == nil && n.backend() == nil {
		n.kill()
	}
	select {
	case l.term <- struct{}{}:
	default:
	}
	<-l.ctx.Done()
}

func (l *incarnation) end(how string, powerOff bool) {
	n := l.node
	n.mu.Lock()
	defer n.mu.Unlock()
	if l.over() {
		return
	}
	n.c.note("fault", "%s %s", n.name, how)
	// The network first: whatever was acknowledged is then on the disk that is copied.
	n.c.net.drop(l, powerOff)
	var err error
	switch {
	case l.disk == nil:
	case powerOff:
		n.files, err = l.disk.afterPowerOff(n.c.random(n.name + " disk"))
	default:
		n.files, err = l.disk.afterKill()
	}
	if err != nil {
		n.c.problem("cannot copy the disk of %s: %v", n.name, err)
	}
}

// process is a frontend or a backend that has started.
type process interface {
	Failed() <-chan error
	Stop(context.Context) error
}

// stopTime is how long a process has after SIGTERM.
const stopTime = 30 * time.Second

func (l *incarnation) run() {
	self := peer.NewSelf("token")
	self.Network = l.dial
	pool := peer.NewPool(self, nil)
	defer pool.Close()
	start := l.startBackend
	if l.node.metaDir != nil {
		start = l.startFrontend
	}
	p, err := start(pool, l.node.c.history.logger(l))
	if err != nil {
		l.exit(err)
		return
	}
	select {
	case <-l.ctx.Done():
	case <-l.term:
	case err := <-p.Failed():
		l.exit(err)
	}
	ctx, cancel := context.WithTimeout(l.ctx, stopTime)
	defer cancel()
	if err := p.Stop(ctx); err != nil && !l.over() {
		l.node.c.note(l.node.name, "stops with %v", err)
	}
	l.end("has stopped", false)
	// A backend leaves its storage open if a request outlasts its stop, since the process ends.
	if b := l.be.Load(); b != nil && len(b.Engine.Roots()) > 0 {
		time.Sleep(time.Minute)
		_, _ = b.WALs.Close(), b.Engine.Close() // nobody reads this disk again
	}
}

// exit is the end of a process that gives up. Of the faults here, only a disk that fails, hangs for good or was full is a reason.
func (l *incarnation) exit(err error) {
	switch {
	case l.over():
	case l.node.leaving.Load() && strings.Contains(err.Error(), "was dropped from the cluster"):
		l.node.destroy()
	case l.node.c.slow.hangs(l.node) && strings.Contains(err.Error(), "the disk hangs"):
		l.end("exits, since its disk hangs", false)
	case errors.Is(err, storage.ErrRoom) && l.node.capacity.total.Load() > 0:
		l.end("restarts, since its disk has room again", false)
		l.node.start()
	case l.metIOError.Load() && strings.Contains(err.Error(), syscall.EIO.Error()):
		l.end("exits, since its disk fails", false)
	default:
		l.node.c.problem("%s ends by itself: %v", l.node.name, err)
		l.end("exits", false)
	}
}

func (c *cluster) seeds() string {
	var addrs []string
	for _, n := range c.fe {
		addrs = append(addrs, n.addr(feRPCPort))
	}
	return strings.Join(addrs, ",")
}

func (l *incarnation) startFrontend(pool *peer.Pool, log *slog.Logger) (process, error) {
	n, c, keys := l.node, l.node.c, conf.DefaultFE()
	sets := append([]string{"frontends=" + c.seeds(), "metadata_compare_interval_second=5", "zone=" + l.zone, noPasswords, plainHTTP}, c.feKeys...)
	if _, err := keys.Load(conf.Source{Sets: sets}); err != nil {
		return nil, err
	}
	cfg, err := fe.Configure(keys, fe.Place{
		Host: n.ip.String(), RaftAddr: n.addr(raftPort), RaftListener: l.listen(raftPort), RPC: l.listen(feRPCPort), RPCPort: feRPCPort,
		MySQL: l.listen(mysqlPort), HTTP: l.listen(feHTTPPort), Pool: pool, Version: "sim", Logger: log,
	})
	if err != nil {
		return nil, err
	}
	cfg.ProbedFS, cfg.TxnMemory = l.probedFS(), c.txnMemory
	r := &cfg.Raft
	r.InMemory, r.Memory, r.ServerID, r.CommitTimeout = true, n.metaDir, n.name, c.commitTimeout
	r.MinLevel = n.minLevel.Load()
	if c.locks != nil {
		r.OnLock = c.locks.watch
	}
	if c.snapshotEvery > 0 {
		r.SnapshotEntries, r.TrailingEntries, r.SnapshotInterval = c.snapshotEvery, c.snapshotEvery/2, time.Second
	}
	started, err := fe.Start(l.ctx, cfg)
	l.fe.Store(started)
	return started, err
}

func (l *incarnation) startBackend(pool *peer.Pool, log *slog.Logger) (process, error) {
	n, c, keys := l.node, l.node.c, conf.DefaultBE()
	sets := append([]string{"storage_root_path=" + n.root(), "group_commit_wal_path=" + walDir, "zone=" + l.zone, noPasswords, plainHTTP}, c.beKeys...)
	if _, err := keys.Load(conf.Source{Sets: sets}); err != nil {
		return nil, err
	}
	cfg, err := be.Configure(keys, be.Place{
		Host: n.ip.String(), HeartbeatPort: heartbeatPort, RPC: l.listen(beRPCPort), RPCPort: beRPCPort, HTTP: l.listen(beHTTPPort),
		Leader: peer.NewLeader(pool, strings.Split(c.seeds(), ",")[:len(c.fe)-c.unnamedFrontends]), Pool: pool, Version: "sim", Logger: log,
	})
	if err != nil {
		return nil, err
	}
	cfg.FS, cfg.NoQueries = errorfs.Wrap(l.disk, errorfs.InjectorFunc(l.injectIOError)), true
	cfg.QueryStandIn = c.answerQuery
	cfg.MinLevel = n.minLevel.Load()
	cfg.DialKafka, cfg.DialS3 = l.dial, l.dial
	cfg.CPUTime = func() time.Duration {
		if n.saturated.Load() {
			return time.Since(c.history.began)
		}
		return 0
	}
	s := &cfg.Storage
	s.BallastBytes, s.MemTableBytes, s.CacheBytes = -1, 256<<10, 1<<20
	s.SyncAtOnce = true
	s.Fatal = func(_, msg string) { l.exit(fmt.Errorf("its storage fails: %s", msg)) }
	started, err := be.Start(l.ctx, cfg)
	l.be.Store(started)
	return started, err
}

// The clients have hosts of their own, at addresses that count as public, and no passwords.
const noPasswords, plainHTTP = "passwordless_from=192.0.2.0/24", "plain_http_from=192.0.2.0/24"
