package meta

import "testing"

var sizeSamples = []Command{&RecordSizes{TableID: 1, Counted: map[int64]int64{2: 3}, Refilled: map[int64]int64{4: 5}}}

// refills are the ways to fill a partition other than by loads. Each returns the partition's name, and what it may
// count if the one in its place has counted 30 bytes.
var refills = []func(w historyWalk) (string, int64){
	func(w historyWalk) (string, int64) {
		x := w.open(w.table())
		w.send(&StageOverwrite{TableID: x.TableID, TxnID: x.ID, Whole: true, Partitions: []string{"a"}})
		w.send(w.write(x, w.table().OverwriteOf(x.ID).Staged[0]))
		return "a", 30
	},
	func(w historyWalk) (string, int64) { return w.replaceBy(between("a", "m")), 30 },
	func(w historyWalk) (string, int64) { return w.replaceBy(between("a", "c")), 0 },
	func(w historyWalk) (string, int64) {
		id := w.table().ID
		job := w.send(rebucket(w.table(), 1)).ID
		for _, p := range w.table().Partitions {
			w.send(&AdvanceRewrite{TableID: id, JobID: job, Step: AddShadow, Source: p.ID, Shadow: samplePartition(p.Name, p.Bounds)})
			w.send(&AdvanceRewrite{TableID: id, JobID: job, Step: CutShadow, Source: p.ID})
		}
		w.send(&AdvanceRewrite{TableID: id, JobID: job, Step: SwitchShadows})
		return "a", 30
	},
	func(w historyWalk) (string, int64) {
		w.send(&DropPartitions{TableID: w.table().ID, Names: []string{"a"}})
		w.send(&RecoverPartition{TableID: w.table().ID, Name: "a"})
		return "a", 0
	},
	func(w historyWalk) (string, int64) {
		c := w.stageInto()
		c.WrittenMs = map[int64]int64{c.FirstID: 1234}
		w.send(c)
		if v, _ := w.s.PartitionVersion(c.FirstID); v.VisibleTimeMs != 1234 {
			w.t.Errorf("the restored partition was written at %d", v.VisibleTimeMs)
		}
		return "B", 0
	},
}

func (w historyWalk) replaceBy(b Bounds) (name string) {
	id := w.table().ID
	w.send(&AddTemporary{TableID: id, Partitions: []*Partition{samplePartition("x", b)}})
	w.send(&ReplacePartitions{TableID: id, Epoch: w.send(&RaiseTableEpoch{TableID: id}).Epoch, Names: []string{"a"}, Temporary: []string{"x"}})
	return "a"
}

func (w historyWalk) bound(bytes int64) {
	w.send(&AlterTableProps{TableID: w.table().ID, Props: Properties{ReplicationNum: 1, LightSchemaChange: true, Dynamic: Dynamic{RetentionBytes: bytes}}})
}

func walkExemptions(t *testing.T) (logs [][][]byte) {
	for i, refill := range refills {
		w := newHistoryWalk(t)
		w.bound(100)
		id := w.table().ID
		w.send(&RecordSizes{TableID: id, Counted: map[int64]int64{w.table().Partitions[0].ID: 30}})
		name, counted := refill(w)
		check := func(after string, want Exemption) {
			t.Helper()
			if got := w.table().PartitionByName(name).Exemption; got != want {
				t.Errorf("case %d, after %s: %+v, want %+v", i, after, got, want)
			}
		}
		check("the refill", Refill(counted))
		settled := Exemption{Refilled: true, Counted: counted, Bytes: 80 - counted}
		for _, bytes := range []int64{80, 90} {
			w.send(&RecordSizes{TableID: id, Refilled: map[int64]int64{w.table().PartitionByName(name).ID: bytes}})
			check("a measurement", settled)
		}
		w.bound(200)
		check("a higher bound", settled)
		w.bound(199)
		check("a lower bound", Exemption{})
		logs = append(logs, w.log)
	}
	return logs
}

func TestExemptions(t *testing.T) {
	walkExemptions(t)

	for i, refill := range refills {
		for level, bound := range map[uint32]int64{6: 100, 7: 0} {
			w := newHistoryWalk(t)
			w.s.featureLevel = level
			w.bound(bound)
			if name, _ := refill(w); w.table().PartitionByName(name).Exemption != (Exemption{}) {
				t.Errorf("case %d has an exemption at level %d, with the bound %d", i, level, bound)
			}
		}
	}
}
