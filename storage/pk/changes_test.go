package pk

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestChanges: they act as a map, whether keys come in order, out of it, or in order again after a sort.
func TestChanges(t *testing.T) {
	for seed := range uint64(10) {
		rng, want := rand.New(rand.NewPCG(seed, 0)), map[byte]int64{}
		var c changes
		key := []byte{0}
		for n := range int64(100) {
			if key[0] += byte(rng.IntN(3)); rng.IntN(20) == 0 {
				key[0] = byte(rng.IntN(100))
			}
			c.set(key, nil, entry{Row: Row{N: n}})
			want[key[0]] = n
			for k := range byte(255) {
				if got, n := c.find([]byte{k}), want[k]; got != nil && got.to.N != n || got == nil && n != 0 {
					t.Fatalf("seed %d: key %d has %v, want row %d", seed, k, got, n)
				}
			}
			if rng.IntN(10) > 0 {
				continue
			}
			var keys []byte
			for _, each := range c.sorted() {
				keys = append(keys, each.key...)
			}
			if !slices.Equal(keys, slices.Sorted(maps.Keys(want))) {
				t.Fatalf("seed %d: keys %v, want those of %v", seed, keys, want)
			}
		}
	}
}
