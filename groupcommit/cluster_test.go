package groupcommit

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/groupcommit/wal"
	"dorisgo/groupcommit/witness"
	"dorisgo/meta"
)

// cluster is backends that keep copies for each other, over a network in memory. The tables'
// replicas are on one more backend, which never fails and keeps no copies.
type cluster struct {
	*fsm
	holders []*machine
	// onSend may delay a message; false loses it.
	onSend atomic.Pointer[func(from *machine, kind witness.Kind) bool]
}

// machine is a backend through all its incarnations.
type machine struct {
	*node
	c          *cluster
	name, host string
	id         int64
	disk       *vfs.MemFS
	// onDisk and onCall come before each file operation and each call of the sink; onReply follows that.
	onDisk          atomic.Pointer[func(errorfs.Op) error]
	onCall, onReply atomic.Pointer[func(op string) error]
	logged          func(message string) []map[string]any

	mu    sync.Mutex
	up    *node
	conns []*pipe
}

// newCluster starts a backend on each host. The first one's witness is the second.
func newCluster(t testing.TB, hosts ...string) *cluster {
	f := newFSM(t)
	f.backend = f.do(&meta.RegisterBackend{UUID: "u", Host: "h", FeatureLevel: meta.MinLevel}).ID
	c := &cluster{fsm: f}
	for i, host := range hosts {
		c.holders = append(c.holders, &machine{c: c, name: string(rune('a' + i)), host: host, disk: vfs.NewCrashableMem()})
	}
	for _, m := range c.holders {
		m.start()
	}
	return c
}

// twoHolders runs a test with an origin and its witness, and checks that nothing is left after it.
func twoHolders(t *testing.T, test func(t *testing.T, c *cluster, a, w *machine)) {
	t.Helper()
	bubble(t, func(t *testing.T) {
		c := newCluster(t, "h1", "h2")
		defer c.end()
		test(t, c, c.holders[0], c.holders[1])
		c.settle()
	})
}

// twoCopies is testTable with a witness.
func twoCopies(id int64) *meta.Table {
	tb := testTable(id)
	tb.Props.ReplicationNum = 3
	return tb
}

func hook[T any](p *atomic.Pointer[func(T) error], arg T) error {
	if f := p.Load(); f != nil {
		return (*f)(arg)
	}
	return nil
}

func set[F any](p *atomic.Pointer[F], f F) { p.Store(&f) }

// failing makes calls of the sink fail: those that are named, or all.
func failing(ops ...string) func(string) error {
	return func(op string) error {
		if len(ops) == 0 || slices.Contains(ops, op) {
			return errBroken
		}
		return nil
	}
}

// lose loses messages of some kinds.
func (c *cluster) lose(kinds ...witness.Kind) {
	set(&c.onSend, func(_ *machine, kind witness.Kind) bool { return !slices.Contains(kinds, kind) })
}

func (m *machine) register(wals *wal.Manager) *sink {
	labels, err := wals.Groups(context.Background())
	if err != nil {
		m.c.t.Fatal(err)
	}
	m.c.mu.Lock()
	defer m.c.mu.Unlock()
	r := &meta.RegisterBackend{UUID: m.name, Host: m.host, WALsReported: true, WALFirst: true, WALLabels: labels, FeatureLevel: meta.MinLevel}
	if b := m.c.state.BackendByUUID(m.name); b != nil {
		r.LastBootEpoch = b.BootEpoch
	}
	res, err := m.c.apply(r)
	if err != nil {
		m.c.t.Fatal(err)
	}
	m.id = res.ID
	return &sink{fsm: m.c.fsm, id: res.ID, incarnation: res.BootEpoch}
}

func (m *machine) start() {
	var running atomic.Bool
	started := make(chan struct{})
	disk := errorfs.Wrap(m.disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if !running.Load() {
			return nil
		}
		return hook(&m.onDisk, op)
	}))
	m.node = startWith(m.c.t, disk, m.register, func(n *node, o *Options) {
		o.Cluster, o.BackendUUID, o.BackendID, o.BootEpoch = view{m, n, started}, m.name, m.id, n.sink.incarnation
		o.Rand.(*countRand).n.Add(uint64(m.id) << 32)
		m.logged = logLines(o)
		n.sink.before = func(_ context.Context, op string, _ Txn) error { return hook(&m.onCall, op) }
		n.sink.after = func(_ context.Context, op string, _ Txn) error { return hook(&m.onReply, op) }
	})
	running.Store(true)
	m.mu.Lock()
	m.up = m.node
	m.mu.Unlock()
	close(started)
	m.c.announce()
}

func (m *machine) running() *node {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.up
}

// disconnect breaks the machine's connections.
func (m *machine) disconnect(down bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range m.conns {
		p.Close()
	}
	if m.conns = nil; down {
		m.up = nil
	}
}

// crash is a power cut, of which the leader does not know yet.
func (m *machine) crash() {
	m.sink.cut.Store(true)
	m.disconnect(true)
	disk := m.disk.CrashClone(vfs.CrashCloneCfg{})
	m.die()
	m.disk = disk
}

// destroy is a crash that takes the disk along.
func (m *machine) destroy() {
	m.crash()
	m.disk = vfs.NewCrashableMem()
}

// countAs has the leader think the backend alive or dead.
func (m *machine) countAs(alive bool) {
	synctest.Wait() // or a holder that is just asking would look again only in a second
	m.c.do(&meta.SetBackendAlive{ID: m.id, BootEpoch: m.sink.incarnation, Alive: alive})
	m.c.announce()
}

// files are the paths of the WALs in place and in quarantine.
func (m *machine) files() (paths []string) {
	list, err := wal.List(context.Background(), m.disk, "/wal")
	if err != nil {
		m.c.t.Fatal(err)
	}
	for _, f := range list {
		paths = append(paths, f.Path)
	}
	return paths
}

// announce is a change of the catalog.
func (c *cluster) announce() {
	for _, m := range c.holders {
		if n := m.running(); n != nil {
			n.Review()
			n.Retry()
		}
	}
}

// settle mends everything, and checks that no file and no record is left after a while.
func (c *cluster) settle() {
	c.t.Helper()
	c.onSend.Store(nil)
	for _, m := range c.holders {
		m.onDisk.Store(nil)
		m.onCall.Store(nil)
		m.onReply.Store(nil)
	}
	for _, m := range c.holders {
		if m.running() == nil {
			m.start()
		}
		m.countAs(true)
	}
	time.Sleep(5 * time.Minute)
	for _, m := range c.holders {
		if left := slices.DeleteFunc(m.files(), func(path string) bool { return strings.HasSuffix(path, ".torn") }); len(left) > 0 {
			c.t.Errorf("%s still has %v", m.name, left)
		}
		if used, _ := m.Memory(); used != 0 || m.wals.Space()[0].Used != 0 || m.wals.Copies() != 0 {
			c.t.Errorf("%s still holds %d bytes of memory and %v", m.name, used, m.wals.Space())
		}
	}
	if all, _ := c.groups(); all > 0 {
		c.t.Errorf("%d group records are left", all)
	}
}

func (c *cluster) end() {
	for _, m := range c.holders {
		if m.running() != nil {
			m.crash()
		}
	}
	synctest.Wait()
}

// view is the Cluster of one incarnation.
type view struct {
	m *machine
	n *node
	// started is closed once the incarnation is on the network. Its recovery dials before that.
	started chan struct{}
}

func (v view) Backends() []*meta.Backend {
	c := v.m.c
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.state.Backends()), func(b *meta.Backend) bool { return b.ID == c.backend })
}

func (v view) Dial(_ context.Context, b *meta.Backend) (witness.Conn, error) {
	<-v.started
	to := v.m.c.holders[b.UUID[0]-'a']
	there, back, ended := make(chan []byte, 1024), make(chan []byte, 1024), make(chan struct{})
	end := sync.OnceFunc(func() { close(ended) })
	near, far := &pipe{v.m, there, back, ended, end}, &pipe{to, back, there, ended, end}
	server := to.attach(far)
	if server == nil || v.m.attach(near) != v.n {
		end()
		return nil, errors.New("connection refused")
	}
	go server.ServeCopies(far)
	return near, nil
}

func (m *machine) attach(p *pipe) *node {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.conns = append(m.conns, p)
	return m.up
}

// pipe is one end of a witness.Conn.
type pipe struct {
	at      *machine
	out, in chan []byte
	ended   chan struct{}
	end     func()
}

func (p *pipe) Send(_ context.Context, encode ...func([]byte) ([]byte, error)) error {
	for _, f := range encode {
		b, err := f(nil)
		if err != nil {
			return err
		}
		if pass := p.at.c.onSend.Load(); pass != nil && !(*pass)(p.at, witness.Kind(b[0])) {
			continue
		}
		if closed(p.ended) {
			return io.ErrClosedPipe
		}
		p.out <- b
	}
	return nil
}

func (p *pipe) Recv() ([]byte, error) {
	select {
	case b := <-p.in:
		return b, nil
	case <-p.ended:
		return nil, io.EOF
	}
}

func (p *pipe) Close() { p.end() }
