package block

import (
	"encoding/binary"
	"math"
	"math/bits"

	"dorisgo/value"
)

// AppendKey appends the encodings of some columns of a row, one after the other.
func (b *Block) AppendKey(dst []byte, cols []int, row int) []byte {
	for _, i := range cols {
		dst = b.cols[i].AppendKey(dst, row)
	}
	return dst
}

// AppendKey appends the encoding of a value for keys. Encodings compare as the
// values do, NULL first, and none is a prefix of another. The width of an integer
// type does not show, so widening a column changes no key.
func (c *Column) AppendKey(dst []byte, row int) []byte {
	switch t := &c.typ; {
	case c.IsNull(row):
		dst = append(dst, 0)
	case c.width == 0:
		dst = appendKeyText(dst, c.Raw(row))
	case t.Kind == value.LargeInt || t.Kind == value.Decimal:
		v := c.Int128(row)
		dst = appendKeyInt(dst, v.Hi, v.Lo)
	case t.Kind == value.Float || t.Kind == value.Double:
		v := int64(math.Float64bits(c.Float64(row)))
		if v < 0 {
			v = -(v & math.MaxInt64)
		}
		dst = appendKeyInt64(dst, v)
	default:
		dst = appendKeyInt64(dst, c.Int64(row))
	}
	return dst
}

func appendKeyText(dst, text []byte) []byte {
	dst = append(dst, 2)
	for _, c := range text {
		if dst = append(dst, c); c == 0 {
			dst = append(dst, 0xff)
		}
	}
	return append(dst, 0, 1)
}

// appendKeyInt64 is appendKeyInt without a copy of variable length.
func appendKeyInt64(dst []byte, v int64) []byte {
	sign := v >> 63
	n := (bits.Len64(uint64(v^sign)) + 7) / 8
	dst = append(dst, byte(0x80+n)^byte(sign))
	return binary.BigEndian.AppendUint64(dst, uint64(v)<<(64-8*n))[:len(dst)+n]
}

func appendKeyInt(dst []byte, hi int64, lo uint64) []byte {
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
