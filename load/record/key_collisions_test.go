package record

import (
	"math/rand/v2"
	"testing"
)

func TestRecentKeys(t *testing.T) {
	const keys, recent = 50_000, 7
	var r RecentKeys
	written, asked, forgotten := rand.NewPCG(1, 1), rand.NewPCG(1, 1), 0
	for range keys {
		r.add(written.Uint64(), 1)
	}
	for range keys {
		if first, _ := r.add(asked.Uint64(), 2); first != 1 {
			forgotten++
		}
	}
	if forgotten > keys/100 {
		t.Errorf("%d of %d keys are forgotten", forgotten, keys)
	}
	r.add(recent, 1)
	(&Collisions{recent: &r, added: []uint64{recent}}).Undo()
	if first, isNew := r.add(recent, 2); first != 2 || !isNew {
		t.Error("the key of a failed load is remembered")
	}
}
