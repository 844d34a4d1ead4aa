package export

import (
	"dorisgo/block"
	"dorisgo/internal/bitmap"
)

// positionSet is a bitmap that keeps count.
type positionSet struct {
	words bitmap.Bitmap
	count int64
}

func (m *positionSet) has(position int64) bool { return m.words.Has(int(position)) }

func (m *positionSet) add(position int64) {
	if !m.has(position) {
		m.words = m.words.With(int(position))
		m.count++
	}
}

// all yields the positions in ascending order.
func (m *positionSet) all(yield func(int64) bool) {
	m.words.All(func(position int) bool { return yield(int64(position)) })
}

// without is a rowfile.Filter that drops the rows at the positions.
func (m *positionSet) without(b *block.Block, position int) (*block.Block, error) {
	return b.Where(func(i int) bool { return !m.has(int64(position + i)) }), nil
}
