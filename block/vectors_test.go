package block_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/block/blocktest"
)

// TestSortOfManyRows reaches the radix passes, and the later words of long keys.
func TestSortOfManyRows(t *testing.T) {
	cols := blocktest.Columns(blocktest.Types...)
	for seed := range uint64(150) {
		r := rand.New(rand.NewPCG(seed, 0))
		b, keys := blocktest.Random(r, cols, r.IntN(400)), r.Perm(len(cols))[:1+r.IntN(4)]
		want := b.SortPermutation(nil)
		slices.SortStableFunc(want, func(i, j int32) int { return b.CompareRows(keys, int(i), int(j)) })
		if !slices.Equal(b.SortPermutation(keys), want) {
			t.Fatalf("seed %d: the order by %v differs from that of comparisons", seed, keys)
		}
	}
}

func TestRangesAndPicksEqualRows(t *testing.T) {
	cols := blocktest.Columns(blocktest.Types...)
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 0))
		from := []*block.Block{blocktest.Random(r, cols, 30), blocktest.Random(r, cols, 30), nil}
		got, want := block.New(blocktest.Types), block.New(blocktest.Types)
		for range 4 {
			picks := make([]block.Pick, r.IntN(20))
			for i := range picks {
				picks[i] = block.Pick{Block: r.Int32N(2), Row: r.Int32N(30)}
				want.AppendRow(from[picks[i].Block], int(picks[i].Row))
			}
			got.AppendPicked(from, picks)
			b, first := from[r.IntN(2)], r.IntN(3)*r.IntN(15)
			last := min(first+r.IntN(40), 30)
			for i := first; i < last; i++ {
				want.AppendRow(b, i)
			}
			got.AppendRange(b, first, last)
		}
		if !slices.Equal(block.AppendEncoded(nil, got), block.AppendEncoded(nil, want)) {
			t.Fatalf("seed %d: %s", seed, blocktest.Diff(got, want))
		}
	}
}
