package arrow

import (
	"bytes"
	"cmp"
	"errors"
	"io"

	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/value"
)

// Options bound a Decoder's work. A small batch can stand for much text.
type Options struct {
	// MaxBytes is the most text that all rows together may have.
	MaxBytes int64
	// Canceled is asked now and then, and its error ends the load.
	Canceled func() error
}

// Decoder reads a body of Arrow streams. It implements load.Decoder.
type Decoder struct {
	in *load.Input
	m  *load.Mapping
	o  Options

	// columns are those of the current stream, nil between streams. sources has the index of
	// each source field among them, or -1.
	columns  []*field
	sources  []int
	unpacker unpacker
	// row is the next one of the batch, which has rows.
	row, rows int64

	p       printer
	printed int64
	fields  [][]byte
	// offered are the types of the source fields that may come as values, and types those that do in this row.
	offered, types []value.Type
}

// NewDecoder makes a decoder for a mapping whose source fields are found by name.
func NewDecoder(in *load.Input, m *load.Mapping, o Options) *Decoder {
	return &Decoder{
		in: in, m: m, o: o, fields: make([][]byte, m.Fields()),
		offered: make([]value.Type, m.Fields()), types: make([]value.Type, m.Fields()),
		p: printer{text: []byte{}, limit: in.MaxRow(), zone: m.Location()},
	}
}

func damaged(format string, args ...any) error {
	return doriserr.New(doriserr.DataQuality, "the Arrow stream is damaged: "+format, args...)
}

func tooLarge(limit int64) error {
	return doriserr.New(doriserr.ExceededLimit, "an Arrow batch exceeds the limit of %d bytes (%s): write smaller batches", limit, load.RowLimit)
}

// Decode implements load.Decoder.
func (d *Decoder) Decode(r *load.Rows, maxBytes int) error {
	for full := load.NewFull(d.m, maxBytes); ; {
		for d.row >= d.rows {
			if err := d.message(r); err != nil {
				return err
			}
		}
		if err := d.print(); err != nil {
			return err
		}
		d.row++
		r.AppendTyped(d.fields, d.types)
		if err := r.Stopped(); err != nil {
			return err
		}
		if full.Add(r, 1, len(d.p.text)+len(d.fields)) {
			return nil
		}
	}
}

// print makes the fields of the next row.
func (d *Decoder) print() error {
	d.p.text = d.p.text[:0]
	for i, at := range d.sources {
		d.types[i].Kind = value.Invalid
		switch {
		case at < 0:
			d.fields[i] = load.Missing
		case d.columns[at].isNull(d.row):
			d.fields[i] = nil
		default:
			start := len(d.p.text)
			d.printField(i, d.columns[at])
			d.fields[i] = d.p.text[start:] // which stays valid if the text outgrows its array
		}
	}
	return cmp.Or(d.p.err, d.count(len(d.p.text)+len(d.fields)))
}

func (d *Decoder) printField(i int, f *field) {
	switch {
	case d.offered[i].Kind != value.Invalid && d.p.value(f, d.row):
		d.types[i] = d.offered[i]
	case f.isFlightTime && d.m.FieldType(i).Kind == value.Time: // which would read a number as hours, minutes and seconds
		d.p.flightTime(f, d.row)
	case f.kind != boolean || d.m.TakesWords(i):
		d.p.column(f, d.row)
	case bit(f.values, d.row):
		d.p.text = append(d.p.text, '1')
	default:
		d.p.text = append(d.p.text, '0')
	}
}

// count adds to the text of all rows.
func (d *Decoder) count(n int) error {
	const askEvery = 1 << 20
	before := d.printed
	if d.printed += int64(n); d.printed > d.o.MaxBytes {
		return doriserr.New(doriserr.ExceededLimit, "the unpacked body exceeds the limit of %d bytes", d.o.MaxBytes)
	}
	if before/askEvery != d.printed/askEvery {
		return d.o.Canceled()
	}
	return nil
}

// A message begins with continuation and the size of its metadata, which is 0 at the end of a stream.
const (
	continuation = "\xff\xff\xff\xff"
	prefixBytes  = 8
)

// message reads the next message. The values of a batch stay in the input's window until the next call.
func (d *Decoder) message(r *load.Rows) error {
	if err := d.o.Canceled(); err != nil {
		return err
	}
	size, err := d.prefix()
	if err != nil {
		return err
	}
	if size == 0 {
		d.in.Advance(prefixBytes)
		d.columns = nil
		return nil
	}
	b, err := d.peek(prefixBytes, size)
	if err != nil {
		return err
	}
	const slotBodyLength = 3
	meta := &flatbuffer{b: b}
	body, err := d.peek(prefixBytes+size, meta.root().number(slotBodyLength, 8, 0))
	if err != nil {
		return err
	}
	meta.b = d.in.Bytes()[prefixBytes : prefixBytes+size] // the window may have moved
	d.in.Advance(prefixBytes + len(meta.b) + len(body))
	if err = d.apply(r, meta.root(), body); meta.damaged {
		return errMetadata
	}
	return err
}

// prefix returns the size of the next message's metadata, or io.EOF where the body ends before one.
func (d *Decoder) prefix() (int64, error) {
	b, err := d.peek(0, prefixBytes)
	switch have := d.in.Bytes(); {
	case err != nil && !errors.Is(err, errCutOff):
		return 0, err
	case len(have) == 0:
		return 0, io.EOF
	case bytes.HasPrefix(have, []byte("ARROW1")):
		return 0, doriserr.New(doriserr.Unsupported, "the body is an Arrow file: write it in the IPC streaming format")
	case !bytes.HasPrefix([]byte(continuation), have[:min(len(have), len(continuation))]):
		return 0, doriserr.New(doriserr.DataQuality, "the body is not in Arrow's IPC streaming format: a message begins with %.8q", have)
	case err != nil:
		return 0, err
	}
	return signed(b[len(continuation):]), nil
}

var errCutOff = damaged("it ends in the middle of a message")

// peek returns n bytes at an offset of the input's window.
func (d *Decoder) peek(at, n int64) ([]byte, error) {
	if n < 0 {
		return nil, damaged("a message has a negative size")
	}
	if limit := int64(d.in.MaxRow()); n > limit-at {
		return nil, tooLarge(limit)
	}
	for int64(len(d.in.Bytes())) < at+n {
		ended := d.in.EOF()
		if err := d.in.More(); err != nil {
			return nil, err
		}
		if ended {
			return nil, errCutOff
		}
	}
	return d.in.Bytes()[at : at+n], nil
}

// apply makes a schema or a batch the current one.
func (d *Decoder) apply(r *load.Rows, message table, body []byte) error {
	header, kind, err := openMessage(message)
	switch {
	case err != nil:
	case kind == schemaHeader:
		if d.columns, err = readSchema(header); err != nil {
			return err
		}
		names := make([]string, len(d.columns))
		for i, f := range d.columns {
			names[i] = f.name
		}
		if d.sources, err = d.m.Locate(names, "the Arrow stream"); err == nil {
			r.WarnUnread(names, d.sources, "the Arrow stream")
			r.NoteKinds(d.sources, func(column int) value.Kind { return d.columns[column].numberKind() })
			d.offerValues()
		}
	case kind == batchHeader && d.columns != nil:
		d.row = 0
		d.rows, err = readBatch(header, body, d.columns, &d.unpacker, d.in.MaxRow())
	default:
		err = errMisplaced
	}
	return err
}

// The members of the union MessageHeader that are read.
const schemaHeader, batchHeader = 1, 3

var (
	errMetadata  = damaged("the metadata of a message points outside itself")
	errMisplaced = damaged("a message is neither a schema nor a batch that follows one")
)

// openMessage returns what a message is about, and which kind of header that is.
func openMessage(message table) (header table, kind int64, _ error) {
	const slotVersion, slotHeaderType, slotHeader = 0, 1, 2
	const version4, version5 = 3, 4
	if v := message.number(slotVersion, 2, 0); v != version4 && v != version5 {
		return header, 0, doriserr.New(doriserr.Unsupported, "Arrow's metadata version V%d is not supported, only V4 and V5", v+1)
	}
	return message.child(slotHeader), message.number(slotHeaderType, 1, 0), nil
}
