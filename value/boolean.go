package value

import "bytes"

// ParseBool reads true, t, yes, on and their opposites in any case, or a number, of which
// all but zero are true; blanks around. The bytes 0 and 1 are how MySQL writes a BIT(1).
func ParseBool(b []byte) (bool, error) {
	if len(b) == 1 && b[0] <= 1 {
		return b[0] == 1, nil
	}
	t := trimBlanks(b)
	switch {
	case len(t) == 1 && t[0]&^1 == '0':
		return t[0] == '1', nil
	case equalFold(t, "true"):
		return true, nil
	case equalFold(t, "false"), equalFold(t, "f"), equalFold(t, "no"), equalFold(t, "off"):
		return false, nil
	case equalFold(t, "t"), equalFold(t, "yes"), equalFold(t, "on"):
		return true, nil
	}
	n, ok := ScanNumber(t)
	if !ok {
		return false, NewConvError(Malformed, Type{Kind: Boolean}, b)
	}
	return len(bytes.TrimLeft(n.Whole, "0"))+len(bytes.TrimLeft(n.Fraction, "0")) > 0, nil
}

// equalFold reports whether b is the ASCII word w in any case. The equal lengths rule out Unicode's folding.
func equalFold(b []byte, w string) bool { return len(b) == len(w) && bytes.EqualFold(b, []byte(w)) }
