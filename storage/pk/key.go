package pk

import (
	"fmt"
	"math"

	"dorisgo/block"
	"dorisgo/internal/bin"
	"dorisgo/value"
)

// DecodeKey is the inverse of block.Block.AppendKey. It adds a row to a block that has the key's columns.
func DecodeKey(dst *block.Block, key []byte) error {
	in := bin.NewReader(key)
	for i := range dst.NumCols() {
		c := dst.Col(i)
		switch t, tag := c.Type(), in.Byte(); {
		case tag == 0:
			c.AppendNull()
		case t.IsVar():
			c.AppendBytes(readText(in))
		case t.Kind == value.LargeInt || t.Kind == value.Decimal:
			c.AppendInt128(readInt(in, tag))
		case t.Kind == value.Float || t.Kind == value.Double:
			v := int64(readInt(in, tag).Lo)
			c.AppendFloat64(math.Copysign(math.Float64frombits(uint64(max(v, -v))), float64(v)))
		default:
			c.AppendInt64(int64(readInt(in, tag).Lo))
		}
	}
	dst.EndRow()
	if err := in.Done(); err != nil {
		return fmt.Errorf("cannot read the key %.32x: %w", key, err)
	}
	return nil
}

func readText(in *bin.Reader) (text []byte) {
	for c := in.Byte(); c != 0 || in.Byte() == 0xff; c = in.Byte() {
		text = append(text, c)
	}
	return text
}

func readInt(in *bin.Reader, tag byte) (v value.Int128) {
	if tag < 0x80 {
		tag, v = ^tag, value.Int128{Hi: -1, Lo: math.MaxUint64}
	}
	for _, c := range in.Bytes(int(tag - 0x80)) {
		v = value.Int128{Hi: v.Hi<<8 | int64(v.Lo>>56), Lo: v.Lo<<8 | uint64(c)}
	}
	return v
}
