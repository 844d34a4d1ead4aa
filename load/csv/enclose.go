package csv

import "bytes"

// record cuts and splits the row at the start of the window, whose fields may
// be enclosed. ok is false if the row's end is not there yet; then nothing is
// kept, and the row is split again when more bytes have come. found is negative
// if the body ends inside an enclosed field.
func (d *Decoder) record(w []byte) (line []byte, n int, ok bool) {
	d.fields, d.found, d.scratch, d.lineEnd = d.fields[:0], 0, d.scratch[:0], -1
	d.lint.needless = 0
	if len(w) == 0 {
		return nil, 0, false
	}
	for p := 0; ; {
		var f []byte
		var end int
		if d.o.MySQL {
			f, end, ok = d.mysqlField(w, p)
		} else {
			f, end, ok = d.field(w, p)
		}
		switch {
		case !ok:
			return nil, 0, false
		case end < 0:
			d.found = -1
			return w, len(w), true
		}
		if d.found++; d.found <= d.want {
			d.fields = append(d.fields, f)
		}
		what, size := d.endAt(w[end:])
		switch what {
		case fieldEnds:
			p = end + size
		case rowEnds:
			return w[:end], end + size, true
		default: // fields end nowhere else
			return nil, 0, false
		}
	}
}

// field reads the field at p. End is -1 if the body ends before the closing byte.
func (d *Decoder) field(w []byte, p int) (f []byte, end int, ok bool) {
	if p == len(w) || w[p] != d.o.Enclose {
		if end, ok = d.fieldEnd(w, p); ok {
			f = d.plain(w[p:end])
		}
		return f, end, ok
	}
	quoting := Quoting{d.o.Enclose, d.o.Escape}
	i, closed := quoting.Closing(w, p+1, d.in.EOF())
	if !closed {
		return nil, -1, d.in.EOF()
	}
	switch what, _ := d.endAt(w[i+1:]); what {
	case undecided:
		return nil, 0, false
	case noEnd:
		// More text follows, so that enclose bytes are data; those at both ends of
		// the whole still enclose it.
		if end, ok = d.fieldEnd(w, i+1); !ok {
			return nil, 0, false
		}
		if f = w[p:end]; f[len(f)-1] == d.o.Enclose {
			f = f[1 : len(f)-1]
		}
		return quoting.Text(f, &d.scratch), end, true
	}
	return quoting.Text(w[p+1:i], &d.scratch), i + 1, true
}

// fieldEnd is where a separator, a line end or the end of the body comes first
// from p on.
func (d *Decoder) fieldEnd(w []byte, p int) (end int, ok bool) {
	if d.lineEnd < p {
		d.lineEnd = len(w)
		if i := d.find(w[p:]); i >= 0 {
			d.lineEnd = p + i
		}
	}
	eol := d.lineEnd
	var i int
	if len(d.sep) == 1 {
		i = bytes.IndexByte(w[p:eol], d.sep[0])
	} else {
		i = bytes.Index(w[p:eol], d.sep)
	}
	switch more := eol == len(w) && !d.in.EOF(); {
	case i >= 0 && more && p+i > len(w)-len(d.eol):
		return 0, false // a line end that contains the separator may be under way
	case i >= 0:
		return p + i, true
	case more:
		return 0, false
	case eol == len(w):
		return eol, true
	}
	return p + len(d.trimCR(w[p:eol])), true
}

// ending is what follows a field.
type ending uint8

const (
	undecided ending = iota // more bytes tell
	noEnd
	fieldEnds
	rowEnds
)

// endAt tells what is at the start of b, and its size. A line end goes before a
// separator that it starts with.
func (d *Decoder) endAt(b []byte) (ending, int) {
	eof := d.in.EOF()
	switch {
	case len(b) == 0:
		if eof {
			return rowEnds, 0
		}
		return undecided, 0
	case bytes.HasPrefix(b, d.eol):
		return rowEnds, len(d.eol)
	case d.crlf && bytes.HasPrefix(b, crlf):
		return rowEnds, len(crlf)
	case !eof && (bytes.HasPrefix(d.eol, b) || d.crlf && bytes.HasPrefix(crlf, b)):
		return undecided, 0
	case bytes.HasPrefix(b, d.sep):
		return fieldEnds, len(d.sep)
	case !eof && bytes.HasPrefix(d.sep, b):
		return undecided, 0
	}
	return noEnd, 0
}

var crlf = []byte("\r\n")
