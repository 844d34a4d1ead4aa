package sniff

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"dorisgo/load/csv"
	"dorisgo/value"
)

// maxRecord bounds a row that is converted, in bytes.
const maxRecord = 256 << 20

// maxCells bounds the fields of a row that are told apart, since each takes some 60 bytes
// however short it is. No table has as many. The last stands for the rest of its row.
const maxCells = 1 << 17

// dialect is how a CSV is written. Its rules are those of load/csv.
type dialect struct {
	separator, eol string
	// quote and escape are 0 for none.
	quote, escape byte
	// padded says that blanks follow each separator, which are no part of a value.
	padded bool
	// aligned says the same of those before it.
	aligned bool
}

// record is a row of a CSV.
type record struct {
	// line is the number of its first line, and last that of its last.
	line, last int
	// raw is the row as it is written, and end its line end.
	raw, end string
	cells    []cell
	// malformed says that a quote is not closed, or that text follows it.
	malformed bool
	// marked says that a byte order mark stood before raw, as it does where files were joined.
	marked bool
}

func (r *record) clone() record {
	c := *r
	c.cells = slices.Clone(r.cells)
	return c
}

// witness is the start of a record.
func (r *record) witness() witness {
	return witness{r.line, string(value.TruncateUTF8([]byte(r.raw), 80))}
}

// cell is a field of a record: raw as it is written, text without quotes.
type cell struct {
	raw, text string
	quoted    bool
}

func (c cell) empty() bool { return strings.TrimSpace(c.text) == "" }

// filled counts the cells that are not empty.
func (r *record) filled() (n int) {
	for _, c := range r.cells {
		if !c.empty() {
			n++
		}
	}
	return n
}

// span is where a cell lies in the bytes of its record.
type span struct {
	from, to int
	quoted   bool
}

// cut finds the cells of the record at the start of b. n is 0 if more bytes are needed;
// otherwise the record takes n, the last of which, from the end of its last span on, end the line.
func (d *dialect) cut(b []byte, eof bool, spans []span) (_ []span, n int, malformed bool) {
	sep, eol := []byte(d.separator), []byte(d.eol)
	lineEnd := -1
	for at := 0; ; {
		for d.padded && at > 0 && at < len(b) && b[at] == ' ' {
			at++
		}
		s, closed := span{from: at}, -1
		if d.quote != 0 && at < len(b) && b[at] == d.quote {
			last, found := d.quoting().Closing(b, at+1, eof)
			if !found && !eof {
				return spans, 0, false
			}
			if !found {
				return append(spans, span{at, len(b), false}), len(b), true
			}
			at, closed = last+1, last+1
		}
		if lineEnd < at {
			if lineEnd = bytes.Index(b[at:], eol); lineEnd >= 0 {
				lineEnd += at
				n = lineEnd + len(eol)
			} else if lineEnd, n = len(b), len(b); !eof {
				return spans, 0, false
			}
		}
		i := bytes.Index(b[at:lineEnd], sep)
		if s.to = at + i; i < 0 {
			if s.to = lineEnd; d.eol == "\n" && n > lineEnd && s.to > at && b[s.to-1] == '\r' {
				s.to--
			}
		}
		s.quoted = closed == s.to
		if len(spans) == maxCells {
			spans, s = spans[:maxCells-1], span{from: spans[maxCells-1].from, to: s.to}
		}
		spans, malformed = append(spans, s), malformed || closed >= 0 && closed != s.to
		if i < 0 {
			return spans, n, malformed
		}
		at = s.to + len(sep)
	}
}

func (d *dialect) quoting() csv.Quoting { return csv.Quoting{Enclose: d.quote, Escape: d.escape} }

func (d *dialect) unquote(raw string) string {
	s := raw[1 : len(raw)-1]
	if strings.IndexByte(s, d.quote) < 0 && (d.escape == 0 || strings.IndexByte(s, d.escape) < 0) {
		return s
	}
	return string(d.quoting().Text([]byte(s), new([]byte)))
}

// read calls visit for each record, blank lines too, until that returns false. The first
// skip lines are records as they are, whatever quotes they have. The record is reused.
func (d *dialect) read(r io.Reader, skip int, visit func(*record) bool) error {
	var spans []span
	rec := &record{}
	unquoted := *d
	unquoted.quote = 0
	s := newScanner(r)
	s.Split(func(b []byte, eof bool) (n int, token []byte, _ error) {
		with := d
		if rec.last < skip {
			with = &unquoted
		}
		row, marked := bytes.CutPrefix(b, []byte(byteOrderMark))
		if spans, n, rec.malformed = with.cut(row, eof, spans[:0]); n == 0 && !(eof && marked) {
			return 0, nil, nil
		}
		rec.marked = marked
		return len(b) - len(row) + n, row[:n], nil
	})
	for s.Scan() {
		all := s.Text()
		end := spans[len(spans)-1].to
		rec.raw, rec.end, rec.cells = all[:end], all[end:], rec.cells[:0]
		rec.line = rec.last + 1
		rec.last = rec.line + strings.Count(rec.raw, d.eol)
		for _, at := range spans {
			c := cell{raw: all[at.from:at.to], quoted: at.quoted}
			if c.text = c.raw; c.quoted {
				c.text = d.unquote(c.raw)
			} else if d.aligned {
				c.raw = strings.Trim(c.raw, " ")
				c.text = c.raw
			}
			rec.cells = append(rec.cells, c)
		}
		if !visit(rec) {
			return nil
		}
	}
	return scanError(s)
}

// newScanner reads a text without its byte order mark.
func newScanner(r io.Reader) *bufio.Scanner {
	s := bufio.NewScanner(filling{withoutMark(r)})
	s.Buffer(make([]byte, 64<<10), maxRecord)
	return s
}

// filling reads whole buffers, since a scanner looks at a long row anew after each read.
type filling struct{ r io.Reader }

func (f filling) Read(b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		var more int
		more, err = f.r.Read(b[n:])
		n += more
	}
	return n, err
}

func withoutMark(r io.Reader) *bufio.Reader {
	b := bufio.NewReaderSize(r, 64<<10)
	start := make([]byte, len(byteOrderMark))
	n, err := io.ReadFull(b, start)
	switch {
	case string(start) == byteOrderMark:
		return b
	case err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF):
		return bufio.NewReader(failing{err})
	}
	return bufio.NewReader(io.MultiReader(bytes.NewReader(start[:n]), b))
}

// failing is a reader that has only an error.
type failing struct{ err error }

func (f failing) Read([]byte) (int, error) { return 0, f.err }

var errLongRow = fmt.Errorf("a row has more than %d MB: is a quote not closed? -H 'enclose:' reads quotes as data", maxRecord>>20)

func scanError(s *bufio.Scanner) error {
	if errors.Is(s.Err(), bufio.ErrTooLong) {
		return errLongRow
	}
	return s.Err()
}
