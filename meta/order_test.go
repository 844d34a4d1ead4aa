package meta

import (
	"bytes"
	"slices"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

func uniqueRoom(t *testing.T, sequence string) *room {
	r := newRoom(t)
	u := r.newTable("u")
	u.Keys, u.Props.SequenceCol = UniqueKeys, sequence
	r.do(&CreateTable{DB: "d", Table: u})
	return r
}

// wantRank commits x on a state that went through a snapshot.
func (r *room) wantRank(x *txn.Txn, countsAs, forget int64) {
	r.Helper()
	var b bytes.Buffer
	err := r.s.Snapshot().Write(&b)
	if err == nil {
		r.s, err = Restore(&b)
	}
	if err != nil {
		r.Fatal(err)
	}
	if pc := r.do(r.commit(x, r.table("u"))).Txn.Partitions[0]; pc.CountsAs != countsAs || pc.Forget != forget {
		r.Errorf("version %d counts as %d and forgets %d, want %d and %d", pc.Version, pc.CountsAs, pc.Forget, countsAs, forget)
	}
}

func TestALoadPassesOnlyAnExpiredGroup(t *testing.T) {
	r := uniqueRoom(t, "")
	r.wantRank(r.begin("u", "a", nil), 0, 1)
	load := r.begin("u", "b", nil)
	old := r.begin("u", "group_commit_1", &txn.GroupRecord{Async: true, LifeMs: 10})
	r.refused(r.commit(load, r.table("u")), doriserr.Blocked, "waits for group")
	young := r.begin("u", "group_commit_2", &txn.GroupRecord{Async: true, LifeMs: 5000})
	r.do(&Tick{DeltaMs: 10, Term: 1})
	r.wantRank(load, 0, 2)
	r.wantRank(old, 2, 2) // the load's deletes still count
	r.wantRank(young, 0, 4)
}

func TestDeletesWithASequenceAge(t *testing.T) {
	r := uniqueRoom(t, "k")
	r.do(&Tick{DeltaMs: txn.DeleteKeepMs, Term: 1})
	r.wantRank(r.begin("u", "a", nil), 0, 0)
	r.do(&Tick{DeltaMs: txn.DeleteKeepMs - 1, Term: 1})
	r.wantRank(r.begin("u", "b", nil), 0, 0)
	group := r.begin("u", "group_commit_1", &txn.GroupRecord{Async: true, LifeMs: 10})
	r.do(&Tick{DeltaMs: txn.DeleteKeepMs, Term: 1})
	r.wantRank(r.begin("u", "c", nil), 0, 0)
	r.wantRank(group, 0, 0)
	r.wantRank(r.begin("u", "d", nil), 0, 2)
	r.wantRank(r.begin("u", "e", nil), 0, 2)

	r.s.book.ForgetDeletes(r.table("u").Partitions[0].ID, 7)
	r.do(&Tick{DeltaMs: txn.DeleteKeepMs, Term: 1})
	r.wantRank(r.begin("u", "f", nil), 0, 7)
}

// walkAgingDeletes loads into a partition and a temporary one of a table with a sequence column, and then only ticks.
func walkAgingDeletes(t *testing.T) *catalogWalk {
	w := newCatalogWalk(t, 0)
	id := w.send(&CreateTable{DB: "d", Table: &Table{
		Name: "u", Keys: UniqueKeys, Buckets: 1, Props: Properties{ReplicationNum: 1, SequenceCol: "v"},
		Columns:      []Column{{Name: "k", Key: true}, {Name: "v"}},
		Partitioning: Partitioning{Kind: ByRange, Columns: []int{0}},
		Partitions:   []*Partition{samplePartition("a", between("a", "m"))},
	}}).ID
	w.send(&AddTemporary{TableID: id, Partitions: []*Partition{samplePartition("tp", between("a", "m"))}})
	table, backends := w.s.GroupTable(id), []int64{w.owner.BackendID}
	for _, p := range table.AllPartitions() {
		x := w.send(&BeginTxn{DBID: w.db, TableID: id, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion, Label: p.Name, Owner: w.owner, TimeoutMs: 30_000}).Txn
		w.send(&CommitTxn{TxnID: x.ID, Owner: w.owner, LoadedRows: 1, Partitions: []txn.PartitionCommit{{
			PartitionID: p.ID, Tablets: []txn.TabletCommit{{TabletID: p.Tablets[0].ID, Rows: 1, Backends: backends}},
		}}})
		w.send(&PublishDone{TxnID: x.ID, BackendIDs: backends})
	}
	for range 3 {
		w.send(&Tick{DeltaMs: txn.DeleteKeepMs, Term: 1})
	}
	return w
}

func TestDeletesAgeInTemporaryPartitions(t *testing.T) {
	s := walkAgingDeletes(t).s
	for _, p := range s.Tables(0)[0].AllPartitions() {
		if got := s.ForgottenDeletes(p.ID); got != 2 {
			t.Errorf("the deletes of partition %s are forgotten through version %d, want 2", p.Name, got)
		}
	}
}

func TestDeletesAgeWithoutCommits(t *testing.T) {
	for name, c := range map[string]struct {
		level    uint32
		sequence string
		// group says that an async group begins before the deletes, and stays undecided.
		group bool
		// forgotten is the version after each tick. The first follows the commits at once.
		forgotten []int64
		// runs says that the clock has to run in the end.
		runs bool
	}{
		"quiet table":       {PurgeLevel, "k", false, []int64{0, 0, 2, 2, 3, 3, 3}, false},
		"rows in a WAL":     {PurgeLevel, "k", true, []int64{0, 0, 0, 0, 0, 0, 0}, true},
		"during an upgrade": {PurgeLevel - 1, "k", false, []int64{0, 0, 0, 0, 0, 0, 0}, false},
		"no sequence":       {PurgeLevel, "", false, []int64{0, 0, 0, 0, 0, 0, 0}, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := uniqueRoom(t, c.sequence)
			r.s.featureLevel = c.level
			r.do(&Tick{DeltaMs: txn.DeleteKeepMs, Term: 1})
			if c.group {
				r.begin("u", "group_commit_1", &txn.GroupRecord{Async: true, LifeMs: 10})
			}
			for _, label := range []string{"a", "b"} {
				r.do(r.commit(r.begin("u", label, nil), r.table("u")))
			}
			r.do(&Tick{DeltaMs: 1, Term: 1})
			for i, want := range c.forgotten {
				got := r.s.ForgottenDeletes(r.table("u").Partitions[0].ID)
				if got != want {
					t.Errorf("after %d ticks the deletes are forgotten through version %d, want %d", i+1, got, want)
				}
				if _, runs := r.s.NextDeadline(); !runs && got < slices.Max(c.forgotten) {
					t.Errorf("the clock stands still after %d ticks", i+1)
				}
				r.do(&Tick{DeltaMs: txn.DeleteKeepMs / 2, Term: 1})
			}
			if _, runs := r.s.NextDeadline(); runs != c.runs {
				t.Errorf("the clock runs in the end: %t", runs)
			}
		})
	}
}
