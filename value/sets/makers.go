package sets

import (
	"bytes"
	"math/bits"
	"strconv"

	"github.com/twmb/murmur3"

	"dorisgo/value"
)

// Maker is a function of SQL that makes a set of one value. Loads call it without the query engine.
type Maker struct {
	Kind value.Kind
	// member returns false for a text that stands for no member.
	member func(text []byte) (uint64, bool)
}

// Makers are by name. Their hashes and seeds are Doris', so that sets from there can be merged with new ones.
var Makers = map[string]*Maker{
	"to_bitmap":     {value.Bitmap, ParseMember},
	"bitmap_hash":   {value.Bitmap, func(text []byte) (uint64, bool) { return uint64(murmur3.SeedSum32(104729, text)), true }},
	"bitmap_hash64": {value.Bitmap, func(text []byte) (uint64, bool) { return murmur3OneLane(text), true }},
	"hll_hash":      {value.HLL, func(text []byte) (uint64, bool) { return murmur64A(0xadc83b19, text), true }},
}

// Append appends the set of a text. If the text stands for no member, the set is empty and ok is false.
func (m *Maker) Append(dst, text []byte) (_ []byte, ok bool) {
	member, ok := m.member(text)
	switch {
	case !ok:
		return append(dst, Empty...), false
	case m.Kind == value.Bitmap:
		return appendSingle(dst, member), true
	}
	raw := [10]byte{hllHashes, 1}
	le.PutUint64(raw[2:], member)
	return encode(dst, raw[:]), true
}

// RoundedFrom has the first number of each floating-point type that several integers are rounded to.
var RoundedFrom = map[value.Kind]int{value.Float: 1 << 24, value.Double: 1 << 53}

// ParseMember reads an unsigned 64-bit integer, which may have a fraction of zeros.
func ParseMember(text []byte) (uint64, bool) {
	if n, ok := value.ShortInteger(text, 0, len(text)); ok {
		return uint64(n), n >= 0
	}
	whole, fraction, _ := bytes.Cut(bytes.TrimSpace(text), []byte("."))
	n, err := strconv.ParseUint(string(bytes.TrimPrefix(whole, []byte("+"))), 10, 64)
	return n, err == nil && len(bytes.Trim(fraction, "0")) == 0
}

// ParseMembers reads members between commas.
func ParseMembers(text []byte) (*Bitmap, bool) {
	b := new(Bitmap)
	for field := range bytes.FieldsFuncSeq(text, func(c rune) bool { return c == ',' }) {
		member, ok := ParseMember(field)
		if !ok {
			return nil, false
		}
		b.Insert(member)
	}
	return b, true
}

// murmur3OneLane is MurmurHash3 x64 with only the first of its two lanes, and the seed 0.
func murmur3OneLane(b []byte) (h uint64) {
	scramble := func(k uint64) uint64 { return bits.RotateLeft64(k*0x87c37b91114253d5, 31) * 0x4cf5ad432745937f }
	size := uint64(len(b))
	for ; len(b) >= 8; b = b[8:] {
		h = bits.RotateLeft64(h^scramble(le.Uint64(b)), 27)*5 + 0x52dce729
	}
	h ^= scramble(littleEndian(b)) ^ size
	h = (h ^ h>>33) * 0xff51afd7ed558ccd
	h = (h ^ h>>33) * 0xc4ceb9fe1a85ec53
	return h ^ h>>33
}

// murmur64A is the 64-bit MurmurHash2.
func murmur64A(seed uint64, b []byte) uint64 {
	const m, r = 0xc6a4a7935bd1e995, 47
	h := seed ^ uint64(len(b))*m
	for ; len(b) >= 8; b = b[8:] {
		k := le.Uint64(b) * m
		h = (h ^ (k^k>>r)*m) * m
	}
	if len(b) > 0 {
		h = (h ^ littleEndian(b)) * m
	}
	h = (h ^ h>>r) * m
	return h ^ h>>r
}
