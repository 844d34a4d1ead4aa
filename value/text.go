package value

import (
	"encoding/binary"
	"strconv"
)

// AppendText appends the text of one physical value that is not NULL (the
// bytes of block.Column.Raw), as the MySQL text protocol shows it: booleans
// as 0 or 1, decimals and datetimes with all digits of their scale. An instant is in UTC and
// says so, and thus reads back the same in any zone.
func AppendText(dst []byte, t Type, raw []byte) []byte {
	switch t.Kind {
	case Boolean, TinyInt:
		return strconv.AppendInt(dst, int64(int8(raw[0])), 10)
	case SmallInt:
		return strconv.AppendInt(dst, int64(int16(binary.LittleEndian.Uint16(raw))), 10)
	case Int:
		return strconv.AppendInt(dst, int64(int32(binary.LittleEndian.Uint32(raw))), 10)
	case BigInt:
		return strconv.AppendInt(dst, int64(binary.LittleEndian.Uint64(raw)), 10)
	case LargeInt:
		return AppendInt128(dst, Int128FromBytes(raw))
	case Float, Double:
		return AppendFloat(dst, Float64FromBytes(raw), t.Kind)
	case Decimal:
		return AppendDecimal(dst, Int128FromBytes(raw), t.Scale)
	case Date:
		return AppendDate(dst, int32(binary.LittleEndian.Uint32(raw)))
	case DateTime:
		if t.IsInstant() {
			return append(AppendDateTime(dst, int64(binary.LittleEndian.Uint64(raw)), t.Scale), "+00:00"...)
		}
		return AppendDateTime(dst, int64(binary.LittleEndian.Uint64(raw)), t.Scale)
	case Time:
		return AppendTime(dst, int64(binary.LittleEndian.Uint64(raw)), t.Scale)
	default:
		return append(dst, Text(t, raw)...)
	}
}

// Text is AppendText for a type of variable length. A VARIANT that is a string loses its quotes.
// The result may alias raw.
func Text(t Type, raw []byte) []byte {
	if t.Kind == Variant {
		return Unquote(raw)
	}
	return raw
}

// AppendTextFor is AppendText for a value on its way into a column of another type. Where that
// takes JSON, a string keeps its quotes. See also RoundFor.
func AppendTextFor(dst []byte, from, to Type, raw []byte) []byte {
	if from.IsJSON() && to.IsJSON() {
		return append(dst, raw...)
	}
	if from.IsVar() {
		return append(dst, Text(from, RoundFor(raw, from.Kind, to.Kind))...)
	}
	return append(dst, RoundFor(AppendText(dst, from, raw)[len(dst):], from.Kind, to.Kind)...)
}
