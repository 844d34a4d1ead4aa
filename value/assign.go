package value

import (
	"bytes"
	"math"
	"strconv"
)

// The parsers read a text as CAST does. A column takes less: see CheckLoss and RoundFor.

// CheckLoss refuses a text that the parser of a kind would read as another value: a fraction for an
// integer, since 1.200 may mean 1200, a BOOLEAN other than 0 or 1, and a finite number that would
// become an infinity. The parser judges all other texts.
func CheckLoss(b []byte, k Kind) error {
	if k < Boolean || k > Double {
		return nil
	}
	n, ok := ScanNumber(b)
	switch {
	case !ok:
	case k == Boolean:
		if whole, _, fits := n.scaled(0); n.hasFraction() || !fits || whole.hi > 0 || whole.lo > 1 || n.Negative && whole.lo == 1 {
			return NewConvError(OutOfRange, Type{Kind: k}, b)
		}
	case k <= LargeInt:
		if n.hasFraction() {
			err := NewConvError(Malformed, Type{Kind: k}, b)
			err.Reason = "it has a fraction; write whole numbers without thousands separators, apply round(), or make the column a DECIMAL"
			return err
		}
	case len(n.Whole)+n.Exponent > safeFloatDigits:
		if v, _ := ParseFloat(b, k); math.IsInf(v, 0) {
			return NewConvError(OutOfRange, Type{Kind: k}, b)
		}
	}
	return nil
}

// safeFloatDigits is how many digits before the point always fit a FLOAT.
const safeFloatDigits = 38

// RoundFor is the text of a value of one kind as a column of another kind is to get it. A number that goes to an integer
// is rounded as in MySQL: half away from zero, but half to even if it is a floating-point number or has an exponent.
// A JSON value counts as a number if it is one. Any other text is returned as it is.
func RoundFor(text []byte, from, to Kind) []byte {
	if to < TinyInt || to > LargeInt || (from < Float || from > Decimal) && from != JSON && from != Variant {
		return text
	}
	n, ok := ScanNumber(text)
	if !ok || !n.hasFraction() {
		return text
	}
	if from == Float || from == Double || bytes.ContainsAny(text, "eE") {
		if v, _ := ParseFloat(text, Double); math.Abs(v) < 1<<52 { // a larger one has lost its fraction
			return strconv.AppendInt(nil, int64(math.RoundToEven(v)), 10)
		}
	}
	v, ok := n.rounded(0)
	if !ok {
		return text // which no integer column takes
	}
	return AppendInt128(nil, v)
}

// hasFraction reports whether a digit behind the point is not 0.
func (n *Digits) hasFraction() bool {
	if fp := bytes.TrimRight(n.Fraction, "0"); len(fp) > 0 {
		return n.Exponent < len(fp)
	}
	ip := bytes.TrimRight(n.Whole, "0")
	return len(ip) > 0 && n.Exponent+len(n.Whole)-len(ip) < 0
}

// HasShortYear reports whether a column of a kind would read a text such as 03/09/24 as a date of 2003.
func HasShortYear(b []byte, k Kind) bool { return (k == Date || k == DateTime) && MayBeginWithDay(b) }

// MayBeginWithDay reports whether the first number of a date could be its day or its month.
func MayBeginWithDay(date []byte) bool {
	for len(date) > 0 && date[0] == ' ' {
		date = date[1:]
	}
	return len(date) > 2 && (date[2] == '/' || date[2] == '-') && string(date[:2]) > "00" && string(date[:2]) <= "31"
}
