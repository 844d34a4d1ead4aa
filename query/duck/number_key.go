package duck

import (
	"bytes"
	"math"
	"strconv"

	"dorisgo/value"
)

// number_key(text) is a text that sorts as the number does that its argument spells, however
// many digits that has. It is NULL for an argument that spells none.
func keyOfNumber(c call) {
	var key []byte
	c.eachBytes(func(a [][]byte) (_ []byte, ok bool) {
		key, ok = appendNumberKey(key[:0], a[0])
		return key, ok
	})
}

// The first character of a key. NaN is the greatest number, as elsewhere in the engine.
const (
	keyMinusInfinity = '0'
	keyNegative      = '1'
	keyZero          = '2'
	keyPositive      = '3'
	keyInfinity      = '4'
	keyNaN           = '5'
)

// maxKeyExponent is beyond the digits of any text, so that numbers out there are still on the
// right side of all that are written without an exponent.
const maxKeyExponent = 1e9

// appendNumberKey appends the sign, the place of the point in ten digits, and the significant digits. A
// negative number has their complements, and ends in a character above all digits.
func appendNumberKey(dst, text []byte) (_ []byte, ok bool) {
	n, ok := value.ScanNumber(text)
	if !ok {
		switch f, err := value.ParseFloat(text, value.Double); {
		case err != nil:
			return dst, false
		case math.IsNaN(f):
			return append(dst, keyNaN), true
		case f < 0:
			return append(dst, keyMinusInfinity), true
		}
		return append(dst, keyInfinity), true
	}
	digits := n.Whole
	if len(n.Fraction) > 0 {
		digits = append(append(make([]byte, 0, 32), n.Whole...), n.Fraction...)
	}
	if digits = bytes.TrimLeft(digits, "0"); len(digits) == 0 {
		return append(dst, keyZero), true
	}
	point := min(max(n.Exponent, -maxKeyExponent), maxKeyExponent) + len(digits) - len(n.Fraction)
	sign := len(dst)
	dst = strconv.AppendInt(append(dst, keyPositive), int64(5*maxKeyExponent+point), 10)
	dst = append(dst, bytes.TrimRight(digits, "0")...)
	if !n.Negative {
		return dst, true
	}
	for i, d := range dst[sign:] {
		dst[sign+i] = '9' - d + '0'
	}
	dst[sign] = keyNegative
	return append(dst, ':'), true
}
