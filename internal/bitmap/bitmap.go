// Package bitmap has sets of small numbers, such as the positions of rows in a file.
package bitmap

import (
	"math/bits"
	"slices"
)

// Bitmap has bit i%64 of word i/64 set if i is in the set. Nil is the empty set.
type Bitmap []uint64

// New returns an empty set with room for the numbers below n.
func New(n int) Bitmap { return make(Bitmap, (n+63)/64) }

// Full returns the set of all numbers below n.
func Full(n int) Bitmap {
	b := New(n)
	for i := range b {
		b[i] = ^uint64(0) >> max(64*(i+1)-n, 0)
	}
	return b
}

// And returns the intersection of two sets that have as many words, as a new one.
func (b Bitmap) And(other Bitmap) Bitmap {
	out := make(Bitmap, len(b))
	for i := range out {
		out[i] = b[i] & other[i]
	}
	return out
}

// Or is like And, for the union.
func (b Bitmap) Or(other Bitmap) Bitmap {
	out := make(Bitmap, len(b))
	for i := range out {
		out[i] = b[i] | other[i]
	}
	return out
}

// Without is like And, for the difference.
func (b Bitmap) Without(other Bitmap) Bitmap {
	out := make(Bitmap, len(b))
	for i := range out {
		out[i] = b[i] &^ other[i]
	}
	return out
}

// Has reports whether i is in the set.
func (b Bitmap) Has(i int) bool { return uint(i>>6) < uint(len(b)) && b[i>>6]>>(i&63)&1 != 0 }

// With adds i. Like append, it changes b if that has room.
func (b Bitmap) With(i int) Bitmap {
	if lacking := i>>6 + 1 - len(b); lacking > 0 {
		b = append(b, make(Bitmap, lacking)...)
	}
	b[i>>6] |= 1 << (i & 63)
	return b
}

// Count is the size of the set.
func (b Bitmap) Count() (n int) {
	for _, w := range b {
		n += bits.OnesCount64(w)
	}
	return n
}

// All yields the numbers in ascending order.
func (b Bitmap) All(yield func(int) bool) {
	for i, w := range b {
		for ; w != 0; w &= w - 1 {
			if !yield(i<<6 + bits.TrailingZeros64(w)) {
				return
			}
		}
	}
}

// Cut returns a copy of n bits, in which bit first has become bit 0. It is nil if none of them is set.
func (b Bitmap) Cut(first, n int) Bitmap {
	from := b[min(first>>6, len(b)):]
	out := New(min(n, 64*len(from)))
	for i := range out {
		out[i] = from[i] >> (first & 63)
		if i+1 < len(from) {
			out[i] |= from[i+1] << (64 - first&63)
		}
	}
	if n>>6 < len(out) {
		out[n>>6] &= 1<<(n&63) - 1
	}
	if out.Count() == 0 {
		return nil
	}
	return out
}

// Missing lists the numbers below n that are not in the set, in the memory of dst.
func (b Bitmap) Missing(dst []int32, n int) []int32 {
	dst, at := slices.Grow(dst[:0], n+8)[:n+8], 0
	for first := 0; first < n; first += 64 {
		w := ^uint64(0) >> max(first+64-n, 0)
		if first>>6 < len(b) {
			w &^= b[first>>6]
		}
		// Eight stores for each byte, of which the next overwrites the spare ones, beat a loop over its bits.
		for base := int32(first); w != 0; w, base = w>>8, base+8 {
			p, to := &placesOf[byte(w)], (*[8]int32)(dst[at:])
			to[0], to[1], to[2], to[3] = base+p[0], base+p[1], base+p[2], base+p[3]
			to[4], to[5], to[6], to[7] = base+p[4], base+p[5], base+p[6], base+p[7]
			at += bits.OnesCount8(byte(w))
		}
	}
	return dst[:at]
}

// placesOf lists the set bits of each byte.
var placesOf = func() (table [256][8]int32) {
	for b := range table {
		for i, place := range slices.Collect(Bitmap{uint64(b)}.All) {
			table[b][i] = int32(place)
		}
	}
	return table
}()
