package meta

import (
	"testing"

	"dorisgo/meta/txn"
)

// walkPartial has partial updates meet async groups that any other load would pass.
func walkPartial(t *testing.T) [][]byte {
	w := newHistoryWalk(t)
	w.useUniqueKeys()
	commit := func(id int64, partial bool) *CommitTxn {
		p := w.table().Partitions[0]
		return &CommitTxn{TxnID: id, Owner: w.owner, Partial: partial, Partitions: []txn.PartitionCommit{{
			PartitionID: p.ID, Tablets: []txn.TabletCommit{{TabletID: p.Tablets[0].ID, Rows: 1, Backends: []int64{w.owner.BackendID}}},
		}}}
	}
	draft := func(request byte) *CommitTxn {
		c := commit(0, true)
		c.Draft = &txn.Draft{ID: 1<<62 + int64(request), MadeFSM: w.s.Clock(), TableID: w.table().ID, TableIndex: w.table().ModIndex, Members: members(request)}
		return c
	}
	expiredGroup := func(label string) int64 {
		table := w.table()
		id := w.send(&BeginTxn{
			DBID: w.db, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion,
			Label: label, Owner: w.owner, Group: &txn.GroupRecord{Async: true, LifeMs: 10}, TimeoutMs: 1 << 40,
		}).ID
		w.send(&Tick{DeltaMs: 10, Term: 1})
		return id
	}
	want := func(what string, c *CommitTxn, committed bool) {
		t.Helper()
		if got := w.send(c).Txn != nil; got != committed {
			t.Errorf("%s is committed: %t", what, got)
		}
	}
	update := w.open(w.table()).ID
	group := expiredGroup("group_commit_1")
	want("an update behind a group", commit(update, true), false)
	want("a draft behind a group", draft(1), false)
	want("a load of whole rows", commit(w.open(w.table()).ID, false), true)
	want("a draft behind a passed group", draft(1), false)
	want("the group", commit(group, false), true)
	want("a draft after the group", draft(1), true)
	expiredGroup("group_commit_2")
	want("an update before the next group", commit(update, true), true)
	w.send(&TruncateTable{TableID: w.table().ID})
	want("a draft behind a truncated group", draft(2), true)
	return w.log
}

func TestAPartialUpdatePassesNoGroup(t *testing.T) { walkPartial(t) }
