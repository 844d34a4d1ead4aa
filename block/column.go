package block

import (
	"fmt"

	"dorisgo/value"
)

// Column is one vector of a Block. Fixed-width values lie little-endian in
// data; strings lie back to back in data with offsets (rows+1 entries) beside.
// The validity bitmap (bit i set = row i is not NULL) exists only once a NULL
// was appended. The slot of a NULL holds zero bytes (fixed) or no bytes.
type Column struct {
	typ   value.Type
	width int
	rows  int
	nulls int
	// valid has meaning only while nulls > 0; its memory is kept for reuse.
	valid   []byte
	offsets []int32
	data    []byte
	// shape is set once a nested value was appended as text.
	shape *value.Shape
}

// NewColumn returns an empty column that belongs to no block.
func NewColumn(t value.Type) *Column { return New([]value.Type{t}).Col(0) }

func (c *Column) init(t value.Type) {
	c.typ, c.shape = t, nil
	c.width = t.Width()
	if c.width == 0 {
		c.offsets = append(c.offsets, 0)
	}
	if c.data == nil {
		c.data = []byte{} // see Raw
	}
}

// Type is the column's type.
func (c *Column) Type() value.Type { return c.typ }

// Kind is that of its type, which it spares copying.
func (c *Column) Kind() value.Kind { return c.typ.Kind }

// Len is the number of values, NULLs included.
func (c *Column) Len() int { return c.rows }

// NullCount is the number of NULLs.
func (c *Column) NullCount() int { return c.nulls }

// IsNull reports whether value i is NULL.
func (c *Column) IsNull(i int) bool {
	return c.nulls > 0 && c.valid[i>>3]&(1<<(i&7)) == 0
}

// Raw is value i's bytes: the little-endian fixed-width value or the string.
// It aliases the column until the next append. An empty string is never nil, which many callers take for NULL.
func (c *Column) Raw(i int) []byte {
	if c.width > 0 {
		return c.data[i*c.width : (i+1)*c.width]
	}
	return c.data[c.offsets[i]:c.offsets[i+1]]
}

// Int64 is value i of an integer-like column (Boolean to BigInt, Date as days
// since 1970-01-01, DateTime as microseconds since then, Time as microseconds).
func (c *Column) Int64(i int) int64 {
	if c.width == 0 || c.width > 8 {
		panic(fmt.Sprintf("block: Int64 of a %s column", c.typ))
	}
	return value.Int64FromBytes(c.Raw(i))
}

// Float64 is value i of a Float or Double column.
func (c *Column) Float64(i int) float64 { return value.Float64FromBytes(c.Raw(i)) }

// Int128 is value i of a LargeInt or Decimal column.
func (c *Column) Int128(i int) value.Int128 { return value.Int128FromBytes(c.Raw(i)) }
