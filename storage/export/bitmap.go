package export

import (
	"math/bits"

	"dorisgo/block"
)

// bitmap is a set of positions.
type bitmap struct {
	words []uint64
	count int64
}

func (m *bitmap) has(position int64) bool {
	return position>>6 < int64(len(m.words)) && m.words[position>>6]>>(position&63)&1 != 0
}

func (m *bitmap) add(position int64) {
	if m.has(position) {
		return
	}
	if lacking := int(position>>6) + 1 - len(m.words); lacking > 0 {
		m.words = append(m.words, make([]uint64, lacking)...)
	}
	m.words[position>>6] |= 1 << (position & 63)
	m.count++
}

// all yields the positions in ascending order.
func (m *bitmap) all(yield func(int64) bool) {
	for i, w := range m.words {
		for ; w != 0; w &= w - 1 {
			if !yield(int64(i<<6 + bits.TrailingZeros64(w))) {
				return
			}
		}
	}
}

// without is a rowfile.Filter that drops the rows at the positions.
func (m *bitmap) without(b *block.Block, position int) (*block.Block, error) {
	return b.Where(func(i int) bool { return !m.has(int64(position + i)) }), nil
}
