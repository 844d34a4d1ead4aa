package csv

import "bytes"

// Quoting is how the fields of a CSV are enclosed. Within a field, two Enclose bytes stand for one,
// and so does Escape before Enclose or before itself. Escape is 0 for none.
type Quoting struct{ Enclose, Escape byte }

// Closing finds the byte that closes a field, from i on. eof says that no bytes follow b. If it is not
// found, at is where to continue once they have come.
func (q Quoting) Closing(b []byte, i int, eof bool) (at int, found bool) {
	for {
		i = q.special(b, i)
		switch {
		case i == len(b), i+1 == len(b) && !eof:
			return i, false
		case q.isPair(b[i:]):
			i += 2
		case b[i] == q.Enclose:
			return i, true
		default:
			i++
		}
	}
}

// Text is that of an enclosed field, given without the bytes that enclose it. It is b itself if
// nothing stands for another byte, and otherwise appended to *scratch.
func (q Quoting) Text(b []byte, scratch *[]byte) []byte {
	from, start := len(*scratch), 0
	for i := q.special(b, 0); i < len(b); i = q.special(b, i+1) {
		if q.isPair(b[i:]) {
			*scratch = append(*scratch, b[start:i]...)
			i++
			start = i
		}
	}
	if start == 0 {
		return b
	}
	*scratch = append(*scratch, b[start:]...)
	return (*scratch)[from:len(*scratch):len(*scratch)]
}

// isPair reports whether b starts with two bytes that stand for the second.
func (q Quoting) isPair(b []byte) bool {
	return len(b) > 1 && (b[0] == q.Enclose && b[1] == q.Enclose || q.Escape != 0 && b[0] == q.Escape && (b[1] == q.Enclose || b[1] == q.Escape))
}

// special is the next enclose or escape byte from i on, or len(w).
func (q Quoting) special(w []byte, i int) int {
	if i >= len(w) {
		return len(w)
	}
	j := bytes.IndexByte(w[i:], q.Enclose)
	if j < 0 {
		j = len(w) - i
	}
	if q.Escape != 0 {
		if k := bytes.IndexByte(w[i:i+j], q.Escape); k >= 0 {
			j = k
		}
	}
	return i + j
}
