package meta

import "testing"

// walkHistoryGuards has a log for each rule of level 5 that keeps a history from counting rows twice, and one that renames views.
func walkHistoryGuards(t *testing.T) (logs [][][]byte) {
	for _, walk := range []func(historyWalk){recoverAfterDelete, replaceInClosedPeriod, renameViews} {
		w := newHistoryWalk(t)
		walk(w)
		logs = append(logs, w.log)
	}
	return logs
}

func TestHistoryGuards(t *testing.T) { walkHistoryGuards(t) }

func recoverAfterDelete(w historyWalk) {
	first := w.expire("a", false)
	w.send(w.copyOf(first))
	w.send(w.write(w.open(w.history()), w.history().Partitions[0])) // as a DELETE does
	w.send(&AddPartitions{TableID: w.tables[0], Partitions: []*Partition{samplePartition("a", first.Bounds)}})
	w.after(w.copyOf(w.expire("a", false)), 2, 0, 2)
	back := &RecoverPartition{TableID: w.tables[0], ID: first.ID, Name: "a"}
	w.after(back, 2, 0, 2)
	w.after(&RecoverPartition{TableID: w.tables[0], Name: "a"}, 1, 0, 1)
	w.send(&DropPartitions{TableID: w.tables[0], Names: []string{"a"}, Force: true})
	w.after(back, 0, 0, 0)
}

func replaceInClosedPeriod(w historyWalk) {
	w.useUniqueKeys()
	id, bounds := w.tables[0], w.table().PartitionByName("a").Bounds
	fill := func(name string) {
		w.send(&AddTemporary{TableID: id, Partitions: []*Partition{samplePartition(name, bounds)}})
		w.send(w.write(w.open(w.table()), w.table().Temporaries().PartitionByName(name)))
	}
	replace := func(name string, want bool) {
		w.t.Helper()
		epoch := w.send(&RaiseTableEpoch{TableID: id}).Epoch
		if got := w.send(&ReplacePartitions{TableID: id, Epoch: epoch, Names: []string{"a"}, Temporary: []string{name}}).ID != 0; got != want {
			w.t.Errorf("the replacement by %s is accepted: %t", name, got)
		}
	}
	fill("early")
	a := w.expire("a", false)
	w.send(&AddPartitions{TableID: id, Partitions: []*Partition{samplePartition("a", bounds)}})
	replace("early", false)
	w.send(w.copyOf(a))
	replace("early", false)
	w.send(&DropTemporary{TableID: id, Names: []string{"early"}})
	fill("late")
	replace("late", true)
}

func renameViews(w historyWalk) {
	w.addView("other")
	w.send(&PutView{DB: "d", View: sampleView("plain", "SELECT 1")})
	history := w.history().ID
	w.send(&RenameTables{Renames: []Rename{{"d", "v", "x"}, {"d", "plain", "x" + HistorySuffix}}})
	w.send(&RenameTables{Renames: []Rename{{"d", "v", "x"}, {"d", "plain", "other"}}})
	w.send(&RenameTables{Renames: []Rename{{"d", "v", "x"}, {"d", "p", "q"}, {"d", "other", "v"}, {"d", "x", "other"}, {"d", "plain", "p"}}})
	if got := w.s.Table(history).Name; got != "other"+HistorySuffix || w.s.Relation(w.db, "p").View == nil || w.s.Relation(w.db, "v").Base.Name != "q" {
		w.t.Errorf("the views have other names, and the history is %s", got)
	}
}
