package record

import "testing"

func TestRecentKeysAreBounded(t *testing.T) {
	var r RecentKeys
	for i := range uint64(5 * shardKeys) {
		r.add(i*keyShards, 1)
		if n := len(r.shards[0].newer) + len(r.shards[0].older); n > 2*shardKeys || n < min(int(i), shardKeys) {
			t.Fatalf("%d of %d keys are remembered", n, i+1)
		}
	}
	const recent = (4*shardKeys - 1) * keyShards
	if first, isNew := r.add(recent, 2); first != 1 || isNew {
		t.Error("a recent key is forgotten")
	}
	(&Collisions{recent: &r, added: []uint64{recent}}).Undo()
	if first, isNew := r.add(recent, 2); first != 2 || !isNew {
		t.Error("the key of a failed load is remembered")
	}
}
