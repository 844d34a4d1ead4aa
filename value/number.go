package value

import "math/bits"

// uint128 is an unsigned magnitude.
type uint128 struct{ hi, lo uint64 }

// pow10 holds 10^0 to 10^19, all that fit one word.
var pow10 = func() (p [20]uint64) {
	p[0] = 1
	for i := range 19 {
		p[i+1] = p[i] * 10
	}
	return p
}()

// pow10x128 holds 10^0 to 10^38.
var pow10x128 = func() (p [39]uint128) {
	p[0] = uint128{lo: 1}
	for i := range 38 {
		p[i+1], _ = p[i].mulAdd(10, 0)
	}
	return p
}()

// mulAdd is m*f+a, and whether it fits 128 bits.
func (m uint128) mulAdd(f, a uint64) (uint128, bool) {
	h1, l1 := bits.Mul64(m.lo, f)
	h2, l2 := bits.Mul64(m.hi, f)
	lo, c := bits.Add64(l1, a, 0)
	hi, c := bits.Add64(l2, h1, c)
	return uint128{hi, lo}, h2 == 0 && c == 0
}

// signed is the number with its sign, and whether an Int128 holds it.
func (m uint128) signed(neg bool) (Int128, bool) {
	v := Int128{Hi: int64(m.hi), Lo: m.lo}
	if neg {
		return v.Neg(), m.hi < 1<<63 || m == uint128{hi: 1 << 63}
	}
	return v, m.hi < 1<<63
}

// Digits is a finite number taken apart, its magnitude being Whole.Fraction * 10^Exponent. The
// slices alias its text.
type Digits struct {
	Negative        bool
	Whole, Fraction []byte
	// Exponent is clamped far beyond the length of any text.
	Exponent int
}

// expLimit bounds exponents so that sums with text lengths cannot overflow; a
// number with such an exponent is zero or out of range for every type.
const expLimit = 1 << 40

// ScanNumber reads blanks, sign, digits with at most one point (at least one
// digit in all), an optional exponent, blanks.
func ScanNumber(b []byte) (n Digits, ok bool) {
	b, n.Negative = cutSign(trimBlanks(b))
	i := digitRun(b)
	n.Whole, b = b[:i], b[i:]
	if len(b) > 0 && b[0] == '.' {
		b = b[1:]
		i = digitRun(b)
		n.Fraction, b = b[:i], b[i:]
	}
	if len(n.Whole)+len(n.Fraction) == 0 {
		return n, false
	}
	if len(b) == 0 {
		return n, true
	}
	if b[0]|0x20 != 'e' {
		return n, false
	}
	n.Exponent, ok = scanExponent(b[1:])
	return n, ok
}

// cutSign drops a plus or a minus at the start.
func cutSign(b []byte) (rest []byte, neg bool) {
	if len(b) > 0 && isSign(b[0]) {
		return b[1:], b[0] == '-'
	}
	return b, false
}

func scanExponent(b []byte) (int, bool) {
	b, neg := cutSign(b)
	if len(b) == 0 || digitRun(b) != len(b) {
		return 0, false
	}
	e := 0
	for _, c := range b {
		e = min(e*10+int(c-'0'), expLimit)
	}
	if neg {
		e = -e
	}
	return e, true
}

// scaled is |n| * 10^scale cut to an integer, whether half a unit or more was cut
// off, and whether 128 bits hold it. It works on digits alone: no floating point.
func (n *Digits) scaled(scale int) (m uint128, half, ok bool) {
	ip, fp := n.Whole, n.Fraction
	for len(ip) > 0 && ip[0] == '0' {
		ip = ip[1:]
	}
	// take is the count of leading digits that make the integer.
	take := len(ip) + n.Exponent + scale
	if len(ip) == 0 {
		for len(fp) > 0 && fp[0] == '0' {
			fp = fp[1:]
			take--
		}
		if len(fp) == 0 {
			return uint128{}, false, true
		}
	}
	if take > maxDigits {
		return uint128{}, false, false
	}
	if take < 0 {
		return uint128{}, false, true
	}
	i := min(take, len(ip))
	j := min(take-i, len(fp))
	if m, ok = m.digits(ip[:i]); !ok {
		return m, false, false
	}
	if m, ok = m.digits(fp[:j]); !ok {
		return m, false, false
	}
	for range take - i - j {
		if m, ok = m.mulAdd(10, 0); !ok {
			return m, false, false
		}
	}
	ip, fp = ip[i:], fp[j:]
	return m, len(ip) > 0 && ip[0] >= '5' || len(ip) == 0 && len(fp) > 0 && fp[0] >= '5', true
}

// rounded is n * 10^scale rounded half away from zero, and whether an Int128 holds it.
func (n *Digits) rounded(scale int) (Int128, bool) {
	m, half, ok := n.scaled(scale)
	if ok && half {
		m, ok = m.mulAdd(1, 1)
	}
	v, fits := m.signed(n.Negative)
	return v, ok && fits
}

// digits appends decimal digits to m, and says whether it still fits.
func (m uint128) digits(d []byte) (uint128, bool) {
	for len(d) > 0 {
		chunk := d[:min(len(d), 19)]
		d = d[len(chunk):]
		var v uint64
		for _, c := range chunk {
			v = v*10 + uint64(c-'0')
		}
		var ok bool
		if m, ok = m.mulAdd(pow10[len(chunk)], v); !ok {
			return m, false
		}
	}
	return m, true
}

func digitRun(b []byte) int {
	for i, c := range b {
		if c-'0' > 9 {
			return i
		}
	}
	return len(b)
}

// isBlank reports the bytes that may surround numbers, booleans and dates.
func isBlank(c byte) bool { return c == ' ' || c-'\t' < 5 }

func trimBlanks(b []byte) []byte {
	for len(b) > 0 && isBlank(b[0]) {
		b = b[1:]
	}
	for len(b) > 0 && isBlank(b[len(b)-1]) {
		b = b[:len(b)-1]
	}
	return b
}
