// Package buffer lends byte slices for the length of a request. They are kept by size, so that a
// small request never pins a large one, and the garbage collector frees those that lie unused.
package buffer

import (
	"math/bits"
	"sync"
)

// Capacities are the powers of two from 512 bytes to 8 MiB. Larger buffers are not kept.
const leastBits, mostBits = 9, 23

var pools [mostBits + 1]sync.Pool

// Buffer is a lent slice. Its owner may append to B.
type Buffer struct{ B []byte }

// Get returns an empty buffer with room for n bytes. That room holds what earlier owners left.
func Get(n int) *Buffer {
	class := max(bits.Len(uint(max(n, 1)-1)), leastBits)
	if class > mostBits {
		return &Buffer{make([]byte, 0, n)}
	}
	if b, ok := pools[class].Get().(*Buffer); ok {
		return b
	}
	return &Buffer{make([]byte, 0, 1<<class)}
}

// Grow makes room for n more bytes. Slices of B are invalid afterwards.
func (b *Buffer) Grow(n int) {
	if n += len(b.B); n > cap(b.B) {
		other := Get(max(n, cap(b.B)+cap(b.B)/4))
		b.B, other.B = append(other.B, b.B...), b.B
		other.Release()
	}
}

// Release gives the buffer back, once. Neither it nor a slice of B may be used again.
func (b *Buffer) Release() {
	if class := bits.Len(uint(cap(b.B))) - 1; leastBits <= class && cap(b.B) <= 1<<mostBits {
		b.B = b.B[:0]
		pools[class].Put(b)
	}
}
