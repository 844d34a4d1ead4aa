package rpc

import (
	"context"
	"log/slog"
	"sync"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/fe/reports"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/txnmgr"
	"dorisgo/value"
)

// node is the replicated state of one FE; another one leads unless leads is
// set.
type node struct {
	t testing.TB

	mu      sync.Mutex
	st      *meta.State
	index   uint64
	changed chan struct{}
	leads   bool
	cut     bool // it hears from no leader
	// unready: it was elected and has not passed the barrier of its term.
	unready bool
	// deposed: another one leads, and it has not heard of it.
	deposed bool
	// lapsed: its read lease has ended too.
	lapsed bool

	log Log
	Partitions
	// needed is why no backend may leave.
	needed error
}

func newNode(t testing.TB) *node { return newNodeIn(t, 3) }

// newNodeIn is a node of a cluster in a meta epoch.
func newNodeIn(t testing.TB, metaEpoch uint64) *node {
	n := &node{t: t, st: meta.New(), changed: make(chan struct{}), leads: true}
	n.do(&meta.InitCluster{ClusterID: "c", MetaEpoch: metaEpoch})
	return n
}

// Propose implements Node.
func (n *node) Propose(_ context.Context, c meta.Command) (meta.Result, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.leads {
		return meta.Result{}, doriserr.New(doriserr.NotLeader, "FE is not master")
	}
	n.index++
	res, err := n.st.Apply(n.index, c)
	close(n.changed)
	n.changed = make(chan struct{})
	return res, err
}

func (n *node) do(c meta.Command) meta.Result {
	n.t.Helper()
	res, err := n.Propose(context.Background(), c)
	if err != nil {
		n.t.Fatalf("%s: %v", meta.CommandName(c), err)
	}
	return res
}

// View implements Node.
func (n *node) View(f func(*meta.State)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f(n.st)
}

// Changed implements Node.
func (n *node) CatalogChanged() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.changed
}

// AppliedIndex implements Node.
func (n *node) AppliedIndex() uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.index
}

// Leader implements Node.
func (n *node) Leader() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case n.cut:
		return ""
	case n.leads:
		return "self"
	}
	return "other"
}

// IsLeader implements Node.
func (n *node) IsLeader() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leads
}

// Ready implements Node.
func (n *node) Ready() (index uint64, ok bool) { return n.AppliedIndex(), n.IsLeader() && !n.unready }

// StateHash implements Node.
func (n *node) StateHash() (index uint64, sum []byte) { return 0, nil }

// HashOfMost implements Node.
func (n *node) HashOfMost(uint64, []byte) {}

// Term implements Node.
func (n *node) Term() uint64 { return 7 }

// ReadIndex implements Node.
func (n *node) ReadIndex(_ context.Context, strong bool) (uint64, error) {
	index, ok := n.Ready()
	if !ok || n.deposed && (strong || n.lapsed) {
		return 0, doriserr.New(doriserr.NotLeader, "FE is not master")
	}
	return index, nil
}

// CatchUp implements Node.
func (n *node) CatchUp(ctx context.Context, strong bool) error {
	if !n.IsLeader() {
		return nil // another one leads
	}
	_, err := n.ReadIndex(ctx, strong)
	return err
}

func (n *node) setCut(cut bool) {
	n.mu.Lock()
	n.cut = cut
	n.mu.Unlock()
}

func (n *node) setLeads(leads bool) {
	n.mu.Lock()
	n.leads = leads
	n.mu.Unlock()
}

// Publish implements txnmgr.Orders: nobody publishes.
func (n *node) Publish(context.Context, *meta.Backend, *bepb.PublishRequest) (*bepb.PublishReply, error) {
	return nil, doriserr.New(doriserr.Unknown, "no backend is there")
}

func newServer(n *node) *Server {
	log := slog.New(slog.DiscardHandler)
	return New(Config{
		Node: n, LeaderAddr: func() string { return "fe2:9020" }, Txns: txnmgr.New(txnmgr.Config{Node: n, Orders: n, Logger: log}),
		Reports: reports.New(n), Router: &router.Router{}, Logger: log, Log: n.log, Partitions: n,
	})
}

// table is a table for CreateTable on one backend.
func table(name string, backend int64) *meta.Table {
	return &meta.Table{
		Name: name, Keys: meta.DuplicateKeys, DistCols: []int{0}, Buckets: 2, HashVersion: 1, SchemaVersion: 1, NextColumnID: 1,
		Columns: []meta.Column{{Name: "k", Type: value.Type{Kind: value.Int}, Key: true}}, Props: meta.Properties{ReplicationNum: 1},
		Partitions: []*meta.Partition{{Name: name, Tablets: []*meta.Tablet{
			{Replicas: []meta.Replica{{BackendID: backend}}}, {Bucket: 1, Replicas: []meta.Replica{{BackendID: backend}}},
		}}},
	}
}

func (n *node) tableByName(db, name string) (t *meta.Table) {
	n.View(func(s *meta.State) {
		if d := s.DatabaseByName(db); d != nil {
			t = s.TableByName(d.ID, name)
		}
	})
	return t
}

// CheckDecommission implements Partitions.
func (n *node) CheckDecommission(...*meta.Backend) error { return n.needed }
