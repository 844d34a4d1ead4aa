package value

import (
	"encoding/binary"
	"math"
)

// IntegerRange is the limits of TINYINT to BIGINT.
func IntegerRange(k Kind) (lo, hi int64) {
	switch k {
	case TinyInt:
		return math.MinInt8, math.MaxInt8
	case SmallInt:
		return math.MinInt16, math.MaxInt16
	case Int:
		return math.MinInt32, math.MaxInt32
	default:
		return math.MinInt64, math.MaxInt64
	}
}

// InIntegerRange reports whether a TINYINT to BIGINT column holds v.
func InIntegerRange(v int64, k Kind) bool {
	lo, hi := IntegerRange(k)
	return lo <= v && v <= hi
}

// ParseInteger reads an integer of kind TinyInt to BigInt: a sign, digits,
// blanks around. Leading zeros and an exponent are fine, and a fraction is cut
// off ("3.12" is 3). Other bases ("0x10") are malformed. Nothing wraps round: a
// value outside the kind's range is an error.
func ParseInteger(b []byte, k Kind) (int64, error) {
	v, ok := parseShortInteger(b)
	if !ok {
		wide, err := parseWhole(b, k)
		if err != nil {
			return 0, err
		}
		v, ok = wide.Int64()
	}
	if !ok || !InIntegerRange(v, k) {
		return 0, NewConvError(OutOfRange, Type{Kind: k}, b)
	}
	return v, nil
}

// parseShortInteger reads a sign and 1 to 19 digits, the common spelling.
func parseShortInteger(b []byte) (int64, bool) {
	d := b
	neg := false
	if len(d) > 0 && d[0] == '-' {
		neg = true
		d = d[1:]
	}
	if len(d) > 19 || len(d) == 0 {
		return 0, false
	}
	var v int64
	for _, c := range d {
		c -= '0'
		if c > 9 {
			return 0, false
		}
		v = v*10 + int64(c)
	}
	if v < 0 { // 19 digits have overflowed
		return 0, false
	}
	if neg {
		v = -v
	}
	return v, true
}

// Int64FromBytes reads a physical integer of 1, 2, 4 or 8 bytes.
func Int64FromBytes(p []byte) int64 {
	switch len(p) {
	case 1:
		return int64(int8(p[0]))
	case 2:
		return int64(int16(binary.LittleEndian.Uint16(p)))
	case 4:
		return int64(int32(binary.LittleEndian.Uint32(p)))
	}
	return int64(binary.LittleEndian.Uint64(p))
}
