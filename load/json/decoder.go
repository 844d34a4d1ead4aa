package json

import (
	"bytes"
	"errors"
	"io"

	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/value/jsonscan"
)

// Texts of row errors.
const (
	wantsStrip   = "JSON data is array-object, `strip_outer_array` must be TRUE."
	wantsNoStrip = "JSON data is not an array-object, `strip_outer_array` must be FALSE."
	noRoot       = "JSON Root not found."
	notJSON      = "Parse json data failed"
	notObject    = "Expect json object value"
)

// ErrArray ends a body that is an array, without StripOuterArray. It follows a filtered row that says the same.
var ErrArray = doriserr.New(doriserr.DataQuality, "%s", wantsStrip)

// Options are a JSON body's form.
type Options struct {
	// ByLine is read_json_by_line.
	ByLine bool
	// StripOuterArray makes the elements of arrays rows.
	StripOuterArray bool
	// OrObjects makes an object outside any array a row in spite of StripOuterArray.
	OrObjects bool
	// Root is json_root, nil for the whole value.
	Root Path
	// Paths are jsonpaths, one for each source field; nil means that fields are
	// keys of the row's object.
	Paths []Path
	// Feed is empty for plain rows. SourceTable is a pattern of path.Match for the
	// database.table whose changes are read, empty for all.
	Feed        Feed
	SourceTable string
}

// Decoder reads a JSON body. It implements load.Decoder.
type Decoder struct {
	in   *load.Input
	o    Options
	row  *rowReader
	next func(r *load.Rows) (n int, err error)
	// searched is the part of the window that holds no line end.
	searched int
	frame    frame
	// taken is the size of the line or value at the start of the window, whose rows are being read.
	// values are the rest of that line, and list the rest of an array in it.
	taken  int
	values []byte
	list   list
	// decoded counts the bytes that the values of a feed have become, until they are added to the block's.
	decoded int
	// batch holds rows that were not yet handed on; it is there during Decode.
	batch *load.Batch
	// noFastPath keeps tests off the fast path.
	noFastPath bool
	array      arrayState
	started    bool
}

// list is the rest of an array of rows. It is read row by row, so that a block can end within it.
type list struct {
	rows elements
	// root is looked for in each of them, unless it is nil.
	root Path
	// These are for the rows of a feed's message.
	old     elements
	action  action
	message []byte
}

// arrayState is where a streamed outer array stands.
type arrayState uint8

const (
	outside arrayState = iota
	afterOpen
	afterElement
	afterComma
)

// NewDecoder reads rows for a mapping from an input.
func NewDecoder(in *load.Input, m *load.Mapping, o Options) *Decoder {
	d := &Decoder{in: in, o: o, row: newRowReader(m, o.Paths)}
	d.next = d.nextValue
	if o.ByLine {
		d.next = d.nextLine
	}
	return d
}

// keptBytes bounds each buffer that a decoder keeps for another body.
const keptBytes = 4 << 10

// Reset makes d a new decoder with the same mapping and options. It keeps nothing of the last body.
func (d *Decoder) Reset(in *load.Input) {
	*d = Decoder{in: in, o: d.o, row: d.row, next: d.next}
	rr := d.row
	clear(rr.fields)
	clear(rr.order) // keys are learned again, since that is when a misspelled one is noticed
	rr.order = rr.order[:0]
	rr.kept = emptied(rr.kept)
	rr.scratch = emptied(rr.scratch)
	rr.rows = nil
}

func emptied(b []byte) []byte {
	if cap(b) > keptBytes {
		return nil
	}
	return b[:0]
}

// Decode implements load.Decoder.
func (d *Decoder) Decode(r *load.Rows, maxBytes int) error {
	if !d.started {
		if err := r.Begin(d.in); err != nil {
			return err
		}
		d.started, d.row.rows, d.row.unmatched = true, r, d.row.unmatched[:0]
		for i := range d.o.Paths {
			d.row.unmatched = append(d.row.unmatched, i)
		}
	}
	d.batch = load.NewBatch(r.Mapping(), len(d.row.blank))
	err := d.decode(r, maxBytes)
	d.batch.Flush(r)
	d.batch.Release()
	d.batch = nil
	if errors.Is(err, io.EOF) {
		d.row.checkUnmatched()
	}
	if stopped := r.Stopped(); stopped != nil {
		return stopped
	}
	return err
}

func (d *Decoder) decode(r *load.Rows, maxBytes int) error {
	for full := load.NewFull(r.Mapping(), maxBytes); ; {
		n, err := d.step(r)
		if err != nil {
			return err
		}
		if err := r.Stopped(); err != nil {
			return err
		}
		n, d.decoded = n+d.decoded, 0
		if full.Add(r, 1, n) {
			return nil
		}
	}
}

// step reads the next row, or a value without one, and returns the size of its text.
func (d *Decoder) step(r *load.Rows) (n int, err error) {
	if d.list.rows != nil {
		return d.nextInList(r)
	}
	if len(d.values) == 0 {
		d.in.Advance(d.taken)
		d.searched, d.frame = 0, frame{}
		if d.taken, err = d.next(r); err != nil || len(d.values) == 0 {
			return d.taken, err
		}
	}
	line := d.values
	n = d.firstValue(r, line)
	d.values = line[jsonscan.SkipSpace(line, n):]
	return n, nil
}

// nextInList reads one element. The rows of a feed may be huge and all bad, so the load's end is watched here.
func (d *Decoder) nextInList(r *load.Rows) (n int, err error) {
	l := &d.list
	row := l.rows.next()
	switch {
	case row.raw == nil:
		*l = list{}
	case d.o.Feed == "":
		d.element(r, row, l.root)
	default:
		d.changeRow(r, l.action, row, l.old.next(), l.message)
		err = r.Canceled()
	}
	return len(row.raw), err
}

// more reads on, which moves the window.
func (d *Decoder) more(r *load.Rows) error {
	d.batch.Flush(r)
	return d.in.More()
}

// fast reads the object at the start of b as a row of the batch and returns its
// end, or -1.
func (d *Decoder) fast(r *load.Rows, b []byte) int {
	if d.noFastPath || d.o.Feed != "" {
		return -1
	}
	end := d.row.fast(d.batch, b)
	if end < 0 {
		return -1
	}
	if start := d.batch.Offset(b); d.batch.End(start, start+end) {
		d.batch.Flush(r)
	}
	return end
}

// reject hands on a row that is filtered, after those before it.
func (d *Decoder) reject(r *load.Rows, reason string, line []byte) {
	d.batch.Flush(r)
	r.Reject(reason, line)
}

// nextLine finds the next line, and leaves its values to step.
func (d *Decoder) nextLine(r *load.Rows) (n int, err error) {
	for {
		w := d.in.Bytes()
		if i := bytes.IndexByte(w[d.searched:], '\n'); i >= 0 {
			i += d.searched
			d.values = w[:i]
			return i + 1, nil
		}
		if d.in.EOF() {
			if len(w) == 0 {
				return 0, io.EOF
			}
			d.values = w
			return len(w), nil
		}
		d.searched = len(w)
		if err := d.more(r); err != nil {
			return 0, err
		}
	}
}

// firstValue reads the first value of a line, and returns its end. After damage, that is the end of the line.
func (d *Decoder) firstValue(r *load.Rows, line []byte) int {
	i := jsonscan.SkipSpace(line, 0)
	if i == len(line) {
		return i
	}
	if line[i] == '{' && d.o.Root == nil && !d.o.StripOuterArray {
		if end := d.fast(r, line[i:]); end >= 0 {
			return i + end
		}
	}
	end, esc := jsonscan.Value(line, i, maxDepth)
	if end < 0 {
		reason := syntaxError(line[i:], true)
		if line[i] == '[' && !d.o.StripOuterArray {
			reason = wantsStrip // an array over several lines
		}
		d.reject(r, reason, line[i:])
		return len(line)
	}
	d.document(r, value{line[i:end], esc})
	return end
}

// document reads the row of one checked value, or opens its list of rows. The root of an array is looked
// for in each of its elements.
func (d *Decoder) document(r *load.Rows, v value) {
	if d.o.Feed != "" {
		d.change(r, v)
		return
	}
	raw, root := v.raw, d.o.Root
	if root != nil && v.kind() != '[' {
		var ok bool
		if v, ok = root.find(v); !ok {
			d.reject(r, noRoot, raw)
			return
		}
		root = nil
	}
	isArray := v.kind() == '['
	switch {
	case isArray && !d.o.StripOuterArray:
		d.reject(r, wantsStrip, raw)
	case !isArray && d.o.StripOuterArray && !d.o.OrObjects:
		d.reject(r, wantsNoStrip, raw)
	case !isArray:
		d.batch.Flush(r)
		d.row.value(r, v)
	default:
		d.batch.Flush(r)
		d.list = list{rows: elementsOf(v), root: root}
	}
}

// element reads the row of an array's element, which is at a root of its own
// unless that is nil.
func (d *Decoder) element(r *load.Rows, v value, root Path) {
	if root != nil {
		found, ok := root.find(v)
		if !ok {
			r.Reject(noRoot, v.raw)
			return
		}
		v = found
	}
	d.row.value(r, v)
}

// nextValue reads one value of a series, or one element of a streamed array.
func (d *Decoder) nextValue(r *load.Rows) (n int, err error) {
	for {
		w := d.in.Bytes()
		if i := jsonscan.SkipSpace(w, 0); i > 0 && d.frame.pos == 0 {
			d.in.Advance(i)
			continue
		}
		switch {
		case len(w) > 0 && d.frame.pos == 0:
			used, start, err := d.punctuation(r, w)
			if err != nil {
				return 0, err
			}
			if !start {
				d.in.Advance(used)
				continue
			}
			if w[0] == '{' && d.o.Root == nil && (d.array != outside || !d.o.StripOuterArray || d.o.OrObjects) {
				if end := d.fast(r, w); end >= 0 {
					if d.array != outside {
						d.array = afterElement
					}
					return end, nil
				}
			}
		case len(w) == 0 && d.in.EOF():
			if d.array != outside {
				return 0, d.damaged("the body ends inside the outer array")
			}
			return 0, io.EOF
		}
		if end := d.frame.end(w, d.in.EOF()); end >= 0 {
			return end, d.framed(r, w[:end])
		}
		if d.in.EOF() && len(w) > 0 {
			return 0, d.damaged("the body ends inside a value")
		}
		if err := d.more(r); err != nil {
			return 0, err
		}
	}
}

// punctuation looks at a byte outside values: start says that a value begins,
// otherwise used bytes are done with.
func (d *Decoder) punctuation(r *load.Rows, w []byte) (used int, start bool, err error) {
	c := w[0]
	switch d.array {
	case outside:
		if c != '[' {
			return 0, true, nil
		}
		if !d.o.StripOuterArray {
			d.reject(r, wantsStrip, w[:1])
			return 0, false, ErrArray
		}
		d.array = afterOpen
		return 1, false, nil
	case afterOpen:
		if c != ']' {
			return 0, true, nil
		}
	case afterElement:
		if c == ',' {
			d.array = afterComma
			return 1, false, nil
		}
		if c != ']' {
			return 0, false, d.damaged("expected a comma or the end of the outer array")
		}
	case afterComma:
		if c == ']' || c == ',' {
			return 0, false, d.damaged("expected a value after a comma")
		}
		return 0, true, nil
	}
	d.array = outside
	return 1, false, nil
}

// framed reads the rows of a value that was only framed so far.
func (d *Decoder) framed(r *load.Rows, b []byte) error {
	end, esc := jsonscan.Value(b, 0, maxDepth)
	inArray := d.array != outside
	if inArray {
		d.array = afterElement
	}
	switch {
	case end == len(b) && inArray:
		d.batch.Flush(r)
		d.element(r, value{b, esc}, d.o.Root)
	case end == len(b):
		d.document(r, value{b, esc})
	case b[0] == '{' || b[0] == '[' || b[0] == '"':
		d.reject(r, syntaxError(b, false), b) // its end is known, so the next value is found
	default:
		return d.damaged("expected a value")
	}
	return nil
}

// damaged is the error of a body that cannot be read on from the start of the window.
func (d *Decoder) damaged(what string) error {
	return doriserr.New(doriserr.DataQuality, "%s: %s, in line %d%s", notJSON, what, d.in.Line(d.in.Bytes()), near(d.in.Bytes()))
}
