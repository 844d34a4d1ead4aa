package rpc

import (
	"fmt"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
)

// pair is a leader, a table and the two holders of one of its groups.
type pair struct {
	*testing.T
	n               *node
	s               *Server
	table           *meta.Table
	origin, witness int64
	id              [16]byte
}

func newPair(t *testing.T) *pair {
	p := &pair{T: t, n: newNodeIn(t, 1), id: [16]byte{1, 15: 1}}
	p.s = newServer(p.n)
	p.n.do(&meta.RaiseFeatureLevel{Level: meta.MinLevel})
	p.origin = p.n.do(&meta.RegisterBackend{UUID: "a", Host: "a", FeatureLevel: meta.FeatureLevel}).ID
	p.witness = p.n.do(&meta.RegisterBackend{UUID: "w", Host: "w", FeatureLevel: meta.FeatureLevel}).ID
	p.n.do(&meta.CreateDatabase{Name: "d"})
	p.n.do(&meta.CreateTable{DB: "d", Table: table("t", p.origin)})
	p.table = p.n.tableByName("d", "t")
	return p
}

func (p *pair) begin(want string) {
	p.Helper()
	_, err := p.s.Begin(p.Context(), &fepb.BeginRequest{
		RequestId: p.id[:], DbId: p.table.DBID, TableId: p.table.ID, TableEpoch: p.table.Epoch, SchemaVersion: 1, Label: txn.GroupLabel(p.id),
		Owner: &fepb.Owner{BackendId: p.origin, BootEpoch: 1}, Group: true, Async: true, WitnessId: p.witness, WitnessBootEpoch: 1,
	})
	got := "ok"
	if err != nil {
		got = doriserr.KindOf(doriserr.FromStatus(err)).String()
	}
	if got != want {
		p.Errorf("begin: %s (%v), want %s", got, err, want)
	}
}

// ask compares the answer to a holder: the kind of an error, or the state and owner epoch.
func (p *pair) ask(backend int64, has fepb.WalCopy, waitedMs int64, want string) *fepb.TakeOverReply {
	p.Helper()
	reply, err := p.s.TakeOver(p.Context(), &fepb.TakeOverRequest{
		DbId: p.table.DBID, Label: txn.GroupLabel(p.id), BackendId: backend, BootEpoch: 1, TableId: p.table.ID, TableEpoch: p.table.Epoch, MetaEpoch: 1,
		Copy: has, WaitedMs: waitedMs,
	})
	got := fmt.Sprint(txn.State(reply.GetState()), " ", reply.GetOwnerEpoch())
	if err != nil {
		got = doriserr.KindOf(doriserr.FromStatus(err)).String()
	} else if reply.Lost {
		got += " lost"
	}
	if got != want {
		p.Errorf("backend %d with %s: %s (%v), want %s", backend, has, got, err, want)
	}
	return reply
}

func (p *pair) commit(backend int64, r *fepb.TakeOverReply) {
	p.n.do(&meta.CommitTxn{TxnID: r.GetTxnId(), Owner: txn.Owner{BackendID: backend, BootEpoch: 1, OwnerEpoch: r.GetOwnerEpoch()}})
}

// goBack makes the metadata forget the group.
func (p *pair) goBack() {
	p.n.View(func(st *meta.State) { st.StartEpoch("fe") })
	c := &meta.ReconcilePartition{PartitionID: p.table.Partitions[0].ID, Through: 1}
	for _, tablet := range p.table.Partitions[0].Tablets {
		c.Complete = append(c.Complete, meta.CompleteTablet{TabletID: tablet.ID, Backends: []int64{p.origin}})
	}
	p.n.do(c)
}

const single, sound, empty, spoiled = fepb.WalCopy_WAL_SINGLE, fepb.WalCopy_WAL_SOUND, fepb.WalCopy_WAL_EMPTY, fepb.WalCopy_WAL_SPOILED

func TestAWitnessTakesOver(t *testing.T) {
	p := newPair(t)
	p.begin("ok")
	index := p.n.AppliedIndex()
	p.ask(p.witness, sound, 29_999, "blocked")
	if p.n.AppliedIndex() != index {
		t.Error("a holder that waits writes to the log")
	}
	p.ask(p.witness, sound, 30_000, "PREPARE 2")
	p.ask(p.origin, sound, 0, "blocked")
	p.ask(p.origin, sound, 30_000, "PREPARE 3")
	p.n.do(&meta.SetBackendAlive{ID: p.origin, BootEpoch: 1})
	p.ask(p.witness, sound, 0, "PREPARE 4")
	last := p.ask(p.witness, sound, 0, "PREPARE 5")
	if n := p.s.WitnessTakeOvers.Load(); n != 2 || last.GetTableIndex() != p.table.ModIndex {
		t.Errorf("%d take-overs are counted, and the table's index is %d", n, last.GetTableIndex())
	}
	p.commit(p.witness, last)
	p.ask(p.origin, spoiled, 0, "VISIBLE 5")
}

func TestASpoiledCopyIsReported(t *testing.T) {
	for _, has := range []fepb.WalCopy{spoiled, single} {
		p := newPair(t)
		p.begin("ok")
		p.ask(p.origin, has, 0, "blocked")
		p.ask(p.origin, sound, 60_000, "blocked")
		p.ask(p.witness, empty, 0, "PREPARE 2")
		p.commit(p.witness, p.ask(p.witness, spoiled, 0, "PREPARE 3 lost"))
		p.ask(p.origin, has, 0, "VISIBLE 3 lost")
	}
}

func TestAnEmptyCopyBuriesItsLabel(t *testing.T) {
	p := newPair(t)
	p.ask(p.witness, sound, 0, "txn_not_found")
	p.ask(p.witness, spoiled, 0, "txn_not_found")
	p.ask(p.witness, empty, 0, "ABORTED 1")
	p.begin("txn_state")
	p.ask(p.origin, empty, 0, "ABORTED 1")
}

func TestAForgottenGroupIsStoredOnce(t *testing.T) {
	p := newPair(t)
	p.goBack()
	p.ask(p.origin, spoiled, 0, "blocked")
	p.ask(p.origin, spoiled, 30_000, "PREPARE 2 lost")
	last := p.ask(p.witness, sound, 0, "PREPARE 3")
	p.commit(p.witness, last)
	p.ask(p.origin, spoiled, 0, "VISIBLE 3")

	// The other holder is away until the label is forgotten.
	p.id[0]++
	last = p.ask(p.witness, sound, 0, "PREPARE 2")
	p.commit(p.witness, last)
	p.n.do(&meta.ReleaseGroups{BackendID: p.witness, BootEpoch: 1, TxnIDs: []int64{last.GetTxnId()}})
	p.n.do(&meta.CleanLabel{DBID: p.table.DBID})
	p.ask(p.origin, sound, 0, "VISIBLE 0")
}
