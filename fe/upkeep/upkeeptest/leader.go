// Package upkeeptest fakes the leader for the tests of upkeep. It has the real metadata and reports, but no raft, no
// backend and no goroutine, so days pass in a moment under testing/synctest.
package upkeeptest

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"dorisgo/fe/access"
	"dorisgo/fe/reports"
	"dorisgo/fe/upkeep"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// Leader has three backends and the database d, in UTC.
type Leader struct {
	access.Node // nil, since upkeep needs only the methods below
	upkeep.Env
	T          *testing.T
	Config     upkeep.Limits
	BackendIDs []int64
	State      *meta.State
	mu         sync.Mutex
}

// New returns a Leader at a feature level.
func New(t *testing.T, level uint32) *Leader {
	l := &Leader{T: t, State: meta.New()}
	l.Env = upkeep.Env{Catalog: &access.Catalog{Node: l}, Changer: l, Reports: reports.New(l), Limits: func() upkeep.Limits { return l.Config }, Logger: slog.New(slog.DiscardHandler)}
	l.Do(&meta.InitCluster{ClusterID: "c"})
	for _, host := range []string{"be0", "be1", "be2"} {
		l.BackendIDs = append(l.BackendIDs, l.Do(&meta.RegisterBackend{UUID: host, Host: host, FeatureLevel: meta.FeatureLevel}).ID)
	}
	l.Do(&meta.RaiseFeatureLevel{Level: level})
	l.Do(&meta.SetGlobalVar{Name: "time_zone", Value: "UTC"})
	l.Do(&meta.CreateDatabase{Name: "d"})
	return l
}

// IsLeader is always true.
func (*Leader) IsLeader() bool { return true }

// AppliedIndex is that of the last command.
func (l *Leader) AppliedIndex() uint64 { return meta.Read(l, (*meta.State).Index) }

// View locks the State for f.
func (l *Leader) View(f func(*meta.State)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f(l.State)
}

// Propose applies a command at once.
func (l *Leader) Propose(_ context.Context, c meta.Command) (res meta.Result, err error) {
	meta.Stamp(c, time.Now().UnixMilli())
	l.View(func(st *meta.State) { res, err = st.Apply(st.Index()+1, c) })
	return res, err
}

// Change is Propose.
func (l *Leader) Change(ctx context.Context, c meta.Command) (meta.Result, error) {
	return l.Propose(ctx, c)
}

// Do applies a command that must succeed.
func (l *Leader) Do(c meta.Command) meta.Result { return Must(l.Propose(l.T.Context(), c)) }

// Must is for the steps that set a test up. It panics, since they may run in any goroutine.
func Must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

// Create makes table d.t, with a DATE column and the Days from one to another.
func (l *Leader) Create(keys meta.KeysType, props meta.Properties, from, to int) *meta.Table {
	props.ReplicationNum = 3
	t := &meta.Table{
		Name: "t", Keys: keys, Props: props, Buckets: 1, SchemaVersion: 1, Columns: []meta.Column{{Name: "day", Type: value.Type{Kind: value.Date}, Key: true}},
		Partitioning: meta.Partitioning{Kind: meta.ByRange, Columns: []int{0}, Auto: !props.Dynamic.Enable, Unit: meta.Day},
	}
	t.Partitions = l.Days(t, from, to)
	return Must(l.TableByID(l.Do(&meta.CreateTable{DB: "d", Table: t}).ID))
}

// Days returns a partition for each day from one through another, where today is 0. Each has one tablet, on all backends.
func (l *Leader) Days(t *meta.Table, from, to int) []*meta.Partition {
	day := func(n int) string { return time.Now().UTC().AddDate(0, 0, n).Format(time.DateOnly) }
	parts := Must(partition.Series(t, partition.Literal{Text: day(from)}, partition.Literal{Text: day(to + 1)}, 1, meta.Day))
	for _, p := range parts {
		p.Tablets = []*meta.Tablet{{Replicas: []meta.Replica{{BackendID: l.BackendIDs[0]}, {BackendID: l.BackendIDs[1]}, {BackendID: l.BackendIDs[2]}}}}
	}
	return parts
}

// Begin begins the load of a row, and returns its commit.
func (l *Leader) Begin(p *meta.Partition) *meta.CommitTxn {
	var t *meta.Table
	l.View(func(st *meta.State) { t = st.PartitionTable(p.ID) })
	id := l.Do(&meta.BeginTxn{DBID: t.DBID, TableID: t.ID, TableEpoch: t.Epoch, SchemaVersion: t.SchemaVersion, Label: fmt.Sprint(rand.Int64()), TimeoutMs: 1000}).ID
	row := txn.TabletCommit{TabletID: p.Tablets[0].ID, RowsetID: [16]byte{1}, Rows: 1, Backends: l.BackendIDs}
	return &meta.CommitTxn{TxnID: id, Partitions: []txn.PartitionCommit{{PartitionID: p.ID, Tablets: []txn.TabletCommit{row}}}}
}

// Write gives a partition a new visible version.
func (l *Leader) Write(p *meta.Partition) {
	l.Do(&meta.PublishDone{TxnID: l.Do(l.Begin(p)).Txn.ID, BackendIDs: l.BackendIDs})
}

// Report has each replica of a partition report its bytes on the disk, the dead ones among them, and those in S3.
func (l *Leader) Report(p *meta.Partition, bytes, dead, cold int64) {
	for _, r := range p.Tablets[0].Replicas {
		l.Reports.NoteReplicas(r.BackendID, &fepb.ReplicaState{TabletId: p.Tablets[0].ID, ReplicaId: r.ID, Rows: 1, Bytes: bytes, DeadBytes: dead, ColdBytes: cold})
	}
}
