package meta

import "testing"

// walkExpired drops a partition by a statement, recovers it, and has retention drop it.
func walkExpired(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	id := w.tables[0]
	name := w.s.Table(id).Partitions[0].Name
	expired := func() bool {
		dropped := w.s.Table(id).Dropped
		return dropped[len(dropped)-1].Expired
	}
	if w.send(&DropPartitions{TableID: id, Names: []string{name}}); expired() {
		t.Error("a statement's drop counts as retention's")
	}
	w.send(&RecoverPartition{TableID: id, Name: name})
	if w.send(&DropPartitions{TableID: id, Names: []string{name}, ExpectModIndex: w.s.Table(id).ModIndex}); !expired() {
		t.Error("retention's drop is not marked")
	}
	return w.log
}

func TestRetentionMarksItsDrops(t *testing.T) { walkExpired(t) }
