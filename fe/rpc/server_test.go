package rpc

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
)

// TestNotReady: a restarted FE is elected before it has read its log again.
// Nothing that it says then may count: a BE would take "your incarnation is over" or
// an empty catalog for the truth.
func TestNotReady(t *testing.T) {
	n := newNode(t)
	n.unready = true
	s := newServer(n)
	ctx := t.Context()
	calls := map[string]func() error{
		"Heartbeat": func() error {
			_, err := s.Heartbeat(ctx, &fepb.HeartbeatRequest{BackendId: 10001, BootEpoch: 1})
			return err
		},
		"Register": func() error {
			_, err := s.Register(ctx, &fepb.RegisterRequest{Uuid: "u", ClusterId: "c"})
			return err
		},
		"Outcomes": func() error {
			_, err := s.Outcomes(ctx, &fepb.OutcomesRequest{TxnIds: []int64{1}})
			return err
		},
		"CatalogIndex": func() error {
			_, err := s.CatalogIndex(ctx, &fepb.CatalogIndexRequest{})
			return err
		},
		"WatchCatalog": func() error {
			ctx, cancel := context.WithCancel(ctx)
			cancel()
			e := &events{ctx: ctx, ch: make(chan *fepb.CatalogEvent, 1)}
			err := s.WatchCatalog(&fepb.WatchCatalogRequest{BackendId: 10001}, e)
			if len(e.ch) > 0 {
				t.Error("WatchCatalog sent an event")
			}
			return err
		},
	}
	for name, call := range calls {
		if err := doriserr.FromStatus(call()); !doriserr.Is(err, doriserr.NotLeader) {
			t.Errorf("%s: %v, want NotLeader", name, err)
		}
	}
	n.unready = false
	for name, call := range calls {
		if name == "WatchCatalog" {
			continue // it sends the catalog now
		}
		if err := doriserr.FromStatus(call()); doriserr.Is(err, doriserr.NotLeader) {
			t.Errorf("%s once ready: %v", name, err)
		}
	}
}

// TestFollowerNamesTheLeader: every call that only the leader answers tells the
// caller where to go.
func TestFollowerNamesTheLeader(t *testing.T) {
	n := newNode(t)
	n.do(&meta.RegisterFrontend{Frontend: meta.Frontend{ID: "other", Host: "fe2", RPCAddr: "fe2:9020"}})
	n.setLeads(false)
	s := newServer(n)
	ctx := t.Context()
	errs := map[string]error{}
	_, errs["Register"] = s.Register(ctx, &fepb.RegisterRequest{Uuid: "u"})
	_, errs["Heartbeat"] = s.Heartbeat(ctx, &fepb.HeartbeatRequest{})
	_, errs["Begin"] = s.Begin(ctx, &fepb.BeginRequest{})
	_, errs["Commit"] = s.Commit(ctx, &fepb.CommitRequest{})
	_, errs["Abort"] = s.Abort(ctx, &fepb.AbortRequest{})
	_, errs["TakeOver"] = s.TakeOver(ctx, &fepb.TakeOverRequest{})
	_, errs["Release"] = s.Release(ctx, &fepb.ReleaseRequest{})
	_, errs["Outcomes"] = s.Outcomes(ctx, &fepb.OutcomesRequest{})
	_, errs["GonePartitions"] = s.GonePartitions(ctx, &fepb.GonePartitionsRequest{})
	_, errs["CatalogIndex"] = s.CatalogIndex(ctx, &fepb.CatalogIndexRequest{})
	command, err := meta.EncodeCommand(&meta.Statement{Command: &meta.CreateDatabase{Name: "d"}}, 1)
	if err != nil {
		t.Fatal(err)
	}
	_, errs["Change"] = s.Change(ctx, &fepb.ChangeRequest{Command: command})
	for name, err := range errs {
		err = doriserr.FromStatus(err)
		if !doriserr.Is(err, doriserr.NotLeader) || err.Error() != "fe2:9020" {
			t.Errorf("%s: %v, want NotLeader with fe2:9020", name, err)
		}
	}
}

// TestADeposedLeaderHasNoLastWord: a BE stops, deletes or quarantines a WAL by these
// answers, and whoever led until now may lack what was decided since.
func TestADeposedLeaderHasNoLastWord(t *testing.T) {
	n := newNode(t)
	s := newServer(n)
	ctx := t.Context()
	for _, n.deposed = range []bool{false, true} {
		errs := map[string]error{}
		_, errs["Register"] = s.Register(ctx, &fepb.RegisterRequest{Uuid: "u", ClusterId: "c"})
		_, errs["Heartbeat"] = s.Heartbeat(ctx, &fepb.HeartbeatRequest{BackendId: 7})
		_, errs["TakeOver"] = s.TakeOver(ctx, &fepb.TakeOverRequest{DbId: 1, Label: "l"})
		_, errs["Outcomes"] = s.Outcomes(ctx, &fepb.OutcomesRequest{})
		_, errs["GonePartitions"] = s.GonePartitions(ctx, &fepb.GonePartitionsRequest{})
		for name, err := range errs {
			if got := doriserr.Is(doriserr.FromStatus(err), doriserr.NotLeader); got != n.deposed {
				t.Errorf("%s with a successor %t: %v", name, n.deposed, err)
			}
		}
	}
}

// A backend takes loads by these answers, and a leader that was paused still believes that it leads.
func TestADeposedLeaderConfirmsNoCatalog(t *testing.T) {
	n := newNode(t)
	s := newServer(n)
	be := n.do(&meta.RegisterBackend{UUID: "u", Host: "h"}).ID
	n.deposed = true
	for _, n.lapsed = range []bool{false, true} {
		errs := map[string]error{}
		_, errs["Heartbeat"] = s.Heartbeat(t.Context(), &fepb.HeartbeatRequest{BackendId: be, BootEpoch: 1})
		_, errs["CatalogIndex"] = s.CatalogIndex(t.Context(), &fepb.CatalogIndexRequest{})
		for name, err := range errs {
			if (err != nil) != n.lapsed || n.lapsed && !doriserr.Is(doriserr.FromStatus(err), doriserr.NotLeader) {
				t.Errorf("%s with a lapsed read lease %t: %v", name, n.lapsed, err)
			}
		}
	}
}

// TestRegister starts incarnations of a BE.
func TestRegister(t *testing.T) {
	n := newNode(t)
	s := newServer(n)
	ctx := t.Context()
	r := &fepb.RegisterRequest{RequestId: []byte("0123456789abcdef"), Uuid: "u", Host: "h", Dirs: []*fepb.Dir{{Uuid: "r", Path: "/r"}}}
	first, err := s.Register(ctx, r)
	if err != nil || first.BootEpoch != 1 || first.ClusterId != "c" || first.MetaEpoch != 3 {
		t.Fatalf("%v, %v", first, err)
	}
	if again, err := s.Register(ctx, r); err != nil || again.BootEpoch != 1 {
		t.Errorf("a repeat of the request is a new incarnation: %v, %v", again, err)
	}
	r.RequestId = []byte("another request!")
	if second, err := s.Register(ctx, r); err != nil || second.BootEpoch != 2 || second.BackendId != first.BackendId {
		t.Errorf("the next incarnation: %v, %v", second, err)
	}
	_, err = s.Heartbeat(ctx, &fepb.HeartbeatRequest{BackendId: first.BackendId, BootEpoch: 1})
	if err := doriserr.FromStatus(err); !doriserr.Is(err, doriserr.StaleEpoch) {
		t.Errorf("a heartbeat of the first incarnation: %v", err)
	}
}

// TestWhoIsNotCountedOn: the process of a backend that was dropped, or that has
// lost its address, hears why it ends, and cannot come back as another one.
func TestWhoIsNotCountedOn(t *testing.T) {
	n := newNode(t)
	s := newServer(n)
	requests := byte(0)
	register := func(uuid, host, cluster string) (*fepb.RegisterReply, error) {
		requests++
		r, err := s.Register(t.Context(), &fepb.RegisterRequest{
			RequestId: append(make([]byte, 15), requests), Uuid: uuid, Host: host, HeartbeatPort: 9050, ClusterId: cluster,
		})
		return r, doriserr.FromStatus(err)
	}
	refused := func(err error, kind doriserr.Kind, text string) {
		t.Helper()
		if err = doriserr.FromStatus(err); !doriserr.Is(err, kind) || !strings.Contains(err.Error(), text) {
			t.Errorf("%v, want %s with %q", err, kind, text)
		}
	}
	a, err := register("a", "h1", "")
	if err != nil {
		t.Fatal(err)
	}
	b, err := register("b", "h2", "")
	if err != nil {
		t.Fatal(err)
	}
	beat := func(r *fepb.RegisterReply) error {
		_, err := s.Heartbeat(t.Context(), &fepb.HeartbeatRequest{BackendId: r.BackendId, BootEpoch: r.BootEpoch})
		return err
	}

	_, err = register("a", "h2", "c")
	refused(err, doriserr.Blocked, "which is alive")
	n.do(&meta.SetBackendAlive{ID: b.BackendId, BootEpoch: b.BootEpoch})
	second, err := register("a", "h2", "c")
	if err != nil || second.BackendId != a.BackendId {
		t.Fatalf("%v, %v", second, err)
	}
	refused(beat(a), doriserr.StaleEpoch, "another process has registered")
	refused(beat(b), doriserr.StaleEpoch, "now uses its address h2:9050")
	if err := beat(second); err != nil {
		t.Error(err)
	}

	n.do(&meta.DropBackend{ID: a.BackendId})
	refused(beat(second), doriserr.StaleEpoch, "was dropped from the cluster")
	_, err = register("a", "h2", "c")
	refused(err, doriserr.Conflict, "it was dropped, or joined after")
	if _, err := register("new", "h2", ""); err != nil {
		t.Errorf("empty directories at its address: %v", err)
	}
}

// TestHeartbeat: it brings a BE back that counted as dead, and what is durable
// goes into the log.
func TestHeartbeat(t *testing.T) {
	n := newNode(t)
	s := newServer(n)
	be := n.do(&meta.RegisterBackend{UUID: "u", Host: "h"}).ID
	n.do(&meta.CreateDatabase{Name: "d"})
	n.do(&meta.CreateTable{DB: "d", Table: table("t", be)})
	n.do(&meta.SetBackendAlive{ID: be, BootEpoch: 1})
	tb := n.tableByName("d", "t")
	part := tb.Partitions[0]
	tx := n.do(&meta.BeginTxn{DBID: tb.DBID, TableID: tb.ID, TableEpoch: tb.Epoch, SchemaVersion: 1, Label: "l", TimeoutMs: 1000})
	n.do(&meta.CommitTxn{TxnID: tx.ID, Partitions: []txn.PartitionCommit{{PartitionID: part.ID, Tablets: []txn.TabletCommit{
		{TabletID: part.Tablets[0].ID, RowsetID: [16]byte{1}, Rows: 1, Backends: []int64{be}},
	}}}})
	n.do(&meta.RegisterFrontend{Frontend: meta.Frontend{ID: "other", Host: "fe2", RPCAddr: "fe2:9020"}})
	before := time.Now()
	r, err := s.Heartbeat(t.Context(), &fepb.HeartbeatRequest{BackendId: be, BootEpoch: 1, AvailBytes: 4, Durable: map[int64]int64{part.ID: 2}})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Frontends) != 1 || r.Frontends[0] != "fe2:9020" {
		t.Errorf("the BE hears of the frontends %v", r.Frontends)
	}
	n.View(func(st *meta.State) {
		if !st.Backend(be).Alive {
			t.Error("the BE still counts as dead")
		}
		if v := st.DurableThrough(part.ID, be); v != 2 {
			t.Errorf("durable through %d", v)
		}
	})
	if b := s.cfg.Reports.Beats()[be]; b.AvailBytes != 4 || b.At.Before(before) {
		t.Errorf("beat %+v", b)
	}
	n.do(&meta.DropBackend{ID: be, Force: true})
	if beats := s.cfg.Reports.Beats(); len(beats) != 0 {
		t.Errorf("beats of a dropped BE are kept: %+v", beats)
	}
}

// TestTakeOverTellsTheTable: a replaying BE hears whether its table lives.
func TestTakeOverTellsTheTable(t *testing.T) {
	for _, tc := range []struct {
		drop meta.Command
		want fepb.TableFate
	}{
		{nil, fepb.TableFate_TABLE_LIVES},
		{&meta.DropTable{DB: "d", Name: "t"}, fepb.TableFate_TABLE_RECYCLED},
		{&meta.DropTable{DB: "d", Name: "t", Force: true}, fepb.TableFate_TABLE_ERASED},
	} {
		t.Run(fmt.Sprint(tc.want), func(t *testing.T) {
			n := newNode(t)
			s := newServer(n)
			be := n.do(&meta.RegisterBackend{UUID: "u", Host: "h"}).ID
			n.do(&meta.CreateDatabase{Name: "d"})
			n.do(&meta.CreateTable{DB: "d", Table: table("t", be)})
			tb := n.tableByName("d", "t")
			_, err := s.Begin(t.Context(), &fepb.BeginRequest{
				RequestId: []byte("0123456789abcdef"), DbId: tb.DBID, TableId: tb.ID, TableEpoch: tb.Epoch, SchemaVersion: 1, Label: "group_commit_1",
				Owner: &fepb.Owner{BackendId: be, BootEpoch: 1}, Group: true, Async: true, TimeoutMs: 1000,
			})
			if err != nil {
				t.Fatal(err)
			}
			if tc.drop != nil {
				n.do(tc.drop)
			}
			n.do(&meta.RegisterBackend{UUID: "u", Host: "h", LastBootEpoch: 1})
			got, err := s.TakeOver(t.Context(), &fepb.TakeOverRequest{DbId: tb.DBID, Label: "group_commit_1", BackendId: be, BootEpoch: 2})
			if err != nil || got.Table != tc.want || got.OwnerEpoch != 2 || got.Label != "group_commit_1" || txn.State(got.State) != txn.Prepare {
				t.Errorf("%v, %v", got, err)
			}
		})
	}
}

// TestOutcomes: a transaction that the FE does not know has no outcome.
func TestOutcomes(t *testing.T) {
	n := newNodeIn(t, 1)
	s := newServer(n)
	be := n.do(&meta.RegisterBackend{UUID: "u", Host: "h"}).ID
	n.do(&meta.CreateDatabase{Name: "d"})
	n.do(&meta.CreateTable{DB: "d", Table: table("t", be)})
	tb := n.tableByName("d", "t")
	tx := n.do(&meta.BeginTxn{DBID: tb.DBID, TableID: tb.ID, TableEpoch: tb.Epoch, SchemaVersion: 1, Label: "l", TimeoutMs: 1000}).ID
	n.do(&meta.AbortTxn{TxnID: tx})
	got, err := s.Outcomes(t.Context(), &fepb.OutcomesRequest{TxnIds: []int64{tx, 999}})
	if err != nil || len(got.Outcomes) != 2 {
		t.Fatalf("%v, %v", got, err)
	}
	if s := txn.State(got.Outcomes[0].State); s != txn.Aborted {
		t.Errorf("the aborted one is %s", s)
	}
	if o := got.Outcomes[1]; o.State != 0 || o.Gone {
		t.Errorf("the unknown one is %v", o)
	}
	n.do(&meta.CleanLabel{DBID: tb.DBID})
	got, err = s.Outcomes(t.Context(), &fepb.OutcomesRequest{TxnIds: []int64{tx, 999, 0}})
	if err != nil || !got.Outcomes[0].Gone || got.Outcomes[1].Gone || got.Outcomes[2].Gone {
		t.Errorf("after its label was cleaned: %v, %v", got, err)
	}
}

// TestChangeIsForStatements: transactions have calls of their own, and what the leader
// decides nobody else may ask for.
func TestChangeIsForStatements(t *testing.T) {
	n := newNode(t)
	s := newServer(n)
	ask := func(c meta.Command) error {
		data, err := meta.EncodeCommand(c, 1)
		if err != nil {
			t.Fatal(err)
		}
		_, err = s.Change(t.Context(), &fepb.ChangeRequest{Command: data})
		return doriserr.FromStatus(err)
	}
	if err := ask(&meta.RegisterFrontend{Frontend: meta.Frontend{ID: "fe", BootEpoch: 1}}); err != nil {
		t.Error(err)
	}
	if err := ask(&meta.Statement{Frontend: "fe", BootEpoch: 1, Seq: 1, Command: &meta.CreateDatabase{Name: "d"}}); err != nil {
		t.Error(err)
	}
	for _, c := range []meta.Command{&meta.CreateDatabase{Name: "e"}, &meta.AbortTxn{TxnID: 1}, &meta.Tick{DeltaMs: 1}, &meta.RegisterBackend{UUID: "u"}} {
		if err := ask(c); !doriserr.Is(err, doriserr.Unsupported) {
			t.Errorf("%T: %v", c, err)
		}
	}
}

// TestLeave: a BE that ends for good is decommissioned once the cluster can do without it,
// and learns when it has left.
func TestLeave(t *testing.T) {
	n := newNode(t)
	s := newServer(n)
	n.needed = doriserr.New(doriserr.Analysis, "too few are left")
	be := n.do(&meta.RegisterBackend{UUID: "u", Host: "h"}).ID
	beat := func(leaving bool) (*fepb.HeartbeatReply, bool) {
		t.Helper()
		r, err := s.Heartbeat(t.Context(), &fepb.HeartbeatRequest{BackendId: be, BootEpoch: 1, Leaving: leaving})
		if err != nil {
			t.Fatal(err)
		}
		drains := false
		n.View(func(st *meta.State) { drains = st.Backend(be) != nil && st.Backend(be).Decommissioned })
		return r, drains
	}
	if r, drains := beat(true); r.Stays != n.needed.Error() || drains {
		t.Errorf("a backend that is needed: %v, %v", r, drains)
	}
	n.needed = nil
	if r, drains := beat(false); r.Stays != "" || drains {
		t.Errorf("a backend that stays: %v, %v", r, drains)
	}
	if r, drains := beat(true); r.Stays != "" || !drains || r.Left {
		t.Errorf("a backend that leaves: %v, %v", r, drains)
	}
	n.do(&meta.DropBackend{ID: be})
	if r, _ := beat(true); !r.Left {
		t.Errorf("a backend that has left: %v", r)
	}
}

// A backend that was out of reach while the level rose to the floor ends at its next heartbeat.
func TestABackendBelowTheFloorIsRefused(t *testing.T) {
	for level, refused := range map[uint32]bool{meta.MinLevel - 1: true, meta.MinLevel: false} {
		n := newNode(t)
		be := n.do(&meta.RegisterBackend{UUID: "u", Host: "h", FeatureLevel: level})
		n.do(&meta.RaiseToFloor{Level: meta.MinLevel})
		_, err := newServer(n).Heartbeat(t.Context(), &fepb.HeartbeatRequest{BackendId: be.ID, BootEpoch: be.BootEpoch})
		if err = doriserr.FromStatus(err); (err != nil) != refused || refused && !doriserr.Is(err, doriserr.StaleEpoch) {
			t.Errorf("a backend of level %d gets %v", level, err)
		}
	}
}
