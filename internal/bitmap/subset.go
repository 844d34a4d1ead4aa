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
	out, n := make(Bitmap, len(of)), int(head>>1)
	if n > 0 && !out.addGaps(bitReader{p: p[size:]}, n, lowBits(n, total), of) {
		return nil
	}
	for i := 0; head&1 != 0 && i < len(of); i++ {
		out[i] ^= of[i]
	}
	return out
}

func (b Bitmap) addGaps(in bitReader, n, k int, of Bitmap) bool {
	// rest has the members of word i that are not passed yet.
	i, rest := 0, of[0]
	for range n {
		gap, ok := in.gap(k)
		for ok && gap >= bits.OnesCount64(rest) && i+1 < len(of) {
			gap -= bits.OnesCount64(rest)
			i++
			rest = of[i]
		}
		if !ok || gap >= bits.OnesCount64(rest) {
			return false
		}
		if of[i] == ^uint64(0) {
			rest, gap = rest<<gap, 0
		}
		for range gap {
			rest &= rest - 1
		}
		b[i] |= rest & -rest
		rest &= rest - 1
	}
	return true
}

// bitReader takes the bits of each byte from the lowest on.
type bitReader struct {
	p []byte
	// pending has the next bits, of which there are held.
	pending uint64
	held    int
}

func (r *bitReader) fill() {
	for ; r.held <= 56 && len(r.p) > 0; r.held += 8 {
		r.pending, r.p = r.pending|uint64(r.p[0])<<r.held, r.p[1:]
	}
}

func (r *bitReader) gap(k int) (gap int, ok bool) {
	for r.fill(); r.pending == 0; r.fill() {
		if r.held == 0 {
			return 0, false
		}
		gap, r.held = gap+r.held, 0
	}
	zeros := bits.TrailingZeros64(r.pending)
	r.pending, r.held = r.pending>>(zeros+1), r.held-zeros-1
	r.fill()
	gap = (gap+zeros)<<k | int(r.pending&(1<<k-1))
	r.pending, r.held = r.pending>>k, r.held-k
	return gap, r.held >= 0
}
