package meta

import (
	"bytes"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

func draftRoom(t *testing.T) *room {
	r := newRoom(t)
	r.s.featureLevel = MinLevel
	r.s.readLimits()
	return r
}

// members have the request ids {n}, n rows, and a timeout of n seconds.
func members(requests ...byte) (list txn.Members) {
	for _, n := range requests {
		list = list.Append(txn.Member{RequestID: [16]byte{n}, LoadedRows: uint32(n), FilteredRows: 1, TimeoutMs: int64(n) * 1000, Source: txn.InsertStreaming})
	}
	return list
}

func memberLabel(n byte) string { return txn.InsertLabel([16]byte{n}) }

func (r *room) draft(requests ...byte) *CommitTxn {
	table := r.table("t")
	c := r.commit(&txn.Txn{}, table)
	c.Small, c.Draft = true, &txn.Draft{ID: txn.RandomDraftID(), MadeFSM: r.s.Clock(), TableID: table.ID, TableIndex: table.ModIndex, Members: members(requests...)}
	return c
}

func (r *room) beginOf(request byte, label string) *BeginTxn {
	t := r.table("t")
	return &BeginTxn{
		RequestID: [16]byte{request}, DBID: r.db, TableID: t.ID, TableEpoch: t.Epoch, SchemaVersion: t.SchemaVersion, Label: label, Owner: r.owner(), TimeoutMs: 1000,
	}
}

// restart goes on from a snapshot.
func (r *room) restart() {
	r.Helper()
	s, err := Restore(bytes.NewReader(snapshotBytes(r.T, r.s)))
	if err != nil {
		r.Fatal(err)
	}
	r.s = s
}

func TestEachMemberIsATransaction(t *testing.T) {
	r := draftRoom(t)
	c := r.draft(1, 2, 3)
	c.Draft.Members = c.Draft.Members.Append(txn.Member{RequestID: [16]byte{4}, LoadedRows: 4, FilteredRows: 1, TimeoutMs: 4000, Source: txn.BackendStreaming})
	first := r.do(c).Txn.ID
	if next := r.begin("t", "next", nil).ID; next != first+4 {
		t.Errorf("four members from id %d on are followed by id %d", first, next)
	}
	for range 2 {
		for i, label := range []string{memberLabel(1), memberLabel(2), memberLabel(3), txn.StreamLabel([16]byte{4})} {
			n := int64(i + 1)
			for how, x := range map[string]*txn.Txn{
				"id": r.s.Txn(first + n - 1), "label": r.s.TxnByLabel(r.db, label), "request": r.s.TxnByRequest([16]byte{byte(n)}),
				"begin": r.do(r.beginOf(byte(n), label)).Txn, "commit": r.do(&CommitTxn{TxnID: first + n - 1, Owner: r.owner()}).Txn,
			} {
				if x == nil || x.ID != first+n-1 || x.Label != label || x.State != txn.Visible || x.LoadedRows != n || x.FilteredRows != 1 ||
					x.TimeoutMs != n*1000 || x.Partitions[0].Version != 2 {
					t.Errorf("member %d by its %s: %+v", n, how, x)
				}
			}
			r.refused(r.beginOf(9, label), doriserr.LabelExists, "status [VISIBLE]")
			r.refused(&AbortTxn{TxnID: first + n - 1}, doriserr.TxnState, "already VISIBLE")
		}
		for _, label := range []string{txn.StreamLabel([16]byte{1}), memberLabel(4), memberLabel(5), memberLabel(1)[len("label_"):], ""} {
			if x := r.s.TxnByLabel(r.db, label); x != nil {
				t.Errorf("the label %q finds %+v", label, x)
			}
		}
		if x := r.s.TxnByLabel(r.db+1, memberLabel(1)); x != nil {
			t.Errorf("another database has %+v", x)
		}
		r.restart()
	}
}

func TestADraftOfASyncGroup(t *testing.T) {
	r := draftRoom(t)
	c := r.draft()
	c.Draft.GroupID = [16]byte{1}
	x := r.do(c).Txn
	if x != r.s.TxnByLabel(r.db, txn.GroupLabel([16]byte{1})) || x.State != txn.Visible || !x.Group.Released || x != r.s.Txn(c.Draft.ID) {
		t.Errorf("committed as %+v", x)
	}
	c.Draft.ID++
	r.refused(c, doriserr.Conflict, "has a transaction already")
}

// The loads of a refused draft begin transactions of their own, so the refusal must leave nothing behind.
func TestARefusedDraftChangesNothing(t *testing.T) {
	for name, tc := range map[string]struct {
		before func(*room, *CommitTxn)
		want   doriserr.Kind
	}{
		"a copy came first":    {func(r *room, c *CommitTxn) { r.do(c) }, doriserr.Conflict},
		"a member has begun":   {func(r *room, _ *CommitTxn) { r.do(r.beginOf(2, memberLabel(2))) }, doriserr.Conflict},
		"a retry has a label":  {func(r *room, _ *CommitTxn) { r.do(r.beginOf(9, memberLabel(2))) }, doriserr.Conflict},
		"a member comes twice": {func(_ *room, c *CommitTxn) { c.Draft.Members = members(1, 2, 1) }, doriserr.Conflict},
		"a member was killed": {func(r *room, _ *CommitTxn) {
			r.do(&AbortTxn{TxnID: r.do(r.beginOf(2, memberLabel(2))).ID})
		}, doriserr.Conflict},
		"a copy came first, and its labels were cleaned": {func(r *room, c *CommitTxn) {
			r.do(c)
			r.do(&CleanLabel{DBID: r.db})
			c.Draft.ID++ // as if the replicas no longer needed the first
		}, doriserr.Conflict},
		"a killed member's label has expired": {func(r *room, _ *CommitTxn) {
			r.do(&SetConfig{Key: ConfigLabelKeepS, Value: "1"})
			r.do(&AbortTxn{TxnID: r.do(r.beginOf(2, memberLabel(2))).ID})
			r.do(&Tick{DeltaMs: 6000, Term: 1})
			r.restart()
		}, doriserr.Conflict},
		"it has expired":        {func(r *room, _ *CommitTxn) { r.do(&Tick{DeltaMs: txn.DraftLifeMs + 1, Term: 1}) }, doriserr.Conflict},
		"it is from the future": {func(_ *room, c *CommitTxn) { c.Draft.MadeFSM++ }, doriserr.Conflict},
		"a new epoch":           {func(r *room, _ *CommitTxn) { r.do(&RaiseTableEpoch{TableID: r.table("t").ID}) }, doriserr.SchemaChanged},
		"a new replica": {func(r *room, _ *CommitTxn) {
			other := r.do(&RegisterBackend{UUID: "v", Host: "i", HeartbeatPort: 9050, FeatureLevel: FeatureLevel}).ID
			r.do(&AddReplica{TabletID: r.table("t").Partitions[0].Tablets[0].ID, BackendID: other})
		}, doriserr.SchemaChanged},
		"the table is gone": {func(r *room, _ *CommitTxn) { r.do(&DropTable{DB: "d", Name: "t"}) }, doriserr.UnknownTable},
		"loads are off":     {func(r *room, _ *CommitTxn) { r.do(&SetConfig{Key: ConfigDisableLoad, Value: "true"}) }, doriserr.ExceededLimit},
		"a full quota":      {func(r *room, _ *CommitTxn) { r.do(&SetConfig{Key: ConfigMaxRunningTxns, Value: "2"}) }, doriserr.ExceededLimit},
		"no majority":       {func(_ *room, c *CommitTxn) { c.Partitions[0].Tablets[0].Backends = nil }, doriserr.FewReplicas},
		"a lease": {func(r *room, _ *CommitTxn) {
			lease := r.beginOf(9, "lease")
			lease.Uses = []txn.Use{{TableID: lease.TableID, SchemaVersion: lease.SchemaVersion, Read: true}}
			r.do(lease)
		}, doriserr.Blocked},
		"an earlier incarnation": {func(_ *room, c *CommitTxn) { c.Owner.BootEpoch-- }, doriserr.StaleEpoch},
		"a cut list":             {func(_ *room, c *CommitTxn) { c.Draft.Members = c.Draft.Members[:40] }, doriserr.Internal},
	} {
		t.Run(name, func(t *testing.T) {
			r := draftRoom(t)
			c := r.draft(1, 2, 3)
			tc.before(r, c)
			before, running := snapshotBytes(t, r.s), r.s.book.Running(r.db)
			r.index-- // the index is part of a snapshot
			r.refused(c, tc.want, "")
			if !bytes.Equal(before, snapshotBytes(t, r.s)) || r.s.book.Running(r.db) != running {
				t.Error("the state has changed")
			}
			if x := r.s.TxnByRequest([16]byte{1}); x != nil && name != "a copy came first" {
				t.Errorf("the first member has %+v", x)
			}
		})
	}
}

func TestCleanLabelTakesOneMember(t *testing.T) {
	r := draftRoom(t)
	first := r.do(r.draft(1, 2, 3)).Txn.ID
	if n := r.do(&CleanLabel{DBID: r.db, Label: memberLabel(1)}).Count; n != 1 {
		t.Errorf("%d labels were cleaned", n)
	}
	r.restart()
	if r.s.Txn(first) != nil || r.s.TxnByLabel(r.db, memberLabel(1)) != nil || r.s.Txn(first+1) == nil {
		t.Errorf("the first two members are %+v and %+v", r.s.Txn(first), r.s.Txn(first+1))
	}
	r.do(r.beginOf(9, memberLabel(1)))
	if n := r.do(&CleanLabel{DBID: r.db}).Count; n != 2 || r.s.Txn(first+2) != nil || r.s.TxnByRequest([16]byte{3}) != nil {
		t.Errorf("%d labels were cleaned, and the last member is %+v", n, r.s.Txn(first+2))
	}
}

func TestMembersCountAsLabels(t *testing.T) {
	r := draftRoom(t)
	r.do(&SetConfig{Key: ConfigLabelMax, Value: "3"})
	for _, requests := range [][]byte{{1, 2}, {3, 4}, {5, 6}} {
		r.do(r.draft(requests...))
	}
	r.do(&Tick{DeltaMs: r.s.limits.LabelGraceMs, Term: 1})
	if r.s.TxnByLabel(r.db, memberLabel(2)) != nil || r.s.TxnByLabel(r.db, memberLabel(3)) == nil {
		t.Error("of three commits with two labels each, the last two should stay")
	}
}

// A replica may remove the rows of a draft only when no commit can name them.
func TestWhenADraftIsGone(t *testing.T) {
	r := draftRoom(t)
	committed, late := r.draft(1), r.draft(2)
	r.do(committed)
	r.do(&Tick{DeltaMs: txn.DraftLifeMs, Term: 1})
	if r.s.DraftGone(late.Draft.ID, 0) {
		t.Error("a draft is gone that can still be committed")
	}
	r.do(&Tick{DeltaMs: 1, Term: 1})
	r.do(&CleanLabel{DBID: r.db})
	if !r.s.DraftGone(late.Draft.ID, 0) || r.s.DraftGone(committed.Draft.ID, 0) {
		t.Error("the expired draft should be gone, and the one in the publish log not")
	}
	r.do(&ReportDurable{BackendID: r.be, BootEpoch: r.boot, Versions: []DurableVersion{{PartitionID: committed.Partitions[0].PartitionID, Version: 2}}})
	if !r.s.DraftGone(committed.Draft.ID, 0) {
		t.Error("a draft is needed although it is forgotten and durable")
	}
	r.s.StartEpoch("fe")
	if r.s.DraftGone(late.Draft.ID, 0) {
		t.Error("a draft is gone although replicas may prove its commit")
	}
}

// walkDrafts commits, refuses and forgets drafts, for the recorded logs.
func walkDrafts(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	table := w.s.GroupTable(w.tables[0])
	part := table.Partitions[0]
	for i, d := range []txn.Draft{{Members: members(1, 2, 3)}, {GroupID: [16]byte{4}}, {Members: members(3, 5)}, {Members: members(5, 6)}} {
		d.ID, d.TableID, d.TableIndex = 1<<62+int64(i), table.ID, table.ModIndex
		w.send(&CommitTxn{Draft: &d, Owner: w.owner, Small: i != 1, Partitions: []txn.PartitionCommit{{
			PartitionID: part.ID, Tablets: []txn.TabletCommit{{TabletID: part.Tablets[0].ID, Rows: 1, Backends: []int64{w.owner.BackendID}}},
		}}})
	}
	w.send(&CleanLabel{DBID: w.db, Label: memberLabel(2)})
	w.send(&PublishDone{TxnID: 1<<62 + 1, BackendIDs: []int64{w.owner.BackendID}})
	w.send(&Tick{DeltaMs: 40_000, Term: 1})
	if w.s.TxnByLabel(w.db, memberLabel(6)) == nil {
		t.Error("the last draft was not committed")
	}
	return w.log
}
