package sets

import (
	"iter"
	"slices"

	"github.com/RoaringBitmap/roaring/v2/roaring64"
)

// Bitmap is a BITMAP in memory, and the Accumulator of their union. The zero value is empty.
//
// Roaring needs 200 bytes for a member that is far from all others, as a 64-bit hash is. So sparse
// sets stay in a list. The list also buffers new members, which Roaring takes much faster in order.
type Bitmap struct {
	// The set is the union of packed, which may be nil, and list. After settle only one of them has members.
	packed *roaring64.Bitmap
	list   []uint64
	// sorted is how many of list are in order and distinct.
	sorted int
	// packedBytes is the memory of packed when it was last measured, and addedBytes bounds its growth since then.
	packedBytes, addedBytes int
}

const (
	// maxShort is the size up to which every set is a list.
	maxShort = 32
	// minBuffer is how many members may always wait to be sorted.
	minBuffer = 4096
)

// isSparse reports whether a set is a list. containers counts the distinct values of its members' upper 48 bits.
func isSparse(members, containers uint64) bool { return members <= maxShort || members < 2*containers }

// Insert adds a member.
func (b *Bitmap) Insert(member uint64) {
	b.list = append(b.list, member)
	b.bound()
}

// bound keeps the buffer in proportion to the set, so that flushes take amortized constant time.
func (b *Bitmap) bound() {
	if len(b.list) > 2*b.sorted+b.packedBytes/8+minBuffer {
		b.flush()
	}
}

// flush sorts the list, and packs it unless it is sparse.
func (b *Bitmap) flush() {
	b.list = slices.Compact(radixSorted(b.list))
	b.sorted = len(b.list)
	var containers uint64
	for i, member := range b.list {
		if i == 0 || member>>16 != b.list[i-1]>>16 {
			containers++
		}
	}
	if !isSparse(uint64(len(b.list)), containers) {
		b.pack()
	}
}

// radixSorted may overwrite list. It skips the bytes that all members share, which are most of an id's.
func radixSorted(list []uint64) []uint64 {
	if len(list) < 256 || slices.IsSorted(list) {
		slices.Sort(list)
		return list
	}
	var differ uint64
	for _, member := range list {
		differ |= member ^ list[0]
	}
	spare := make([]uint64, len(list))
	for shift := uint(0); shift < 64; shift += 8 {
		if byte(differ>>shift) == 0 {
			continue
		}
		var next [257]int
		for _, member := range list {
			next[member>>shift&255+1]++
		}
		for i := range 256 {
			next[i+1] += next[i]
		}
		for _, member := range list {
			spare[next[member>>shift&255]] = member
			next[member>>shift&255]++
		}
		list, spare = spare, list
	}
	return list
}

func (b *Bitmap) pack() {
	b.unite(roaring64.BitmapOf(b.list...))
	b.list, b.sorted = b.list[:0], 0
}

// unite takes ownership of other.
func (b *Bitmap) unite(other *roaring64.Bitmap) {
	b.addedBytes += memoryOf(other)
	if b.packed == nil {
		b.packed = other
	} else {
		b.packed.Or(other)
	}
	if b.addedBytes > b.packedBytes {
		b.packedBytes, b.addedBytes = memoryOf(b.packed), 0
	}
}

func memoryOf(r *roaring64.Bitmap) int {
	const perContainer = 64
	return int(r.GetSizeInBytes() + perContainer*r.Stats().Containers)
}

// settle leaves the set either in a sorted list or in packed, and reports whether it is in the list.
func (b *Bitmap) settle() (listed bool) {
	if b.sorted < len(b.list) {
		b.flush()
	}
	switch {
	case b.packed == nil || len(b.list) == 0:
	case b.packed.GetCardinality() < uint64(len(b.list)):
		b.list = append(b.list, b.packed.ToArray()...)
		*b = Bitmap{list: b.list}
		b.flush()
	default:
		b.pack()
	}
	return b.packed == nil
}

// Bytes implements Accumulator.
func (b *Bitmap) Bytes() int { return 8*cap(b.list) + b.packedBytes + b.addedBytes }

// Count is the number of members.
func (b *Bitmap) Count() uint64 {
	if b.settle() {
		return uint64(len(b.list))
	}
	return b.packed.GetCardinality()
}

// Contains reports whether the set has a member.
func (b *Bitmap) Contains(member uint64) bool {
	if !b.settle() {
		return b.packed.Contains(member)
	}
	_, found := slices.BinarySearch(b.list, member)
	return found
}

// Members yields the members in ascending order.
func (b *Bitmap) Members() iter.Seq[uint64] {
	if b.settle() {
		return slices.Values(b.list)
	}
	return roaring64.Values(b.packed)
}

// At returns the member at a position below Count.
func (b *Bitmap) At(position uint64) uint64 {
	if b.settle() {
		return b.list[position]
	}
	member, _ := b.packed.Select(position) // fails only beyond Count
	return member
}

// Below counts the members that are less than limit.
func (b *Bitmap) Below(limit uint64) uint64 {
	if !b.settle() && limit > 0 {
		return b.packed.Rank(limit - 1)
	}
	n, _ := slices.BinarySearch(b.list, limit)
	return uint64(n)
}

// Slice returns up to n members from a position on.
func (b *Bitmap) Slice(position, n uint64) *Bitmap {
	count := b.Count()
	if position >= count || n == 0 {
		return new(Bitmap)
	}
	end := position + min(n, count-position)
	if b.packed == nil {
		return &Bitmap{list: slices.Clone(b.list[position:end])}
	}
	part := b.packed.Clone()
	part.RemoveRange(0, b.At(position))
	if end < count {
		last := b.packed.Maximum()
		part.RemoveRange(b.At(end), last)
		part.Remove(last)
	}
	return packedBitmap(part)
}

func packedBitmap(r *roaring64.Bitmap) *Bitmap { return &Bitmap{packed: r, packedBytes: memoryOf(r)} }

// And returns the members of both sets.
func And(a, b *Bitmap) *Bitmap {
	if b.settle() {
		a, b = b, a
	}
	if a.settle() {
		return &Bitmap{list: slices.DeleteFunc(slices.Clone(a.list), func(member uint64) bool { return !b.Contains(member) })}
	}
	return packedBitmap(roaring64.And(a.packed, b.packed))
}

// AndNot returns the members of a that b lacks.
func AndNot(a, b *Bitmap) *Bitmap {
	switch {
	case a.settle():
		return &Bitmap{list: slices.DeleteFunc(slices.Clone(a.list), b.Contains)}
	case b.settle():
		return packedBitmap(roaring64.AndNot(a.packed, roaring64.BitmapOf(And(a, b).list...)))
	}
	return packedBitmap(roaring64.AndNot(a.packed, b.packed))
}

// Or returns the members of either set.
func Or(a, b *Bitmap) *Bitmap {
	out := &Bitmap{list: slices.Concat(a.list, b.list)}
	for _, packed := range []*roaring64.Bitmap{a.packed, b.packed} {
		if packed != nil {
			out.unite(packed.Clone())
		}
	}
	return out
}

// Xor returns the members of exactly one set.
func Xor(a, b *Bitmap) *Bitmap { return Or(AndNot(a, b), AndNot(b, a)) }

// Reduction is the Accumulator that applies And or Xor to at least one BITMAP.
type Reduction struct {
	Op func(a, b *Bitmap) *Bitmap
	*Bitmap
}

// Add implements Accumulator.
func (r *Reduction) Add(text []byte) error {
	next := new(Bitmap)
	err := next.Add(text)
	if r.Bitmap != nil {
		next = r.Op(r.Bitmap, next)
	}
	r.Bitmap = next
	return err
}
