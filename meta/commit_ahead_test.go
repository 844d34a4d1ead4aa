package meta

import (
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// aheadRoom has a transaction that a commit began.
func aheadRoom(t *testing.T, group *txn.GroupRecord) (*room, *txn.Txn) {
	r := newRoom(t)
	r.s.featureLevel = MinLevel
	c := r.commit(r.begin("t", "first", group), r.table("t"))
	c.Small, c.Next = true, [16]byte{1}
	res := r.do(c)
	if again := r.do(c); again.Next != res.Next || res.Txn.State != txn.Visible {
		t.Fatalf("the commit gave %+v, and its repeat %+v", res, again)
	}
	return r, res.Next
}

func (r *room) named(x *txn.Txn, request byte, label string) *CommitTxn {
	c := r.commit(x, r.table("t"))
	c.Name = &txn.Naming{RequestID: [16]byte{request}, Label: label, TimeoutMs: 60_000}
	return c
}

func TestWhatACommitBegins(t *testing.T) {
	if _, x := aheadRoom(t, &txn.GroupRecord{LifeMs: 7}); x.Label != txn.GroupLabel([16]byte{1}) || x.Group.LifeMs != 7 || x.Group.Released {
		t.Errorf("after a sync group: %+v", x)
	}
	if _, x := aheadRoom(t, &txn.GroupRecord{Async: true}); x != nil {
		t.Errorf("after an async group: %+v", x)
	}
	r, x := aheadRoom(t, nil)
	if len(r.s.Txns(0)) != 1 || len(r.s.UndecidedTxns()) != 0 || r.s.book.Running(r.db) != 0 || r.s.TxnByLabel(r.db, "") != nil {
		t.Errorf("clients see %+v", x)
	}
	r.do(&Tick{DeltaMs: txn.UnnamedTimeoutMs, Term: 1})
	if !r.s.TxnGone(x.ID) {
		t.Errorf("it has not expired: %+v", r.s.Txn(x.ID))
	}
}

func TestAMoveWaitsForNoUnnamedTransaction(t *testing.T) {
	r, x := aheadRoom(t, nil)
	other := r.do(&RegisterBackend{UUID: "v", Host: "i", HeartbeatPort: 9050, FeatureLevel: FeatureLevel}).ID
	r.do(&AddReplica{TabletID: r.table("t").Partitions[0].Tablets[0].ID, BackendID: other})
	r.refused(r.named(x, 2, "l"), doriserr.TxnNotFound, "")
}

func TestANamedTransactionIsTheLoads(t *testing.T) {
	r, x := aheadRoom(t, nil)
	r.refused(r.commit(x, r.table("t")), doriserr.Conflict, "not begun for this load")
	short := r.named(x, 2, "mine")
	short.Partitions[0].Tablets[0].Backends = nil
	r.refused(short, doriserr.FewReplicas, "succ replica num")
	r.refused(r.named(x, 3, "theirs"), doriserr.Conflict, "not begun for this load")
	r.do(&Tick{DeltaMs: 59_000, Term: 1})
	if again := r.do(&BeginTxn{RequestID: [16]byte{2}, Owner: r.owner()}).Txn; again.ID != x.ID || again.State != txn.Prepare {
		t.Errorf("the load's own begin gets %+v", again)
	}
	for range 2 {
		if got := r.do(r.named(x, 2, "mine")).Txn; got != r.s.TxnByLabel(r.db, "mine") || got.Partitions[0].Version != 3 {
			t.Errorf("committed as %+v", got)
		}
	}
}

// A load whose naming is refused begins a transaction of its own, and may be told that it failed. So a
// delayed try must find nothing.
func TestARefusedNameEndsTheTransaction(t *testing.T) {
	for name, tc := range map[string]struct {
		before func(*room)
		label  string
		want   doriserr.Kind
	}{
		"a used label":     {func(*room) {}, "first", doriserr.LabelExists},
		"a group's label":  {func(*room) {}, txn.GroupLabelPrefix + "x", doriserr.LabelFormat},
		"a new epoch":      {func(r *room) { r.do(&RaiseTableEpoch{TableID: r.table("t").ID}) }, "l", doriserr.SchemaChanged},
		"loads are off":    {func(r *room) { r.do(&SetConfig{Key: ConfigDisableLoad, Value: "true"}) }, "l", doriserr.ExceededLimit},
		"the quota's used": {func(r *room) { r.s.limits.MaxRunningPerDB = 0 }, "l", doriserr.ExceededLimit},
		"a repeated request": {func(r *room) {
			table := r.table("t")
			r.do(&BeginTxn{RequestID: [16]byte{2}, DBID: r.db, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion, Label: "m"})
		}, "l", doriserr.Conflict},
	} {
		t.Run(name, func(t *testing.T) {
			r, x := aheadRoom(t, nil)
			tc.before(r)
			r.refused(r.named(x, 2, tc.label), tc.want, "")
			r.refused(r.named(x, 2, tc.label), doriserr.TxnNotFound, "")
		})
	}
}

func TestASmallCommitIsVisibleInItsTurn(t *testing.T) {
	r, x := aheadRoom(t, nil)
	large := r.do(r.commit(r.begin("t", "large", nil), r.table("t"))).Txn
	c := r.named(x, 2, "small")
	c.Small = true
	if got := r.do(c).Txn; got.State != txn.Committed {
		t.Errorf("behind a version that is not visible it is %s", got.State)
	}
	r.do(&PublishDone{TxnID: large.ID, BackendIDs: []int64{r.be}})
	if got := r.s.Txn(x.ID); got.State != txn.Visible {
		t.Errorf("after that version it is %s", got.State)
	}
}

// walkAhead is a chain of commits that begin each other's transactions, for the recorded logs.
func walkAhead(t *testing.T, group *txn.GroupRecord) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	table := w.s.GroupTable(w.tables[0])
	part := table.Partitions[0]
	x := w.send(&BeginTxn{
		DBID: w.db, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion, Label: "l", Owner: w.owner, Group: group, TimeoutMs: 30_000,
	}).Txn
	for i, label := range []string{"", "a", "b", "a"} {
		c := &CommitTxn{TxnID: x.ID, Owner: w.owner, Small: i != 1, Next: [16]byte{1, byte(i)}, Partitions: []txn.PartitionCommit{{
			PartitionID: part.ID, Tablets: []txn.TabletCommit{{TabletID: part.Tablets[0].ID, Rows: 1, Backends: []int64{w.owner.BackendID}}},
		}}}
		if x.Unnamed() {
			c.Name = &txn.Naming{RequestID: [16]byte{2, byte(i)}, Label: label, TimeoutMs: 30_000}
		}
		x = w.send(c).Next
	}
	w.send(&Tick{DeltaMs: 40_000, Term: 1})
	return w.log
}
