package domain

import (
	"math/rand/v2"
	"testing"

	"dorisgo/value"
)

// TestSetsAgreeWithBits builds random sets of the numbers 0 to 6, beside masks in which bit 7 is NULL.
func TestSetsAgreeWithBits(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	var build func(depth int) (Set, uint8)
	build = func(depth int) (Set, uint8) {
		if depth == 0 {
			o, v := Order(r.IntN(8)), uint8(r.IntN(7))
			less, equal, greater := uint8(1)<<v-1, uint8(1)<<v, uint8(0xfe)<<v&0x7f
			return Compared(value.Type{Kind: value.TinyInt}, o, []byte{v}), uint8(o&1)*less | uint8(o>>1&1)*equal | uint8(o>>2)*greater
		}
		a, x := build(depth - 1)
		b, y := build(depth - 1)
		if r.IntN(2) == 0 {
			return Union(a, b.Complement()), x | ^y
		}
		return Intersection(a, b), x & y
	}
	for range 1000 {
		s, want := build(r.IntN(4))
		for v := range uint8(7) {
			if s.Overlaps([]byte{v}, []byte{v}) != (want>>v&1 == 1) || s.Null != (want>>7 == 1) || want&0x7f>>v != 0 && !s.Overlaps([]byte{v}, []byte{6}) {
				t.Fatalf("%s is not %08b", s, want)
			}
		}
	}
}
