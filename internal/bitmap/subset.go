package bitmap

import (
	"encoding/binary"
	"math/bits"
)

// A subset is stored as the gaps between the places of its members within the larger set, in a Rice code.
// One that has more than half of that set is stored as its complement (docs/internals/format/rowset.md).

// lowBits is the parameter of the code for n members among total, where 0 < 2n <= total.
func lowBits(n, total int) int { return bits.Len(uint((total-n)/n)) - 1 }

// AppendSubset encodes b, which has as many words as of, and only members of it.
func AppendSubset(dst []byte, b, of Bitmap) []byte {
	n, total, flip := b.Count(), of.Count(), uint64(0)
	if 2*n > total {
		n, flip = total-n, ^flip
	}
	dst = binary.AppendUvarint(dst, uint64(n)<<1|flip&1)
	if n == 0 {
		return dst
	}
	var pending uint64
	k, used, before, next := lowBits(n, total), 0, 0, 0
	for i, all := range of {
		for w := (b[i] ^ flip) & all; w != 0; w &= w - 1 {
			place := before + bits.OnesCount64(all&(w&-w-1))
			gap := place - next
			for used += gap >> k; used >= 32; used -= 32 {
				dst, pending = binary.LittleEndian.AppendUint32(dst, uint32(pending)), pending>>32
			}
			pending |= uint64(gap&(1<<k-1)<<1|1) << used
			used, next = used+k+1, place+1
		}
		before += bits.OnesCount64(all)
	}
	return binary.LittleEndian.AppendUint64(dst, pending)[:len(dst)+(used+7)/8]
}

// ReadSubset is the inverse of AppendSubset. It returns nil if p is malformed.
func ReadSubset(p []byte, of Bitmap) Bitmap {
	head, size := binary.Uvarint(p)
	total := of.Count()
	if size <= 0 || head>>1 > uint64(total/2) {
		return nil
	}
	places, n := make(Bitmap, len(of)), int(head>>1)
	if n > 0 && !places.addGaps(p[size:], n, total) {
		return nil
	}
	out := places
	if last := len(of) - 1; last >= 0 && (total < 64*last || of[last] != 1<<(total-64*last)-1) { // or each number is its own place
		out = of.at(places)
	}
	for i := 0; head&1 != 0 && i < len(of); i++ {
		out[i] ^= of[i]
	}
	return out
}

// addGaps adds n numbers below total.
func (b Bitmap) addGaps(code []byte, n, total int) bool {
	// A load at any bit of the code gives at least loadBits.
	const loadBits = 56
	padded := append(append(make([]byte, 0, len(code)+8), code...), make([]byte, 8)...)
	k, at, end, place := uint(lowBits(n, total)), uint(0), 8*uint(len(code)), uint(0)
	for n > 0 && at < end {
		w := binary.LittleEndian.Uint64(padded[at>>3:]) >> (at & 7)
		zeros := uint(bits.TrailingZeros64(w))
		if zeros+k >= loadBits {
			place, at = place+(loadBits-k)<<k, at+loadBits-k
			continue
		}
		place += zeros<<k | uint(w>>zeros>>1)&(1<<k-1)
		if place >= uint(total) {
			return false
		}
		b[place>>6] |= 1 << (place & 63)
		place, at, n = place+1, at+zeros+1+k, n-1
	}
	return n == 0 && at <= end
}

// at returns the members of b at some places among them.
func (b Bitmap) at(places Bitmap) Bitmap {
	out, place := make(Bitmap, len(b)), 0
	for i, w := range b {
		for ; w != 0; w, place = w&(w-1), place+1 {
			out[i] |= w & -w * (places[place>>6] >> (place & 63) & 1)
		}
	}
	return out
}
