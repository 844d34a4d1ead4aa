package router

import (
	"testing"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

func TestEvenGivesNoBackendMoreThanItsShare(t *testing.T) {
	for _, tc := range []struct{ tables, backends, share int }{{1, 3, 1}, {12, 12, 1}, {48, 12, 4}, {49, 12, 5}, {1000, 30, 34}} {
		backends := []*meta.Backend{{ID: 1}} // a dead one
		for i := range tc.backends {
			backends = append(backends, &meta.Backend{ID: int64(10001 + i), Alive: true})
		}
		var tables []int64
		for i := range tc.tables {
			tables = append(tables, int64(20000+12*i))
		}
		var r Router
		r.Hint(&fepb.Hints{Moved: Even(tables, backends)})
		taken := map[int64]int{}
		for _, table := range tables {
			id, err := r.Group(Table{ID: table}, backends)
			taken[id]++
			if err != nil || id == 1 || taken[id] > tc.share {
				t.Fatalf("%+v: backend %d gets %d tables: %v", tc, id, taken[id], err)
			}
		}
	}
}

func TestAMovedTableAvoidsAnUnhealthyBackend(t *testing.T) {
	backends := []*meta.Backend{{ID: 1, Alive: true}, {ID: 2, Alive: true}}
	for _, b := range backends {
		var r Router
		r.Hint(&fepb.Hints{Moved: map[int64]int64{7: b.ID}, Suspects: Suspects{b.ID: fepb.Suspicion_SLOW}})
		if id, err := r.Group(Table{ID: 7}, backends); id == b.ID || err != nil {
			t.Errorf("the table goes to backend %d: %v", id, err)
		}
	}
}
