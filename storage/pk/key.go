package pk

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"

	"dorisgo/block"
	"dorisgo/storage/internal/bin"
	"dorisgo/value"
)

// AppendKey appends the encoding of some columns of a row. Encodings compare as the
// values do, NULL first, and none is a prefix of another. The width of an integer
// type does not show, so widening a column changes no key.
func AppendKey(dst []byte, b *block.Block, cols []int, row int) []byte {
	for _, i := range cols {
		c := b.Col(i)
		switch t := c.Type(); {
		case c.IsNull(row):
			dst = append(dst, 0)
		case t.IsVar():
			dst = appendText(dst, c.Raw(row))
		case t.Kind == value.LargeInt || t.Kind == value.Decimal:
			v := c.Int128(row)
			dst = appendInt(dst, v.Hi, v.Lo)
		case t.Kind == value.Float || t.Kind == value.Double:
			v := int64(math.Float64bits(c.Float64(row)))
			if v < 0 {
				v = -(v & math.MaxInt64)
			}
			dst = appendInt(dst, v>>63, uint64(v))
		default:
			v := c.Int64(row)
			dst = appendInt(dst, v>>63, uint64(v))
		}
	}
	return dst
}

func appendText(dst, text []byte) []byte {
	dst = append(dst, 2)
	for _, c := range text {
		if dst = append(dst, c); c == 0 {
			dst = append(dst, 0xff)
		}
	}
	return append(dst, 0, 1)
}

func appendInt(dst []byte, hi int64, lo uint64) []byte {
	sign := uint64(hi >> 63)
	width := bits.Len64(lo ^ sign)
	if uint64(hi) != sign {
		width = 64 + bits.Len64(uint64(hi)^sign)
	}
	n := (width + 7) / 8
	var all [16]byte
	binary.BigEndian.PutUint64(all[:], uint64(hi))
	binary.BigEndian.PutUint64(all[8:], lo)
	return append(append(dst, byte(0x80+n)^byte(sign)), all[16-n:]...)
}

// DecodeKey adds a row to a block that has the key's columns.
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
