package bulkload

import "unicode/utf8"

// utf8Check looks for the first byte that is not UTF-8 in a text that comes in
// pieces.
type utf8Check struct {
	// valid counts the bytes up to the last good character. rest follows them: a character that is cut short, or bad bytes.
	valid int64
	rest  []byte
}

func (u *utf8Check) write(p []byte) {
	if utf8.FullRune(u.rest) { // no further byte can make it valid
		return
	}
	if len(u.rest) > 0 {
		u.rest = append(u.rest, p...)
		p = u.rest
	}
	n := validPrefix(p)
	u.valid += int64(n)
	u.rest = append(u.rest[:0], p[n:min(len(p), n+utf8.UTFMax)]...)
}

// validPrefix counts the bytes of the good characters that p begins with.
func validPrefix(p []byte) int {
	// utf8.Valid is much faster than the loop below, but the last character may be cut short.
	n := max(0, len(p)-1)
	for n > 0 && !utf8.RuneStart(p[n]) {
		n--
	}
	if !utf8.Valid(p[:n]) {
		n = 0
	}
	for {
		r, size := utf8.DecodeRune(p[n:])
		if r == utf8.RuneError && size <= 1 {
			return n
		}
		n += size
	}
}
