package exec

import (
	"slices"
	"testing"

	"dorisgo/meta"
)

func TestANewTableJoinsItsGroup(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db")
	create := func(name, group string) (backends []int64) {
		must(t, run, "CREATE TABLE db."+name+" (k INT) DISTRIBUTED BY HASH(k) BUCKETS 3 PROPERTIES ('colocate_with' = '"+group+"')")
		_, table, err := w.server.Catalog.BaseTable("db", name)
		if err != nil {
			t.Fatal(err)
		}
		for _, tablet := range table.Partitions[0].Tablets {
			backends = append(backends, tablet.Replicas[0].BackendID)
		}
		return backends
	}
	a, b, other := create("a", "g"), create("b", "g"), create("other", "h")
	if !slices.Equal(a, b) || slices.Equal(a, other) {
		t.Errorf("group g is on %v and %v, group h on %v", a, b, other)
	}
	w.do(t, &meta.DecommissionBackend{ID: a[0]})
	if c := create("c", "g"); slices.Contains(c, a[0]) {
		t.Errorf("placed on %v although %d is leaving", c, a[0])
	}
}
