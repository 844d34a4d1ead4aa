package groupcommit

import (
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"testing"
	"time"
)

// TestRequests: every id that was put is found with its rows, and of those that
// were not, few need a lookup in the map.
func TestRequests(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	draw := func() (id [16]byte) {
		binary.LittleEndian.PutUint64(id[:], rng.Uint64())
		binary.LittleEndian.PutUint64(id[8:], rng.Uint64())
		return id
	}
	var table table
	g := table.newGroup(testTable(1), true, "")
	r := g.seen
	if g, _ := r.find(draw()); g != nil {
		t.Fatal("an id is found in an empty set")
	}
	var ids [][16]byte
	for n := range 50_000 {
		id := draw()
		r.put(id, g.number, n+1)
		ids = append(ids, id)
		if n&(n-1) != 0 {
			continue
		}
		for i, id := range ids {
			if in, e := r.find(id); in != g || int(e.rows) != i+1 {
				t.Fatalf("of %d ids, number %d is found in group %v with %d rows", len(ids), i, in, e.rows)
			}
		}
	}
	looks := 0
	const others = 10_000
	for range others {
		id := draw()
		if word, bit := r.place(id); r.bits[word]&bit != 0 {
			looks++
		}
		if g, _ := r.find(id); g != nil {
			t.Fatal("an id is found that was never put")
		}
	}
	if looks > others/3 {
		t.Errorf("%d of %d ids that are not there need a lookup in the map", looks, others)
	}
	r.put(ids[7], g.number, 99)
	if _, e := r.find(ids[7]); e.rows != 99 || len(r.loads) != len(ids) {
		t.Errorf("after a second put: %d rows, %d ids", e.rows, len(r.loads))
	}
}

// TestSharedRequests: groups that begin one after the other share their request ids,
// and each is forgotten alone.
func TestSharedRequests(t *testing.T) {
	bubble(t, func(t *testing.T) {
		var table table
		var groups []*group
		id := func(i int) [16]byte { return [16]byte{byte(i + 1)} }
		for i := range 100 {
			g := table.newGroup(testTable(1), true, "")
			g.seen.put(id(i), g.number, i)
			groups = append(groups, g)
			time.Sleep(sharedFor / 30)
		}
		if n := len(table.seen); n != 4 {
			t.Errorf("%d sets for 100 groups of 3.3 s", n)
		}
		for i, g := range groups {
			if in := maps.Collect(table.find(id(i))); len(in) != 1 || in[g] != (entry{group: int32(g.number), rows: int32(i)}) {
				t.Errorf("request %d is found in %v", i, in)
			}
			table.forget(g)
			if in := maps.Collect(table.find(id(i))); len(in) > 0 {
				t.Errorf("request %d is found after its group was forgotten", i)
			}
		}
		if n := len(table.seen); n != 0 {
			t.Errorf("%d sets are left", n)
		}
	})
}
