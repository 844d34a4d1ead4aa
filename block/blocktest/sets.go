package blocktest

import (
	"math/rand/v2"

	"dorisgo/block"
	"dorisgo/value/domain"
)

// RandomSet is a list or some ranges whose bounds occur in a column, with or without NULL.
func RandomSet(r *rand.Rand, c *block.Column) domain.Set {
	set, list := domain.Set{Type: c.Type(), Null: r.IntN(5) == 0}, r.IntN(2) == 0
	for range []int{0, 1, 1, 1, 2, 30}[r.IntN(6)] {
		row, order := r.IntN(c.Len()), domain.Order(1+r.IntN(6))
		if list {
			order = domain.Equal
		}
		if !c.IsNull(row) {
			set = domain.Union(set, domain.Compared(c.Type(), order, c.Raw(row)))
		}
	}
	if r.IntN(4) == 0 {
		return set.Complement()
	}
	return set
}

// InSet tests a row in the simplest way.
func InSet(set domain.Set, c *block.Column, row int) bool {
	if c.IsNull(row) {
		return set.Null
	}
	return set.Overlaps(c.Raw(row), c.Raw(row))
}
