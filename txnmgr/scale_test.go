package txnmgr

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/value"
)

// The times that the simulated parts of a cluster take.
const (
	entryTime = time.Millisecond // an entry of the raft log
	replyTime = time.Millisecond // a publish order
	// A client writes its rowsets for up to writeTime before each commit.
	writeTime = 4 * time.Millisecond
	beatTime  = time.Second // between a backend's heartbeats
)

// scaled is a leader with the real state machine, whose log and backends only take time.
type scaled struct {
	tb     testing.TB
	m      *Manager
	tables []*meta.Table
	orders atomic.Int64

	proposals chan *proposal
	mu        sync.RWMutex
	st        *meta.State
	index     uint64

	backends map[int64]*scaledBackend
}

type proposal struct {
	entry []byte
	res   meta.Result
	done  chan error
}

// scaledBackend has the versions that a backend has published since its last heartbeat, by partition.
type scaledBackend struct {
	mu        sync.Mutex
	published map[int64]int64
}

// newScaled starts a leader. Each tablet has three replicas, on backends chosen at random.
func newScaled(tb testing.TB, backends, tables, buckets int, memory int64) *scaled {
	c := &scaled{tb: tb, st: meta.New(), proposals: make(chan *proposal, backends+tables), backends: map[int64]*scaledBackend{}}
	c.do(&meta.InitCluster{ClusterID: "c", MetaEpoch: 1})
	c.do(&meta.RaiseFeatureLevel{Level: meta.FeatureLevel})
	c.do(&meta.CreateDatabase{Name: "d"})
	ids := make([]int64, backends)
	for i := range ids {
		ids[i] = c.do(&meta.RegisterBackend{
			UUID: fmt.Sprint(i), Host: fmt.Sprint("be", i), HeartbeatPort: 9050, WALsReported: true, FeatureLevel: meta.FeatureLevel,
			Dirs: []meta.BackendDir{{UUID: fmt.Sprint("root", i), Path: "/r"}},
		}).ID
		c.backends[ids[i]] = &scaledBackend{published: map[int64]int64{}}
	}
	rng := rand.New(rand.NewPCG(1, 1))
	for i := range tables {
		p := &meta.Partition{Name: "p"}
		for range buckets {
			on := rng.Perm(backends)
			p.Tablets = append(p.Tablets, &meta.Tablet{Replicas: []meta.Replica{{BackendID: ids[on[0]]}, {BackendID: ids[on[1]]}, {BackendID: ids[on[2]]}}})
		}
		c.tables = append(c.tables, c.st.Table(c.do(&meta.CreateTable{DB: "d", Table: &meta.Table{
			Name: fmt.Sprint("t", i), Keys: meta.DuplicateKeys, DistCols: []int{0}, Buckets: buckets, HashVersion: 1, SchemaVersion: 1, NextColumnID: 1,
			Columns: []meta.Column{{Name: "k", Type: value.Type{Kind: value.Int}, Key: true}},
			Props:   meta.Properties{ReplicationNum: 3}, Partitions: []*meta.Partition{p},
		}}).ID))
	}
	c.m = New(Config{Node: c, Orders: c, Memory: memory, Logger: slog.New(slog.DiscardHandler)})
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { c.runLog(ctx) })
	wg.Go(func() { c.m.Lead(ctx, 1) })
	for i, id := range ids {
		wg.Go(func() {
			retry.Sleep(ctx, beatTime*time.Duration(i)/time.Duration(backends))
			for range retry.Every(ctx, beatTime) {
				c.beat(ctx, id)
			}
		})
	}
	tb.Cleanup(func() {
		cancel()
		wg.Wait()
	})
	return c
}

func (c *scaled) apply(cmd meta.Command) (meta.Result, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.index++
	return c.st.Apply(c.index, cmd)
}

func (c *scaled) do(cmd meta.Command) meta.Result {
	res, err := c.apply(cmd)
	if err != nil {
		c.tb.Errorf("%s: %v", meta.CommandName(cmd), err)
	}
	return res
}

// runLog keeps one entry in flight, which the commands that have arrived by then share.
func (c *scaled) runLog(ctx context.Context) {
	for {
		var shared []*proposal
		for len(shared) == 0 || len(c.proposals) > 0 {
			select {
			case p := <-c.proposals:
				shared = append(shared, p)
			case <-ctx.Done():
				return
			}
		}
		time.Sleep(entryTime)
		for _, p := range shared {
			commands, err := meta.DecodeEntry(p.entry)
			if err == nil {
				p.res, err = c.apply(commands[0])
			}
			p.done <- err
		}
	}
}

// Propose implements Node.
func (c *scaled) Propose(ctx context.Context, cmd meta.Command) (meta.Result, error) {
	entry, err := meta.EncodeCommand(cmd, meta.FeatureLevel)
	if err != nil {
		return meta.Result{}, err
	}
	p := &proposal{entry: entry, done: make(chan error, 1)}
	for queue := c.proposals; ; queue = nil {
		select {
		case queue <- p:
		case err := <-p.done:
			return p.res, err
		case <-ctx.Done():
			return meta.Result{}, ctx.Err()
		}
	}
}

// View implements Node.
func (c *scaled) View(f func(*meta.State)) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	f(c.st)
}

// AppliedIndex implements Node.
func (c *scaled) AppliedIndex() (index uint64) {
	c.View(func(s *meta.State) { index = s.Index() })
	return index
}

// Publish implements Orders. Encoding the order is the leader's work, and so counts.
func (c *scaled) Publish(_ context.Context, be *meta.Backend, r *bepb.PublishRequest) (*bepb.PublishReply, error) {
	c.orders.Add(1)
	if _, err := proto.Marshal(r); err != nil {
		return nil, err
	}
	time.Sleep(replyTime)
	reply, b := &bepb.PublishReply{DoneTxnIds: make([]int64, len(r.Versions))}, c.backends[be.ID]
	b.mu.Lock()
	defer b.mu.Unlock()
	for i, v := range r.Versions {
		b.published[v.PartitionId], reply.DoneTxnIds[i] = v.Version, v.TxnId
	}
	return reply, nil
}

// beat reports as durable what a backend has published.
func (c *scaled) beat(ctx context.Context, id int64) {
	b, report := c.backends[id], &meta.ReportDurable{BackendID: id, BootEpoch: 1}
	b.mu.Lock()
	for partition, version := range b.published {
		report.Versions = append(report.Versions, meta.DurableVersion{PartitionID: partition, Version: version})
	}
	clear(b.published)
	b.mu.Unlock()
	if len(report.Versions) == 0 {
		return
	}
	if _, err := c.Propose(ctx, report); err != nil && ctx.Err() == nil {
		c.tb.Error(err)
	}
}

// commit begins a transaction, and commits one row into a table. The begin takes no entry of its own.
func (c *scaled) commit(t *meta.Table, n int64, rng *rand.Rand) {
	id := c.do(&meta.BeginTxn{DBID: t.DBID, TableID: t.ID, TableEpoch: t.Epoch, SchemaVersion: t.SchemaVersion, Label: fmt.Sprint("l", n), TimeoutMs: 600_000}).ID
	commit := oneRow(t, rng)
	commit.TxnID = id
	if out, err := c.m.Commit(context.Background(), commit, time.Minute); err != nil || out.State != txn.Visible {
		c.tb.Errorf("transaction %d is %s: %v", id, out.State, err)
	}
}

func oneRow(t *meta.Table, rng *rand.Rand) *meta.CommitTxn {
	p := t.Partitions[0]
	tablet := p.Tablets[rng.IntN(len(p.Tablets))]
	tc := txn.TabletCommit{TabletID: tablet.ID, Rows: 1}
	for _, r := range tablet.Replicas {
		tc.Backends = append(tc.Backends, r.BackendID)
	}
	return &meta.CommitTxn{LoadedRows: 1, Small: true, Partitions: []txn.PartitionCommit{{PartitionID: p.ID, Tablets: []txn.TabletCommit{tc}}}}
}

// load makes so many commits, with one client for each table.
func (c *scaled) load(commits int) {
	var begun atomic.Int64
	var clients sync.WaitGroup
	for i, t := range c.tables {
		clients.Go(func() {
			rng := rand.New(rand.NewPCG(2, uint64(i)))
			for n := begun.Add(1); n <= int64(commits); n = begun.Add(1) {
				time.Sleep(time.Duration(rng.Int64N(int64(writeTime))))
				c.commit(t, n, rng)
			}
		})
	}
	clients.Wait()
}

// processTime is the CPU time of the process so far, which other programs' load hardly changes.
func processTime(tb testing.TB) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		tb.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkLeader measures what a one-row commit costs the leader (docs/internals/resources.md#the-leader).
func BenchmarkLeader(b *testing.B) {
	for _, size := range []struct{ backends, buckets, tables int }{
		{3, 10, 100}, {30, 10, 100}, {300, 10, 100}, {3, 100, 100}, {30, 100, 100}, {300, 100, 100}, {3, 10, 1}, {300, 10, 1},
	} {
		b.Run(fmt.Sprintf("backends=%d/buckets=%d/tables=%d", size.backends, size.buckets, size.tables), func(b *testing.B) {
			c := newScaled(b, size.backends, size.tables, size.buckets, 0)
			b.ResetTimer()
			before := processTime(b)
			c.load(b.N)
			b.ReportMetric(float64((processTime(b)-before).Microseconds())/float64(b.N), "cpu-µs/commit")
			b.ReportMetric(float64(c.orders.Load())/float64(b.N), "orders/commit")
		})
	}
}
