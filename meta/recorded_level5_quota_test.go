package meta

import (
	"bytes"
	"testing"
)

var quotaSamples = []Command{&SetQuota{Name: "d", Replicas: true, Limit: 7, Full: true}, &MarkFull{DatabaseID: 1, DataQuota: 9, Full: true}}

// walkQuotas tries each way to get replicas in a database that has room for one more.
func walkQuotas(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	id := w.tables[0]
	step := func(what string, c Command, want int64) {
		t.Helper()
		w.send(c)
		if got := w.s.ChargedReplicas(w.db); got != want {
			t.Errorf("after %s the database has %d replicas, want %d", what, got, want)
		}
	}
	one := func(name string) []*Partition { return []*Partition{samplePartition(name, between(name, name+"z"))} }
	step("the quota", &SetQuota{Name: "d", Replicas: true, Limit: 3}, 2)
	w.create("q")
	step("more copies", &AlterTableProps{TableID: id, Props: Properties{ReplicationNum: 2}}, 2)
	step("the last partition", &AddPartitions{TableID: id, Partitions: one("z")}, 3)
	step("a load's partition", &AddPartitions{TableID: id, Partitions: one("A"), IfFree: true}, 3)
	step("a temporary partition", &AddTemporary{TableID: id, Partitions: one("B")}, 3)
	step("a drop", &DropPartitions{TableID: id, Names: []string{"z"}}, 2)
	step("a temporary partition in its place", &AddTemporary{TableID: id, Partitions: one("B")}, 3)
	step("the return of the dropped one", &RecoverPartition{TableID: id, Name: "z"}, 3)
	step("a lower quota", &SetQuota{Name: "d", Replicas: true, Limit: 2}, 3)
	step("the drop of the table", &DropTable{DB: "d", Name: "p"}, 0)
	step("its return", &RecoverTable{DB: "d", Name: "p"}, 0)

	w.send(&SetQuota{Name: "d", Limit: 100})
	w.send(&MarkFull{DatabaseID: w.db, DataQuota: 99, Full: true})
	if w.s.Database(w.db).Full {
		t.Error("a verdict on an earlier quota counts")
	}
	w.send(&MarkFull{DatabaseID: w.db, DataQuota: 100, Full: true})
	w.send(&DropDatabase{Name: "d"})
	w.send(&RecoverDatabase{Name: "d", As: "e"})
	var image bytes.Buffer
	if err := w.s.Snapshot().Write(&image); err != nil {
		t.Fatal(err)
	}
	back, err := Restore(&image)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := *back.Database(w.db), (Database{ID: w.db, Name: "e", DataQuota: 100, ReplicaQuota: 2, Full: true}); got != want {
		t.Errorf("after the recycle bin and a snapshot: %+v, want %+v", got, want)
	}
	if back.CheckRestore("e", nil) == nil {
		t.Error("a full database takes a restore")
	}
	return w.log
}

func TestQuotas(t *testing.T) { walkQuotas(t) }
