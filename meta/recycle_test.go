package meta

import (
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

func TestRulesOfPartitionsAndTheBin(t *testing.T) {
	drop := func(w *rewriteWorld) *DropPartitions {
		return &DropPartitions{TableID: w.tableID, Names: []string{"p"}}
	}
	undo := func(w *rewriteWorld) Command { return &RecoverPartition{TableID: w.tableID, Name: "p"} }
	for name, run := range map[string]func(*rewriteWorld){
		"the bin keeps everything for its whole time": func(w *rewriteWorld) {
			for _, c := range [][2]Command{
				{drop(w), undo(w)},
				{&DropTable{DB: "d", Name: "t"}, &RecoverTable{DB: "d", Name: "t"}},
				{&DropDatabase{Name: "d"}, &RecoverDatabase{Name: "d"}},
			} {
				w.do(c[0])
				w.do(&Tick{DeltaMs: w.s.trashMs() - 1, Term: 1})
				w.do(c[1])
			}
			w.do(&DropDatabase{Name: "d"})
			w.do(&Tick{DeltaMs: w.s.trashMs(), Term: 1})
			w.refused(&RecoverDatabase{Name: "d"})
		},
		"retention drops only from the table that it saw": func(w *rewriteWorld) {
			c := drop(w)
			c.ExpectModIndex = w.table().ModIndex
			w.do(&AlterTableProps{TableID: w.tableID, Props: w.table().Props})
			w.refused(c)
		},
		"a group finds a recovered partition after a switch": func(w *rewriteWorld) {
			w.fill()
			w.begin(true)
			w.do(drop(w))
			w.do(undo(w))
			if w.do(w.step(SwitchShadows)); w.table().Dropped[0].ID != w.source().ID {
				w.Error("the trace leads to the erased partition")
			}
		},
		"a predicate is not left out of a truncated partition with rows": func(w *rewriteWorld) {
			older := w.begin(false)
			w.do(&TruncateTable{TableID: w.tableID})
			w.publish(w.commit(w.begin(false), w.source()))
			c := w.commit(older, w.source())
			c.Bases = []txn.Base{{PartitionID: w.source().ID}}
			w.refused(c)
		},
	} {
		t.Run(name, func(t *testing.T) {
			run(newRewriteWorld(t, func(def *Table) {
				def.Partitioning = Partitioning{Kind: ByRange, Columns: []int{0}}
				def.Partitions[0].Name, def.Partitions[0].Upper.Key = "p", "z"
			}))
		})
	}
}

// TestTheRecycleBinIsTended: from level 2 on a dropped table takes replicas, and the rows that were
// acknowledged for it, but no others.
func TestTheRecycleBinIsTended(t *testing.T) {
	for _, level := range []uint32{1, 2} {
		r := newRoom(t)
		r.s.featureLevel = level
		other := r.do(&RegisterBackend{UUID: "v", Host: "i", HeartbeatPort: 9050, FeatureLevel: level}).ID
		tab := r.table("t")
		async, late := r.begin("t", "group_commit_1", &txn.GroupRecord{Async: true}), r.begin("t", "group_commit_2", &txn.GroupRecord{Async: true})
		sync, load := r.begin("t", "group_commit_3", &txn.GroupRecord{}), r.begin("t", "l", nil)
		r.do(&DropTable{DB: "d", Name: "t"})
		for _, c := range []Command{r.commit(async, tab), &AddReplica{TabletID: tab.Partitions[0].Tablets[0].ID, BackendID: other}} {
			if _, err := r.try(c); (err == nil) != (level == 2) {
				t.Errorf("level %d, %s: %v", level, CommandName(c), err)
			}
		}
		r.refused(r.commit(sync, tab), doriserr.UnknownTable, "does not exist")
		r.refused(r.commit(load, tab), doriserr.UnknownTable, "does not exist")
		r.do(&EraseRecycled{ID: tab.ID})
		r.refused(r.commit(late, tab), doriserr.UnknownTable, "does not exist")
	}
}
