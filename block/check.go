package block

import (
	"fmt"
	"unicode/utf8"
)

// Check returns an ErrCorrupt unless DecodeAppend would take the block's encoding. It is much
// cheaper than that.
func (b *Block) Check() error {
	for i := range b.cols {
		if err := b.cols[i].check(b.rows); err != nil {
			return fmt.Errorf("column %d (%s): %w", i, b.cols[i].typ, err)
		}
	}
	return nil
}

func (c *Column) check(rows int) error {
	switch {
	case c.rows != rows:
		return corrupt("%d values in %d rows", c.rows, rows)
	case c.width > 0 && c.nulls > 0:
		return c.checkFixed(c.data, c.valid)
	case c.width > 0:
		return c.checkFixed(c.data, nil)
	case !utf8.Valid(c.data):
		return corrupt("invalid UTF-8")
	}
	for i, from := range c.offsets[:rows] {
		switch n := c.offsets[i+1] - from; {
		case n == 0:
		case !utf8.RuneStart(c.data[from]):
			return corrupt("value %d starts inside a character", i)
		case c.typ.Length > 0 && uint32(n) > c.typ.Length:
			return corrupt("value %d has %d bytes", i, n)
		}
	}
	return nil
}
