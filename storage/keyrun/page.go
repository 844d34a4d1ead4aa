package keyrun

import (
	"bytes"
	"encoding/binary"
	"math/bits"

	"dorisgo/storage/mend"
)

// A run is a tree of pages with three levels. Blocks have the entries, a section lists some blocks and
// has a filter of their keys, and the root lists the sections.

// The last byte of a stored page says how it is compressed.
const (
	pagePlain = iota
	pageSnappy
)

// ref is the place and the checksum of a stored page.
type ref struct {
	offset    int64
	size, sum uint32
}

// directory is a root or a section: the number of its children, the head of each one's last key,
// a slot for each, those keys, and a filter.
type directory []byte

const (
	countBytes, headBytes = 4, 8
	// slotBytes has a ref, and the end of the child's last key.
	slotBytes = 20
)

var le = binary.LittleEndian

// head is the start of a key as a number, which decides most comparisons.
func head(key []byte) uint64 {
	if len(key) >= headBytes {
		return binary.BigEndian.Uint64(key)
	}
	var n uint64
	for i, c := range key {
		n |= uint64(c) << (56 - 8*i)
	}
	return n
}

func (d directory) len() int          { return int(le.Uint32(d)) }
func (d directory) head(i int) uint64 { return le.Uint64(d[countBytes+headBytes*i:]) }
func (d directory) slot(i int) []byte { return d[countBytes+headBytes*d.len()+slotBytes*i:] }
func (d directory) key(i int) []byte  { return d[d.keyStart(i):d.keyStart(i+1)] }
func (d directory) filter() filter    { return filter(d[d.keyStart(d.len()):]) }

func (d directory) keyStart(i int) int {
	start := countBytes + (headBytes+slotBytes)*d.len()
	if i > 0 {
		start += int(le.Uint32(d.slot(i - 1)[16:]))
	}
	return start
}

func (d directory) ref(i int) ref {
	s := d.slot(i)
	return ref{int64(le.Uint64(s)), le.Uint32(s[8:]), le.Uint32(s[12:])}
}

// valid reports whether the other methods stay within d.
func (d directory) valid() bool {
	if len(d) < countBytes || d.keyStart(0) > len(d) {
		return false
	}
	slots, last := d.slot(0), uint32(0)
	for i := range d.len() {
		end := le.Uint32(slots[slotBytes*i+16:])
		if end < last {
			return false
		}
		last = end
	}
	return d.keyStart(d.len()) <= len(d)
}

// search returns the first child whose last key is not below a key, or d.len().
func (d directory) search(key []byte) int {
	low, high, want := 0, d.len(), head(key)
	for low < high {
		i := (low + high) >> 1
		if h := d.head(i); h < want || h == want && bytes.Compare(d.key(i), key) < 0 {
			low = i + 1
		} else {
			high = i
		}
	}
	return low
}

// children become a directory.
type children struct{ heads, slots, keys []byte }

func (c *children) len() int { return len(c.heads) / headBytes }

func (c *children) add(lastKey []byte, r ref) {
	c.heads, c.keys = le.AppendUint64(c.heads, head(lastKey)), append(c.keys, lastKey...)
	c.slots = le.AppendUint32(le.AppendUint64(c.slots, uint64(r.offset)), r.size)
	c.slots = le.AppendUint32(le.AppendUint32(c.slots, r.sum), uint32(len(c.keys)))
}

// moveTo appends the directory without its filter, and empties c.
func (c *children) moveTo(b []byte) []byte {
	b = append(append(append(le.AppendUint32(b, uint32(c.len())), c.heads...), c.slots...), c.keys...)
	*c = children{c.heads[:0], c.slots[:0], c.keys[:0]}
	return b
}

// filter is a Bloom filter that has all bits of a key in one word, so that a test reads memory once.
type filter []byte

// filterBits for each key let about one absent key in a hundred pass.
const filterBits = 12

// fingerprint is a key's place and bits in any filter.
type fingerprint struct{ place, bits uint64 }

func fingerprintOf(key []byte) fingerprint {
	// A CRC is quick and never changes. It is linear, so similar keys need the mixing.
	const odd = 0x9e3779b97f4a7c15
	h := uint64(mend.Checksum(key)) * odd
	h = (h ^ h>>32) * odd
	h ^= h >> 32
	return fingerprint{h >> 32, 1<<(h&63) | 1<<(h>>6&63) | 1<<(h>>12&63) | 1<<(h>>18&63) | 1<<(h>>24&63)}
}

func (f filter) word(p fingerprint) []byte { return f[p.place*uint64(len(f)/8)>>32*8:] }

func (f filter) mayHave(p fingerprint) bool {
	return len(f) >= 8 && le.Uint64(f.word(p))&p.bits == p.bits
}

func appendFilter(b []byte, keys []fingerprint) []byte {
	start := len(b)
	b = append(b, make([]byte, (len(keys)*filterBits+63)/64*8)...)
	for _, p := range keys {
		word := filter(b[start:]).word(p)
		le.PutUint64(word, le.Uint64(word)|p.bits)
	}
	return b
}

// Entry is what holds a key since a version. It begins with a byte that is 1 for a delete, and with
// that version as a uvarint. The rest is the caller's.
type Entry []byte

// minEntryBytes has room for those two fields.
const minEntryBytes = 2

func (e Entry) deleted() bool { return e[0] == 1 }

// Version is the one that wrote the entry.
func (e Entry) Version() int64 {
	v, _ := binary.Uvarint(e[1:])
	return int64(v)
}

// appendItem appends an entry to a block. Its key is so many bytes of the key before, and a suffix.
func appendItem(block []byte, shared int, suffix []byte, e Entry) []byte {
	if shared|len(suffix)|len(e) < 0x80 {
		block = append(block, byte(shared), byte(len(suffix)), byte(len(e)))
	} else {
		for _, n := range [...]int{shared, len(suffix), len(e)} {
			block = binary.AppendUvarint(block, uint64(n))
		}
	}
	return append(append(block, suffix...), e...)
}

// splitItem finds the parts of the first item of b: the suffix is b[from:to], and the entry b[to:end].
// end is 0 if the item is malformed.
func splitItem(b []byte) (shared, from, to, end int) {
	var suffix, entry int
	if len(b) > 3 && b[0]|b[1]|b[2] < 0x80 {
		shared, suffix, entry, from = int(b[0]), int(b[1]), int(b[2]), 3
	} else {
		shared, suffix, entry, from = longLengths(b)
	}
	if entry < minEntryBytes || from+suffix+entry > len(b) {
		return 0, 0, 0, 0
	}
	return shared, from, from + suffix, from + suffix + entry
}

func longLengths(b []byte) (shared, suffix, entry, size int) {
	var lengths [3]int
	for i := range lengths {
		v, n := binary.Uvarint(b[size:])
		if n <= 0 || v > 1<<32 {
			return 0, 0, 0, 0
		}
		lengths[i], size = int(v), size+n
	}
	return lengths[0], lengths[1], lengths[2], size
}

// skipBelow returns a block from its first item whose key is not below a key. What that item shares with
// the one before, it shares with the key too. No key is put together on the way.
func skipBelow(block, key []byte) []byte {
	for matched := 0; ; {
		// Most items begin like the one before, which was too low.
		for len(block) > 3 && int(block[0]) > matched && block[0]|block[1]|block[2] < 0x80 {
			block = block[min(3+int(block[1])+int(block[2]), len(block)):]
		}
		shared, from, to, end := splitItem(block)
		if end == 0 || shared < matched {
			return block
		}
		if shared == matched {
			n := commonPrefix(block[from:to], key[matched:])
			matched += n
			if matched == len(key) || from+n < to && block[from+n] > key[matched] {
				return block
			}
		}
		block = block[end:]
	}
}

func commonPrefix(a, b []byte) (n int) {
	most := min(len(a), len(b))
	for ; n+8 <= most; n += 8 {
		if differ := le.Uint64(a[n:]) ^ le.Uint64(b[n:]); differ != 0 {
			return n + bits.TrailingZeros64(differ)/8
		}
	}
	for n < most && a[n] == b[n] {
		n++
	}
	return n
}
