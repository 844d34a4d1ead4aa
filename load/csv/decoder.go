package csv

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"

	"dorisgo/doriserr"
	"dorisgo/load"
)

// Options are a CSV body's form. The zero value of a field is its default.
type Options struct {
	// Separator is between fields, Delimiter between rows; "" is a tab and LF.
	Separator, Delimiter string
	// Enclose and Escape are 0 for none. Escape works inside enclosed fields.
	Enclose, Escape byte
	// TrimDoubleQuotes drops a pair of double quotes around a field.
	TrimDoubleQuotes bool
	// EmptyFieldAsNull reads an empty field that is not enclosed as NULL.
	EmptyFieldAsNull bool
	// SkipLines are dropped at the start, blank ones counted, and with them the rest of a
	// header whose enclosed names continue in further lines.
	SkipLines int
	// NameRows says that SkipLines counts rows of names and types, however many lines they have.
	NameRows bool
	// MySQL reads fields as its LOAD DATA does (mysql.go).
	MySQL bool
	// AnyWidth reads rows of any number of fields: those that are not there are
	// NULL, those past the wanted ones are dropped.
	AnyWidth bool
	// Padding, such as load.Missing, takes the place of that NULL.
	Padding []byte
}

// NoSeparator is the separator for a text that has no fields, such as a log. Each line is
// one value, and \N is a text like any other.
const NoSeparator = "\x1f\x00\x1e\x00"

// Decoder reads a CSV body. It implements load.Decoder.
type Decoder struct {
	in   *load.Input
	o    Options
	sep  []byte
	eol  []byte
	crlf bool // a CR before the line end belongs to it
	want int
	// fast says that scan knows the form.
	fast bool
	// transformed says that a field's value depends on more than its length.
	transformed bool
	// searched is the part of the window that holds no line end.
	searched int
	// lineEnd is the first line end behind a field of record, -1 if it was not
	// looked for, the window's end if there is none.
	lineEnd int
	started bool
	skip    int
	fields  [][]byte
	// found counts the fields of a row, also those past want.
	found   int
	scratch []byte
	// splits says that finding a row's end splits it.
	splits bool
	// unescaped is the part of the window that is known to hold no escape of MySQL's.
	unescaped int
	lint      lint
}

// NewDecoder reads rows of the given number of fields from an input.
func NewDecoder(in *load.Input, fields int, o Options) *Decoder {
	o.Separator = cmp.Or(o.Separator, "\t")
	o.Delimiter = cmp.Or(o.Delimiter, "\n")
	if len(o.Delimiter) == 1 {
		in.EndLinesWith(o.Delimiter[0])
	}
	if o.MySQL && o.Escape == o.Enclose {
		o.Escape = 0 // it is only doubled, as any enclose byte
	}
	ends := append(append(make([]byte, 0, len(o.Separator)+len(o.Delimiter)), o.Separator...), o.Delimiter...)
	d := &Decoder{
		in: in, o: o, want: fields, skip: o.SkipLines,
		sep: ends[:len(o.Separator)], eol: ends[len(o.Separator):], crlf: o.Delimiter == "\n",
		fast: scannable(&o), transformed: o.TrimDoubleQuotes || o.EmptyFieldAsNull || o.MySQL && o.Enclose != 0,
		splits: o.Enclose != 0 || o.MySQL, lint: lint{rows: 1},
	}
	d.fast = d.fast && !d.blankIsRow()
	return d
}

// Decode implements load.Decoder.
func (d *Decoder) Decode(r *load.Rows, maxBytes int) error {
	if !d.started {
		if err := r.Begin(d.in); err != nil {
			return err
		}
		d.started, d.lint.r = true, r
	}
	full := load.NewFull(r.Mapping(), maxBytes)
	var batch *load.Batch
	if d.fast {
		batch = load.NewBatch(r.Mapping(), d.want)
		defer batch.Release()
	}
	for {
		if d.fast && (d.lint.rows == 0 || d.beginsPlainly()) {
			rows, n := d.scan(batch, d.scannable())
			batch.Flush(r)
			if err := r.Stopped(); err != nil {
				return err
			}
			if d.advance(n); rows > 0 {
				d.lint.rows, d.lint.began = 0, true
			}
			if n > 0 && full.Add(r, rows, n) {
				return nil
			}
			if rows > 0 {
				continue
			}
		}
		line, n, err := d.next()
		if errors.Is(err, io.EOF) {
			d.checkEnd()
		}
		if err != nil {
			return err
		}
		if line != nil {
			d.row(r, line)
		}
		if err := r.Stopped(); err != nil {
			return err
		}
		d.advance(n)
		if full.Add(r, 1, n) {
			return nil
		}
	}
}

// advance consumes n bytes.
func (d *Decoder) advance(n int) {
	d.in.Advance(n)
	d.searched, d.unescaped = 0, max(0, d.unescaped-n)
}

// next finds the next row in the window, reading more as needed. Line is nil
// for a line that is not a row; n is what to consume. A row's fields are split if
// splits says so.
func (d *Decoder) next() (line []byte, n int, err error) {
	for {
		w := d.in.Bytes()
		var ok bool
		switch {
		case d.skip > 0:
			if n, ok = d.skipLine(w); ok {
				return nil, n, nil
			}
		case d.splits:
			line, n, ok = d.record(w)
		default:
			line, n, ok = d.line(w)
		}
		switch {
		case ok && len(line) == 0 && !d.blankIsRow():
			return nil, n, nil
		case ok:
			return line, n, nil
		case len(w) == 0 && d.in.EOF():
			return nil, 0, io.EOF
		}
		if err := d.more(); err != nil {
			return nil, 0, err
		}
	}
}

// more reads on. A row that is split again each time reads as much again as it
// has, so that the splitting costs linear time in all.
func (d *Decoder) more() error {
	have := len(d.in.Bytes())
	for {
		if err := d.in.More(); err != nil {
			return err
		}
		now := len(d.in.Bytes())
		if !d.splits || have < resplitBytes || d.in.EOF() || now >= min(2*have, d.in.MaxRow()) {
			return nil
		}
	}
}

// resplitBytes is the size in bytes of an unfinished row from which on splitting it
// again waits for more than the next bytes.
const resplitBytes = 64 << 10

// line cuts the line at the start of the window; ok is false if its end is not
// there yet.
func (d *Decoder) line(w []byte) (line []byte, n int, ok bool) {
	i := d.find(w[d.searched:])
	if i < 0 {
		if d.in.EOF() && len(w) > 0 {
			return w, len(w), true
		}
		d.searched = max(0, len(w)-len(d.eol)+1)
		return nil, 0, false
	}
	i += d.searched
	return d.trimCR(w[:i]), i + len(d.eol), true
}

func (d *Decoder) find(b []byte) int {
	if len(d.eol) == 1 {
		return bytes.IndexByte(b, d.eol[0])
	}
	return bytes.Index(b, d.eol)
}

func (d *Decoder) trimCR(line []byte) []byte {
	if d.crlf && len(line) > 0 && line[len(line)-1] == '\r' {
		return line[:len(line)-1]
	}
	return line
}

// row hands one row on.
func (d *Decoder) row(r *load.Rows, line []byte) {
	if !d.splits {
		d.split(line)
	}
	if d.checkRow(line) {
		return
	}
	if d.found < 0 {
		r.Reject("Unterminated enclosed field", line)
		return
	}
	if d.found != d.want && !d.fit() {
		d.explainCount(line)
		r.Reject(fmt.Sprintf("Column count mismatch: expected %d, but found %d (sep:%s, delim:%s)",
			d.want, d.found, visible(d.o.Separator), visible(d.o.Delimiter)), line)
		return
	}
	r.Append(d.fields, line)
}

// fit gives a row the wanted number of fields, if that is allowed.
func (d *Decoder) fit() bool {
	if !d.o.AnyWidth {
		return false
	}
	for len(d.fields) < d.want {
		d.fields = append(d.fields, d.o.Padding)
	}
	d.fields = d.fields[:d.want]
	return true
}

// split cuts a line without enclosed fields.
func (d *Decoder) split(line []byte) {
	fields := d.fields[:0]
	if len(d.sep) == 1 {
		sep := d.sep[0]
		for len(fields) < d.want {
			i := bytes.IndexByte(line, sep)
			if i < 0 {
				d.fields = append(fields, d.plain(line))
				d.found = len(d.fields)
				return
			}
			fields = append(fields, d.plain(line[:i]))
			line = line[i+1:]
		}
	} else {
		for len(fields) < d.want {
			i := bytes.Index(line, d.sep)
			if i < 0 {
				d.fields = append(fields, d.plain(line))
				d.found = len(d.fields)
				return
			}
			fields = append(fields, d.plain(line[:i]))
			line = line[i+len(d.sep):]
		}
	}
	d.fields = fields
	d.found = len(fields) + 1 + bytes.Count(line, d.sep)
}

// plain is the value of a field that is not enclosed: nil for NULL.
func (d *Decoder) plain(f []byte) []byte {
	if len(f) == 2 && f[0] == '\\' && f[1] == 'N' && d.o.Separator != NoSeparator || d.isNullWord(f) {
		return nil
	}
	if d.o.TrimDoubleQuotes && len(f) >= 2 && f[0] == '"' && f[len(f)-1] == '"' {
		f = f[1 : len(f)-1]
	}
	if len(f) == 0 && d.o.EmptyFieldAsNull {
		return nil
	}
	return f
}

// visible writes a separator for people.
func visible(s string) string {
	q := fmt.Sprintf("%q", s)
	return q[1 : len(q)-1]
}

// FirstRow returns up to limit fields of an input's first row, nil if there is none. The row
// stays in the input; the lines before it are consumed.
func FirstRow(in *load.Input, limit int, o Options) ([]string, error) {
	if err := in.SkipBOM(); err != nil {
		return nil, err
	}
	for d := NewDecoder(in, limit, o); ; {
		line, n, err := d.next()
		switch {
		case errors.Is(err, io.EOF):
			return nil, nil
		case err != nil:
			return nil, err
		case line == nil:
			d.advance(n)
			continue
		case !d.splits:
			d.split(line)
		case d.found < 0:
			return nil, doriserr.New(doriserr.DataQuality, "Unterminated enclosed field in the first row")
		}
		fields := make([]string, len(d.fields))
		for i, f := range d.fields {
			fields[i] = string(f)
		}
		return fields, nil
	}
}
