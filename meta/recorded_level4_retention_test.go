package meta

import "testing"

// walkRetention has retention, and then the recycle bin, try to take the partition of a precommitted load.
func walkRetention(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.send(&SetConfig{Key: ConfigTrashS, Value: "1"})
	w.send(&Tick{DeltaMs: w.s.limits.TickGraceMs, Term: 1})
	w.create("p")
	table := w.s.Table(w.tables[0])
	part, x := table.Partitions[0], w.send(w.beginOf(table)).Txn
	first := w.smallCommit(x)
	first.Small, first.TwoPhase = false, true
	w.send(first)
	for _, force := range []bool{true, false} {
		if w.send(&DropPartitions{TableID: table.ID, Names: []string{part.Name}, Force: force, ExpectModIndex: table.ModIndex}).ID != 0 {
			t.Errorf("retention has dropped the partition; force: %t", force)
		}
	}
	w.send(&DropPartitions{TableID: table.ID, Names: []string{part.Name}})
	w.send(&Tick{DeltaMs: 2000, Term: 1})
	if w.send(&FinishTwoPhase{DBID: w.db, TxnID: x.ID, Commit: true}).Txn == nil {
		t.Error("the load cannot be committed")
	}
	w.send(&Tick{DeltaMs: 1, Term: 1})
	if w.s.Partition(part.ID) != nil {
		t.Error("the partition outlasts both its time in the bin and the load")
	}
	return w.log
}

func TestPrecommittedLoadKeepsItsPartition(t *testing.T) { walkRetention(t) }
