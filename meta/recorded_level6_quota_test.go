package meta

import "testing"

var heldBackSamples = []Command{&MarkHeldBack{TableID: 1, HeldBack: true}}

// walkWholeQuota tries to exceed a quota of replicas with more buckets, and with hidden tables.
func walkWholeQuota(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	id := w.tables[0]
	step := func(what string, c Command, want int64) {
		t.Helper()
		w.send(c)
		if got := w.s.ChargedReplicas(w.db); got != want {
			t.Fatalf("after %s the database has %d replicas, want %d", what, got, want)
		}
	}
	quota := func(n int64) Command { return &SetQuota{Name: "d", Replicas: true, Limit: n} }
	add := func(table int64, name string) Command {
		return &AddPartitions{TableID: table, Partitions: []*Partition{samplePartition(name, between(name, name+"z"))}}
	}
	cancel := func() Command { return &CancelRewrite{TableID: id, JobID: w.s.Table(id).Rewrite.ID} }
	copies := func(n int32) Command {
		return &AlterTableProps{TableID: id, Props: Properties{ReplicationNum: n, BadRows: BadRows{Keep: true}}}
	}
	step("the quota", quota(10), 2)
	step("too many buckets", rebucket(w.s.Table(id), 6), 2)
	step("more buckets", rebucket(w.s.Table(id), 3), 6)
	step("a partition during the rewrite", add(id, "C"), 9)
	step("one that fits only with the old buckets", add(id, "B"), 9)
	w.create("q") // would take the room of the rewrite
	step("the cancellation", cancel(), 3)
	step("a lower quota", quota(1), 3)
	step("a rewrite that adds nothing", rebucket(w.s.Table(id), 1), 3)
	step("its cancellation", cancel(), 3)

	step("a table of bad rows", copies(1), 3)
	step("its partition", add(w.s.Table(id).RejectedID, "A"), 4)
	step("room for the table's copies alone", quota(7), 4)
	step("more copies", copies(2), 4)
	step("room for all copies", quota(8), 4)
	step("more copies", copies(2), 8)
	step("the drop", &DropTable{DB: "d", Name: "p"}, 0)
	step("room for the table alone", quota(7), 0)
	step("its return", &RecoverTable{DB: "d", Name: "p"}, 0)
	step("room for both", quota(8), 0)
	step("their return", &RecoverTable{DB: "d", Name: "p"}, 8)

	for _, held := range []bool{true, false, true} {
		w.send(&MarkHeldBack{TableID: id, HeldBack: held})
		if w.s.Table(id).HeldBack != held {
			t.Errorf("HeldBack is not %v", held)
		}
	}
	return w.log
}

func rebucket(t *Table, buckets int) Command {
	def := *t
	def.Buckets = buckets
	return &AlterTable{Table: &def, Distributed: true}
}

func TestWholeQuota(t *testing.T) {
	walkWholeQuota(t)

	// The level before decides as the builds do that know no later one.
	w := newCatalogWalk(t, 0)
	w.s.featureLevel = 5
	w.create("p")
	w.send(&SetQuota{Name: "d", Replicas: true, Limit: 2})
	w.send(rebucket(w.s.Table(w.tables[0]), 6))
	if w.s.Table(w.tables[0]).Rewrite == nil || w.s.ChargedReplicas(w.db) != 2 {
		t.Error("a rewrite counts against the quota too early")
	}
}
