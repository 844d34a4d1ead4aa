package extsort

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/value"
)

// TestSort compares runs in a file with a stable sort in memory.
func TestSort(t *testing.T) {
	types := []value.Type{{Kind: value.Int}, {Kind: value.String}}
	rng := rand.New(rand.NewPCG(3, 4))
	for _, tc := range []struct {
		name string
		key  func(i int) int
	}{
		{"random", func(int) int { return rng.IntN(500) - 250 }}, {"rising", func(i int) int { return i / 700 }},
		{"falling", func(i int) int { return -i }}, {"equal", func(int) int { return 7 }},
	} {
		for _, keys := range [][]int{nil, {0}, {1, 0}} {
			all := block.New(types)
			blocks := func(yield func(*block.Block, error) bool) {
				for range 20 {
					b := block.New(types)
					for i := range rng.IntN(900) {
						b.Col(0).AppendInt64(int64(tc.key(all.Rows() + i)))
						b.Col(1).AppendBytes(fmt.Appendf(nil, "%0*d", 1+rng.IntN(100)+rng.IntN(1000)/999*pageBytes, i))
						b.EndRow()
					}
					b.Col(0).AppendNull()
					b.Col(1).AppendNull()
					b.EndRow()
					all.AppendBlock(b)
					yield(b, nil)
				}
			}
			fs := vfs.NewMem()
			s, err := Sort(t.Context(), Options{FS: fs, Dir: "/", RunBytes: 200 << 10, PieceBytes: 30 << 10}, types, blocks, keys)
			if err != nil {
				t.Fatal(err)
			}
			if names, _ := fs.List("/"); len(s.ends) == 0 || len(names) > 0 {
				t.Errorf("%s %v: %d runs, and the files %v", tc.name, keys, len(s.ends), names)
			}
			got := block.New(types)
			next, err := s.Rows()
			for b := block.New(types); b != nil && err == nil; b, err = next() {
				got.AppendBlock(b)
			}
			s.Close()
			if diff := blocktest.Diff(got, all.Gather(all.SortPermutation(keys))); diff != "" || err != nil {
				t.Errorf("%s %v: %s, %v", tc.name, keys, diff, err)
			}
		}
	}
}
