package page

import (
	"slices"
	"testing"

	"dorisgo/internal/pulse"
	"dorisgo/rpc/bepb"
)

func TestACurveKeepsThePastOfADeadBackend(t *testing.T) {
	var p past
	add := func(from reporter, at int64, loads ...int64) {
		r := report{at: at}
		for _, n := range loads {
			r.seconds = append(r.seconds, &bepb.LoadSecond{Loads: n})
		}
		p.add(from, r)
	}
	expect := func(when string, now int64, want ...int64) {
		t.Helper()
		var got []int64
		for _, s := range p.sum("ann", now)[:len(want)] {
			got = append(got, s.Loads)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", when, got, want)
		}
	}
	add(reporter{"bob", 1, 1}, 100, 1000, 1000)
	add(reporter{"ann", 1, 1}, 100, 5, 5)
	add(reporter{"ann", 2, 1}, 100, 3, 3)
	expect("both run", 100, 8, 8, 0)
	add(reporter{"ann", 2, 1}, 101, 8, 3, 3)
	expect("one is dead", 101, 8, 8, 8, 0)
	add(reporter{"ann", 1, 2}, 102, 5, 0, 0, 0)
	add(reporter{"ann", 2, 1}, 102, 3, 8, 3, 3)
	expect("it has restarted", 102, 8, 8, 8, 8, 0)
	expect("much later", 102+pulse.Window, 0)
	add(reporter{"ann", 2, 1}, 102+pulse.Window)
	if len(p.reports) > 1 {
		t.Errorf("%d reports stay", len(p.reports))
	}
}
