package plan

import (
	"testing"

	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/fepb"
)

func TestQueriesStayInTheirZone(t *testing.T) {
	const zones = "aabbcc"
	r := newRoom(t, len(zones))
	for i, id := range r.bes {
		r.st.Backend(id).Site = meta.Site{Zone: zones[i : i+1]}
	}
	left, right := []int{0, 2, 4}, []int{1, 3, 5}
	r.create("wide", left, left, left, right, right, right)
	r.create("narrow", left)
	r.load(r.create("holed", left), 0, 2, 4)
	for name, c := range map[string]struct {
		table    string
		rows     int64
		suspects router.Suspects
		busy     []int64
		leaves   bool
	}{
		"a small query":                {table: "wide", rows: zoneRows},
		"a large query":                {table: "wide", rows: 2 * zoneRows, leaves: true},
		"a large query on one backend": {table: "narrow", rows: 2 * zoneRows},
		"a hole":                       {table: "holed", leaves: true},
		"a slow backend":               {table: "narrow", suspects: router.Suspects{r.bes[0]: fepb.Suspicion_SLOW}, leaves: true},
		"a busy backend":               {table: "narrow", busy: r.bes[:1], leaves: true},
	} {
		leaves := false
		for seed := range uint64(len(zones)) {
			p, err := Make(r.view, &Query{
				Statement: r.statement("SELECT sum(v) FROM " + c.table), Seed: seed, Rows: func(int64) int64 { return c.rows },
				Suspects: c.suspects, Near: router.Near{Zone: "a", Busy: c.busy},
			})
			if err != nil {
				t.Fatal(err)
			}
			for i, id := range r.bes {
				_, scan := p.TabletOn(id)
				leaves = leaves || zones[i] != 'a' && (scan != nil || p.Coordinator.ID == id)
				if scan != nil && !scan.Alternatives {
					t.Errorf("%s: backend %d is told that no other one has its tablet", name, id)
				}
			}
		}
		if leaves != c.leaves {
			t.Errorf("%s: the query leaves its zone: %v", name, leaves)
		}
	}
}
